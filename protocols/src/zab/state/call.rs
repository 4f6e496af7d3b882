//! The calls of ZooKeeper's API and their results.

use std::fmt;

use sim_engine::{Operation, Reply};

use super::{Path, Znode};
use crate::kit::Answer;

/// A call of a client. A `version` makes a write conditional.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Call {
    /// An operation of a workload. A read can set a watch.
    Operation { operation: Operation, watch: bool },
    /// Creates a node, or the next sequential child of it.
    Create { path: Path, value: i64, is_ephemeral: bool, is_sequential: bool },
    /// Sets the data of a node.
    Set { path: Path, value: i64, version: Option<u64> },
    /// Deletes a node without children.
    Delete { path: Path, version: Option<u64> },
    /// Reads what this kind of watch observes, and can set the watch.
    Read { path: Path, kind: WatchKind, watch: bool },
    /// Waits until the server has what its leader has committed.
    Sync,
    /// Closes the session.
    Close,
}

/// The kinds of watches, in the order in which a server reports what a client has missed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum WatchKind {
    /// The next change of a node that exists.
    Data,
    /// The creation of a node.
    Exists,
    /// The next change of the list of children.
    Children,
    /// All changes of a node, as long as the client is connected.
    Persistent,
    /// The same for the node and all below it, without the lists of children.
    Recursive,
}

/// A watch on a node.
pub type Watch = (WatchKind, Path);

/// The result of a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// Success, a value, or an error.
    Answer(Answer),
    /// The path of a new node.
    Created(Path),
    /// The result of `exists`.
    Stat(Option<Znode>),
    /// The children of a node, in order.
    Children(Vec<Path>),
}

impl Call {
    /// Returns `true` if the leader converts it into a transaction.
    pub const fn is_write(&self) -> bool {
        !matches!(
            self,
            Self::Operation { operation: Operation::Read { .. }, .. }
                | Self::Read { .. }
                | Self::Sync
        )
    }

    /// The watch that the call has set if it had this result.
    pub fn watch(&self, outcome: &Outcome) -> Option<Watch> {
        let (kind, path) = match *self {
            Self::Read { path, kind, watch: true } => (kind, path),
            Self::Operation { operation: Operation::Read { key }, watch: true } => {
                (WatchKind::Data, Path::of(key))
            }
            _ => return None,
        };
        let kind = match outcome {
            Outcome::Answer(Answer::Refused(_)) => return None,
            Outcome::Answer(Answer::Applied(Reply::Value(None))) => WatchKind::Exists,
            Outcome::Answer(Answer::Applied(Reply::List(_))) => WatchKind::Children,
            Outcome::Stat(Some(_)) => WatchKind::Data,
            _ => kind,
        };
        Some((kind, path))
    }
}

impl WatchKind {
    /// Its name in facts.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Data => "data",
            Self::Exists => "exists",
            Self::Children => "children",
            Self::Persistent => "persistent",
            Self::Recursive => "recursive",
        }
    }

    /// The command that sets it.
    pub const fn command(self) -> &'static str {
        match self {
            Self::Data => "get",
            Self::Exists => "exists",
            Self::Children => "ls",
            Self::Persistent => "addWatch -m PERSISTENT",
            Self::Recursive => "addWatch",
        }
    }

    /// Returns `true` if the watch stays after an event.
    pub(in crate::zab) const fn stays(self) -> bool {
        matches!(self, Self::Persistent | Self::Recursive)
    }
}

impl Outcome {
    /// Success without a value.
    pub const DONE: Self = Self::Answer(Answer::Applied(Reply::Done));
}

impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Operation { operation, .. } => operation.fmt(f),
            Self::Create { path, is_sequential: true, .. } => write!(f, "create -s {path}"),
            Self::Create { path, .. } => write!(f, "create {path}"),
            Self::Set { path, value, version: Some(it) } => write!(f, "set {path} {value} {it}"),
            Self::Delete { path, version: Some(it) } => write!(f, "delete {path} {it}"),
            Self::Set { path, value, .. } => write!(f, "set {path} {value}"),
            Self::Delete { path, .. } => write!(f, "delete {path}"),
            Self::Read { path, kind, .. } => write!(f, "{} {path}", kind.command()),
            Self::Sync => f.write_str("sync"),
            Self::Close => f.write_str("close"),
        }
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Answer(answer) => answer.fmt(f),
            Self::Created(path) => path.fmt(f),
            Self::Stat(None) => f.write_str("false"),
            Self::Stat(Some(znode)) => write!(f, "version {}", znode.version),
            Self::Children(paths) => {
                write!(f, "[{}]", paths.iter().map(Path::to_string).collect::<Vec<_>>().join(" "))
            }
        }
    }
}
