//! The invariants.

mod convergence;
mod disks;
mod partners;
mod quorums;
mod reads;
mod versions;

pub use convergence::Convergence;
pub(super) use convergence::recovery_time;
pub use reads::NoStaleReads;
pub use versions::{HintedHandoff, NoLostUpdates, NoResurrection, VersionUniqueness};

use sim_engine::{Invariant, InvariantInfo};

use super::DynamoNode;
use crate::invariant_table::{Row, create_all, descriptions};
use crate::kit::{
    FactInvariant, OPERATIONS_SUCCEED, OperationsSucceed, REQUESTS_ANSWERED, RequestsAnswered,
};

/// The invariants, in the order in which users see them.
const TABLE: &[Row<DynamoNode>] = &[
    Row::of::<disks::VersionsStayOnDisk>(NoLostUpdates::INFO),
    Row::of_facts::<VersionUniqueness>(),
    Row::of::<reads::StaleReadCauses>(NoStaleReads::INFO),
    Row::of_facts::<HintedHandoff>(),
    Row::of_facts::<NoResurrection>(),
    Row::of::<RequestsAnswered<_>>(REQUESTS_ANSWERED),
    Row::of::<OperationsSucceed<_>>(OPERATIONS_SUCCEED),
    Row::of_recovery::<Convergence>(convergence::INFO),
];

/// The descriptions of all invariants.
pub(super) const INFO: &[InvariantInfo] = descriptions!(TABLE);

/// Creates all invariants for a run.
pub(super) fn all() -> Vec<Box<dyn Invariant<DynamoNode>>> {
    create_all(&[TABLE])
}
