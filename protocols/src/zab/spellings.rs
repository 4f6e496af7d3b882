//! The options of `zoo.cfg`.

use serde_json::{Value, json};
use sim_engine::{Spelling, Spellings, Unit};

/// The options of ZooKeeper 3.8. As system properties, they begin with `zookeeper.`.
pub(super) const ZOOKEEPER: Spellings = Spellings::new(
    "ZooKeeper",
    &[
        Spelling::new("tickTime", "tick_time", Unit::Millis),
        Spelling::new("initLimit", "init_limit", Unit::Number),
        Spelling::new("syncLimit", "sync_limit", Unit::Number),
        Spelling::new("finalizeWait", "finalize_wait", Unit::Millis),
        Spelling::new("minSessionTimeout", "min_session_timeout", Unit::Custom(shortest_session)),
        Spelling::new("maxSessionTimeout", "max_session_timeout", Unit::Custom(longest_session)),
        Spelling::new("sessionTimeout", "session_timeout", Unit::Millis),
        Spelling::new("snapCount", "snap_count", Unit::Number),
        Spelling::new("commitLogCount", "commit_log_count", Unit::Number),
        Spelling::new("testingonly.initialZxid", "initial_counter", Unit::Number),
        Spelling::new("snapshotSizeFactor", "diff_from_disk", Unit::Custom(size_factor)),
    ],
    &[
        "autopurge.purgeInterval",
        "autopurge.snapRetainCount",
        "cnxTimeout",
        "connectToLearnerMasterLimit",
        "forceSync",
        "globalOutstandingLimit",
        "jute.maxbuffer",
        "leaderServes",
        "localSessionsEnabled",
        "maxClientCnxns",
        "preAllocSize",
        "readonlymode.enabled",
        "reconfigEnabled",
        "standaloneEnabled",
        "syncEnabled",
    ],
);

type Assignments = Result<Vec<(&'static str, Value)>, &'static str>;

fn shortest_session(text: &str) -> Assignments {
    session_bound("min_session_timeout", text)
}

fn longest_session(text: &str) -> Assignments {
    session_bound("max_session_timeout", text)
}

/// -1 selects the default.
fn session_bound(setting: &'static str, text: &str) -> Assignments {
    let bound = if text == "-1" { Value::Null } else { Unit::Millis.convert(text)? };
    Ok(vec![(setting, bound)])
}

/// Only the sign of the factor has an effect here.
fn size_factor(text: &str) -> Assignments {
    let digits = text.strip_prefix('-').unwrap_or(text).replacen('.', "", 1);
    let is_used = match digits.parse::<u64>() {
        Ok(_) => json!(!text.starts_with('-')),
        Err(_) => Unit::YesNo.convert(text).or(Err("a factor such as `0.33` or `-1`"))?,
    };
    Ok(vec![("diff_from_disk", is_used)])
}
