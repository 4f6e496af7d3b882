//! The invariants.

mod convergence;
mod reads;
mod versions;

pub use convergence::Convergence;
pub use reads::NoStaleReads;
pub use versions::{HintedHandoff, NoLostUpdates, NoResurrection, VersionUniqueness};

use sim_engine::{Invariant, InvariantInfo};

use super::DynamoNode;
use crate::kit::{FactInvariant, REQUESTS_ANSWERED, RequestsAnswered, each_fact, each_recovery};

/// The descriptions of all invariants.
pub(super) const INFO: &[InvariantInfo] = &[
    NoLostUpdates::INFO,
    VersionUniqueness::INFO,
    NoStaleReads::INFO,
    HintedHandoff::INFO,
    NoResurrection::INFO,
    REQUESTS_ANSWERED,
    convergence::INFO,
];

/// Creates all invariants for a run.
pub(super) fn all() -> Vec<Box<dyn Invariant<DynamoNode>>> {
    vec![
        each_fact::<_, NoLostUpdates>(),
        each_fact::<_, VersionUniqueness>(),
        each_fact::<_, NoStaleReads>(),
        each_fact::<_, HintedHandoff>(),
        each_fact::<_, NoResurrection>(),
        Box::<RequestsAnswered<DynamoNode>>::default(),
        each_recovery::<_, Convergence>(),
    ]
}
