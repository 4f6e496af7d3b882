//! Recognizes the keys that Redis is known to leave at a master where they don't belong.
//!
//! Such a *stray key* gets there in one of these ways:
//!
//! - The source of a migration keeps a key, because `MIGRATE` failed after sending it.
//! - A node restarts from a snapshot that is older than the removal of a key.
//! - A replica is promoted with keys that its master no longer has, or was only importing.
//!
//! [`StrayKeys`] marks each key with its limit when that happens, so `keys-at-owner` can tell it
//! from a key that a bug has left behind.

use std::collections::BTreeSet;

use sim_engine::{Key, Moment, NodeId, VecMap};

use super::interruptions::Interruptions;
use super::{LOST_IMPORT, LOST_MIGRATION, NO_SLOTS, NOT_DELETED, OLD_SNAPSHOT, PREVIOUS_SHARD};
use crate::redis::cluster::evidence::{Step, keys_in_memory, member};
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::cluster::node::Member;
use crate::redis::facts::Fact;
use crate::redis::invariants::slot;
use crate::redis::known_limits::LEFTOVER;
use crate::redis::state::cluster::{ClusterCommand, NodesConf, Slots, slot_of};

#[derive(Debug, Default)]
pub(crate) struct StrayKeys {
    /// By node.
    histories: Vec<KeyHistory>,
    interruptions: Interruptions,
}

/// Where the keys of one node have come from, and which ones it has given away.
#[derive(Clone, Debug, Default)]
struct KeyHistory {
    /// The stray keys that the node may have, each with the reason of its known limit.
    strays: VecMap<Key, &'static str>,

    /// The last master with which the node has synchronized since it started.
    last_source: Option<NodeId>,
    /// All masters with which the node has ever synchronized.
    sources: BTreeSet<NodeId>,
    /// The slots that its master has owned since the node last had the whole stream.
    master_slots: Vec<Slots>,

    /// The keys that it has sent with `MIGRATE`.
    sent: BTreeSet<Key>,
    /// The slots whose keys it deleted when it lost them.
    dropped: Vec<Slots>,

    /// The slots that its `nodes.conf` imports, or has owned since their import.
    imports: BTreeSet<u16>,
    /// The keys that its master was importing when the node replaced that master. A key stays here
    /// until the node imports or owns the slot itself.
    keys_without_import: BTreeSet<Key>,

    /// Whether the node started as a master, and has had no other role or slot command since. Such
    /// a start takes or imports the slots of all its keys, so none of them can be foreign.
    has_claimed_all_keys: bool,
}

// Judging the keys at the end of a run.
impl StrayKeys {
    /// Returns the known limit by which a master has a key whose slot it neither owns nor imports.
    pub(crate) fn limit_of_foreign_key(&self, node: NodeId, key: Key) -> Option<&'static str> {
        let history = self.histories.get(node.index())?;
        let limit = self.mark_of(node, key);

        if history.has_claimed_all_keys {
            return limit.filter(|limit| *limit != OLD_SNAPSHOT.reason);
        }
        limit.or(history.keys_without_import.contains(&key).then_some(LOST_IMPORT.reason))
    }

    /// Returns the known limit by which two masters have a key whose slot belongs to `owner`.
    pub(crate) fn limit_of_duplicate(
        &self,
        key: Key,
        [one, other]: [NodeId; 2],
        owner: Option<NodeId>,
    ) -> Option<&'static str> {
        // Either of the two can be the source of the migration.
        let is_interrupted = [(one, other), (other, one)].into_iter().any(|(source, target)| {
            owner == Some(source) && self.interruptions.contains(slot_of(key), source, target)
        });

        self.mark_of(one, key)
            .or(self.mark_of(other, key))
            .or(is_interrupted.then_some(LOST_MIGRATION.reason))
    }

    fn mark_of(&self, node: NodeId, key: Key) -> Option<&'static str> {
        self.histories.get(node.index())?.strays.get(&key).copied()
    }
}

// Marking the keys during a run.
impl StrayKeys {
    /// Notes a command that can take a slot away from a node, or end an import.
    pub(crate) fn note_command(&mut self, node: NodeId, command: &ClusterCommand) {
        use ClusterCommand::{AddSlots, DelSlots, Reset, SetSlot, Stable};

        if matches!(command, AddSlots(_) | DelSlots(_) | Reset(_) | SetSlot(..) | Stable(_)) {
            slot(&mut self.histories, node).has_claimed_all_keys = false;
        }
    }

    /// Notes the facts and messages of a step. Pass its files to [`Self::note_file`] afterward.
    pub(crate) fn look(&mut self, look: &Step<'_>) {
        if look.moment == Moment::Boot {
            self.note_start(look);
        }

        let history = slot(&mut self.histories, look.node);
        for (_, fact) in look.facts() {
            match fact {
                Fact::LinkUp { master, .. } => {
                    history.last_source = Some(*master);
                    history.sources.insert(*master);
                }
                Fact::Cluster(ClusterFact::KeysMigrated { .. }) => history.unmark_absent_keys(look),
                Fact::Cluster(ClusterFact::KeysDeleted { slots, .. }) => {
                    history.dropped.push(slots.clone());
                }
                _ => {}
            }
        }

        // A key that is sent is on both nodes until the target confirms it.
        for (key, _) in look.sent().flat_map(|(.., message)| message.restored()) {
            history.sent.insert(*key);
            history.strays.insert(*key, LEFTOVER.reason);
        }

        history.note_slots_of_master(look);
    }

    /// Marks the keys that a restart has brought back. The snapshot can be older than a removal by
    /// the node itself, or by any master from which it has copied data.
    fn note_start(&mut self, look: &Step<'_>) {
        let mut removers = slot(&mut self.histories, look.node).sources.clone();
        removers.insert(look.node);
        let removers: Vec<_> =
            removers.iter().filter_map(|id| self.histories.get(id.index())).collect();
        let returned: Vec<Key> = keys_in_memory(look)
            .filter(|key| removers.iter().any(|remover| remover.has_removed(*key)))
            .collect();

        let history = slot(&mut self.histories, look.node);
        history.last_source = None;
        history.has_claimed_all_keys =
            member(look.memory(look.node)).is_some_and(Member::is_master);

        history.unmark_absent_keys(look);
        for key in returned {
            history.strays.entry(key).or_insert(OLD_SNAPSHOT.reason);
        }
    }

    /// Marks the keys that the node of this step shouldn't have now that it has replaced its
    /// master. `file` is its first `nodes.conf` as a master.
    pub(crate) fn note_promotion(&mut self, replaced: NodeId, file: &NodesConf, look: &Step<'_>) {
        let former = slot(&mut self.histories, replaced).clone();
        let history = slot(&mut self.histories, look.node);
        let is_synchronized = history.last_source == Some(replaced);

        // A restart can still bring back the keys that are only on disk.
        let disk = look.durable(look.node);
        let snapshots = disk.rdb.iter().chain(&disk.append_only);
        let saved = snapshots.flat_map(|snapshot| snapshot.keyspace.iter()).map(|(key, _)| key);

        for key in keys_in_memory(look).chain(saved) {
            let is_foreign = file.map.owner(slot_of(key)) != Some(look.node);
            let had_slot = history.master_slots.iter().any(|slots| slots.contains(slot_of(key)));

            let limit = if is_foreign && !is_synchronized {
                PREVIOUS_SHARD.reason
            } else if !file.has_slots(look.node) {
                NO_SLOTS.reason
            } else if let Some(inherited) = former.strays.get(&key) {
                inherited
            } else if is_foreign && had_slot {
                NOT_DELETED.reason
            } else {
                continue;
            };
            history.strays.insert(key, limit);
        }

        // The keys of an import are replicated, but `CLUSTER SETSLOT` isn't.
        history.keys_without_import =
            keys_in_memory(look).filter(|key| former.has_imported(*key)).collect();
    }

    /// Notes the role and the imports in a `nodes.conf` that has reached the disk.
    pub(crate) fn note_file(&mut self, node: NodeId, file: &NodesConf) {
        self.interruptions.note(node, file);
        let history = slot(&mut self.histories, node);
        history.has_claimed_all_keys &= file.master(node).is_none();

        // A master that was replaced or wiped has no slots. Its imports stay on record, because its
        // replicas can still have their keys.
        if file.has_slots(node) {
            history.imports.retain(|slot| owns_or_imports(node, *slot, file));
        }
        history.imports.extend(file.open.keys().copied().filter(|slot| file.is_importing(*slot)));
        history.keys_without_import.retain(|key| !owns_or_imports(node, slot_of(*key), file));
    }
}

impl KeyHistory {
    /// Returns `true` if the node has migrated the key, or has deleted the keys of its slot.
    fn has_removed(&self, key: Key) -> bool {
        self.sent.contains(&key) || self.dropped.iter().any(|slots| slots.contains(slot_of(key)))
    }

    /// Returns `true` if the key has come from an import, by this node or by one that it replaced.
    fn has_imported(&self, key: Key) -> bool {
        self.imports.contains(&slot_of(key)) || self.keys_without_import.contains(&key)
    }

    /// Notes the slots that the master of a replica owns, because the replica can have their keys.
    fn note_slots_of_master(&mut self, look: &Step<'_>) {
        let Some(replica) = member(look.memory(look.node)) else { return };
        let Some(master) = replica.master().and_then(|id| member(look.memory(id))) else { return };
        if !master.is_master() || master.server.is_starting() {
            return;
        }

        // A replica with the whole stream has also deleted the keys of all slots that are lost.
        let slots = master.shard_slots();
        if replica.server.position() == master.server.position() {
            self.master_slots.retain(|earlier| earlier == slots);
        }
        if !self.master_slots.contains(slots) {
            self.master_slots.push(slots.clone());
        }
    }

    /// Removes the marks of keys that are gone, so that they don't excuse a later bug. Marks from a
    /// promotion stay, because those keys can be in a snapshot and return with a restart.
    fn unmark_absent_keys(&mut self, look: &Step<'_>) {
        let Some(node) = member(look.memory(look.node)) else { return };
        let from_promotion = [PREVIOUS_SHARD.reason, NO_SLOTS.reason, NOT_DELETED.reason];

        self.strays.retain(|key, limit| {
            from_promotion.contains(limit) || node.server.keyspace().get(*key).is_some()
        });
    }
}

fn owns_or_imports(node: NodeId, slot: u16, file: &NodesConf) -> bool {
    file.is_importing(slot) || file.map.owner(slot) == Some(node)
}
