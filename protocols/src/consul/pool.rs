//! The connections on which an agent calls servers (`ConnPool`).
//!
//! A call has no timeout. It fails only with its connection: if that is refused or closed, or if
//! the server does not answer a keep-alive of yamux.

use sim_engine::{Data, Duration, LinkId, NodeId, VecMap};

use super::message::{Alarm, Message, Return, Rpc, Timer};
use super::{Cx, Event, Out};

/// Each open call has a `C`, which says what waits for it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Pool<C>(VecMap<NodeId, Connection<C>>);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Connection<C> {
    is_up: bool,
    calls: Vec<(Rpc, C)>,
}

#[derive(Debug)]
pub(super) enum Outcome<C> {
    Returned(C, Return),
    /// A connection has ended, or was never established. Its open calls have failed.
    Lost {
        server: NodeId,
        was_up: bool,
        calls: Vec<C>,
    },
}

const fn keep_alive(server: NodeId) -> Timer {
    Timer::Consul(Alarm::KeepAlive(server.number()))
}

const fn silence(server: NodeId) -> Timer {
    Timer::Consul(Alarm::Silence(server.number()))
}

fn cancel_timers(server: NodeId, out: &mut Out) {
    out.cancel_timer(keep_alive(server));
    out.cancel_timer(silence(server));
}

/// Keep-alives of idle connections are left out, so a call begins at a random phase of them.
fn await_keep_alive(cx: &Cx<'_>, server: NodeId, out: &mut Out) {
    out.set_timer_between(keep_alive(server), Duration::ZERO, cx.config().keep_alive_interval);
}

impl<C: Data> Pool<C> {
    pub(super) const fn new() -> Self {
        Self(VecMap::new())
    }

    pub(super) fn has_connection(&self, server: NodeId) -> bool {
        self.0.contains_key(&server)
    }

    pub(super) fn call(&mut self, cx: &Cx<'_>, server: NodeId, rpc: Rpc, call: C, out: &mut Out) {
        let Some(connection) = self.0.get_mut(&server) else {
            out.dial(server, ());
            out.set_timer(silence(server), cx.config().connection_timeout);
            self.0.insert(server, Connection { is_up: false, calls: vec![(rpc, call)] });
            return;
        };
        if connection.is_up {
            out.transmit_now(LinkId::dialed(server, ()), Message::Call(rpc));
            if connection.calls.is_empty() {
                await_keep_alive(cx, server, out);
            }
        }
        connection.calls.push((rpc, call));
    }

    pub(super) fn step(&mut self, cx: &Cx<'_>, event: Event, out: &mut Out) -> Option<Outcome<C>> {
        match event {
            Event::LinkUp(link) if link.is_dialed() => {
                let connection = self.0.get_mut(&link.peer)?;
                connection.is_up = true;
                for (rpc, _) in &connection.calls {
                    out.transmit_now(link, Message::Call(*rpc));
                }
                out.cancel_timer(silence(link.peer));
                await_keep_alive(cx, link.peer, out);
                None
            }
            Event::Received { link, message: Message::Return { rpc, result } } => {
                let calls = &mut self.0.get_mut(&link.peer)?.calls;
                let position = calls.iter().position(|(open, _)| *open == rpc)?;
                let (_, call) = calls.remove(position);
                if calls.is_empty() {
                    cancel_timers(link.peer, out);
                }
                Some(Outcome::Returned(call, result))
            }
            Event::Timer(Timer::Consul(Alarm::KeepAlive(number))) => {
                let server = NodeId::new(number);
                out.transmit_now(LinkId::dialed(server, ()), Message::KeepAlive);
                out.set_timer(silence(server), cx.config().connection_timeout);
                None
            }
            Event::Received { link, message: Message::KeepAliveReply } => {
                if !self.0.get(&link.peer)?.calls.is_empty() {
                    out.cancel_timer(silence(link.peer));
                    out.set_timer(keep_alive(link.peer), cx.config().keep_alive_interval);
                }
                None
            }
            Event::Timer(Timer::Consul(Alarm::Silence(number))) => {
                let server = NodeId::new(number);
                out.close(LinkId::dialed(server, ()));
                self.remove(server, out)
            }
            Event::LinkDown { link, .. } if link.is_dialed() => self.remove(link.peer, out),
            _ => None,
        }
    }

    fn remove(&mut self, server: NodeId, out: &mut Out) -> Option<Outcome<C>> {
        let Connection { is_up, calls } = self.0.remove(&server)?;
        cancel_timers(server, out);
        let calls = calls.into_iter().map(|(_, call)| call).collect();
        Some(Outcome::Lost { server, was_up: is_up, calls })
    }
}
