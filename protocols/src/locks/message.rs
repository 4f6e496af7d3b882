//! The messages. Those of Redis and ZooKeeper have labels without the name of the only lock.

use sim_engine::{Duration, Payload};

use super::state::{Asked, Owner, Request, granted};
use crate::redis::state::{Command, Entry, Reply};
use crate::zab::{Call, Outcome, Path};
use crate::{kit, redis, zab};

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Message {
    /// A statement for the database.
    #[message(label = request.statement(), bytes = 64)]
    Command { number: u64, request: Request, owner: Owner },
    /// The id of the affected row, if there is one.
    #[message(label = if row.is_some() { "1 row" } else { "0 rows" })]
    Reply { number: u64, row: Option<u64> },
    /// The first or the last write of a job.
    #[message(label = token.map_or("write".to_owned(), |n| format!("write, token {n}")))]
    Write { job: u64, token: Option<u64>, is_last: bool },
    /// The reply of the store.
    #[message(label = if *is_accepted { "ok" } else { "refused" })]
    WriteReply { job: u64, is_last: bool, is_accepted: bool },
    /// A message of Redis.
    #[message(
        kind = redis_kind(it), kinds = &["Replication", "Control"], label = redis_label(it),
        bytes = it.bytes(), routine = !is_about_lock(it)
    )]
    #[message(meanings = it.meanings())]
    Redis(redis::Message),
    /// A message of ZooKeeper.
    #[message(
        kind = zookeeper_kind(it), kinds = &["WatchEvent", "Zab"], label = zookeeper_label(it),
        bytes = it.bytes(), routine = zookeeper_kind(it) == "Zab"
    )]
    #[message(meanings = it.meanings())]
    Zookeeper(zab::Message),
}

impl Message {
    /// Returns the request for a key or a row in this message.
    pub(super) fn asked(&self) -> Option<Asked> {
        match *self {
            Self::Command { number, request, owner } => {
                Some(Asked { number, request, owner: Some(owner) })
            }
            Self::Redis(redis::Message::Command { number, ref command }) => {
                Asked::of(number, command)
            }
            _ => None,
        }
    }

    /// Returns `true` for a positive reply to this request of an owner.
    pub(super) fn grants(&self, request: u64, owner: Owner) -> bool {
        match self {
            Self::Reply { number, row } => *number == request && row.is_some(),
            Self::Redis(redis::Message::Reply { number, reply }) => {
                *number == request && granted(reply, owner).is_some()
            }
            _ => false,
        }
    }
}

fn redis_kind(message: &redis::Message) -> &'static str {
    match message {
        redis::Message::Command { .. } | redis::Message::Reply { .. } => message.kind(),
        redis::Message::Stream(entry) if entry.is_write() => "Replication",
        _ => "Control",
    }
}

fn is_about_lock(message: &redis::Message) -> bool {
    match message {
        redis::Message::Command { command: Command::Sentinel(_), .. }
        | redis::Message::Reply { reply: Reply::MasterDown { .. } | Reply::Address(_), .. } => {
            false
        }
        redis::Message::Command { .. } | redis::Message::Reply { .. } => !message.is_routine(),
        redis::Message::Stream(entry) => entry.is_write(),
        _ => false,
    }
}

fn redis_label(message: &redis::Message) -> String {
    let timed = |seconds: &str, millis: &str, ttl: &Duration| match ttl.as_millis() {
        ms if ms % 1_000 == 0 => format!("{seconds} {}", ms / 1_000),
        ms => format!("{millis} {ms}"),
    };
    match message {
        redis::Message::Command { command, .. } => match command {
            Command::Set { expires: None, .. } => "SETNX".to_owned(),
            Command::Set { expires: Some(ttl), .. } => timed("SET NX EX", "SET NX PX", ttl),
            Command::Expire(_, ttl) => timed("EXPIRE", "PEXPIRE", ttl),
            Command::CompareAndExpire(.., ttl) => timed("EXPIRE", "PEXPIRE", ttl) + " if own",
            Command::CompareAndDelete(..) => "DEL if own".to_owned(),
            Command::Transaction(_) if command.is_write() => "INCR token".to_owned(),
            _ => command.to_string(),
        },
        redis::Message::Reply { reply: Reply::Value(_), .. } => "owner".to_owned(),
        redis::Message::Reply { reply: Reply::List(replies), .. } => {
            replies.last().map(Reply::to_string).unwrap_or_default()
        }
        redis::Message::Stream(Entry::Set { key, .. }) => format!("SET {key}"),
        _ => message.to_string(),
    }
}

fn zookeeper_kind(message: &zab::Message) -> &'static str {
    match message {
        zab::Message::ClientRequest { .. } => "Command",
        zab::Message::ClientReply { .. } => "Reply",
        zab::Message::WatchEvent { .. } => "WatchEvent",
        _ => "Zab",
    }
}

/// The short name of a znode: `#3` for `/lock/0000000003`.
pub(super) fn znode(path: &Path) -> String {
    path.child.map_or_else(|| path.to_string(), |number| format!("#{number}"))
}

fn zookeeper_label(message: &zab::Message) -> String {
    match message {
        zab::Message::ClientRequest { call, .. } => match call {
            Call::Create { is_sequential: true, .. } => "create -e -s".to_owned(),
            Call::Read { path, watch: true, .. } => format!("watch {}", znode(path)),
            Call::Read { path, kind, .. } => format!("{} {}", kind.command(), znode(path)),
            Call::Delete { path, .. } => format!("delete {}", znode(path)),
            _ => call.to_string(),
        },
        zab::Message::ClientReply { answer, .. } => match answer {
            Outcome::Created(path) => znode(path),
            Outcome::Children(paths) => {
                format!("[{}]", paths.iter().map(znode).collect::<Vec<_>>().join(" "))
            }
            Outcome::Stat(Some(_)) => "exists".to_owned(),
            _ => answer.to_string(),
        },
        zab::Message::WatchEvent { watch, what, .. } => format!("{} {what}", znode(&watch.1)),
        _ => message.to_string(),
    }
}
