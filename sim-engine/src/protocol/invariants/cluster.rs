//! What invariants and liveness checks may see of a cluster beyond one step.

use std::fmt::Debug;

use super::machine::MachineTimes;
use crate::conditions::Link;
use crate::id::NodeId;
use crate::protocol::node::Node;
use crate::time::Instant;

/// All nodes of a run, or all embedded nodes of one kind.
pub(crate) trait Nodes<N: Node>: Debug {
    /// Returns the memory of a node; `None` while it is down.
    fn memory(&self, id: NodeId) -> Option<&N>;

    /// Returns the durable state of a node.
    fn durable(&self, id: NodeId) -> &N::Durable;

    /// Returns `true` if the node, or the host of an embedded node, is up.
    fn is_up(&self, id: NodeId) -> bool;

    /// Returns `true` if the node itself, or the host of an embedded node, has no fault.
    fn is_well(&self, id: NodeId) -> bool;

    /// Returns the processor and the clocks of the node, or of the host of an embedded node.
    fn machine(&self, id: NodeId, now: Instant) -> MachineTimes;
}

/// The links between the nodes of a run.
pub(crate) trait Links: Debug {
    /// Returns the properties of a link without faults.
    fn usual_link(&self) -> &Link;

    /// Returns `true` if the link has no fault in this direction.
    fn is_as_usual(&self, from: NodeId, to: NodeId) -> bool;

    /// Returns `true` if a fault has changed the delay in this direction.
    fn is_delayed(&self, from: NodeId, to: NodeId) -> bool;

    /// Returns `true` if no message arrives in this direction.
    fn is_severed(&self, from: NodeId, to: NodeId) -> bool;
}
