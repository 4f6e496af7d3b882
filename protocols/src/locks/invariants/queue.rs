//! The queue of znodes in ZooKeeper.

use std::collections::BTreeMap;

use sim_engine::{EventId, InvariantInfo, NodeId, Violation};

use super::Look;
use crate::kit::{Checked, FactInvariant, safety};
use crate::locks::LockNode;
use crate::locks::facts::Fact;
use crate::locks::message::znode;
use crate::zab::{self, Path, Zxid};

/// The znodes after the latest transaction that any server has applied.
#[derive(Debug, Default)]
pub(super) struct Queue {
    zxid: Zxid,
    pub(super) owners: BTreeMap<Path, NodeId>,
}

impl Queue {
    pub(super) fn update(&mut self, fact: &Fact, look: &Look<'_>) {
        if let Fact::Zookeeper(zab::Fact::Applied { zxid, .. } | zab::Fact::Serving { zxid, .. }) =
            fact
            && *zxid > self.zxid
            && let Some(LockNode::Server(server)) = look.memory(look.node)
        {
            *self = Self { zxid: *zxid, owners: server.queue().collect() };
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct QueueOrder(Queue);

impl FactInvariant<LockNode> for QueueOrder {
    const INFO: InvariantInfo = safety(
        "queue-order",
        "clients acquire in znode order",
        "a client acquires a ZooKeeper lock only after all znodes before its own are deleted",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_>) -> Checked {
        self.0.update(fact, look);
        let Fact::LockAcquired { .. } = fact else { return Ok(false) };
        let is_queued = self.0.owners.values().any(|owner| *owner == look.node);
        match self.0.owners.first_key_value() {
            Some((path, first)) if is_queued && *first != look.node => {
                let [node, first] = [look.node, *first].map(|id| look.node_list().name(id));
                let why = format!("{node} passes znode {} of {first}", znode(path));
                Err(Violation::new(why, [event]))
            }
            _ => Ok(is_queued),
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct NoHerdEffect {
    notified: BTreeMap<Path, (NodeId, EventId)>,
}

impl FactInvariant<LockNode> for NoHerdEffect {
    const INFO: InvariantInfo = safety(
        "no-herd-effect",
        "a release notifies one client",
        "the deletion of a znode notifies at most one waiting client",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_>) -> Checked {
        let Fact::Zookeeper(zab::Fact::WatchTriggered { key, .. }) = fact else { return Ok(false) };
        match self.notified.insert(*key, (look.node, event)) {
            Some((other, earlier)) if other != look.node => {
                let [one, two] = [other, look.node].map(|id| look.node_list().name(id));
                let why = format!("the deletion of znode {} notifies {one} and {two}", znode(key));
                Err(Violation::new(why, [earlier, event]))
            }
            _ => Ok(true),
        }
    }
}
