//! The invariants of ZAB. Junqueira, Reed and Serafini define integrity, total order, agreement and
//! the three forms of primary order; equal states at each index imply total order and agreement.
//!
//! `TABLE` lists them. In the order of reading:
//!
//! 1. The broadcast: `replicated`, `order`.
//! 2. A change of the leader: `epochs`, `discovery`, `histories`.
//! 3. What clients see: `consistency`, `sessions`, `pipelines`, `watches`, `notifications`.
//! 4. The end of a session, neither early nor late: `expiry`, `abandoned`.
//! 5. Progress after the faults have ended: `liveness` and `answers`, with the bounds of `timing`.

mod abandoned;
mod answers;
mod backoff;
mod consistency;
mod discovery;
mod epochs;
mod expiry;
mod followers;
mod histories;
mod liveness;
mod moves;
mod notifications;
mod order;
mod pipelines;
mod replicated;
mod requests;
mod sessions;
mod timing;
mod watches;

pub use consistency::SequentialConsistency;
pub use epochs::{EpochOrder, PrimaryIntegrity};
pub use histories::HistoryPrefix;
pub use liveness::LeaderEstablished;
pub use order::{Integrity, PrimaryOrder};
pub use sessions::{EphemeralLifetime, SessionOrder, WatchOrder};
pub(super) use timing::recovery_time;

use abandoned::SessionsEnd;
use answers::ServersAnswer;
use discovery::Discovery;
use expiry::SessionLifetime;
use liveness::ServersRejoin;
use moves::MovingSessions;
use requests::Clients;
use sim_engine::{Invariant, InvariantInfo, InvariantKind};
use watches::RequestedWatches;

use super::ZabNode;
use super::known_limits::dirty::{Affected, WithDirtySnapshots};
use crate::invariant_table::{Row, create_all, descriptions};
use crate::kit::{
    Durability, ElectionSafety, FactInvariant, LeaderCompleteness, OPERATIONS_SUCCEED,
    OperationsSucceed, REQUESTS_ANSWERED, RequestsAnswered, StateMachineSafety, boxed, conditional,
    each_fact,
};

const fn info(name: &'static str, short: &'static str, statement: &'static str) -> InvariantInfo {
    InvariantInfo { name, kind: InvariantKind::Safety, statement, short }
}

/// The invariants, in the order in which users see them.
const TABLE: &[Row<ZabNode>] = &[
    Row::of_facts::<ElectionSafety>(),
    with_dirty_snapshots::<LeaderCompleteness>(),
    with_dirty_snapshots::<StateMachineSafety>(),
    with_dirty_snapshots::<Durability>(),
    Row::of_facts::<Integrity>(),
    Row::of_facts::<PrimaryOrder>(),
    Row::of_facts::<PrimaryIntegrity>(),
    Row::new(EpochOrder::INFO, each_fact::<_, Discovery>),
    with_dirty_snapshots::<HistoryPrefix>(),
    Row::of::<MovingSessions>(SessionOrder::INFO),
    Row::of::<SessionLifetime>(EphemeralLifetime::INFO),
    Row::of::<RequestedWatches>(WatchOrder::INFO),
    Row::of::<SequentialConsistency>(SequentialConsistency::INFO),
    Row::of::<LeaderEstablished>(LeaderEstablished::INFO),
    Row::new(REQUESTS_ANSWERED, || conditional::<_, Clients>(boxed::<_, RequestsAnswered<_>>())),
    Row::of::<ServersRejoin>(ServersRejoin::INFO),
    Row::new(OPERATIONS_SUCCEED, || conditional::<_, Clients>(boxed::<_, OperationsSucceed<_>>())),
    Row::of::<SessionsEnd>(SessionsEnd::INFO),
    Row::of::<ServersAnswer>(ServersAnswer::INFO),
];

/// The row of an invariant that a snapshot with uncommitted transactions is known to violate.
const fn with_dirty_snapshots<I: Affected>() -> Row<ZabNode> {
    Row::of::<WithDirtySnapshots<I>>(I::INFO)
}

/// The descriptions of all invariants.
pub(super) const INFO: &[InvariantInfo] = descriptions!(TABLE);

/// Creates all invariants for a run.
pub(super) fn all() -> Vec<Box<dyn Invariant<ZabNode>>> {
    create_all(&[TABLE])
}
