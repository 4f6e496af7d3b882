//! Recoveries: the state of a run after its faults have ended, for liveness properties.

use super::cluster::{Links, Nodes};
use super::machine::MachineTimes;
use crate::conditions::{DiskSpec, Link};
use crate::id::{EventId, NodeId};
use crate::protocol::node::{History, Node, NodeList};
use crate::time::{Duration, Instant};

/// A recovery: the nodes without faults, and the time limit for progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Window {
    /// The time at which the faults ended.
    pub since: Instant,
    /// The time limit for progress.
    pub until: Instant,
    /// The nodes whose faults ended, including all clients, in the order of ids.
    pub core: Vec<NodeId>,
}

impl Window {
    /// Returns the time that is allowed for progress.
    pub const fn length(&self) -> Duration {
        self.until.since(self.since)
    }
}

/// The reason why a recovery is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// The faults have ended.
    Begins,
    /// A fault began or ended, a node crashed, or a step of the scenario affected messages.
    Changed,
    /// The time limit is reached.
    Ends,
}

/// The next attempt of a kernel to send a segment that was lost.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Retransmission {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) at: Instant,
}

/// A recovery, as an invariant sees it: running nodes, connections and disks.
#[derive(Debug)]
pub struct Recovery<'a, N: Node> {
    /// The time.
    pub at: Instant,
    /// The latest event.
    pub event: EventId,
    /// The reason for the check.
    pub phase: Phase,
    /// The recovery and its time limit.
    pub window: &'a Window,
    /// The client operations.
    pub history: &'a History,
    pub(crate) links: &'a dyn Links,
    pub(crate) retransmissions: &'a [Retransmission],
    pub(crate) disk: DiskSpec,
    pub(crate) nodes: &'a dyn Nodes<N>,
    pub(crate) node_list: &'a NodeList<N::Role>,
    pub(crate) config: &'a N::Config,
}

impl<'a, N: Node> Recovery<'a, N> {
    /// Returns the memory of a node; `None` while it is down.
    pub fn memory(&self, id: NodeId) -> Option<&'a N> {
        self.nodes.memory(id)
    }

    /// Returns the durable state of a node.
    pub fn durable(&self, id: NodeId) -> &'a N::Durable {
        self.nodes.durable(id)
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

    /// Returns the properties of a link without faults. With rooms, its delay covers the longest
    /// path.
    pub fn usual_link(&self) -> &'a Link {
        self.links.usual_link()
    }

    /// Returns the properties of a disk without faults.
    pub fn usual_disk(&self) -> DiskSpec {
        self.disk
    }

    /// Returns `true` if the node is up.
    pub fn is_up(&self, id: NodeId) -> bool {
        self.nodes.is_up(id)
    }

    /// Returns `true` if the node itself has no fault: it is up and running, and its disk and
    /// clocks are normal.
    pub fn is_well(&self, id: NodeId) -> bool {
        self.nodes.is_well(id)
    }

    /// Returns `true` if messages pass in both directions between two nodes without any fault.
    pub fn are_connected(&self, one: NodeId, two: NodeId) -> bool {
        self.links.is_as_usual(one, two) && self.links.is_as_usual(two, one)
    }

    /// Returns the time until which an open link waits to retransmit a lost segment. The timeout
    /// doubles with each loss, so a link can be blocked long after its faults have ended.
    pub fn blocked_until(&self, from: NodeId, to: NodeId) -> Option<Instant> {
        let of_pair = self.retransmissions.iter().filter(|next| next.from == from && next.to == to);
        of_pair.map(|next| next.at).max()
    }

    /// Returns `true` if no message from one node can reach the other.
    pub fn is_silent_for(&self, from: NodeId, to: NodeId) -> bool {
        !self.is_up(from) || self.links.is_severed(from, to)
    }
}
