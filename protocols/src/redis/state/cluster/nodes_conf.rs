//! `nodes.conf`: the view of the cluster that survives a restart.

use std::collections::BTreeMap;

use sim_engine::NodeId;

use super::packet::Claim;
use super::slots::{SlotMap, Slots};

/// The nodes, slots and epochs that one node knows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct NodesConf {
    /// One line for each node of the run.
    lines: Vec<Line>,
    pub(crate) map: SlotMap,
    pub(crate) current_epoch: u32,
    pub(crate) last_vote_epoch: u32,
    /// The slots that this node imports or migrates. Other nodes, and its replicas, lack this.
    pub(crate) open: BTreeMap<u16, Migration>,
    /// The number of masters with slots, failed ones included.
    pub(crate) size: u32,
    /// The number of replicas.
    replicas: u32,
    /// Whether any node has had a new ID or a new address. Gossip must then name these.
    pub(crate) has_moves: bool,
    /// Whether a node was ever removed.
    pub(crate) has_removals: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Line {
    is_known: bool,
    identity: Identity,
    /// `MIGRATE_TO`: the master gets a replica of another one if its own have failed.
    is_replicated: bool,
    master: Option<NodeId>,
    config_epoch: u32,
    slots: u16,
}

/// The ID of a node and its address. Both are 0 until they change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Identity {
    pub(crate) id: u32,
    /// `None` is the flag `NOADDR`.
    pub(crate) address: Option<u32>,
}

impl Default for Identity {
    fn default() -> Self {
        Self { id: 0, address: Some(0) }
    }
}

/// The part of a node in the migration of a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Migration {
    /// It receives the keys.
    Importing,
    /// It sends the keys to this node.
    Migrating(NodeId),
}

/// A change of `nodes.conf`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Edit {
    /// Creates the file.
    Create(Box<NodesConf>),
    /// Adds a node or changes its master; a master has none.
    Role(NodeId, Option<NodeId>),
    /// Sets the `configEpoch` of a node.
    ConfigEpoch(NodeId, u32),
    /// Sets the owner of slots.
    Assign(Slots, Option<NodeId>),
    /// Sets `currentEpoch`.
    CurrentEpoch(u32),
    /// Sets `lastVoteEpoch`.
    Vote(u32),
    /// Begins or ends the migration of a slot.
    Open(u16, Option<Migration>),
    /// Sets the ID and the address of a node.
    Identity(NodeId, Identity),
    /// Removes a node without slots. Its replicas keep it as their master.
    Remove(NodeId),
}

impl NodesConf {
    pub(crate) fn new(nodes: usize) -> Self {
        Self { lines: vec![Line::default(); nodes], ..Self::default() }
    }

    pub(crate) fn exists(&self) -> bool {
        !self.lines.is_empty()
    }

    pub(crate) fn apply(&mut self, edit: &Edit) {
        match *edit {
            Edit::Create(ref conf) => self.clone_from(conf),
            // A faulty disk has lost the file.
            _ if !self.exists() => {}
            Edit::Role(node, master) => self.set_master(node, master),
            Edit::Identity(node, identity) => {
                self.lines[node.index()].identity = identity;
                self.has_moves |= identity != Identity::default();
            }
            Edit::Remove(node) => {
                self.set_master(node, None);
                self.lines[node.index()] = Line::default();
                self.has_removals = true;
            }
            Edit::ConfigEpoch(node, epoch) => self.lines[node.index()].config_epoch = epoch,
            Edit::Assign(ref slots, owner) => self.assign(slots, owner),
            Edit::CurrentEpoch(epoch) => self.current_epoch = epoch,
            Edit::Vote(epoch) => self.last_vote_epoch = epoch,
            Edit::Open(slot, Some(migration)) => _ = self.open.insert(slot, migration),
            Edit::Open(slot, None) => _ = self.open.remove(&slot),
        }
    }

    fn set_master(&mut self, node: NodeId, master: Option<NodeId>) {
        let line = &mut self.lines[node.index()];
        line.is_known = true;
        let old = std::mem::replace(&mut line.master, master);
        if old == master {
            return;
        }
        line.is_replicated = master.is_none();
        if let Some(master) = master {
            self.replicas += 1;
            self.lines[master.index()].is_replicated = true;
        }
        if let Some(old) = old {
            self.replicas -= 1;
            let has_replicas = self.lines.iter().any(|line| line.master == Some(old));
            self.lines[old.index()].is_replicated &= has_replicas;
        }
    }

    fn assign(&mut self, slots: &Slots, owner: Option<NodeId>) {
        for (part, old) in slots.ranges().flat_map(|range| self.map.parts(range)) {
            if let Some(line) = old.map(|old| &mut self.lines[old.index()]) {
                line.slots -= part.end - part.start;
                self.size -= u32::from(line.slots == 0);
            }
            if let Some(line) = owner.map(|new| &mut self.lines[new.index()]) {
                self.size += u32::from(line.slots == 0);
                line.is_replicated |= line.slots == 0 && self.replicas > 0;
                line.slots += part.end - part.start;
            }
        }
        self.map.assign(slots, owner);
    }

    pub(crate) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        (0..).zip(&self.lines).filter(|(_, line)| line.is_known).map(|(n, _)| NodeId::new(n))
    }

    pub(crate) fn knows(&self, node: NodeId) -> bool {
        self.lines[node.index()].is_known
    }

    pub(crate) fn master(&self, node: NodeId) -> Option<NodeId> {
        self.lines[node.index()].master
    }

    pub(crate) fn identity(&self, node: NodeId) -> Identity {
        self.lines[node.index()].identity
    }

    pub(crate) fn is_replicated(&self, node: NodeId) -> bool {
        self.lines[node.index()].is_replicated
    }

    pub(crate) fn config_epoch(&self, node: NodeId) -> u32 {
        self.lines[node.index()].config_epoch
    }

    pub(crate) fn slot_count(&self, node: NodeId) -> usize {
        usize::from(self.lines[node.index()].slots)
    }

    pub(crate) fn has_slots(&self, node: NodeId) -> bool {
        self.slot_count(node) > 0
    }

    pub(crate) fn is_importing(&self, slot: u16) -> bool {
        self.open.get(&slot) == Some(&Migration::Importing)
    }

    pub(crate) const fn majority(&self) -> u32 {
        self.size / 2 + 1
    }

    /// The slots of a master, or those of the master of a replica.
    pub(crate) fn claim(&self, node: NodeId) -> Claim {
        let owner = self.master(node).unwrap_or(node);
        Claim { owner, epoch: self.config_epoch(owner), slots: self.map.slots(owner) }
    }

    /// Returns a node that owns one of the claimed slots with a greater epoch.
    pub(crate) fn newer_owner(&self, claim: &Claim) -> Option<NodeId> {
        self.map.owners(&claim.slots).flatten().find(|it| self.config_epoch(*it) > claim.epoch)
    }
}
