//! The promoted servers that a restart has made replicas again.

use std::collections::BTreeSet;

use sim_engine::{Delivery, Look, Moment, NodeId, Reads};

use crate::redis::RedisNode;
use crate::redis::facts::Fact;
use crate::redis::invariants::server;
use crate::redis::message::Message;
use crate::redis::state::Command;

pub(super) const REVERTED: &str = "a promoted server restarts as a replica if its CONFIG REWRITE \
                                   has failed (Redis, sentinel.c, sentinelSendSlaveOf)";

/// A Sentinel ignores the reply to `CONFIG REWRITE`, and never repeats a promotion. It considers a
/// master that reports the role of a replica down only 20 s later than a silent one. The replicas
/// can have been without a master for too long by then (`sentinelSelectSlave`).
#[derive(Clone, Debug, Default)]
pub(super) struct Reverted {
    /// The servers whose last change of role was a promotion with `CONFIG REWRITE`.
    promoted: BTreeSet<NodeId>,
    /// Those of them that have started as replicas since.
    restarted: BTreeSet<NodeId>,
}

impl Reverted {
    pub(super) const READS: Reads = Reads::FACTS.and(Reads::INCARNATIONS);

    pub(super) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let Message::Command { command: Command::Transaction(parts), .. } = delivery.message else {
            return;
        };
        if let [Command::ReplicaOf(master), Command::ConfigRewrite, ..] = &parts[..] {
            self.forget(delivery.to);
            if master.is_none() {
                self.promoted.insert(delivery.to);
            }
        }
    }

    pub(super) fn look(&mut self, look: &Look<'_, RedisNode>) {
        let is_replica =
            || server(look.memory(look.node)).is_some_and(|own| own.master().is_some());
        if look.moment == Moment::Boot && self.promoted.contains(&look.node) && is_replica() {
            self.restarted.insert(look.node);
        }
        for (_, fact) in look.facts() {
            match fact {
                Fact::Demoted { .. } | Fact::ReplicaOf { .. } => self.forget(look.node),
                Fact::Promoted { .. } => _ = self.restarted.remove(&look.node),
                _ => {}
            }
        }
    }

    pub(super) fn contains(&self, server: NodeId) -> bool {
        self.restarted.contains(&server)
    }

    fn forget(&mut self, server: NodeId) {
        self.promoted.remove(&server);
        self.restarted.remove(&server);
    }
}
