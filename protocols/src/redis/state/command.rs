//! The commands of clients.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use sim_engine::{Duration, Key, NodeId};

use super::entry::Entry;
use super::hello::Hello;
use super::keyspace::{Item, Value};
use super::reply::Reply;
use super::sentinel::Query;
use crate::redis::state::cluster::ClusterCommand;

/// A command to a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Command {
    /// Returns `PONG`.
    Ping,
    /// Returns the state of the server.
    Info,
    /// Returns the value of a key.
    Get(Key),
    /// Stores a value.
    Set {
        /// The key.
        key: Key,
        /// The value.
        value: Value,
        /// Only if the key does not exist (`NX`).
        if_absent: bool,
        /// The time after which the key expires (`PX`).
        expires: Option<Duration>,
    },
    /// Deletes a key.
    Del(Key),
    /// Increments a number.
    Incr(Key),
    /// Lets a key expire.
    Expire(Key, Duration),
    /// Returns the number of keys.
    DbSize,
    /// A script: stores the second value if the key has the first one.
    CompareAndSet(Key, Value, Value),
    /// A script: deletes the key if it has this value.
    CompareAndDelete(Key, Value),
    /// `MULTI`, the commands, `EXEC`: all of them are executed, or none.
    Transaction(Vec<Command>),
    /// Waits until this number of replicas has acknowledged the writes of the connection, or for
    /// this time. 0 is unlimited.
    Wait(u32, Duration),
    /// `REPLICAOF host port`, or `REPLICAOF NO ONE`.
    ReplicaOf(Option<NodeId>),
    /// `CONFIG REWRITE`: the role survives a restart.
    ConfigRewrite,
    /// `CLIENT KILL TYPE normal` and `TYPE pubsub`: closes the connections of all other clients.
    ClientKill,
    /// `SCRIPT KILL`: ends a script that has not written.
    ScriptKill,
    /// Publishes a message to the subscribers of the server and of its replicas.
    Publish(Arc<Hello>),
    /// A command that only Sentinels execute.
    Sentinel(Query),
    /// A command that only nodes of a cluster execute.
    Cluster(Box<ClusterCommand>),
    /// A script: lets the key expire after this time if it has this value.
    CompareAndExpire(Key, Value, Duration),
    /// Deletes all keys.
    FlushAll,
    /// The same, but the snapshot on disk remains.
    FlushDb,
}

/// The commands that an administrator can type.
const SUPPORTED: &str = "GET, MGET, SET [NX] [EX | PX], DEL, INCR, EXPIRE, PEXPIRE, KEYS PREFIX*, \
                         DBSIZE, FLUSHALL, FLUSHDB, PING, WAIT, REPLICAOF, FAILOVER, SHUTDOWN, \
                         SAVE, BGSAVE, CONFIG SET, CONFIG REWRITE, CLIENT KILL [TYPE replica], \
                         CLIENT PAUSE, CLIENT UNPAUSE, ROLE, DEBUG SLEEP, SCRIPT KILL, MIGRATE, \
                         CLUSTER ..., and SENTINEL FAILOVER, RESET, CKQUORUM, SET and \
                         GET-MASTER-ADDR-BY-NAME";

impl Command {
    /// Returns `true` if the command can change keys.
    pub fn is_write(&self) -> bool {
        match self {
            Self::Set { .. }
            | Self::Del(_)
            | Self::Incr(_)
            | Self::Expire(..)
            | Self::CompareAndSet(..)
            | Self::CompareAndExpire(..)
            | Self::CompareAndDelete(..)
            | Self::FlushAll
            | Self::FlushDb => true,
            Self::Transaction(commands) => commands.iter().any(Self::is_write),
            Self::Cluster(command) => command.is_write(),
            Self::Ping
            | Self::Info
            | Self::Get(_)
            | Self::DbSize
            | Self::Wait(..)
            | Self::ReplicaOf(_)
            | Self::ConfigRewrite
            | Self::ClientKill
            | Self::ScriptKill
            | Self::Publish(_)
            | Self::Sentinel(_) => false,
        }
    }

    /// Returns the changes that a reply to this command confirms. All times of expiry are 0.
    pub(in crate::redis) fn effects(&self, reply: &Reply) -> Vec<Entry> {
        let set = |key, value, expires_at| Entry::Set { key, item: Item { value, expires_at } };
        let entry = match (self, reply) {
            (Self::Set { key, value, expires, .. }, Reply::Ok) => {
                set(*key, *value, expires.and(Some(0)))
            }
            (Self::CompareAndSet(key, _, value), Reply::Number(1)) => set(*key, *value, None),
            (Self::Del(key) | Self::CompareAndDelete(key, _), Reply::Number(1)) => Entry::Del(*key),
            (Self::FlushAll, Reply::Ok) => Entry::FlushAll,
            (Self::FlushDb, Reply::Ok) => Entry::FlushDb,
            (Self::Incr(key), Reply::Number(_)) => Entry::Incr(*key),
            (Self::Expire(key, _) | Self::CompareAndExpire(key, ..), Reply::Number(1)) => {
                Entry::ExpireAt(*key, 0)
            }
            (Self::Transaction(commands), Reply::List(replies)) => {
                let parts = commands.iter().zip(replies);
                return parts.flat_map(|(command, reply)| command.effects(reply)).collect();
            }
            (Self::Cluster(inner), _) => {
                let ClusterCommand::Asking(command) = &**inner else { return Vec::new() };
                return command.effects(reply);
            }
            _ => return Vec::new(),
        };
        vec![entry]
    }

    /// Returns the key of the command; for a transaction, that of its first command with a key.
    pub fn key(&self) -> Option<Key> {
        match self {
            Self::Get(key)
            | Self::Set { key, .. }
            | Self::Del(key)
            | Self::Incr(key)
            | Self::Expire(key, _)
            | Self::CompareAndSet(key, ..)
            | Self::CompareAndExpire(key, ..)
            | Self::CompareAndDelete(key, _) => Some(*key),
            Self::Transaction(commands) => commands.iter().find_map(Self::key),
            Self::Ping
            | Self::Info
            | Self::DbSize
            | Self::Wait(..)
            | Self::ReplicaOf(_)
            | Self::ConfigRewrite
            | Self::ClientKill
            | Self::ScriptKill
            | Self::Publish(_)
            | Self::Cluster(_)
            | Self::FlushAll
            | Self::FlushDb
            | Self::Sentinel(_) => None,
        }
    }
}

/// Reads a command as it is written for `redis-cli`: `SET x 1 NX PX 500`.
impl FromStr for Command {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let upper = text.to_ascii_uppercase();
        let number =
            |word: &str| word.parse::<u32>().map_err(|_| format!("`{word}` is not a number"));
        let millis = |word: &str| number(word).map(|millis| Duration::millis(millis.into()));
        let key = || words[1].parse::<Key>();

        Ok(match upper.split_whitespace().collect::<Vec<_>>()[..] {
            ["PING"] => Self::Ping,
            ["SCRIPT", "KILL"] => Self::ScriptKill,
            ["DBSIZE"] => Self::DbSize,
            ["FLUSHALL"] | ["FLUSHALL", "SYNC" | "ASYNC"] => Self::FlushAll,
            ["FLUSHDB"] | ["FLUSHDB", "SYNC" | "ASYNC"] => Self::FlushDb,
            ["CONFIG", "REWRITE"] => Self::ConfigRewrite,
            ["CLIENT", "KILL"] | ["CLIENT", "KILL", "TYPE", "NORMAL"] => Self::ClientKill,
            ["GET", _] => Self::Get(key()?),
            ["DEL" | "UNLINK", _] => Self::Del(key()?),
            ["INCR", _] => Self::Incr(key()?),
            ["PEXPIRE", _, after] => Self::Expire(key()?, millis(after)?),
            ["EXPIRE", _, after] if after.parse::<i64>().is_ok_and(|seconds| seconds <= 0) => {
                Self::Del(key()?)
            }
            ["EXPIRE", _, after] => Self::Expire(key()?, millis(after)?.times(1000)),
            ["WAIT", replicas, timeout] => Self::Wait(number(replicas)?, millis(timeout)?),
            ["SET", _, _, ref options @ ..] => {
                let others: Vec<&str> = options.iter().copied().filter(|it| *it != "NX").collect();
                let expires = match others[..] {
                    [] => None,
                    ["PX", after] => Some(millis(after)?),
                    ["EX", after] => Some(millis(after)?.times(1000)),
                    _ => {
                        return Err(format!(
                            "unsupported options in `{text}`; supported: NX, EX, PX"
                        ));
                    }
                };
                let if_absent = others.len() < options.len();
                Self::Set { key: key()?, value: words[2].parse()?, if_absent, expires }
            }
            _ => return Err(format!("unsupported command `{text}`; supported: {SUPPORTED}")),
        })
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ping => f.write_str("PING"),
            Self::Info => f.write_str("INFO"),
            Self::Get(key) => write!(f, "GET {key}"),
            Self::Set { key, value, if_absent, expires } => {
                write!(f, "SET {key} {value}")?;
                f.write_str(if *if_absent { " NX" } else { "" })?;
                expires.map_or(Ok(()), |after| write!(f, " PX {}", after.as_millis()))
            }
            Self::Del(key) => write!(f, "DEL {key}"),
            Self::Incr(key) => write!(f, "INCR {key}"),
            Self::Expire(key, after) => write!(f, "PEXPIRE {key} {}", after.as_millis()),
            Self::FlushAll => f.write_str("FLUSHALL"),
            Self::FlushDb => f.write_str("FLUSHDB"),
            Self::DbSize => f.write_str("DBSIZE"),
            Self::CompareAndSet(key, old, new) => {
                write!(f, "EVAL {key} {}→{}", old.number, new.number)
            }
            Self::CompareAndDelete(key, value) => write!(f, "EVAL {key} {}→", value.number),
            Self::CompareAndExpire(key, value, after) => {
                write!(f, "EVAL {key} {value} PX {}", after.as_millis())
            }
            // A Sentinel sends REPLICAOF with commands that make it last.
            Self::Transaction(commands) => match commands.first() {
                Some(first @ Self::ReplicaOf(_)) => first.fmt(f),
                _ => write!(f, "MULTI {}", commands.len()),
            },
            Self::Wait(replicas, timeout) => write!(f, "WAIT {replicas} {}", timeout.as_millis()),
            Self::ReplicaOf(Some(_)) => f.write_str("REPLICAOF"),
            Self::ReplicaOf(None) => f.write_str("REPLICAOF NO ONE"),
            Self::ConfigRewrite => f.write_str("CONFIG REWRITE"),
            Self::ClientKill => f.write_str("CLIENT KILL"),
            Self::ScriptKill => f.write_str("SCRIPT KILL"),
            Self::Publish(_) => f.write_str("hello"),
            Self::Sentinel(query) => query.fmt(f),
            Self::Cluster(command) => command.fmt(f),
        }
    }
}
