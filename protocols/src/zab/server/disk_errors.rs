//! What a server does after a write has failed.
//!
//! An error in the log ends only the thread that writes it (`SyncRequestProcessor`). The server
//! gives up its role when its main thread notices that, and looks for a leader. An error in a
//! snapshot ends the process (`ZooKeeperServer.takeSnapshot`).

use super::{Cx, Out, Phase, Role, Server};
use crate::zab::mutants::FAILED_WRITE_KEPT;
use crate::zab::state::{Delta, Durable, Zxid};

impl Server {
    pub(in crate::zab) fn reread(&mut self, durable: &Durable) {
        self.after_error = Some(Box::new(durable.clone()));
    }

    /// Returns `true` from a failed write until the next election. Nothing is written meanwhile.
    pub(super) const fn has_disk_error(&self) -> bool {
        self.after_error.is_some()
    }

    pub(super) fn on_disk_error(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        match &mut self.role {
            // The host of an embedded server has not shown it the disk.
            _ if self.after_error.is_none() => out.halt(),
            // The leader notices it at its next ping, a learner with the next packet.
            Role::Leader(leader) if leader.phase == Phase::Broadcast => leader.own_writes.clear(),
            Role::Learner(learner) if learner.phase == Phase::Broadcast => {}
            // A new leader begins with a snapshot (`ZooKeeperServer.loadData`).
            Role::Leader(_) => out.halt(),
            Role::Learner(learner) if learner.has_snapshot_to_write => out.halt(),
            Role::Learner(_) => self.leave_leader(cx, out),
            Role::Looking => self.start_over(cx, out),
        }
    }

    /// Forgets the writes that have failed.
    pub(super) fn return_to_disk(&mut self, cx: &Cx<'_>) {
        let Some(durable) = self.after_error.take() else { return };
        if cx.mutant(FAILED_WRITE_KEPT) {
            return;
        }
        self.durable = *durable;
        self.committed = 0;
        self.uncached = (0, 0);
        self.snapshots = super::Snapshots::default();
        self.reload();
    }

    /// A log is read only up to a record that could not be written: later transactions are lost.
    pub(super) fn cut_at_tear(&mut self, out: &mut Out) {
        let log = &self.durable.log;
        let zxid = |index| log.entry(index).map(|entry| entry.payload().zxid);
        let is_torn = |index: &u64| {
            let pair = zxid(*index).zip(zxid(index + 1));
            pair.is_some_and(|(one, next)| one.epoch == next.epoch && one.next() != next)
        };
        if let Some(last) = (log.start().index..log.last_index()).find(is_torn) {
            out.persist(&mut self.durable, Delta::TruncateAfter(last));
            self.reload();
        }
    }

    /// Reads the tree from disk again.
    pub(super) fn reload(&mut self) {
        self.tree = self.durable.restore();
        self.applied = self.durable.log.last_index();
        self.first_cached = self.durable.replayed().first;
        self.new_leader = Zxid::default();
    }
}
