//! The syncs that `flush_interval_messages` forces. Each one blocks only its partition
//! (`UnifiedLog.append`).

use sim_engine::Ticket;

use super::Turn;
use crate::kafka::Out;
use crate::kafka::channel::Caller;
use crate::kafka::disk::{Delta, Entry};
use crate::kafka::message::Api;
use crate::kafka::mutants::NO_FLUSH;
use crate::kafka::topic::{Partition, Topic};
use crate::kit::to_u64;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Flushes {
    /// By partition, the records since its last flush.
    unflushed: Vec<u64>,
    /// Oldest first.
    running: Vec<Flush>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Flush {
    partition: Partition,
    ticket: Ticket,
    responses: Vec<(Caller, Api)>,
}

impl Flushes {
    pub(super) fn new(topic: &Topic) -> Self {
        Self { unflushed: topic.partitions().map(|_| 0).collect(), running: Vec::new() }
    }

    pub(super) fn blocks(&self, partition: Partition) -> bool {
        self.running.iter().any(|flush| flush.partition == partition)
    }

    /// Sends the responses that have waited for a flush, and returns its partition.
    pub(super) fn complete(&mut self, ticket: Ticket, out: &mut Out) -> Option<Partition> {
        let position = self.running.iter().position(|flush| flush.ticket == ticket)?;
        let flush = self.running.remove(position);
        for (caller, response) in flush.responses {
            caller.respond(response, out);
        }
        Some(flush.partition)
    }
}

impl Turn<'_, '_> {
    /// Kafka relies on replication: records stay in the page cache unless a setting forces a sync.
    pub(super) fn append(&mut self, partition: Partition, records: Vec<Entry>) {
        let flushes = &mut self.host.flushes;
        let unflushed = &mut flushes.unflushed[partition.index()];
        *unflushed += to_u64(records.len());
        let delta = Delta::Append(partition, records);
        if self.cx.mutant(NO_FLUSH) {
            return self.out.persist_lazily(&mut self.host.disk, delta);
        }
        if self.cx.config().flush_interval_messages.is_some_and(|most| *unflushed >= most) {
            *unflushed = 0;
            let ticket = self.out.persist_in_background(&mut self.host.disk, delta);
            flushes.running.push(Flush { partition, ticket, responses: Vec::new() });
        } else {
            self.out.persist_lazily(&mut self.host.disk, delta);
        }
    }

    /// Responds as soon as the log of the partition is not being flushed.
    pub(super) fn respond(&mut self, partition: Partition, caller: Caller, response: Api) {
        match self.host.flushes.running.iter_mut().rfind(|flush| flush.partition == partition) {
            Some(flush) => flush.responses.push((caller, response)),
            None => caller.respond(response, self.out),
        }
    }
}
