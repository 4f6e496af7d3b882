//! The execution of statements: snapshots, locks and commits.

use sim_engine::{Key, LinkId, NodeId, Reply, Ticket};

use super::{Commit, Cx, Database, Kind, Out, Transaction, Waiter, set_limit, shown};
use crate::kit::{Answer, Request};
use crate::mvcc::message::{Alarm, Fact, Message};
use crate::mvcc::mutants::{
    COMMIT_BEFORE_SYNC, DIRTY_READ, LAST_COMMITTER_WINS, READ_NEWEST, ROLLBACK_LOGS_COMMIT,
};
use crate::mvcc::operation::{ABORTED, CONCURRENT_UPDATE, ROLLED_BACK, Statement};
use crate::mvcc::state::{Record, Writes};

const DONE: Answer = Answer::Applied(Reply::Done);

impl Database {
    pub(super) fn on_statement(
        &mut self,
        cx: &Cx<'_>,
        client: NodeId,
        request: Request,
        is_in_transaction: bool,
        out: &mut Out,
    ) {
        let statement = Statement::of(&request.operation).expect("clients send only statements");
        let kind = match (self.transactions.get(&client), statement) {
            (Some(open), _) => open.kind,
            // The transaction has ended with an earlier connection.
            (None, _) if is_in_transaction => Kind::Aborted,
            (None, Statement::Begin) => Kind::Block,
            (None, _) => Kind::Single,
        };
        self.open(cx, client, kind);
        out.cancel_timer(Alarm::Idle(client.number()));
        match (statement, kind) {
            (Statement::Abort, _) | (Statement::Commit, Kind::Aborted) => {
                let ended = self.end(client, out);
                if cx.mutant(ROLLBACK_LOGS_COMMIT)
                    && let Some(Transaction { writes, .. }) = ended
                    && !writes.is_empty()
                {
                    out.persist_in_background(&mut self.disk, Record::Commit { client, writes });
                }
                let is_asked = statement == Statement::Abort;
                let answer = if is_asked { DONE } else { Answer::Refused(ROLLED_BACK) };
                self.respond(cx, client, &request, answer, out);
            }
            (_, Kind::Aborted) => self.respond(cx, client, &request, Answer::Refused(ABORTED), out),
            (Statement::Begin, _) => self.respond(cx, client, &request, DONE, out),
            (Statement::Commit, _) => self.commit(cx, client, request, out),
            (Statement::Read(key), _) => {
                let value = self.read(cx, client, key, out);
                if kind == Kind::Single {
                    self.end(client, out);
                }
                self.respond(cx, client, &request, Answer::Applied(Reply::Value(value)), out);
            }
            (Statement::Write(..), _) => drop(self.write(cx, client, request, out)),
        }
    }

    fn open(&mut self, cx: &Cx<'_>, client: NodeId, kind: Kind) {
        self.transactions.entry(client).or_insert_with(|| {
            let name = cx.node_list().name(client).to_owned();
            Transaction { name, kind, snapshot: None, writes: Writes::new() }
        });
    }

    /// Ends the transaction of a client. Unless they are committed, its writes and locks are gone.
    pub(super) fn end(&mut self, client: NodeId, out: &mut Out) -> Option<Transaction> {
        let ended = self.transactions.remove(&client)?;
        self.stop_waiting(client, out);
        out.cancel_timer(Alarm::Idle(client.number()));
        if ended.kind == Kind::Block {
            out.emit(Fact::SnapshotReleased { client });
        }
        Some(ended)
    }

    fn respond(&self, cx: &Cx<'_>, client: NodeId, to: &Request, answer: Answer, out: &mut Out) {
        out.transmit(LinkId::accepted(client, ()), Message::Response(to.respond(answer)));
        if self.transactions.contains_key(&client) {
            let limit = cx.config().idle_in_transaction_session_timeout;
            set_limit(Alarm::Idle(client.number()), limit, out);
        }
    }

    /// The snapshot of a statement. That of a transaction is taken at its first read or write.
    fn snapshot(&mut self, cx: &Cx<'_>, client: NodeId, out: &mut Out) -> u64 {
        let commit = self.versions.now();
        let open = self.transactions.get_mut(&client).expect("a statement has a transaction");
        if cx.config().keeps_snapshots() && open.snapshot.is_none() {
            open.snapshot = Some(commit);
            if open.kind == Kind::Block {
                out.emit(Fact::SnapshotTaken {
                    client,
                    commit,
                    sees: shown(self.versions.values()),
                });
            }
        }
        open.snapshot.unwrap_or(commit)
    }

    /// A read never waits.
    fn read(&mut self, cx: &Cx<'_>, client: NodeId, key: Key, out: &mut Out) -> Option<i64> {
        let mut snapshot = self.snapshot(cx, client, out);
        if let Some(own) = self.transactions[&client].writes.get(&key) {
            return Some(*own);
        }
        if cx.mutant(DIRTY_READ)
            && let Some(dirty) = self.transactions.values().find_map(|open| open.writes.get(&key))
        {
            return Some(*dirty);
        }
        if cx.mutant(READ_NEWEST) {
            snapshot = self.versions.now();
        }
        if let Some(newest) = self.versions.hidden(key, snapshot) {
            out.emit(Fact::OldVersionRead { client, key, newest });
        }
        self.versions.visible(key, snapshot).map(|version| version.value)
    }

    /// Executes a write, or tries again. Returns `true` if it has to wait.
    fn write(&mut self, cx: &Cx<'_>, client: NodeId, request: Request, out: &mut Out) -> bool {
        let Some(Statement::Write(key, value)) = Statement::of(&request.operation) else {
            unreachable!("only writes wait")
        };
        let snapshot = self.snapshot(cx, client, out);
        let mut is_too_late = self.versions.hidden(key, snapshot).is_some();
        if cx.mutant(LAST_COMMITTER_WINS) {
            is_too_late = false;
        }
        if is_too_late {
            self.fail(cx, client, &request, CONCURRENT_UPDATE, out);
            return false;
        }
        if let Some(holder) = self.holder(key, client) {
            self.wait(cx, Waiter { client, request, holder }, out);
            return true;
        }
        self.stop_waiting(client, out);
        let open = self.transactions.get_mut(&client).expect("a statement has a transaction");
        open.writes.insert(key, value);
        if open.kind == Kind::Single {
            self.commit(cx, client, request, out);
        } else {
            self.respond(cx, client, &request, DONE, out);
        }
        false
    }

    /// The client of another transaction that has locked a key.
    fn holder(&self, key: Key, except: NodeId) -> Option<NodeId> {
        let others = self.transactions.iter().filter(|(client, _)| **client != except);
        let open = others.map(|(client, open)| (*client, &open.writes));
        let mut all = open.chain(self.commits.iter().map(|commit| (commit.client, &commit.writes)));
        all.find(|(_, writes)| writes.contains_key(&key)).map(|(client, _)| client)
    }

    /// A waiter keeps its place if the lock passes to another one, but its timers start again.
    fn wait(&mut self, cx: &Cx<'_>, waiter: Waiter, out: &mut Out) {
        let Waiter { client, request, holder } = waiter;
        match self.waiters.iter_mut().find(|other| other.client == client) {
            Some(known) if known.holder == holder => return,
            Some(known) => *known = waiter,
            None => self.waiters.push(waiter),
        }
        out.emit(Fact::WriteBlocked { client, key: request.key(), holder });
        out.set_timer(Alarm::Deadlock(client.number()), cx.config().deadlock_timeout);
        set_limit(Alarm::Lock(client.number()), cx.config().lock_timeout, out);
    }

    fn stop_waiting(&mut self, client: NodeId, out: &mut Out) {
        if let Some(place) = self.waiters.iter().position(|waiter| waiter.client == client) {
            self.waiters.remove(place);
            out.cancel_timer(Alarm::Deadlock(client.number()));
            out.cancel_timer(Alarm::Lock(client.number()));
        }
    }

    /// A waiter that fails releases locks, so the earlier ones then try again.
    pub(super) fn wake_waiters(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let mut place = 0;
        while let Some(&waiter) = self.waiters.get(place) {
            let waits =
                self.waits_for_open(waiter) || self.write(cx, waiter.client, waiter.request, out);
            place = if waits { place + 1 } else { 0 };
        }
    }

    /// Returns `false` if the holder has ended, or its commit is on its way to the disk.
    fn waits_for_open(&self, waiter: Waiter) -> bool {
        let holder = self.transactions.get(&waiter.holder);
        holder.is_some_and(|open| open.writes.contains_key(&waiter.request.key()))
    }

    pub(super) fn is_deadlocked(&self, client: NodeId) -> bool {
        let holder_of = |waiting: &NodeId| {
            let waiter = self.waiters.iter().find(|waiter| waiter.client == *waiting)?;
            self.waits_for_open(*waiter).then_some(waiter.holder)
        };
        let holders = std::iter::successors(holder_of(&client), holder_of);
        holders.take(self.waiters.len()).any(|holder| holder == client)
    }

    pub(super) fn fail_waiter(
        &mut self,
        cx: &Cx<'_>,
        client: NodeId,
        error: &'static str,
        out: &mut Out,
    ) {
        if let Some(waiter) = self.waiters.iter().find(|waiter| waiter.client == client).copied() {
            self.fail(cx, client, &waiter.request, error, out);
        }
    }

    /// An error releases the locks at once. A block stays aborted until its client ends it.
    fn fail(
        &mut self,
        cx: &Cx<'_>,
        client: NodeId,
        request: &Request,
        error: &'static str,
        out: &mut Out,
    ) {
        out.emit(Fact::Failed { client, error });
        if self.end(client, out).is_some_and(|ended| ended.kind == Kind::Block) {
            self.open(cx, client, Kind::Aborted);
        }
        self.respond(cx, client, request, Answer::Refused(error), out);
    }

    fn commit(&mut self, cx: &Cx<'_>, client: NodeId, request: Request, out: &mut Out) {
        let writes = self.end(client, out).expect("a statement has a transaction").writes;
        if writes.is_empty() {
            return self.respond(cx, client, &request, DONE, out);
        }
        let record = Record::Commit { client, writes: writes.clone() };
        let ticket = out.persist_in_background(&mut self.disk, record);
        self.commits.push_back(Commit { ticket, client, request: Some(request), writes });
        if cx.mutant(COMMIT_BEFORE_SYNC) {
            self.publish_up_to(ticket, out);
        }
    }

    /// Makes the commits visible that are on disk.
    pub(super) fn publish_up_to(&mut self, synced: Ticket, out: &mut Out) {
        let count = self.commits.iter().take_while(|commit| commit.ticket <= synced).count();
        for Commit { client, request, writes, .. } in self.commits.drain(..count) {
            self.versions.commit(&writes);
            let commit = self.versions.now();
            out.emit(Fact::Committed { client, commit, writes: shown(writes.into_iter()) });
            if let Some(request) = request {
                out.transmit(
                    LinkId::accepted(client, ()),
                    Message::Response(request.respond(DONE)),
                );
            }
        }
    }
}
