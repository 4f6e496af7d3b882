//! Recognizes a new master that has restarted as a replica, because its disk lacks the promotion.
//!
//! A Sentinel ignores the reply to `CONFIG REWRITE`, and never repeats a promotion. It only counts
//! such a master as down 20 s later than a silent one. By then, the replicas can have been without
//! a master for too long to be promoted (`sentinelSelectSlave`).

use sim_engine::{Delivery, Instant, Look, Moment, NodeId, Reads, VecMap};

use crate::redis::RedisNode;
use crate::redis::facts::Fact;
use crate::redis::invariants::server;
use crate::redis::message::Message;
use crate::redis::sentinel::known_limits;
use crate::redis::state::Command;

/// The promotions that Sentinels have made, and those of them that a restart has undone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reverted {
    /// The servers whose last change of role was a promotion by a Sentinel.
    promoted: VecMap<NodeId, Promotion>,
    /// Those of them that have restarted as replicas after a disk fault, with the known limit.
    restarted: VecMap<NodeId, &'static str>,
}

#[derive(Clone, Copy, Debug)]
struct Promotion {
    at: Instant,
    /// The wipes of the disk before it.
    wipes: u32,
}

impl Promotion {
    /// The known limit by which the server of this step can start without the promotion.
    fn limit(self, look: &Look<'_, RedisNode>) -> Option<&'static str> {
        let machine = look.machine(look.node);
        let is_wiped = look.node_list().wipes(look.node) > self.wipes;
        let has_ignored_sync =
            machine.had_disk_fault(self.at) && look.node_list().has_lost_synced_writes(look.node);

        if machine.had_disk_error(self.at) {
            Some(known_limits::REVERTED.reason)
        } else {
            (is_wiped || has_ignored_sync).then_some(known_limits::LOST.reason)
        }
    }
}

/// The role that a Sentinel gives a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Assignment {
    Master,
    ReplicaOf(NodeId),
}

/// Returns the role in a Sentinel's `REPLICAOF`.
pub(crate) fn assignment(message: &Message) -> Option<Assignment> {
    let Message::Command { command: Command::Transaction(parts), .. } = message else {
        return None;
    };
    let [Command::ReplicaOf(master), ..] = &parts[..] else { return None };
    Some(master.map_or(Assignment::Master, Assignment::ReplicaOf))
}

impl Reverted {
    pub(crate) const READS: Reads = Reads::FACTS.and(Reads::INCARNATIONS);

    pub(crate) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let Some(assignment) = assignment(delivery.message) else { return };
        let server = delivery.to;
        self.forget(server);
        if assignment == Assignment::Master {
            let wipes = delivery.node_list().wipes(server);
            self.promoted.insert(server, Promotion { at: delivery.at, wipes });
        }
    }

    pub(crate) fn look(&mut self, look: &Look<'_, RedisNode>) {
        if look.moment == Moment::Boot
            && let Some(limit) = self.promoted.get(&look.node).and_then(|it| it.limit(look))
            && server(look.memory(look.node)).is_some_and(|own| own.master().is_some())
        {
            self.restarted.insert(look.node, limit);
        }

        for (_, fact) in look.facts() {
            match fact {
                Fact::Demoted { .. } | Fact::ReplicaOf { .. } => self.forget(look.node),
                Fact::Promoted { .. } => {
                    self.restarted.remove(&look.node);
                }
                _ => {}
            }
        }
    }

    /// The known limit by which a promoted server is a replica again.
    pub(crate) fn limit_of(&self, server: NodeId) -> Option<&'static str> {
        self.restarted.get(&server).copied()
    }

    fn forget(&mut self, server: NodeId) {
        self.promoted.remove(&server);
        self.restarted.remove(&server);
    }
}
