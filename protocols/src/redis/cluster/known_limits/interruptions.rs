//! The migrations whose source a replica has replaced, as the files `nodes.conf` show them.
//!
//! `CLUSTER SETSLOT` is not replicated. The new master therefore sends no `ASK`, and creates keys
//! in the slot again. The target can have the same keys, and `redis-cli` asks only the old source
//! whether any are left (`clusterManagerMoveSlot`).

use std::collections::BTreeSet;

use sim_engine::{NodeId, VecMap};

use crate::redis::state::cluster::{Migration, NodesConf};

#[derive(Debug, Default)]
pub(crate) struct Interruptions {
    nodes: VecMap<NodeId, Roles>,
    /// All migrations that a source has begun.
    begun: BTreeSet<Route>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Route {
    slot: u16,
    source: NodeId,
    target: NodeId,
}

/// What the files of one node have shown.
#[derive(Debug, Default)]
struct Roles {
    /// Its master, while it is a replica.
    master: Option<NodeId>,
    /// The master that it has replaced last, and the predecessors of that one.
    predecessors: BTreeSet<NodeId>,
    /// The slots that it has begun to migrate since its last promotion.
    migrated: BTreeSet<u16>,
}

impl Interruptions {
    /// Notes a file that has reached the disk of `node`.
    pub(crate) fn note(&mut self, node: NodeId, file: &NodesConf) {
        let master = file.master(node);
        let before = std::mem::replace(&mut self.nodes.entry(node).or_default().master, master);
        if let (Some(replaced), None) = (before, master) {
            let mut predecessors = self.nodes.entry(replaced).or_default().predecessors.clone();
            predecessors.insert(replaced);
            self.nodes.insert(node, Roles { predecessors, ..Roles::default() });
        }

        for (&slot, migration) in &file.open {
            if let Migration::Migrating(target) = *migration {
                self.begun.insert(Route { slot, source: node, target });
                self.nodes.entry(node).or_default().migrated.insert(slot);
            }
        }
    }

    /// Returns `true` if `owner` has replaced the source of a migration without continuing it, and
    /// `receiver` is the target of that migration or has replaced it.
    pub(crate) fn contains(&self, slot: u16, owner: NodeId, receiver: NodeId) -> bool {
        if self.nodes.get(&owner).is_some_and(|roles| roles.migrated.contains(&slot)) {
            return false;
        }
        self.begun.iter().any(|route| {
            route.slot == slot
                && self.stands_for(owner, route.source)
                && self.stands_for(receiver, route.target)
        })
    }

    /// Returns `true` if a node has replaced the target of a migration of this slot.
    pub(crate) fn has_replaced_target(&self, slot: u16, node: NodeId) -> bool {
        let mut routes = self.begun.iter().filter(|route| route.slot == slot);
        routes.any(|route| node != route.target && self.stands_for(node, route.target))
    }

    fn stands_for(&self, node: NodeId, master: NodeId) -> bool {
        node == master || self.nodes.get(&node).is_some_and(|it| it.predecessors.contains(&master))
    }
}
