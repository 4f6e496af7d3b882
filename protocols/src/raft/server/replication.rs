//! The leader's part of replication: AppendEntries, heartbeats, acknowledgements and the commit
//! rule (sections 5.3, 5.4.2). `append.rs` has the follower's part.

use sim_engine::NodeId;

use super::progress::ProgressState;
use super::{Cx, Leader, Out, Role, Server, ticks};
use crate::raft::config::Profile;
use crate::raft::facts::{Fact, StepDown};
use crate::raft::message::{
    AppendReply, AppendRequest, AppendResult, Heartbeat, HeartbeatReply, Message,
};
use crate::raft::mutants::{
    ACTIVE_FOREVER, COMMIT_OLD_TERM, FIRST_COMMIT_NEEDS_ALL, HEARTBEAT_FULL_COMMIT,
    MATCH_FROM_SENT, NO_BACKTRACK, NO_STEP_DOWN, SELF_COUNT_EARLY,
};
use crate::raft::roles::Alarm;
use crate::raft::state::{Delta, Entry, Payload, VoterCount};

impl Server {
    /// Appends the no-op of a new leader, which also commits all entries before it.
    pub(super) fn append_noop(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        // Entries of earlier terms commit only with one of this term (§5.4.2). Without the no-op,
        // they and all reads would wait for the next command (§8).
        let entry = Entry::new(self.durable.term, Payload::Noop);
        self.append_own(cx, entry, out);
    }

    /// Appends an entry to the leader's log and sends it without waiting for the disk.
    pub(super) fn append_own(&mut self, cx: &mut Cx<'_>, entry: Entry, out: &mut Out) {
        assert!(matches!(self.role, Role::Leader(_)), "only a leader creates entries");
        assert_eq!(entry.term(), self.durable.term, "a new entry has the leader's term");

        let is_members = matches!(entry.payload(), Payload::Members(_));
        let ticket = out.persist_with_ticket(&mut self.durable, Delta::Append(vec![entry]));
        let last = self.durable.log.last_index();
        let Role::Leader(leadership) = &mut self.role else { return };
        // The write runs in parallel with replication. The leader's copy counts once it is synced
        // (dissertation §10.2.1).
        leadership.pending_writes.push_back((ticket, last));
        if cx.mutant(SELF_COUNT_EARLY) {
            leadership.own_match = last;
        }

        if is_members {
            // In the paper's profile a configuration takes effect now, before it is committed
            // (dissertation §4.1).
            self.note_appended_members(cx, last, out);
        }

        if let Some(mut leader) = self.as_leader() {
            leader.replicate(cx, out);
        }
        if self.is_alone() || is_counted_early_by_mutant(cx) {
            self.advance_commit(cx, out);
        }
    }

    pub(super) fn on_heartbeat_timeout(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        self.explain_stall(cx, out);
        let Some(mut leader) = self.as_leader() else { return };
        leader.renew_lease(cx);
        leader.send_heartbeats(cx, out);
        if !ticks::are_counted(cx) {
            out.set_timer(Alarm::Heartbeat, cx.config().heartbeat_interval);
        }
    }

    pub(super) fn on_heartbeat_reply(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        reply: HeartbeatReply,
        out: &mut Out,
    ) {
        let Some((mut leader, position)) = self.accept_reply(cx, from, reply.term, out) else {
            return;
        };
        let max_inflight = cx.config().max_inflight;
        let progress = &mut leader.state.progress[position];
        // The peer is reachable, so an unanswered probe may be lost (etcd `stepLeader`).
        progress.probe_sent = false;
        if progress.state == ProgressState::Replicate && !progress.is_ready(max_inflight) {
            // The window is full and the replies can be lost: allow one more message.
            progress.inflight.pop_front();
        }
        if progress.matched < leader.durable.log.last_index() && progress.is_ready(max_inflight) {
            leader.send_append(cx, position, Content::Entries, out);
        }
        leader.on_read_ack(cx, from, reply.context, out);
    }

    pub(super) fn on_check_quorum(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let me = self.id;
        let Role::Leader(leadership) = &mut self.role else { return };
        let is_active = |id: NodeId| {
            id == me || leadership.progress.iter().any(|peer| peer.peer == id && peer.is_active)
        };
        let has_quorum = self.members.is_quorum(is_active);
        // Each period needs new replies: an old one does not show that the peer is still reachable.
        if !cx.mutant(ACTIVE_FOREVER) {
            leadership.progress.iter_mut().for_each(|progress| progress.is_active = false);
        }
        let after = cx.config().election_timeout.min;
        if has_quorum || cx.mutant(NO_STEP_DOWN) {
            if !ticks::are_counted(cx) {
                out.set_timer(Alarm::CheckQuorum, after);
            }
            return;
        }
        let term = self.durable.term;
        // An isolated leader cannot commit. It steps down, so that its clients try another server
        // (dissertation §6.2).
        out.emit(Fact::SteppedDown { why: StepDown::QuorumNotActive { term, after } });
        self.become_follower(cx, term, None, out);
    }

    /// Handles a follower's reply to AppendEntries (Figure 2, "Leaders"). A success raises its
    /// `matchIndex`, which can commit entries. A rejection lowers its `nextIndex` for a retry.
    pub(super) fn on_append_reply(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        reply: AppendReply,
        out: &mut Out,
    ) {
        let Some((mut leader, position)) = self.accept_reply(cx, from, reply.term, out) else {
            return;
        };

        match reply.result {
            AppendResult::Matches { index, .. } => {
                // With a mutant, a peer can acknowledge more than the leader has.
                let index = index.min(leader.durable.log.last_index());
                let was_paused =
                    !leader.state.progress[position].is_ready(cx.config().max_inflight);
                let old_commit = leader.commit;

                if leader.record_match(cx, position, index) {
                    if index > old_commit {
                        self.advance_commit(cx, out);
                    }
                    // The commit of a configuration can remove the leader.
                    let Some(remaining) = self.as_leader() else { return };
                    leader = remaining;

                    // A paused peer has missed the commits meanwhile (`oldPaused` in etcd).
                    let is_etcd = cx.config().profile == Profile::Etcd;
                    if is_etcd && was_paused && leader.commit == old_commit {
                        leader.send_commit(cx, position, out);
                    }

                    leader.send_pending(cx, position, out);
                    leader.send_timeout_now_if_ready(from, out);
                }
            }
            AppendResult::Conflict { prev_index, hint_index, hint_term } => {
                if cx.mutant(NO_BACKTRACK) {
                    // Bug: the leader never tries an earlier index.
                } else if !leader.is_stale_rejection(position, prev_index) {
                    leader.on_conflict(cx, position, (prev_index, hint_index, hint_term), out);
                }
            }
            // The request is from an earlier term of this server, and so is its `context`. A read
            // of this term can have the same ID.
            AppendResult::Stale => return,
        }

        // A conflict confirms the leadership, too: the peer has replied in this term.
        if reply.context != 0 {
            leader.on_read_ack(cx, from, reply.context, out);
        }
    }

    /// Commits the highest index that a majority has on disk, if that entry is from the current
    /// term. This is the last rule for leaders in Figure 2 (§5.3, §5.4.2).
    pub(super) fn advance_commit(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Role::Leader(leadership) = &self.role else { return };
        let members = self.quorum_members(cx);
        let match_index = |id: NodeId| leadership.matched(self.id, id);

        // Most replies commit nothing, and counting is cheaper than sorting.
        if !members.is_quorum(|id| match_index(id) > self.commit) {
            return;
        }

        // The highest index on a majority. Any later leader needs a vote from that majority, which
        // compares logs (§5.4.1).
        let index = members.committed(match_index);
        let Some(entry) = self.durable.log.entry(index) else { return };

        // Figure 8: an entry from an earlier term can be overwritten even if a majority has it. It
        // is committed indirectly, with an entry of the current term.
        let term = self.durable.term;
        if cx.mutant(COMMIT_OLD_TERM) {
            // Bug: the number of copies alone decides.
        } else if entry.term() != term {
            return;
        }

        let copies = members.count_voters(|id| match_index(id) >= index);
        if self.is_commit_delayed_by_mutant(cx, copies) {
            return;
        }

        out.emit_now(Fact::Committed { index, term, value: entry.payload().clone(), copies });
        self.raise_commit(cx, index, out);
        self.on_commit_advanced(cx, out);
    }

    /// Continues what has waited for a commit: commands, reads and a change of the members.
    fn on_commit_advanced(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        // etcd announces the index at once; in the paper, the next AppendEntries carries it.
        if cx.config().profile == Profile::Etcd
            && let Some(mut leader) = self.as_leader()
        {
            for position in 0..leader.state.progress.len() {
                leader.send_commit(cx, position, out);
            }
        }

        // The postponed reads use the applied state, so this comes first.
        self.apply_committed(cx, out);
        if let Some(mut leader) = self.as_leader() {
            leader.start_postponed_reads(cx, out);
        }
        self.finish_reconfiguration(cx, out);
    }

    /// Returns true if a mutant makes the first commit of a term wait for all voters.
    fn is_commit_delayed_by_mutant(&self, cx: &Cx<'_>, copies: VoterCount) -> bool {
        cx.mutant(FIRST_COMMIT_NEEDS_ALL)
            && !self.durable.is_of_current_term(self.commit)
            && copies != self.quorum_members(cx).count_voters(|_| true)
    }
}

/// Returns true if a mutant counts copies of an entry in the step that creates it.
fn is_counted_early_by_mutant(cx: &Cx<'_>) -> bool {
    cx.mutant(SELF_COUNT_EARLY) || cx.mutant(MATCH_FROM_SENT)
}

/// The content of an AppendEntries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Content {
    /// The next entries for the peer.
    Entries,
    /// Nothing: a heartbeat.
    Nothing,
}

impl Leader<'_> {
    /// Sends pending entries to all peers, as far as flow control allows.
    pub(super) fn replicate(&mut self, cx: &Cx<'_>, out: &mut Out) {
        for position in 0..self.state.progress.len() {
            self.send_pending(cx, position, out);
        }
    }

    /// Sends pending entries to the peer at `position`, as far as flow control allows.
    pub(super) fn send_pending(&mut self, cx: &Cx<'_>, position: usize, out: &mut Out) {
        let last = self.durable.log.last_index();
        while let Some(progress) = self.state.progress.get(position)
            && progress.next <= last
            && progress.is_ready(cx.config().max_inflight)
        {
            self.send_append(cx, position, Content::Entries, out);
        }
    }

    /// Sends one AppendEntries to the peer at `position`, or a part of the snapshot if the entries
    /// are compacted.
    fn send_append(&mut self, cx: &Cx<'_>, position: usize, content: Content, out: &mut Out) {
        let read = self.state.reads.context();
        let progress = &mut self.state.progress[position];
        let log = &self.durable.log;
        assert!(progress.next > 0, "log indexes start at 1");
        let prev_index = progress.next - 1;
        let Some(prev_term) = log.term_at(prev_index) else {
            return self.send_snapshot(cx, position, out);
        };
        let is_ready = progress.is_ready(cx.config().max_inflight);
        assert!(is_ready || content == Content::Nothing, "entries are subject to flow control");
        let max = match content {
            Content::Entries => cx.config().max_entries_per_append,
            Content::Nothing => 0,
        };
        let entries = log.entries_after(prev_index, max).to_vec();
        let last_sent = prev_index + u64::try_from(entries.len()).unwrap_or(0);
        // An empty message takes no room in the window, but it does serve as a probe.
        if last_sent > prev_index || progress.state == ProgressState::Probe {
            progress.note_sent(last_sent);
        }
        if cx.mutant(MATCH_FROM_SENT) {
            progress.matched = progress.matched.max(last_sent);
        }
        let term = self.durable.term;
        let commit = self.commit;
        let append = AppendRequest { term, prev_index, prev_term, entries, commit, context: read };
        // The leader counts its own copy only after the sync, so it can send before.
        let peer = progress.peer;
        self.state.send(peer, Message::AppendEntries(append), out);
    }

    /// Sends a heartbeat to all peers, or repeats an unanswered part of a snapshot.
    pub(super) fn send_heartbeats(&mut self, cx: &Cx<'_>, out: &mut Out) {
        for position in 0..self.state.progress.len() {
            match self.state.progress[position].state {
                ProgressState::Snapshot { .. } => self.send_snapshot(cx, position, out),
                ProgressState::Probe | ProgressState::Replicate
                    if cx.config().profile == Profile::Etcd =>
                {
                    self.send_heartbeat(cx, position, out);
                }
                ProgressState::Probe | ProgressState::Replicate => {
                    self.send_append(cx, position, Content::Nothing, out);
                }
            }
        }
    }

    /// Sends a heartbeat in etcd's profile. It has no log index to check, so its commit index is
    /// limited to the entries that the follower has acknowledged.
    fn send_heartbeat(&self, cx: &Cx<'_>, position: usize, out: &mut Out) {
        let progress = &self.state.progress[position];
        let known = if cx.mutant(HEARTBEAT_FULL_COMMIT) { self.commit } else { progress.matched };
        let heartbeat = Heartbeat {
            term: self.durable.term,
            commit: self.commit.min(known),
            context: self.state.reads.context(),
        };
        self.state.send(progress.peer, Message::Heartbeat(heartbeat), out);
    }

    /// Records that the peer at `position` has the log up to `index`. Returns false if the reply
    /// is outdated.
    fn record_match(&mut self, cx: &Cx<'_>, position: usize, index: u64) -> bool {
        let progress = &mut self.state.progress[position];
        // A reply from before the transfer must not end it: the entries are gone.
        let needs_snapshot = matches!(progress.state, ProgressState::Snapshot { .. })
            && index < self.durable.log.start().index;
        progress.end_transfer(index);

        // In etcd, a late acknowledgement does not end a probe: each would open the window.
        let is_late = cx.config().profile == Profile::Etcd && index < progress.matched;
        !needs_snapshot && !is_late && progress.note_match(index)
    }

    /// Returns true if a rejection of `prev_index` answers an earlier message. A peer never
    /// rejects an index it has acknowledged, and each probe gets one reply.
    fn is_stale_rejection(&self, position: usize, prev_index: u64) -> bool {
        let progress = &self.state.progress[position];
        prev_index <= progress.matched
            || progress.state == ProgressState::Probe && prev_index + 1 != progress.next
            || matches!(progress.state, ProgressState::Snapshot { .. })
    }

    /// Retries a rejected AppendEntries at the last index where the logs can match. Each round trip
    /// skips at least one term.
    fn on_conflict(
        &mut self,
        cx: &Cx<'_>,
        position: usize,
        (prev_index, hint_index, hint_term): (u64, u64, u64),
        out: &mut Out,
    ) {
        let agree = self.durable.log.last_at_most(hint_index, hint_term);
        // If the peer's log ends before this one starts, it needs the snapshot.
        let agree = if hint_index < self.durable.log.start().index { hint_index } else { agree };
        // The rejected index is an upper bound, so each retry starts earlier (etcd `MaybeDecrTo`).
        self.state.progress[position].probe(prev_index.min(agree + 1));
        self.send_append(cx, position, Content::Entries, out);
    }

    /// Sends the commit index to a peer without waiting for the next heartbeat, as etcd's
    /// `maybeSendAppend` does. The message follows the entries in flight, so a slow peer commits
    /// them as soon as it has them.
    fn send_commit(&mut self, cx: &Cx<'_>, position: usize, out: &mut Out) {
        if self.state.progress[position].is_ready(cx.config().max_inflight) {
            self.send_append(cx, position, Content::Entries, out);
        }
    }
}
