//! The connection of a client: a session that moves from server to server.

mod commands;
mod timing;

use std::collections::{BTreeSet, VecDeque};

use sim_engine::{Duration, Ending, Event, Instant, LinkId, NodeId, Operation, Row, VecMap};

use crate::kit::{Answer, ClientOptions, Cx, EventOf, Next, Out, Pending, Router};
use crate::zab::facts::Fact;
use crate::zab::message::Message;
use crate::zab::roles::{Alarm, ClientSettings, Ensemble, Port, Reconnect};
use crate::zab::server::Server;
use crate::zab::state::{Call, Outcome, Path, SESSION_EXPIRED, Session, Watch, WatchKind, Zxid};
use commands::Issued;

const CONNECTION_LOSS: &str = "connection loss";

/// The connection of a client, as in ZooKeeper's `ClientCnxn`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Connector {
    servers: Vec<NodeId>,
    /// The position of the current server.
    target: u64,
    /// The position of the server that last accepted its session.
    last_connected: Option<u64>,
    settings: ClientSettings,
    timeout: Duration,
    /// The setting `client_backoff`.
    backoff: Duration,
    /// The time of the current step.
    now: Instant,
    /// The time of the last message to a server; never after the command `mute`.
    last_sent: Instant,
    session: Option<Session>,
    /// The last zxid that a server has named.
    seen: Zxid,
    state: State,
    /// The number of the last call.
    seq: u64,
    /// The number of the pending operation, if it was sent on this connection.
    sent: Option<u64>,
    /// The calls of commands without a reply. All are sent while the client is connected.
    issued: VecDeque<Issued>,
    watches: BTreeSet<Watch>,
    /// The own nodes that wait for a lock, by the node before them.
    queued_behind: VecMap<Path, Path>,
    /// The servers to which an earlier connection is still open.
    kept: BTreeSet<NodeId>,
    /// The command `connect` without a result.
    connecting: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum State {
    Closed,
    Dialing,
    Connected,
    /// The session has expired or was closed, and there is no new one yet.
    Ended,
}

impl Connector {
    /// The watches that miss no change, not even between two connections.
    pub(in crate::zab) fn watched(&self) -> impl Iterator<Item = Watch> + use<'_> {
        let is_reliable = |kind| matches!(kind, WatchKind::Data | WatchKind::Children);
        self.watches.iter().copied().filter(move |(kind, _)| is_reliable(*kind))
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.state == State::Connected
    }

    pub(crate) fn session(&self) -> Option<Session> {
        self.session
    }

    fn is_automatic(&self) -> bool {
        self.settings.reconnect == Reconnect::Automatic
    }

    /// No server serves while the ensemble starts, so a client waits for its first session at its
    /// `contact`. That ends one session timeout into the run, since the server may be down.
    fn stays_with_contact(&self) -> bool {
        let settings = &self.settings;
        let is_starting = self.last_connected.is_none() && self.now < Instant::ZERO + self.timeout;
        settings.keeps_contact
            || (is_starting && settings.contact.is_some() && !settings.leaves_contact)
    }

    fn server(&self) -> Option<NodeId> {
        self.servers.get(usize::try_from(self.target).ok()?).copied()
    }

    fn transmit(&mut self, message: Message, out: &mut Out<Server>) {
        if let Some(server) = self.server() {
            out.transmit_now(LinkId::dialed(server, Port::Client), message);
            // Only an idle client pings.
            self.last_sent = self.now;
            out.set_timer(Alarm::Ping, self.third());
        }
    }

    fn close(&self, out: &mut Out<Server>) {
        if let Some(server) = self.server() {
            out.close(LinkId::dialed(server, Port::Client));
        }
    }

    /// Connects to the current server.
    fn dial(&mut self, out: &mut Out<Server>) {
        if let Some(server) = self.server() {
            self.state = State::Dialing;
            self.kept.remove(&server);
            out.dial(server, Port::Client);
            self.await_handshake(out);
        }
    }

    /// The connection is lost, or an attempt has failed: all calls end (`ClientCnxn.cleanup`). A
    /// write that was sent may take effect. The application holds back its operations while there
    /// is no connection, and its commands until the first one.
    fn disconnect(&mut self, pending: Option<&Pending>, out: &mut Out<Server>) -> Next {
        if let (State::Connected, Some(from)) = (self.state, self.server()) {
            out.emit_now(Fact::Disconnected { from });
        }
        if self.session.is_some() || !self.is_automatic() {
            self.fail_commands(CONNECTION_LOSS, out);
        }
        if self.is_automatic() && !self.stays_with_contact() {
            self.target = (self.target + 1) % self.server_count();
        }
        self.pause(State::Closed, out);
        let was_sent = self.sent.take().is_some();
        match pending.map(|pending| pending.request.operation) {
            Some(Operation::Read { .. }) if was_sent => {
                Next::Finish(Ending::Failed(CONNECTION_LOSS))
            }
            Some(_) if was_sent => Next::Finish(Ending::Unknown(CONNECTION_LOSS)),
            Some(_) | None => Next::Wait,
        }
    }

    /// Forgets the session. The next one has seen nothing.
    fn end_session(&mut self, out: &mut Out<Server>) {
        (self.session, self.seen) = (None, Zxid::default());
        self.watches.clear();
        self.queued_behind.clear();
        self.fail_commands(SESSION_EXPIRED, out);
        self.close(out);
        for server in std::mem::take(&mut self.kept) {
            out.close(LinkId::dialed(server, Port::Client));
        }
        self.pause(State::Ended, out);
    }

    fn on_connected(
        &mut self,
        server: NodeId,
        session: Option<Session>,
        out: &mut Out<Server>,
    ) -> Next {
        if session.is_none() {
            out.emit_now(Fact::SessionLost { from: server });
            self.end_session(out);
            return Next::Wait;
        }
        if std::mem::replace(&mut self.state, State::Connected) == State::Connected {
            return Next::Wait;
        }
        self.session = session;
        self.last_connected = Some(self.target);
        out.emit_now(Fact::Connected { to: server });
        out.cancel_timer(Alarm::Reconnect);
        out.set_timer(Alarm::Ping, self.third());
        if !self.watches.is_empty() {
            let watches = self.watches.iter().copied().collect();
            self.transmit(Message::SetWatches { seen: self.seen, watches }, out);
        }
        self.send_commands(out);
        Next::Send
    }

    fn call_of(&self, pending: &Pending) -> Call {
        Call::Operation { operation: pending.request.operation, watch: self.settings.watch }
    }

    fn greeting(&self) -> Message {
        Message::Connect { session: self.session, timeout: self.timeout, seen: self.seen }
    }

    fn on_reply(&mut self, pending: &Pending, outcome: Outcome) -> Next {
        self.watches.extend(self.call_of(pending).watch(&outcome));
        self.sent = None;
        let Outcome::Answer(answer) = outcome else { return Next::Wait };
        Next::Finish(match answer {
            Answer::Applied(reply) => Ending::Ok(reply),
            Answer::Refused(why) => Ending::Failed(why),
            Answer::Unknown(why) => Ending::Unknown(why),
            // Servers forward requests themselves.
            Answer::Redirect(_) => Ending::Unknown("redirected"),
        })
    }

    fn on_message(
        &mut self,
        cx: &Cx<'_, Server>,
        (from, message): (NodeId, Message),
        pending: Option<&Pending>,
        out: &mut Out<Server>,
    ) -> Next {
        self.await_server(out);
        self.advance_ping(out);
        match message {
            Message::Connected { session } => return self.on_connected(from, session, out),
            Message::ClientReply { seq, zxid, answer } => {
                self.seen = self.seen.max(zxid);
                let pending = if self.sent == Some(seq) { pending } else { None };
                out.emit_now(Fact::ReplyReceived { from, zxid });
                match pending {
                    Some(pending) => return self.on_reply(pending, answer),
                    None => self.on_result(cx, seq, &answer, out),
                }
            }
            Message::WatchEvent { watch: watch @ (kind, key), what, zxid } => {
                if !kind.stays() {
                    self.watches.remove(&watch);
                }
                out.emit_now(Fact::WatchTriggered { key, kind: kind.name(), what, zxid });
                self.on_watched(key, out);
            }
            _ => {}
        }
        Next::Wait
    }
}

impl Router<Server> for Connector {
    fn boot(cx: &Cx<'_, Server>, options: &ClientOptions) -> Self {
        let ensemble = Ensemble::of(cx.node_list());
        let servers: Vec<NodeId> = ensemble.servers().collect();
        let target = servers.iter().position(|id| Some(*id) == options.contact).unwrap_or(0);
        let settings = cx.node_spec().role.client_settings();
        Self {
            target: u64::try_from(target).unwrap_or(0),
            servers,
            last_connected: None,
            timeout: cx.config().granted(cx.node_spec().role.wanted_timeout(cx.config())),
            backoff: cx.config().client_backoff,
            now: Instant::ZERO,
            last_sent: Instant::ZERO,
            session: None,
            seen: Zxid::default(),
            state: State::Closed,
            seq: 0,
            sent: None,
            issued: VecDeque::new(),
            watches: BTreeSet::new(),
            queued_behind: VecMap::new(),
            kept: BTreeSet::new(),
            connecting: None,
            settings,
        }
    }

    fn begin(&mut self, _: &Pending) {
        self.sent = None;
    }

    fn send(&mut self, cx: &mut Cx<'_, Server>, pending: &Pending, out: &mut Out<Server>) {
        self.now = cx.monotonic();
        if self.state != State::Connected || self.sent.is_some() {
            return;
        }
        let call = self.call_of(pending);
        if !call.is_write() && self.settings.sync {
            self.transmit(Message::ClientSync, out);
        }
        self.seq += 1;
        self.sent = Some(self.seq);
        self.transmit(Message::ClientRequest { seq: self.seq, call }, out);
    }

    fn wait(&self, cx: &Cx<'_, Server>, alarm: Alarm) -> Option<sim_engine::Wait> {
        self.wait(cx, alarm)
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_, Server>,
        pending: Option<&Pending>,
        event: EventOf<Server>,
        out: &mut Out<Server>,
    ) -> Next {
        self.now = cx.monotonic();
        match event {
            Event::LinkUp(_) => {
                self.await_handshake(out);
                self.transmit(self.greeting(), out);
            }
            Event::LinkDown { link, .. } if Some(link.peer) == self.server() => {
                return self.disconnect(pending, out);
            }
            Event::LinkDown { link, .. } => drop(self.kept.remove(&link.peer)),
            Event::Started | Event::Timer(Alarm::Reconnect) if self.state != State::Dialing => {
                self.dial(out);
            }
            Event::Timer(Alarm::Reconnect | Alarm::Silence) => {
                self.close(out);
                return self.disconnect(pending, out);
            }
            Event::Timer(Alarm::Ping) => self.transmit(Message::ClientPing, out),
            Event::Received { link, message } if Some(link.peer) == self.server() => {
                return self.on_message(cx, (link.peer, message), pending, out);
            }
            Event::Admin(command) => return self.on_command(cx, &command, pending, out),
            _ => {}
        }
        Next::Wait
    }

    fn rows(&self) -> Vec<Row> {
        vec![Row::plain("last zxid", self.seen.to_string())]
    }
}
