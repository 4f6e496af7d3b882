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
pub(super) struct OpenSlot {
    pub(super) slot: u16,
    pub(super) target: NodeId,
}

/// A change of keys that no client has requested.
#[derive(Debug)]
pub(super) enum Move {
    /// The target has stored them.
    Stored(Transfer),
    /// The source has deleted them afterwards.
    Migrated(Transfer),
    /// A master has deleted the keys of slots that it has lost.
    Dropped { slots: Slots, keys: u32, owner: NodeId },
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
            Effect::Emit(Fact::Cluster(ClusterFact::KeysDeleted { slots, keys, owner })) => {
                Some(Move::Dropped { slots: slots.clone(), keys: *keys, owner: *owner })
            }
            _ => None,
        }
    }

    /// Returns the slots that the node has left to the targets of their migrations in this step.
    pub(super) fn completed(&mut self, look: &Look<'_, RedisNode>) -> Vec<OpenSlot> {
        let instance = look.memory(look.node).and_then(RedisNode::server);
        let Some(Instance::Member(member)) = instance else { return Vec::new() };
        let conf = member.conf();
        if conf.open.is_empty() && slot(&mut self.open, look.node).is_empty() {
            return Vec::new();
        }
        let own = conf.open.iter().filter_map(|(&slot, migration)| match *migration {
            Migration::Migrating(target) if conf.map.owner(slot) == Some(look.node) => {
                Some(OpenSlot { slot, target })
            }
            _ => None,
        });
        let before = std::mem::replace(slot(&mut self.open, look.node), own.collect());
        let left = before.iter().filter(|open| conf.map.owner(open.slot) == Some(open.target));
        left.copied().collect()
    }
}

/// The writes of a run, and the data of a server after a move.
pub(super) struct Record<'a> {
    pub(super) writes: &'a mut [Write],
    pub(super) histories: &'a Histories,
    pub(super) server: NodeId,
    pub(super) version: Option<Version>,
}

/// The new owner of a slot, and its data.
pub(super) struct Target<'a> {
    pub(super) node: NodeId,
    pub(super) version: Option<Version>,
    /// `None` while it is down.
    pub(super) keyspace: Option<&'a Keyspace>,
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
            Move::Dropped { slots, keys, owner } => self.drop_slots(slots, *keys, *owner),
        }
    }

    /// The source has left a slot to its target. A key that it no longer has needs no `MIGRATE`,
    /// unless a failed one has left an older copy at the target. That copy undoes a deletion.
    pub(super) fn leave(&mut self, slot: u16, keyspace: &Keyspace, target: &Target<'_>) {
        let is_gone = |key| slot_of(key) == slot && keyspace.get(key).is_none();
        for index in self.held(self.version, is_gone) {
            if self.is_undone(index, target) {
                self.lose(index, Cause::Leftover(target.node));
            } else {
                self.writes[index].is_obsolete = true;
            }
        }
    }

    /// Returns `true` if a write is a deletion, and the target has the key from an earlier write.
    fn is_undone(&self, index: usize, target: &Target<'_>) -> bool {
        let Entry::Del(key) = self.writes[index].entry else { return false };
        let copied = self.held(target.version, |other| other == key);
        target.keyspace.is_some_and(|keyspace| keyspace.get(key).is_some())
            && copied.last().is_some_and(|last| *last < index)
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

    /// A key that a client has deleted, or that has expired, does not get lost.
    fn drop_slots(&mut self, slots: &Slots, deleted: u32, owner: NodeId) {
        let held = self.held(self.version, |key| slots.contains(slot_of(key)));
        let latest = last_of_keys(held.iter().map(|index| &self.writes[*index]));
        let existing = latest.filter(|write| !matches!(write.entry, Entry::Del(_)));
        let written: Vec<Key> = existing.filter_map(|write| write.entry.key()).collect();
        // Those that the master no longer had have expired: the oldest ones with a time to live.
        let missing = written.len().saturating_sub(usize::try_from(deleted).unwrap_or(usize::MAX));
        let expired = written.iter().rev().filter(|key| self.expires(**key)).take(missing);
        let expired: BTreeSet<&Key> = expired.collect();
        let lost: BTreeSet<&Key> = written.iter().filter(|key| !expired.contains(key)).collect();
        for index in self.held(self.version, |key| lost.contains(&key)) {
            self.lose(index, Cause::Slot(owner));
        }
    }

    /// Returns `true` if the writes of a key have given it a time to live.
    fn expires(&self, key: Key) -> bool {
        let held = self.held(self.version, |other| other == key);
        let last = held.iter().rev().find_map(|index| match self.writes[*index].entry {
            Entry::Set { item, .. } => Some(item.expires_at.is_some()),
            Entry::ExpireAt(..) => Some(true),
            Entry::Del(_) => Some(false),
            _ => None,
        });
        last == Some(true)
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
