//! Transactions: changes of the tree, as the leader has computed them.

use std::fmt;

use sim_engine::{Duration, Key, NodeId};

use super::Zxid;

/// A session of a client. ZooKeeper's ids are numbers; this one names the client, too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Session {
    /// The client that opened it.
    pub client: NodeId,
    /// Unique in a run.
    pub number: u64,
}

/// The path of a znode: `/a/b`, or a sequential child of it, `/a/b/0000000003`. The keys of
/// operations are paths without a slash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Path {
    /// The name of the node, or of the parent.
    pub key: Key,
    /// The number of a sequential child.
    pub child: Option<u64>,
}

/// A transaction. It contains results, not commands: applying it twice has the same effect as
/// applying it once, which is what allows fuzzy snapshots.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Txn {
    /// Its id.
    pub zxid: Zxid,
    /// The session that requested it; `None` for a transaction on an initial disk.
    pub session: Option<Session>,
    /// The number of the request in its session; 0 if no client waits for it.
    pub seq: u64,
    /// The change.
    pub change: Change,
}

/// A change of the tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Change {
    /// Opens the session, which expires after this time without contact.
    CreateSession { timeout: Duration },
    /// Closes the session and deletes its ephemeral nodes.
    CloseSession,
    /// Creates a node. An ephemeral one belongs to the session.
    Create { path: Path, value: i64, is_ephemeral: bool },
    /// Sets the data of a node. The version is the new one.
    Set { path: Path, value: i64, version: u64 },
    /// Deletes a node.
    Delete { path: Path },
    /// The request failed. The transaction changes nothing, but consumes a zxid.
    Error(&'static str),
}

impl Change {
    /// Returns `true` if it opens or closes a session.
    pub const fn is_of_session(&self) -> bool {
        matches!(self, Self::CreateSession { .. } | Self::CloseSession)
    }

    pub(in crate::zab) const fn edits_tree(&self) -> bool {
        !self.is_of_session() && !matches!(self, Self::Error(_))
    }
}

impl Path {
    /// The path of a node that is not sequential.
    pub const fn of(key: Key) -> Self {
        Self { key, child: None }
    }

    /// The parent; `None` if that is the root.
    pub fn parent(self) -> Option<Self> {
        if self.child.is_some() {
            return Some(Self::of(self.key));
        }
        self.key.as_str().rsplit_once('/')?.0.parse().ok().map(Self::of)
    }
}

impl std::str::FromStr for Path {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parts = if text.starts_with('/') { text.rsplit_once('/') } else { None };
        let Some((parent, name)) = parts.filter(|(_, name)| !name.is_empty()) else {
            return Err(format!("expected a path such as `/a/b`; found `{text}`"));
        };
        let number = |name: &str| if name.len() == 10 { name.parse().ok() } else { None };
        if parent.split('/').any(|name| number(name).is_some()) {
            return Err(format!("a sequential node cannot have children here; found `{text}`"));
        }
        let child = number(name);
        Ok(Self { key: if child.is_some() { parent } else { text }.parse()?, child })
    }
}

impl fmt::Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.child {
            Some(number) => write!(f, "{}/{number:010}", self.key),
            None => self.key.fmt(f),
        }
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::CreateSession { .. } => f.write_str("open session"),
            Self::CloseSession => f.write_str("close session"),
            Self::Create { path, .. } if path.key.as_str().starts_with('/') => {
                write!(f, "create {path}")
            }
            Self::Create { path, is_ephemeral: true, .. } => write!(f, "lock {path}"),
            Self::Create { path, value, .. } | Self::Set { path, value, .. } => {
                write!(f, "{path}={value}")
            }
            Self::Delete { path } => write!(f, "delete {path}"),
            Self::Error(_) => f.write_str("failed"),
        }
    }
}
