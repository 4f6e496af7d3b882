//! The comparison with recordings of Redis Cluster 7.0.

use sim_engine::EdgeBy::{CauseNames, EffectNames, SameNode};
use sim_engine::{Recorded, RecordedEdge, RecordedNode, Replay};

use crate::redis::recorded::{REPLAY, REPLICATION};
use crate::redis::state::cluster::CommandLine;

pub(super) const CLUSTER: Recorded = Recorded {
    kinds: &[
        "reply",
        "client-reply",
        "state",
        "ready",
        "pfail",
        "fail",
        "fail-cleared",
        "cluster-state-ok",
        "cluster-state-fail",
        "election-scheduled",
        "election-started",
        "election-not-allowed",
        "vote-granted",
        "vote-denied",
        "election-won",
        "config-epoch",
        "became-replica-of",
        "replica-migration",
        "takeover",
        "manual-failover-accepted",
        "manual-failover-requested",
        "manual-failover-offset",
        "manual-failover-ready",
        "manual-failover-timeout",
        "link-up",
    ],
    edges: &[
        RecordedEdge {
            from: "pfail",
            to: "fail",
            by: SameNode,
            same: &[],
            when: &[("by", "quorum")],
        },
        RecordedEdge {
            from: "fail",
            to: "fail",
            by: EffectNames("from"),
            same: &[],
            when: &[("by", "received")],
        },
        RecordedEdge {
            from: "election-started",
            to: "vote-granted",
            by: EffectNames("to"),
            same: &["epoch"],
            when: &[],
        },
        RecordedEdge {
            from: "vote-granted",
            to: "election-won",
            by: CauseNames("to"),
            same: &["epoch"],
            when: &[],
        },
    ],
    moments: &[
        "pfail",
        "fail",
        "fail-cleared",
        "cluster-state-fail",
        "cluster-state-ok",
        "election-started",
        "election-won",
        "became-replica-of",
        "replica-migration",
        "manual-failover-timeout",
        "client-reply",
    ],
    counted: &[
        "fail",
        "election-started",
        "vote-granted",
        "election-won",
        "became-replica-of",
        "replica-migration",
    ],
    leads: "election-won",
    replay: Some(Replay {
        fits: |_, options| options.contains(&"cluster-node-timeout"),
        role,
        disk_sync: ("300us", "50ms"),
        other_options: &["cluster-enabled", "slots", NO_FAILOVER],
        command,
        details: &[
            ("config-epoch", "epoch"),
            ("config-epoch", "cause"),
            ("election-scheduled", "rank"),
        ],
        ..REPLAY
    }),
    ..REPLICATION
};

const NO_FAILOVER: &str = "cluster-replica-no-failover";

fn role(node: &RecordedNode<'_>) -> String {
    let no_failover = node.options.get(NO_FAILOVER).map_or("false", String::as_str);
    let cluster = format!(r#"{{"joins": true, "no_failover": {no_failover}}}"#);
    format!(r#"{{"server": {{"run_id": {}, "cluster": {cluster}}}}}"#, node.id.unwrap_or(0))
}

fn command(words: &str) -> Option<String> {
    let text = words.split("; answered").next()?.split(" (").next()?;
    if !text.contains("<i") && CommandLine::try_from(text.to_owned()).is_ok() {
        Some(format!(r#"{{"cli": {text:?}}}"#))
    } else {
        (REPLAY.command)(words)
    }
}
