//! Elections: timeouts, votes, PreVote (sections 5.2, 5.4.1; dissertation 4.2.3, 9.6).

use sim_engine::{NodeId, Ticket};

use super::progress::Leadership;
use super::{Cx, Out, Role, Server, Votes, ticks};
use crate::raft::config::Profile;
use crate::raft::facts::{EtcdFact, Fact, LogEnd, VoteDecision};
use crate::raft::message::{Message, VoteReply, VoteRequest};
use crate::raft::mutants::{
    CANDIDATE_GIVES_UP, COUNT_OLD_VOTES, HEARS_CANDIDATES, LEARNER_REFUSES, LENGTH_ONLY_CHECK,
    NO_LOG_CHECK, PREVOTE_BUMPS_TERM, TERM_NOT_DURABLE, TIMER_RESET_ON_REFUSE, VOTE_NOT_DURABLE,
};
use crate::raft::roles::Alarm;
use crate::raft::state::{Delta, Tally};

impl Server {
    /// Starts an election, or a PreVote before it: no leader has been heard in time (§5.2).
    pub(super) fn on_election_timeout(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if matches!(self.role, Role::Leader(_)) {
            return;
        }
        if !self.is_promotable() || self.may_have_acked_lease(cx) {
            // Learners and spare servers never start an election. A server that has confirmed a
            // lease waits for its end. Neither redirects clients to the silent leader any longer,
            // or ignores candidates because of it.
            self.set_leader(cx, None, out);
            return self.restart_election_timer(cx, out);
        }

        self.explain_failed_election(out);
        let term = self.durable.term;
        let waited = cx.monotonic() - self.last_contact;
        let pre = cx.config().pre_vote;
        out.emit(Fact::ElectionTimeout { term, waited, next_term: term + 1, pre });

        if pre {
            self.start_pre_vote(cx, out);
        } else {
            self.campaign(cx, false, out);
        }
    }

    /// Says so if an election has timed out because too few voters have replied.
    fn explain_failed_election(&self, out: &mut Out) {
        let (Role::PreCandidate(votes) | Role::Candidate(votes)) = &self.role else { return };
        let takes_part = |id| id == self.id || votes.of(id).is_some();
        if self.members.is_quorum(takes_part) {
            return;
        }
        out.explain_wait(|| Some(self.lack_of_voters(takes_part)));
        out.explain(|| {
            let others = self.other_voters();
            let heard = 1 + others.iter().filter(|id| takes_part(**id)).count();
            let all = 1 + others.len();
            let rule =
                format!("an election needs a majority, and {heard} of {all} voters take part");
            sim_engine::Meaning::BlockedBy { rule, setting: String::new() }
        });
    }

    /// Starts a PreVote. Changes neither term nor vote.
    fn start_pre_vote(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let term = self.durable.term;
        self.role = Role::PreCandidate(Votes { granted: vec![self.id], ..Votes::default() });
        out.emit(Fact::BecamePreCandidate { term });
        out.emit(self.vote_request(true));
        self.set_leader(cx, None, out);
        self.restart_election_timer(cx, out);

        if self.is_alone() {
            return self.campaign(cx, false, out);
        }
        let log = self.log_end();
        let last_index = log.index;
        let last_term = log.term;
        // The next term is only named: an isolated server must not raise it (dissertation §9.6).
        let request = VoteRequest { term: term + 1, last_index, last_term, transfer: false };
        for peer in self.other_voters() {
            out.send(peer, Message::PreVote(request));
        }
    }

    /// Starts an election: increases the term, votes for itself and requests the other votes.
    pub(super) fn campaign(&mut self, cx: &mut Cx<'_>, transfer: bool, out: &mut Out) {
        assert!(!matches!(self.role, Role::Leader(_)), "a leader starts no election");
        let may_start = transfer || matches!(self.role, Role::PreCandidate(_));
        assert!(may_start || !cx.config().pre_vote, "a PreVote precedes the election");

        let term = self.durable.term + 1;
        // Persist the vote first: after a crash the server must not vote for another candidate in
        // this term.
        self.persist_vote(cx, term, Some(self.id), out);
        self.draw_timeout(cx);
        self.role = Role::Candidate(Votes { granted: vec![self.id], ..Votes::default() });
        out.emit(Fact::BecameCandidate { term });
        out.emit(self.vote_request(false));
        self.set_leader(cx, None, out);

        // Votes can split. A new random timeout makes another split unlikely (§5.2).
        if !cx.mutant(CANDIDATE_GIVES_UP) {
            self.restart_election_timer(cx, out);
        }

        if self.is_alone() {
            return self.persist_own_vote(cx, out);
        }
        let log = self.log_end();
        let last_index = log.index;
        let last_term = log.term;
        let request = VoteRequest { term, last_index, last_term, transfer };
        for peer in self.other_voters() {
            out.send(peer, Message::RequestVote(request));
        }
    }

    /// Wins the election of a single-voter cluster once the server's own vote is on disk. Leaders
    /// do not wait for their disk before they send, and after a crash the server must not lead the
    /// same term again.
    fn persist_own_vote(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if cx.mutant(VOTE_NOT_DURABLE) || cx.mutant(TERM_NOT_DURABLE) {
            return self.become_leader(cx, out);
        }
        let delta = Delta::TermAndVote { term: self.durable.term, vote: Some(self.id) };
        let ticket = out.persist_with_ticket(&mut self.durable, delta);
        if let Role::Candidate(votes) = &mut self.role {
            votes.own = Some(ticket);
        }
    }

    /// Completes the election of a single-voter cluster.
    pub(super) fn on_own_vote_synced(&mut self, cx: &mut Cx<'_>, ticket: Ticket, out: &mut Out) {
        let Role::Candidate(votes) = &self.role else { return };
        if votes.own == Some(ticket) {
            self.become_leader(cx, out);
        }
    }

    fn vote_request(&self, pre: bool) -> Fact {
        Fact::VoteRequest {
            to: self.other_voters(),
            term: self.durable.term,
            log: self.log_end(),
            pre,
        }
    }

    /// Returns true if the server must ignore candidates: it heard from a leader within the minimum
    /// election timeout.
    fn is_in_lease(&self, cx: &Cx<'_>, pre: bool) -> bool {
        if cx.mutant(HEARS_CANDIDATES) && !pre {
            return self.may_have_acked_lease(cx);
        }
        let config = cx.config();
        // etcd enables this with CheckQuorum; the dissertation makes it part of PreVote.
        let is_enabled =
            config.keeps_leader() || pre && config.pre_vote && config.profile == Profile::Paper;
        let leads = matches!(self.role, Role::Leader(_));
        let is_recent = if ticks::are_counted(cx) {
            self.lease_ticks(cx) > 0
        } else {
            cx.monotonic() - self.last_contact < config.election_timeout.min
        };
        is_enabled && (leads || self.leader.is_some() && is_recent) || self.may_have_acked_lease(cx)
    }

    fn lease_fact(&self, cx: &Cx<'_>, from: NodeId, pre: bool) -> Fact {
        let term = self.durable.term;
        match cx.config().profile {
            Profile::Paper => Fact::ElectionIgnoredLease { from, pre, term },
            Profile::Etcd => {
                let remaining_ticks = self.lease_ticks(cx);
                Fact::Etcd(EtcdFact::IgnoredLease { from, pre, term, remaining_ticks })
            }
        }
    }

    /// Returns true if the server has not voted for another candidate in this term. In etcd's
    /// profile it must not know a leader either, unless it voted for this candidate before.
    fn can_vote_for(&self, cx: &Cx<'_>, candidate: NodeId) -> bool {
        let may_choose = cx.config().profile == Profile::Paper || self.leader.is_none();
        self.durable.vote.map_or(may_choose, |vote| vote == candidate)
    }

    /// Returns true if the candidate's log is at least as up-to-date as this server's: its last
    /// term is higher, or that term is equal and the log is at least as long.
    ///
    /// This is the election restriction (§5.4.1). A committed entry is on a majority, and a winner
    /// needs a vote from that majority, so each leader has all committed entries.
    fn is_log_up_to_date(&self, cx: &Cx<'_>, request: &VoteRequest) -> bool {
        let log = &self.durable.log;
        if cx.mutant(NO_LOG_CHECK) {
            return true;
        }
        if cx.mutant(LENGTH_ONLY_CHECK) && request.last_index >= log.last_index() {
            return true;
        }

        log.is_up_to_date(request.last_term, request.last_index)
    }

    /// Returns what a vote is based on, for its fact.
    fn decision(&self, candidate: NodeId, request: &VoteRequest, pre: bool) -> VoteDecision {
        VoteDecision {
            candidate,
            term: self.durable.term,
            own_log: self.log_end(),
            own_vote: self.durable.vote,
            log: LogEnd { term: request.last_term, index: request.last_index },
            pre,
        }
    }

    /// Handles RequestVote (Figure 2): grants the vote if the term is current, the vote is free
    /// and the candidate's log is up-to-date.
    pub(super) fn on_request_vote(
        &mut self,
        cx: &mut Cx<'_>,
        candidate: NodeId,
        request: VoteRequest,
        out: &mut Out,
    ) {
        let is_newer = request.term > self.durable.term;
        let is_ignored =
            if is_newer { self.is_in_lease(cx, false) } else { self.may_have_acked_lease(cx) };
        // Not even the term is adopted, or a removed server could depose a working leader
        // (dissertation §4.2.3). A transfer is exempt: the leader itself has requested it.
        if !request.transfer && request.term >= self.durable.term && is_ignored {
            return out.emit(self.lease_fact(cx, candidate, false));
        }
        if is_newer {
            self.on_higher_term(cx, candidate, request.term, out);
        }

        let decision = self.decision(candidate, &request, false);
        let may_vote = request.term == self.durable.term
            && self.can_vote_for(cx, candidate)
            && self.is_log_up_to_date(cx, &request);
        if !may_vote || self.is_refused_by_mutant(cx) {
            if cx.mutant(TIMER_RESET_ON_REFUSE) {
                self.reset_election_timer(cx, out);
            }
            out.emit(Fact::VoteRejected(decision));
            let vote = VoteReply { term: self.durable.term, granted: false };
            return out.send(candidate, Message::RequestVoteReply(vote));
        }

        // The reply waits for this write, so a restart cannot free the vote (dissertation §3.8).
        if self.durable.vote.is_none() {
            self.persist_vote(cx, request.term, Some(candidate), out);
        }
        assert_eq!(self.durable.vote, Some(candidate), "a granted vote is recorded");

        // A rejection leaves the timer alone: an outdated candidate must not delay a better one.
        self.reset_election_timer(cx, out);
        out.emit(Fact::VoteCast(decision));
        let vote = VoteReply { term: request.term, granted: true };
        out.send(candidate, Message::RequestVoteReply(vote));
    }

    /// Returns true if a mutant keeps a learner from voting. A correct learner votes: it may not
    /// have received its promotion yet (dissertation §4.1).
    fn is_refused_by_mutant(&self, cx: &Cx<'_>) -> bool {
        cx.mutant(LEARNER_REFUSES) && !self.members.is_voter(self.id)
    }

    /// Replies whether the candidate would get the vote. Term and vote stay unchanged, so a server
    /// that cannot win disturbs no leader (dissertation §9.6).
    pub(super) fn on_pre_vote(
        &mut self,
        cx: &mut Cx<'_>,
        candidate: NodeId,
        request: VoteRequest,
        out: &mut Out,
    ) {
        if cx.mutant(PREVOTE_BUMPS_TERM) && request.term > self.durable.term {
            self.on_higher_term(cx, candidate, request.term, out);
        }
        if request.term > self.durable.term && self.is_in_lease(cx, true) {
            return out.emit(self.lease_fact(cx, candidate, true));
        }

        let decision = self.decision(candidate, &request, true);
        // A PreVote binds the voter to nothing, so several candidates can get one for a term.
        let is_free = request.term > self.durable.term
            || request.term == self.durable.term && self.can_vote_for(cx, candidate);
        let granted = is_free && self.is_log_up_to_date(cx, &request);
        out.emit(if granted { Fact::VoteCast(decision) } else { Fact::VoteRejected(decision) });

        let term = if granted { request.term } else { self.durable.term };
        out.send(candidate, Message::PreVoteReply(VoteReply { term, granted }));
    }

    pub(super) fn on_vote_reply(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        vote: VoteReply,
        out: &mut Out,
    ) {
        if vote.term > self.durable.term {
            return self.on_higher_term(cx, from, vote.term, out);
        }
        // A reply can belong to an earlier election:
        // 1. This server requests votes in term 4; the reply of node 2 is delayed.
        // 2. The election times out, and this server requests votes in term 5.
        // 3. The reply of term 4 arrives. It must not count in term 5.
        if vote.term < self.durable.term && !cx.mutant(COUNT_OLD_VOTES) {
            return;
        }
        let term = self.durable.term;
        let Role::Candidate(votes) = &mut self.role else { return };
        votes.count(from, vote.granted);
        out.emit(Fact::VoteReply { from, granted: vote.granted, term, pre: false });
        out.emit(votes.tally(false));
        match self.tally(cx) {
            Tally::Won => self.become_leader(cx, out),
            Tally::Lost => self.become_follower(cx, term, None, out),
            Tally::Pending => {}
        }
    }

    pub(super) fn on_pre_vote_reply(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        vote: VoteReply,
        out: &mut Out,
    ) {
        let term = self.durable.term;
        // The term of a granted PreVote has not begun, so only a rejection reveals a higher one.
        if !vote.granted && vote.term > term {
            return self.on_higher_term(cx, from, vote.term, out);
        }
        let Role::PreCandidate(votes) = &mut self.role else { return };
        // A granted PreVote carries the next term, a rejected one the voter's own term. Others
        // belong to an earlier PreVote.
        if vote.term != if vote.granted { term + 1 } else { term } {
            return;
        }
        votes.count(from, vote.granted);
        out.emit(Fact::VoteReply { from, granted: vote.granted, term, pre: true });
        out.emit(votes.tally(true));
        match self.tally(cx) {
            Tally::Won => self.campaign(cx, false, out),
            Tally::Lost => self.become_follower(cx, term, None, out),
            Tally::Pending => {}
        }
    }

    /// The state of the server's own election.
    fn tally(&self, cx: &Cx<'_>) -> Tally {
        match &self.role {
            Role::Candidate(votes) | Role::PreCandidate(votes) => {
                let members = self.quorum_members(cx);
                // A shortcut: fewer than half of the voters can neither elect nor refuse.
                let replies = votes.granted.len() + votes.rejected.len();
                if !members.is_joint() && replies < members.voters().len() / 2 {
                    return Tally::Pending;
                }
                members.tally(|id| votes.of(id))
            }
            Role::Follower | Role::Leader(_) => Tally::Pending,
        }
    }

    /// Becomes a follower of a higher term.
    pub(super) fn on_higher_term(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        term: u64,
        out: &mut Out,
    ) {
        if !matches!(self.role, Role::Follower) && cx.config().profile == Profile::Paper {
            let own_term = self.durable.term;
            out.emit(Fact::MessageHigherTerm { from, term, own_term });
        }
        self.become_follower(cx, term, None, out);
        assert_eq!(self.durable.vote, None, "a new term begins without a vote");
    }

    /// Becomes the leader after a won election.
    fn become_leader(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        assert!(matches!(self.role, Role::Candidate(_)), "only a candidate becomes leader");
        assert_eq!(self.durable.vote, Some(self.id), "a leader has voted for itself");
        let term = self.durable.term;
        let votes = self.quorum_members(cx).count_voters(|id| match &self.role {
            Role::Candidate(votes) => votes.of(id) == Some(true),
            Role::Follower | Role::PreCandidate(_) | Role::Leader(_) => false,
        });
        let last = self.durable.log.last_index();
        self.role = Role::Leader(Leadership::new(self.id, &self.members, last));
        self.connections.led_since = cx.monotonic();
        out.emit(Fact::BecameLeader { term, votes });
        self.set_leader(cx, Some(self.id), out);
        if ticks::are_counted(cx) {
            (self.election_elapsed, self.heartbeat_elapsed) = (0, 0);
            return self.append_noop(cx, out);
        }
        out.cancel_timer(Alarm::Election);
        out.set_timer(Alarm::Heartbeat, cx.config().heartbeat_interval);
        if cx.config().check_quorum {
            out.set_timer(Alarm::CheckQuorum, cx.config().election_timeout.min);
        }
        self.append_noop(cx, out);
    }
}

impl Votes {
    fn of(&self, id: NodeId) -> Option<bool> {
        if self.granted.binary_search(&id).is_ok() {
            return Some(true);
        }
        self.rejected.binary_search(&id).is_ok().then_some(false)
    }

    fn count(&mut self, from: NodeId, granted: bool) {
        let list = if granted { &mut self.granted } else { &mut self.rejected };
        // The network can duplicate a reply.
        if let Err(position) = list.binary_search(&from) {
            list.insert(position, from);
        }
    }

    fn tally(&self, pre: bool) -> Fact {
        let length = |list: &[NodeId]| u64::try_from(list.len()).unwrap_or(u64::MAX);
        Fact::VoteTally { granted: length(&self.granted), rejected: length(&self.rejected), pre }
    }
}
