//! What an administrator causes. The replies to its writes are facts instead of messages.

use sim_engine::{Look, Released};

use super::{AcknowledgedWrites, slot};
use crate::redis::facts::ClusterFact;
use crate::redis::server::Server;
use crate::redis::{Fact, RedisNode};

impl AcknowledgedWrites {
    /// Notes elections, and the exit by `SHUTDOWN`.
    pub(super) fn on_facts(&mut self, look: &Look<'_, RedisNode>) {
        for (_, fact) in look.facts() {
            if let Fact::Cluster(ClusterFact::ElectionStarted { is_manual, .. }) = fact {
                slot(&mut self.sessions, look.node).manual_election = is_manual.then_some(look.at);
            } else if matches!(fact, Fact::Shutdown)
                && let Some(duties) = &mut slot(&mut self.files, look.node).duties
            {
                duties.is_exiting = true;
            }
        }
    }

    pub(super) fn on_administrator(&mut self, look: &Look<'_, RedisNode>, server: &Server) {
        let all = server.administered();
        let known =
            std::mem::replace(&mut slot(&mut self.sessions, look.node).administered, all.len());
        for write in all.iter().skip(known) {
            let version = self.histories.latest(write.position);
            let index = self.add(look, version, write.entry.clone());
            slot(&mut self.sessions, look.node).unconfirmed.push(index);
        }
    }

    pub(super) fn confirm_to_administrator(
        &mut self,
        look: &Look<'_, RedisNode>,
        reply: &Released<RedisNode>,
    ) {
        slot(&mut self.sessions, look.node).unconfirmed.retain(|index| {
            let write = &mut self.writes[*index];
            if write.event == reply.cause {
                write.event = reply.id;
                write.is_acknowledged = true;
                self.acknowledged += 1;
            }
            !write.is_acknowledged
        });
    }
}
