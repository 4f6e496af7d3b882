//! The clients that are connected to this server. Their requests are answered in order: a read
//! waits for the writes before it.

use std::collections::{BTreeSet, VecDeque};

use sim_engine::{Duration, LinkId, NodeId, VecMap};

use super::watches::Watches;
use super::{Cx, Out, Role, Server};
use crate::kit::Answer;
use crate::zab::facts::Fact;
use crate::zab::message::Message;
use crate::zab::mutants::{ACCEPT_AHEAD_CLIENT, FOLLOWER_EXPIRES, LOCAL_SYNC, READS_OVERTAKE};
use crate::zab::roles::Port;
use crate::zab::state::{Call, Change, Outcome, Session, Txn, Zxid};

/// The connections of clients, and their watches.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Clients {
    open: VecMap<NodeId, Connection>,
    /// The sessions that were active since the last ping of the leader.
    touched: BTreeSet<Session>,
    pub(super) watches: Watches,
}

/// The connection of one client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Connection {
    session: Option<Session>,
    /// The leader has opened or confirmed the session.
    is_open: bool,
    /// The calls that wait for the leader, with their numbers; 0 if the client expects no reply.
    forwarded: VecDeque<(u64, Call)>,
    /// The calls after them.
    calls: VecDeque<(u64, Call)>,
}

pub(super) fn send(client: NodeId, message: Message, out: &mut Out) {
    out.transmit_now(LinkId::accepted(client, Port::Client), message);
}

impl Clients {
    pub(super) fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    pub(super) fn accept(&mut self, client: NodeId) {
        self.open.insert(client, Connection::default());
    }

    pub(super) fn remove(&mut self, client: NodeId) -> Option<Connection> {
        self.watches.remove(client);
        self.open.remove(&client)
    }

    pub(super) fn close_all(&mut self, out: &mut Out) {
        for client in self.open.keys() {
            out.close(LinkId::accepted(*client, Port::Client));
        }
        *self = Self::default();
    }

    /// Returns the sessions that were active since the last call.
    pub(super) fn take_touched(&mut self) -> Vec<Session> {
        std::mem::take(&mut self.touched).into_iter().collect()
    }

    /// Closes the connection of a session.
    pub(super) fn disconnect(&mut self, session: Session, out: &mut Out) {
        if self.of(session).is_some() {
            out.close(LinkId::accepted(session.client, Port::Client));
            self.remove(session.client);
        }
    }

    /// The connection of an open session.
    fn of(&mut self, session: Session) -> Option<&mut Connection> {
        self.open.get_mut(&session.client).filter(|it| it.session == Some(session))
    }
}

impl Server {
    /// The session on the connection of a client.
    pub(in crate::zab) fn session_of(&self, client: NodeId) -> Option<Session> {
        self.clients.open.get(&client)?.session
    }

    pub(super) fn client_unlinked(&mut self, client: NodeId, cx: &Cx<'_>, out: &mut Out) {
        let connection = self.clients.remove(client);
        if cx.mutant(FOLLOWER_EXPIRES)
            && let (Role::Learner(_), Some(session)) =
                (&self.role, connection.and_then(|it| it.session))
        {
            let zxid = self.applied_zxid();
            let change = Change::CloseSession;
            self.remove_ephemerals(session, zxid, out);
            self.tree.apply(&Txn { zxid, session: Some(session), seq: 0, change });
        }
    }

    /// Reports the ephemeral nodes that are deleted with a session.
    pub(super) fn remove_ephemerals(&mut self, session: Session, zxid: Zxid, out: &mut Out) {
        let own = self.tree.ephemerals().filter(|(_, owner)| *owner == session);
        for (path, _) in own {
            out.emit_now(Fact::EphemeralRemoved {
                path: *path,
                client: session.client,
                session: session.number,
            });
            self.clients.watches.notify(Change::Delete { path: *path }, zxid, out);
        }
    }

    /// Dispatches a packet of a client. Each one keeps its session alive: the leader notes that at
    /// once, and a learner reports it in its next reply to a ping.
    pub(super) fn on_client_message(
        &mut self,
        cx: &mut Cx<'_>,
        client: NodeId,
        message: Message,
        out: &mut Out,
    ) {
        let Some(connection) = self.clients.open.get_mut(&client) else { return };
        if let Some(session) = connection.session {
            match &mut self.role {
                Role::Leader(leader) => {
                    leader.sessions.touch(cx, session);
                }
                Role::Learner(_) | Role::Looking => {
                    self.clients.touched.insert(session);
                }
            }
        }

        match message {
            Message::ClientRequest { seq, call } => {
                if cx.mutant(READS_OVERTAKE) && !call.is_write() {
                    connection.calls.push_front((seq, call));
                } else {
                    connection.calls.push_back((seq, call));
                }
                self.process_calls(cx, client, out);
            }
            Message::ClientSync => {
                connection.calls.push_back((0, Call::Sync));
                self.process_calls(cx, client, out);
            }
            // A ping queues behind the calls of its session (`CommitProcessor`). The reply to those
            // is a sign of life as well.
            Message::ClientPing if !connection.forwarded.is_empty() => {}
            Message::ClientPing => {
                let session = connection.session;
                if session.is_none_or(|session| self.admits(session, out)) {
                    send(client, Message::ClientPing, out);
                }
            }
            Message::Connect { session, timeout, seen } => {
                self.on_connect(cx, client, (session, timeout, seen), out);
            }
            Message::SetWatches { seen, watches } => {
                self.set_watches(cx, client, (seen, watches), out);
            }
            // Others are not sent by clients.
            _ => {}
        }
    }

    /// Opens a session for a client, or continues its `session`. Refuses the client if it has
    /// `seen` a later zxid than this server has applied (`ZooKeeperServer.processConnectRequest`).
    fn on_connect(
        &mut self,
        cx: &mut Cx<'_>,
        client: NodeId,
        (session, timeout, seen): (Option<Session>, Duration, Zxid),
        out: &mut Out,
    ) {
        // Reads are local, so a server that lags would take the client back in time.
        let zxid = self.applied_zxid();
        if cx.mutant(ACCEPT_AHEAD_CLIENT) {
            // Bug: the client can read older data than before.
        } else if seen > zxid {
            out.emit_now(Fact::SessionRefused { client, seen, zxid });
            out.close(LinkId::accepted(client, Port::Client));
            self.clients.remove(client);
            return;
        }

        // A new session gets a unique number.
        let is_new = session.is_none();
        let session = session.unwrap_or_else(|| Session { client, number: cx.nonce() });
        if let Some(connection) = self.clients.open.get_mut(&client) {
            connection.session = Some(session);
        }

        // Only the leader creates a session, or confirms that one is still open. In each case,
        // `on_revalidated` replies to the client.
        match &mut self.role {
            Role::Leader(_) if is_new => self.create_session(cx, (session, timeout), self.id, out),
            Role::Leader(leader) => {
                let is_open = leader.sessions.move_to(cx, session, self.id);
                self.on_revalidated(session, is_open, out);
            }
            Role::Learner(_) | Role::Looking if is_new => {
                self.to_leader_now(Message::CreateSession { session, timeout }, out);
            }
            Role::Learner(_) | Role::Looking => {
                self.to_leader_now(Message::Revalidate { session }, out);
            }
        }
    }

    /// The leader knows whether the session is open.
    pub(super) fn on_revalidated(&mut self, id: Session, is_open: bool, out: &mut Out) {
        let session = if is_open { Some(id) } else { None };
        if let Some(connection) = self.clients.of(id) {
            connection.is_open = is_open;
            connection.session = session;
            send(id.client, Message::Connected { session }, out);
        }
    }

    /// Processes the calls of a client. Writes follow each other to the leader; other calls wait
    /// for those before them.
    fn process_calls(&mut self, cx: &mut Cx<'_>, client: NodeId, out: &mut Out) {
        while let Some(connection) = self.clients.open.get_mut(&client)
            && connection.is_open
            && let (Some(session), Some(&(seq, call))) =
                (connection.session, connection.calls.front())
            && connection
                .forwarded
                .back()
                .is_none_or(|(_, last)| last.is_write() && call.is_write())
        {
            connection.calls.pop_front();
            if cx.mutant(LOCAL_SYNC) && call == Call::Sync {
                self.reply(client, seq, Outcome::DONE, out);
                continue;
            }
            // The leader is up to date with itself, even if it has been deposed.
            let asks_leader = call == Call::Sync && !matches!(self.role, Role::Leader(_));
            if call.is_write() || asks_leader {
                connection.forwarded.push_back((seq, call));
                self.forward(cx, session, (seq, call), out);
                continue;
            }
            if !self.admits(session, out) {
                return;
            }
            // No quorum is involved: a read is fast, but it can be stale.
            let outcome = self.tree.look_up(&call);
            if let Some(watch) = call.watch(&outcome) {
                self.add_watch(cx, watch, client);
            }
            self.reply(client, seq, outcome, out);
        }
    }

    /// Returns `true` if reads and pings of a session are answered. Only the leader checks it
    /// (`PrepRequestProcessor`): it closes a connection that the session has left, and answers
    /// nothing between the expiry of the session and the commit that ends its connection.
    fn admits(&mut self, session: Session, out: &mut Out) -> bool {
        let Role::Leader(leader) = &self.role else { return true };
        if leader.sessions.has_left(session, self.id) {
            self.clients.disconnect(session, out);
            return false;
        }
        leader.sessions.is_open(session)
    }

    /// Passes a write or a `sync` to the leader, which can be this server. The leader disconnects
    /// a client whose session has moved to another server.
    fn forward(
        &mut self,
        cx: &mut Cx<'_>,
        session: Session,
        (seq, call): (u64, Call),
        out: &mut Out,
    ) {
        match self.leader() {
            Some(leader) if call != Call::Close && leader.sessions.has_left(session, self.id) => {
                self.clients.disconnect(session, out);
            }
            Some(_) => self.request(cx, session, (seq, call), out),
            None if call == Call::Sync => {
                self.to_leader_now(Message::SyncRequest { client: session.client }, out);
            }
            None => self.to_leader_now(Message::Forward { session, seq, call }, out),
        }
    }

    fn reply(&self, client: NodeId, seq: u64, answer: Outcome, out: &mut Out) {
        if seq != 0 {
            send(client, Message::ClientReply { seq, zxid: self.applied_zxid(), answer }, out);
        }
    }

    pub(super) fn on_sync_reply(&mut self, cx: &mut Cx<'_>, client: NodeId, out: &mut Out) {
        if let Some(connection) = self.clients.open.get_mut(&client)
            && let Some(&(seq, Call::Sync)) = connection.forwarded.front()
        {
            connection.forwarded.pop_front();
            self.reply(client, seq, Outcome::DONE, out);
            self.process_calls(cx, client, out);
        }
    }

    /// Reports an applied transaction: first to watches, then to the client that requested it.
    pub(super) fn answer(&mut self, cx: &mut Cx<'_>, txn: &Txn, answer: Answer, out: &mut Out) {
        // A client must receive the event before it can read the changed data.
        self.clients.watches.notify(txn.change, txn.zxid, out);
        let Some(session) = txn.session else { return };
        let Some(connection) = self.clients.of(session) else { return };
        if let Some(&(seq, call)) = connection.forwarded.front()
            && seq == txn.seq
            && call.is_write()
        {
            connection.forwarded.pop_front();
            let outcome = match (call, txn.change) {
                (Call::Create { .. }, Change::Create { path, .. }) => Outcome::Created(path),
                _ => Outcome::Answer(answer),
            };
            self.reply(session.client, seq, outcome, out);
        }
        match txn.change {
            Change::CreateSession { .. } => self.on_revalidated(session, true, out),
            Change::CloseSession => self.clients.disconnect(session, out),
            _ => self.process_calls(cx, session.client, out),
        }
    }
}
