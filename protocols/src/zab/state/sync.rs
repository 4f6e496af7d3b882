//! How a leader brings a learner up to date: the decision of ZooKeeper's `LearnerHandler`.

use super::{Log, Zxid};
use crate::zab::config::{SyncPolicy, ZabConfig};

/// The committed transactions that the leader keeps in memory: a range of its log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct CommittedLog {
    /// The index of the first one.
    pub first: u64,
    /// The index of the last one; less than `first` if there is none.
    pub last: u64,
}

/// The way a learner is synchronized.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum SyncKind {
    /// The learner keeps its log and receives what it lacks.
    Diff,
    /// It removes all transactions after this one first.
    Trunc(Zxid),
    /// It receives a snapshot.
    Snap,
}

impl SyncKind {
    /// The name of the packet.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Diff => "DIFF",
            Self::Trunc(_) => "TRUNC",
            Self::Snap => "SNAP",
        }
    }
}

/// The decision for one learner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct SyncDecision {
    /// The way.
    pub kind: SyncKind,
    /// The index of the last entry that the learner has then. It receives all later ones.
    pub after: u64,
}

/// Decides how to synchronize a learner whose last transaction is `peer`.
pub fn decide(
    config: &ZabConfig,
    log: &Log,
    committed: CommittedLog,
    last_processed: Zxid,
    peer: Zxid,
) -> SyncDecision {
    let policy = config.sync_policy;
    let uses_disk = policy == SyncPolicy::Zk38 && config.diff_from_disk;
    let diff = |after| SyncDecision { kind: SyncKind::Diff, after };
    if peer == last_processed {
        return diff(committed.last);
    }
    let zxid = |index| log.entry(index).map(|entry| entry.payload().zxid);
    let (min, max) = match (zxid(committed.first), zxid(committed.last)) {
        (Some(min), Some(max)) if committed.first <= committed.last => (min, max),
        // An empty committed log counts as if it contained the last transaction only.
        _ => (last_processed, last_processed),
    };
    if peer > max && !peer.is_new_epoch() {
        return SyncDecision { kind: SyncKind::Trunc(max), after: committed.last };
    }
    // The log on disk helps only if it provably begins before the end of the learner's log.
    let is_on_disk = || zxid(log.start().index + 1).is_some_and(|first| first <= peer);
    let is_covered = (min..=max).contains(&peer) || peer < min && uses_disk && is_on_disk();
    let snap = SyncDecision { kind: SyncKind::Snap, after: committed.last };
    if !is_covered {
        return snap;
    }
    let before = log.entries().partition_point(|entry| entry.payload().zxid < peer);
    let after = log.start().index + u64::try_from(before).unwrap_or(u64::MAX);
    match (zxid(after + 1), zxid(after)) {
        (Some(next), _) if next == peer => diff(after + 1),
        _ if peer.is_new_epoch() => diff(after),
        (Some(next), Some(previous)) if next.epoch == peer.epoch || policy == SyncPolicy::Zk34 => {
            SyncDecision { kind: SyncKind::Trunc(previous), after }
        }
        _ => snap,
    }
}
