//! Compares the client history with the translogs of the in-sync copies.

use std::collections::BTreeSet;

use sim_engine::{
    End, Ending, EventId, Invariant, Look, Meaning, Moment, NodeId, Operation, Reads, Violation,
};

use super::WRITES_SURVIVE;
use super::lineage::Lineage;
use crate::elasticsearch::Node;
use crate::elasticsearch::config::ElasticsearchConfig;
use crate::elasticsearch::disk::Document;
use crate::elasticsearch::facts::{FAILURES, Fact, STATES};
use crate::elasticsearch::routing::{ShardId, shard_of};
use crate::elasticsearch::state::{AllocationId, Shard};
use crate::kit::to_u64;

const UNSYNCED: &str = "with `index.translog.durability` `async`, a failure loses the writes since \
                        the last sync (Elasticsearch reference, translog)";

/// Also counts the lost writes.
#[derive(Debug, Default)]
pub(super) struct WritesSurvive {
    lineage: Lineage,
    /// With `async`: the writes that a copy has not synced.
    unsynced: Vec<Unsynced>,
    /// Those that were still not synced when that copy failed.
    exposed: BTreeSet<Document>,
    last_commit: Option<EventId>,
    acknowledged: u64,
    /// The replies to the writes that the primary lacks.
    revoked: Vec<EventId>,
}

#[derive(Clone, Copy, Debug)]
struct Unsynced {
    node: NodeId,
    write: Document,
}

/// An in-sync copy at the end of the run.
#[derive(Debug)]
struct Holder {
    node: NodeId,
    documents: BTreeSet<Document>,
}

/// An acknowledged write that an in-sync copy lacks.
#[derive(Clone, Copy, Debug)]
struct Missing {
    write: Document,
    /// Absent if no in-sync copy is left.
    node: Option<NodeId>,
    reply: EventId,
    limit: Option<&'static str>,
}

/// The in-sync copies that are still on their disks; the primary is the first one.
fn holders(end: &End<'_, Node>, shard: ShardId, routing: &Shard) -> Vec<Holder> {
    let mut ids = routing.in_sync.clone();
    ids.sort_unstable_by_key(|id| (routing.primary().is_none_or(|copy| copy.id != *id), *id));
    let holder = |id: AllocationId| {
        let running = end.memory(id.node).and_then(Node::server);
        let disk = running.map_or(end.durable(id.node), |server| &server.disk);
        let documents = disk.copy(shard, id)?.above(0).filter_map(|entry| entry.document).collect();
        Some(Holder { node: id.node, documents })
    };
    ids.into_iter().filter_map(holder).collect()
}

impl WritesSurvive {
    /// Notes the writes that are in the memory of a node but not on its disk.
    fn note_unsynced(&mut self, look: &Look<'_, Node>) {
        let Some(server) = look.memory(look.node).and_then(Node::server) else { return };
        let durable = look.durable(look.node);
        self.unsynced.retain(|unsynced| unsynced.node != look.node);
        for (&shard, store) in server.disk.stores.iter() {
            let synced = durable.stores.get(&shard);
            for entry in store.above(store.global_checkpoint) {
                let is_synced = synced.and_then(|store| store.entry(entry.seq_no)) == Some(entry);
                if let Some(write) = entry.document.filter(|_| !is_synced) {
                    self.unsynced.push(Unsynced { node: look.node, write });
                }
            }
        }
    }

    fn note_failure(&mut self, node: NodeId) {
        let lost = self.unsynced.extract_if(.., |unsynced| unsynced.node == node);
        self.exposed.extend(lost.map(|unsynced| unsynced.write));
    }
}

impl Invariant<Node> for WritesSurvive {
    fn name(&self) -> &'static str {
        WRITES_SURVIVE.name
    }

    fn reads(&self, config: &ElasticsearchConfig) -> Reads {
        if config.is_async() {
            Reads::facts(STATES.and(FAILURES)).and(Reads::DISKS).and(Reads::WRITES)
        } else {
            Reads::facts(STATES)
        }
    }

    fn look(&mut self, look: &Look<'_, Node>) -> Result<(), Violation> {
        let is_async = look.config().is_async();
        for (event, fact) in look.facts() {
            self.lineage.note(fact, event, look);
            match *fact {
                Fact::Committed { .. } => self.last_commit = Some(event),
                Fact::TranslogFailed { .. } if is_async => self.note_failure(look.node),
                _ => {}
            }
        }
        if look.moment == Moment::Crash && is_async {
            self.note_failure(look.node);
        } else if look.has(Reads::DISKS.and(Reads::WRITES)) && is_async {
            self.note_unsynced(look);
        }
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, Node>) -> Result<(), Violation> {
        let head = self.lineage.head(end.config(), end.node_list());
        let copies: Vec<_> =
            head.numbered_shards().map(|(shard, routing)| holders(end, shard, routing)).collect();
        let mut missing = Vec::new();
        for record in &end.history.operations {
            let reply = record.ended.as_ref().filter(|ended| matches!(ended.ending, Ending::Ok(_)));
            let (Operation::Write { key, value }, Some(reply)) = (record.operation, reply) else {
                continue;
            };
            self.acknowledged += 1;
            let write = Document { key, value };
            let shard = shard_of(key, end.config().number_of_shards);
            let holders = &copies[usize::from(shard)];
            let lacking = holders.iter().position(|holder| !holder.documents.contains(&write));
            if holders.is_empty() || lacking == Some(0) {
                self.revoked.push(reply.event);
            } else if lacking.is_none() {
                continue;
            }
            let limit = self.exposed.contains(&write).then_some(UNSYNCED);
            let limit = self.lineage.excuse(shard, record.invoked, reply.event).or(limit);
            // Each side of a split can overwrite the copies that the other side has in its set.
            let limit = limit.or(self.lineage.split_of(shard).filter(|_| holders.is_empty()));
            let node = lacking.map(|position| holders[position].node);
            missing.push(Missing { write, node, reply: reply.event, limit });
        }
        // A known limit must not hide another cause.
        let Some(first) = missing.iter().min_by_key(|write| write.limit.is_some()) else {
            return Ok(());
        };
        let count = missing.iter().filter(|write| write.node == first.node).count();
        let holder = first.node.map_or("the cluster", |node| end.node_list().name(node));
        let more = if count > 1 { format!(" and {} more", count - 1) } else { String::new() };
        let all = self.acknowledged;
        let why =
            format!("{holder} lacks {count} of {all} acknowledged writes: {}{more}", first.write);
        Err(Violation { exemption: first.limit, ..Violation::new(why, [first.reply]) })
    }

    fn meanings(&self) -> Vec<Meaning> {
        let Some(&last_reply) = self.revoked.iter().max() else { return Vec::new() };
        let mut meanings = vec![Meaning::LostWrites(to_u64(self.revoked.len()))];
        meanings.extend(self.revoked.iter().copied().map(Meaning::RevokesReply));
        meanings.push(Meaning::ShowsAt(last_reply.max(self.last_commit.unwrap_or(last_reply))));
        meanings
    }

    fn measured(&self) -> Option<(&'static str, u64)> {
        Some(("acknowledged_writes_lost", to_u64(self.revoked.len())))
    }

    fn exercised(&self) -> u64 {
        self.acknowledged
    }
}
