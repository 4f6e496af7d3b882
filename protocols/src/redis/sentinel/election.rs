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

    /// ODOWN: this Sentinel considers the master down, and so do enough others.
    pub(super) fn check_odown(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let quorum = cx.config().sentinel.quorum;
        let others = self.sentinels.iter().filter(|peer| peer.says_down).count();
        let agree = u32::try_from(others).unwrap_or(u32::MAX).saturating_add(1);
        let suspect = self.suspect(cx);
        // The quorum can be a minority: ODOWN only starts an election, and that needs a majority
        // (`sentinelCheckObjectivelyDown`).
        let is_odown = suspect.is_some() && agree >= quorum;
        // Until then the others may only be late.
        let is_overdue = |since| cx.local_now().since(since) > ANSWER_VALIDITY;
        if !is_odown
            && self.failover.phase == Phase::None
            && self.master.down_since.is_some_and(is_overdue)
        {
            out.explain(|| Obstacle::NoQuorum.meaning(cx.config()));
            out.explain_wait(|| {
                let found = self.sentinels_that(|peer| peer.says_down);
                Some(waits::lack_of_sentinels(cx.config(), self.sentinels_that(|_| true), found))
            });
        }
        let of = suspect.unwrap_or(&self.master).subject(self.master.node);
        match (std::mem::replace(&mut self.is_odown, is_odown), is_odown) {
            (false, true) => {
                let since = self.master.down_since.filter(|since| *since < cx.local_now());
                out.explain_wait(|| {
                    let since = since?;
                    let length = cx.local_now().since(since);
                    Some(waits::for_agreement(cx.config(), length, is_overdue(since)))
                });
                out.emit(Fact::Sentinel(SentinelEvent::ObjectivelyDown { of, agree, quorum }));
            }
            (true, false) => out.emit(about("-odown", of)),
            _ => {}
        }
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

    /// Answers another Sentinel. A vote does not depend on the own opinion, nor on TILT.
    pub(super) fn on_is_master_down(
        &mut self,
        cx: &mut Cx<'_>,
        master: NodeId,
        (candidate, epoch): (Option<NodeId>, u64),
        out: &mut Out,
    ) -> Reply {
        let is_mine = master == self.master.node;
        // SDOWN is not updated during TILT, so it must not count for the quorum of another
        // Sentinel.
        let may_say = self.tilt_since.is_none() || cx.mutant(TILT_SAYS_DOWN);
        let is_down = is_mine && may_say && self.suspect(cx).is_some();
        // Sentinels with equal timeouts are less than this apart.
        let silent = self.master.link.silent_for(cx.local_now());
        let left = cx.config().sentinel.down_after.as_nanos().saturating_sub(silent.as_nanos());
        if is_mine && silent > ANSWER_VALIDITY && left > ANSWER_VALIDITY.as_nanos() {
            out.explain(|| Obstacle::StillWaiting.meaning(cx.config()));
        }
        let vote = match candidate {
            Some(candidate) if is_mine => self.vote(cx, epoch, candidate, out),
            _ => None,
        };
        Reply::MasterDown { is_down, vote }
    }

    /// Votes for `candidate` unless this Sentinel has voted in the epoch. Returns the last vote. It
    /// is on disk before anybody learns of it.
    pub(super) fn vote(
        &mut self,
        cx: &mut Cx<'_>,
        epoch: u64,
        candidate: NodeId,
        out: &mut Out,
    ) -> Option<(NodeId, u64)> {
        self.raise_epoch(epoch, out);
        // Two majorities share a Sentinel, so one vote per epoch allows at most one leader. Unlike
        // in Raft, no data is compared: any Sentinel can lead (`sentinelVoteLeader`).
        let is_free = self.leader_epoch < epoch
            || cx.mutant(VOTE_AGAIN) && self.leader_epoch == epoch && self.vote != Some(candidate);
        let accepts_old = cx.mutant(VOTE_IN_OLD_EPOCH) && epoch < self.leader_epoch;
        if is_free && self.current_epoch <= epoch || accepts_old {
            (self.vote, self.leader_epoch) = (Some(candidate), epoch);
            assert!(self.leader_epoch <= self.current_epoch, "a vote is for a known epoch");
            // The reply waits for this write: a restart frees the vote only if the write fails.
            if !cx.mutant(FORGET_VOTE) {
                self.save(out);
            }
            let now = cx.local_now();
            let leader = candidate;
            out.emit(Fact::Sentinel(SentinelEvent::VoteForLeader { now, leader, epoch }));
            // An own attempt would have a greater epoch and compete with that of the candidate.
            if candidate != self.id {
                self.postpone_failover(cx);
            }
        }
        // There is no rejection: the reply names the earlier vote, and the candidate counts that.
        self.vote.map(|vote| (vote, self.leader_epoch))
    }

    /// Counts the votes of the current epoch. This Sentinel votes for the first one so far, or for
    /// itself.
    pub(super) fn count_votes(&mut self, cx: &mut Cx<'_>, out: &mut Out) -> Count {
        let epoch = self.current_epoch;
        assert!(self.failover.epoch <= epoch, "the current epoch never decreases");
        let mut count: VecMap<NodeId, u32> = VecMap::new();
        let duplicate = if cx.mutant(COUNT_TWICE) { self.sentinels.first() } else { None };
        for (leader, of) in self.sentinels.iter().chain(duplicate).filter_map(|peer| peer.vote) {
            *count.entry(leader).or_default() += u32::from(of == epoch);
        }
        let first = |count: &VecMap<NodeId, u32>| {
            // Of equal numbers the first one counts.
            count.iter().rev().max_by_key(|(_, votes)| **votes).map(|(node, votes)| (*node, *votes))
        };
        // A vote for the Sentinel that is ahead makes a split vote less likely
        // (`sentinelGetLeader`).
        let preferred = first(&count).filter(|(_, votes)| *votes > 0).map_or(self.id, |it| it.0);
        if let Some((leader, _)) = self
            .vote(cx, self.failover.epoch, preferred, out)
            .filter(|(_, of)| *of == self.failover.epoch)
        {
            *count.entry(leader).or_default() += 1;
        }
        let reachable = self.sentinels.iter().filter(|peer| !peer.instance.is_down()).count();
        // Sentinels that are down count, too, or each side of a partition could elect a leader.
        let others = if cx.mutant(COUNT_REACHABLE) { reachable } else { self.voters() - 1 };
        let quorum = cx.config().sentinel.quorum;
        let half = u32::try_from(majority(others + 1)).unwrap_or(u32::MAX);
        let needed = match () {
            () if cx.mutant(QUORUM_ELECTS) => quorum,
            () if cx.mutant(IGNORE_QUORUM) => half,
            // The quorum can make an election harder, but never easier than a majority.
            () => quorum.max(half),
        };
        let first = first(&count).map_or(self.id, |it| it.0);
        let votes = count.get(&self.id).copied().unwrap_or(0);
        Count { first, votes, known: u32::try_from(others + 1).unwrap_or(u32::MAX), needed }
    }

    /// Another Sentinel executes a failover. This one waits before it tries itself.
    fn postpone_failover(&mut self, cx: &mut Cx<'_>) {
        if !cx.mutant(NO_PAUSE_AFTER_VOTE) {
            self.failover.started_at = Some(cx.local_now() + random_delay(cx));
        }
    }
}
