//! The invariants of a cluster.

mod convergence;
mod elections;
mod failures;
mod keys;

use sim_engine::{EventId, Invariant, InvariantInfo, Look, Violation};

use self::convergence::{EpochsDiffer, FailureDetected, ViewsConverge};
use self::elections::{
    CandidateRules, OneOwnerPerEpoch, VoteRules, VoteUniqueness, WinnerHasMajority,
};
use self::failures::{ClusterState, FailIsBroadcast, FailNeedsMajority};
use self::keys::{AskKeepsMap, KeysAtOwner, ReshardingKeepsKeys};
use super::node::Member;
use crate::kit::{FactInvariant, each_fact, each_recovery};
use crate::redis::invariants::{ACKNOWLEDGED_WRITES, AcknowledgedWrites};
use crate::redis::{Instance, RedisNode};

/// The descriptions.
pub const INFO: &[InvariantInfo] = &[
    VoteUniqueness::INFO,
    OneOwnerPerEpoch::INFO,
    WinnerHasMajority::INFO,
    VoteRules::INFO,
    CandidateRules::INFO,
    FailNeedsMajority::INFO,
    FailIsBroadcast::INFO,
    ClusterState::INFO,
    KeysAtOwner::INFO,
    ReshardingKeepsKeys::INFO,
    AskKeepsMap::INFO,
    ACKNOWLEDGED_WRITES,
    convergence::VIEWS_CONVERGE,
    convergence::EPOCHS_DIFFER,
    convergence::FAILURE_DETECTED,
];

/// Creates the invariants for a run.
pub fn all() -> Vec<Box<dyn Invariant<RedisNode>>> {
    vec![
        each_fact::<_, VoteUniqueness>(),
        each_fact::<_, OneOwnerPerEpoch>(),
        each_fact::<_, WinnerHasMajority>(),
        each_fact::<_, VoteRules>(),
        each_fact::<_, CandidateRules>(),
        Box::new(FailNeedsMajority::default()),
        each_fact::<_, FailIsBroadcast>(),
        Box::new(ClusterState::default()),
        Box::new(KeysAtOwner::default()),
        each_fact::<_, ReshardingKeepsKeys>(),
        Box::new(AskKeepsMap::default()),
        Box::new(AcknowledgedWrites::default()),
        each_recovery::<_, ViewsConverge>(),
        each_recovery::<_, EpochsDiffer>(),
        each_recovery::<_, FailureDetected>(),
    ]
}

type Step<'a> = Look<'a, RedisNode>;

fn member(node: Option<&RedisNode>) -> Option<&Member> {
    if let Instance::Member(member) = node?.server()? { Some(member) } else { None }
}

/// A violation by the node of this step.
fn violation<T>(look: &Step<'_>, event: EventId, what: &str) -> Result<T, Violation> {
    Err(Violation::new(format!("{} {what}", look.node_list().name(look.node)), [event]))
}
