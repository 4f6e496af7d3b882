//! The comparison of ZAB with recordings of ZooKeeper 3.8.

use sim_engine::{EdgeBy, Recorded, RecordedEdge};

/// Recordings of ZooKeeper.
pub(super) const ZOOKEEPER: Recorded = Recorded {
    system: "zookeeper",
    settings: &[("listen_delay", r#""40ms""#)],
    member: r#"{"server": {}}"#,
    // Clients and disks depend on the recording.
    client: "",
    disk: "",
    ticks_by: None,
    replay: None,
    leads_by: "",
    commands: &[],
    kinds: &[
        "looking",
        "vote-changed",
        "following",
        "leading",
        "sync",
        "new-epoch",
        "serving",
        "leader-lost",
        "leader-shutdown",
        "session-expired",
        "ephemeral-removed",
        "client-reply",
        "connected",
        "disconnected",
        "session-lost",
        "watch-triggered",
        "reply-received",
    ],
    edges: &[
        edge("looking", "leading"),
        edge("looking", "following"),
        RecordedEdge { by: EdgeBy::EffectNames("learner"), ..edge("following", "sync") },
        edge("leading", "new-epoch"),
        edge("sync", "new-epoch"),
    ],
    moments: &[
        "leader-lost",
        "looking",
        "leading",
        "sync",
        "new-epoch",
        "serving",
        "leader-shutdown",
    ],
    counted: &["leading", "new-epoch", "leader-shutdown"],
    leads: "new-epoch",
    epoch: "epoch",
};

/// A cause at the same node.
const fn edge(from: &'static str, to: &'static str) -> RecordedEdge {
    RecordedEdge { from, to, by: EdgeBy::SameNode, same: &[], when: &[] }
}
