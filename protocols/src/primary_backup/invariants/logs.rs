//! Invariants that compare the log of the latest primary with the client history and other logs.

use std::collections::BTreeMap;

use sim_engine::{End, Ending, Invariant, Look, Meaning, Operation, Reads, Recovery, Violation};

use super::{CATCH_UP, WRITES_SURVIVE};
use crate::kit::{Recovers, RecoveryInvariant, of_kind};
use crate::primary_backup::BackupNode;
use crate::primary_backup::config::BackupConfig;
use crate::primary_backup::state::number;

/// Also counts the lost writes.
#[derive(Debug, Default)]
pub(super) struct WritesSurvive {
    acknowledged: u64,
    lost: u64,
}

impl Invariant<BackupNode> for WritesSurvive {
    fn name(&self) -> &'static str {
        WRITES_SURVIVE.name
    }

    fn reads(&self, _: &BackupConfig) -> Reads {
        Reads::NOTHING
    }

    fn look(&mut self, _: &Look<'_, BackupNode>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, BackupNode>) -> Result<(), Violation> {
        let latest = end.node_list().ids().max_by_key(|id| end.durable(*id).led);
        let Some(primary) = latest else { return Ok(()) };
        let mut stored = BTreeMap::<_, u64>::new();
        for request in end.durable(primary).log.entries().iter().filter_map(|it| *it.payload()) {
            if let Operation::Write { key, value } = request.operation {
                *stored.entry((key, value)).or_default() += 1;
            }
        }
        let mut lost = Vec::new();
        for record in &end.history.operations {
            let reply = record.ended.as_ref().filter(|it| matches!(it.ending, Ending::Ok(_)));
            if let (Operation::Write { key, value }, Some(reply)) = (record.operation, reply) {
                self.acknowledged += 1;
                match stored.get_mut(&(key, value)) {
                    Some(copies @ 1..) => *copies -= 1,
                    _ => lost.push((key, value, reply.event)),
                }
            }
        }
        self.lost = number(&lost);
        let Some((key, value, event)) = lost.first() else { return Ok(()) };
        let (name, n, all) = (end.node_list().name(primary), self.lost, self.acknowledged);
        let more = if n > 1 { format!(" and {} more", n - 1) } else { String::new() };
        let why = format!("{name} lacks {n} of {all} acknowledged writes: {key}={value}{more}");
        Err(Violation::new(why, [*event]))
    }

    fn meanings(&self) -> Vec<Meaning> {
        vec![Meaning::LostWrites(self.lost)]
    }

    fn measured(&self) -> Option<(&'static str, u64)> {
        Some(("acknowledged_writes_lost", self.lost))
    }

    fn exercised(&self) -> u64 {
        self.acknowledged
    }
}

#[derive(Debug, Default)]
pub(super) struct CatchUp {
    /// The last index of each node when the recovery began.
    ends: Vec<u64>,
}

impl RecoveryInvariant<BackupNode> for CatchUp {
    const NAME: &'static str = CATCH_UP.name;

    fn suspension(recovery: &Recovery<'_, BackupNode>) -> Option<String> {
        BackupNode::suspension(recovery)
    }

    fn begin(&mut self, recovery: &Recovery<'_, BackupNode>) {
        self.ends = recovery.node_list().ids().map(|id| recovery.durable(id).end().index).collect();
    }

    fn check(&self, recovery: &Recovery<'_, BackupNode>) -> Result<u64, Violation> {
        let servers = || of_kind(recovery.node_list(), "server");
        let Some(primary) = servers().max_by_key(|id| recovery.durable(*id).led) else {
            return Ok(0);
        };
        let index = self.ends[primary.index()];
        let digest = |id| recovery.durable(id).log.digest_at(index);
        let Some(late) = servers().find(|id| digest(*id) != digest(primary)) else {
            return Ok(if index == 0 { 0 } else { number(servers()) - 1 });
        };
        let [late, primary] = [late, primary].map(|id| recovery.node_list().name(id));
        let why = format!("{late} does not have the log of {primary} up to index {index}");
        Err(Violation::new(why, [recovery.event]))
    }
}
