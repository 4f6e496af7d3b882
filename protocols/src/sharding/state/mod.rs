//! The durable state: the plan of the coordinator, and the keys of a server.

mod map;
mod table;

pub(super) use map::{Map, rank};

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use sim_engine::{Durable, Key, NodeId};

use crate::kit::message_bytes;

/// The progress of a change of the map. Later stages are greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Stage {
    pub(super) version: u64,
    /// All keys have been copied to their new owners.
    pub(super) is_committed: bool,
}

/// A change of the map.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    pub(super) stage: Stage,
    pub(super) old: Arc<Map>,
    pub(super) new: Arc<Map>,
    /// Servers that were written off and take no part.
    pub(super) failed: Vec<NodeId>,
    /// The number of keys that each donor has sent; empty before the commit.
    pub(super) sent: Vec<u64>,
}

/// A stage has one plan, so the digest of a run can leave out the large maps.
impl Hash for Plan {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.stage.hash(state);
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Stage { version, is_committed } = self.stage;
        write!(f, "{} {version}", if is_committed && version > 1 { "commit" } else { "map" })
    }
}

impl Plan {
    /// The last committed map: its owners have all their keys.
    pub(super) fn committed(&self) -> &Arc<Map> {
        if self.stage.is_committed { &self.new } else { &self.old }
    }

    pub(super) fn participants(&self) -> BTreeSet<NodeId> {
        let all = self.old.members.iter().chain(&self.new.members);
        all.copied().filter(|id| !self.failed.contains(id)).collect()
    }

    /// Returns `true` if all servers that had a key before this change are written off.
    pub(super) fn loses(&self, key: Key) -> bool {
        self.old.owners(key).iter().all(|owner| self.failed.contains(owner))
    }

    /// Returns the servers to which `source` copies a key. An owner that loses the key is preferred
    /// as the source.
    pub(super) fn targets(&self, source: NodeId, key: Key) -> Vec<NodeId> {
        let mut old = self.old.owners(key);
        let mut new = self.new.owners(key);
        old.retain(|id| !self.failed.contains(id));
        let loser = old.iter().copied().find(|id| !new.contains(id));
        let is_source = loser.or_else(|| self.old.select(key, &old)) == Some(source);
        new.retain(|id| is_source && !old.contains(id));
        new
    }
}

/// What is stored for a key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Record {
    pub(super) value: Option<i64>,
    /// The last write of each session. It moves with the key, so that no retry is executed twice.
    pub(super) sessions: BTreeMap<u64, u64>,
}

/// Keys with their records.
pub(super) type Records = Vec<(Key, Record)>;

/// The disk of a server or of the coordinator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    pub(super) plan: Option<Plan>,
    pub(super) keys: BTreeMap<Key, Record>,
}

/// A write.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Change {
    /// This node adopts a plan, and deletes the keys that the committed map assigns to others.
    Adopt(NodeId, Plan),
    /// A server stores keys.
    Store(Records),
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Adopt(_, plan) => plan.fmt(f),
            Self::Store(records) => f.write_str(&label(records)),
        }
    }
}

/// Names at most `max` keys, and counts more.
pub(super) fn listed(keys: impl ExactSizeIterator<Item = Key>, max: usize) -> String {
    if keys.len() > max {
        return format!("{} keys", keys.len());
    }
    let mut keys: Vec<Key> = keys.collect();
    keys.sort_by_key(|key| rank(*key));
    keys.iter().map(Key::as_str).collect::<Vec<_>>().join(" ")
}

pub(super) fn label(records: &Records) -> String {
    listed(records.iter().map(|(key, _)| *key), 3)
}

impl Durable for Disk {
    type Delta = Change;
    type Initial = ();

    fn apply(&mut self, change: &Change) {
        match change {
            Change::Adopt(id, plan) => {
                self.keys.retain(|key, _| plan.committed().owns(*id, *key));
                self.plan = Some(plan.clone());
            }
            Change::Store(records) => self.keys.extend(records.iter().cloned()),
        }
    }

    fn bytes(change: &Change) -> u32 {
        match change {
            Change::Adopt(_, plan) => message_bytes(32, plan.new.shards(), 2),
            Change::Store(records) => message_bytes(32, records.len(), 32),
        }
    }

    fn initial((): &(), _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        Ok(Self::default())
    }
}
