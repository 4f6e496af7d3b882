//! The invariants of a lock.

mod holders;
mod liveness;
mod queue;
mod writes;

use sim_engine::{Invariant, InvariantInfo};

use self::holders::{MutualExclusion, OwnerRelease};
use self::liveness::LockLiveness;
use self::queue::{NoHerdEffect, QueueOrder};
use self::writes::{FencingOrder, NoInterleavedWrites};
use super::LockNode;
use crate::kit::{FactInvariant, boxed, each_fact};

type Look<'a> = sim_engine::Look<'a, LockNode>;

pub(super) const INFO: &[InvariantInfo] = &[
    MutualExclusion::INFO,
    OwnerRelease::INFO,
    FencingOrder::INFO,
    NoInterleavedWrites::INFO,
    QueueOrder::INFO,
    NoHerdEffect::INFO,
    liveness::INFO,
];

pub(super) fn all() -> Vec<Box<dyn Invariant<LockNode>>> {
    vec![
        each_fact::<_, MutualExclusion>(),
        each_fact::<_, OwnerRelease>(),
        each_fact::<_, FencingOrder>(),
        each_fact::<_, NoInterleavedWrites>(),
        each_fact::<_, QueueOrder>(),
        each_fact::<_, NoHerdEffect>(),
        boxed::<_, LockLiveness>(),
    ]
}
