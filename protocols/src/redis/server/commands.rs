//! The execution of client commands.

use std::sync::Arc;

use sim_engine::{Duration, Instant, Key, LinkId};

use super::Server;
use super::administration::report;
use super::admission::Access;
use super::failover::FAILING_OVER;
use crate::redis::admin::Admin;
use crate::redis::facts::Fact;
use crate::redis::mutants::{IGNORE_NX, WAIT_FOR_EARLIER_OFFSET};
use crate::redis::obstacles::Obstacle;
use crate::redis::roles::Port;
use crate::redis::state::{Command, Entry, Hello, Item, Position, Refusal, Reply, Value};
use crate::redis::{Cx, Out};

pub(super) const NO_CLUSTER: Refusal =
    Refusal::Invalid("ERR This instance has cluster support disabled");
/// The hash is that of `while true do end`.
const KILLED: Refusal = Refusal::Invalid(
    "ERR Script killed by user with SCRIPT KILL... script: \
     694a5fe1ddb97a4c6a1bf299d9537c7d3d0f84e7, on @user_script:1.",
);
const NO_LIFETIME: Refusal = Refusal::Invalid("ERR invalid expire time in 'set' command");

/// The connection that sent a command, and the number of the command on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Caller {
    /// The connection.
    pub link: LinkId<Port>,
    /// The number.
    pub number: u64,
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
        let ends_script = |why: &Refusal| *why == Refusal::Busy && *command == Command::ScriptKill;
        if let Some(why) = self.refusal(cx, Access::of(command)).filter(|why| !ends_script(why)) {
            if let Some(obstacle) = Obstacle::of(why)
                && *command != Command::Ping
            {
                out.explain(|| obstacle.meaning(cx.config()));
            }
            return Some(Reply::Error(why));
        }
        if self.postpone(cx, caller, command) {
            return None;
        }
        if let Command::Wait(replicas, timeout) = command {
            if self.master.is_some() {
                return Some(Reply::Error(Refusal::NotMaster));
            }
            return self.wait(cx, caller, (*replicas, *timeout), out);
        }
        self.assert_admitted(command);
        let before = self.position.offset;
        let reply = self.run(cx, caller.link, command, out);
        match command {
            Command::FlushAll => assert!(!self.can_restore_keys(cx), "`FLUSHALL` is final"),
            Command::ConfigRewrite => assert!(self.is_config_saved(), "the file is current"),
            _ => {}
        }
        if cx.mutant(WAIT_FOR_EARLIER_OFFSET) {
            self.written.insert(caller.link.peer, before);
        } else {
            self.written.insert(caller.link.peer, self.position.offset);
        }
        if caller.link.peer == cx.id() {
            let position = self.position;
            let writes = command.effects(&reply).into_iter();
            self.administered.extend(writes.map(|entry| Administered { entry, position }));
        }
        Some(reply)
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
            Command::Set { expires: Some(Duration::ZERO), .. } => Reply::Error(NO_LIFETIME),
            Command::FlushDb => self.flush(cx, Entry::FlushDb, out),
            Command::FlushAll => self.flush(cx, Entry::FlushAll, out),
            Command::Set { key, value, if_absent, expires } => {
                if *if_absent && self.read(cx, *key, out).is_some() && !cx.mutant(IGNORE_NX) {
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
            Command::Incr(key) => self.increment(cx, *key, out),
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
            Command::ScriptKill => self.kill_script(cx, caller, out),
            Command::Publish(hello) => self.publish(cx, hello, out),
            Command::Sentinel(_) => Reply::Error(Refusal::UnknownCommand),
            Command::Cluster(_) => Reply::Error(NO_CLUSTER),
            // Only the last command of a connection can wait.
            Command::Wait(..) => Reply::Number(0),
        }
    }

    fn increment(&mut self, cx: &Cx<'_>, key: Key, out: &mut Out) -> Reply {
        let value = self.read(cx, key, out).map(|item| item.value);
        if value.is_some_and(|value| value.number == i64::MAX) {
            return Reply::Error(Refusal::Invalid("ERR increment or decrement would overflow"));
        }
        if value.is_some_and(|value| !value.is_incrementable()) {
            return Reply::Error(Refusal::Invalid("ERR value is not an integer or out of range"));
        }
        self.write(cx, Entry::Incr(key), out);
        Reply::Number(self.keyspace.get(key).map_or(0, |item| item.value.number))
    }

    fn flush(&mut self, cx: &Cx<'_>, entry: Entry, out: &mut Out) -> Reply {
        let empties_snapshot = entry == Entry::FlushAll;
        self.write(cx, entry, out);
        if empties_snapshot {
            self.on_flushed(cx, out);
        }
        Reply::Ok
    }

    fn kill_script(&mut self, cx: &Cx<'_>, caller: LinkId<Port>, out: &mut Out) -> Reply {
        if !std::mem::take(&mut self.is_busy) {
            return Reply::Error(Refusal::Invalid("NOTBUSY No scripts in execution right now."));
        }
        out.emit(Fact::ScriptKilled { by: caller.peer });
        report(&Admin::EndlessScript {}, &Reply::Error(KILLED), out);
        self.read_stream(cx, out);
        Reply::Ok
    }

    fn publish(&mut self, cx: &Cx<'_>, hello: &Arc<Hello>, out: &mut Out) -> Reply {
        // What a replica publishes itself is not part of the stream.
        if self.master.is_none() {
            self.append(cx, Entry::Publish(Arc::clone(hello)), out);
        }
        Reply::Receivers(self.clients.publish(hello, out))
    }

    /// Returns what is stored under a key, unless it has expired.
    pub(in crate::redis) fn living(&self, now: Instant, key: Key) -> Option<Item> {
        let is_alive = |item: &Item| item.expires_at.is_none_or(|at| millis(now) < at);
        self.keyspace.get(key).copied().filter(is_alive)
    }

    /// The same, but a master deletes an expired key unless it is paused.
    fn read(&mut self, cx: &Cx<'_>, key: Key, out: &mut Out) -> Option<Item> {
        let item = self.living(cx.local_now(), key);
        if item.is_none() && self.keyspace.get(key).is_some() && self.may_expire() {
            self.write(cx, Entry::Del(key), out);
        }
        item
    }

    const fn may_expire(&self) -> bool {
        self.master.is_none() && !self.is_paused()
    }

    /// Returns `true` if the server has keys that it should delete now.
    pub(super) fn keeps_expired(&self, cx: &Cx<'_>) -> bool {
        self.may_expire() && !self.keyspace.expired(millis(cx.local_now())).is_empty()
    }

    /// A master deletes the keys that have expired.
    pub(in crate::redis) fn delete_expired(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if self.may_expire() {
            for key in self.keyspace.expired(millis(cx.local_now())) {
                self.write(cx, Entry::Del(key), out);
            }
        }
    }

    /// Changes the data and appends the change to the replication stream.
    pub(in crate::redis) fn write(&mut self, cx: &Cx<'_>, entry: Entry, out: &mut Out) {
        self.change_keys(&entry);
        if !std::mem::replace(&mut self.is_selected, true) {
            self.append(cx, Entry::Select, out);
        }
        self.log(cx, &entry, out);
        self.append(cx, entry, out);
    }

    pub(in crate::redis) fn change_keys(&mut self, entry: &Entry) {
        entry.apply(Arc::make_mut(&mut self.keyspace));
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
            // An absolute time: a replica or a restart executes the command later.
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
}

const fn millis(time: Instant) -> u64 {
    time.nanos() / 1_000_000
}

fn deadline(cx: &Cx<'_>, after: Duration) -> u64 {
    millis(cx.local_now()) + after.as_millis()
}
