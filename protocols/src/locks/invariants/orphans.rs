//! Keys, rows and znodes that stay although no client holds them: the known limits of liveness.

use std::collections::BTreeSet;

use sim_engine::{Moment, NodeId};

use super::limits::{CRASHED_OWNER, LOST_REPLY, MISSING_EXPIRE};
use super::{Delivery, Look};
use crate::locks::config::{Design, LockConfig};
use crate::locks::facts::Fact;
use crate::locks::message::Message;
use crate::locks::server::Server;
use crate::zab::{self, Outcome, Path};

#[derive(Debug, Default)]
pub(super) struct Orphans {
    /// The clients that have crashed since they last acquired the lock.
    crashed: BTreeSet<NodeId>,
    /// The clients that have acquired the lock since they last requested it.
    informed: BTreeSet<NodeId>,
    /// The znodes whose names have reached their clients.
    named: BTreeSet<Path>,
}

impl Orphans {
    pub(super) fn note_delivery(&mut self, delivery: &Delivery<'_>) {
        if let Message::Zookeeper(zab::Message::ClientReply { answer, .. }) = delivery.message
            && let Outcome::Created(path) = answer
        {
            self.named.insert(*path);
        }
    }

    pub(super) fn note_step(&mut self, look: &Look<'_>) {
        if look.moment == Moment::Crash {
            self.crashed.insert(look.node);
        }
        for (_, fact) in look.facts() {
            match fact {
                Fact::LockRequested => drop(self.informed.remove(&look.node)),
                Fact::LockAcquired { .. } => {
                    self.crashed.remove(&look.node);
                    self.informed.insert(look.node);
                }
                _ => {}
            }
        }
    }

    /// Returns the known limit because of which this server grants the lock to no client.
    pub(super) fn limit(&self, server: &Server, config: &LockConfig) -> Option<&'static str> {
        if let Some((lowest, _)) = server.queue().next() {
            let is_unknown = !config.recognizes_own && !self.named.contains(&lowest);
            return is_unknown.then_some(LOST_REPLY);
        }
        let client = server.key().filter(|key| key.expires.is_none())?.client;
        match config.design {
            Design::SetnxExpire => Some(MISSING_EXPIRE),
            Design::Database if config.expires() => None,
            Design::Database if self.crashed.contains(&client) => Some(CRASHED_OWNER),
            Design::Database if !config.recognizes_own && !self.informed.contains(&client) => {
                Some(LOST_REPLY)
            }
            _ => None,
        }
    }
}
