//! How clients reach a server: one connection, as applications without Sentinel or Cluster use it.

use sim_engine::{
    Disconnection, Duration, Ending, Event, Instant, LinkId, NodeId, Operation, Reply as Outcome,
    Row,
};

use super::message::Message;
use super::roles::{ClientSettings, Port, RedisRole, Wait, servers};
use super::state::{Command, Refusal, Reply, Value};
use super::{Cx, EventOf, Instance, Out};
use crate::kit::{ClientOptions, Connection, Next, Pending, Router, Servers};

/// The attempt of a client to reach a node, which its retries do not interrupt before the connect
/// timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Dialing {
    /// Zero if each retry begins a new attempt.
    timeout: Duration,
    /// The node, and the end of the wait for it.
    current: Option<(NodeId, Instant)>,
}

impl Dialing {
    /// For attempts of this many round trips.
    pub(super) fn new(cx: &Cx<'_>, options: &ClientOptions, round_trips: u64) -> Self {
        let retry = options.times.client_retry;
        let timeout =
            cx.config().connect_timeout(retry, cx.node_list().round_trip.times(round_trips));
        Self { timeout: if timeout > retry { timeout } else { Duration::ZERO }, current: None }
    }

    pub(super) fn begin(&mut self, cx: &Cx<'_>, node: NodeId) {
        self.current = Some((node, cx.monotonic() + self.timeout));
    }

    pub(super) const fn end(&mut self) {
        self.current = None;
    }

    /// The node of the current attempt, even if that has timed out.
    pub(super) fn node(&self) -> Option<NodeId> {
        self.current.map(|(node, _)| node)
    }

    pub(super) fn is_waiting(&self, cx: &Cx<'_>) -> bool {
        self.current.is_some_and(|(_, until)| cx.monotonic() < until)
    }
}

/// A connection to one server. The client tries the next one if it cannot connect, if the server is
/// a replica, or after an operation without a reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SingleConnection {
    servers: Servers,
    connection: Option<Connection<Port, Message>>,
    pub(super) dialing: Dialing,
    /// The number of the command that was sent last on the connection and has no reply.
    sent: Option<u64>,
    /// The result of the write of this operation, until its `WAIT` returns.
    written: Option<Ending>,
    wait: Option<Wait>,
    value_bytes: u32,
}

impl Router<Instance> for SingleConnection {
    fn boot(cx: &Cx<'_>, options: &ClientOptions) -> Self {
        let settings = match &cx.node_spec().role {
            RedisRole::Client(settings) => settings.clone(),
            RedisRole::Server(_) | RedisRole::Sentinel(_) => ClientSettings::default(),
        };
        let all = servers(cx.node_list()).collect();
        Self {
            servers: Servers::new(all, options.contact, options.keeps_contact),
            connection: None,
            dialing: Dialing::new(cx, options, 1),
            sent: None,
            written: None,
            wait: settings.wait,
            value_bytes: settings.value_bytes,
        }
    }

    fn begin(&mut self, _: &Pending) {
        // The reply to the last operation never came, so the connection is useless.
        if self.sent.take().is_some() {
            self.connection = None;
            self.servers.advance();
        }
        let before = self.servers.target();
        self.servers.begin();
        if self.servers.target() != before {
            self.connection = None;
        }
        self.written = None;
    }

    fn send(&mut self, cx: &mut Cx<'_>, pending: &Pending, out: &mut Out) {
        let token = i64::from(cx.id().number());
        let number = pending.request.seq;
        match &mut self.connection {
            // The reply is still to come.
            Some(connection) if connection.is_up() && self.sent == Some(number) => {}
            Some(connection) if connection.is_up() => {
                let command = command(&pending.request.operation, token, self.value_bytes);
                connection.send(Message::Command { number, command }, out);
                self.sent = Some(number);
            }
            Some(_) if self.dialing.is_waiting(cx) => {}
            Some(_) => {
                self.try_next_server();
                self.dial(cx, out);
            }
            None => self.dial(cx, out),
        }
    }

    fn on_event(
        &mut self,
        _: &mut Cx<'_>,
        pending: Option<&Pending>,
        event: EventOf,
        out: &mut Out,
    ) -> Next {
        match event {
            Event::LinkUp(link) => {
                let is_own = self.connection.as_mut().is_some_and(|it| it.came_up(link, out));
                if !is_own {
                    return Next::Wait;
                }
                self.dialing.end();
                Next::Send
            }
            Event::LinkDown { link, why } => self.on_link_down(link, why),
            Event::Received { message: Message::Reply { number, reply }, .. } => match pending {
                Some(pending) if pending.request.seq == number => {
                    self.on_reply(pending, &reply, out)
                }
                Some(_) | None => Next::Wait,
            },
            _ => Next::Wait,
        }
    }

    fn rows(&self) -> Vec<Row> {
        Vec::new()
    }
}

impl SingleConnection {
    /// Returns `true` if the server can receive a command.
    pub(super) fn is_up(&self) -> bool {
        self.connection.as_ref().is_some_and(Connection::is_up)
    }

    /// Connects to this server from now on.
    pub(super) fn select(&mut self, server: NodeId) {
        self.servers = Servers::new(vec![server], None, false);
        self.disconnect();
    }

    pub(super) fn disconnect(&mut self) {
        (self.connection, self.sent) = (None, None);
        self.dialing.end();
    }

    fn dial(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some(server) = self.servers.target() else { return };
        self.connection.get_or_insert(Connection::new(server, Port::Commands)).dial(out);
        self.dialing.begin(cx, server);
    }

    /// A machine without power does not even refuse a connection.
    fn try_next_server(&mut self) {
        let silent = self.servers.target();
        self.servers.advance();
        if self.servers.target() != silent {
            self.connection = None;
        }
    }

    fn on_link_down(&mut self, link: LinkId<Port>, why: Disconnection) -> Next {
        if !self.connection.as_mut().is_some_and(|connection| connection.went_down(link)) {
            return Next::Wait;
        }
        self.connection = None;
        self.servers.advance();
        self.dialing.end();
        // The server may have executed the command.
        if self.sent.take().is_some() {
            return Next::Finish(Ending::Unknown("connection lost"));
        }
        // After a refused connection the client waits before its next attempt.
        if why == Disconnection::Refused { Next::Wait } else { Next::Send }
    }

    fn on_reply(&mut self, pending: &Pending, reply: &Reply, out: &mut Out) -> Next {
        if let Some(written) = self.written.take() {
            self.sent = None;
            let enough = self.wait.map_or(0, |wait| i64::from(wait.replicas));
            return Next::Finish(match reply {
                Reply::Number(replicas) if *replicas >= enough => written,
                _ => Ending::Unknown("too few replicas"),
            });
        }
        let ending = match reply {
            Reply::Error(Refusal::ReadOnly) => {
                self.sent = None;
                self.connection = None;
                self.servers.advance();
                return Next::Send;
            }
            Reply::Error(why) => Ending::Failed(why.text()),
            _ => ending(&pending.request.operation, reply),
        };
        let is_write = matches!(ending, Ending::Ok(_))
            && !matches!(pending.request.operation, Operation::Read { .. });
        if let (Some(wait), Some(connection), true) = (self.wait, &mut self.connection, is_write) {
            let number = pending.request.seq;
            let command = Command::Wait(wait.replicas, wait.timeout);
            connection.send(Message::Command { number, command }, out);
            self.written = Some(ending);
            return Next::Wait;
        }
        self.sent = None;
        Next::Finish(ending)
    }
}

/// Returns the result of an operation that was executed.
pub(super) fn ending(operation: &Operation, reply: &Reply) -> Ending {
    match (operation, reply) {
        (Operation::Cas { .. }, Reply::Number(0)) => Ending::Failed(ANOTHER_VALUE),
        (Operation::Acquire { .. }, Reply::Nil) => Ending::Failed(ANOTHER_HOLDER),
        (Operation::Release { .. }, Reply::Number(0)) => Ending::Failed(NOT_THE_HOLDER),
        (Operation::Increment { .. }, Reply::Number(n)) => Ending::Ok(Outcome::Value(Some(*n))),
        (_, Reply::Nil) => Ending::Ok(Outcome::Value(None)),
        (_, Reply::Value(value)) => Ending::Ok(Outcome::Value(Some(value.number))),
        _ => Ending::Ok(Outcome::Done),
    }
}

const ANOTHER_VALUE: &str = "the key has another value";
const ANOTHER_HOLDER: &str = "another client holds the lock";
const NOT_THE_HOLDER: &str = "the client does not hold the lock";
/// The reasons for which an operation fails because of the data.
pub(super) const REFUSALS: &[&str] = &[ANOTHER_VALUE, ANOTHER_HOLDER, NOT_THE_HOLDER];

/// The time after which a lock expires.
const LOCK_TIME: Duration = Duration::secs(10);

/// Returns the command for an operation. `token` marks the locks of the client.
pub(super) fn command(operation: &Operation, token: i64, value_bytes: u32) -> Command {
    let value = |number| Value::padded(number, value_bytes);
    match *operation {
        Operation::Read { key } => Command::Get(key),
        Operation::Write { key, value: number } => {
            Command::Set { key, value: value(number), if_absent: false, expires: None }
        }
        Operation::Increment { key } => Command::Incr(key),
        Operation::Cas { key, old, new } => Command::CompareAndSet(key, value(old), value(new)),
        Operation::Acquire { lock } => Command::Set {
            key: lock,
            value: value(token),
            if_absent: true,
            expires: Some(LOCK_TIME),
        },
        Operation::Release { lock } => Command::CompareAndDelete(lock, value(token)),
        Operation::Custom(_) => operation.deleted_key().map_or(Command::Ping, Command::Del),
        // The protocol does not offer these.
        Operation::Append { .. } | Operation::Transfer { .. } => Command::Ping,
    }
}
