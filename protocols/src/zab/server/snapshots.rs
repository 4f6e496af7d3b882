//! Snapshots of a running server. They are fuzzy: while the tree is written, transactions go on.

use std::sync::Arc;

use sim_engine::Duration;

use super::{Cx, Out, Server};
use crate::kit::LogStart;
use crate::zab::facts::Fact;
use crate::zab::roles::Alarm;
use crate::zab::state::{Delta, Snapshot, Zxid};

/// The longest time that a snapshot takes.
const WRITE_MAX: Duration = Duration::millis(50);

/// When the next snapshot is due.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Snapshots {
    /// The log index after which it begins; 0 before the first transaction.
    due: u64,
    /// The one being written: the position and the zxid at which it began.
    begun: Option<(LogStart, Zxid)>,
}

impl Server {
    /// Begins a snapshot after half to all of `snap_count` transactions, so that the servers do not
    /// write theirs at the same time.
    pub(super) fn snapshot_if_due(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if self.applied < self.snapshots.due {
            return;
        }
        let half = cx.config().snap_count.max(2) / 2;
        let is_first = std::mem::replace(
            &mut self.snapshots.due,
            self.applied + half + cx.choose(half.max(1)) + 1,
        ) == 0;
        let index = self.applied;
        let log = &self.durable.log;
        if let (false, Some(term), Some(digest)) =
            (is_first, log.term_at(index), log.digest_at(index))
        {
            let zxid = self.applied_zxid();
            self.snapshots.begun = Some((LogStart { index, term, digest }, zxid));
            out.set_timer_between(Alarm::Snapshot, Duration::ZERO, WRITE_MAX);
        }
    }

    pub(super) fn write_snapshot(&mut self, out: &mut Out) {
        let Some((last, zxid)) = self.snapshots.begun.take() else { return };
        if self.has_disk_error() {
            return;
        }
        // The tree can be ahead of `last`. A restart replays the log from there, which is harmless
        // because transactions are idempotent.
        let snapshot = Arc::new(Snapshot { last, zxid, tree: self.tree.clone() });
        // Nothing waits for this write: if it is lost, the log still has the transactions.
        out.persist_lazily(&mut self.durable, Delta::Snapshot(snapshot));
        out.emit_now(Fact::SnapshotWritten { zxid });
    }
}
