//! The invariants of a cluster.
//!
//! `TABLE` lists them. A bug can falsify the tables of a node, so the `evidence` module collects
//! what the invariants observe in their place, and `known_limits` recognizes the violations that
//! Redis has, too. Read the invariants in this order:
//!
//! 1. The detection of a failure: `failures`, `health`.
//! 2. The failover: `candidates`, `votes`, `elections`, `manual`.
//! 3. The owners of slots and keys: `tables`, `keys`, `resharding`.
//! 4. What clients see: `duties`, `replies`, `redirects`.
//! 5. Progress after the faults have ended: `replacement`, `convergence`, `rejoin` and `service`,
//!    with the bounds of `recovery`.

mod candidates;
mod causes;
mod convergence;
mod deletions;
mod duties;
mod earlier;
mod elections;
mod failures;
mod health;
mod keys;
mod manual;
mod recovery;
mod redirects;
mod rejoin;
mod replacement;
mod replies;
mod resharding;
mod service;
mod settling;
mod silence;
mod strangers;
mod tables;
mod votes;

pub(super) use recovery::recovery_time;
pub(in crate::redis) use service::{may_fail, settling_time};

use sim_engine::{EventId, Invariant, InvariantInfo, Violation};

use self::candidates::CandidateRules;
use self::causes::ChangesHaveCauses;
use self::convergence::{EpochsDiffer, FailureDetected, ViewsConverge};
use self::elections::{OneOwnerPerEpoch, WinnerHasMajority};
use self::failures::{FailIsBroadcast, FailNeedsMajority};
use self::health::ClusterState;
use self::keys::KeysAtOwner;
use self::redirects::{AskKeepsMap, OneKeyNeedsNoRetry};
use self::rejoin::MembersRejoin;
use self::replies::RepliesFollowTables;
use self::resharding::ReshardingKeepsKeys;
use self::service::ServedSlots;
use self::settling::Settled;
use self::tables::TablesFollowMessages;
use self::votes::{VoteRules, VoteUniqueness};
use super::evidence::Step;
use crate::invariant_table::{Row, create_all, descriptions};
use crate::kit::{
    OPERATIONS_SUCCEED, OperationsSucceed, REQUESTS_ANSWERED, RequestsAnswered, conditional,
    each_recovery,
};
use crate::redis::RedisNode;
use crate::redis::invariants::{ACKNOWLEDGED_WRITES, AcknowledgedWrites};

/// The invariants, in the order in which users see them.
const TABLE: &[Row<RedisNode>] = &[
    Row::of::<VoteUniqueness>(VoteUniqueness::INFO),
    Row::of::<OneOwnerPerEpoch>(OneOwnerPerEpoch::INFO),
    Row::of::<WinnerHasMajority>(WinnerHasMajority::INFO),
    Row::of::<VoteRules>(VoteRules::INFO),
    Row::of::<CandidateRules>(CandidateRules::INFO),
    Row::of::<FailNeedsMajority>(FailNeedsMajority::INFO),
    Row::of::<FailIsBroadcast>(FailIsBroadcast::INFO),
    Row::of::<ClusterState>(ClusterState::INFO),
    Row::of::<KeysAtOwner>(KeysAtOwner::INFO),
    Row::of::<ReshardingKeepsKeys>(ReshardingKeepsKeys::INFO),
    Row::of::<AskKeepsMap>(AskKeepsMap::INFO),
    Row::of::<OneKeyNeedsNoRetry>(OneKeyNeedsNoRetry::INFO),
    Row::of::<ChangesHaveCauses>(ChangesHaveCauses::INFO),
    Row::of::<TablesFollowMessages>(TablesFollowMessages::INFO),
    Row::of::<RepliesFollowTables>(RepliesFollowTables::INFO),
    Row::of::<AcknowledgedWrites>(ACKNOWLEDGED_WRITES),
    Row::of::<Settled<ViewsConverge>>(convergence::VIEWS_CONVERGE),
    Row::new(convergence::EPOCHS_DIFFER, each_recovery::<_, EpochsDiffer>),
    Row::of::<FailureDetected>(convergence::FAILURE_DETECTED),
    Row::of::<Settled<MembersRejoin>>(rejoin::MEMBERS_REJOIN),
    Row::new(REQUESTS_ANSWERED, || {
        conditional::<_, ServedSlots>(Box::new(RequestsAnswered::default()))
    }),
    Row::new(OPERATIONS_SUCCEED, || {
        conditional::<_, ServedSlots>(Box::new(OperationsSucceed::default()))
    }),
    Row::of::<replacement::MasterReplaced>(replacement::MASTER_REPLACED),
];

/// The descriptions of all invariants.
pub const INFO: &[InvariantInfo] = descriptions!(TABLE);

/// Creates the invariants for a run.
pub fn all() -> Vec<Box<dyn Invariant<RedisNode>>> {
    create_all(&[TABLE])
}

/// A violation by the node of this step.
fn violation(look: &Step<'_>, event: EventId, what: &str) -> Violation {
    Violation::new(format!("{} {what}", look.node_list().name(look.node)), [event])
}

/// The violation to report of several. A known limit must not hide a bug.
#[derive(Debug, Default)]
struct Findings(Option<Violation>);

impl Findings {
    fn extend(&mut self, violations: impl IntoIterator<Item = Violation>) {
        for violation in violations {
            let is_bug = violation.exemption.is_none();
            if self.0.as_ref().is_none_or(|first| first.exemption.is_some() && is_bug) {
                self.0 = Some(violation);
            }
        }
    }

    fn result(self) -> Result<(), Violation> {
        self.0.map_or(Ok(()), Err)
    }
}
