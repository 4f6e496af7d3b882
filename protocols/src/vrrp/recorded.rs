//! The comparison with recordings of keepalived.

use sim_engine::{EdgeBy, Recorded, RecordedEdge};

use super::message::Fact;

/// Recordings of keepalived. Their times count from adverts instead of faults, so there are no
/// `moments`.
pub(super) const KEEPALIVED: Recorded = Recorded {
    system: "keepalived",
    settings: &[],
    // Roles depend on the recording.
    member: "",
    client: "",
    disk: "",
    ticks_by: None,
    replay: None,
    leads_by: "",
    commands: &[],
    kinds: Fact::NAMES,
    edges: &[RecordedEdge {
        from: "master-down",
        to: "became-master",
        by: EdgeBy::SameNode,
        same: &[],
        when: &[],
    }],
    moments: &[],
    counted: &["became-master", "became-backup", "became-fault", "resigned"],
    leads: "became-master",
    epoch: "",
};
