//! Invariants that compare the log of the latest primary with the client history and other logs.

use std::collections::BTreeMap;

use sim_engine::{
    Delivery, End, Ending, EventId, Invariant, Key, Look, Meaning, NodeId, Operation, Reads,
    Recovery, Violation,
};

use super::failovers::Failovers;
use super::{CATCH_UP, WRITES_SURVIVE};
use crate::kit::{Recovers, RecoveryInvariant, of_kind};
use crate::primary_backup::BackupNode;
use crate::primary_backup::config::BackupConfig;
use crate::primary_backup::state::number;

/// Also counts the lost writes.
#[derive(Debug, Default)]
pub(super) struct WritesSurvive {
    failovers: Failovers,
    acknowledged: u64,
    lost: u64,
    /// The replies to the lost writes.
    revoked: Vec<EventId>,
    /// The greatest epoch that a node has led.
    led: u64,
    /// The last index of each log, and the digest up to it.
    ends: BTreeMap<NodeId, (u64, Option<u64>)>,
    /// The last promotion, or the last time that a node replaced entries.
    settled: Option<EventId>,
}

/// An acknowledged write that the latest primary lacks.
#[derive(Clone, Copy, Debug)]
struct Lost {
    key: Key,
    value: i64,
    reply: EventId,
    limit: Option<&'static str>,
}

impl Invariant<BackupNode> for WritesSurvive {
    fn name(&self) -> &'static str {
        WRITES_SURVIVE.name
    }

    fn reads(&self, config: &BackupConfig) -> Reads {
        if config.can_lose_writes() { Reads::MESSAGES.and(Reads::DISKS) } else { Reads::NOTHING }
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, BackupNode>) {
        if delivery.config().can_lose_writes() {
            self.failovers.note_delivery(delivery);
        }
    }

    fn look(&mut self, look: &Look<'_, BackupNode>) -> Result<(), Violation> {
        self.failovers.note_step(look);
        let durable = look.durable(look.node);
        let index = durable.end().index;
        let earlier = self.ends.insert(look.node, (index, durable.log.digest_at(index)));
        let is_replaced = earlier.is_some_and(|(end, digest)| durable.log.digest_at(end) != digest);
        if durable.led > self.led || is_replaced {
            self.led = self.led.max(durable.led);
            self.settled = Some(look.event);
        }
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
                if let Some(copies @ 1..) = stored.get_mut(&(key, value)) {
                    *copies -= 1;
                } else {
                    let exposed = self.failovers.exposed(record, end.config()).next();
                    let limit = exposed.map(|write| write.limit);
                    lost.push(Lost { key, value, reply: reply.event, limit });
                }
            }
        }
        self.lost = number(&lost);
        self.revoked = lost.iter().map(|write| write.reply).collect();
        // A known limit must not hide another cause.
        let first = lost.iter().min_by_key(|write| write.limit.is_some());
        let Some(&Lost { key, value, reply, limit }) = first else { return Ok(()) };
        let (name, n, all) = (end.node_list().name(primary), self.lost, self.acknowledged);
        let more = if n > 1 { format!(" and {} more", n - 1) } else { String::new() };
        let why = format!("{name} lacks {n} of {all} acknowledged writes: {key}={value}{more}");
        Err(Violation { exemption: limit, ..Violation::new(why, [reply]) })
    }

    fn meanings(&self) -> Vec<Meaning> {
        let mut meanings = vec![Meaning::LostWrites(self.lost)];
        meanings.extend(self.revoked.iter().copied().map(Meaning::RevokesReply));
        let complete = self.revoked.iter().copied().chain(self.settled).max();
        meanings.extend(complete.map(Meaning::ShowsAt));
        meanings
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
