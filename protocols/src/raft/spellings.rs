//! The flags of etcd.

use serde_json::{Value, json};
use sim_engine::{Duration, Spellings, Unit};

use super::config::RaftConfig;

/// The flags of etcd 3.4, which are also the keys of its YAML file.
pub(super) const ETCD: Spellings = Spellings::new(
    "etcd",
    RaftConfig::OPTIONS,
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
pub(super) fn heartbeat(text: &str) -> Result<Vec<(&'static str, Value)>, &'static str> {
    let interval = Unit::Millis.convert(text)?;
    Ok(vec![("heartbeat_interval", interval.clone()), ("tick", interval)])
}

pub(super) fn election_timeout(text: &str) -> Result<Vec<(&'static str, Value)>, &'static str> {
    let timeout = Unit::Millis.convert(text)?;
    if timeout.as_str().and_then(|text| text.parse().ok()) > Some(Duration::secs(50)) {
        return Err("at most 50000 milliseconds");
    }
    Ok(vec![("election_timeout", json!({ "min": timeout }))])
}
