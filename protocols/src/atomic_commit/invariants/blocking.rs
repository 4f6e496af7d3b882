//! Participants that stay in doubt, and the faults under which the protocols are known to block.

use std::sync::Arc;

use sim_engine::{EventId, Instant, InvariantInfo, Look, NodeId, Violation};

use super::doubts::ends_doubt;
use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::{Phases, Variant};
use crate::atomic_commit::evidence::{Table, participant};
use crate::atomic_commit::facts::Fact;
use crate::atomic_commit::known_limits;
use crate::atomic_commit::state::{Plan, Txn};
use crate::kit::{Checked, FactInvariant};

/// No participant is in doubt for longer than `doubt_max`. Two-phase commit cannot guarantee this;
/// three-phase commit does for participants that were up all the time.
#[derive(Clone, Debug, Default)]
pub struct NonBlocking {
    /// The event with which each node came to be in doubt.
    since: Table<Option<EventId>>,
    /// The plans of these transactions. The report of a long doubt waits for the disk, and the same
    /// sync can store the decision, which removes the plan from the log.
    plans: Table<Option<Arc<Plan>>>,
}

impl FactInvariant<CommitNode> for NonBlocking {
    const INFO: InvariantInfo = super::NON_BLOCKING;

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, CommitNode>) -> Checked {
        if let Fact::Prepared { txn, .. } = fact {
            *self.since.at(look.node, *txn) = Some(event);
            *self.plans.at(look.node, *txn) = plan_in_log(*txn, look);
        }
        if let Fact::DoubtExceeded { txn, waited, was_down: false } = fact {
            let name = look.node_list().name(look.node);
            let plan = plan_in_log(*txn, look).or_else(|| self.plans.at(look.node, *txn).clone());
            let exemption = plan.and_then(|plan| known_limit(&plan, look));
            let mut why = format!("{name} has been in doubt about {txn} for {waited}");
            if exemption.is_none() {
                why += "; `doubt_max` sets this limit";
            }
            let since = *self.since.at(look.node, *txn);
            let violation = Violation::new(why, since.into_iter().chain([event]));
            return Err(Violation { exemption, ..violation });
        }
        Ok(ends_doubt(fact))
    }
}

/// The plan of a transaction about which the node is in doubt, in its memory or on its disk.
fn plan_in_log(txn: Txn, look: &Look<'_, CommitNode>) -> Option<Arc<Plan>> {
    let in_memory = participant(look.memory(look.node)).and_then(|own| own.log.doubts.get(txn));
    let doubt = in_memory.or_else(|| look.durable(look.node).doubts.get(txn))?;
    Some(Arc::clone(&doubt.prepared.plan))
}

/// Looks for a fault in the last `doubt_max`. The participant reports again after each such
/// period, so one that stays in doubt after the faults has no excuse.
fn known_limit(plan: &Plan, look: &Look<'_, CommitNode>) -> Option<&'static str> {
    let config = look.config();
    let node_list = look.node_list();
    let since = Instant::from_nanos(look.at.nanos().saturating_sub(config.doubt_max().as_nanos()));
    let were_disturbed = |ids: Vec<NodeId>| {
        node_list.had_network_fault(&ids, since)
            || ids.iter().any(|id| look.machine(*id).had_fault(since))
    };
    let was_down = |id: NodeId| look.memory(id).is_none() || node_list.has_restarted(id, since);

    match config.phases {
        Phases::Two => {
            let deciders = || plan.last_agent.into_iter().chain([plan.coordinator]);
            let is_disturbed = were_disturbed(deciders().chain([look.node]).collect());
            (is_disturbed || deciders().any(was_down))
                .then_some(known_limits::NO_COORDINATOR.reason)
        }
        Phases::Three => {
            let is_disturbed =
                were_disturbed(plan.participants().chain([plan.coordinator]).collect());
            let is_slow = node_list.round_trip > config.collect_timeout();
            let lacks_quorum =
                config.variant == Variant::Quorum && plan.participants().any(was_down);
            (is_disturbed || is_slow || lacks_quorum).then_some(known_limits::NO_TAKEOVER.reason)
        }
    }
}
