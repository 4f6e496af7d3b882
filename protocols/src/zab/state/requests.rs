//! How the tree answers calls: reads at once, writes as the changes that they cause.

use sim_engine::{Operation, Reply};

use super::{Call, Change, Outcome, Path, Session, Tree, WatchKind, Znode};
use crate::kit::Answer;

const NODE_EXISTS: &str = "the node exists";
const NO_NODE: &str = "the node does not exist";
const BAD_VERSION: &str = "the node has another version";
const NOT_EMPTY: &str = "the node has children";
const NO_CHILDREN: &str = "the node cannot have children";
pub(in crate::zab) const SESSION_EXPIRED: &str = "the session has expired";
/// The reasons for which an operation fails because of the state.
pub(in crate::zab) const REFUSALS: &[&str] = &[NODE_EXISTS, NO_NODE, BAD_VERSION];

/// ZooKeeper's name for an error.
pub(in crate::zab) fn error_code(why: &str) -> &'static str {
    match why {
        NODE_EXISTS => "NodeExists",
        NO_NODE => "NoNode",
        BAD_VERSION => "BadVersion",
        NOT_EMPTY => "NotEmpty",
        NO_CHILDREN => "NoChildrenForEphemerals",
        SESSION_EXPIRED => "SessionExpired",
        _ => "ConnectionLoss",
    }
}

impl Tree {
    /// Answers a call that is not a write.
    pub fn look_up(&self, call: &Call) -> Outcome {
        let applied = |reply| Outcome::Answer(Answer::Applied(reply));
        match *call {
            Call::Operation { operation: Operation::Read { key }, .. } => applied(self.read(key)),
            Call::Read { path, kind, .. } => match (kind, self.node(path)) {
                (WatchKind::Persistent | WatchKind::Recursive, _) => Outcome::DONE,
                (WatchKind::Exists, znode) => Outcome::Stat(znode.copied()),
                (_, None) => Outcome::Answer(Answer::Refused(NO_NODE)),
                (WatchKind::Data, Some(znode)) => applied(Reply::Value(Some(znode.value))),
                (WatchKind::Children, Some(_)) => Outcome::Children(self.children(path).collect()),
            },
            _ => Outcome::DONE,
        }
    }

    /// Converts a write into the change that it causes. The leader does this once, against the
    /// state after all of its proposals.
    pub fn prepare(&self, session: Session, call: &Call) -> Change {
        self.try_prepare(session, call).unwrap_or_else(Change::Error)
    }

    fn try_prepare(&self, session: Session, call: &Call) -> Result<Change, &'static str> {
        if !self.sessions().contains_key(&session) {
            return Err(SESSION_EXPIRED);
        }
        match *call {
            Call::Operation { operation, .. } => Ok(self.prepare_operation(session, &operation)),
            Call::Create { path, value, is_ephemeral, is_sequential } => {
                let path = if is_sequential { self.next_child(path.key) } else { path };
                if let Some(parent) = path.parent()
                    && self.with_version(parent, None)?.owner.is_some()
                {
                    return Err(NO_CHILDREN);
                }
                let create = Change::Create { path, value, is_ephemeral };
                if self.node(path).is_some() { Err(NODE_EXISTS) } else { Ok(create) }
            }
            Call::Set { path, value, version } => {
                self.with_version(path, version).map(|_| self.put(path, value))
            }
            Call::Delete { path, version } => {
                self.with_version(path, version)?;
                self.children(path).next().map_or(Ok(Change::Delete { path }), |_| Err(NOT_EMPTY))
            }
            Call::Close => Ok(Change::CloseSession),
            // Servers answer these themselves.
            Call::Read { .. } | Call::Sync => Err(NO_NODE),
        }
    }

    fn with_version(&self, path: Path, version: Option<u64>) -> Result<&Znode, &'static str> {
        let znode = self.node(path).ok_or(NO_NODE)?;
        if version.is_none_or(|it| it == znode.version) { Ok(znode) } else { Err(BAD_VERSION) }
    }

    fn prepare_operation(&self, session: Session, operation: &Operation) -> Change {
        match *operation {
            Operation::Write { key, value } => self.put(Path::of(key), value),
            Operation::Cas { key, old, new } => match self.get(Path::of(key)) {
                Some((value, _)) if value == old => self.put(Path::of(key), new),
                Some(_) => Change::Error(BAD_VERSION),
                None => Change::Error(NO_NODE),
            },
            Operation::Append { key, value } => {
                Change::Create { path: self.next_child(key), value, is_ephemeral: false }
            }
            Operation::Acquire { lock } => match self.node(Path::of(lock)) {
                Some(_) => Change::Error(NODE_EXISTS),
                None => Change::Create { path: Path::of(lock), value: 0, is_ephemeral: true },
            },
            Operation::Release { lock } => match self.node(Path::of(lock)) {
                Some(znode) if znode.owner == Some(session) => {
                    Change::Delete { path: Path::of(lock) }
                }
                _ => Change::Error(NO_NODE),
            },
            // `Command` accepts no other operation, and reads are local.
            Operation::Read { .. }
            | Operation::Increment { .. }
            | Operation::Transfer { .. }
            | Operation::Custom(_) => Change::Error(NO_NODE),
        }
    }

    fn put(&self, path: Path, value: i64) -> Change {
        match self.get(path) {
            Some((_, version)) => Change::Set { path, value, version: version + 1 },
            None => Change::Create { path, value, is_ephemeral: false },
        }
    }
}
