//! When each Sentinel last received a valid reply to a ping from each instance.

use sim_engine::{Delivery, Instant, Look, NodeId};

use super::replies::is_pong;
use crate::redis::RedisNode;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::invariants::slot;
use crate::redis::process::ProcessFact;

/// The valid replies to pings that the engine has delivered.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pongs {
    /// By Sentinel and sender.
    last: Vec<Vec<Instant>>,
    /// When each Sentinel last replaced an instance or its settings, or started.
    renewed: Vec<Instant>,
}

impl Pongs {
    pub(crate) fn note(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if is_pong(delivery.message) {
            *slot(slot(&mut self.last, delivery.to), delivery.from) = delivery.at;
        }
    }

    pub(crate) fn record(&mut self, look: &Look<'_, RedisNode>, fact: &Fact) {
        let is_renewed = matches!(
            fact,
            Fact::Process(ProcessFact::AddressUpdated { .. })
                | Fact::Sentinel(
                    SentinelEvent::Monitor { .. }
                        | SentinelEvent::SwitchMaster { .. }
                        | SentinelEvent::Reply { .. }
                        | SentinelEvent::About { name: "+slave" | "+sentinel", .. }
                )
        );
        if is_renewed {
            *slot(&mut self.renewed, look.node) = look.at;
        }
    }

    /// The time of the last valid reply; 0 if there was none.
    pub(crate) fn last(&self, sentinel: NodeId, instance: NodeId) -> Instant {
        let last = self.last.get(sentinel.index()).and_then(|all| all.get(instance.index()));
        last.copied().unwrap_or_default()
    }

    /// When a Sentinel last replaced an instance or its settings, or started.
    pub(crate) fn renewed(&self, sentinel: NodeId) -> Instant {
        self.renewed.get(sentinel.index()).copied().unwrap_or_default()
    }

    /// Since when a Sentinel has monitored an instance without a valid reply.
    pub(crate) fn silent_since(&self, sentinel: NodeId, instance: NodeId) -> Instant {
        self.last(sentinel, instance).max(self.renewed(sentinel))
    }
}
