//! Snapshots: log compaction and InstallSnapshot (section 7).

use std::sync::Arc;

use sim_engine::NodeId;

use super::progress::ProgressState;
use super::{Cx, Leader, Out, Role, Server};
use crate::raft::facts::{Fact, Upkeep};
use crate::raft::message::{AppendReply, AppendResult, Message};
use crate::raft::mutants::SNAPSHOT_REWINDS;
use crate::raft::state::restore;
use crate::raft::state::{Chunk, ChunkReply, Delta, Incoming, LogStart, Snapshot};

impl Server {
    /// Takes a snapshot if enough entries were applied since the last one.
    pub(super) fn compact_if_due(&mut self, cx: &Cx<'_>, out: &mut Out) {
        assert!(self.snapshot_index() <= self.applied, "a snapshot has only applied entries");
        let after = cx.config().compact_after;
        if after > 0 && self.applied - self.snapshot_index() >= after {
            self.take_snapshot(cx, out);
        }
    }

    pub(super) fn snapshot_index(&self) -> u64 {
        self.durable.snapshot.as_ref().map_or(0, |snapshot| snapshot.last.index)
    }

    /// Takes a snapshot of the applied state and compacts the log. The snapshot is persisted first:
    /// a crash in between leaves both.
    pub(super) fn take_snapshot(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let index = self.applied;
        let log = &self.durable.log;
        let (Some(term), Some(digest)) = (log.term_at(index), log.digest_at(index)) else { return };
        if index <= self.snapshot_index() {
            return;
        }
        // The last index and term stay for the consistency check of the next entry. The
        // configuration is that of this index: a later one can still be overwritten (§7).
        let snapshot = Snapshot {
            last: LogStart { index, term, digest },
            members: self.configs.as_of(index),
            records: self.machine.records(),
        };
        let records = u64::try_from(snapshot.records.len()).unwrap_or(u64::MAX);
        // Nothing waits for this write: if it is lost, the log still has the entries.
        out.persist_lazily(&mut self.durable, Delta::Snapshot(Arc::new(snapshot)));
        out.emit(Fact::Upkeep(Upkeep::SnapshotTaken { index, term, records }));
        // The last entries stay, so that a follower that lags a little needs no snapshot.
        let until = index.saturating_sub(cx.config().compact_keeps);
        if until > self.durable.log.start().index {
            out.persist_lazily(&mut self.durable, Delta::Compact(until));
        }
        let start = self.durable.log.start().index;
        let allowed = until..=self.snapshot_index();
        assert!(allowed.contains(&start), "the log is compacted, but not beyond the snapshot");
    }

    /// Removes the obsolete log if the server crashed while it installed a snapshot.
    pub(super) fn repair_log(&mut self, out: &mut Out) {
        if self.durable.has_obsolete_log() {
            out.persist(&mut self.durable, Delta::RestartLog);
        }
    }

    pub(super) fn on_install_snapshot(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        chunk: &Chunk,
        out: &mut Out,
    ) {
        let term = self.durable.term;
        if chunk.term < term {
            let reply = AppendReply { term, result: AppendResult::Stale, context: 0 };
            return out.send(from, Message::AppendEntriesReply(reply));
        }
        if chunk.term == term && matches!(self.role, Role::Leader(_)) {
            return;
        }
        // Each part restarts the election timeout, so a long transfer causes no election (§7).
        self.accept_leader(cx, from, chunk.term, out);
        let term = self.durable.term;
        // A late or repeated snapshot would undo applied entries (etcd `restore`).
        let is_old = chunk.last.index <= self.commit && !cx.mutant(SNAPSHOT_REWINDS);
        if !is_old {
            let incoming = Incoming::take(self.incoming.take(), chunk);
            let received = incoming.received();
            let Some(snapshot) = incoming.whole(chunk) else {
                self.incoming = Some(incoming);
                let reply = ChunkReply { term, index: chunk.last.index, received };
                return out.send(from, Message::InstallSnapshotReply(reply));
            };
            self.install(cx, from, snapshot, out);
        }
        // Only the committed part of the log is certain to match the leader's.
        let result = AppendResult::Matches { index: self.commit, brought: 0 };
        let reply = AppendReply { term, result, context: 0 };
        out.send(from, Message::AppendEntriesReply(reply));
    }

    /// Installs a complete snapshot. Later log entries stay if the log matches the snapshot's end.
    fn install(&mut self, cx: &mut Cx<'_>, leader: NodeId, snapshot: Snapshot, out: &mut Out) {
        let last = snapshot.last;
        let members = Arc::clone(&snapshot.members);
        let keeps_log = self.durable.log.matches(last.index, last.term);
        self.machine = restore(&snapshot.records, cx);
        // The snapshot is written first: a crash in between must not leave the server with neither.
        // `repair_log` completes the second step after a restart.
        out.persist(&mut self.durable, Delta::Snapshot(Arc::new(snapshot)));
        let after = if keeps_log { Delta::Compact(last.index) } else { Delta::RestartLog };
        out.persist(&mut self.durable, after);
        assert_eq!(self.durable.log.start().index, last.index, "the log follows the snapshot");
        self.commit = last.index;
        self.applied = last.index;
        let LogStart { index, term, .. } = last;
        let state = self.machine.state_digest();
        out.emit(Fact::Upkeep(Upkeep::SnapshotInstalled { from: leader, index, term, state }));
        self.reload_members(cx, out);
        self.answer_confirmed_reads(out);
        assert_eq!(self.configs.as_of(index), members, "a snapshot brings its configuration");
        self.assert_consistent(cx);
    }

    pub(super) fn on_install_snapshot_reply(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        reply: ChunkReply,
        out: &mut Out,
    ) {
        let Some((mut leader, position)) = self.accept_reply(cx, from, reply.term, out) else {
            return;
        };
        let progress = &mut leader.state.progress[position];
        let ProgressState::Snapshot { index, offset } = progress.state else { return };
        if index != reply.index {
            return;
        }
        progress.state = ProgressState::Snapshot { index, offset: reply.received };
        // A duplicate reply must not send a part again, or the copies would multiply.
        // With fewer records than before, the follower has restarted: the next heartbeat repeats
        // the part.
        if reply.received > offset {
            leader.send_snapshot(cx, position, out);
        }
    }
}

impl Leader<'_> {
    /// Sends or repeats the next part of the snapshot to the peer at `position`.
    pub(super) fn send_snapshot(&mut self, cx: &Cx<'_>, position: usize, out: &mut Out) {
        let progress = &mut self.state.progress[position];
        // A transfer that has begun is completed: with frequent snapshots none would end otherwise.
        if !matches!(progress.state, ProgressState::Snapshot { offset: 1.., .. }) {
            progress.snapshot.clone_from(&self.durable.snapshot);
        }
        let Some(snapshot) = &progress.snapshot else { return };
        let index = snapshot.last.index;
        let offset = match progress.state {
            ProgressState::Snapshot { index: sent, offset } if sent == index => offset,
            // The start of a first or a newer snapshot.
            ProgressState::Snapshot { .. } | ProgressState::Probe | ProgressState::Replicate => {
                let peer = progress.peer;
                out.emit(Fact::Upkeep(Upkeep::SnapshotSent { to: peer, index }));
                0
            }
        };
        progress.state = ProgressState::Snapshot { index, offset };
        progress.inflight.clear();
        let chunk = snapshot.chunk(self.durable.term, offset, cx.config().snapshot_chunk);
        let peer = progress.peer;
        self.state.send(peer, Message::InstallSnapshot(Box::new(chunk)), out);
    }
}
