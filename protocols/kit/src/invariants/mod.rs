//! Invariants that protocols share.

mod conditional;
mod copyable;
mod facts;
mod forward;
mod hindrance;
mod info;
mod lasting;
mod linearizable;
mod lost;
mod progress;
mod recovery;
mod regular;
mod replicated;
mod requirements;
mod success;
mod survivors;

pub use conditional::{Precondition, conditional};
pub use copyable::copyable;
pub use facts::{Checked, FactInvariant, copyable_fact, each_fact};
pub use hindrance::{outside_disturbance, partial_connection};
pub use info::{boxed, bug, liveness, safety};
pub use lasting::{left_behind, lost_contact, remaining, too_many_lost};
pub use linearizable::{LINEARIZABILITY, LinearizableHistory, client_history};
pub use lost::LostWrites;
pub use progress::{RecoveryInvariant, copyable_recovery, each_recovery, round_trip, too_slow};
pub use recovery::{
    REQUESTS_ANSWERED, RecoveringService, Recovers, RecoveryWatch, RequestsAnswered,
    connection_fault, impairment, node_fault, reply_limit, with_clients,
};
pub use regular::{REGULARITY, RegularHistory};
pub use replicated::{
    Durability, ElectionSafety, LeaderCompleteness, Milestone, Replicated, ReplicatedService,
    StateMachineSafety,
};
pub use success::{OPERATIONS_SUCCEED, OperationsSucceed};
pub use survivors::{DISKLESS_FAULTS, unsettled};
