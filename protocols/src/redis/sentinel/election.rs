//! ODOWN, and the election of the Sentinel that executes a failover.

use sim_engine::{Duration, Instant, NodeId, VecMap};

use super::Sentinel;
use super::failover::{Phase, random_delay};
use super::instance::{Monitored, about};
use super::link::number;
use super::mutants::{
    COUNT_REACHABLE, COUNT_TWICE, FORGET_VOTE, IGNORE_QUORUM, KEEP_ANSWERS, NO_PAUSE_AFTER_VOTE,
    ODOWN_FOR_REPLICAS, QUORUM_ELECTS, TILT_SAYS_DOWN, VOTE_AGAIN, VOTE_IN_OLD_EPOCH,
};
use crate::kit::quorum::majority;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::obstacles::Obstacle;
use crate::redis::state::{Command, Query, Reply};
use crate::redis::{Cx, Out, waits};

/// The time between two questions to the same Sentinel.
const ASK_PERIOD: Duration = Duration::secs(1);
/// The time for which its answer counts.
pub(super) const ANSWER_VALIDITY: Duration = Duration::secs(5);

/// The result of counting votes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Count {
    /// The Sentinel with most votes.
    pub(super) first: NodeId,
    /// The votes for the Sentinel that counts.
    pub(super) votes: u32,
    /// The number of Sentinels, with this one.
    pub(super) known: u32,
    /// The number of votes that it needs.
    pub(super) needed: u32,
}

impl Sentinel {
    /// The instance that can become ODOWN: the master, if this Sentinel considers it down.
    fn suspect(&self, cx: &Cx<'_>) -> Option<&Monitored> {
        let replicas = if cx.mutant(ODOWN_FOR_REPLICAS) { self.replicas.as_slice() } else { &[] };
        let replicas = replicas.iter().map(|replica| &replica.instance);
        std::iter::once(&self.master).chain(replicas).find(|instance| instance.is_down())
    }

    /// Sets or clears ODOWN: this Sentinel considers the master down, and `quorum` Sentinels in
    /// total do (`sentinelCheckObjectivelyDown`).
    ///
    /// The quorum can be a minority: ODOWN only starts an election, and that needs a majority.
    pub(super) fn check_odown(&mut self, cx: &Cx<'_>, out: &mut Out) {
        // `ask_sentinels` collects these answers, and discards them after `ANSWER_VALIDITY`.
        let others = self.sentinels.iter().filter(|peer| peer.says_down).count();
        let agree = u32::try_from(others).unwrap_or(u32::MAX).saturating_add(1);
        let is_odown = self.suspect(cx).is_some() && agree >= cx.config().sentinel.quorum;

        if !is_odown {
            self.explain_missing_quorum(cx, out);
        }
        if is_odown != self.is_odown {
            self.is_odown = is_odown;
            self.report_odown(cx, agree, out);
        }
    }

    /// Says so if the master has been SDOWN for long, and too few Sentinels agree.
    fn explain_missing_quorum(&self, cx: &Cx<'_>, out: &mut Out) {
        // Until then the others may only be late.
        let is_overdue = |since| cx.local_now().since(since) > ANSWER_VALIDITY;
        if self.failover.phase == Phase::None && self.master.down_since.is_some_and(is_overdue) {
            out.explain(|| Obstacle::NoQuorum.meaning(cx.config()));
            out.explain_wait(|| {
                let found = self.sentinels_that(|peer| peer.says_down);
                Some(waits::lack_of_sentinels(cx.config(), self.sentinels_that(|_| true), found))
            });
        }
    }

    /// Emits `-odown`, or `+odown` with the time that the agreement has taken.
    fn report_odown(&self, cx: &Cx<'_>, agree: u32, out: &mut Out) {
        let of = self.suspect(cx).unwrap_or(&self.master).subject(self.master.node);
        if !self.is_odown {
            return out.emit(about("-odown", of));
        }

        out.explain_wait(|| {
            let since = self.master.down_since.filter(|since| *since < cx.local_now())?;
            let length = cx.local_now().since(since);
            Some(waits::for_agreement(cx.config(), length, length > ANSWER_VALIDITY))
        });
        let quorum = cx.config().sentinel.quorum;
        out.emit(Fact::Sentinel(SentinelEvent::ObjectivelyDown { of, agree, quorum }));
    }

    /// This Sentinel, and the others that fit.
    pub(super) fn sentinels_that(&self, fits: impl Fn(&super::Peer) -> bool) -> Vec<NodeId> {
        let others = self.sentinels.iter().filter(|peer| fits(peer)).map(|peer| peer.instance.node);
        let mut all: Vec<NodeId> = others.chain([self.id]).collect();
        all.sort_unstable();
        all
    }

    /// Asks the other Sentinels whether the master is down, and during an election for their votes.
    pub(super) fn ask_sentinels(&mut self, cx: &Cx<'_>, is_forced: bool, out: &mut Out) {
        let now = cx.local_now();
        let query = Query::IsMasterDown {
            master: self.master.node,
            epoch: self.current_epoch,
            wants_vote: self.failover.phase != Phase::None,
        };
        let is_down = self.suspect(cx).is_some();
        for peer in &mut self.sentinels {
            let age = peer.answered_at.map(|at| now.since(at));
            // Opinions from different outages must not add up to a quorum
            // (`sentinelAskMasterStateToOtherSentinels`).
            if age.is_some_and(|age| age > ANSWER_VALIDITY) && !cx.mutant(KEEP_ANSWERS) {
                (peer.says_down, peer.vote) = (false, None);
            }
            // A new candidate does not wait for the period: each vote goes to the first request.
            let is_due = is_forced || age.is_none_or(|age| age >= ASK_PERIOD);
            if is_down && peer.instance.link.is_connected() && is_due {
                peer.instance.link.send(number::IS_MASTER_DOWN, Command::Sentinel(query), out);
            }
        }
    }

    pub(super) fn on_master_down_reply(
        &mut self,
        now: Instant,
        from: NodeId,
        (is_down, vote): (bool, Option<(NodeId, u64)>),
        out: &mut Out,
    ) {
        if let Some(peer) = self.peer_mut(from) {
            (peer.says_down, peer.answered_at) = (is_down, Some(now));
            if let Some((leader, epoch)) = vote
                && vote != peer.vote
            {
                out.emit(Fact::Sentinel(SentinelEvent::VoteReply { from, leader, epoch }));
            }
            // A reply without a vote withdraws none (`sentinelReceiveIsMasterDownReply`).
            peer.vote = vote.or(peer.vote);
        }
    }

    /// Answers `SENTINEL is-master-down-by-addr` with the own opinion, and a `candidate` also with
    /// a vote. The vote depends neither on that opinion nor on TILT.
    pub(super) fn on_is_master_down(
        &mut self,
        cx: &mut Cx<'_>,
        master: NodeId,
        (candidate, epoch): (Option<NodeId>, u64),
        out: &mut Out,
    ) -> Reply {
        if master != self.master.node {
            return Reply::MasterDown { is_down: false, vote: None };
        }

        // SDOWN is not updated during TILT, so it must not count for the quorum of another
        // Sentinel.
        let mut is_down = self.tilt_since.is_none() && self.suspect(cx).is_some();
        if cx.mutant(TILT_SAYS_DOWN) {
            is_down = self.suspect(cx).is_some();
        }
        self.explain_longer_timeout(cx, out);

        let vote = candidate.and_then(|candidate| self.vote(cx, epoch, candidate, out));
        Reply::MasterDown { is_down, vote }
    }

    /// Says so if the master is silent here, too, but the own timeout is far from over.
    fn explain_longer_timeout(&self, cx: &Cx<'_>, out: &mut Out) {
        let silent = self.master.link.silent_for(cx.local_now());
        let left = cx.config().sentinel.down_after.as_nanos().saturating_sub(silent.as_nanos());
        // Sentinels with equal timeouts are less than this apart.
        if silent > ANSWER_VALIDITY && left > ANSWER_VALIDITY.as_nanos() {
            out.explain(|| Obstacle::StillWaiting.meaning(cx.config()));
        }
    }

    /// Votes for `candidate`, unless this Sentinel has voted in `epoch` or has seen a greater one.
    /// Returns its latest vote with the epoch of that vote (`sentinelVoteLeader`).
    ///
    /// Two majorities share a Sentinel, so one vote per epoch allows at most one leader. Unlike in
    /// Raft, no data is compared: any Sentinel can lead.
    pub(super) fn vote(
        &mut self,
        cx: &mut Cx<'_>,
        epoch: u64,
        candidate: NodeId,
        out: &mut Out,
    ) -> Option<(NodeId, u64)> {
        self.raise_epoch(epoch, out);

        // `leader_epoch` is the epoch of the last vote.
        let may_vote = self.leader_epoch < epoch && self.current_epoch <= epoch;
        if may_vote || self.is_granted_by_mutant(cx, epoch, candidate) {
            self.vote = Some(candidate);
            self.leader_epoch = epoch;
            assert!(self.leader_epoch <= self.current_epoch, "a vote is for a known epoch");

            // The reply waits for this write: a restart frees the vote only if the write fails.
            if !cx.mutant(FORGET_VOTE) {
                self.save(out);
            }
            let now = cx.local_now();
            out.emit(Fact::Sentinel(SentinelEvent::VoteForLeader {
                now,
                leader: candidate,
                epoch,
            }));

            // An own attempt would have a greater epoch and compete with that of the candidate.
            if candidate != self.id {
                self.postpone_failover(cx);
            }
        }

        // There is no rejection: the reply names the earlier vote, and the candidate counts that.
        self.vote.map(|vote| (vote, self.leader_epoch))
    }

    /// Returns `true` if a mutant grants a second vote in an epoch, or one in an earlier epoch.
    fn is_granted_by_mutant(&self, cx: &Cx<'_>, epoch: u64, candidate: NodeId) -> bool {
        if cx.mutant(VOTE_AGAIN) {
            let is_second = self.leader_epoch == epoch && self.vote != Some(candidate);
            return is_second && self.current_epoch <= epoch;
        }
        cx.mutant(VOTE_IN_OLD_EPOCH) && epoch < self.leader_epoch
    }

    /// Counts the votes of the current epoch, and casts the own one (`sentinelGetLeader`).
    /// `wait_for_votes` compares the votes for this Sentinel with the number that it needs.
    pub(super) fn count_votes(&mut self, cx: &mut Cx<'_>, out: &mut Out) -> Count {
        assert!(self.failover.epoch <= self.current_epoch, "the current epoch never decreases");
        let mut tally = self.votes_of_peers(cx);

        // The own vote goes to the Sentinel that is ahead, if any: a split is then less likely.
        let preferred = match most_voted(&tally) {
            Some((candidate, votes)) if votes > 0 => candidate,
            Some(_) | None => self.id,
        };
        let own_vote = self.vote(cx, self.failover.epoch, preferred, out);
        if let Some((candidate, epoch)) = own_vote
            && epoch == self.failover.epoch
        {
            *tally.entry(candidate).or_default() += 1;
        }

        // Sentinels that are down count, too, or each side of a partition could elect a leader.
        let mut known = self.voters();
        if cx.mutant(COUNT_REACHABLE) {
            known = 1 + self.sentinels.iter().filter(|peer| !peer.instance.is_down()).count();
        }

        Count {
            first: most_voted(&tally).map_or(self.id, |(candidate, _)| candidate),
            votes: tally.get(&self.id).copied().unwrap_or(0),
            known: u32::try_from(known).unwrap_or(u32::MAX),
            needed: votes_needed(cx, known),
        }
    }

    /// Returns for each candidate how many other Sentinels have voted for it in the current epoch.
    fn votes_of_peers(&self, cx: &Cx<'_>) -> VecMap<NodeId, u32> {
        let added_by_mutant = if cx.mutant(COUNT_TWICE) { self.sentinels.first() } else { None };
        let peers = self.sentinels.iter().chain(added_by_mutant);

        let mut tally: VecMap<NodeId, u32> = VecMap::new();
        for (candidate, epoch) in peers.filter_map(|peer| peer.vote) {
            *tally.entry(candidate).or_default() += u32::from(epoch == self.current_epoch);
        }
        tally
    }

    /// Another Sentinel executes a failover. This one waits before it tries itself.
    fn postpone_failover(&mut self, cx: &mut Cx<'_>) {
        if !cx.mutant(NO_PAUSE_AFTER_VOTE) {
            self.failover.started_at = Some(cx.local_now() + random_delay(cx));
        }
    }
}

/// Returns the votes that a leader needs: a majority of the `known` Sentinels, and at least
/// `quorum`. The quorum can thus make an election harder, but never easier.
fn votes_needed(cx: &Cx<'_>, known: usize) -> u32 {
    let quorum = cx.config().sentinel.quorum;
    let majority = u32::try_from(majority(known)).unwrap_or(u32::MAX);
    if cx.mutant(QUORUM_ELECTS) {
        return quorum;
    }
    if cx.mutant(IGNORE_QUORUM) {
        return majority;
    }

    quorum.max(majority)
}

/// Returns the candidate with most votes, and their number. In a tie, the first one counts.
fn most_voted(tally: &VecMap<NodeId, u32>) -> Option<(NodeId, u32)> {
    tally.iter().rev().max_by_key(|(_, votes)| **votes).map(|(node, votes)| (*node, *votes))
}
