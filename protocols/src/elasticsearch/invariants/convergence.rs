//! At the end of a recovery the cluster is whole, and its copies are equal.

use std::collections::BTreeSet;

use sim_engine::{Look, NodeId, Operation, Reads, Recovery, Violation};

use super::CONVERGENCE;
use super::attempts::Attempts;
use super::lineage::Lineage;
use super::progress::{masters, settling_time, suspension};
use crate::elasticsearch::Node;
use crate::elasticsearch::disk::{Document, Store};
use crate::elasticsearch::facts::{Fact, STATES};
use crate::elasticsearch::roles::data_nodes;
use crate::elasticsearch::routing::ShardId;
use crate::elasticsearch::shard::{Documents, ShardCopy};
use crate::elasticsearch::state::Shard;
use crate::kit::time_bounds::{Delays, excuse_any_loss};
use crate::kit::{RecoveryInvariant, RecoveryWatch, servers, too_many_lost};

#[derive(Debug, Default)]
pub(super) struct Convergence {
    lineage: Lineage,
    attempts: Attempts,
}

impl RecoveryInvariant<Node> for Convergence {
    const NAME: &'static str = CONVERGENCE.name;
    const READS: Reads = Reads::facts(STATES);

    fn look(&mut self, look: &Look<'_, Node>, _: bool) {
        for (event, fact) in look.facts() {
            self.lineage.note(fact, event, look);
            if let Fact::Committed { state, .. } = fact {
                self.attempts.note_commit(state, look.config());
            }
        }
    }

    fn is_due(&self, watch: &mut RecoveryWatch, recovery: &Recovery<'_, Node>) -> bool {
        let has_tried = |shard| self.attempts.are_exhausted(shard, recovery.config());
        // A cluster that has lost a node can serve clients, but it is not whole.
        let all: Vec<NodeId> = servers(recovery.node_list()).collect();
        let unmet = |it: &Recovery<'_, Node>| {
            too_many_lost(it, &all, "servers", all.len()).or_else(|| suspension(it, has_tried))
        };
        watch.judges(recovery, &unmet)
    }

    fn check(&self, recovery: &Recovery<'_, Node>) -> Result<u64, Violation> {
        self.check_copies(recovery)?;
        Ok(1)
    }
}

impl Convergence {
    fn check_copies(&self, recovery: &Recovery<'_, Node>) -> Result<(), Violation> {
        let violation = |why| Violation::new(why, [recovery.event]);
        // Lost messages can delay a join, but they don't explain started copies that differ.
        let incomplete = |why| {
            excuse_any_loss(recovery);
            violation(why)
        };

        let masters = masters(recovery);
        let [(_, master)] = masters[..] else {
            return Err(incomplete(format!("the cluster has {} masters", masters.len())));
        };
        let state = &master.parts.applied.state;
        let nodes = recovery.node_list();
        if let Some(outsider) = servers(nodes).find(|node| !state.nodes.contains_key(node)) {
            return Err(incomplete(format!("{} has not joined the cluster", nodes.name(outsider))));
        }
        let mut result = Ok(());
        for (shard, routing) in state.numbered_shards() {
            let copies = started_copies(recovery, shard, routing).map_err(incomplete)?;
            if let Err(why) = compare(recovery, routing, &copies) {
                let exemption = self.lineage.split_of(shard);
                result = Err(Violation { exemption, ..violation(why) });
                if exemption.is_none() {
                    break;
                }
            }
        }
        result
    }
}

/// Returns the copies of a shard, beginning with the primary, if all that have room are started.
fn started_copies<'r>(
    recovery: &Recovery<'r, Node>,
    shard: ShardId,
    routing: &Shard,
) -> Result<Vec<&'r ShardCopy>, String> {
    let wanted = recovery.config().copies().min(data_nodes(recovery.node_list()).count());
    let open = |node| recovery.memory(node)?.server()?.parts.shards.readable(shard);
    let copies: Vec<&ShardCopy> = routing.started().filter_map(open).collect();
    if copies.len() < wanted {
        return Err(format!("shard {shard} has {} of {wanted} started copies", copies.len()));
    }
    Ok(copies)
}

fn compare(
    recovery: &Recovery<'_, Node>,
    routing: &Shard,
    copies: &[&ShardCopy],
) -> Result<(), String> {
    let nodes = recovery.node_list();
    let shard = copies[0].shard;
    let primary = recovery.memory(copies[0].id.node).and_then(Node::server);
    let Some(store) = primary.and_then(|primary| primary.disk.stores.get(&shard)) else {
        unreachable!("an open copy is on the disk of a running node");
    };
    if let Some(copy) = copies.iter().find(|copy| !has_documents_of(copy, store)) {
        let node = nodes.name(copy.id.node);
        return Err(format!("the documents of shard {shard} on {node} differ from the primary's"));
    }
    if let Some(copy) = copies.iter().find(|copy| lacks_refresh(recovery, copy)) {
        return Err(format!("{} has not refreshed shard {shard}", nodes.name(copy.id.node)));
    }
    // A departed copy holds the checkpoint back until a write removes it from the in-sync set.
    let checkpoint = copies[0].checkpoints.global;
    let is_stuck = store.above(checkpoint).any(|entry| !is_recent(recovery, entry.document));
    if is_stuck && routing.in_sync.len() == copies.len() {
        return Err(format!("the global checkpoint of shard {shard} stays at {checkpoint}"));
    }
    Ok(())
}

/// Returns `true` if a copy has the result of the primary's operations, except for the last ones.
fn has_documents_of(copy: &ShardCopy, primary: &Store) -> bool {
    let mut expected = Documents::default();
    for entry in primary.above(0).take_while(|entry| entry.seq_no <= copy.processed) {
        expected.apply(entry);
    }
    let mut keys = copy.documents.keys().chain(expected.keys());
    !copy.has_gaps() && keys.all(|key| copy.documents.get(key) == expected.get(key))
}

fn lacks_refresh(recovery: &Recovery<'_, Node>, copy: &ShardCopy) -> bool {
    let config = recovery.config();
    let is_idle = config.refresh_interval.is_none() && copy.owes_refresh();
    if is_idle || config.refresh_period().is_none() {
        return false;
    }
    let mut searchable: BTreeSet<Document> = BTreeSet::new();
    searchable.extend(copy.documents.searchable());
    let document = |key| Some(Document { key, value: copy.documents.get(key)? });
    let mut documents = copy.documents.keys().filter_map(document);
    documents
        .any(|document| !searchable.contains(&document) && !is_recent(recovery, Some(document)))
}

/// Returns `true` if a client has worked on this write too recently for all copies to have it.
fn is_recent(recovery: &Recovery<'_, Node>, write: Option<Document>) -> bool {
    let Some(Document { key, value }) = write else { return false };
    let settling = settling_time(recovery.config(), Delays::usual(recovery));
    recovery.history.operations.iter().rev().any(|record| {
        record.operation == Operation::Write { key, value }
            && record.ended.as_ref().is_none_or(|ended| recovery.at.since(ended.at) < settling)
    })
}
