//! A message that reaches a node, as invariants see it.

use super::cluster::Nodes;
use super::machine::MachineTimes;
use crate::id::{EventId, NodeId};
use crate::protocol::node::{Node, NodeList};
use crate::time::Instant;

/// A datagram, or a message on a link, that a node is about to process.
#[derive(Debug)]
#[non_exhaustive]
pub struct Delivery<'a, N: Node> {
    /// The time.
    pub at: Instant,
    /// The event.
    pub event: EventId,
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The message.
    pub message: &'a N::Message,
    pub(crate) nodes: &'a dyn Nodes<N>,
    pub(crate) node_list: &'a NodeList<N::Role>,
    pub(crate) config: &'a N::Config,
}

impl<'a, N: Node> Delivery<'a, N> {
    /// Returns the memory of a node before the message is processed; `None` while it is down.
    pub fn memory(&self, id: NodeId) -> Option<&'a N> {
        self.nodes.memory(id)
    }

    /// Returns the processor and the clocks of a node.
    pub fn machine(&self, id: NodeId) -> MachineTimes {
        self.nodes.machine(id, self.at)
    }

    /// Returns the nodes of the run.
    pub fn node_list(&self) -> &'a NodeList<N::Role> {
        self.node_list
    }

    /// Returns the settings of the system.
    pub fn config(&self) -> &'a N::Config {
        self.config
    }
}
