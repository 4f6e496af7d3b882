//! The way of an administrator's election to the controller.

use sim_engine::{Duration, Instant, NodeId};

use super::admin::Election;
use super::channel::{Channel, Heard};
use super::facts::Fact;
use super::message::{Api, Error};
use super::roles::Line;
use super::{Cx, Event, Out};

/// `default.api.timeout.ms`
const PATIENCE: Duration = Duration::secs(60);

/// Passes the elections of an administrator to the controller, one at a time
/// (`ForwardingManager`).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Forwarder {
    channel: Channel,
    queue: Vec<Errand>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Errand {
    election: Election,
    deadline: Instant,
}

impl Forwarder {
    pub(super) const fn new() -> Self {
        Self { channel: Channel::new(Line::Admin), queue: Vec::new() }
    }

    pub(super) fn forward(
        &mut self,
        cx: &mut Cx<'_>,
        election: Election,
        controller: Option<NodeId>,
        out: &mut Out,
    ) {
        self.queue.push(Errand { election, deadline: cx.monotonic() + PATIENCE });
        if self.queue.len() == 1 {
            self.send(cx, controller, out);
        }
    }

    fn send(&mut self, cx: &mut Cx<'_>, controller: Option<NodeId>, out: &mut Out) {
        while self.queue.first().is_some_and(|errand| errand.deadline <= cx.monotonic()) {
            self.answer("REQUEST_TIMED_OUT", out);
        }
        let Some(errand) = self.queue.first() else { return };
        let Some(controller) = controller else {
            return self.channel.pause(cx.config().controller_backoff(), out);
        };
        let timeout = cx.config().controller_socket_timeout;
        let request = Api::ElectLeaders(errand.election);
        self.channel.ask_controller(cx, controller, request, timeout, out);
    }

    fn answer(&mut self, reply: &'static str, out: &mut Out) {
        let command = self.queue.remove(0).election.command();
        out.emit_now(Fact::CommandAnswered { command, reply });
    }

    /// Processes an event of its line.
    pub(super) fn step(
        &mut self,
        cx: &mut Cx<'_>,
        controller: Option<NodeId>,
        event: Event,
        out: &mut Out,
    ) {
        match self.channel.step(cx, event, out) {
            Some(Heard::Response(Api::ElectLeadersResponse(refusal))) => {
                self.answer(refusal.map_or("ok", Error::code), out);
                self.send(cx, controller, out);
            }
            Some(Heard::Response(_) | Heard::Failure { .. }) => {
                self.channel.pause(cx.config().controller_backoff(), out);
            }
            Some(Heard::Due) => self.send(cx, controller, out),
            Some(Heard::Sent | Heard::Closed) | None => {}
        }
    }
}
