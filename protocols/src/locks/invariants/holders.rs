//! Which clients hold the lock, and which ones change it.

use std::collections::BTreeSet;

use sim_engine::{EventId, InvariantInfo, NodeId, Violation};

use super::Look;
use super::queue::Queue;
use crate::kit::{Checked, FactInvariant, safety};
use crate::locks::LockNode;
use crate::locks::facts::Fact;
use crate::vec_map::VecMap;
use crate::zab::{self, Change, Session};

const LATE_EXPIRY: &str = "the leader expires a session before its client notices a disconnection \
                           (ZooKeeper, Programmer's Guide, Sessions)";

#[derive(Debug, Default)]
pub(super) struct MutualExclusion {
    last: Option<(NodeId, EventId)>,
    expired: BTreeSet<Session>,
}

impl MutualExclusion {
    /// Returns true if a client considers itself connected with a session that has expired.
    fn has_missed_expiry(&self, node: Option<&LockNode>) -> bool {
        let Some(LockNode::Client(client)) = node else { return false };
        client.session().is_some_and(|session| self.expired.contains(&session))
    }
}

impl FactInvariant<LockNode> for MutualExclusion {
    const INFO: InvariantInfo = safety(
        "mutual-exclusion",
        "at most one client holds the lock",
        "no two clients believe at the same time that they hold the lock, even if one is paused",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_>) -> Checked {
        if let Fact::Zookeeper(zab::Fact::SessionExpired { client, session }) = *fact {
            self.expired.insert(Session { client, number: session });
        }
        let Fact::LockAcquired { .. } = fact else { return Ok(false) };
        let earlier = self.last.replace((look.node, event));
        let Some((other, acquired)) = earlier.filter(|(id, _)| *id != look.node) else {
            return Ok(false);
        };
        if matches!(look.memory(other), Some(LockNode::Client(client)) if client.holds()) {
            let [new, old] = [look.node, other].map(|id| look.node_list().name(id));
            let why = format!("{new} acquires the lock while {old} holds it");
            let is_late =
                [look.node, other].iter().any(|id| self.has_missed_expiry(look.memory(*id)));
            return Err(Violation::new(why, [acquired, event]).exempt_if(is_late, LATE_EXPIRY));
        }
        Ok(true)
    }
}

#[derive(Debug, Default)]
pub(super) struct OwnerRelease {
    /// For each server, the client that created its key or row.
    stored: VecMap<NodeId, (NodeId, EventId)>,
    queue: Queue,
}

impl OwnerRelease {
    /// The client that requested the deletion of a znode which is proposed in this step, and the
    /// owner of that znode.
    fn proposed_deletion(&self, fact: &Fact, look: &Look<'_>) -> Option<(NodeId, NodeId)> {
        let Fact::Zookeeper(zab::Fact::Proposed { zxid, change: Change::Delete { path } }) = fact
        else {
            return None;
        };
        let LockNode::Server(server) = look.memory(look.node)? else { return None };
        Some((server.zookeeper()?.client_of(*zxid)?, *self.queue.owners.get(path)?))
    }
}

impl FactInvariant<LockNode> for OwnerRelease {
    const INFO: InvariantInfo = safety(
        "owner-release",
        "only the owner changes a lock",
        "only the client that created a key, a row or a znode deletes or extends it",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_>) -> Checked {
        self.queue.update(fact, look);
        let (by, (owner, stored)) = match (fact, self.stored.get(&look.node)) {
            (Fact::LockStored { owner }, _) => {
                self.stored.insert(look.node, (*owner, event));
                return Ok(false);
            }
            (Fact::LockDeleted { by, .. } | Fact::LockExtended { by, .. }, Some(it)) => (*by, *it),
            _ => match self.proposed_deletion(fact, look) {
                Some((by, owner)) => (by, (owner, event)),
                None => return Ok(false),
            },
        };
        if by == owner {
            return Ok(true);
        }
        let verb = if matches!(fact, Fact::LockExtended { .. }) { "extends" } else { "deletes" };
        let [by, owner] = [by, owner].map(|id| look.node_list().name(id));
        Err(Violation::new(format!("{by} {verb} the lock of {owner}"), [stored, event]))
    }
}
