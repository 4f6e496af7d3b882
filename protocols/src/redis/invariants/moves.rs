//! The writes whose keys move between the masters of a cluster, or are deleted with their slot.

use std::collections::BTreeSet;

use sim_engine::{Delivery, Effect, Key, Look, NodeId, Released};

use super::histories::{Histories, Version};
use super::holder::{Cause, Holder};
use super::losses::{Loss, Moved, Write, last_of_keys};
use super::slot;

use crate::redis::facts::{ClusterFact, Fact};
use crate::redis::message::Message;
use crate::redis::roles::Port;
use crate::redis::state::cluster::{Migration, Slots, slot_of};
use crate::redis::state::{Entry, Item, Keyspace, Reply};
use crate::redis::{Instance, RedisNode};

/// The migrations of a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Migrations {
    sent: Vec<Transfer>,
    /// The transfers to which each target has not replied yet, oldest first.
    received: Vec<Vec<Transfer>>,
    /// The slots that each node owned and migrated after its last step.
    open: Vec<Vec<OpenSlot>>,
}

/// The keys of one `MIGRATE`.
#[derive(Clone, Debug)]
pub(super) struct Transfer {
    source: NodeId,
    items: Vec<(Key, Item)>,
    /// The data from which the source has taken them.
    version: Option<Version>,
}

#[derive(Clone, Copy, Debug)]
struct OpenSlot {
    slot: u16,
    target: NodeId,
}

/// A change of keys that no client has requested.
#[derive(Debug)]
pub(super) enum Move {
    /// The target has stored them.
    Stored(Transfer),
    /// The source has deleted them afterwards.
    Migrated(Transfer),
    /// A master has deleted the keys of slots that it has lost.
    Dropped { slots: Slots, owner: NodeId },
}

impl Migrations {
    pub(super) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let items = delivery.message.restored();
        if items.is_empty() {
            return;
        }
        let is_same = |sent: &&Transfer| sent.source == delivery.from && sent.items == items;
        slot(&mut self.received, delivery.to).extend(self.sent.iter().rfind(is_same).cloned());
    }

    /// Notes the end of a process.
    pub(super) fn fail(&mut self, node: NodeId) {
        slot(&mut self.received, node).clear();
    }

    /// Notes an effect of a server. Returns the move that it confirms.
    pub(super) fn on_released(
        &mut self,
        server: NodeId,
        holder: &Holder,
        released: &Released<RedisNode>,
    ) -> Option<Move> {
        match &released.effect {
            Effect::Transmit { link, message: Message::Reply { reply, .. } }
                if link.port == Port::Migration =>
            {
                let received = slot(&mut self.received, server);
                let index = received.iter().position(|transfer| transfer.source == link.peer)?;
                let transfer = received.remove(index);
                (*reply == Reply::Ok).then_some(Move::Stored(transfer))
            }
            Effect::Transmit { message, .. } if !message.restored().is_empty() => {
                let items = message.restored().to_vec();
                let version = holder.version_after(released.cause);
                self.sent.push(Transfer { source: server, items, version });
                None
            }
            Effect::Emit(Fact::Cluster(ClusterFact::KeysMigrated { .. })) => {
                self.sent.iter().rfind(|sent| sent.source == server).cloned().map(Move::Migrated)
            }
            Effect::Emit(Fact::Cluster(ClusterFact::KeysDeleted { slots, owner, .. })) => {
                Some(Move::Dropped { slots: slots.clone(), owner: *owner })
            }
            _ => None,
        }
    }

    /// Returns the slots that the node has left to the targets of their migrations in this step.
    pub(super) fn completed(&mut self, look: &Look<'_, RedisNode>) -> Vec<u16> {
        let instance = look.memory(look.node).and_then(RedisNode::server);
        let Some(Instance::Member(member)) = instance else { return Vec::new() };
        let conf = member.conf();
        let own = conf.open.iter().filter_map(|(&slot, migration)| match *migration {
            Migration::Migrating(target) if conf.map.owner(slot) == Some(look.node) => {
                Some(OpenSlot { slot, target })
            }
            _ => None,
        });
        let before = std::mem::replace(slot(&mut self.open, look.node), own.collect());
        let left = before.iter().filter(|open| conf.map.owner(open.slot) == Some(open.target));
        left.map(|open| open.slot).collect()
    }
}

/// The writes of a run, and the data of a server after a move.
pub(super) struct Record<'a> {
    pub(super) writes: &'a mut [Write],
    pub(super) histories: &'a Histories,
    pub(super) server: NodeId,
    pub(super) version: Option<Version>,
}

impl Record<'_> {
    pub(super) fn note(&mut self, moved: &Move) {
        match moved {
            Move::Stored(transfer) => {
                for (key, _) in &transfer.items {
                    self.store(*key, transfer);
                }
            }
            Move::Migrated(transfer) => {
                let is_sent = |key| transfer.items.iter().any(|(sent, _)| *sent == key);
                for index in self.held(self.version, is_sent) {
                    self.change(index, false);
                }
            }
            Move::Dropped { slots, owner } => self.drop_slots(slots, *owner),
        }
    }

    /// The source has left a slot to its target. A key that it no longer has needs no `MIGRATE`.
    pub(super) fn leave(&mut self, slot: u16, keyspace: &Keyspace) {
        let is_gone = |key| slot_of(key) == slot && keyspace.get(key).is_none();
        for index in self.held(self.version, is_gone) {
            self.writes[index].is_obsolete = true;
        }
    }

    /// A key brings its writes. It replaces those of the target, which are lost if they are later.
    fn store(&mut self, key: Key, transfer: &Transfer) {
        let carried = self.held(transfer.version, |other| other == key);
        let replaced = self.held(self.version, |other| other == key);
        for index in replaced.into_iter().filter(|index| Some(index) > carried.last()) {
            self.lose(index, Cause::Replacement(transfer.source));
        }
        for index in carried {
            self.change(index, true);
        }
    }

    /// A key that a client has deleted does not get lost.
    fn drop_slots(&mut self, slots: &Slots, owner: NodeId) {
        let held = self.held(self.version, |key| slots.contains(slot_of(key)));
        let last = last_of_keys(held.iter().map(|index| &self.writes[*index]));
        let existing = last.filter(|write| !matches!(write.entry, Entry::Del(_)));
        let keys: BTreeSet<Key> = existing.filter_map(|write| write.entry.key()).collect();
        for index in self.held(self.version, |key| keys.contains(&key)) {
            self.lose(index, Cause::Slot(owner));
        }
    }

    /// Returns the indexes of the writes that some data has of some keys, oldest first.
    fn held(&self, version: Option<Version>, is_wanted: impl Fn(Key) -> bool) -> Vec<usize> {
        let lineage = self.histories.lineage(version);
        let is_held =
            |write: &Write| write.entry.key().is_some_and(&is_wanted) && write.is_held(&lineage);
        (0..self.writes.len()).filter(|index| is_held(&self.writes[*index])).collect()
    }

    fn lose(&mut self, index: usize, cause: Cause) {
        self.change(index, false);
        self.writes[index].lose(Loss { server: self.server, cause });
    }

    fn change(&mut self, index: usize, is_stored: bool) {
        let write = &mut self.writes[index];
        write.moves.extend(self.version.map(|version| Moved { version, is_stored }));
        // An effect that has waited for the disk can show that the key still existed.
        write.is_obsolete = false;
    }
}
