//! When and how the operations of clients end.

use sim_engine::{
    End, Ending, Invariant, InvariantInfo, Look, Operation, OperationRecord, Reads, Reply,
    Violation,
};

use super::times_of_client;
use crate::kit::safety;
use crate::quorum::QuorumNode;
use crate::quorum::config::QuorumConfig;

/// An operation may end early, because a scenario can make the timer of its client expire.
#[derive(Clone, Debug, Default)]
pub(super) struct ValidEndings {
    exercised: u64,
}

impl ValidEndings {
    pub(super) const INFO: InvariantInfo = safety(
        "valid-endings",
        "operations end as specified",
        "no operation ends after the time limit of its client, and a write returns no value",
    );
}

fn check_ending(end: &End<'_, QuorumNode>, record: &OperationRecord) -> Result<(), Violation> {
    let client = end.node_list().name(record.client);
    let ended = record.ended.as_ref();
    let witness = [record.invoked].into_iter().chain(ended.map(|it| it.event));
    let is_write = matches!(record.operation, Operation::Write { .. });
    if is_write && ended.is_some_and(|it| matches!(it.ending, Ending::Ok(Reply::Value(_)))) {
        return Err(Violation::new(format!("a write of {client} returned a value"), witness));
    }
    let role = &end.node_list().node_spec(record.client).role;
    let Some(times) = times_of_client(end.config(), role) else { return Ok(()) };
    let limit = times.client_give_up;
    let waited = ended.map_or(end.at, |it| it.at).since(record.invoked_at);
    if waited > limit && !end.machine(record.client).had_fault(record.invoked_at) {
        let why = format!("{client} waited for {waited}, although it must give up after {limit}");
        return Err(Violation::new(why, witness));
    }
    Ok(())
}

impl Invariant<QuorumNode> for ValidEndings {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &QuorumConfig) -> Reads {
        Reads::NOTHING
    }

    fn look(&mut self, _: &Look<'_, QuorumNode>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, QuorumNode>) -> Result<(), Violation> {
        for record in &end.history.operations {
            self.exercised += 1;
            check_ending(end, record)?;
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
