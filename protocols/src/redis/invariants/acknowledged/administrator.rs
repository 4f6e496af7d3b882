//! The writes of an administrator, whose replies are facts instead of messages.

use sim_engine::{Look, Released};

use super::{AcknowledgedWrites, slot};
use crate::redis::RedisNode;
use crate::redis::server::Server;

impl AcknowledgedWrites {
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
