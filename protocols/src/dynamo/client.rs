//! The client: it contacts any server, and remembers what it has seen of each key.

use std::collections::BTreeMap;

use sim_engine::{Ending, Event, Key, Operation, Reply};

use super::message::Message;
use super::server::Server;
use super::state::{Context, Siblings};
use crate::kit::{ClientOptions, Cx, EventOf, Next, Out, Pending, Router, Servers, servers};

/// Sends each request to one server, with the context of the last reply for the key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Contexts {
    servers: Servers,
    seen: BTreeMap<Key, Context>,
}

impl Router<Server> for Contexts {
    fn boot(cx: &Cx<'_, Server>, options: &ClientOptions) -> Self {
        let servers = servers(cx.node_list()).collect();
        let servers = Servers::new(servers, options.contact, options.keeps_contact);
        Self { servers, seen: BTreeMap::new() }
    }

    fn begin(&mut self, _: &Pending) {
        self.servers.begin();
    }

    fn timed_out(&mut self, _: &Pending) {
        self.servers.advance();
    }

    fn send(&mut self, cx: &mut Cx<'_, Server>, pending: &Pending, out: &mut Out<Server>) {
        let Some(server) = self.servers.target() else { return };
        let id = pending.request.id(cx.id());
        let key = pending.request.key();
        let message = match pending.request.operation {
            Operation::Write { value, .. } => {
                let context = self.seen.get(&key).cloned().unwrap_or_default();
                Message::Put { id, key, value, context }
            }
            _ => Message::Get { id, key },
        };
        out.send(server, message);
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_, Server>,
        pending: Option<&Pending>,
        event: EventOf<Server>,
        _: &mut Out<Server>,
    ) -> Next {
        let (Some(pending), Event::Message { message, .. }) = (pending, event) else {
            return Next::Wait;
        };
        let (id, context, reply) = match message {
            Message::GetReply { id, siblings } => (id, siblings.context(), reply(&siblings)),
            Message::PutReply { id, context } => (id, context, Reply::Done),
            _ => return Next::Wait,
        };
        if id != pending.request.id(cx.id()) {
            return Next::Wait;
        }
        self.seen.entry(pending.request.key()).or_default().merge(&context);
        Next::Finish(Ending::Ok(reply))
    }
}

/// Returns one value as such, and siblings as a list.
fn reply(siblings: &Siblings) -> Reply {
    match siblings.values().as_slice() {
        [] => Reply::Value(None),
        [value] => Reply::Value(Some(*value)),
        values => Reply::List(values.to_vec()),
    }
}
