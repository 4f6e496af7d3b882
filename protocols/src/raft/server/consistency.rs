//! Assertions about the state of a server between two steps. They hold even if a disk has lost
//! committed entries.

use super::{Cx, Leadership, ProgressState, Role, Server};
use crate::raft::config::Profile;
use crate::raft::mutants::{MATCH_FROM_SENT, OBSOLETE_MEMBERS, STALE_TERM_ACCEPT};

/// The number of committed entries between two checks of the whole state.
const CHECK_INTERVAL: u64 = 32;

impl Server {
    /// Checks a step that has raised the commit index from `before`.
    pub(super) fn assert_committed(&self, cx: &Cx<'_>, before: u64) {
        let log = &self.durable.log;
        // etcd checks this in `commitTo`. Here the index rises before the entries are appended.
        assert!(self.commit <= log.last_index(), "the commit index never rises beyond the log");
        // A disk that has lost its snapshot leaves a gap before the log.
        if self.applied < log.start().index {
            return;
        }
        assert_eq!(self.applied, self.commit, "committed entries are applied at once");
        if before / CHECK_INTERVAL < self.commit / CHECK_INTERVAL {
            let limit = cx.config().compact_after;
            let unsaved = self.applied.saturating_sub(self.snapshot_index());
            assert!(limit == 0 || unsaved < limit, "no snapshot is overdue");
            self.assert_consistent(cx);
        }
    }

    /// Checks the whole state, which is too slow for each step.
    #[cold]
    pub(super) fn assert_consistent(&self, cx: &Cx<'_>) {
        self.assert_members(cx);
        self.assert_reads(cx);
        self.assert_ticks(cx);
        if cx.config().profile == Profile::Etcd {
            let saved = self.durable.commit.max(self.snapshot_index());
            assert!(self.commit <= saved, "the commit index has been handed to the disk");
        }
        match &self.role {
            Role::Leader(leadership) => {
                assert_eq!(self.leader, Some(self.id), "a leader names itself");
                if !cx.mutant(MATCH_FROM_SENT) && !cx.mutant(STALE_TERM_ACCEPT) {
                    self.assert_progress(leadership);
                    self.assert_transfer(leadership);
                }
            }
            Role::Follower => {
                assert_ne!(self.leader, Some(self.id), "a follower does not follow itself");
                assert!(self.awaiting_apply.is_empty(), "only a leader owes replies to commands");
                let has_contact = self.lease_acked_at.is_some_and(|at| at <= self.last_contact);
                assert!(self.leader.is_none() || has_contact, "a known leader has been heard");
            }
            Role::PreCandidate(_) | Role::Candidate(_) => {
                assert_eq!(self.leader, None, "a candidate has no leader");
            }
        }
    }

    pub(super) fn assert_members(&self, cx: &Cx<'_>) {
        if cx.mutant(OBSOLETE_MEMBERS) {
            return;
        }
        assert!(self.configs.are_in_log(&self.durable), "a configuration ends with its entry");
        let in_effect = self.configs.in_effect(cx.config().profile, self.applied);
        assert_eq!(self.members, in_effect, "the log determines the members");
    }

    fn assert_progress(&self, leadership: &Leadership) {
        let others = self.members.all_nodes().into_iter().filter(|id| *id != self.id);
        let peers = leadership.progress.iter().map(|progress| progress.peer);
        assert!(peers.eq(others), "a leader replicates to all other members");
        let pending = leadership.pending_writes.back();
        let written = pending.map_or(leadership.own_match, |(_, index)| *index);
        assert_eq!(written, self.durable.log.last_index(), "each own entry is synced or pending");
        for progress in &leadership.progress {
            assert!(progress.matched < progress.next, "acknowledged entries are not sent again");
            if let Some(oldest) = progress.inflight.front() {
                assert_eq!(progress.state, ProgressState::Replicate, "only a stream has a window");
                assert!(*oldest > progress.matched, "an acknowledgement frees the window");
            }
        }
    }

    fn assert_transfer(&self, leadership: &Leadership) {
        let Some((target, is_sent)) = leadership.transfer else { return };
        assert_ne!(target, self.id, "the target of a transfer is another server");
        assert!(!is_sent || leadership.has_sent_timeout_now, "TimeoutNow ends the lease");
        let matched = leadership.matched(self.id, target);
        let last = self.durable.log.last_index();
        // A change of the members can extend the log during a transfer, or remove its target.
        if !self.configs.has_changed() {
            assert_eq!(is_sent, matched == last, "TimeoutNow is sent once the target has the log");
        }
    }
}
