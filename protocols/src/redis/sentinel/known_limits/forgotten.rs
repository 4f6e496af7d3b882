//! Recognizes a server that keeps the wrong master because no Sentinel knows about it.
//!
//! Sentinels only discover the servers that their master lists as its replicas. So a server that
//! follows another master stays unknown if it was never found, or dropped by `SENTINEL RESET`.

use std::collections::BTreeSet;

use sim_engine::{Delivery, Look, NodeId, Recovery, VecMap};

use crate::redis::RedisNode;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::roles::{sentinels, servers};
use crate::redis::sentinel::evidence::sentinel;
use crate::redis::sentinel::known_limits;
use crate::redis::sentinel::start::configured;
use crate::redis::state::Reply;

/// What each Sentinel can know of the servers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Forgotten {
    /// For each Sentinel, the servers that it hasn't discovered again since its last reset.
    dropped: VecMap<NodeId, BTreeSet<NodeId>>,
    /// For each Sentinel, the servers in its file at its start, and those listed to it since then.
    told: VecMap<NodeId, BTreeSet<NodeId>>,
}

impl Forgotten {
    pub(crate) fn record(&mut self, look: &Look<'_, RedisNode>, fact: &Fact) {
        match fact {
            Fact::Sentinel(SentinelEvent::About { name: "+reset-master", of }) => {
                let dropped = servers(look.node_list()).filter(|server| *server != of.node);
                self.dropped.insert(look.node, dropped.collect());
            }
            Fact::Sentinel(SentinelEvent::About { name: "+slave", of }) => {
                self.dropped.entry(look.node).or_default().remove(&of.node);
            }
            Fact::Sentinel(SentinelEvent::Monitor { .. }) => {
                let file = look.durable(look.node).monitor.iter();
                let saved = file.flat_map(|it| it.replicas.iter().copied().chain([it.master]));
                self.told.insert(look.node, saved.collect());
            }
            _ => {}
        }
    }

    /// A server that the master has listed is known again, whatever the Sentinel does with it.
    pub(crate) fn note(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if let Message::Reply { reply: Reply::Info(info), .. } = delivery.message
            && let Some(receiver) = sentinel(delivery.memory(delivery.to))
            && receiver.master.node == delivery.from
        {
            for listed in &info.replicas {
                self.dropped.entry(delivery.to).or_default().remove(&listed.node);
                self.told.entry(delivery.to).or_default().insert(listed.node);
            }
        }
    }

    /// Returns the known limit by which no Sentinel knows about a server. Each of them must either
    /// have dropped it or never have heard of it.
    pub(crate) fn limit_of(
        &self,
        server: NodeId,
        recovery: &Recovery<'_, RedisNode>,
    ) -> Option<&'static str> {
        let mut limit = known_limits::FORGOTTEN.reason;
        for node in sentinels(recovery.node_list()) {
            // A switch of the master also adds servers.
            let is_monitored = sentinel(recovery.memory(node)).is_some_and(|running| {
                running.master.node == server
                    || running.replicas.iter().any(|replica| replica.instance.node == server)
            });
            if is_monitored {
                return None;
            }

            if self.dropped.get(&node).is_some_and(|dropped| dropped.contains(&server)) {
                continue;
            }

            // Without a reset, it's a bug if the Sentinel had any way of knowing.
            let first = configured(recovery.node_list(), node);
            let is_told = self.told.get(&node).is_some_and(|told| told.contains(&server));
            if is_told || first.master == server || first.replicas.contains(&server) {
                return None;
            }
            limit = known_limits::UNDISCOVERED.reason;
        }
        Some(limit)
    }
}
