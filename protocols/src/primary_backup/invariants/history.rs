//! Linearizability. A violation is a known limit only if the history is linearizable without the
//! reads that such a limit has made stale.

use history_checkers::Model;
use sim_engine::{
    Delivery, End, Ending, EventId, History, Invariant, Look, Meaning, Operation, OperationRecord,
    Reads, Reply, Violation,
};

use super::failovers::{Exposed, Failovers};
use super::stale_reads::{StaleRead, excuse};
use crate::kit::{LINEARIZABILITY, LinearizableHistory};
use crate::primary_backup::BackupNode;
use crate::primary_backup::config::BackupConfig;

#[derive(Debug)]
pub(super) struct Linearizable {
    check: LinearizableHistory,
    failovers: Failovers,
}

impl Default for Linearizable {
    fn default() -> Self {
        let check = LinearizableHistory::new(Model::Register, &[]);
        Self { check, failovers: Failovers::default() }
    }
}

impl Linearizable {
    fn stale_reads(&self, history: &History, config: &BackupConfig) -> Vec<StaleRead> {
        let records = &history.operations;
        let exposed: Vec<Exposed> =
            records.iter().flat_map(|record| self.failovers.exposed(record, config)).collect();
        let stale = records.iter().enumerate().filter_map(|(index, record)| {
            Some(StaleRead { index, limit: self.limit(record, &exposed, history)? })
        });
        stale.collect()
    }

    /// A read is stale if a deposed primary has served it, or one that lacks a write which clients
    /// have seen and which the returned value has not overwritten.
    fn limit(
        &self,
        record: &OperationRecord,
        exposed: &[Exposed],
        history: &History,
    ) -> Option<&'static str> {
        let Operation::Read { key } = record.operation else { return None };
        let Ending::Ok(Reply::Value(value)) = record.ended.as_ref()?.ending else { return None };
        let written = || {
            let write = value.map(|value| Operation::Write { key, value });
            let record = history.operations.iter().find(|it| Some(it.operation) == write);
            record.map_or(EventId::default(), |record| record.invoked)
        };
        self.failovers.results(record).find_map(|served| {
            let is_missed = |write: &&Exposed| {
                write.key == key
                    && write.event < served.event
                    && self.failovers.lacks(served.epoch, **write)
            };
            let missed = exposed.iter().filter(is_missed).max_by_key(|write| write.event);
            served.late.or(missed.filter(|write| written() < write.event).map(|write| write.limit))
        })
    }
}

impl Invariant<BackupNode> for Linearizable {
    fn name(&self) -> &'static str {
        LINEARIZABILITY.name
    }

    fn reads(&self, _: &BackupConfig) -> Reads {
        Reads::MESSAGES.and(Reads::DISKS).and(Reads::WRITES).and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, BackupNode>) {
        self.failovers.note_delivery(delivery);
    }

    fn look(&mut self, look: &Look<'_, BackupNode>) -> Result<(), Violation> {
        self.failovers.note_step(look);
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, BackupNode>) -> Result<(), Violation> {
        self.check.judge(end, None).map_err(|violation| {
            let stale = self.stale_reads(end.history, end.config());
            excuse(violation, &stale, &self.check, end)
        })
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.check.violation_meanings()
    }

    fn exercised(&self) -> u64 {
        Invariant::<BackupNode>::exercised(&self.check)
    }

    fn is_undecided(&self) -> bool {
        Invariant::<BackupNode>::is_undecided(&self.check)
    }
}
