//! The rules that the state of a participant obeys.

use super::Participant;
use crate::atomic_commit::Cx;
use crate::atomic_commit::message::State;
use crate::atomic_commit::mutants::{KEEPS_LOCKS, OWN_STATE_BEFORE, TAKEOVER_WITHOUT_SELF};
use crate::atomic_commit::state::{Txn, Waiter};

impl Participant {
    /// Holds only between two steps.
    pub(super) fn assert_waits_have_causes(&self, cx: &Cx<'_>) {
        for holder in self.locks.iter().filter_map(|(_, lock)| lock.holder) {
            let is_open = self.doubts.contains(holder) || self.pending.contains(holder);
            assert!(is_open || cx.mutant(KEEPS_LOCKS), "only an open transaction holds a lock");
        }
        // A transaction that is stuck soon is the oldest one.
        let Some((txn, pending)) = self.pending.iter().next() else { return };
        let waiter = Waiter::Writer(txn);
        let is_queued = self.locks.iter().any(|(_, lock)| lock.waiters.contains(&waiter));
        assert_eq!(pending.waits, is_queued, "a transaction that gets its locks continues");
        let awaits_coordinator = pending.said_yes && !pending.pre_commit;
        assert_ne!(awaits_coordinator, is_queued, "a part waits for a lock or for its coordinator");
    }

    /// The termination rules count this participant like those that have replied.
    pub(super) fn assert_inquiry_has_own_state(&self, cx: &Cx<'_>, txn: Txn) {
        let Some(doubt) = self.doubts.get(txn) else { return };
        let Some(inquiry) = &doubt.inquiry else { return };
        let own = inquiry.states.get(&self.id).copied();
        if doubt.recovering {
            assert!(inquiry.target.is_none(), "a recovering participant does not take over");
            assert_ne!(own, Some(State::Uncertain), "a recovering participant does not count");
        } else if !cx.mutant(OWN_STATE_BEFORE) && !cx.mutant(TAKEOVER_WITHOUT_SELF) {
            assert_eq!(own, self.state(txn), "an inquiry has the present state of its sender");
            let has_joined = inquiry.target.is_none() || own != Some(State::Uncertain);
            assert!(has_joined, "a participant that takes over does not stay uncertain");
        }
    }
}
