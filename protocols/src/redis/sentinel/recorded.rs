//! The comparison with recordings of Redis Sentinel 7.0.

use sim_engine::EdgeBy::{CauseNames, EffectNames, SameNode};
use sim_engine::{EdgeBy, Recorded, RecordedEdge, Replay};

use crate::redis::recorded::{REPLAY, REPLICATION};

/// Recordings with Sentinels.
pub(super) const SENTINEL: Recorded = Recorded {
    kinds: &[
        "reply",
        "client-reply",
        "state",
        "ready",
        "promoted",
        "continue",
        "full-resync",
        "id-change",
        "rdb-loaded",
        "link-up",
        "link-timeout",
        "vote-reply",
        "+monitor",
        "+reset-master",
        "+slave",
        "+sentinel",
        "+sdown",
        "-sdown",
        "+odown",
        "-odown",
        "+new-epoch",
        "+try-failover",
        "+vote-for-leader",
        "+elected-leader",
        "+failover-state-select-slave",
        "+selected-slave",
        "+failover-state-send-slaveof-noone",
        "+failover-state-wait-promotion",
        "+promoted-slave",
        "+failover-state-reconf-slaves",
        "+slave-reconf-sent",
        "+slave-reconf-inprog",
        "+slave-reconf-done",
        "-slave-reconf-sent-timeout",
        "+slave-reconf-sent-be",
        "+failover-end-for-timeout",
        "+failover-end",
        "+switch-master",
        "+config-update-from",
        "+convert-to-slave",
        "+fix-slave-config",
        "+role-change",
        "-role-change",
        "+reboot",
        "-failover-abort-not-elected",
        "-failover-abort-no-good-slave",
        "-failover-abort-slave-timeout",
        "+tilt",
        "-tilt",
    ],
    edges: &[
        edge("+sdown", "+odown", SameNode),
        edge("+try-failover", "+vote-for-leader", EffectNames("0")),
        edge("+vote-for-leader", "vote-reply", EffectNames("from")),
        edge("+vote-for-leader", "+elected-leader", CauseNames("0")),
        edge("+elected-leader", "+selected-slave", SameNode),
        edge("promoted", "+promoted-slave", EffectNames("1")),
        edge("promoted", "+switch-master", EffectNames("2")),
        edge("link-up", "+slave-reconf-done", EffectNames("1")),
        edge("-role-change", "+convert-to-slave", SameNode),
    ],
    moments: &[
        "+sdown",
        "-sdown",
        "+odown",
        "+try-failover",
        "+elected-leader",
        "+selected-slave",
        "promoted",
        "+promoted-slave",
        "+slave-reconf-sent",
        "+config-update-from",
        "+slave-reconf-done",
        "+failover-end",
        "+convert-to-slave",
        "+reboot",
        "-failover-abort-not-elected",
        "-failover-abort-no-good-slave",
        "+tilt",
        "-tilt",
        "client-reply",
    ],
    counted: &["+try-failover", "+elected-leader", "+switch-master", "promoted", "full-resync"],
    replay: Some(Replay {
        fits: |roles, _| roles.contains(&"sentinel"),
        // A Sentinel rewrites and syncs its whole configuration.
        disk_sync: ("5ms", "40ms"),
        // Offsets depend on the times of hello messages.
        details: &[("full-resync", "reason"), ("link-up", "after")],
        is_verbatim: |kind| kind.starts_with(['+', '-']),
        ..REPLAY
    }),
    ..REPLICATION
};

const fn edge(from: &'static str, to: &'static str, by: EdgeBy) -> RecordedEdge {
    RecordedEdge { from, to, by, same: &[], when: &[] }
}
