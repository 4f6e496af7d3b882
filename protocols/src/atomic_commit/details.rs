//! The values of a node that captions of scenarios can show: `{p1.state}`.

use sim_engine::Detail;

use crate::atomic_commit::participant::Participant;
use crate::atomic_commit::state::{Decision, PreDecision};
use crate::kit::details;

impl Participant {
    /// The state of the oldest undecided transaction or else of the last one, the locked keys, and
    /// the sum of the accounts.
    pub(super) fn details(&self) -> Vec<(&'static str, Detail)> {
        let undecided = self.log.doubts.values().next().map(|doubt| doubt.pre_decision);
        let last = self.log.last_record().and_then(|(_, txn)| self.log.outcomes.of(txn));
        let state = match (undecided, last) {
            (Some(PreDecision::Uncertain), _) => "in doubt",
            (Some(PreDecision::PreCommitted), _) => "pre-committed",
            (Some(PreDecision::PreAborted), _) => "pre-aborted",
            (None, Some(Decision::Commit)) => "committed",
            (None, Some(Decision::Abort)) => "aborted",
            (None, None) => "idle",
        };
        let locks: Vec<String> = self.locks.iter().map(|(key, _)| key.to_string()).collect();
        let locks = if locks.is_empty() { "none".to_owned() } else { locks.join(", ") };
        let balance: i64 = self.accounts.keys().filter_map(|key| self.value(*key)).sum();
        details![state, locks, balance]
    }
}
