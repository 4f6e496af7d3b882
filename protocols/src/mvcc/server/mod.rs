//! The server: connections, timers, and what figures show of it.

mod queues;
mod statements;
mod versions;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use sim_engine::{
    Cell, Duration, Event, Key, LinkId, Never, NodeId, NodeView, Operation, Ticket, VecMap,
};

use super::client::Session;
use super::config::MvccConfig;
use super::message::{Alarm, Fact, Message};
use super::mutants::VACUUM_IGNORES_SNAPSHOTS;
use super::operation::{DEADLOCK, LOCK_TIMEOUT, Statement};
use super::state::{Disk, Record, Version, Writes, assignments};
use crate::kit::{self, ClientOptions, EventOf, Only, READ, Request, Role, Service, WRITE};
use queues::Queue;
use versions::{RECOVERED, Tuple, Versions, Xid};

type Cx<'a> = kit::Cx<'a, Database>;
type Out = kit::Out<Database>;

/// The most values in a caption or a label, and the most versions of a key that no snapshot sees.
const SHOWN_MAX: usize = 4;
/// The most keys in a table.
const KEYS_MAX: usize = 14;

/// The server. A transaction locks the keys that it has written until its commit is on disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Database {
    disk: Disk,
    versions: Versions,
    /// The open transactions.
    transactions: VecMap<Backend, Transaction>,
    /// The blocked writes by their rows.
    queues: BTreeMap<Key, Queue>,
    /// The commits on their way to the disk.
    commits: VecDeque<Commit>,
    next_xid: Xid,
}

/// The process that serves a connection. It can outlive the connection, so a client can have
/// several.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Backend {
    client: NodeId,
    /// The key of its timers: the number of its client, plus a multiple of the number of nodes.
    number: u16,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Transaction {
    /// The name of its client, for tables.
    name: String,
    kind: Kind,
    /// At snapshot isolation, from its first read or write on.
    snapshot: Option<u64>,
    /// From the start of its first write on.
    xid: Option<Xid>,
    /// While it uses a snapshot: the oldest writer at the time when that was taken.
    xmin: Option<Xid>,
    writes: Writes,
    /// Its blocked write.
    waiting: Option<Request>,
    /// Whether its connection has ended during that write.
    is_abandoned: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Kind {
    /// It ends with `commit` or `abort`.
    Block,
    /// It ends with its only statement.
    Single,
    /// An error has ended a block, and the client has yet to say so.
    Aborted,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Commit {
    ticket: Ticket,
    client: NodeId,
    xid: Xid,
    /// `None` if the connection has ended.
    request: Option<Request>,
    writes: Writes,
}

/// The first values, with a mark if there are more.
fn shown(mut values: impl Iterator<Item = (Key, i64)>) -> String {
    let text = assignments(values.by_ref().take(SHOWN_MAX));
    match (values.next(), text.is_empty()) {
        (Some(_), _) => text + ", …",
        (None, true) => "–".to_owned(),
        (None, false) => text,
    }
}

/// A length of 0 means no limit.
fn set_limit(alarm: Alarm, length: Duration, out: &mut Out) {
    if length > Duration::ZERO {
        out.set_timer(alarm, length);
    }
}

impl Database {
    /// A killed process can leave commits that are not on disk. No reply may show them earlier.
    fn start(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if cx.incarnation() > 0 {
            out.persist(&mut self.disk, Record::Checkpoint);
            out.emit(Fact::Recovered { commit: self.versions.now() });
        }
        set_limit(Alarm::Vacuum, cx.config().autovacuum_naptime, out);
    }

    /// The backend of a client's connection, if that has a transaction.
    fn connected(&self, client: NodeId) -> Option<Backend> {
        let mut own = self.transactions.iter().filter(|(backend, _)| backend.client == client);
        own.find(|(_, open)| !open.is_abandoned).map(|(backend, _)| *backend)
    }

    /// A backend for a new transaction; `None` if abandoned ones have all numbers of the client.
    fn unused(&self, cx: &Cx<'_>, client: NodeId) -> Option<Backend> {
        let numbers = (client.number()..=u16::MAX).step_by(cx.node_list().len());
        let mut backends = numbers.map(|number| Backend { client, number });
        backends.find(|backend| !self.transactions.contains_key(backend))
    }

    /// `None` if a scenario has fired a timer that was not set.
    fn numbered(&self, number: u16) -> Option<Backend> {
        self.transactions.keys().copied().find(|backend| backend.number == number)
    }

    fn transaction(&mut self, backend: Backend) -> &mut Transaction {
        self.transactions.get_mut(&backend).expect("a statement has a transaction")
    }

    /// A backend does not read from its connection during a statement, as with PostgreSQL's
    /// default `client_connection_check_interval`, so a blocked write goes on.
    fn disconnect(&mut self, client: NodeId, out: &mut Out) {
        if let Some(backend) = self.connected(client) {
            let open = self.transaction(backend);
            if open.waiting.is_some() {
                open.is_abandoned = true;
                // By the time that the transaction ends, the client can have another snapshot.
                if open.kind == Kind::Block {
                    out.emit(Fact::SnapshotReleased { client });
                }
            } else {
                self.roll_back(backend, out);
            }
        }
        for commit in self.commits.iter_mut().filter(|commit| commit.client == client) {
            commit.request = None;
        }
    }

    /// The oldest transaction that has begun to write and has not ended, or else the next one.
    fn oldest_writer(&self) -> Xid {
        let open = self.transactions.values().filter_map(|open| open.xid);
        let committing = self.commits.iter().map(|commit| commit.xid);
        open.chain(committing).min().unwrap_or(self.next_xid)
    }

    fn vacuum(&mut self, cx: &Cx<'_>, out: &mut Out) {
        // One old snapshot or writer keeps the replaced versions of all keys.
        let of_snapshots = self.transactions.values().filter_map(|open| open.xmin);
        let mut horizon = of_snapshots.fold(self.oldest_writer(), Xid::min);
        if cx.mutant(VACUUM_IGNORES_SNAPSHOTS) {
            horizon = self.next_xid;
        }
        let removed = self.versions.vacuum(horizon);
        if !removed.is_empty() {
            out.emit(Fact::Vacuumed { versions: shown(removed.into_iter()) });
        }
        out.set_timer(Alarm::Vacuum, cx.config().autovacuum_naptime);
    }

    fn on_timer(&mut self, cx: &Cx<'_>, alarm: Alarm, out: &mut Out) {
        match alarm {
            Alarm::Vacuum => self.vacuum(cx, out),
            Alarm::Deadlock(number) => {
                if let Some(waiter) = self.numbered(number)
                    && self.is_deadlocked(waiter)
                {
                    self.fail_waiter(cx, waiter, DEADLOCK, out);
                }
            }
            Alarm::Lock(number) => {
                if let Some(waiter) = self.numbered(number) {
                    self.fail_waiter(cx, waiter, LOCK_TIMEOUT, out);
                }
            }
            Alarm::Idle(number) => {
                let Some(Backend { client, .. }) = self.numbered(number) else { return };
                out.emit(Fact::Failed { client, error: "idle for too long" });
                out.close(LinkId::accepted(client, ()));
                self.disconnect(client, out);
            }
            Alarm::Retry | Alarm::GiveUp => {}
        }
    }

    /// The newest versions of a key and those of snapshots, by their commits: `x=1 ← c1` is the
    /// one that c1 sees.
    fn labels(&self, key: Key, chain: &[Tuple]) -> VecMap<u64, String> {
        let text = |version: &Version| format!("{key}={}", version.value);
        let newest = chain.iter().rev().take(SHOWN_MAX).map(|tuple| &tuple.version);
        let mut labels: VecMap<u64, String> = newest.map(|it| (it.commit, text(it))).collect();
        let mut seen = BTreeSet::new();
        for open in self.transactions.values() {
            let version = open.snapshot.and_then(|snapshot| self.versions.visible(key, snapshot));
            let Some(version) = version else { continue };
            let label = labels.entry(version.commit).or_insert_with(|| text(&version));
            label.push_str(if seen.insert(version.commit) { " ← " } else { ", " });
            label.push_str(&open.name);
        }
        labels
    }
}

impl Service for Database {
    type Config = MvccConfig;
    type Role = Role;
    type Message = Message;
    type Port = ();
    type Timer = Alarm;
    type Durable = Disk;
    type Command = Only<{ READ | WRITE }>;
    type Admin = Never;
    type Fact = Fact;
    type Router = Session;

    const HAS_CLIENT_TIMES: bool = true;

    fn command_for(operation: &Operation) -> Option<Self::Command> {
        Statement::of(operation)?;
        match operation {
            Operation::Custom(words) => Some(Only::custom(*words)),
            _ => sim_engine::ClientCommand::from_operation(operation),
        }
    }

    fn boot(_: &Cx<'_>, disk: &Disk) -> Self {
        Self {
            disk: disk.clone(),
            versions: Versions::recover(disk),
            transactions: VecMap::new(),
            queues: BTreeMap::new(),
            commits: VecDeque::new(),
            next_xid: RECOVERED + 1,
        }
    }

    fn client(cx: &Cx<'_>) -> ClientOptions {
        cx.node_spec().role.options(cx.config().client_times(), cx.node_list())
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: EventOf<Self>, out: &mut Out) {
        match event {
            Event::Started => self.start(cx, out),
            Event::LinkUp(link) | Event::LinkDown { link, .. } => self.disconnect(link.peer, out),
            Event::Received {
                link,
                message: Message::Statement { request, is_in_transaction },
            } => {
                self.on_statement(cx, link.peer, request, is_in_transaction, out);
            }
            Event::Synced(ticket) => self.publish_up_to(ticket, out),
            Event::Timer(alarm) => self.on_timer(cx, alarm, out),
            // PostgreSQL panics, because the state of its log is unknown.
            Event::DiskFailed => return out.halt(),
            _ => {}
        }
        self.wake_waiters(cx, out);
    }

    fn view(&self) -> NodeView {
        let committed = self.versions.chains().take(KEYS_MAX).flat_map(|(key, chain)| {
            self.labels(key, chain).into_iter().map(move |(commit, label)| (key, label, commit))
        });
        let open = self.transactions.values().map(|open| &open.writes);
        let pending = open.chain(self.commits.iter().map(|commit| &commit.writes)).flatten();
        let pending = pending.map(|(key, value)| (*key, format!("{key}={value}"), 0));
        let mut all: Vec<(Key, String, u64)> = committed.chain(pending).collect();
        all.sort_by_key(|(key, ..)| *key);
        let cell = |((_, value, epoch), index)| Cell { index, value, epoch, committed: epoch > 0 };
        NodeView { cells: all.into_iter().zip(1..).map(cell).collect(), rows: Vec::new() }
    }

    fn wait(&self, cx: &Cx<'_>, alarm: Alarm) -> Option<sim_engine::Wait> {
        alarm.wait(cx.config())
    }
}
