//! The servers that Sentinels have dropped at `SENTINEL RESET`.

use std::collections::BTreeSet;

use sim_engine::{Delivery, Look, NodeId, Recovery};

use super::sentinel;
use crate::redis::RedisNode;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::roles::{sentinels, servers};
use crate::redis::state::Reply;
use crate::vec_map::VecMap;

pub(super) const FORGOTTEN: &str = "after SENTINEL RESET, only the replicas of the master are \
                                    discovered again (Redis, sentinel.c, sentinelResetMaster)";

/// The servers that each Sentinel has not discovered since its last reset.
#[derive(Clone, Debug, Default)]
pub(super) struct Forgotten(VecMap<NodeId, BTreeSet<NodeId>>);

impl Forgotten {
    pub(super) fn record(&mut self, look: &Look<'_, RedisNode>, fact: &Fact) {
        match fact {
            Fact::Sentinel(SentinelEvent::About { name: "+reset-master", of }) => {
                let dropped = servers(look.node_list()).filter(|server| *server != of.node);
                self.0.insert(look.node, dropped.collect());
            }
            Fact::Sentinel(SentinelEvent::About { name: "+slave", of }) => {
                self.0.entry(look.node).or_default().remove(&of.node);
            }
            _ => {}
        }
    }

    /// A server that the master has listed is known again, whatever the Sentinel does with it.
    pub(super) fn note(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if let Message::Reply { reply: Reply::Info(info), .. } = delivery.message
            && let Some(dropped) = self.0.get_mut(&delivery.to)
            && let Some(receiver) = sentinel(delivery.memory(delivery.to))
            && receiver.master.node == delivery.from
        {
            dropped.retain(|server| info.replicas.iter().all(|listed| listed.node != *server));
        }
    }

    /// Returns `true` if resets have left no Sentinel that could reconfigure the server.
    pub(super) fn by_all(&self, server: NodeId, recovery: &Recovery<'_, RedisNode>) -> bool {
        sentinels(recovery.node_list()).all(|node| {
            let is_dropped = self.0.get(&node).is_some_and(|dropped| dropped.contains(&server));
            // A switch of the master also adds servers.
            let is_monitored = sentinel(recovery.memory(node)).is_some_and(|running| {
                running.master.node == server
                    || running.replicas.iter().any(|replica| replica.instance.node == server)
            });
            is_dropped && !is_monitored
        })
    }
}
