//! The follower's part of replication: AppendEntries and heartbeats (section 5.3).

use sim_engine::NodeId;

use super::{Cx, Out, Role, Server};
use crate::raft::config::Profile;
use crate::raft::facts::{EtcdFact, Fact};
use crate::raft::message::{
    AppendReply, AppendRequest, AppendResult, Heartbeat, HeartbeatReply, Message,
};
use crate::raft::mutants::{
    ACK_BEFORE_FSYNC, COMMIT_TO_LAST_INDEX, NO_PREV_CHECK, PRE_CANDIDATE_IGNORES_LEADER,
    STALE_TERM_ACCEPT, TRUNCATE_ALWAYS,
};
use crate::raft::state::{Delta, Entry, Payload};

impl Server {
    /// Handles AppendEntries: makes the log match the leader's, and acknowledges that. The numbers
    /// are those of the receiver's five steps in Figure 2.
    pub(super) fn on_append_entries(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        append: AppendRequest,
        out: &mut Out,
    ) {
        let context = append.context;
        let leader_commit = append.commit;
        if self.is_ignored_by_mutant(cx, append.term) {
            return;
        }

        // 1. Reject a lower term: the reply makes a deposed leader step down (§5.1). Any other
        // sender is the leader, even if its entries do not fit.
        if append.term >= self.durable.term {
            self.accept_leader(cx, from, append.term, out);
        } else if cx.mutant(STALE_TERM_ACCEPT) {
            // Bug: a deposed leader changes the log.
        } else {
            return out.send(from, self.append_reply(AppendResult::Stale, context));
        }

        // Not in Figure 2: the leader has all committed entries, so it can continue after them.
        if self.is_overtaken(cx, &append) {
            let result = AppendResult::Matches { index: self.commit, brought: 0 };
            return out.send(from, self.append_reply(result, context));
        }

        // 2. Reject the entries if the log lacks the one before them.
        if !self.has_previous_entry(cx, &append) {
            return self.reject(from, &append, out);
        }

        // 3. Delete an entry that conflicts with a new one, and all that follow it.
        let known = self.delete_conflicts(cx, from, &append, out);

        // 5. Adopt the leader's commit index, up to the last new entry: later ones can stem from
        // an earlier leader. This precedes step 4 because etcd's profile persists the index, and
        // it can activate the configuration that the new entries are based on.
        let brought = u32::try_from(append.entries.len()).unwrap_or(u32::MAX);
        let last_new = append.prev_index + u64::from(brought);
        self.raise_commit(cx, leader_commit.min(last_new), out);

        // 4. Append the entries that are not in the log yet.
        self.append_new_entries(cx, append, known, out);

        if cx.mutant(COMMIT_TO_LAST_INDEX) {
            self.raise_commit(cx, leader_commit.min(self.durable.log.last_index()), out);
        }
        self.apply_committed(cx, out);

        // `send` waits for the disk: the leader counts this as a durable copy (dissertation §3.8).
        let reply = self.append_reply(AppendResult::Matches { index: last_new, brought }, context);
        if cx.mutant(ACK_BEFORE_FSYNC) {
            return out.send_now(from, reply);
        }
        out.send(from, reply);
    }

    /// Returns true if a message begins too early to be checked: within the snapshot (§7), or in
    /// etcd's profile before the commit index (`handleAppendEntries`).
    fn is_overtaken(&self, cx: &Cx<'_>, append: &AppendRequest) -> bool {
        if append.prev_index < self.durable.log.start().index {
            return true;
        }
        cx.config().profile == Profile::Etcd && append.prev_index < self.commit
    }

    /// Returns true if the log has the entry before the new ones. This is the consistency check:
    /// if that one entry matches, so do all before it (§5.3).
    fn has_previous_entry(&self, cx: &Cx<'_>, append: &AppendRequest) -> bool {
        let log = &self.durable.log;
        if cx.mutant(NO_PREV_CHECK) && append.prev_index <= log.last_index() {
            return true;
        }
        log.matches(append.prev_index, append.prev_term)
    }

    /// Truncates the log at its first conflict with a message: same index, different term. Returns
    /// how many entries of the message the log has already.
    ///
    /// Without a conflict nothing is deleted: a late message must not remove acknowledged entries.
    fn delete_conflicts(
        &mut self,
        cx: &mut Cx<'_>,
        leader: NodeId,
        append: &AppendRequest,
        out: &mut Out,
    ) -> usize {
        let known = self.durable.log.known_prefix(append.prev_index, &append.entries);
        let last_match = append.prev_index + u64::try_from(known).unwrap_or(u64::MAX);
        let last = self.durable.log.last_index();
        assert!(last_match <= last, "the matching entries are in the log");

        if cx.mutant(TRUNCATE_ALWAYS) && last_match < last {
            self.truncate_after(cx, leader, last_match, out);
            return known;
        }

        let has_conflict = known < append.entries.len() && last_match < last;
        if has_conflict {
            self.truncate_after(cx, leader, last_match, out);
        }
        known
    }

    /// Appends the entries of a message except for the first `known`: a repeated message must not
    /// append its entries twice (§5.5).
    fn append_new_entries(
        &mut self,
        cx: &mut Cx<'_>,
        append: AppendRequest,
        known: usize,
        out: &mut Out,
    ) {
        let AppendRequest { prev_index, mut entries, .. } = append;
        if known > 0 {
            entries.drain(..known);
        }

        if !entries.is_empty() {
            let last = prev_index + u64::try_from(known).unwrap_or(u64::MAX);
            assert_eq!(self.durable.log.last_index(), last, "entries keep the leader's indexes");
            out.persist(&mut self.durable, Delta::Append(entries));
            self.note_appended_members(cx, last + 1, out);
        }
    }

    /// Returns a reply with the current term. It repeats the `context` of the request, with which
    /// the leader confirms reads.
    #[inline]
    fn append_reply(&self, result: AppendResult, context: u64) -> Message {
        Message::AppendEntriesReply(AppendReply { term: self.durable.term, result, context })
    }

    pub(super) fn on_heartbeat(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        heartbeat: Heartbeat,
        out: &mut Out,
    ) {
        let is_own_term = heartbeat.term == self.durable.term;
        if is_own_term && matches!(self.role, Role::Leader(_)) {
            return;
        }
        let is_stale = heartbeat.term < self.durable.term;
        if is_stale && cx.config().profile == Profile::Etcd {
            let term = self.durable.term;
            let context = heartbeat.context;
            let reply = AppendReply { term, result: AppendResult::Stale, context };
            return out.send(from, Message::AppendEntriesReply(reply));
        }
        if !is_stale {
            self.accept_leader(cx, from, heartbeat.term, out);
            self.connections.awaits_heartbeat = false;
            let last = self.durable.log.last_index();
            if heartbeat.commit > last && cx.config().etcd_server {
                // The leader announces only entries that this server has acknowledged.
                out.emit_now(Fact::Etcd(EtcdFact::LogLost { commit: heartbeat.commit, last }));
                return out.halt();
            }
            self.raise_commit(cx, heartbeat.commit.min(last), out);
            self.apply_committed(cx, out);
        }
        // The reply informs a deposed leader of the current term.
        let reply = HeartbeatReply { term: self.durable.term, context: heartbeat.context };
        out.send(from, Message::HeartbeatReply(reply));
    }

    /// Recognizes the sender as leader of `term`.
    pub(super) fn accept_leader(
        &mut self,
        cx: &mut Cx<'_>,
        leader: NodeId,
        term: u64,
        out: &mut Out,
    ) {
        assert!(term >= self.durable.term, "a deposed leader is not followed");
        let emits_fact = cx.config().profile == Profile::Paper;
        if emits_fact && term > self.durable.term && !matches!(self.role, Role::Follower) {
            let own_term = self.durable.term;
            out.emit(Fact::MessageHigherTerm { from: leader, term, own_term });
        }
        if term > self.durable.term || !matches!(self.role, Role::Follower) {
            // A candidate of the same term has lost: a term has at most one leader (§5.2).
            self.become_follower(cx, term, Some(leader), out);
        }
        self.set_leader(cx, Some(leader), out);
        // The leader can base a lease on the reply to this message (dissertation §6.4.1).
        self.lease_acked_at = Some(cx.monotonic());
        self.reset_election_timer(cx, out);
    }

    /// Rejects entries that fail the consistency check, with a hint where the logs can match.
    fn reject(&self, leader: NodeId, append: &AppendRequest, out: &mut Out) {
        // A real etcd leader sends no entries to a restarted server before a heartbeat.
        if self.connections.awaits_heartbeat {
            return;
        }

        let log = &self.durable.log;
        // The leader's terms before `prev_index` are at most `prev_term`, so entries of later terms
        // cannot match (etcd `findConflictByTerm`).
        let hint_index = log.last_at_most(append.prev_index, append.prev_term);
        let hint_term = log.term_at(hint_index).unwrap_or(0);
        let prev_index = append.prev_index;
        assert!(hint_index <= prev_index, "a hint never points after the rejected index");

        out.emit(Fact::AppendRejected { from: leader, prev: prev_index, hint: hint_index });
        let result = AppendResult::Conflict { prev_index, hint_index, hint_term };
        out.send(leader, self.append_reply(result, append.context));
    }

    /// Deletes all entries after the index `keep`.
    fn truncate_after(&mut self, cx: &mut Cx<'_>, leader: NodeId, keep: u64, out: &mut Out) {
        // The leader has every committed entry (§5.4), so a conflicting one is not committed. etcd
        // asserts it in `maybeAppend`, where it guards the early reply to old messages. In the
        // paper's profile a lost disk or a mutant can violate it, which
        // `committed-log-append-only` reports.
        let is_etcd = cx.config().profile == Profile::Etcd;
        assert!(!is_etcd || keep >= self.commit, "a committed entry is never truncated");

        let last = self.durable.log.last_index();
        let dropped = self.describe_entries(keep + 1, last);
        out.persist(&mut self.durable, Delta::TruncateAfter(keep));
        out.emit(Fact::LogTruncated { from: keep + 1, to: last, dropped, leader });

        // A removed entry can be the configuration in effect (dissertation §4.1).
        self.note_truncated_members(cx, keep, out);
        self.assert_members(cx);
    }

    /// Returns true if an AppendEntries of `term` is dropped because of a mutant.
    fn is_ignored_by_mutant(&self, cx: &Cx<'_>, term: u64) -> bool {
        let is_own_term = term == self.durable.term;
        match self.role {
            // Two leaders in one term are possible only with a mutant.
            Role::Leader(_) => is_own_term,
            Role::PreCandidate(_) => is_own_term && cx.mutant(PRE_CANDIDATE_IGNORES_LEADER),
            Role::Follower | Role::Candidate(_) => false,
        }
    }

    fn describe_entries(&self, from: u64, to: u64) -> String {
        match self.durable.log.entry(from).map(Entry::payload) {
            Some(Payload::Members(members)) if from == to => members.to_string(),
            Some(payload) if from == to => payload.to_string(),
            _ => format!("{} entries", to + 1 - from),
        }
    }
}
