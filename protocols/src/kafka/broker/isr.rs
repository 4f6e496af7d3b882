//! How a leader tracks its followers, raises the high watermark, and proposes another ISR
//! (`Partition`, `Replica`). Only the controller changes the ISR.

use sim_engine::{Instant, Meaning, NodeId};

use super::Turn;
use super::leader::Leader;
use crate::kafka::channel::Heard;
use crate::kafka::facts::Fact;
use crate::kafka::message::{Api, Error, Fetch, Member, Proposal};
use crate::kafka::mutants::{
    HW_BELOW_MIN_ISR, IGNORE_PENDING, JOIN_AT_HW, KEEP_PROPOSAL, SHRINK_EARLY,
};
use crate::kafka::{Cx, Event, waits};

/// What a leader knows about a follower. Kafka reads the time of day for this, which can jump.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Progress {
    /// The offset of its last fetch.
    end: Option<u64>,
    broker_epoch: Option<u64>,
    /// The last time at which it is known to have had the whole log.
    caught_up_at: Option<Instant>,
    fetched_at: Option<Instant>,
    /// The end of the leader's log at that time.
    leader_end_at_fetch: u64,
}

/// A proposal that may have been stored.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Pending {
    proposal: Proposal,
    /// The controller has a later state, for which the leader waits.
    is_outdated: bool,
}

impl Progress {
    /// An idle follower stays in sync however long it is silent.
    fn is_caught_up(&self, cx: &Cx<'_>, leader_end: u64) -> bool {
        let limit = cx.config().replica_lag_time_max;
        self.end == Some(leader_end)
            || self.caught_up_at.is_some_and(|at| cx.local_now() <= at + limit)
    }

    /// Under steady load a follower never reaches the end, so that of its previous fetch counts.
    fn note(&mut self, fetch: Fetch, now: Instant, leader_end: u64) {
        if fetch.offset >= leader_end {
            self.caught_up_at = self.caught_up_at.max(Some(now));
        } else if fetch.offset >= self.leader_end_at_fetch {
            self.caught_up_at = self.caught_up_at.max(self.fetched_at);
        }
        self.end = Some(fetch.offset);
        self.broker_epoch = fetch.broker_epoch;
        self.fetched_at = Some(now);
        self.leader_end_at_fetch = leader_end;
    }
}

impl Leader {
    /// `resetReplicaState`: in a new leader epoch, members of the ISR have the whole time limit.
    pub(super) fn reset_followers(&mut self, turn: &Turn<'_, '_>) {
        let replicas = turn.host.topic.replicas(self.local.partition);
        for &follower in replicas.iter().filter(|replica| **replica != turn.cx.id()) {
            let progress = self.followers.entry(follower).or_default();
            progress.caught_up_at =
                self.local.state.isr.contains(&follower).then(|| turn.cx.local_now());
            progress.fetched_at = progress.caught_up_at;
            progress.leader_end_at_fetch = self.epoch_start;
        }
    }

    pub(super) fn is_under_min_isr(&self, turn: &Turn<'_, '_>) -> bool {
        self.local.state.isr.len() < turn.host.topic.min_isr()
    }

    /// `updateFollowerFetchState`
    pub(super) fn note_fetch(&mut self, turn: &mut Turn<'_, '_>, follower: NodeId, fetch: Fetch) {
        let leader_end = turn.host.log(fetch.partition).last_index();
        let Some(progress) = self.followers.get_mut(&follower) else { return };
        let has_moved = progress.end != Some(fetch.offset);
        progress.note(fetch, turn.cx.local_now(), leader_end);
        let progress = *progress;
        if self.pending.is_none()
            && !self.local.state.isr.contains(&follower)
            && is_eligible(turn, follower, &progress)
            && fetch.offset >= self.offset_to_join(turn.cx)
        {
            turn.out.emit_now(Fact::ExpandingIsr { partition: fetch.partition, follower });
            self.propose(turn, |replica, is_member| is_member || replica == follower);
        }
        if has_moved {
            self.raise_high_watermark(turn);
        }
    }

    /// The previous leader may have committed records up to the start of this epoch.
    fn offset_to_join(&self, cx: &Cx<'_>) -> u64 {
        if cx.mutant(JOIN_AT_HW) {
            return self.local.high_watermark;
        }
        self.local.high_watermark.max(self.epoch_start)
    }

    /// `maybeShrinkIsr`
    pub(super) fn shrink_isr(&mut self, turn: &mut Turn<'_, '_>) {
        let partition = self.local.partition;
        let end = turn.host.log(partition).last_index();
        let lags =
            |id: &NodeId| self.followers.get(id).is_some_and(|own| !own.is_caught_up(turn.cx, end));
        let followers: Vec<NodeId> = self.local.state.isr.iter().copied().filter(lags).collect();
        if followers.is_empty() || self.pending.is_some() {
            return;
        }
        let limit = turn.cx.config().replica_lag_time_max;
        turn.out.explain_wait(|| {
            let since =
                followers.iter().filter_map(|id| self.followers.get(id)?.caught_up_at).max()?;
            Some(waits::lag(turn.cx.config(), followers.clone(), turn.cx.local_now().since(since)))
        });
        turn.out.emit_now(Fact::ShrinkingIsr { partition, followers: followers.clone(), limit });
        self.propose(turn, |replica, is_member| is_member && !followers.contains(&replica));
        if turn.cx.mutant(SHRINK_EARLY) {
            self.raise_high_watermark(turn);
        }
    }

    /// `maybeIncrementLeaderHW`
    pub(super) fn raise_high_watermark(&mut self, turn: &mut Turn<'_, '_>) {
        if self.is_high_watermark_frozen(turn) {
            return;
        }
        let partition = self.local.partition;
        let end = turn.host.log(partition).last_index();
        assert!(self.local.high_watermark <= end, "a committed record is in the log");
        let mut high_watermark = end;
        for (&follower, progress) in self.followers.iter() {
            // Otherwise a follower that is about to join could chase the high watermark forever.
            let may_join =
                progress.is_caught_up(turn.cx, end) && is_eligible(turn, follower, progress);
            if self.may_be_in_isr(turn.cx, follower) || may_join {
                high_watermark = high_watermark.min(progress.end.unwrap_or(0));
            }
        }
        if high_watermark > self.local.high_watermark {
            self.local.high_watermark = high_watermark;
            turn.out.emit_now(Fact::HighWatermarkRaised { partition, high_watermark });
            self.answer_producers(turn);
        }
    }

    fn is_high_watermark_frozen(&self, turn: &Turn<'_, '_>) -> bool {
        if turn.cx.mutant(HW_BELOW_MIN_ISR) {
            return false;
        }
        self.is_under_min_isr(turn)
    }

    /// The maximal ISR: the controller may or may not have stored the proposal.
    fn may_be_in_isr(&self, cx: &Cx<'_>, follower: NodeId) -> bool {
        let is_member = self.local.state.isr.contains(&follower);
        let Some(pending) = &self.pending else { return is_member };
        let is_proposed = pending.proposal.isr.iter().any(|member| member.broker == follower);
        if cx.mutant(SHRINK_EARLY) {
            return is_proposed;
        }
        if cx.mutant(IGNORE_PENDING) {
            return is_member;
        }
        is_member || is_proposed
    }

    /// Proposes the replicas that `keeps` accepts. Its second argument tells if one is in the ISR.
    fn propose(&mut self, turn: &mut Turn<'_, '_>, keeps: impl Fn(NodeId, bool) -> bool) {
        let partition = self.local.partition;
        let state = &self.local.state;
        let member = |broker: NodeId| {
            let progress = self.followers.get(&broker);
            Member {
                broker,
                broker_epoch: progress.map_or(turn.host.broker_epoch, |own| own.broker_epoch),
            }
        };
        let replicas = turn.host.topic.replicas(partition).iter().copied();
        let proposal = Proposal {
            partition,
            leader_epoch: state.leader_epoch,
            partition_epoch: state.partition_epoch,
            isr: replicas.filter(|id| keeps(*id, state.isr.contains(id))).map(member).collect(),
        };
        self.pending = Some(Pending { proposal, is_outdated: false });
        self.send_proposal(turn);
    }

    pub(super) fn send_proposal(&mut self, turn: &mut Turn<'_, '_>) {
        if let Some(pending) = self.pending.as_ref().filter(|pending| !pending.is_outdated)
            && let Some(controller) = turn.host.controller
        {
            let request = Api::AlterPartition(pending.proposal.clone());
            let timeout = turn.cx.config().controller_socket_timeout;
            self.controller.ask_controller(turn.cx, controller, request, timeout, turn.out);
        }
    }

    pub(super) fn on_controller(&mut self, turn: &mut Turn<'_, '_>, event: Event) {
        let heard = self.controller.step(turn.cx, event, turn.out);
        // New metadata can settle a proposal before the response arrives.
        if self.pending.is_none() {
            return;
        }
        match heard {
            Some(Heard::Response(Api::AlterPartitionResponse(state))) => self.adopt(turn, *state),
            Some(Heard::Response(Api::Error(Error::NotController(_))) | Heard::Failure { .. }) => {
                if turn.cx.mutant(KEEP_PROPOSAL) {
                    return;
                }
                turn.out.explain(|| Meaning::BlockedBy {
                    rule: "a leader cannot change the ISR without a controller".to_owned(),
                    setting: String::new(),
                });
                self.controller.pause(turn.cx.config().controller_backoff(), turn.out);
            }
            Some(Heard::Response(Api::Error(error))) => self.on_refusal(turn, error),
            Some(Heard::Due) => self.send_proposal(turn),
            Some(Heard::Response(_) | Heard::Sent | Heard::Closed) | None => {}
        }
    }

    /// `handleAlterPartitionError`: after the other errors, an earlier attempt may have succeeded.
    fn on_refusal(&mut self, turn: &mut Turn<'_, '_>, error: Error) {
        turn.out.emit_now(Fact::ProposalRefused {
            partition: self.local.partition,
            error: error.code(),
        });
        if error == Error::IneligibleReplica {
            self.pending = None;
        } else if let Some(pending) = &mut self.pending {
            pending.is_outdated = true;
        }
    }
}

/// `isReplicaIsrEligible`. A fetch has no broker epoch with ZooKeeper, or before the registration.
fn is_eligible(turn: &Turn<'_, '_>, follower: NodeId, progress: &Progress) -> bool {
    let image = &turn.host.image;
    let is_current = |epoch| image.live_epoch(follower) == Some(epoch);
    image.is_active(follower)
        && progress.end.is_some()
        && progress.broker_epoch.is_none_or(is_current)
}
