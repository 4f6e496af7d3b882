//! A server: a master or a replica.
//!
//! Sentinel reaches it over links, like a client. A node of Redis Cluster owns it and calls it.
//!
//! The *stream* is the sequence of commands that a master sends to its replicas. A *position* is a
//! replication ID, which names a history, and an *offset*, which counts its bytes. The *backlog* is
//! the end of the stream, kept for replicas that reconnect. A *mutant* is a deliberate bug:
//! `cx.mutant(..)` is false in a correct server.
//!
//! Read `commands` and `Server::append` for the path of a write; then `master_link`, `psync`,
//! `full_sync` and `loading` for a replica that connects; then `wait`, `cron` and `append_only` for
//! what limits the loss of writes. `consistency` has the rules that must always hold.

mod administration;
mod admission;
mod append_only;
mod blocking;
mod client_pause;
mod clients;
mod commands;
mod consistency;
mod cron;
mod failover;
mod full_sync;
mod holds;
mod inspection;
mod loading;
mod master_link;
mod psync;
mod replicas;
mod role_change;
mod shutdown;
mod snapshots;
mod start;
mod wait;

pub(super) use admission::Access;
pub(super) use append_only::WRITEBACK;
pub(super) use blocking::Turn;
pub use commands::Caller;
pub(super) use holds::Hold;
pub use master_link::{LinkState, MasterLink};
pub use replicas::Replica;
pub(super) use snapshots::RETRY_DELAY;

use std::sync::Arc;

use sim_engine::{Event, Instant, LinkId, NodeId, VecMap};

use self::append_only::AppendOnly;
use self::blocking::Blocking;
use self::client_pause::ClientPause;
use self::clients::Clients;
use self::commands::Administered;
use self::failover::Failover;
use self::shutdown::Shutdown;
use self::snapshots::{Save, Snapshots};
use self::wait::Waiting;
use crate::redis::config::RedisConfig;
use crate::redis::message::{Message, PART};
use crate::redis::mutants::{REVERSE_BACKLOG, SEND_LATE, SILENT_AFTER_RESTART};
use crate::redis::roles::{Port, Timer};
use crate::redis::state::{
    Backlog, Command, Disk, Entry, Keyspace, Position, Rdb, ReplicaState, ReplicationId,
};
use crate::redis::{Cx, EventOf, Out};

/// A server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[expect(clippy::struct_excessive_bools, reason = "independent states")]
pub struct Server {
    run_id: u64,
    /// Its settings; `None` if they are those of the system.
    pub(in crate::redis) own_config: Option<Arc<RedisConfig>>,
    keyspace: Arc<Keyspace>,
    /// `master_replid` and `master_repl_offset`: what this server has executed.
    position: Position,
    /// `master_replid2` and `second_repl_offset`: an earlier history, and its first byte that is
    /// not part of the current one.
    earlier: Option<(ReplicationId, u64)>,
    backlog: Option<Backlog>,
    /// Whether the stream contains a `SELECT` since the last snapshot or promotion.
    is_selected: bool,
    /// The link to the master; `None` for a master.
    master: Option<MasterLink>,
    replicas: Vec<Replica>,
    /// The last time at which a replica was connected.
    last_replica: Instant,
    good_replicas: u32,
    save: Option<Save>,
    /// The offset after the last command of each connection.
    written: VecMap<NodeId, u64>,
    waiting: Vec<Waiting>,
    clients: Clients,
    failover: Option<Failover>,
    shutdown: Option<Shutdown>,
    /// Whether a replica in a cluster takes over by command.
    pub(in crate::redis) is_paused_by_cluster: bool,
    client_pause: Option<ClientPause>,
    /// The commands that wait for the end of a pause.
    postponed: Vec<(Caller, Command)>,
    blocking: Blocking,
    snapshots: Snapshots,
    append_only: Option<AppendOnly>,
    /// The file that it has read at its start, or has received since.
    loaded: Option<Rdb>,
    /// How often it has given up its data and its history by `CLUSTER RESET`.
    resets: u32,
    /// The number of the next key in an administrator's series of writes.
    series_next: u32,
    /// The writes of the administrator since the start. No client history contains them.
    administered: Vec<Administered>,
    /// Whether the server has started and still loads its snapshot.
    is_starting: bool,
    /// Whether a script runs for longer than `busy-reply-threshold`.
    is_busy: bool,
    /// Whether a process writes the first append-only file.
    is_rewriting: bool,
    disk: Disk,
    /// How often the periodic work was done.
    cron_loops: u64,
}

impl Server {
    /// Processes an event. Commands of clients are executed, and their replies are sent.
    pub fn step(&mut self, cx: &mut Cx<'_>, event: EventOf, out: &mut Out) {
        match self.turn(cx, event, false, out) {
            Turn::Process(event) => self.process(cx, event, out),
            Turn::Complete(admin) => self.complete(cx, &admin, out),
            Turn::Wait => {}
        }
        self.end_step(cx, out);
    }

    /// Executes the commands that a pause has delayed, if it is over.
    pub(super) fn end_step(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if !self.postponed.is_empty() && !self.is_paused() && self.blocking.task.is_none() {
            self.resume_commands(cx, out);
        }
    }

    /// Processes an event whose turn has come.
    pub(super) fn process(&mut self, cx: &mut Cx<'_>, event: EventOf, out: &mut Out) {
        match event {
            Event::Received { link, .. } | Event::LinkUp(link) | Event::LinkDown { link, .. }
                if self.is_abandoned(link, matches!(event, Event::Received { .. })) => {}
            Event::Received { link, message } => self.on_message(cx, link, message, out),
            Event::Timer(timer) => self.on_timer(cx, timer, out),
            Event::LinkUp(link) if link.is_dialed() => self.on_master_connected(cx, out),
            Event::LinkUp(link) => self.clients.add(link),
            Event::LinkDown { link, why } => match (link.port, link.is_dialed()) {
                (Port::Replication, true) => self.on_master_lost(cx, why, out),
                (Port::Replication, false) => {
                    self.forget_handshake(link);
                    self.on_replica_lost(cx, link.peer, out);
                }
                _ => self.on_client_lost(link),
            },
            Event::Started => self.start(cx, out),
            Event::Admin(admin) => self.on_admin(cx, &admin, out),
            Event::Synced(ticket) => {
                self.on_append_only_synced(cx, ticket, out);
                self.on_snapshot_synced(cx, ticket, out);
                self.on_received_snapshot_on_disk(cx, ticket, out);
                self.end_sync(cx, Some(ticket), out);
            }
            // A failed write leaves the old file, which the next start reads.
            Event::DiskFailed => {
                self.on_append_only_failed(cx, out);
                self.on_snapshot_failed(cx, out);
                self.on_received_failed(out);
                self.end_sync(cx, None, out);
                assert!(!self.awaits_snapshot_sync(), "nothing waits for a sync that has failed");
            }
            // Servers use no datagrams.
            Event::Message { .. } | Event::Command { .. } => {}
        }
    }

    fn on_message(&mut self, cx: &mut Cx<'_>, link: LinkId<Port>, message: Message, out: &mut Out) {
        match message {
            Message::Stream(entry) => self.on_stream(cx, entry, out),
            Message::Ack(offset) => self.on_ack(cx, link.peer, offset, out),
            Message::Command { .. } if cx.mutant(SILENT_AFTER_RESTART) && cx.incarnation() > 0 => {}
            Message::Command { number, command } => {
                let caller = Caller { link, number };
                if let Some(reply) = self.execute(cx, caller, &command, out) {
                    out.transmit(link, Message::Reply { number, reply });
                }
            }
            Message::Backlog(mut entries) => {
                if cx.mutant(REVERSE_BACKLOG) {
                    entries.reverse();
                }
                for entry in entries {
                    self.on_stream(cx, entry, out);
                }
            }
            Message::Ping if self.refusal(cx, Access::Ping).is_some() => {
                out.transmit(link, self.refusal_of_replica());
            }
            // A replica that loads a snapshot is alive.
            Message::Newline if !link.is_dialed() => {
                if let Some(replica) = self.replica_mut(link.peer) {
                    replica.acked_at = cx.local_now();
                }
            }
            Message::Ping => {
                let is_postponed = self.postpone_handshake(link);
                if !is_postponed {
                    out.transmit(link, Message::Pong);
                }
            }
            Message::ReplConf => out.transmit(link, Message::Ok),
            Message::Psync { next, is_failover } => {
                if is_failover && !self.take_over(cx, next, out) {
                    // Any error aborts the failover (`syncCommand`, `syncWithMaster`).
                    out.transmit(link, Message::TryLater);
                } else {
                    assert!(!is_failover || self.master.is_none(), "a successor is a master");
                    self.on_psync(cx, link.peer, next, out);
                }
            }
            Message::Pong
            | Message::Ok
            | Message::Continue(_)
            | Message::FullResync(_)
            | Message::TryLater
            | Message::Loading
            | Message::Rdb(_)
            | Message::Part(_)
            | Message::Newline => self.on_handshake(cx, message, out),
            // Servers send no commands, subscribe to nothing and do not read the cluster bus.
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Cx<'_>, timer: Timer, out: &mut Out) {
        match timer {
            Timer::Cron => self.on_cron(cx, out),
            Timer::Reconnect => self.connect(cx, out),
            Timer::Saved => self.on_saved(cx, out),
            Timer::Ready => self.finish_start(cx, out),
            Timer::Loaded => self.on_loaded(cx, out),
            client_pause::UNPAUSE => {
                out.explain_wait(|| Some(super::waits::for_end_of_pause()));
                self.unpause_clients(cx, out);
            }
            Timer::Wait(client) => self.on_wait_timeout(cx, client, out),
            Timer::Shutdown => self.continue_shutdown(cx, out),
            Timer::Rewritten => self.on_rewritten(cx, out),
            Timer::Failover => self.continue_failover(cx, out),
            // The timers of Sentinels and clients, and those of a server that is blocked.
            Timer::Tick | Timer::Retry | Timer::GiveUp | Timer::Unblock | Timer::Inbox => {}
        }
    }

    /// Appends a command to the replication stream, and sends it to the synchronized replicas at
    /// once (`replicationFeedSlaves`).
    ///
    /// Nothing waits for an acknowledgement, so a write that has not left can be lost in a crash.
    fn append(&mut self, cx: &Cx<'_>, entry: Entry, out: &mut Out) {
        // A master that never had a replica has no stream.
        let Some(backlog) = &mut self.backlog else { return };
        let bytes = entry.bytes();
        self.position.offset += bytes;

        // Replicas that still receive a snapshot get the stream later, from this offset on.
        let first_unsent = self.replicas.iter().filter_map(Replica::next_unsent).min();

        for replica in self.replicas.iter_mut().filter(|replica| replica.is_streaming()) {
            if cx.mutant(SEND_LATE) && entry.is_write() {
                // Bug: the write waits for the next acknowledgement of the replica.
                replica.state = ReplicaState::Loading(self.position.offset - bytes);
                continue;
            }

            // A large command travels in parts, of which the last one carries its content.
            for _ in 0..(bytes - 1) / u64::from(PART) {
                out.transmit(replica.link(), Message::Part(PART));
            }
            out.transmit(replica.link(), Message::Stream(entry.clone()));
        }

        // The backlog keeps unsent bytes even beyond its size, up to the limits of output buffers.
        backlog.push_measured(entry, bytes, cx.config().repl_backlog_size, first_unsent);
        if first_unsent.is_some() {
            self.check_buffers(cx, out);
        }
    }
}
