//! Random settings, and what each design does not guarantee.

use sim_engine::{Exemption, Setting};

use super::config::{Design, LockConfig, OwnerId, Release};

const OWN_SCENARIO: &str = "the other values are unsafe, as `lock-expiry-deletes-others` shows";

pub(super) const SETTINGS: &[Setting] = &[
    Setting::fixed("design", "each design needs its own nodes"),
    Setting::one_of("ttl", &["300ms", "1s", "3s"]),
    Setting::fixed("release", OWN_SCENARIO),
    Setting::fixed("owner_id", OWN_SCENARIO),
    Setting::one_of("watchdog", &["off", "third"]),
    Setting::fixed("stops_when_lost", OWN_SCENARIO),
    Setting::one_of("recognizes_own", &["true", "false"]),
    Setting::one_of("fencing", &["true", "false"]),
    Setting::one_of("restart_delay", &["0s", "3s"]),
    Setting::one_of("retry", &["20ms", "400ms"]),
    Setting::one_of("timeout", &["100ms", "2s"]),
    Setting::fixed("redis", "the protocols of Redis draw these"),
    Setting::fixed("zookeeper", "`zab` draws these"),
];

const CRASHES: &[&str] = &["crash", "kill-process", "crash-in-step", "torn-write"];
const CLOCKS: &[&str] = &["clock-offset", "clock-step", "clock-drift"];

pub(super) fn exemptions(config: &LockConfig, faults: &[&str]) -> Vec<Exemption> {
    let has = |kinds: &[&str]| kinds.iter().any(|kind| faults.contains(kind));
    let is = |design| config.design == design;
    let has_sessions = is(Design::Zookeeper);
    let has_ttl = config.expires() && !has_sessions;
    let loses_keys = has(CRASHES) && !has_sessions && !is(Design::Database);
    let ignores_owner =
        config.release != Release::CompareAndDelete || config.owner_id != OwnerId::Unique;
    let owner = (ignores_owner && !has_sessions, "no script compares a unique owner (Redis, SET)");
    let exclusion = [
        owner,
        (!config.stops_when_lost, "the holder ignores the end of its lock"),
        (
            has_ttl && has(&["pause", "slow-cpu"]),
            "a paused holder does not notice that its lock expires (Kleppmann 2016)",
        ),
        (has_ttl && has(CLOCKS), "a clock that is ahead expires the lock early (Kleppmann 2016)"),
        (
            loses_keys && config.restart_delay < config.longest_ttl(),
            "a server restarts without the key (Redis, Distributed Locks)",
        ),
        (is(Design::Replicated), "a promoted replica can lack the key (Redis, Distributed Locks)"),
    ];
    let release = [owner, (is(Design::SetnxExpire) && loses_keys, "`EXPIRE` ignores the owner")];
    let liveness = [
        (is(Design::SetnxExpire), "a key stays forever if its `EXPIRE` is not executed"),
        (!config.expires() && has(CRASHES), "the row of a crashed holder never expires"),
        (
            !config.recognizes_own && !has_ttl,
            "after a lost reply, a client waits for its own lock (ZooKeeper, Recipes)",
        ),
    ];
    let writes = [(!config.fencing, "a write can arrive after its lock ended (Kleppmann 2016)")];
    let all: [(_, &[_]); 4] = [
        ("mutual-exclusion", &exclusion),
        ("owner-release", &release),
        ("lock-liveness", &liveness),
        ("no-interleaved-writes", &writes),
    ];
    let exempt = all.into_iter().filter_map(|(invariant, cases)| {
        cases
            .iter()
            .find(|(applies, _)| *applies)
            .map(|(_, reason)| Exemption { invariant, reason })
    });
    exempt.collect()
}
