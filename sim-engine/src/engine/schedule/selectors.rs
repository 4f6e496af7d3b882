//! The nodes that selectors match at a moment of a run.

use crate::engine::Simulation;
use crate::id::NodeId;
use crate::protocol::node::Node;
use crate::scenario::{Selector, nodes_named};

impl<N: Node> Simulation<N> {
    /// The nodes that a selector matches now, by id. `named` are those already named by the step.
    pub(super) fn find(&self, selector: &Selector, named: &[NodeId]) -> Vec<NodeId> {
        match selector {
            Selector::Node(id) => vec![*id],
            Selector::Leader => self.leader().into_iter().collect(),
            Selector::AFollower => {
                let is_up = |id: &NodeId| self.hosts[id.index()].is_up();
                self.followers().filter(|id| !named.contains(id)).find(is_up).into_iter().collect()
            }
            Selector::Followers => self.followers().collect(),
            Selector::Rest => self.node_list.ids().filter(|id| !named.contains(id)).collect(),
            Selector::AllNodes => self.node_list.ids().collect(),
            Selector::Side(selector) => match self.find(selector, named).first() {
                Some(id) => {
                    let side = self.network.side_of(*id, self.node_list.ids()).into_iter();
                    side.filter(|other| !self.network.separates_rooms(*id, *other)).collect()
                }
                None => Vec::new(),
            },
            Selector::Named(name) if name == Selector::MINORITY => self.minority(named),
            Selector::Named(name) => self.find_named(name),
        }
    }

    fn find_named(&self, name: &str) -> Vec<NodeId> {
        if let Some(id) = self.plan.bound.get(name) {
            return vec![*id];
        }
        let rooms = self.network.rooms.as_ref();
        let named = nodes_named(&self.node_list, name, rooms.map(|rooms| &rooms.topology));
        if named.is_empty() { self.find_in_state(name) } else { named }
    }

    /// The latest holder of an office, or else the running nodes whose standing has this name.
    fn find_in_state(&self, state: &str) -> Vec<NodeId> {
        let holders = self.node_list.ids().filter_map(|id| {
            let epoch = self.hosts[id.index()].memory()?.term_of_office(state)?;
            Some((epoch, std::cmp::Reverse(id)))
        });
        if let Some((_, std::cmp::Reverse(holder))) = holders.max() {
            return vec![holder];
        }
        let is_in_state = |id: &NodeId| {
            self.hosts[id.index()].standing().is_some_and(|standing| standing.role == state)
        };
        self.node_list.ids().filter(is_in_state).collect()
    }

    fn minority(&self, named: &[NodeId]) -> Vec<NodeId> {
        let Some(leader) = self.leader() else { return Vec::new() };
        let size = self.followers().count() / 2;
        let is_free = |id: &NodeId| !named.contains(id) && self.hosts[id.index()].is_up();
        let followers = self.followers().filter(is_free).take(size.saturating_sub(1));
        std::iter::once(leader).chain(followers).collect()
    }

    fn leader(&self) -> Option<NodeId> {
        let leading = self.node_list.ids().filter_map(|id| {
            let standing = self.hosts[id.index()].standing()?;
            standing.leads.then_some((standing.epoch, std::cmp::Reverse(id)))
        });
        leading.max().map(|(_, std::cmp::Reverse(id))| id)
    }

    /// All nodes that are neither clients nor the leader, up or down.
    fn followers(&self) -> impl Iterator<Item = NodeId> {
        let leader = self.leader();
        self.node_list
            .iter()
            .filter(move |(id, node_spec)| !node_spec.is_client && Some(*id) != leader)
            .map(|(id, _)| id)
    }
}
