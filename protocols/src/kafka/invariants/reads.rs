//! The values that consumers receive.

use sim_engine::{
    EventId, Invariant, InvariantInfo, Moment, NodeId, Operation, Reads, Reply, VecMap, Violation,
};

use super::{Delivery, Look, broker};
use crate::kafka::config::Acks;
use crate::kafka::disk::{Entry, Log};
use crate::kafka::message::{Api, Receipt};
use crate::kafka::topic::Partition;
use crate::kafka::{KafkaConfig, KafkaNode};
use crate::kit::safety;

pub(super) const INFO: InvariantInfo = safety(
    "reads-match-log",
    "reads return the committed values",
    "a read returns what the records of its key say, up to an offset that includes all that was \
     consumed or acknowledged with acks=all before, unless its leader is deposed, lacks that, or \
     has too small an ISR",
);

#[derive(Debug, Default)]
pub(super) struct ReadsMatchLog {
    /// The last record of each partition that a leader has shown to a client as committed.
    shown: VecMap<Partition, Shown>,
    /// What the current read of each client must include.
    owed: VecMap<NodeId, Owed>,
    exercised: u64,
}

#[derive(Clone, Copy, Debug)]
struct Shown {
    leader: NodeId,
    leader_epoch: u64,
    end: u64,
    digest: Option<u64>,
    event: EventId,
}

#[derive(Clone, Copy, Debug)]
struct Owed {
    leader: NodeId,
    seq: u64,
    shown: Shown,
}

impl Shown {
    fn is_in(&self, log: &Log) -> bool {
        log.digest_at(self.end) == self.digest
    }
}

impl ReadsMatchLog {
    fn note_shown(&mut self, leader: NodeId, receipt: &Receipt, log: &Log, event: EventId) {
        let Receipt { partition, leader_epoch, .. } = *receipt;
        let end = receipt.end.offset;
        let is_later = |last: &Shown| (last.leader_epoch, last.end) < (leader_epoch, end);
        if self.shown.get(&partition).is_none_or(is_later) {
            let digest = log.digest_at(end);
            self.shown.insert(partition, Shown { leader, leader_epoch, end, digest, event });
        }
    }

    fn check_offset(
        &mut self,
        look: &Look<'_>,
        client: NodeId,
        receipt: &Receipt,
        event: EventId,
    ) -> Result<(), Violation> {
        let is_own = |owed: &&Owed| owed.leader == look.node && owed.seq == receipt.request.seq;
        let Some(Owed { shown, .. }) = self.owed.get(&client).filter(is_own) else { return Ok(()) };
        if receipt.end.offset >= shown.end {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let why = format!(
            "{name} answered a read up to offset {}, although clients had seen offset {}",
            receipt.end.offset, shown.end
        );
        Err(Violation::new(why, [shown.event, event]))
    }
}

/// Returns `true` if the records of the key before the end of the receipt lead to this reply.
fn is_supported(reply: &Reply, receipt: &Receipt, log: &Log) -> bool {
    let records = (1..=receipt.end.offset).rev().filter_map(|index| log.entry(index));
    let own = records.map(Entry::payload).filter(|own| own.key() == receipt.request.key());
    let mut latest_first = own.map(|record| record.operation);
    let appended = |operation| match operation {
        Operation::Append { value, .. } => Some(value),
        _ => None,
    };
    match reply {
        Reply::List(values) => latest_first.map_while(appended).eq(values.iter().rev().copied()),
        Reply::Value(None) => latest_first.next().is_none(),
        Reply::Value(Some(read)) => {
            matches!(latest_first.next(), Some(Operation::Write { value, .. }) if value == *read)
        }
        _ => false,
    }
}

impl Invariant<KafkaNode> for ReadsMatchLog {
    fn name(&self) -> &'static str {
        INFO.name
    }

    fn reads(&self, _: &KafkaConfig) -> Reads {
        Reads::MESSAGES.and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_>) {
        let Some(&Api::Consume { partition, request }) = delivery.message.api() else { return };
        self.owed.remove(&delivery.from);
        if let Some(leader) = broker(delivery.memory(delivery.to))
            && let Some(replica) = leader.replica(partition)
            && let Some(&shown) = self.shown.get(&partition)
            && shown.leader_epoch <= replica.state().leader_epoch
            && shown.is_in(leader.log(partition))
            && replica.state().isr.len() >= leader.topic().min_isr()
        {
            self.owed.insert(delivery.from, Owed { leader: delivery.to, seq: request.seq, shown });
        }
    }

    fn look(&mut self, look: &Look<'_>) -> Result<(), Violation> {
        let Some(own) = broker(look.memory(look.node)) else { return Ok(()) };
        if look.moment == Moment::Boot {
            // A leader that has lost the record can append it again, uncommitted.
            self.shown.retain(|partition, shown| {
                shown.leader != look.node || shown.is_in(own.log(*partition))
            });
        }
        for (event, client, message) in look.sent() {
            let (receipt, reply) = match message.api() {
                Some(Api::ConsumeResponse { receipt, reply }) => (receipt, Some(reply)),
                Some(Api::ProduceResponse(receipt)) if look.config().acks == Acks::All => {
                    (receipt, None)
                }
                _ => continue,
            };
            let log = own.log(receipt.partition);
            if let Some(reply) = reply {
                self.exercised += u64::from(receipt.end.offset > 0);
                self.check_offset(look, client, receipt, event)?;
                if !is_supported(reply, receipt, log) {
                    let name = look.node_list().name(look.node);
                    let read = receipt.request.operation;
                    let why = format!("{name} answered `{read}` with {reply}, unlike its log");
                    return Err(Violation::new(why, [event]));
                }
            }
            self.note_shown(look.node, receipt, log, event);
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
