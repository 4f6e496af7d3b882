//! What a server has on disk: two epochs, the transaction log and a snapshot.

use std::fmt;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Key, NodeId};

use super::{Change, CommittedLog, Entry, Log, Path, Tree, Txn, Zxid};
use crate::kit::LogStart;

/// The highest initial epoch. Every election increases it.
const EPOCH_MAX: u64 = 1_000_000_000;
/// The largest number of transactions on an initial disk.
const INITIAL_MAX: u64 = 100_000;

/// The durable state of a server. That of a client is always empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Durable {
    /// The epoch of the last leader whose LEADERINFO the server accepted.
    pub accepted_epoch: u64,
    /// The epoch of the last leader whose history the server has, from NEWLEADER.
    pub current_epoch: u64,
    /// The transaction log.
    pub log: Log,
    /// The latest snapshot. The log begins at it or earlier.
    pub snapshot: Option<Arc<Snapshot>>,
}

/// The tree on disk. A snapshot of a running server is fuzzy: it can contain effects of
/// transactions after its zxid, which are applied again.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Snapshot {
    /// The last transaction that it contains for certain.
    pub last: LogStart,
    /// The zxid of its name.
    pub zxid: Zxid,
    /// The tree.
    pub tree: Tree,
}

/// A change on disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Delta {
    /// A new accepted epoch.
    AcceptedEpoch(u64),
    /// A new current epoch.
    CurrentEpoch(u64),
    /// A transaction at the end of the log.
    Append(Entry),
    /// Removes all transactions after this index.
    TruncateAfter(u64),
    /// A snapshot of the own tree. The log is kept: it serves learners.
    Snapshot(Arc<Snapshot>),
    /// The snapshot of a leader, which replaces tree and log.
    Replace(Arc<Snapshot>),
}

impl Durable {
    /// The last transaction on disk.
    pub fn last_zxid(&self) -> Zxid {
        let logged = self.log.entries().last().map(|entry| entry.payload().zxid);
        let saved = self.snapshot.as_ref().map(|snapshot| snapshot.zxid);
        logged.max(saved).unwrap_or_default()
    }

    /// Restores the tree: the snapshot and all transactions of the log after it, committed or not.
    pub fn restore(&self) -> Tree {
        let (mut tree, from) = match &self.snapshot {
            Some(snapshot) => (snapshot.tree.clone(), snapshot.last.index),
            None => (Tree::default(), 0),
        };
        for entry in self.log.entries_after(from, u32::MAX) {
            tree.apply(entry.payload());
        }
        tree
    }

    /// The transactions that a restarted server has read from its log.
    pub fn replayed(&self) -> CommittedLog {
        let saved = self.snapshot.as_ref().map_or(0, |snapshot| snapshot.last.index);
        CommittedLog { first: saved + 1, last: self.log.last_index() }
    }
}

impl fmt::Display for Delta {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AcceptedEpoch(epoch) => write!(f, "accepted epoch {epoch}"),
            Self::CurrentEpoch(epoch) => write!(f, "current epoch {epoch}"),
            Self::Append(entry) => {
                write!(f, "{}: {}", entry.payload().zxid, entry.payload().change)
            }
            Self::TruncateAfter(index) => write!(f, "cut after {index}"),
            Self::Snapshot(snapshot) | Self::Replace(snapshot) => {
                write!(f, "snapshot {}", snapshot.zxid)
            }
        }
    }
}

/// The initial disk in a scenario file: `{"log": ["1.1-1.8", "2.1"]}`. Each of these transactions
/// writes its counter to `x`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "ZabInitialDisk")]
pub struct Initial {
    /// The epoch of the last accepted leader; default: the current epoch.
    accepted_epoch: Option<u64>,
    /// The epoch of the last leader with which the server was synchronized; default: the epoch of
    /// the last transaction.
    current_epoch: Option<u64>,
    /// The transactions: zxids, or ranges such as `1.1-1.8`.
    log: Vec<String>,
}

impl Initial {
    fn zxids(&self) -> Result<Vec<Zxid>, String> {
        let mut zxids: Vec<Zxid> = Vec::new();
        for part in &self.log {
            let (first, last) = part.split_once('-').unwrap_or((part, part));
            let first: Zxid = first.parse()?;
            let last: Zxid = last.parse()?;
            let is_range = first.epoch == last.epoch && (1..=last.counter).contains(&first.counter);
            if !is_range || first <= zxids.last().copied().unwrap_or_default() {
                return Err(format!("`log`: `{part}` must increase, and its counters start at 1"));
            }
            if last.counter - first.counter >= INITIAL_MAX {
                return Err(format!("`log` must have at most {INITIAL_MAX} transactions"));
            }
            let counters = first.counter..=last.counter;
            zxids.extend(counters.map(|counter| Zxid::new(first.epoch, counter)));
        }
        Ok(zxids)
    }
}

impl sim_engine::Durable for Durable {
    type Delta = Delta;
    type Initial = Initial;

    fn apply(&mut self, delta: &Delta) {
        match delta {
            Delta::AcceptedEpoch(epoch) => self.accepted_epoch = *epoch,
            Delta::CurrentEpoch(epoch) => self.current_epoch = *epoch,
            Delta::Append(entry) => self.log.append(std::slice::from_ref(entry)),
            Delta::TruncateAfter(index) => self.log.truncate_after(*index),
            Delta::Snapshot(snapshot) => self.snapshot = Some(Arc::clone(snapshot)),
            Delta::Replace(snapshot) => {
                self.log.restart(snapshot.last);
                self.snapshot = Some(Arc::clone(snapshot));
            }
        }
    }

    fn bytes(delta: &Delta) -> u32 {
        match delta {
            Delta::AcceptedEpoch(_) | Delta::CurrentEpoch(_) | Delta::TruncateAfter(_) => 16,
            Delta::Append(_) => 64,
            Delta::Snapshot(snapshot) | Delta::Replace(snapshot) => snapshot.tree.bytes(),
        }
    }

    fn initial(initial: &Initial, _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        let mut durable = Self::default();
        let key: Key = "x".parse()?;
        for (version, zxid) in (0..).zip(initial.zxids()?) {
            let value = i64::try_from(zxid.counter).unwrap_or(i64::MAX);
            let change = Change::Set { path: Path::of(key), value, version };
            let txn = Txn { zxid, session: None, seq: 0, change };
            durable.log.append(&[Entry::new(zxid.epoch, txn)]);
        }
        let last = durable.log.last_term();
        durable.current_epoch = initial.current_epoch.unwrap_or(last);
        durable.accepted_epoch = initial.accepted_epoch.unwrap_or(durable.current_epoch);
        let accepted = durable.accepted_epoch;
        let current = durable.current_epoch;
        if accepted < current || current < last || accepted > EPOCH_MAX {
            return Err(format!(
                "`accepted_epoch` ({accepted}) must be at least `current_epoch` ({current}), which \
                 must be at least the epoch of the last transaction ({last}); at most {EPOCH_MAX}"
            ));
        }
        Ok(durable)
    }
}
