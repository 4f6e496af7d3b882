//! How a client finds the active NameNode (`ConfiguredFailoverProxyProvider`): it calls one, and
//! the other one when that call has failed.

use sim_engine::{Duration, Ending, NodeId, Wait};

use super::ipc::{Caller, Channel, Progress};
use super::message::Message;
use super::roles::{NAME_NODE, other_name_node};
use super::timers::Timer;
use super::{Cx, Event, Out, Server};
use crate::kit::{Answer, ClientOptions, ClientTimers, Next, Pending, Response, Router, of_kind};

/// The connections of a client to the NameNodes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FailoverProxy {
    /// Only this one can have a call. The call outlasts an operation that the client gives up.
    current: Channel,
    other: Channel,
    /// The NameNode that receives each operation first, if configured.
    preferred: Option<NodeId>,
    /// The number of the last request that the call has sent.
    sent: Option<u64>,
    /// The first failover of an operation has no pause.
    has_failed_over: bool,
    pause: Duration,
}

impl FailoverProxy {
    fn switch(&mut self) {
        std::mem::swap(&mut self.current, &mut self.other);
    }

    fn fail_over(&mut self, out: &mut Out) -> Next {
        self.switch();
        if !std::mem::replace(&mut self.has_failed_over, true) {
            return Next::Send;
        }
        out.set_timer(Timer::RETRY, self.pause);
        Next::Wait
    }

    fn on_response(&mut self, cx: &Cx<'_>, response: Response, out: &mut Out) -> Next {
        if self.sent != Some(response.seq) {
            return Next::Wait;
        }
        self.current.end(cx, out);
        match response.answer {
            Answer::Applied(reply) => Next::Finish(Ending::Ok(reply)),
            Answer::Refused(why) => Next::Finish(Ending::Failed(why)),
            Answer::Unknown(why) => Next::Finish(Ending::Unknown(why)),
            Answer::Redirect(_) => self.fail_over(out),
        }
    }
}

impl Router<Server> for FailoverProxy {
    fn boot(cx: &Cx<'_>, options: &ClientOptions) -> Self {
        let name_nodes = || of_kind(cx.node_list(), NAME_NODE);
        let contact = name_nodes().find(|id| options.contact == Some(*id));
        let first = contact.or_else(|| name_nodes().next()).expect("there are two NameNodes");
        Self {
            current: Channel::new(Caller::Client, first),
            other: Channel::new(Caller::Client, other_name_node(cx.node_list(), first)),
            preferred: options.keeps_contact.then_some(first),
            sent: None,
            has_failed_over: false,
            pause: options.times.client_retry,
        }
    }

    fn begin(&mut self, _: &Pending) {
        self.has_failed_over = false;
        if self.preferred == Some(self.other.server) && !self.current.has_call() {
            self.switch();
        }
    }

    /// The timer `retry` also fires during a call, which it does not repeat.
    fn send(&mut self, cx: &mut Cx<'_>, pending: &Pending, out: &mut Out) {
        if !self.current.has_call() {
            self.sent = None;
            self.current.begin(cx, out);
        }
        let request = pending.request;
        if self.current.can_send() && self.sent != Some(request.seq) {
            self.sent = Some(request.seq);
            self.current.send(Message::Request(request), out);
        }
    }

    fn addressee(&self) -> Option<NodeId> {
        Some(self.current.server)
    }

    fn is_refused(&self) -> bool {
        !self.current.has_call()
    }

    fn wait(&self, cx: &Cx<'_>, timer: Timer) -> Option<Wait> {
        if timer == Timer::RETRY { self.current.wait(cx.config()) } else { None }
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        pending: Option<&Pending>,
        event: Event,
        out: &mut Out,
    ) -> Next {
        let Some(server) = Channel::server_of(&event) else { return Next::Wait };
        let channel =
            if server == self.current.server { &mut self.current } else { &mut self.other };
        match channel.step(cx, event, out) {
            Some(Progress::Connected) if pending.is_none() => {
                channel.end(cx, out);
                Next::Wait
            }
            Some(Progress::Connected) => Next::Send,
            Some(Progress::Received(Message::Response(response))) => {
                self.on_response(cx, response, out)
            }
            Some(Progress::Failed) => self.fail_over(out),
            Some(Progress::Received(_)) | None => Next::Wait,
        }
    }
}
