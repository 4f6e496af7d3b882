//! Random settings of Raft.

use sim_engine::{Exemption, SURVIVED, Setting, Strict};

use super::config::{RaftConfig, Reads};
use crate::kit::without;

/// The fields of the configuration.
pub(super) const SETTINGS: &[Setting] = &[
    Setting::one_of("profile", &["paper", "etcd"]),
    Setting::one_of(
        "election_timeout",
        &[r#"{"min": "100ms", "max": "120ms"}"#, r#"{"min": "300ms", "max": "900ms"}"#],
    ),
    Setting::one_of("tick", &["0s", "20ms"]),
    Setting::one_of("heartbeat_interval", &["10ms", "90ms"]),
    Setting::one_of("pre_vote", &["true", "false"]),
    Setting::one_of("check_quorum", &["true", "false"]),
    Setting::one_of("max_entries_per_append", &["1", "2", "64"]),
    Setting::one_of("max_inflight", &["1", "2", "256"]),
    Setting::one_of("reads", &["log", "read-index", "lease", "local"]),
    Setting::one_of("lease_drift_percent", &["1", "10", "50"]),
    Setting::one_of("compact_after", &["1", "3", "10"]),
    Setting::one_of("compact_keeps", &["0", "1", "20"]),
    Setting::one_of("snapshot_chunk", &["1", "2", "64"]),
    Setting::one_of("etcd_server", &["false"]),
    Setting::one_of("strict_reconfig_check", &["true", "false"]),
    Setting::one_of("client_retry", &["20ms", "300ms"]),
    Setting::one_of("client_give_up", &["400ms", "5s"]),
];

/// The commands of administrators.
pub(super) const COMMANDS: &[&str] = &[
    r#"{"transfer": {"to": "{server}"}}"#,
    r#"{"add-voter": {"server": "{server}"}}"#,
    r#"{"add-learner": {"server": "{server}"}}"#,
    r#"{"promote": {"server": "{server}"}}"#,
    r#"{"demote": {"server": "{server}"}}"#,
    r#"{"remove": {"server": "{server}"}}"#,
    r#"{"join": {"add": ["{server}"], "remove": ["{server}"]}}"#,
    r#"{"join": {"remove": ["{server}"], "leave_by_hand": true}}"#,
    r#"{"leave": {}}"#,
    r#"{"snapshot": {}}"#,
];

/// The faults under which a lease lasts as long at its leader as at the followers.
const TRUE_CLOCKS: &[&str] = &without::<20>(SURVIVED, &["clock-drift"]);

/// The conditions under which Raft promises everything.
pub(super) const STRICT: &[Strict] = &[
    Strict::ANY_FAULT.with_fields(&[("config.reads", "log")]),
    Strict::ANY_FAULT.with_fields(&[("config.reads", "read-index")]),
    Strict::under(TRUE_CLOCKS).with_commands(COMMANDS).with_fields(&[("config.reads", "lease")]),
    // Without a silent voter, etcd must accept changes of its members.
    Strict::under(&["duplicate"])
        .with_commands(COMMANDS)
        .with_fields(&[("config.profile", "etcd"), ("config.etcd_server", "true")])
        .calm(),
];

/// The invariants of reads.
const OF_READS: [&str; 2] = ["no-stale-reads", "linearizability"];

/// What the settings may violate.
pub(super) fn exemptions(config: &RaftConfig) -> Vec<Exemption> {
    if config.reads != Reads::Local {
        return Vec::new();
    }
    let reason = "a local read can be stale (dissertation 6.4)";
    OF_READS.map(|invariant| Exemption { invariant, reason }).to_vec()
}
