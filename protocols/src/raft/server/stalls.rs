//! An etcd leader waits for its disk (`etcdserver/raft.go` of etcd 3.4).

use sim_engine::{Instant, NodeId};

use super::{Cx, Leadership, Out, Role, Server};
use crate::raft::message::Message;

impl Leadership {
    /// Sends a message of the leader. The server hands messages to the network between its syncs,
    /// so those after a pending write wait.
    #[inline]
    pub(super) fn send(&self, to: NodeId, message: Message, out: &mut Out) {
        if self.muted.contains(&to) {
            return;
        }
        if self.is_saving {
            out.send(to, message);
        } else {
            out.send_now(to, message);
        }
    }
}

impl Server {
    /// Notes before a step whether the leader waits for its disk.
    pub(super) fn note_disk(&mut self, cx: &Cx<'_>, has_synced: bool) {
        let Role::Leader(leadership) = &mut self.role else { return };
        leadership.is_saving = !leadership.pending_writes.is_empty() && !has_synced;
        if !leadership.is_saving {
            leadership.idle_at = cx.monotonic();
        }
    }

    /// Returns `true` if a sync has lasted for a whole tick. The server misses the next ones.
    pub(super) fn misses_tick(&mut self, cx: &Cx<'_>) -> bool {
        let Role::Leader(leadership) = &mut self.role else { return false };
        let now = cx.monotonic();
        let is_missed = leadership.is_saving && now.since(leadership.idle_at) > cx.config().tick;
        if is_missed {
            leadership.missed_tick_at = Some(now);
        }
        is_missed
    }

    /// The last tick that this leader has missed, by its monotonic clock.
    pub(in crate::raft) const fn missed_tick_at(&self) -> Option<Instant> {
        let Role::Leader(leadership) = &self.role else { return None };
        leadership.missed_tick_at
    }
}
