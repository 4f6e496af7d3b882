//! Keys and clients while slots move.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{End, EventId, Invariant, InvariantInfo, Key, Moment, NodeId, Reads, Violation};

use super::{Step, member, violation};
use crate::kit::{Checked, FactInvariant, safety};
use crate::redis::cluster::facts::{ClusterFact, REDIRECTS};
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::state::Command;
use crate::redis::state::cluster::{ClusterCommand, slot_of};
use crate::redis::{Connections, RedisConfig, RedisNode};
use crate::vec_map::VecMap;

#[derive(Debug, Default)]
pub(super) struct KeysAtOwner {
    /// The nodes that have not synchronized since they started or changed their master.
    unsynchronized: BTreeSet<NodeId>,
    /// The keys that such a node had at its promotion. They can be those of its previous shard: a
    /// defect of Redis 7.0 (valkey-io/valkey#885).
    inherited: BTreeSet<Key>,
    /// The keys that each node has sent with `MIGRATE`, and whether it may still have a copy: after
    /// a timeout (see the documentation of `MIGRATE`), or from its snapshot after a restart.
    sent: VecMap<NodeId, BTreeMap<Key, bool>>,
    exercised: u64,
}

impl KeysAtOwner {
    pub(super) const INFO: InvariantInfo = safety(
        "keys-at-owner",
        "each key is at one master",
        "at the end, each key is either at the owner of its slot or at the master that imports it",
    );

    fn on_fact(&mut self, fact: &Fact, look: &Step<'_>) {
        let Some(node) = member(look.memory(look.node)) else { return };
        let keyspace = node.server.keyspace();
        match fact {
            Fact::LinkUp { .. } => _ = self.unsynchronized.remove(&look.node),
            Fact::Cluster(
                ClusterFact::ReplicaMigration { .. } | ClusterFact::BecameReplicaOf { .. },
            ) => _ = self.unsynchronized.insert(look.node),
            Fact::Cluster(
                ClusterFact::ElectionWon { slots, .. } | ClusterFact::Takeover { slots, .. },
            ) if self.unsynchronized.contains(&look.node) => {
                let keys = keyspace.iter().map(|(key, _)| key);
                self.inherited.extend(keys.filter(|key| !slots.contains(slot_of(*key))));
            }
            Fact::Cluster(ClusterFact::KeysMigrated { .. }) => {
                for (key, may_remain) in self.sent.entry(look.node).or_default() {
                    *may_remain &= keyspace.get(*key).is_some();
                }
            }
            _ => {}
        }
    }

    fn is_explained(&self, node: NodeId, key: Key) -> bool {
        self.inherited.contains(&key)
            || self.sent.get(&node).is_some_and(|keys| keys.get(&key) == Some(&true))
    }
}

impl Invariant<RedisNode> for KeysAtOwner {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::MESSAGES).and(Reads::INCARNATIONS)
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        if matches!(look.moment, Moment::Boot) {
            self.unsynchronized.insert(look.node);
            for may_remain in self.sent.entry(look.node).or_default().values_mut() {
                *may_remain = true;
            }
        }
        for (_, fact) in look.facts() {
            self.on_fact(fact, look);
        }
        for (.., message) in look.sent() {
            if let Message::Command { command: Command::Cluster(command), .. } = message
                && let ClusterCommand::Restore(items, _) = &**command
            {
                let keys = items.iter().map(|(key, _)| (*key, true));
                self.sent.entry(look.node).or_default().extend(keys);
            }
        }
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, RedisNode>) -> Result<(), Violation> {
        // A replaced master that has not learned it yet names another owner: its copy is no fault.
        let mut holders = BTreeMap::new();
        for (id, node_spec) in end.node_list().iter() {
            let node =
                member(end.memory(id)).filter(|it| it.is_master() && !it.is_migrating_keys());
            let (Some(node), name) = (node, &node_spec.name) else { continue };
            for (key, _) in node.server.keyspace().iter() {
                if self.is_explained(id, key) {
                    continue;
                }
                self.exercised += 1;
                let slot = slot_of(key);
                let owner = node.conf().map.owner(slot);
                let why = if owner != Some(id) && !node.conf().is_importing(slot) {
                    format!("{name} has `{key}`, but neither owns nor imports slot {slot}")
                } else if let Some(other) = holders.insert((key, owner), name) {
                    format!("both {other} and {name} have `{key}`")
                } else {
                    continue;
                };
                return Err(Violation::new(why, []));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

#[derive(Debug, Default)]
pub(super) struct ReshardingKeepsKeys;

impl FactInvariant<RedisNode> for ReshardingKeepsKeys {
    const INFO: InvariantInfo = safety(
        "resharding-keeps-keys",
        "resharding loses no key",
        "a migrated slot changes its owner only after all of its keys have moved",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Step<'_>) -> Checked {
        let Fact::Cluster(ClusterFact::KeysDeleted { slots, keys, .. }) = fact else {
            return Ok(matches!(fact, Fact::Cluster(ClusterFact::ImportClosed { .. })));
        };
        violation(look, event, &format!("loses slots {slots} and deletes their keys: {keys}"))
    }
}

/// Also counts the redirects of all clients.
#[derive(Debug, Default)]
pub(super) struct AskKeepsMap {
    moved: u64,
    asked: u64,
}

impl AskKeepsMap {
    pub(super) const INFO: InvariantInfo = safety(
        "ask-keeps-slot-map",
        "ASK does not change the slot map",
        "a client does not change its slot map because of ASK",
    );
}

impl Invariant<RedisNode> for AskKeepsMap {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::facts(REDIRECTS)
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        let Some(RedisNode::Client(client)) = look.memory(look.node) else { return Ok(()) };
        let Connections::Cluster(client) = client.router() else { return Ok(()) };
        for (event, fact) in look.facts() {
            self.moved += u64::from(matches!(fact, Fact::Cluster(ClusterFact::Moved { .. })));
            let Fact::Cluster(ClusterFact::Ask { slot, to, is_new, .. }) = fact else { continue };
            self.asked += 1;
            if *is_new && u16::try_from(*slot).is_ok_and(|it| client.map.owner(it) == Some(*to)) {
                return violation(
                    look,
                    event,
                    &format!("changes the owner of slot {slot} after ASK"),
                );
            }
        }
        Ok(())
    }

    fn measured(&self) -> Option<(&'static str, u64)> {
        Some(("redirects", self.moved + self.asked))
    }

    fn exercised(&self) -> u64 {
        self.asked
    }
}
