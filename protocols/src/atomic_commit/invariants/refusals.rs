//! A participant refuses its part only if it cannot execute it.

use sim_engine::{EventId, Look};

use crate::atomic_commit::CommitNode;
use crate::atomic_commit::evidence::{Table, participant};
use crate::atomic_commit::facts::Fact;
use crate::atomic_commit::state::{Action, Plan, Waiter};

#[derive(Clone, Debug, Default)]
pub(super) struct Refusals {
    /// Whether a transaction is in the queue of a lock.
    waits: Table<bool>,
}

impl Refusals {
    pub(super) fn note_fact(&mut self, look: &Look<'_, CommitNode>, fact: &Fact) {
        match fact {
            Fact::LockWait { waiter: Waiter::Writer(txn), .. } => {
                *self.waits.at(look.node, *txn) = true;
            }
            Fact::LockGranted { waiter: Waiter::Writer(txn), .. } => {
                *self.waits.at(look.node, *txn) = false;
            }
            _ => {}
        }
    }

    /// Returns `true` if the node of the step can have had a cause for the refusal at `event`.
    pub(super) fn has_cause(
        &mut self,
        look: &Look<'_, CommitNode>,
        plan: &Plan,
        event: EventId,
    ) -> bool {
        if *self.waits.at(look.node, plan.txn) {
            return true;
        }
        // The values can have changed since: while the refusal waited for the disk, or in the same
        // step, by a last agent that got the lock.
        let is_prompt = look.released.iter().any(|it| it.id == event && it.cause == look.event);
        if !is_prompt || look.config().last_agent {
            return true;
        }
        let Some(participant) = participant(look.memory(look.node)) else { return true };
        let Some(branch) = plan.branch(look.node) else { return true };
        let mut actions = branch.actions.iter();
        participant.read_only || actions.any(|(key, it)| can_fail(*it, participant.value(*key)))
    }
}

fn can_fail(action: Action, value: Option<i64>) -> bool {
    match action {
        Action::Read | Action::Set(_) => false,
        Action::Swap(old, _) => value != Some(old),
        Action::Add(amount) => {
            let sum = value.unwrap_or(0).checked_add(amount);
            sum.is_none_or(|sum| sum < 0 && amount < 0)
        }
    }
}
