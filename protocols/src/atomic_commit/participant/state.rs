//! The state of a transaction at a participant, as it replies to inquiries.

use super::Participant;
use crate::atomic_commit::message::State;
use crate::atomic_commit::state::{PreDecision, Txn};

impl Participant {
    /// The state of a transaction; `None` if it has neither voted yes nor decided.
    pub(in crate::atomic_commit) fn state(&self, txn: Txn) -> Option<State> {
        if let Some(decision) = self.log.outcomes.of(txn) {
            return Some(State::Decided(decision));
        }
        let doubt = self.doubts.get(txn)?;
        if doubt.recovering {
            return Some(State::Recovering);
        }
        Some(match self.log.doubts.get(txn)?.pre_decision {
            PreDecision::Uncertain => State::Uncertain,
            PreDecision::PreCommitted => State::PreCommitted,
            PreDecision::PreAborted => State::PreAborted,
        })
    }
}
