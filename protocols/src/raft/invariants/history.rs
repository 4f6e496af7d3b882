//! Linearizability of a Raft cluster. The search is exponential in the number of commands with an
//! unknown outcome, so it first tries the outcomes that they had in the log.

use history_checkers::Model;
use sim_engine::{
    Delivery, End, Ended, Ending, EventId, History, Invariant, Look, Meaning, NodeId,
    OperationRecord, Reads, VecMap, Violation,
};

use super::leases::{DRIFT, Promises};
use crate::kit::{Answer, LINEARIZABILITY, LinearizableHistory, REFUSALS, Store};
use crate::raft::config::RaftConfig;
use crate::raft::facts::{Fact, Upkeep};
use crate::raft::message::Message;
use crate::raft::{RaftNode, topics};

/// A request of a client.
#[derive(Clone, Copy, Debug)]
struct Command {
    session: u64,
    seq: u64,
}

/// The first message with a request.
#[derive(Clone, Copy, Debug)]
struct Origin {
    client: NodeId,
    sent: EventId,
}

/// The client history is linearizable.
#[derive(Clone, Debug)]
pub(super) struct LinearizableLog {
    check: LinearizableHistory,
    /// By session and sequence number.
    origins: VecMap<u64, VecMap<u64, Origin>>,
    /// The first execution of each command, in the order of the log.
    executed: Vec<(Command, EventId)>,
    applied: u64,
    promises: Promises,
    /// The reads that were served during a lease with too much drift.
    drifted_reads: Vec<Command>,
}

impl Default for LinearizableLog {
    fn default() -> Self {
        Self {
            check: LinearizableHistory::new(Model::Store, REFUSALS),
            origins: VecMap::new(),
            executed: Vec::new(),
            applied: 0,
            promises: Promises::default(),
            drifted_reads: Vec::new(),
        }
    }
}

fn is_unknown(record: &OperationRecord) -> bool {
    record.ended.as_ref().is_none_or(|ended| matches!(ended.ending, Ending::Unknown(_)))
}

fn end_with(record: &mut OperationRecord, event: EventId, ending: Ending) {
    record.ended = Some(Ended { at: record.invoked_at, event, ending });
}

impl LinearizableLog {
    fn note_requests(&mut self, look: &Look<'_, RaftNode>) {
        for (sent, _, message) in look.sent() {
            if let Message::ClientRequest { session, seq, .. } = *message {
                let of_session = self.origins.entry(session).or_default();
                of_session.entry(seq).or_insert(Origin { client: look.node, sent });
            }
        }
    }

    /// The operation that led to a command.
    fn record_of<'h>(
        &self,
        command: Command,
        history: &'h mut History,
    ) -> Option<&'h mut OperationRecord> {
        let origin = self.origins.get(&command.session)?.get(&command.seq)?;
        let before = history.operations.partition_point(|record| record.invoked < origin.sent);
        history.operations[..before].iter_mut().rfind(|record| record.client == origin.client)
    }

    /// The history in which an unknown operation ends with its execution, and fails without one.
    fn with_outcomes(&self, history: &History) -> History {
        let mut history = history.clone();
        let mut store = Store::default();
        for (command, event) in &self.executed {
            let Some(record) = self.record_of(*command, &mut history) else { continue };
            let ending = match store.execute(command.session, &record.operation) {
                Answer::Applied(reply) => Ending::Ok(reply),
                Answer::Refused(why) => Ending::Failed(why),
                Answer::Redirect(_) | Answer::Unknown(_) => continue,
            };
            if is_unknown(record) {
                end_with(record, *event, ending);
            }
        }
        for record in history.operations.iter_mut().filter(|record| is_unknown(record)) {
            end_with(record, record.invoked, Ending::Failed("not executed"));
        }
        history
    }
}

impl Invariant<RaftNode> for LinearizableLog {
    fn name(&self) -> &'static str {
        LINEARIZABILITY.name
    }

    fn reads(&self, _: &RaftConfig) -> Reads {
        Reads::messages(topics::REQUESTS).and(Reads::facts(topics::APPLIES.and(topics::REQUESTS)))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, config: &RaftConfig) -> Reads {
        Promises::deliveries(config)
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RaftNode>) {
        self.promises.record(delivery);
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        if look.has(Reads::messages(topics::REQUESTS)) {
            self.note_requests(look);
        }
        for (event, fact) in look.facts() {
            match *fact {
                Fact::Applied { index, executed: Some((session, seq)), .. }
                    if index > self.applied =>
                {
                    self.applied = index;
                    self.executed.push((Command { session, seq }, event));
                }
                Fact::Upkeep(Upkeep::ReadServed { session, seq, .. })
                    if self.promises.has_drifted(look) =>
                {
                    self.drifted_reads.push(Command { session, seq });
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, RaftNode>) -> Result<(), Violation> {
        let mut guess = self.with_outcomes(end.history);
        let Err(violation) = self.check.judge(end, Some(&guess)) else { return Ok(()) };
        if self.drifted_reads.is_empty() {
            return Err(violation);
        }
        for read in &self.drifted_reads {
            if let Some(record) = self.record_of(*read, &mut guess) {
                end_with(record, record.invoked, Ending::Failed("not counted"));
            }
        }
        Err(violation.exempt_if(self.check.is_legal(&guess), DRIFT))
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.check.violation_meanings()
    }

    fn exercised(&self) -> u64 {
        Invariant::<RaftNode>::exercised(&self.check)
    }

    fn is_undecided(&self) -> bool {
        Invariant::<RaftNode>::is_undecided(&self.check)
    }
}
