//! Checks which masters have a key, during a migration and at the end of a run.
//!
//! `CLUSTER DELSLOTS` is meant to leave its keys at a node, so `keys-at-owner` accepts those, also
//! at a replica that replaces the node. That lasts until their holder owns the slot or restarts as
//! a master. `known_limits/stray_keys.rs` recognizes the keys that Redis leaves behind by accident.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{
    Delivery, End, EventId, Instant, Invariant, InvariantInfo, Key, Moment, NodeId, Reads,
    Violation,
};

use super::Findings;
use super::deletions::Deletions;
use crate::kit::safety;
use crate::redis::admin::Admin;
use crate::redis::cluster::evidence::{Step, files, keys_in_memory, member, subcommand};
use crate::redis::cluster::known_limits::stray_keys::StrayKeys;
use crate::redis::cluster::node::Member;
use crate::redis::invariants::slot;
use crate::redis::message::{COMMANDS, Message};
use crate::redis::state::Command;
use crate::redis::state::cluster::{Migration, NodesConf, slot_of};
use crate::redis::{RedisConfig, RedisNode};

#[derive(Debug, Default)]
pub(super) struct KeysAtOwner {
    /// By node.
    holders: Vec<Holder>,
    /// The `CLUSTER DELSLOTS` commands that each node has received since it started as a master.
    deletions: Deletions,
    stray_keys: StrayKeys,
    last_late_write: Option<LateWrite>,
    exercised: u64,
}

#[derive(Clone, Debug, Default)]
struct Holder {
    /// The master that the node's `nodes.conf` names, while it is a replica.
    master: Option<NodeId>,
    /// The keys that `CLUSTER DELSLOTS` has left here, or at the master that the node has replaced.
    left_behind: BTreeSet<Key>,
}

/// A write that has reached the source of a migration, which doesn't have its key (any longer).
#[derive(Clone, Copy, Debug)]
struct LateWrite {
    event: EventId,
    key: Key,
    /// The target of the migration.
    target: NodeId,
}

impl KeysAtOwner {
    pub(super) const INFO: InvariantInfo = safety(
        "keys-at-owner",
        "each key is at one master",
        "the source of a migration does not write a key that has moved; at the end, each key is \
         either at the owner of its slot or at the master that imports it",
    );

    /// Notes a `nodes.conf` that the node of this step has saved.
    fn note_file(&mut self, file: &NodesConf, look: &Step<'_>) {
        let master = file.master(look.node);
        let old_master = std::mem::replace(&mut slot(&mut self.holders, look.node).master, master);
        if let (Some(replaced), None) = (old_master, master) {
            self.stray_keys.note_promotion(replaced, file, look);
            let inherited = slot(&mut self.holders, replaced).left_behind.clone();
            slot(&mut self.holders, look.node).left_behind.extend(inherited);
        }
        self.stray_keys.note_file(look.node, file);

        // `clusterDelSlot` deletes no keys, and neither does a later claim of another master.
        let left_behind = &mut slot(&mut self.holders, look.node).left_behind;
        left_behind.retain(|key| file.map.owner(slot_of(*key)) != Some(look.node));
        if self.deletions.has_any(look.node) {
            let unassigned = keys_in_memory(look)
                .filter(|key| self.deletions.is_unassigned(look.node, slot_of(*key), file));
            left_behind.extend(unassigned);
        }
    }

    /// Checks that the source of a migration hasn't just created a key that the target has, too.
    /// The end of the run may not show this, because the next `MIGRATE` replaces the target's copy.
    fn check_late_write(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        let Some(LateWrite { event, key, target }) = self.last_late_write.take() else {
            return Ok(());
        };
        let has_replied = look.sent().any(|(.., message)| matches!(message, Message::Reply { .. }));
        if event != look.event || !has_replied {
            return Ok(());
        }
        self.exercised += 1;

        let sides = [look.node, target];
        let have_both = sides.iter().all(|id| {
            member(look.memory(*id)).is_some_and(|node| node.server.keyspace().get(key).is_some())
        });
        if !have_both {
            return Ok(());
        }

        let [source, target] = sides.map(|id| look.node_list().name(id));
        Err(Violation::new(format!("both {target} and {source} have `{key}`"), [event]))
    }

    /// Returns the violation for a key whose slot a master neither owns nor imports, unless
    /// `CLUSTER DELSLOTS` has left the key there.
    fn foreign_key(
        &self,
        id: NodeId,
        key: Key,
        table: &NodesConf,
        end: &End<'_, RedisNode>,
    ) -> Option<Violation> {
        // The table in memory counts as well, because the run can end before it is on disk.
        let slot = slot_of(key);
        let holder = self.holders.get(id.index());
        if holder.is_some_and(|holder| holder.left_behind.contains(&key))
            || self.deletions.is_unassigned(id, slot, table)
        {
            return None;
        }

        let name = end.node_list().name(id);
        let why = format!("{name} has `{key}`, but neither owns nor imports slot {slot}");
        let exemption = self.stray_keys.limit_of_foreign_key(id, key);
        Some(Violation { exemption, ..Violation::new(why, []) })
    }
}

impl Invariant<RedisNode> for KeysAtOwner {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::MESSAGES).and(Reads::DISKS).and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RedisConfig) -> Reads {
        Reads::messages(COMMANDS)
    }

    fn commanded(&mut self, _: Instant, node: NodeId, admin: &Admin) {
        self.deletions.commanded(node, admin);
        if let Some(command) = subcommand(admin) {
            self.stray_keys.note_command(node, command);
        }
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let Message::Command { command, .. } = delivery.message else { return };
        if let Command::Cluster(command) = command {
            self.stray_keys.note_command(delivery.to, command);
        }

        if let Some(key) = command.key()
            && command.is_write()
            && let Some(node) = member(delivery.memory(delivery.to))
            && let Some(&Migration::Migrating(target)) = node.conf().open.get(&slot_of(key))
            && node.server.keyspace().get(key).is_none()
        {
            self.last_late_write = Some(LateWrite { event: delivery.event, key, target });
        }
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        // A master that starts takes or imports the slots of all its keys.
        let is_boot = look.moment == Moment::Boot;
        if is_boot && member(look.memory(look.node)).is_some_and(Member::is_master) {
            self.deletions.forget(look.node);
            slot(&mut self.holders, look.node).left_behind.clear();
        }

        self.stray_keys.look(look);
        for file in files(look) {
            self.note_file(file, look);
        }
        self.deletions.look(look);

        self.check_late_write(look)
    }

    fn at_end(&mut self, end: &End<'_, RedisNode>) -> Result<(), Violation> {
        // Two copies only conflict if their masters name the same owner. Otherwise, one of them
        // has been replaced, and will drop its copy when it learns that.
        let mut holder_by_key_and_owner = BTreeMap::new();
        let mut findings = Findings::default();

        for (id, master) in idle_masters(end) {
            let table = master.conf();
            for (key, _) in master.server.keyspace().iter() {
                self.exercised += 1;
                let owner = table.map.owner(slot_of(key));

                if owner != Some(id) && !table.is_importing(slot_of(key)) {
                    findings.extend(self.foreign_key(id, key, table, end));
                } else if let Some(other) = holder_by_key_and_owner.insert((key, owner), id) {
                    let [first, second] = [other, id].map(|id| end.node_list().name(id));
                    let why = format!("both {first} and {second} have `{key}`");
                    let exemption = self.stray_keys.limit_of_duplicate(key, [id, other], owner);
                    findings.extend([Violation { exemption, ..Violation::new(why, []) }]);
                }
            }
        }
        findings.result()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// Returns the masters whose keys can be judged. During `MIGRATE`, the keys are on both nodes, and
/// a master that is starting only imports their slots after it has loaded them.
fn idle_masters<'a>(end: &End<'a, RedisNode>) -> impl Iterator<Item = (NodeId, &'a Member)> {
    let members = end.node_list().ids().filter_map(|id| Some((id, member(end.memory(id))?)));
    members.filter(|(_, node)| {
        node.is_master() && !node.is_migrating_keys() && !node.server.is_starting()
    })
}
