//! The calls to servers (`RetryableEurekaHttpClient`): up to three attempts, each at the next one.

use sim_engine::NodeId;

use super::message::{Action, Alarm, Message};
use super::{Cx, Event, Out};
use crate::registry::Caller;

pub(super) const ATTEMPTS: u64 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Call {
    Tell(Action),
    Fetch,
}

/// The end of a call.
pub(super) enum Ended {
    Done,
    NotFound { server: NodeId },
    Fetched { server: NodeId, instances: Vec<NodeId> },
    Failed,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Transport(Caller<Call>);

impl Transport {
    pub(super) fn new(cx: &Cx<'_>) -> Self {
        Self(Caller::new(cx))
    }

    /// A periodic call waits for the one before it, whose timeout leads to the next server.
    pub(super) fn call_if_idle(&mut self, cx: &mut Cx<'_>, call: Call, out: &mut Out) {
        if self.0.is_idle() {
            self.call(cx, call, out);
        }
    }

    /// The call fails at once only in a server without peers.
    pub(super) fn call(&mut self, cx: &mut Cx<'_>, call: Call, out: &mut Out) -> Option<Ended> {
        self.0.begin(cx.nonce(), call, ATTEMPTS);
        self.attempt(cx, out)
    }

    fn attempt(&mut self, cx: &Cx<'_>, out: &mut Out) -> Option<Ended> {
        let Some((server, id, call)) = self.0.attempt() else {
            out.cancel_timer(Alarm::Request);
            return Some(Ended::Failed);
        };
        let message = match call {
            Call::Tell(Action::Register) => Message::Register { id },
            Call::Tell(Action::Renew) => Message::Renew { id },
            Call::Tell(Action::Cancel) => Message::Cancel { id },
            Call::Fetch => Message::Fetch { id },
        };
        out.send(server, message);
        out.set_timer(Alarm::Request, cx.config().request_timeout);
        None
    }

    pub(super) fn step(&mut self, cx: &Cx<'_>, event: Event, out: &mut Out) -> Option<Ended> {
        let (server, message) = match event {
            Event::Timer(Alarm::Request) => return self.try_next(cx, out),
            Event::Message { from, message } => (from, message),
            _ => return None,
        };
        let (id, ended) = match message {
            Message::Forbidden { id } if self.0.awaits(server, id) => {
                return self.try_next(cx, out);
            }
            Message::Done { id } => (id, Ended::Done),
            Message::NotFound { id } => (id, Ended::NotFound { server }),
            Message::Applications { id, instances } => (id, Ended::Fetched { server, instances }),
            _ => return None,
        };
        self.0.end(id)?;
        out.cancel_timer(Alarm::Request);
        Some(ended)
    }

    fn try_next(&mut self, cx: &Cx<'_>, out: &mut Out) -> Option<Ended> {
        self.0.advance();
        self.attempt(cx, out)
    }
}
