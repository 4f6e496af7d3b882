//! Positions on the ring.

use sim_engine::{NodeId, NodeList};

use super::config::{ChordConfig, Role};
use crate::kit::uniform_hash;

/// The node through which the others join.
pub(super) const CONTACT: NodeId = NodeId::new(0);

/// A node with its identifier.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Peer {
    pub(super) id: u64,
    pub(super) node: NodeId,
}

impl Peer {
    pub(super) fn of(node: NodeId, config: &ChordConfig, nodes: &NodeList<Role>) -> Self {
        let Role::Server { id, .. } = nodes.node_spec(node).role;
        Self { id: id.unwrap_or_else(|| uniform_hash(nodes.name(node)) % config.size()), node }
    }

    /// Orders identifiers clockwise, beginning after this node and ending with it.
    pub(super) const fn order(self, id: u64) -> u64 {
        id.wrapping_sub(self.id).wrapping_sub(1)
    }
}

/// Some nodes in the order of their identifiers: the ring that their pointers should form.
#[derive(Debug, Default)]
pub(super) struct Ring(pub(super) Vec<Peer>);

impl Ring {
    pub(super) fn of(
        config: &ChordConfig,
        nodes: &NodeList<Role>,
        includes: impl Fn(&NodeId) -> bool,
    ) -> Self {
        let peers = nodes.ids().filter(includes).map(|node| Peer::of(node, config, nodes));
        let mut peers: Vec<_> = peers.collect();
        peers.sort_unstable();
        Self(peers)
    }

    /// Returns all nodes clockwise, beginning with the owner of `key`.
    pub(super) fn clockwise(&self, key: u64) -> impl DoubleEndedIterator<Item = Peer> {
        let (before, rest) = self.0.split_at(self.0.partition_point(|peer| peer.id < key));
        rest.iter().chain(before).copied()
    }
}
