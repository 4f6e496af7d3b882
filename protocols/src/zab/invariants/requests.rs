//! Replies to clients after a recovery, unless the votes for a new leader could not arrive in time.

use sim_engine::{Invariant, Look, Recovery, Violation};

use super::backoff::{Backoff, late_client};
use crate::kit::reply_limit;
use crate::zab::ZabNode;

#[derive(Debug, Default)]
pub(super) struct AfterBackoff<I> {
    requests: I,
    backoff: Backoff,
    /// Why a client has waited too long without a violation.
    late_election: Option<String>,
}

impl<I: Invariant<ZabNode>> Invariant<ZabNode> for AfterBackoff<I> {
    fn name(&self) -> &'static str {
        self.requests.name()
    }

    fn look(&mut self, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        self.backoff.note_step(look);
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, ZabNode>) -> Result<(), Violation> {
        self.backoff.note_recovery(recovery);
        self.late_election = None;
        let Err(violation) = self.requests.recovery(recovery) else { return Ok(()) };
        let limit = reply_limit(recovery);
        let late_votes = self.backoff.late_election(limit, recovery);
        self.late_election = late_votes.or_else(|| late_client(limit, recovery));
        if self.late_election.is_some() { Ok(()) } else { Err(violation) }
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.late_election.as_deref().or_else(|| self.requests.suspension_reason())
    }

    fn exercised(&self) -> u64 {
        self.requests.exercised()
    }
}
