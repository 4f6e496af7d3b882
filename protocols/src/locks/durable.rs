//! The disk of a node. Each role uses one part of it.

use std::fmt;

use sim_engine::{Durable, Instant, Never, NodeId};

use super::state::{Owner, StoredKey};
use crate::{redis, zab};

/// The row of the lock in the database.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LockRow {
    /// The auto-increment column, which is the fencing token.
    pub(super) id: u64,
    pub(super) owner: Owner,
    /// The client that inserted it.
    pub(super) client: NodeId,
    pub(super) expires: Option<Instant>,
}

impl LockRow {
    pub(super) const fn key(self) -> StoredKey {
        StoredKey { client: self.client, owner: self.owner, expires: self.expires }
    }
}

/// The last write that the store has accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LastWrite {
    pub(super) client: NodeId,
    pub(super) job: u64,
    pub(super) token: Option<u64>,
}

/// The disk of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    pub(super) row: Option<LockRow>,
    pub(super) last_id: u64,
    pub(super) write: Option<LastWrite>,
    pub(super) redis: redis::state::Disk,
    pub(super) zookeeper: zab::Durable,
}

/// A change of a disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Delta {
    /// The database replaces or deletes the row.
    Row(Option<LockRow>),
    /// The store accepts a write.
    Write(LastWrite),
    /// A write of Redis.
    Redis(redis::state::Change),
    /// A write of ZooKeeper.
    Zookeeper(zab::Delta),
}

impl fmt::Display for Delta {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Row(Some(row)) => write!(f, "row {}", row.id),
            Self::Row(None) => f.write_str("no row"),
            Self::Write(_) => f.write_str("data"),
            Self::Redis(change) => change.fmt(f),
            Self::Zookeeper(delta) => delta.fmt(f),
        }
    }
}

impl Durable for Disk {
    type Delta = Delta;
    type Initial = Never;

    fn apply(&mut self, delta: &Delta) {
        match delta {
            Delta::Row(row) => {
                self.row = *row;
                self.last_id = row.map_or(self.last_id, |row| row.id);
            }
            Delta::Write(write) => self.write = Some(*write),
            Delta::Redis(change) => self.redis.apply(change),
            Delta::Zookeeper(delta) => self.zookeeper.apply(delta),
        }
    }

    fn may_fail(delta: &Delta) -> bool {
        matches!(delta, Delta::Redis(change) if redis::state::Disk::may_fail(change))
    }

    fn bytes(delta: &Delta) -> u32 {
        match delta {
            Delta::Row(_) | Delta::Write(_) => 64,
            Delta::Redis(change) => redis::state::Disk::bytes(change),
            Delta::Zookeeper(delta) => zab::Durable::bytes(delta),
        }
    }

    fn initial(initial: &Never, _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        match *initial {}
    }
}
