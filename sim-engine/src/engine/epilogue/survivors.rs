//! Finds the servers that a run has left down, paused or cut off.

use crate::engine::Simulation;
use crate::id::NodeId;
use crate::protocol::invariants::Links;
use crate::protocol::node::Node;

/// The state of a node, apart from its links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Condition {
    Client,
    Running,
    /// A server that is down or paused.
    Stopped,
}

impl<N: Node> Simulation<N> {
    /// The servers that are lost, in the order of ids.
    pub(in crate::engine) fn lost_servers(&self) -> Vec<NodeId> {
        let mut conditions = Vec::new();
        for (id, node) in self.node_list.iter() {
            conditions.push(if node.is_client {
                Condition::Client
            } else if self.is_running(id) {
                Condition::Running
            } else {
                Condition::Stopped
            });
        }
        lost(&conditions, &self.network)
    }

    /// Returns `true` if a node is neither down nor paused.
    pub(super) fn is_running(&self, id: NodeId) -> bool {
        let host = &self.hosts[id.index()];
        host.is_up() && !host.fault_state.as_ref().is_some_and(|faults| faults.is_paused())
    }
}

/// The servers that are stopped, or that can't exchange any message with the largest side.
fn lost(conditions: &[Condition], links: &dyn Links) -> Vec<NodeId> {
    let ids = (0..).map(NodeId::new).take(conditions.len());
    let with = |wanted| ids.clone().filter(move |id| conditions[id.index()] == wanted);
    let clients: Vec<NodeId> = with(Condition::Client).collect();

    // In a partition, the largest side remains. Of equal sides, it's the one with more clients.
    let mut side: Vec<NodeId> = with(Condition::Running).collect();
    while let Some(worst) = least_connected(&side, &clients, links) {
        side.retain(|server| *server != worst);
    }

    let is_lost = |id: &NodeId| match conditions[id.index()] {
        Condition::Client => false,
        Condition::Running => !side.contains(id) && is_cut_off(*id, &side, links),
        Condition::Stopped => true,
    };
    ids.clone().filter(is_lost).collect()
}

/// The server with the most broken links. `None` if the servers can all reach each other.
fn least_connected(servers: &[NodeId], clients: &[NodeId], links: &dyn Links) -> Option<NodeId> {
    let worst = servers
        .iter()
        .copied()
        .max_by_key(|id| (broken_links(*id, servers, links), broken_links(*id, clients, links)))?;
    (broken_links(worst, servers, links) > 0).then_some(worst)
}

/// The number of `others` that a node can't reach, or that can't reach it.
fn broken_links(id: NodeId, others: &[NodeId], links: &dyn Links) -> usize {
    let others = others.iter().filter(|other| **other != id);
    others.filter(|other| links.is_severed(id, **other) || links.is_severed(**other, id)).count()
}

/// Returns `true` if no message passes between a node and any of `others`.
fn is_cut_off(id: NodeId, others: &[NodeId], links: &dyn Links) -> bool {
    others.iter().all(|other| links.is_severed(id, *other) && links.is_severed(*other, id))
}
