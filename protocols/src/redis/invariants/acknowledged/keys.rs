//! The keys of a master show the writes that it has confirmed.

use sim_engine::{Look, NodeId, Violation};

use super::{AcknowledgedWrites, Request, slot};
use crate::redis::RedisNode;
use crate::redis::invariants::holder::Cause;
use crate::redis::invariants::losses::{Loss, Write, last_of_keys, violation};
use crate::redis::invariants::overflowed_replicas;
use crate::redis::message::Message;
use crate::redis::server::Server;

impl AcknowledgedWrites {
    /// A master executes a write and sends it to its replicas before it replies.
    pub(super) fn check_execution(
        &mut self,
        look: &Look<'_, RedisNode>,
        server: &Server,
        request: &Request,
    ) -> Result<(), Violation> {
        let Some(write) = self.writes.last_mut() else { return Ok(()) };
        let is_sent = |replica: &NodeId| {
            look.sent().any(|(_, to, message)| {
                to == *replica && matches!(message, Message::Stream(entry) if entry.is_write())
            })
        };
        // The `SELECT` before a write can overflow the buffer of a replica, which is then dropped.
        let is_dropped = |replica: &NodeId| overflowed_replicas(look).any(|it| it == *replica);
        if !request.replicas.iter().all(|replica| is_sent(replica) || is_dropped(replica)) {
            write.withheld_by = Some(look.node);
        }
        if write.is_in(server.keyspace()) {
            return Ok(());
        }
        self.lost = 1;
        Err(violation(&[write], self.acknowledged + 1, &[], look.node_list()))
    }

    /// A master whose data has changed without a command must still have the last writes.
    pub(super) fn check_keys(
        &mut self,
        look: &Look<'_, RedisNode>,
        server: &Server,
    ) -> Result<(), Violation> {
        let holder = slot(&mut self.holders, look.node);
        let Some(altered) = holder.altered.take_if(|_| server.master().is_none()) else {
            return Ok(());
        };
        let lineage = self.histories.lineage(holder.version);
        let own = self.writes.iter().filter(|write| write.is_held(&lineage));
        let discarded = Some(Loss { server: look.node, cause: Cause::Other });
        let lost: Vec<Write> = last_of_keys(own)
            .filter(|write| write.is_acknowledged && !write.is_in(server.keyspace()))
            .map(|write| Write { loss: discarded, ..write.clone() })
            .collect();
        let lost: Vec<&Write> = lost.iter().rev().collect();
        if lost.is_empty() {
            return Ok(());
        }
        self.lost = u64::try_from(lost.len()).unwrap_or(u64::MAX);
        let Violation { why, witness, .. } =
            violation(&lost, self.acknowledged, &[], look.node_list());
        Err(Violation::new(why, witness.into_iter().chain([altered])))
    }
}
