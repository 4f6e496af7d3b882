//! The keys that a master deletes when it loses their slot.

use std::collections::BTreeSet;

use sim_engine::{
    Delivery, Instant, Invariant, InvariantInfo, Key, Moment, NodeId, VecMap, Violation,
};

use super::violation;
use crate::kit::safety;
use crate::redis::RedisNode;
use crate::redis::admin::Admin;
use crate::redis::cluster::Member;
use crate::redis::cluster::evidence::{Step, files, member, packet, subcommand};
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::cluster::known_limits::imports::Imports;
use crate::redis::cluster::known_limits::interruptions::Interruptions;
use crate::redis::cluster::known_limits::reused_votes::ReusedVotes;
use crate::redis::cluster::known_limits::{
    FORGOTTEN_IMPORT, LOST_MIGRATION, OLD_SNAPSHOT, REVERTED, VOTES_KEPT,
};
use crate::redis::facts::Fact;
use crate::redis::invariants::slot;
use crate::redis::message::Message;
use crate::redis::roles::RedisRole;
use crate::redis::state::cluster::{ClusterCommand, NodesConf, Slots, slot_of};
use crate::redis::state::{Command, Item, Keyspace};

/// Compares the keys of a master before and after it has received a claim to its slots. It may
/// delete the copies of keys that the target of a migration has stored. Slots that only change
/// their owner by a failover are not judged.
#[derive(Debug, Default)]
pub(super) struct ReshardingKeepsKeys {
    /// The keys that each source has moved.
    moved: VecMap<(NodeId, Key), Moved>,
    /// The slots whose migration has begun.
    migrated: BTreeSet<u16>,
    /// The nodes that have ended the import of a slot.
    imported: BTreeSet<(NodeId, u16)>,
    /// The slots in which the last `CLUSTER GETKEYSINSLOT` has found no key.
    emptied: BTreeSet<u16>,
    /// The slot whose keys an administrator has just asked each node for.
    listings: VecMap<NodeId, u16>,
    successors: Vec<Successor>,
    inheritances: Vec<Inheritance>,
    interruptions: Interruptions,
    imports: Imports,
    reused_votes: ReusedVotes,
    /// The message of this step.
    arrival: Option<Arrival>,
    exercised: u64,
}

#[derive(Clone, Copy, Debug)]
struct Moved {
    /// What the target has stored.
    item: Item,
    /// The copy with which the source has restarted since.
    old_copy: Option<Item>,
}

/// What the disk of a node shows about its last promotion.
#[derive(Clone, Debug, Default)]
struct Successor {
    /// Its master, while it is a replica.
    master: Option<NodeId>,
    /// The master that it has replaced, and the slots that it has owned since.
    replaced: Option<(NodeId, Slots)>,
}

impl Successor {
    /// The master that a master has replaced, even if its promotion isn't on the disk yet.
    fn predecessor(&self) -> Option<NodeId> {
        self.master.or_else(|| self.replaced.as_ref().map(|(master, _)| *master))
    }

    fn note(&mut self, node: NodeId, file: &NodesConf) {
        let before = std::mem::replace(&mut self.master, file.master(node));
        if let (Some(before), None) = (before, self.master) {
            self.replaced = Some((before, file.map.slots(node)));
        } else if let Some((_, slots)) = &mut self.replaced {
            *slots = slots.within(&file.map.slots(node));
        }
    }
}

/// What the memory of a node shows about its last promotion, before that has reached the disk.
#[derive(Clone, Debug, Default)]
struct Inheritance {
    is_replica: bool,
    /// The keys that it had before its first message as a master.
    keys: Keyspace,
}

impl Inheritance {
    fn note(&mut self, node: &Member) {
        let is_master = node.is_master();
        if self.is_replica && is_master {
            self.keys = node.server.keyspace().clone();
        }
        self.is_replica = !is_master;
    }
}

#[derive(Debug)]
enum Arrival {
    /// Keys of a source.
    Keys { source: NodeId, items: Vec<(Key, Item)> },
    /// A claim of another master, and the keys of the receiver in its slots.
    Claim { owner: NodeId, items: Vec<(Key, Item)> },
}

impl ReshardingKeepsKeys {
    pub(super) const INFO: InvariantInfo = safety(
        "resharding-keeps-keys",
        "resharding loses no key",
        "a migrated slot changes its owner only after all of its keys have moved",
    );

    /// True if `target` has imported a slot that `owner` has only inherited in a failover.
    fn is_reverted(&self, target: NodeId, owner: NodeId, slot: u16) -> bool {
        let replaced = self.successors.get(owner.index()).and_then(|it| it.replaced.as_ref());
        self.imported.contains(&(target, slot))
            && !self.imported.contains(&(owner, slot))
            && replaced.is_some_and(|(source, slots)| {
                slots.contains(slot) && !self.imported.contains(&(*source, slot))
            })
    }

    /// True if `owner` has inherited a slot from `master`, in one failover or in several.
    fn has_taken_over(&self, owner: NodeId, master: NodeId, slot: u16) -> bool {
        let replaced = |node: NodeId| self.successors.get(node.index())?.replaced.as_ref();
        let first = replaced(owner).filter(|(_, slots)| slots.contains(slot));
        let line = std::iter::successors(first, |(predecessor, _)| replaced(*predecessor));

        // Two nodes can have replaced each other.
        line.take(self.successors.len()).any(|(predecessor, _)| *predecessor == master)
    }

    /// Notes whether the receiver of a `CLUSTER GETKEYSINSLOT` has keys in that slot.
    fn note_listing(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if let Message::Command { command: Command::Cluster(command), .. } = delivery.message
            && let ClusterCommand::GetKeys(slot, _) = **command
            && let Some(node) = member(delivery.memory(delivery.to))
        {
            self.note_keys(slot, node.server.keyspace());
        }
    }

    fn note_keys(&mut self, slot: u16, keys: &Keyspace) {
        if keys.iter().any(|(key, _)| slot_of(key) == slot) {
            self.emptied.remove(&slot);
        } else {
            self.emptied.insert(slot);
        }
    }

    /// A master that does not know of its successor yet still moves the keys that both have.
    fn move_of(&self, node: NodeId, key: Key) -> Option<&Moved> {
        self.moved.get(&(node, key)).or_else(|| {
            let predecessor = self.successors.get(node.index())?.predecessor()?;
            self.moved.get(&(predecessor, key))
        })
    }

    /// True if `node` got this item from its former master, which has moved the key since. A
    /// replica that lags behind has an earlier value than the one that was moved.
    fn is_outdated(&self, node: NodeId, key: Key, item: &Item) -> bool {
        self.inheritances.get(node.index()).is_some_and(|it| it.keys.get(key) == Some(item))
            && !self.moved.contains_key(&(node, key))
            && self.emptied.contains(&slot_of(key))
    }

    /// Checks the `items` that the node of this step had before `owner` claimed their slots, given
    /// the `keys` that it has now.
    fn check(
        &mut self,
        owner: NodeId,
        items: &[(Key, Item)],
        keys: &Keyspace,
        look: &Step<'_>,
    ) -> Result<(), Violation> {
        // The slots of the lost keys, by the known limit that explains their loss.
        let mut lost: VecMap<Option<&'static str>, Vec<u16>> = VecMap::new();
        for (key, item) in items.iter().filter(|(key, _)| keys.get(*key).is_none()) {
            self.exercised += 1;
            let limit = match self.move_of(look.node, *key) {
                Some(moved) if moved.item == *item || moved.old_copy == Some(*item) => continue,
                Some(Moved { old_copy: Some(_), .. }) => Some(OLD_SNAPSHOT.reason),
                Some(_) if self.is_outdated(look.node, *key, item) => continue,
                _ => self.limit_of_unmoved_key(slot_of(*key), owner, look),
            };
            lost.entry(limit).or_default().push(slot_of(*key));
        }

        // Only one cause is reported. A bug comes first, and then the limits in this order.
        let order = [REVERTED, OLD_SNAPSHOT, LOST_MIGRATION, FORGOTTEN_IMPORT, VOTES_KEPT];
        let first = lost.into_iter().min_by_key(|(exemption, _)| {
            exemption.map(|reason| order.iter().position(|limit| limit.reason == reason))
        });
        match first {
            Some((exemption, slots)) => Err(Violation { exemption, ..loss(slots, look) }),
            None => Ok(()),
        }
    }

    /// Returns the known limit by which the node of this step loses a slot to `owner` with a key
    /// that it never moved.
    fn limit_of_unmoved_key(
        &self,
        slot: u16,
        owner: NodeId,
        look: &Step<'_>,
    ) -> Option<&'static str> {
        if self.is_reverted(look.node, owner, slot) {
            return Some(REVERTED.reason);
        }
        // A failover is no excuse for a tool that assigns the slot before its source is empty.
        if !self.emptied.contains(&slot) {
            return None;
        }

        // A replica of the target that wins with old votes falls back to their epoch, so the
        // source's claim beats it.
        let is_old_winner = member(look.memory(look.node))
            .is_some_and(|node| self.reused_votes.is_old_winner(look.node, node));

        if self.interruptions.contains(slot, look.node, owner) {
            Some(LOST_MIGRATION.reason)
        } else if self.imports.has_forgotten(look.node, slot) {
            Some(FORGOTTEN_IMPORT.reason)
        } else if is_old_winner && self.interruptions.has_replaced_target(slot, look.node) {
            Some(VOTES_KEPT.reason)
        } else {
            None
        }
    }
}

/// The violation for lost keys, given the slot of each.
fn loss(mut slots: Vec<u16>, look: &Step<'_>) -> Violation {
    let keys = slots.len();
    slots.sort_unstable();
    slots.dedup();
    let slots: Slots = slots.into_iter().map(|slot| slot..slot + 1).collect();
    let is_deletion = |fact: &Fact| matches!(fact, Fact::Cluster(ClusterFact::KeysDeleted { .. }));
    let event = look.facts().find(|(_, fact)| is_deletion(fact)).map_or(look.event, |(id, _)| id);
    violation(look, event, &format!("loses slots {slots} and deletes their keys: {keys}"))
}

impl Invariant<RedisNode> for ReshardingKeepsKeys {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Server(_))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.reused_votes.delivered(delivery);
        let receiver = member(delivery.memory(delivery.to));
        if let Some(node) = receiver {
            slot(&mut self.inheritances, delivery.to).note(node);
        }

        let claim = match (delivery.message, packet(delivery.message)) {
            (Message::Update(claim), _) => claim,
            (_, Some(packet)) if packet.header.is_master => &packet.header.claim,
            (message, _) => {
                self.note_listing(delivery);
                let items = message.restored().to_vec();
                self.migrated.extend(items.iter().map(|(key, _)| slot_of(*key)));
                let source = delivery.from;
                self.arrival = (!items.is_empty()).then_some(Arrival::Keys { source, items });
                return;
            }
        };
        let Some(node) = receiver else { return };
        let keys = node.server.keyspace();
        if !keys.is_empty()
            && !node.conf().map.all_owners(&claim.slots, |owner| owner != Some(delivery.to))
        {
            // Either side can have opened the slot, also if no key has moved.
            let target = member(delivery.memory(claim.owner));
            // A restart opens the slots of keys that belong to others, which is no migration.
            let is_own = |slot: &&u16| node.conf().map.owner(**slot) == Some(delivery.to);
            for side in target.into_iter().chain([node]) {
                self.migrated.extend(side.conf().open.keys().filter(is_own));
            }
            // A replaced master deletes keys if it learns of the failover in parts.
            let is_judged = |slot: u16| {
                claim.slots.contains(slot)
                    && self.migrated.contains(&slot)
                    && !self.has_taken_over(claim.owner, delivery.to, slot)
            };
            let claimed = keys.iter().filter(|(key, _)| is_judged(slot_of(*key)));
            let items = claimed.map(|(key, item)| (key, *item)).collect();
            self.arrival = Some(Arrival::Claim { owner: claim.owner, items });
        }
    }

    fn commanded(&mut self, _: Instant, node: NodeId, command: &Admin) {
        if let Some(ClusterCommand::GetKeys(slot, _)) = subcommand(command) {
            self.listings.insert(node, *slot);
        }
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        if let Some(slot) = self.listings.remove(&look.node)
            && let Some(node) = member(look.memory(look.node))
        {
            self.note_keys(slot, node.server.keyspace());
        }

        for file in files(look) {
            self.interruptions.note(look.node, file);
            self.imports.note(look.node, file);
            self.reused_votes.note_file(look.node, file);
            slot(&mut self.successors, look.node).note(look.node, file);
        }
        for (_, fact) in look.facts() {
            self.reused_votes.note_fact(look.node, fact);
            if let Fact::Cluster(ClusterFact::ImportClosed { slot, .. }) = fact {
                let slot = u16::try_from(*slot).ok();
                // The slot is back, so the node's earlier moves say nothing about its keys now.
                self.moved
                    .retain(|(source, key), _| (*source, Some(slot_of(*key))) != (look.node, slot));
                self.migrated.extend(slot);
                self.imported.extend(slot.map(|slot| (look.node, slot)));
                self.exercised += 1;
            }
        }

        let arrival = self.arrival.take();
        if arrival.is_none() && look.moment != Moment::Boot {
            return Ok(());
        }
        let Some(node) = member(look.memory(look.node)) else { return Ok(()) };
        let keys = node.server.keyspace();
        match arrival {
            None => {
                let own = self.moved.iter_mut().filter(|((source, _), _)| *source == look.node);
                own.for_each(|((_, key), moved)| moved.old_copy = keys.get(*key).copied());
            }
            Some(Arrival::Keys { source, items }) => {
                for (key, item) in
                    items.into_iter().filter(|(key, item)| keys.get(*key) == Some(item))
                {
                    self.moved.insert((source, key), Moved { item, old_copy: None });
                }
            }
            Some(Arrival::Claim { owner, items }) => {
                return self.check(owner, &items, keys, look);
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
