//! A node deletes the copies that others have replaced (`IndicesStore`).

use sim_engine::{NodeId, VecMap};

use super::disk::{Change, StoreChange};
use super::facts::Fact;
use super::io::Io;
use super::message::Message;
use super::routing::ShardId;
use super::state::ClusterState;

/// The copies on the disk for which the applied state has no use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Leftovers {
    /// The nodes that have not confirmed their copies yet. The state can be out of date.
    unconfirmed: VecMap<ShardId, Vec<NodeId>>,
}

impl Leftovers {
    pub(super) fn apply(&mut self, io: &mut Io<'_, '_>, state: &ClusterState) {
        self.unconfirmed.clear();
        for (shard, routing) in state.numbered_shards() {
            let is_complete = routing.started().count() == io.config().copies();
            let is_unused = routing.copy_on(io.me()).is_none();
            if is_complete && is_unused && io.disk.stores.contains_key(&shard) {
                for node in routing.started() {
                    io.send(node, Message::ShardActive { shard, state: state.id });
                }
                self.unconfirmed.insert(shard, routing.started().collect());
            }
        }
    }

    /// A node has its copy of the applied state open.
    pub(super) fn on_active(&mut self, io: &mut Io<'_, '_>, from: NodeId, shard: ShardId) {
        let Some(nodes) = self.unconfirmed.get_mut(&shard) else { return };
        nodes.retain(|node| *node != from);
        if nodes.is_empty() {
            self.unconfirmed.remove(&shard);
            io.out.persist_lazily(io.disk, Change::Shard(shard, StoreChange::Delete));
            io.emit(Fact::CopyDeleted { shard });
        }
    }
}
