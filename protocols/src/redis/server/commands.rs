//! The execution of client commands.

use std::sync::Arc;

use sim_engine::{Duration, Key, LinkId};

use super::administration::report;
use super::failover::FAILING_OVER;
use super::{Replica, Server};
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::mutants::{WAIT_COUNTS_ALL, WAIT_FOR_EARLIER_OFFSET};
use crate::redis::roles::{Port, Timer};
use crate::redis::state::{Command, Entry, Hello, Item, Position, Refusal, Reply, Value};
use crate::redis::{Cx, Out};

/// The connection that sent a command, and the number of the command on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Caller {
    /// The connection.
    pub link: LinkId<Port>,
    /// The number.
    pub number: u64,
}

/// A client that waits for the acknowledgements of replicas.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Waiting {
    caller: Caller,
    /// The offset after the last write of the client.
    offset: u64,
    replicas: u32,
    timeout: Duration,
}

/// A write of the administrator.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::redis) struct Administered {
    pub(in crate::redis) entry: Entry,
    /// The position after the command.
    pub(in crate::redis) position: Position,
}

impl Server {
    /// Executes a command. Returns `None` if the reply follows later.
    pub fn execute(
        &mut self,
        cx: &mut Cx<'_>,
        caller: Caller,
        command: &Command,
        out: &mut Out,
    ) -> Option<Reply> {
        if let Some(why) = self.refusal(cx, command) {
            return Some(Reply::Error(why));
        }
        if self.postpone(caller, command) {
            return None;
        }
        if let Command::Wait(replicas, timeout) = command {
            return self.wait(cx, caller, (*replicas, *timeout), out);
        }
        let before = self.position.offset;
        let reply = self.run(cx, caller.link, command, out);
        if cx.mutant(WAIT_FOR_EARLIER_OFFSET) {
            self.written.insert(caller.link.peer, before);
        } else if self.position.offset != before {
            self.written.insert(caller.link.peer, self.position.offset);
        }
        if caller.link.peer == cx.id() {
            let position = self.position;
            let writes = command.effects(&reply).into_iter();
            self.administered.extend(writes.map(|entry| Administered { entry, position }));
        }
        Some(reply)
    }

    /// Returns the reason why the server does not execute a command now.
    fn refusal(&self, cx: &Cx<'_>, command: &Command) -> Option<Refusal> {
        let config = cx.config();
        let reads_or_writes = command.key().is_some();
        let is_write = command.is_write();
        if self.is_loading() && !matches!(command, Command::Info) {
            return Some(Refusal::Loading);
        }
        if self.is_busy && *command != Command::ScriptKill {
            return Some(Refusal::Busy);
        }
        match &self.master {
            Some(_) if matches!(command, Command::Wait(..)) => Some(Refusal::NotMaster),
            Some(master)
                if reads_or_writes && !master.is_up() && !config.replica_serve_stale_data =>
            {
                Some(Refusal::MasterDown)
            }
            Some(_) => is_write.then_some(Refusal::ReadOnly),
            None => (is_write && self.good_replicas < config.min_replicas_to_write)
                .then_some(Refusal::NoReplicas),
        }
    }

    fn run(
        &mut self,
        cx: &mut Cx<'_>,
        caller: LinkId<Port>,
        command: &Command,
        out: &mut Out,
    ) -> Reply {
        match command {
            Command::Ping => Reply::Pong,
            Command::Info => Reply::Info(Box::new(self.info(cx))),
            Command::DbSize => {
                Reply::Number(i64::try_from(self.keyspace.len()).unwrap_or(i64::MAX))
            }
            Command::Get(key) => {
                self.read(cx, *key, out).map_or(Reply::Nil, |item| Reply::Value(item.value))
            }
            Command::Set { key, value, if_absent, expires } => {
                if *if_absent && self.read(cx, *key, out).is_some() {
                    return Reply::Nil;
                }
                let expires_at = expires.map(|after| deadline(cx, after));
                self.write(
                    cx,
                    Entry::Set { key: *key, item: Item { value: *value, expires_at } },
                    out,
                );
                Reply::Ok
            }
            Command::Del(key) => {
                let exists = self.read(cx, *key, out).is_some();
                if exists {
                    self.write(cx, Entry::Del(*key), out);
                }
                Reply::Number(i64::from(exists))
            }
            Command::Incr(key) => {
                self.read(cx, *key, out);
                self.write(cx, Entry::Incr(*key), out);
                Reply::Number(self.keyspace.get(*key).map_or(0, |item| item.value.number))
            }
            Command::Expire(key, after) => self.expire(cx, (*key, None), *after, out),
            Command::CompareAndExpire(key, value, after) => {
                self.expire(cx, (*key, Some(*value)), *after, out)
            }
            Command::CompareAndSet(key, old, new) => {
                self.replace(cx, (*key, *old), Some(*new), out)
            }
            Command::CompareAndDelete(key, old) => self.replace(cx, (*key, *old), None, out),
            Command::Transaction(commands) => self.transaction(cx, caller, commands, out),
            Command::ReplicaOf(_) if self.failover.is_some() => Reply::Error(FAILING_OVER),
            Command::ReplicaOf(Some(master)) => {
                self.follow(cx, *master, out);
                Reply::Ok
            }
            Command::ReplicaOf(None) => {
                self.promote(cx, out);
                Reply::Ok
            }
            Command::ConfigRewrite => {
                self.rewrite_config(out);
                Reply::Ok
            }
            Command::ClientKill => {
                self.clients.disconnect_others(caller, out);
                Reply::Ok
            }
            Command::ScriptKill => self.kill_script(caller, out),
            Command::Publish(hello) => self.publish(cx, hello, out),
            Command::Sentinel(_) | Command::Cluster(_) => Reply::Error(Refusal::UnknownCommand),
            // Only the last command of a connection can wait.
            Command::Wait(..) => Reply::Number(0),
        }
    }

    fn kill_script(&mut self, caller: LinkId<Port>, out: &mut Out) -> Reply {
        if std::mem::take(&mut self.is_busy) {
            out.emit(Fact::ScriptKilled { by: caller.peer });
        }
        Reply::Ok
    }

    fn publish(&mut self, cx: &Cx<'_>, hello: &Arc<Hello>, out: &mut Out) -> Reply {
        // What a replica publishes itself is not part of the stream.
        if self.master.is_none() {
            self.append(cx, Entry::Publish(Arc::clone(hello)), out);
        }
        Reply::Receivers(self.clients.publish(hello, out))
    }

    /// Returns what is stored under a key. A master deletes an expired key; a replica hides it.
    fn read(&mut self, cx: &Cx<'_>, key: Key, out: &mut Out) -> Option<Item> {
        let item = *self.keyspace.get(key)?;
        if item.expires_at.is_none_or(|at| now(cx) < at) {
            return Some(item);
        }
        if self.master.is_none() {
            self.write(cx, Entry::Del(key), out);
        }
        None
    }

    /// A master deletes the keys that have expired.
    pub(super) fn delete_expired(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if self.master.is_none() {
            for key in self.keyspace.expired(now(cx)) {
                self.write(cx, Entry::Del(key), out);
            }
        }
    }

    /// Changes the data and appends the change to the replication stream.
    pub(in crate::redis) fn write(&mut self, cx: &Cx<'_>, entry: Entry, out: &mut Out) {
        entry.apply(Arc::make_mut(&mut self.keyspace));
        if !std::mem::replace(&mut self.is_selected, true) {
            self.append(cx, Entry::Select, out);
        }
        self.append(cx, entry, out);
    }

    /// Lets a key expire, unless it lacks the expected value. Returns whether it did.
    fn expire(
        &mut self,
        cx: &Cx<'_>,
        (key, expected): (Key, Option<Value>),
        after: Duration,
        out: &mut Out,
    ) -> Reply {
        let item = self.read(cx, key, out);
        let applies = item.is_some_and(|item| expected.is_none_or(|it| it == item.value));
        if applies {
            self.write(cx, Entry::ExpireAt(key, deadline(cx, after)), out);
        }
        Reply::Number(i64::from(applies))
    }

    /// Replaces or deletes a value if it is the expected one. Returns whether it was.
    fn replace(
        &mut self,
        cx: &Cx<'_>,
        (key, old): (Key, Value),
        new: Option<Value>,
        out: &mut Out,
    ) -> Reply {
        let item = self.read(cx, key, out).filter(|item| item.value.number == old.number);
        let Some(item) = item else { return Reply::Number(0) };
        let entry =
            new.map_or(Entry::Del(key), |value| Entry::Set { key, item: Item { value, ..item } });
        self.write(cx, entry, out);
        Reply::Number(1)
    }

    /// Executes commands without any others in between, also at the replicas.
    fn transaction(
        &mut self,
        cx: &mut Cx<'_>,
        caller: LinkId<Port>,
        commands: &[Command],
        out: &mut Out,
    ) -> Reply {
        let has_writes = commands.iter().any(Command::is_write);
        if has_writes {
            self.append(cx, Entry::Multi, out);
        }
        let run = |command| self.run(cx, caller, command, out);
        let replies = commands.iter().map(run).collect();
        if has_writes {
            self.append(cx, Entry::Exec, out);
        }
        Reply::List(replies)
    }

    fn wait(
        &mut self,
        cx: &Cx<'_>,
        caller: Caller,
        (replicas, timeout): (u32, Duration),
        out: &mut Out,
    ) -> Option<Reply> {
        let offset = self.written.get(&caller.link.peer).copied().unwrap_or(0);
        let acknowledged = self.acknowledged(cx, offset);
        let waiting = Waiting { caller, offset, replicas, timeout };
        if acknowledged >= replicas {
            if caller.link.peer != cx.id() {
                report_wait(cx, &waiting, acknowledged, out);
            }
            return Some(Reply::Number(i64::from(acknowledged)));
        }
        self.append(cx, Entry::GetAck, out);
        self.waiting.push(waiting);
        if timeout > Duration::ZERO {
            out.set_timer(Timer::Wait(u64::from(caller.link.peer.number())), timeout);
        }
        None
    }

    /// The number of replicas that have executed the stream up to `offset`.
    fn acknowledged(&self, cx: &Cx<'_>, offset: u64) -> u32 {
        let has =
            |it: &&Replica| it.is_online() && (it.acked >= offset || cx.mutant(WAIT_COUNTS_ALL));
        u32::try_from(self.replicas.iter().filter(has).count()).unwrap_or(u32::MAX)
    }

    /// Replies to the clients that wait for no more than the current acknowledgements.
    pub(super) fn on_acknowledged(&mut self, cx: &Cx<'_>, out: &mut Out) {
        self.finish_waiting(cx, out, |it, acknowledged| acknowledged >= it.replicas);
    }

    pub(super) fn on_wait_timeout(&mut self, cx: &Cx<'_>, client: u64, out: &mut Out) {
        self.finish_waiting(cx, out, |it, _| u64::from(it.caller.link.peer.number()) == client);
    }

    fn finish_waiting(
        &mut self,
        cx: &Cx<'_>,
        out: &mut Out,
        is_done: impl Fn(&Waiting, u32) -> bool,
    ) {
        for waiting in std::mem::take(&mut self.waiting) {
            let replicas = self.acknowledged(cx, waiting.offset);
            if is_done(&waiting, replicas) {
                let caller = waiting.caller;
                report_wait(cx, &waiting, replicas, out);
                finish(caller, Reply::Number(i64::from(replicas)), out);
            } else {
                self.waiting.push(waiting);
            }
        }
    }

    /// The server becomes a replica: `WAIT` cannot end as expected.
    pub(super) fn unblock_waiting(&mut self, out: &mut Out) {
        for waiting in std::mem::take(&mut self.waiting) {
            finish(waiting.caller, Reply::Error(Refusal::Unblocked), out);
        }
    }

    pub(super) fn on_client_lost(&mut self, link: LinkId<Port>) {
        self.clients.remove(link);
        let client = link.peer;
        self.written.remove(&client);
        self.waiting.retain(|waiting| waiting.caller.link.peer != client);
    }
}

/// Reports the number of replicas that `WAIT` returns.
fn report_wait(cx: &Cx<'_>, waiting: &Waiting, replicas: u32, out: &mut Out) {
    let client = waiting.caller.link.peer;
    if client == cx.id() {
        let command = Command::Wait(waiting.replicas, waiting.timeout);
        report(&command, &Reply::Number(i64::from(replicas)), out);
    } else {
        out.emit(Fact::WaitReply { client, replicas, offset: waiting.offset });
    }
}

fn finish(Caller { link, number }: Caller, reply: Reply, out: &mut Out) {
    out.cancel_timer(Timer::Wait(u64::from(link.peer.number())));
    out.transmit(link, Message::Reply { number, reply });
}

/// The wall clock in milliseconds.
fn now(cx: &Cx<'_>) -> u64 {
    cx.local_now().nanos() / 1_000_000
}

fn deadline(cx: &Cx<'_>, after: Duration) -> u64 {
    now(cx) + after.as_millis()
}
