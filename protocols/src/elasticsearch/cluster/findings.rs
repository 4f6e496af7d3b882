//! What the master knows of the disks of the data nodes (`GatewayAllocator`, `AsyncShardFetch`).

use sim_engine::NodeId;

use crate::elasticsearch::io::Io;
use crate::elasticsearch::message::Message;
use crate::elasticsearch::roles::data_nodes;
use crate::elasticsearch::routing::ShardId;
use crate::elasticsearch::state::{AllocationId, ClusterState, Shard};
use crate::elasticsearch::waits;

/// The copies on the disks of the nodes, for the shards with unassigned copies.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Findings {
    inquiries: Vec<Inquiry>,
    /// With Zen, the first offer of an index that the master lacks.
    pub(super) dangling: Option<Vec<Shard>>,
    /// Set by a mutant.
    pub(super) accepts_stale_copies: bool,
}

/// A node that was asked for its copy of a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Inquiry {
    shard: ShardId,
    node: NodeId,
    is_answered: bool,
    copy: Option<AllocationId>,
}

impl Findings {
    /// Asks each data node once for its copy of a shard that it could get.
    pub(super) fn inquire(&mut self, io: &mut Io<'_, '_>, state: &ClusterState) {
        for (shard, routing) in state.numbered_shards() {
            let is_incomplete = routing.copies.len() < io.config().copies();
            let could_get = |node: &NodeId| {
                is_incomplete && state.nodes.contains_key(node) && routing.copy_on(*node).is_none()
            };
            self.inquiries.retain(|inquiry| inquiry.shard != shard || could_get(&inquiry.node));
            for node in data_nodes(io.nodes()).filter(could_get) {
                if self.find(shard, node).is_none() {
                    self.inquiries.push(Inquiry { shard, node, is_answered: false, copy: None });
                    io.send(node, Message::ListStore { shard });
                }
            }
        }
    }

    /// Tells what each shard without a primary lacks, once all nodes have answered.
    pub(super) fn explain_red_shards(&self, io: &mut Io<'_, '_>, state: &ClusterState) {
        for (shard, routing) in state.numbered_shards() {
            let asked = || self.inquiries.iter().filter(|inquiry| inquiry.shard == shard);
            let is_absent = |copy: &AllocationId| asked().all(|other| other.copy != Some(*copy));
            let is_red = routing.primary().is_none() && !routing.in_sync.is_empty();
            if is_red && asked().all(|it| it.is_answered) && routing.in_sync.iter().all(is_absent) {
                io.out.explain_wait(|| {
                    let found = asked().filter_map(|inquiry| Some(inquiry.copy?.node));
                    Some(waits::lack_of_copies(shard, routing.in_sync_nodes(), found.collect()))
                });
            }
        }
    }

    /// Returns `false` if the master no longer wants to know this.
    pub(super) fn record(
        &mut self,
        shard: ShardId,
        node: NodeId,
        copy: Option<AllocationId>,
    ) -> bool {
        let Some(position) = self.find(shard, node) else { return false };
        self.inquiries[position] = Inquiry { shard, node, is_answered: true, copy };
        true
    }

    pub(super) fn has_answer(&self, shard: ShardId, node: NodeId) -> bool {
        self.find(shard, node).is_some_and(|position| self.inquiries[position].is_answered)
    }

    pub(super) fn copy_on(&self, shard: ShardId, node: NodeId) -> Option<AllocationId> {
        self.inquiries[self.find(shard, node)?].copy
    }

    pub(super) fn forget(&mut self, node: NodeId) {
        self.inquiries.retain(|inquiry| inquiry.node != node);
    }

    pub(super) fn forget_shard(&mut self, shard: ShardId) {
        self.inquiries.retain(|inquiry| inquiry.shard != shard);
    }

    fn find(&self, shard: ShardId, node: NodeId) -> Option<usize> {
        self.inquiries.iter().position(|inquiry| inquiry.shard == shard && inquiry.node == node)
    }
}
