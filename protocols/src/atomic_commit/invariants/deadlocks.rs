//! The deadlocks that a coordinator can know of, by the messages that have reached it.

use sim_engine::NodeId;

use crate::atomic_commit::evidence::Table;
use crate::atomic_commit::state::Txn;

#[derive(Clone, Debug, Default)]
pub(super) struct Deadlocks {
    /// The reported waits of undecided transactions.
    waits: Vec<Wait>,
    /// The decisions of each coordinator since its start.
    decided: Table<bool>,
}

#[derive(Clone, Copy, Debug)]
struct Wait {
    coordinator: NodeId,
    waiter: Txn,
    holder: Txn,
}

impl Deadlocks {
    pub(super) fn note_start(&mut self, node: NodeId) {
        self.waits.retain(|wait| wait.coordinator != node);
        self.decided.clear(node);
    }

    pub(super) fn note_wait(&mut self, coordinator: NodeId, waiter: Txn, holder: Txn) {
        if !*self.decided.at(coordinator, waiter) {
            self.waits.push(Wait { coordinator, waiter, holder });
        }
    }

    pub(super) fn note_decision(&mut self, node: NodeId, txn: Txn) {
        *self.decided.at(node, txn) = true;
        self.waits.retain(|wait| wait.coordinator != node || wait.waiter != txn);
    }

    /// Returns `true` if the transaction waits for itself, through others.
    pub(super) fn is_in_cycle(&self, coordinator: NodeId, txn: Txn) -> bool {
        let mut rest = self.waits.clone();
        rest.retain(|wait| wait.coordinator == coordinator);
        let mut waiters = vec![txn];
        while let Some(waiter) = waiters.pop() {
            let own = rest.extract_if(.., |wait| wait.waiter == waiter);
            waiters.extend(own.map(|wait| wait.holder));
            if waiters.contains(&txn) {
                return true;
            }
        }
        false
    }
}
