//! The flags of etcd.

use serde_json::{Value, json};
use sim_engine::{Duration, Spelling, Spellings, Unit};

/// The flags of etcd 3.4, which are also the keys of its YAML file.
pub(super) const ETCD: Spellings = Spellings::new(
    "etcd",
    &[
        Spelling::new("heartbeat-interval", "heartbeat_interval", Unit::Custom(heartbeat))
            .assuming("100"),
        Spelling::new("election-timeout", "election_timeout", Unit::Custom(election_timeout))
            .assuming("1000"),
        Spelling::new("pre-vote", "pre_vote", Unit::YesNo),
        Spelling::new("check-quorum", "check_quorum", Unit::YesNo),
        Spelling::new("snapshot-count", "compact_after", Unit::Number),
        Spelling::new("strict-reconfig-check", "strict_reconfig_check", Unit::YesNo),
    ],
    &[
        "auto-compaction-mode",
        "auto-compaction-retention",
        "force-new-cluster",
        "initial-cluster-state",
        "initial-election-tick-advance",
        "max-request-bytes",
        "quota-backend-bytes",
    ],
);

/// The tick of etcd is its heartbeat interval.
fn heartbeat(text: &str) -> Result<Vec<(&'static str, Value)>, &'static str> {
    let interval = Unit::Millis.convert(text)?;
    Ok(vec![("heartbeat_interval", interval.clone()), ("tick", interval)])
}

fn election_timeout(text: &str) -> Result<Vec<(&'static str, Value)>, &'static str> {
    let timeout = Unit::Millis.convert(text)?;
    if timeout.as_str().and_then(|text| text.parse().ok()) > Some(Duration::secs(50)) {
        return Err("at most 50000 milliseconds");
    }
    Ok(vec![("election_timeout", json!({ "min": timeout }))])
}
