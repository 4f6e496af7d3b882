//! The nodes of a run. The members of a cluster are part of the protocol's own state.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use super::environment::Environment;
use crate::id::NodeId;
use crate::time::{Duration, Instant};

/// The specification of a node: its name, role and location.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct NodeSpec<R> {
    /// The name in scenario files, figures and messages.
    pub name: String,
    /// The name of the role, such as `server` or `client`.
    pub kind: String,
    /// The role with the settings of this node.
    pub role: R,
    /// The room in which the node is located, if the scenario has rooms.
    pub place: Option<String>,
    /// Whether the node invokes client operations.
    pub is_client: bool,
}

/// All nodes of a run, clients included, in the order of their ids.
#[derive(Clone, Default)]
pub struct NodeList<R> {
    node_specs: Vec<NodeSpec<R>>,
    /// What faults have done so far. The lists of embedded nodes share it with that of their host.
    environment: Arc<Environment>,
    /// The longest round trip without faults, for the defaults of timeouts.
    #[doc(hidden)]
    pub round_trip: Duration,
}

impl<R: PartialEq> PartialEq for NodeList<R> {
    fn eq(&self, other: &Self) -> bool {
        self.node_specs == other.node_specs
    }
}

impl<R: Eq> Eq for NodeList<R> {}

impl<R: Hash> Hash for NodeList<R> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.node_specs.hash(state);
    }
}

#[expect(clippy::missing_fields_in_debug, reason = "the other fields belong to a run")]
impl<R: fmt::Debug> fmt::Debug for NodeList<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NodeList").field("node_specs", &self.node_specs).finish()
    }
}

impl<R> NodeList<R> {
    /// Creates a list; the first node gets id 0.
    ///
    /// # Panics
    ///
    /// Panics if there are more than 65,535 nodes.
    pub fn new(node_specs: Vec<NodeSpec<R>>) -> Self {
        assert!(u16::try_from(node_specs.len()).is_ok(), "a run has at most 65,535 nodes");
        Self { node_specs, environment: Arc::default(), round_trip: Duration::ZERO }
    }

    /// Returns `true` if this list of an embedded protocol has the current faults of its host.
    #[inline]
    pub fn has_faults_of<H>(&self, host: &NodeList<H>) -> bool {
        Arc::ptr_eq(&self.environment, &host.environment)
    }

    /// Gives this list of an embedded protocol the current faults of its host, such as
    /// [wiped disks](Self::wipes). A host calls it before it boots or steps an embedded node.
    pub fn adopt_faults_of<H>(&mut self, host: &NodeList<H>) {
        self.environment = Arc::clone(&host.environment);
        self.round_trip = host.round_trip;
    }

    /// Returns the record of the faults, for a change.
    pub(crate) fn environment_mut(&mut self) -> &mut Environment {
        Arc::make_mut(&mut self.environment)
    }

    /// Returns how often the disk of a node was wiped. A node can use this in place of the random
    /// ID that a real one creates when it finds no files.
    pub fn wipes(&self, id: NodeId) -> u32 {
        self.environment.wipes.get(&id).copied().unwrap_or(0)
    }

    /// Returns `true` if the disk of a node has refused a write or failed a sync. This is for
    /// invariants: the node can crash before it is notified.
    pub fn had_disk_error(&self, id: NodeId) -> bool {
        self.environment.disk_errors.contains(&id)
    }

    /// Returns `true` if the disk of a node is full; see [`Durable::is_checked`].
    ///
    /// [`Durable::is_checked`]: crate::Durable::is_checked
    pub fn is_disk_full(&self, id: NodeId) -> bool {
        self.environment.full_disks.contains(&id)
    }

    /// Returns `true` if the next sync of a node fails; see [`Durable::is_checked`].
    ///
    /// [`Durable::is_checked`]: crate::Durable::is_checked
    pub fn is_sync_failing(&self, id: NodeId) -> bool {
        self.environment.failing_syncs.contains(&id)
    }

    /// Returns the incarnation of a node, or its next one while it is down. A client can use this
    /// in place of the handshake of a new connection, which no earlier incarnation can answer.
    pub fn incarnation(&self, id: NodeId) -> u32 {
        self.environment.incarnations.get(&id).copied().unwrap_or(0)
    }

    /// Returns `true` if a node has restarted at this time or later.
    #[doc(hidden)]
    pub fn has_restarted(&self, id: NodeId, since: Instant) -> bool {
        self.environment.restarts.get(&id).is_some_and(|at| *at >= since)
    }

    /// Returns `true` if the network has dropped a message between two of these nodes since this
    /// time, or if a fault has slowed any messages.
    #[doc(hidden)]
    pub fn had_network_fault(&self, among: &[NodeId], since: Instant) -> bool {
        let pairs = among.iter().flat_map(|from| among.iter().map(|to| (*from, *to)));
        let last_loss = pairs.filter_map(|pair| self.environment.last_losses.get(&pair)).max();
        last_loss.copied().max(self.environment.slow_until) >= Some(since)
    }

    /// Returns `true` if a node has lost synced writes, by a wipe or because its disk ignored a
    /// sync.
    pub fn has_lost_synced_writes(&self, id: NodeId) -> bool {
        self.wipes(id) > 0 || self.environment.lying_disks.contains(&id)
    }

    /// Returns `true` if a node is down after a power failure or a wipe. It then has only its
    /// durable state, whereas the kernel keeps the writes of a killed process.
    pub fn is_powered_off(&self, id: NodeId) -> bool {
        self.environment.powered_off.contains(&id)
    }

    /// Returns `true` if a node does not start with the run, even if it has started since. This
    /// is for protocols whose runs begin with a formed cluster.
    pub fn is_late(&self, id: NodeId) -> bool {
        self.environment.late.contains(&id)
    }

    /// Returns the number of restarts of a node with a new address. The engine delivers by id: a
    /// protocol that remembers an earlier number must not send to the node.
    #[inline]
    pub fn address(&self, id: NodeId) -> u32 {
        self.environment.addresses.get(&id).copied().unwrap_or(0)
    }

    /// Returns the number of nodes.
    pub fn len(&self) -> usize {
        self.node_specs.len()
    }

    /// Returns `true` if the list is empty.
    pub fn is_empty(&self) -> bool {
        self.node_specs.is_empty()
    }

    /// Returns all ids, in order.
    pub fn ids(&self) -> impl DoubleEndedIterator<Item = NodeId> + use<R> {
        let n = u16::try_from(self.node_specs.len()).unwrap_or(u16::MAX);
        (0..n).map(NodeId::new)
    }

    /// Returns all nodes with their ids, in order.
    pub fn iter(&self) -> impl Iterator<Item = (NodeId, &NodeSpec<R>)> {
        self.ids().zip(&self.node_specs)
    }

    /// Returns the node with this id.
    #[inline]
    pub fn node_spec(&self, id: NodeId) -> &NodeSpec<R> {
        &self.node_specs[id.index()]
    }

    /// Returns the name of the node with this id.
    pub fn name(&self, id: NodeId) -> &str {
        &self.node_specs[id.index()].name
    }

    /// Returns the id of the node with this name.
    pub fn find(&self, name: &str) -> Option<NodeId> {
        self.iter().find(|(_, node_spec)| node_spec.name == name).map(|(id, _)| id)
    }

    /// Returns the same list without the types of a protocol.
    pub fn anonymous(&self) -> NodeList<()> {
        let plain = |node_spec: &NodeSpec<R>| NodeSpec {
            name: node_spec.name.clone(),
            kind: node_spec.kind.clone(),
            role: (),
            place: node_spec.place.clone(),
            is_client: node_spec.is_client,
        };
        NodeList::new(self.node_specs.iter().map(plain).collect())
    }
}
