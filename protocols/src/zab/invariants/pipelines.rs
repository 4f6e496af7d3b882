//! A server answers the calls of a connection in their order, and a `sync` involves the leader
//! (Hunt et al., "ZooKeeper: Wait-free coordination for Internet-scale systems", 2.3 and 4.4).

use sim_engine::{Delivery, EventId, Look, NodeId, VecMap, Violation};

use crate::zab::ZabNode;
use crate::zab::message::Message;
use crate::zab::server::Role;
use crate::zab::state::Call;

/// By server and client, the calls after the last one that was answered.
#[derive(Debug, Default)]
pub(super) struct Pipelines(VecMap<(NodeId, NodeId), Vec<OpenCall>>);

#[derive(Clone, Copy, Debug)]
struct OpenCall {
    /// `None` if the client expects no reply.
    seq: Option<u64>,
    /// It is a `sync` at a learner, and no reply of the leader has arrived.
    awaits_leader: bool,
    event: EventId,
}

impl Pipelines {
    fn calls(&mut self, server: NodeId, client: NodeId) -> &mut Vec<OpenCall> {
        self.0.entry((server, client)).or_default()
    }

    pub(super) fn note_delivery(&mut self, delivery: &Delivery<'_, ZabNode>) {
        match *delivery.message {
            Message::Connect { .. } => self.calls(delivery.to, delivery.from).clear(),
            Message::ClientRequest { seq, call } => self.note_call(Some(seq), call, delivery),
            Message::ClientSync => self.note_call(None, Call::Sync, delivery),
            Message::SyncReply { client } => {
                let calls = self.calls(delivery.to, client);
                if let Some(sync) = calls.iter_mut().find(|call| call.awaits_leader) {
                    sync.awaits_leader = false;
                }
            }
            _ => {}
        }
    }

    fn note_call(&mut self, seq: Option<u64>, call: Call, delivery: &Delivery<'_, ZabNode>) {
        let Delivery { from, to, event, .. } = *delivery;
        let Some(server) = delivery.memory(to).and_then(ZabNode::server) else { return };
        let awaits_leader = call == Call::Sync && matches!(server.role, Role::Learner(_));
        self.calls(to, from).push(OpenCall { seq, awaits_leader, event });
    }

    pub(super) fn check(&mut self, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        for (event, to, message) in look.sent() {
            let Message::ClientReply { seq, .. } = *message else { continue };
            let name = look.node_list().name(look.node);
            let client = look.node_list().name(to);
            let calls = self.calls(look.node, to);
            // Earlier calls may stay unanswered: a leader drops the reads of an expired session.
            let Some(position) = calls.iter().position(|call| call.seq == Some(seq)) else {
                let why = format!("{name} answered a call of {client} out of order");
                return Err(Violation::new(why, [event]));
            };
            if let Some(sync) = calls.drain(..=position).find(|call| call.awaits_leader) {
                let why = format!("{name} completed a `sync` of {client} without the leader");
                return Err(Violation::new(why, [sync.event, event]));
            }
        }
        Ok(())
    }
}
