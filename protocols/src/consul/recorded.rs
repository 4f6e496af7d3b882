//! The comparison with recordings of Consul 1.7.

use sim_engine::Recorded;

const KINDS: &[&str] = &[
    "heartbeat-timeout",
    "vote-refused",
    "leadership-acquired",
    "lease-lost",
    "leadership-lost",
    "registered",
];

pub(super) const CONSUL: Recorded = Recorded {
    system: "consul",
    settings: &[],
    // Roles depend on the recording.
    member: "",
    client: "",
    disk: "",
    ticks_by: None,
    replay: None,
    leads_by: "election",
    commands: &[],
    kinds: KINDS,
    edges: &[],
    moments: KINDS,
    counted: &["leadership-acquired", "lease-lost", "leadership-lost"],
    leads: "leadership-acquired",
    epoch: "term",
};
