//! The link of a replica to its master: connection, handshake and replication stream.

use std::sync::Arc;

use sim_engine::{Disconnection, Duration, Instant, LinkId, NodeId};

use super::Server;
use super::full_sync::about;
use super::loading::Received;
use crate::redis::admin::Paused;
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::mutants::{
    FLUSH_EARLY, KEEP_REPLICAS, NO_SECOND_ATTEMPT, RELAY_PARTS, SECOND_OFFSET_TOO_SMALL,
};
use crate::redis::process::ProcessFact;
use crate::redis::roles::{Port, Timer};
use crate::redis::state::{Backlog, Entry, Position, Refusal, ReplicationId};
use crate::redis::{Cx, Out};

/// A replica's view of its master.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[expect(clippy::struct_excessive_bools, reason = "independent of the state")]
pub struct MasterLink {
    pub(super) node: NodeId,
    /// The [address](sim_engine::NodeList::address) that the replica dials.
    pub(in crate::redis) address: u32,
    pub(super) state: LinkState,
    /// Whether the replica has had a stream since it started or was a master.
    pub(super) had_stream: bool,
    /// Whether it has sent `PSYNC` on this connection.
    has_asked: bool,
    /// A complete snapshot that is not yet on disk.
    pub(super) received: Option<Received>,
    /// Whether the replica has data that the stream of a master can continue. If not, it requests a
    /// snapshot.
    pub(super) has_position: bool,
    /// The time of the last message.
    pub(super) heard_at: Instant,
    /// The time since which the link has not been up.
    pub(super) down_since: Instant,
    /// Whether a failed connection attempt was reported.
    is_failure_known: bool,
    /// Whether an attempt to connect to an address that the master has left was reported.
    is_move_known: bool,
    /// The stream that arrives while the snapshot is loaded.
    pub(super) unread: Vec<Entry>,
    /// The bytes of an incomplete command.
    partial: u32,
    /// Whether the link went down while the snapshot was loaded.
    pub(super) is_lost: bool,
}

/// The state of the link, `repl_state` in Redis.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum LinkState {
    /// Not connected.
    Connect,
    /// The link is being established.
    Connecting,
    /// The replica waits for the reply to a message of the handshake.
    Handshake,
    /// The replica waits for a snapshot of this position.
    Transfer(Position),
    /// The replica loads the snapshot.
    Loading(Position),
    /// The replica receives the stream.
    Connected,
}

impl MasterLink {
    pub(super) fn new(node: NodeId, address: u32, has_position: bool, now: Instant) -> Self {
        Self {
            node,
            address,
            had_stream: false,
            has_asked: false,
            received: None,
            state: LinkState::Connect,
            has_position,
            heard_at: now,
            down_since: now,
            is_failure_known: false,
            is_move_known: false,
            unread: Vec::new(),
            partial: 0,
            is_lost: false,
        }
    }

    /// The master.
    pub const fn node(&self) -> NodeId {
        self.node
    }

    /// The state.
    pub const fn state(&self) -> LinkState {
        self.state
    }

    /// Returns `true` if the replica receives the stream.
    pub fn is_up(&self) -> bool {
        self.state == LinkState::Connected
    }

    /// The time since which the link has not been up; meaningless if it is.
    pub const fn down_since(&self) -> Instant {
        self.down_since
    }

    /// The time of the last message of the master.
    pub const fn heard_at(&self) -> Instant {
        self.heard_at
    }

    /// Returns `true` during a full synchronization.
    pub const fn is_syncing(&self) -> bool {
        matches!(self.state, LinkState::Transfer(_) | LinkState::Loading(_))
    }

    pub(super) const fn link(&self) -> LinkId<Port> {
        LinkId::dialed(self.node, Port::Replication)
    }
}

impl Server {
    /// Returns `true` while the server loads a snapshot. It has no data then.
    pub fn is_loading(&self) -> bool {
        let state = self.master.as_ref().map(MasterLink::state);
        self.is_starting || matches!(state, Some(LinkState::Loading(_)))
    }

    /// Returns `true` for an event of a link to a master that this server has closed. Redis frees
    /// the connection at once (`replicationSetMaster`); here the close can wait for the disk.
    pub(super) fn is_abandoned(&self, link: LinkId<Port>, is_message: bool) -> bool {
        if !link.is_dialed() {
            return false;
        }
        match self.master.as_ref().filter(|master| master.link() == link).map(MasterLink::state) {
            None | Some(LinkState::Connect) => true,
            // The new link is not up yet.
            Some(LinkState::Connecting) => is_message,
            Some(_) => false,
        }
    }

    /// Connects to the master, unless a connection exists.
    pub(super) fn connect(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some(master) = &mut self.master else { return };
        if master.state == LinkState::Connect {
            master.state = LinkState::Connecting;
            master.heard_at = cx.local_now();
            if master.address == cx.node_list().address(master.node) {
                out.dial(master.node, Port::Replication);
            } else if !std::mem::replace(&mut master.is_move_known, true) {
                out.emit(ProcessFact::OldAddress { peer: master.node }.into());
            }
        }
    }

    pub(super) fn on_master_connected(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if cx.mutant(FLUSH_EARLY) {
            self.keyspace = Arc::default();
        }
        let Some(master) = &mut self.master else { return };
        master.state = LinkState::Handshake;
        master.has_asked = false;
        master.heard_at = cx.local_now();
        out.transmit(master.link(), Message::Ping);
    }

    /// The link is down. The replica keeps its data and its own replicas, and connects again.
    pub(super) fn on_master_lost(&mut self, cx: &Cx<'_>, why: Disconnection, out: &mut Out) {
        let Some(master) = &mut self.master else { return };
        let node = master.node;
        let partial = std::mem::take(&mut master.partial);
        let state = std::mem::replace(&mut master.state, LinkState::Connect);
        match state {
            LinkState::Connected => {
                master.down_since = cx.local_now();
                // The master sends them again, after the last one that was executed.
                master.unread.clear();
                out.emit(Fact::MasterLost { master: node });
                if partial > 0 && cx.mutant(RELAY_PARTS) {
                    self.append(cx, Entry::Part(partial), out);
                }
            }
            LinkState::Connecting if why == Disconnection::Refused => {
                if !std::mem::replace(&mut master.is_failure_known, true) {
                    out.emit(Fact::ConnectFailed { master: node });
                }
                // The periodic work tries again.
                return;
            }
            // The snapshot is complete. Only its master is lost.
            LinkState::Loading(_) | LinkState::Transfer(_)
                if master.received.is_some() || matches!(state, LinkState::Loading(_)) =>
            {
                (master.state, master.is_lost) = (state, true);
                return;
            }
            LinkState::Connect
            | LinkState::Connecting
            | LinkState::Handshake
            | LinkState::Transfer(_)
            | LinkState::Loading(_) => {
                master.unread.clear();
                out.emit(Fact::HandshakeFailed { master: node });
            }
        }
        assert!(
            self.master.as_ref().is_some_and(|master| master.unread.is_empty()),
            "no command outlives its link"
        );
        out.set_timer(Timer::Reconnect, about(Duration::ZERO));
    }

    /// Closes the link and connects again.
    pub(super) fn drop_master(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some(master) = &self.master else { return };
        out.close(master.link());
        self.on_master_lost(cx, Disconnection::Closed, out);
    }

    /// Processes a reply of the handshake.
    pub(super) fn on_handshake(&mut self, cx: &mut Cx<'_>, message: Message, out: &mut Out) {
        let Some(master) = &mut self.master else { return };
        master.heard_at = cx.local_now();
        let link = master.link();
        match message {
            Message::Pong => out.transmit(link, Message::ReplConf),
            Message::Ok => {
                let Position { id, offset } = self.position;
                let next = Position { id, offset: offset + 1 };
                let next = master.has_position.then_some(next);
                let is_failover = self.failover.as_ref().is_some_and(|it| it.is_handing_over);
                master.has_asked = true;
                out.transmit(link, Message::Psync { next, is_failover });
            }
            Message::Continue(id) => self.on_continue(cx, id, out),
            Message::FullResync(position) => {
                master.state = LinkState::Transfer(position);
                let from = master.node;
                let Position { id: replid, offset } = position;
                self.report_psync("full", out);
                out.emit(Fact::FullResyncBegan { from, replid, offset });
                self.failover = None;
            }
            Message::Part(bytes) => master.partial += bytes,
            Message::Rdb(rdb) => self.on_rdb(rdb, out),
            Message::TryLater | Message::Loading => {
                out.close(link);
                // The periodic work tries again.
                master.state = LinkState::Connect;
                if cx.mutant(NO_SECOND_ATTEMPT) {
                    master.state = LinkState::Connecting;
                    master.heard_at = cx.local_now() + Duration::secs(1 << 20);
                }
                if master.has_asked {
                    self.abort_failover(cx, out);
                }
            }
            _ => {}
        }
    }

    fn report_psync(&self, answer: &'static str, out: &mut Out) {
        let Some(master) = &self.master else { return };
        let asked = master.has_position.then_some(self.position.id);
        let offset = master.has_position.then_some(self.position.offset + 1);
        out.emit(Fact::PsyncRequest { to: master.node, asked, offset, answer });
    }

    fn on_continue(&mut self, cx: &mut Cx<'_>, id: ReplicationId, out: &mut Out) {
        self.report_psync("continue", out);
        if id != self.position.id {
            // The master was promoted. The own replicas learn the new ID when they connect again.
            self.change_id(cx, id, "continue", out);
            self.drop_replicas(cx, out, |_| !cx.mutant(KEEP_REPLICAS));
        }
        if self.backlog.is_none() {
            self.backlog = Some(Backlog::new(self.position.offset));
        }
        if let Some(master) = &self.master {
            out.emit(Fact::Continued { from: master.node });
        }
        self.link_is_up(cx, "partial", out);
        self.failover = None;
    }

    /// Begins a new history. The current one remains valid up to the current offset.
    pub(super) fn change_id(
        &mut self,
        cx: &Cx<'_>,
        replid: ReplicationId,
        cause: &'static str,
        out: &mut Out,
    ) {
        let before = self.position;
        let next = before.offset + u64::from(!cx.mutant(SECOND_OFFSET_TOO_SMALL));
        self.earlier = Some((before.id, next));
        self.position.id = replid;
        // Only the server that begins a history reports where.
        let replid2 = Some(before.id);
        let second_offset = if cause == "continue" { None } else { Some(next) };
        out.emit(Fact::IdChange { replid, replid2, second_offset, cause, before });
    }

    pub(super) fn link_is_up(&mut self, cx: &Cx<'_>, after: &'static str, out: &mut Out) {
        let Some(master) = &mut self.master else { return };
        master.state = LinkState::Connected;
        master.has_position = true;
        master.had_stream = true;
        master.is_failure_known = false;
        master.heard_at = cx.local_now();
        out.emit(Fact::LinkUp { master: master.node, after });
        self.read_stream(cx, out);
    }

    /// Executes what has arrived during a load or a script.
    pub(super) fn read_stream(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some(master) = self.master.as_mut().filter(|master| master.is_up()) else { return };
        for entry in std::mem::take(&mut master.unread) {
            self.on_stream(cx, entry, out);
        }
    }

    /// Executes a command of the stream and relays it.
    pub(super) fn on_stream(&mut self, cx: &Cx<'_>, entry: Entry, out: &mut Out) {
        let paused = self.paused_commands();
        let is_harmless = matches!(entry, Entry::Ping | Entry::GetAck);
        let Some(master) = &mut self.master else { return };
        // A blocked master can send this before it notices that the connection is a new one.
        if master.state == LinkState::Handshake {
            return;
        }
        master.heard_at = cx.local_now();
        master.partial = 0;
        // A paused write blocks what follows it.
        let is_paused = paused.is_some_and(|paused| {
            paused == Paused::All || !master.unread.is_empty() || !is_harmless
        });
        if !master.is_up() || self.is_busy || is_paused {
            master.unread.push(entry);
            return;
        }
        assert!(master.unread.is_empty(), "the stream is executed in order");
        if entry.is_write() {
            assert!(!self.is_busy && paused.is_none(), "no key changes during a script or a pause");
            // It cannot refuse a write of its master.
            if let Some(error) = self.disk_error(cx.config()) {
                let is_log = error == Refusal::AppendFailed;
                let file = if is_log { "appendonly.aof" } else { "dump.rdb" };
                out.emit_now(ProcessFact::DiskErrorExit { file }.into());
                out.halt();
            }
            entry.apply(Arc::make_mut(&mut self.keyspace));
            self.log(cx, &entry, out);
        }
        if let Entry::Publish(hello) = &entry {
            self.clients.publish(hello, out);
        }
        let is_asked = entry == Entry::GetAck;
        let is_flush = entry == Entry::FlushAll;
        self.append(cx, entry, out);
        if is_asked {
            self.send_ack(out);
        } else if is_flush {
            self.on_flushed(cx, out);
        }
        assert!(!is_flush || !self.can_restore_keys(cx), "`FLUSHALL` is final");
    }

    /// Acknowledges the executed part of the stream.
    pub(super) fn send_ack(&self, out: &mut Out) {
        if let Some(master) = self.master.as_ref().filter(|master| master.is_up()) {
            out.transmit(master.link(), Message::Ack(self.position.offset));
        }
    }
}
