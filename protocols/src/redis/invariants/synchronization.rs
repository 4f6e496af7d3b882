//! The decision between a partial and a full synchronization.

use sim_engine::{EventId, InvariantInfo, InvariantKind, Look, NodeId, Reads, VecMap, Violation};

use super::emitter;
use crate::kit::{Checked, FactInvariant};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::facts::{Fact, HISTORY, SYNC};
use crate::redis::state::{Position, ReplicationId};

/// A replica whose missing bytes are in the backlog gets these, and no snapshot.
#[derive(Debug, Default)]
pub struct NoNeedlessFullSync {
    /// The last change of the replication ID of each server.
    earlier: VecMap<NodeId, IdChange>,
}

#[derive(Clone, Copy, Debug)]
struct IdChange {
    before: Position,
    after: ReplicationId,
}

impl FactInvariant<RedisNode> for NoNeedlessFullSync {
    const INFO: InvariantInfo = InvariantInfo {
        name: "no-needless-full-sync",
        kind: InvariantKind::Safety,
        statement: "a replica gets a snapshot only if its history differs or the backlog is too \
                    short",
        short: "no needless full synchronization",
    };

    fn reads(_: &RedisConfig) -> Reads {
        Reads::facts(HISTORY.and(SYNC))
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        match fact {
            Fact::IdChange { replid, replid2: Some(_), before, .. } => {
                self.earlier.insert(look.node, IdChange { before: *before, after: *replid });
                Ok(false)
            }
            Fact::IdChange { .. } | Fact::BacklogCreated { .. } | Fact::RdbLoaded { .. } => {
                self.earlier.remove(&look.node);
                Ok(false)
            }
            Fact::FullResync { to, asked: Some(id), offset: Some(next), .. } => {
                let Some(server) = emitter(look, event) else { return Ok(false) };
                let current = server.position().id;
                // A restart without a snapshot begins a history that shares nothing.
                let change = self.earlier.get(&look.node).filter(|change| change.after == current);
                let is_earlier = |change: &IdChange| {
                    change.before.id == *id && *next <= change.before.offset + 1
                };
                let is_shared = *id == current || change.is_some_and(is_earlier);
                let is_kept = server.backlog().is_some_and(|backlog| backlog.reaches(*next));
                if is_shared && is_kept {
                    let name = look.node_list().name(*to);
                    let why = format!("{name} gets a snapshot, although the backlog has the rest");
                    return Err(Violation::new(why, [event]));
                }
                Ok(true)
            }
            _ => Ok(false),
        }
    }
}

/// A replica without its master synchronizes no other replica: it may be about to load other data.
#[derive(Debug, Default)]
pub struct NoSyncWithoutMaster;

impl FactInvariant<RedisNode> for NoSyncWithoutMaster {
    const INFO: InvariantInfo = InvariantInfo {
        name: "no-sync-without-master",
        kind: InvariantKind::Safety,
        statement: "a replica synchronizes others only while it receives the stream of its master",
        short: "no synchronization without a master",
    };

    fn reads(_: &RedisConfig) -> Reads {
        Reads::facts(SYNC)
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        let (Fact::Continue { to, .. } | Fact::FullResync { to, .. }) = fact else {
            return Ok(false);
        };
        let Some(master) = emitter(look, event).and_then(|server| server.master()) else {
            return Ok(false);
        };
        if master.is_up() {
            return Ok(true);
        }
        let name = |node| look.node_list().name(node);
        let why = format!("{} synchronizes {} without a master", name(look.node), name(*to));
        Err(Violation::new(why, [event]))
    }
}
