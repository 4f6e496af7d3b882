//! Requests and responses on links, as in `NetworkClient`: a timeout closes the connection.

use sim_engine::{Duration, LinkId, NodeId, Wait};

use super::message::{Api, Error, Message};
use super::roles::{Line, Port};
use super::timers::{Alarm, Timer};
use super::{Cx, Event, Out, waits};
use crate::kit::Connection;

/// The sending side of a [`Line`]. It has one timer: for its request, or else for a pause.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Channel {
    line: Line,
    open: Option<Open>,
    exchange: Exchange,
    /// Of the last request, from the time that it leaves.
    timeout: Duration,
    /// That of the attempt to connect, or of the pause.
    limit: Duration,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Open {
    peer: NodeId,
    connection: Connection<Port, Message>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Exchange {
    Idle,
    /// The request with this id has no response yet.
    Request(u64),
    /// A request that gets no response waits for the connection, or has just been sent.
    OneWay,
}

/// What has happened on a channel.
#[derive(Clone, Debug)]
pub(super) enum Heard {
    Response(Api),
    /// The request has timed out or lost its connection.
    Failure {
        was_sent: bool,
    },
    /// A request that gets no response is on its way.
    Sent,
    /// The peer has closed an idle connection.
    Closed,
    /// The pause is over.
    Due,
}

/// Returns the line of the channel that an event belongs to.
pub(super) fn line_of(event: &Event) -> Option<Line> {
    match *event {
        Event::Timer(Timer::Kafka(Alarm::Request(line))) => Some(line),
        Event::Received { link, .. } | Event::LinkUp(link) | Event::LinkDown { link, .. } => {
            let Port::Kafka(line) = link.port else { return None };
            (link == LinkId::dialed(link.peer, link.port)).then_some(line)
        }
        _ => None,
    }
}

impl Channel {
    pub(super) const fn new(line: Line) -> Self {
        Self {
            line,
            open: None,
            exchange: Exchange::Idle,
            timeout: Duration::ZERO,
            limit: Duration::ZERO,
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.exchange == Exchange::Idle
    }

    /// Returns `true` if a request has left and has no response yet.
    pub(super) fn is_in_flight(&self) -> bool {
        !self.is_idle() && self.is_up()
    }

    /// Returns `true` if the connection is up or being set up.
    pub(super) const fn is_open(&self) -> bool {
        self.open.is_some()
    }

    fn is_up(&self) -> bool {
        self.open.as_ref().is_some_and(|open| open.connection.is_up())
    }

    const fn timer(&self) -> Timer {
        Timer::Kafka(Alarm::Request(self.line))
    }

    /// Sends a request. An earlier one without a response is abandoned with its connection.
    pub(super) fn request(
        &mut self,
        cx: &mut Cx<'_>,
        to: NodeId,
        body: Api,
        timeout: Duration,
        out: &mut Out,
    ) {
        if !self.is_idle() || self.open.as_ref().is_some_and(|open| open.peer != to) {
            self.close(out);
        }
        let port = Port::Kafka(self.line);
        let open = self.open.get_or_insert_with(|| {
            let mut connection = Connection::new(to, port);
            connection.dial(out);
            Open { peer: to, connection }
        });
        let id = cx.nonce();
        open.connection.send(Message::Kafka { id, body }, out);
        self.timeout = timeout;
        self.limit = timeout;
        self.exchange = Exchange::Request(id);
        out.set_timer(self.timer(), timeout);
    }

    /// Sends a request to the controller that it is connected to, or else to the latest one. Only
    /// a refusal or a timeout ends that connection (`NodeToControllerRequestThread`).
    pub(super) fn ask_controller(
        &mut self,
        cx: &mut Cx<'_>,
        latest: NodeId,
        body: Api,
        timeout: Duration,
        out: &mut Out,
    ) {
        let controller = self.open.as_ref().map_or(latest, |open| open.peer);
        self.request(cx, controller, body, timeout, out);
        self.limit_setup(cx.config().setup_limit(timeout), out);
    }

    /// Gives up the last request earlier if its connection does not come up.
    pub(super) fn limit_setup(&mut self, limit: Duration, out: &mut Out) {
        if !self.is_up() {
            self.limit = limit;
            out.set_timer(self.timer(), limit);
        }
    }

    /// Declares that the last request gets no response.
    pub(super) fn expect_nothing(&mut self, out: &mut Out) {
        self.exchange = Exchange::OneWay;
        if self.is_up() {
            out.set_timer(self.timer(), Duration::ZERO);
        }
    }

    pub(super) fn pause(&mut self, length: Duration, out: &mut Out) {
        self.limit = length;
        debug_assert!(self.is_idle(), "the timer is that of a request");
        out.set_timer(self.timer(), length);
    }

    pub(super) fn close(&mut self, out: &mut Out) {
        if let Some(open) = self.open.take() {
            out.close(LinkId::dialed(open.peer, Port::Kafka(self.line)));
        }
        self.finish(out);
    }

    fn finish(&mut self, out: &mut Out) {
        self.exchange = Exchange::Idle;
        out.cancel_timer(self.timer());
    }

    /// What its timer has waited for.
    fn wait(&self, cx: &Cx<'_>) -> Wait {
        let open = if self.is_idle() { None } else { self.open.as_ref() };
        match open {
            None => waits::pause(cx.config(), self.line, self.limit),
            Some(open) if self.is_up() => {
                waits::reply(cx.config(), self.line, open.peer, self.timeout)
            }
            Some(open) => waits::connection(cx.config(), self.line, open.peer, self.limit),
        }
    }

    /// Processes an event of its line.
    pub(super) fn step(&mut self, cx: &Cx<'_>, event: Event, out: &mut Out) -> Option<Heard> {
        if matches!(event, Event::Timer(_)) {
            out.explain_wait(|| Some(self.wait(cx)));
        }
        let was_sent = self.is_up();
        match event {
            Event::Received { message: Message::Kafka { id, body }, .. }
                if self.exchange == Exchange::Request(id) =>
            {
                if matches!(body, Api::Error(Error::NotListening)) {
                    self.close(out);
                    return Some(Heard::Failure { was_sent: false });
                }
                if matches!(body, Api::Error(Error::NotController(_))) {
                    self.close(out);
                } else {
                    self.finish(out);
                }
                Some(Heard::Response(body))
            }
            Event::LinkUp(link) => {
                let is_own = self.open.as_mut()?.connection.came_up(link, out);
                match self.exchange {
                    Exchange::OneWay if is_own => self.expect_nothing(out),
                    Exchange::Request(_) if is_own => out.set_timer(self.timer(), self.timeout),
                    _ => {}
                }
                None
            }
            Event::LinkDown { link, .. } => {
                self.open.take_if(|open| open.peer == link.peer)?;
                if self.is_idle() {
                    return Some(Heard::Closed);
                }
                self.finish(out);
                Some(Heard::Failure { was_sent })
            }
            Event::Timer(_) if self.is_idle() => Some(Heard::Due),
            Event::Timer(_) if self.exchange == Exchange::OneWay && was_sent => {
                self.exchange = Exchange::Idle;
                Some(Heard::Sent)
            }
            Event::Timer(_) => {
                self.close(out);
                Some(Heard::Failure { was_sent })
            }
            _ => None,
        }
    }
}

/// Where the response to a request goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Caller {
    pub(super) link: LinkId<Port>,
    pub(super) id: u64,
}

impl Caller {
    pub(super) const fn node(self) -> NodeId {
        self.link.peer
    }

    /// A link has one request at a time, so its caller has given up an earlier one.
    pub(super) fn supersedes(self, earlier: Self) -> bool {
        self.link == earlier.link
    }

    pub(super) fn respond(self, body: Api, out: &mut Out) {
        out.transmit(self.link, Message::Kafka { id: self.id, body });
    }

    pub(super) fn refuse(self, error: Error, out: &mut Out) {
        self.respond(Api::Error(error), out);
    }
}
