//! At the end of a recovery the cluster is whole, and its copies are equal.

use std::collections::BTreeSet;

use sim_engine::{NodeId, Operation, Recovery, Violation};

use super::CONVERGENCE;
use super::progress::{masters, settling_time};
use crate::elasticsearch::Node;
use crate::elasticsearch::disk::{Document, Store};
use crate::elasticsearch::roles::data_nodes;
use crate::elasticsearch::routing::ShardId;
use crate::elasticsearch::shard::{Documents, ShardCopy};
use crate::elasticsearch::state::Shard;
use crate::kit::{Recovers, RecoveryInvariant, servers, to_u64};
use crate::time_bounds::Delays;

#[derive(Debug, Default)]
pub(super) struct Convergence;

impl RecoveryInvariant<Node> for Convergence {
    const NAME: &'static str = CONVERGENCE.name;

    fn suspension(recovery: &Recovery<'_, Node>) -> Option<String> {
        Node::suspension(recovery)
    }

    fn check(&self, recovery: &Recovery<'_, Node>) -> Result<u64, Violation> {
        let violation = |why| Violation::new(why, [recovery.event]);
        let masters = masters(recovery);
        let [(_, master)] = masters[..] else {
            return Err(violation(format!("the cluster has {} masters", masters.len())));
        };
        let state = &master.parts.applied.state;
        let nodes = recovery.node_list();
        if let Some(outsider) = servers(nodes).find(|node| !state.nodes.contains_key(node)) {
            return Err(violation(format!("{} has not joined the cluster", nodes.name(outsider))));
        }
        for (shard, routing) in state.numbered_shards() {
            check_shard(recovery, shard, routing).map_err(violation)?;
        }
        Ok(to_u64(state.shards.len()))
    }
}

fn check_shard(
    recovery: &Recovery<'_, Node>,
    shard: ShardId,
    routing: &Shard,
) -> Result<(), String> {
    let nodes = recovery.node_list();
    let wanted = recovery.config().copies().min(data_nodes(nodes).count());
    let server = |node: NodeId| recovery.memory(node).and_then(Node::server);
    let open = |node| server(node)?.parts.shards.readable(shard);
    let copies: Vec<&ShardCopy> = routing.started().filter_map(open).collect();
    let store = routing.started_primary().and_then(|node| server(node)?.disk.stores.get(&shard));
    let Some(store) = store.filter(|_| copies.len() == wanted) else {
        return Err(format!("shard {shard} has {} of {wanted} started copies", copies.len()));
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
    if is_stuck && routing.in_sync.len() == wanted {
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
    let searchable: BTreeSet<Document> = copy.documents.searchable().into_iter().collect();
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
