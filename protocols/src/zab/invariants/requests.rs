//! Replies to clients after a recovery, unless the votes for a new leader could not arrive in time,
//! or the client was told to close its session.

use sim_engine::{Instant, Invariant, Look, NodeId, OperationRecord, Recovery, Violation};

use super::backoff::{Backoff, late_client};
use crate::kit::reply_limit;
use crate::zab::{Call, Command, ZabNode};

#[derive(Debug, Default)]
pub(super) struct AfterBackoff<I> {
    requests: I,
    backoff: Backoff,
    /// The clients that have had the command `close`. They open no new session by themselves.
    closed: Vec<NodeId>,
    /// Why a client has waited too long without a violation.
    excuse: Option<String>,
}

impl<I> AfterBackoff<I> {
    /// Returns a reason for suspension if the violation concerns an operation of such a client.
    fn closed_client(
        &self,
        violation: &Violation,
        recovery: &Recovery<'_, ZabNode>,
    ) -> Option<String> {
        let is_witness = |record: &&OperationRecord| {
            let end = record.ended.as_ref().map(|ended| ended.event);
            violation.witness.iter().any(|event| *event == record.invoked || Some(*event) == end)
        };
        let mut concerned = recovery.history.operations.iter().filter(is_witness);
        let record = concerned.find(|record| self.closed.contains(&record.client))?;
        let client = recovery.node_list().name(record.client);
        Some(format!("{client} was told to close its session"))
    }
}

impl<I: Invariant<ZabNode>> Invariant<ZabNode> for AfterBackoff<I> {
    fn name(&self) -> &'static str {
        self.requests.name()
    }

    fn look(&mut self, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        self.backoff.note_step(look);
        Ok(())
    }

    fn commanded(&mut self, _: Instant, node: NodeId, command: &Command) {
        if *command == Command::Call(Call::Close) {
            self.closed.push(node);
        }
    }

    fn recovery(&mut self, recovery: &Recovery<'_, ZabNode>) -> Result<(), Violation> {
        self.backoff.note_recovery(recovery);
        self.excuse = None;
        let Err(violation) = self.requests.recovery(recovery) else { return Ok(()) };
        let limit = reply_limit(recovery);
        let late_votes = self.backoff.late_election(limit, recovery);
        let late = late_votes.or_else(|| late_client(limit, recovery));
        self.excuse = late.or_else(|| self.closed_client(&violation, recovery));
        if self.excuse.is_some() { Ok(()) } else { Err(violation) }
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.excuse.as_deref().or_else(|| self.requests.suspension_reason())
    }

    fn exercised(&self) -> u64 {
        self.requests.exercised()
    }
}
