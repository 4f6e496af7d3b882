//! The replies of servers.

use std::fmt;

use sim_engine::NodeId;

use super::info::Info;
use super::keyspace::Value;
use crate::redis::state::cluster::Redirect;

/// The reply to a command.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Reply {
    /// `OK`.
    Ok,
    /// `PONG`.
    Pong,
    /// No value.
    Nil,
    /// A value.
    Value(Value),
    /// A number.
    Number(i64),
    /// The replies to the commands of a transaction.
    List(Vec<Reply>),
    /// The state of the server.
    Info(Box<Info>),
    /// The number of subscribers that received a published message.
    Receivers(u64),
    /// The address of a master.
    Address(NodeId),
    /// Whether a Sentinel considers the master down, and its vote.
    MasterDown {
        /// Its opinion.
        is_down: bool,
        /// The Sentinel that it voted for, and the epoch of the vote.
        vote: Option<(NodeId, u64)>,
    },
    /// The command was not executed.
    Error(Refusal),
    /// An error whose text begins with `ERR` and depends on the command.
    Invalid(String),
    /// Another node of the cluster is responsible.
    Redirect(Box<Redirect>),
    /// A status or a key.
    Text(String),
    /// The address of a master that has another one by now.
    OldAddress(NodeId),
}

/// The reason why a server does not execute a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Refusal {
    /// A write at a replica.
    ReadOnly,
    /// Fewer replicas are connected than `min_replicas_to_write`.
    NoReplicas,
    /// A replica without its master, and `replica_serve_stale_data` is off.
    MasterDown,
    /// The server loads its data.
    Loading,
    /// The server runs a script.
    Busy,
    /// A command that only masters execute.
    NotMaster,
    /// `WAIT` was interrupted, because the server became a replica.
    Unblocked,
    /// A command names a node that does not exist, or the server itself.
    UnknownHost,
    /// A command of Sentinels at a server with data, or the reverse.
    UnknownCommand,
    /// A `FAILOVER` that is not possible now.
    NoFailover(&'static str),
    /// An error of Redis Cluster.
    Cluster(&'static str),
    /// The last snapshot has failed, and `stop_writes_on_bgsave_error` is on.
    SnapshotFailed,
    /// The server cannot write its append-only file.
    AppendFailed,
    /// Any other error.
    Invalid(&'static str),
}

impl Refusal {
    /// Returns the text.
    pub const fn text(self) -> &'static str {
        match self {
            Self::ReadOnly => "READONLY You can't write against a read only replica.",
            Self::NoReplicas => "NOREPLICAS Not enough good replicas to write.",
            Self::MasterDown => {
                "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'."
            }
            Self::Loading => "LOADING Redis is loading the dataset in memory",
            Self::Busy => {
                "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN \
                 NOSAVE."
            }
            Self::NotMaster => {
                "ERR WAIT cannot be used with replica instances. Please also note that since \
                 Redis 4.0 if a replica is configured to be writable (which is not the default) \
                 writes to replicas are just local and are not propagated."
            }
            Self::Unblocked => {
                "UNBLOCKED force unblock from blocking operation, instance state changed \
                 (master -> replica?)"
            }
            Self::UnknownHost => "ERR Invalid master host or port",
            Self::UnknownCommand => "ERR unknown command",
            Self::SnapshotFailed => {
                "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to \
                 persist to disk."
            }
            Self::AppendFailed => "MISCONF Errors writing to the AOF file",
            Self::NoFailover(why) | Self::Cluster(why) | Self::Invalid(why) => why,
        }
    }
}

impl Reply {
    pub(crate) fn error(why: &str) -> Self {
        Self::Invalid(format!("ERR {why}"))
    }

    /// Returns the text of an error or a redirect.
    pub fn error_text(&self) -> Option<String> {
        match self {
            Self::Error(why) => Some(why.text().to_owned()),
            Self::Invalid(_) | Self::Redirect(_) => Some(self.to_string()),
            _ => None,
        }
    }

    /// Returns the reply as JSON, with errors as text.
    pub fn as_json(&self) -> String {
        match self {
            Self::Invalid(_) | Self::Redirect(_) => format!("\"(error) {self}\""),
            Self::Ok | Self::Pong | Self::Text(_) => format!("\"{self}\""),
            Self::Nil => "null".to_owned(),
            // The filler of a series of writes.
            Self::Value(Value { number: 0, bytes: bytes @ 2.. }) => {
                format!("\"{}\"", (0..*bytes).map(|_| 'x').collect::<String>())
            }
            Self::Value(value) => format!("\"{value}\""),
            Self::Number(number) => number.to_string(),
            Self::Error(why) => format!("\"(error) {}\"", why.text()),
            Self::List(replies) => {
                let replies: Vec<String> = replies.iter().map(Self::as_json).collect();
                format!("[{}]", replies.join(", "))
            }
            Self::Receivers(number) => number.to_string(),
            Self::Info(_) | Self::Address(_) | Self::OldAddress(_) | Self::MasterDown { .. } => {
                "{}".to_owned()
            }
        }
    }
}

impl fmt::Display for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ok => f.write_str("OK"),
            Self::Pong => f.write_str("PONG"),
            Self::Nil => f.write_str("nil"),
            Self::Value(value) => value.fmt(f),
            Self::Invalid(text) | Self::Text(text) => f.write_str(text),
            Self::Redirect(redirect) => redirect.fmt(f),
            Self::Number(number) => write!(f, "{number}"),
            Self::List(replies) if replies.iter().all(|it| *it == Self::Ok) => f.write_str("OK"),
            Self::List(replies) => write!(f, "{} replies", replies.len()),
            Self::Info(info) if info.master.is_none() => f.write_str("role:master"),
            Self::Info(_) => f.write_str("role:slave"),
            Self::Receivers(number) => write!(f, "{number}"),
            Self::OldAddress(_) => f.write_str("old address"),
            Self::Address(_) => f.write_str("address"),
            Self::MasterDown { is_down, vote } => {
                f.write_str(if *is_down { "down" } else { "not down" })?;
                f.write_str(if vote.is_some() { ", vote" } else { "" })
            }
            // The first word is the kind of error.
            Self::Error(why) => f.write_str(why.text().split(' ').next().unwrap_or_default()),
        }
    }
}
