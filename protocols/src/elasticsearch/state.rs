//! The cluster state, which the master publishes.

use sim_engine::{Health, NodeId, VecMap};

use super::config::ElasticsearchConfig;
use super::roles::{Nodes, data_nodes, eligible_nodes, founders};
use super::routing::ShardId;

/// The incarnation of a member that is down from the start. It must join like a restarted node.
const EARLIER_PROCESS: u32 = u32::MAX;

/// What the master has decided.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ClusterState {
    /// Unique in a run.
    pub(super) id: u64,
    /// The term of the master; 0 with Zen.
    pub(super) term: u64,
    pub(super) version: u64,
    pub(super) master: Option<NodeId>,
    /// The members. A node that restarts is another member: the value is its incarnation.
    pub(super) nodes: VecMap<NodeId, u32>,
    /// The newest voting configuration.
    pub(super) voters: Vec<Voter>,
    /// The last voting configuration that is known to be committed.
    pub(super) committed_voters: Vec<Voter>,
    /// The nodes that an administrator keeps out of the voting configuration.
    pub(super) exclusions: Vec<Voter>,
    pub(super) shards: Vec<Shard>,
}

/// The id of a node. It is stored on its disk, so a node with a new disk is another voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Voter {
    pub(super) node: NodeId,
    pub(super) disk: u32,
}

/// Identifies one copy of a shard on a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct AllocationId {
    pub(super) node: NodeId,
    pub(super) number: u64,
}

/// A copy that is assigned to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Assignment {
    pub(super) id: AllocationId,
    pub(super) is_primary: bool,
    /// Otherwise it is initializing.
    pub(super) is_started: bool,
    /// How often in a row this copy has failed, on any node.
    pub(super) failures: u16,
}

/// The metadata and the routing table of a shard.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Shard {
    pub(super) primary_term: u64,
    /// The primary term in which a stale copy was last forced to be the primary. Copies with
    /// another history have nothing in common with it.
    pub(super) history: u64,
    /// An administrator has given up its documents, and no empty primary has started yet.
    pub(super) is_emptied: bool,
    /// The copies that have every acknowledged write, also those whose nodes have left.
    pub(super) in_sync: Vec<AllocationId>,
    /// The primary is the first one.
    pub(super) copies: Vec<Assignment>,
    /// The nodes that have left with a copy, which is not replaced yet.
    pub(super) delayed: Vec<NodeId>,
    /// How often in a row the primary has failed, while it is unassigned.
    pub(super) primary_failures: u16,
    /// The same for each unassigned replica that has failed.
    pub(super) replica_failures: Vec<u16>,
}

impl Voter {
    pub(super) fn of(nodes: &Nodes, node: NodeId) -> Self {
        Self { node, disk: nodes.wipes(node) }
    }
}

impl Assignment {
    /// An initializing replica.
    pub(super) const fn new(id: AllocationId) -> Self {
        Self { id, is_primary: false, is_started: false, failures: 0 }
    }
}

impl Shard {
    pub(super) fn primary(&self) -> Option<&Assignment> {
        self.copies.first().filter(|copy| copy.is_primary)
    }

    pub(super) fn started_primary(&self) -> Option<NodeId> {
        self.primary().filter(|copy| copy.is_started).map(|copy| copy.id.node)
    }

    pub(super) fn copy_on(&self, node: NodeId) -> Option<&Assignment> {
        self.copies.iter().find(|copy| copy.id.node == node)
    }

    pub(super) fn is_assigned(&self, id: AllocationId) -> bool {
        self.copies.iter().any(|copy| copy.id == id)
    }

    /// The nodes with started copies.
    pub(super) fn started(&self) -> impl Iterator<Item = NodeId> {
        self.copies.iter().filter(|copy| copy.is_started).map(|copy| copy.id.node)
    }

    /// The nodes with started copies, beginning with the one whose turn it is.
    pub(super) fn started_in_turn(&self, turn: u64) -> Vec<NodeId> {
        let mut nodes: Vec<NodeId> = self.started().collect();
        if !nodes.is_empty() {
            let first = crate::kit::wrapped(turn, nodes.len());
            nodes.rotate_left(first);
        }
        nodes
    }

    /// Returns `true` if a copy waits for `retry_failed`.
    pub(super) fn has_failed_too_often(&self, config: &ElasticsearchConfig) -> bool {
        let mut counts = self.replica_failures.iter().chain([&self.primary_failures]);
        counts.any(|count| *count >= config.allocation_max_retries)
    }

    pub(super) fn forget_failures(&mut self) {
        self.primary_failures = 0;
        self.replica_failures.clear();
    }

    pub(super) fn forget_routing(&mut self) {
        self.copies.clear();
        self.delayed.clear();
        self.forget_failures();
    }

    pub(super) fn in_sync_nodes(&self) -> Vec<NodeId> {
        self.in_sync.iter().map(|id| id.node).collect()
    }
}

impl ClusterState {
    pub(super) fn bytes(&self) -> u32 {
        crate::kit::message_bytes(128, self.nodes.len() + self.shards.len(), 64)
    }

    /// The id of the first state; that of a blank one is 0.
    pub(super) const INITIAL_ID: u64 = u64::MAX;

    /// The state of a node that has not joined a cluster.
    pub(super) fn blank(config: &ElasticsearchConfig) -> Self {
        let shards = vec![Shard::default(); usize::from(config.number_of_shards)];
        Self { shards, ..Self::default() }
    }

    /// The state at the start of a run. The first master-eligible node is the master, and the
    /// shards begin on consecutive data nodes.
    pub(super) fn initial(config: &ElasticsearchConfig, nodes: &Nodes) -> Self {
        let founders = founders(nodes);
        let data: Vec<NodeId> = data_nodes(nodes).filter(|node| founders.contains(node)).collect();
        let eligible = || eligible_nodes(nodes).filter(|node| founders.contains(node));
        let shard = |first: usize| {
            let holders = data.iter().cycle().skip(first).take(config.copies().min(data.len()));
            let in_sync: Vec<_> = holders.map(|&node| AllocationId { node, number: 0 }).collect();
            let started = |(rank, &id)| Assignment {
                is_primary: rank == 0,
                is_started: true,
                ..Assignment::new(id)
            };
            let copies = in_sync.iter().enumerate().map(started).collect();
            Shard { primary_term: 1, in_sync, copies, ..Shard::default() }
        };
        let mut voters: Vec<_> = eligible().map(|node| Voter { node, disk: 0 }).collect();
        if config.is_zen() {
            voters.clear();
        } else if voters.len().is_multiple_of(2) {
            voters.pop();
        }
        // A run that is driven by hand starts all its nodes itself.
        let is_by_hand = nodes.ids().all(|node| nodes.is_late(node));
        let is_down = |node| nodes.is_late(node) && !is_by_hand;
        let member = |&node| (node, if is_down(node) { EARLIER_PROCESS } else { 0 });
        Self {
            id: Self::INITIAL_ID,
            term: u64::from(!config.is_zen()),
            version: 1,
            master: eligible().next(),
            nodes: founders.iter().map(member).collect(),
            committed_voters: voters.clone(),
            voters,
            exclusions: Vec::new(),
            shards: (0..usize::from(config.number_of_shards)).map(shard).collect(),
        }
    }

    /// Only the metadata survives a restart (`GatewayMetaState`). A restarted node that is elected
    /// must find its members and the copies anew.
    pub(super) fn forget_routing(&mut self) {
        self.master = None;
        self.nodes.clear();
        self.shards.iter_mut().for_each(Shard::forget_routing);
    }

    /// Returns `false` for a blank state, and for one that was read from the disk.
    pub(super) fn is_recovered(&self) -> bool {
        self.master.is_some()
    }

    /// With Zen, a master with an empty disk publishes states without the index.
    pub(super) fn has_index(&self) -> bool {
        self.shards.iter().any(|shard| shard.primary_term > 0)
    }

    /// An excluded node can be the master only while it is still a voter.
    pub(super) fn may_win(&self, voter: Voter) -> bool {
        let is_voter = self.voters.contains(&voter) || self.committed_voters.contains(&voter);
        is_voter || !self.exclusions.contains(&voter)
    }

    pub(super) fn shard(&self, shard: ShardId) -> &Shard {
        &self.shards[usize::from(shard)]
    }

    pub(super) fn shard_mut(&mut self, shard: ShardId) -> &mut Shard {
        &mut self.shards[usize::from(shard)]
    }

    pub(super) fn numbered_shards(&self) -> impl Iterator<Item = (ShardId, &Shard)> {
        (0..).zip(&self.shards)
    }

    pub(super) fn has_member(&self, node: NodeId, incarnation: u32) -> bool {
        self.nodes.get(&node) == Some(&incarnation)
    }

    /// The health of the worst shard.
    pub(super) fn health(&self, config: &ElasticsearchConfig) -> Health {
        let of_shard = |shard: &Shard| match shard.started_primary() {
            None => Health::Red,
            Some(_) if shard.started().count() < config.copies() => Health::Yellow,
            Some(_) => Health::Green,
        };
        self.shards.iter().map(of_shard).max().unwrap_or(Health::Red)
    }
}

/// The cluster state that a node acts on.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Applied {
    pub(super) state: ClusterState,
    /// Absent from the loss of the master until the next state.
    pub(super) master: Option<NodeId>,
}
