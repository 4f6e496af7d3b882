//! The calls of an agent. It tries the servers in turn until `rpc_hold_timeout` has passed.

use super::message::{Alarm, Message, Query, Return, Rpc, Timer};
use super::{Cx, Event, Out};
use crate::registry::Caller;

const CALL: Timer = Timer::Consul(Alarm::Call);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Calls(Caller<Query>);

impl Calls {
    pub(super) fn new(cx: &Cx<'_>) -> Self {
        Self(Caller::new(cx))
    }

    pub(super) fn call(&mut self, cx: &mut Cx<'_>, query: Query, out: &mut Out) {
        self.0.begin(cx.nonce(), query, cx.config().attempts());
        self.attempt(cx, out);
    }

    /// Returns `NoLeader` after the last attempt.
    fn attempt(&mut self, cx: &Cx<'_>, out: &mut Out) -> Option<Return> {
        let Some((server, id, query)) = self.0.attempt() else { return Some(Return::NoLeader) };
        out.send(server, Message::Call(Rpc { origin: cx.id(), id, query }));
        out.set_timer(CALL, cx.config().retry_interval);
        None
    }

    /// Returns the result of the call when it ends.
    pub(super) fn step(&mut self, cx: &Cx<'_>, event: Event, out: &mut Out) -> Option<Return> {
        match event {
            Event::Timer(CALL) => {
                self.0.advance();
                self.attempt(cx, out)
            }
            // An election may end in time.
            Event::Message {
                message: Message::Return { result: Return::NoLeader, .. }, ..
            } => None,
            Event::Message { message: Message::Return { rpc, result }, .. } => {
                self.0.end(rpc.id)?;
                out.cancel_timer(CALL);
                Some(result)
            }
            _ => None,
        }
    }
}
