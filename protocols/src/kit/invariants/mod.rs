//! Invariants that protocols share.

mod facts;
mod info;
mod linearizable;
mod recovery;
mod regular;
mod replicated;

pub use facts::{Checked, FactInvariant, each_fact};
pub use info::{boxed, liveness, safety};
pub use linearizable::{LINEARIZABILITY, LinearizableHistory, client_history};
pub use recovery::{
    REQUESTS_ANSWERED, Recovers, RecoveryWatch, RequestsAnswered, connection_fault, impairment,
    node_fault, with_clients,
};
pub use regular::{REGULARITY, RegularHistory};
pub use replicated::{
    Durability, ElectionSafety, LeaderCompleteness, Milestone, Replicated, StateMachineSafety,
};
