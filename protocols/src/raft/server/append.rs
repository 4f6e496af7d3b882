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
    pub(super) fn on_append_entries(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        append: AppendRequest,
        out: &mut Out,
    ) {
        let context = append.context;
        let is_stale = append.term < self.durable.term;
        // A deposed leader must not change the log. The reply makes it step down (§5.1).
        if is_stale && !cx.mutant(STALE_TERM_ACCEPT) {
            let reply =
                AppendReply { term: self.durable.term, result: AppendResult::Stale, context };
            return out.send(from, Message::AppendEntriesReply(reply));
        }
        if append.term == self.durable.term && matches!(self.role, Role::Leader(_)) {
            // Two leaders in one term are possible only with a mutant.
            return;
        }
        if matches!(self.role, Role::PreCandidate(_))
            && append.term == self.durable.term
            && cx.mutant(PRE_CANDIDATE_IGNORES_LEADER)
        {
            return;
        }
        if !is_stale {
            // Before the consistency check: a leader is alive even if its entries do not fit.
            self.accept_leader(cx, from, append.term, out);
        }
        let log = &self.durable.log;
        let is_old = append.prev_index < log.start().index
            || cx.config().profile == Profile::Etcd && append.prev_index < self.commit;
        if is_old {
            // An outdated message. The leader has all entries that are committed here.
            let result = AppendResult::Matches { index: self.commit, brought: 0 };
            let reply = AppendReply { term: self.durable.term, result, context };
            return out.send(from, Message::AppendEntriesReply(reply));
        }
        // The consistency check: if this one entry matches, so do all before it (§5.3).
        let fits = log.matches(append.prev_index, append.prev_term)
            || cx.mutant(NO_PREV_CHECK) && append.prev_index <= log.last_index();
        if !fits && self.connections.awaits_heartbeat {
            return;
        }
        if !fits {
            return self.reject(from, &append, out);
        }
        let brought = u32::try_from(append.entries.len()).unwrap_or(u32::MAX);
        let index = append.prev_index + u64::from(brought);
        // Entries after `index` can stem from an earlier leader.
        let commit = append.commit.min(index);
        self.merge_entries(cx, from, (append.prev_index, append.entries, commit), out);
        if cx.mutant(COMMIT_TO_LAST_INDEX) {
            self.raise_commit(cx, append.commit.min(self.durable.log.last_index()), out);
        }
        self.apply_committed(cx, out);
        // The log can be longer, but only the part up to `index` is known to match the leader's.
        let result = AppendResult::Matches { index, brought };
        let reply = AppendReply { term: self.durable.term, result, context };
        let reply = Message::AppendEntriesReply(reply);
        if cx.mutant(ACK_BEFORE_FSYNC) {
            out.send_now(from, reply);
        } else {
            // The reply waits for the disk: the leader counts it as a durable copy
            // (dissertation §3.8).
            out.send(from, reply);
        }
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

    fn reject(&self, leader: NodeId, append: &AppendRequest, out: &mut Out) {
        let log = &self.durable.log;
        // The leader's terms before `prev_index` are at most `prev_term`, so entries of later terms
        // cannot match (etcd `findConflictByTerm`).
        let hint_index = log.last_at_most(append.prev_index, append.prev_term);
        let hint_term = log.term_at(hint_index).unwrap_or(0);
        let prev_index = append.prev_index;
        assert!(hint_index <= prev_index, "a hint never points after the rejected index");
        out.emit(Fact::AppendRejected { from: leader, prev: prev_index, hint: hint_index });
        let result = AppendResult::Conflict { prev_index, hint_index, hint_term };
        let reply = AppendReply { term: self.durable.term, result, context: append.context };
        out.send(leader, Message::AppendEntriesReply(reply));
    }

    /// Appends the new entries and removes conflicting ones. Without a conflict nothing is removed:
    /// the message can be older than the log. The commit index is persisted before the new entries,
    /// as it can activate the configuration they are based on.
    fn merge_entries(
        &mut self,
        cx: &mut Cx<'_>,
        leader: NodeId,
        (prev_index, mut entries, commit): (u64, Vec<Entry>, u64),
        out: &mut Out,
    ) {
        let known = self.durable.log.known_prefix(prev_index, &entries);
        let keep = prev_index + u64::try_from(known).unwrap_or(u64::MAX);
        let last = self.durable.log.last_index();
        assert!(keep <= last, "the matching entries are in the log");
        let conflicts = known < entries.len() || cx.mutant(TRUNCATE_ALWAYS);
        if conflicts && keep < last {
            // The leader has every committed entry (§5.4), so a conflicting one is not committed.
            // etcd asserts it in `maybeAppend`, where it guards the early reply to old messages. In
            // the paper's profile a lost disk or a mutant can violate it, which
            // `committed-log-append-only` reports.
            let is_etcd = cx.config().profile == Profile::Etcd;
            assert!(!is_etcd || keep >= self.commit, "a committed entry is never truncated");
            let dropped = self.describe_entries(keep + 1, last);
            out.persist(&mut self.durable, Delta::TruncateAfter(keep));
            out.emit(Fact::LogTruncated { from: keep + 1, to: last, dropped, leader });
            // A removed entry can be the configuration in effect (dissertation §4.1).
            self.note_truncated_members(cx, keep, out);
            self.assert_members(cx);
        }
        self.raise_commit(cx, commit, out);
        // A repeated message must not append its entries twice (§5.5).
        if known > 0 {
            entries.drain(..known);
        }
        if !entries.is_empty() {
            assert_eq!(self.durable.log.last_index(), keep, "entries keep the leader's indexes");
            out.persist(&mut self.durable, Delta::Append(entries));
            self.note_appended_members(cx, keep + 1, out);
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
