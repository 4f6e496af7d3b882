//! Decides whether a known limit explains why a failed master wasn't replaced.
//!
//! A failover needs a replica to promote and enough Sentinels to vote for it, and most of these
//! limits take away one or the other. [`Causes`] collects the evidence during the run, and
//! [`Causes::limit`] goes through the limits at the end.

use sim_engine::{Delivery, Duration, End, Instant, Look, NodeId, Reads, Recovery, VecMap};

use super::demotions::Demotions;
use super::overlap::Failovers;
use super::reverted::Reverted;
use super::splits::Splits;
use super::{
    BACKLOG, COUNTED_TWICE, MOVED, MOVED_WITHOUT_QUORUM, NO_ELIGIBLE_REPLICA, OVERLAP, SPLIT, TILT,
    UNFINISHED,
};
use crate::kit::quorum::majority;
use crate::redis::RedisNode;
use crate::redis::admin::{Admin, SentinelAdmin};
use crate::redis::events::SentinelEvent;
use crate::redis::evidence::server;
use crate::redis::facts::Fact;
use crate::redis::roles::sentinels;
use crate::redis::sentinel::evidence::hellos::{Hellos, View};
use crate::redis::sentinel::evidence::pongs::Pongs;
use crate::redis::sentinel::evidence::promotable::has_candidate;
use crate::redis::sentinel::evidence::replies::hello_in;
use crate::redis::sentinel::evidence::{PATIENCE, SLACK, quorum, running, settings, votes_needed};
use crate::redis::sentinel::link::PENDING_MAX;
use crate::redis::sentinel::{Phase, Sentinel};

/// `SENTINEL_TILT_PERIOD`. It is stated again here, so that a wrong one in the node would show.
const TILT_PERIOD: Duration = Duration::secs(30);

/// The end of a run in which a master has failed, but hasn't been replaced.
pub(crate) struct MissedFailover<'a> {
    pub(crate) end: &'a End<'a, RedisNode>,
    /// The Sentinel that has come closest to a failover.
    pub(crate) waiting: &'a Sentinel,
    /// The running Sentinels with the latest configuration, including `waiting`.
    pub(crate) up_to_date: &'a [&'a Sentinel],
    pub(crate) pongs: &'a Pongs,
    /// Whether one of those Sentinels found no replica to promote at its last attempt.
    pub(crate) last_attempt_found_none: bool,
}

/// The evidence for these limits, collected from the messages and facts of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Causes {
    failovers: Failovers,
    reverted: Reverted,
    demotions: Demotions,
    hellos: Hellos,
    splits: Splits,
    /// Whether an attempt has found no replica, and none has been promoted since. The
    /// `replica-selection` invariant checks that such a report is true.
    found_none_since_promotion: bool,
    /// When each leader last saw a promotion.
    promotions: VecMap<NodeId, Instant>,
    /// The nodes that still had a fault during the last recovery.
    left_out: Vec<NodeId>,
    /// How many Sentinels each one could reach during the last recovery, including itself.
    in_reach: VecMap<NodeId, usize>,
    /// Whether an administrator has sent `SENTINEL RESET`.
    has_reset: bool,
}

// Collecting the evidence.
impl Causes {
    pub(crate) const READS: Reads = Reverted::READS;

    #[inline]
    pub(crate) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if let Some(hello) = hello_in(delivery.message) {
            self.failovers.note(delivery, hello);
            self.hellos.note(delivery, hello);
        } else {
            self.reverted.delivered(delivery);
            self.demotions.delivered(delivery);
            self.splits.note(delivery);
        }
    }

    pub(crate) fn commanded(&mut self, command: &Admin) {
        self.has_reset |= matches!(command, Admin::Sentinel(SentinelAdmin::Reset));
    }

    /// Notes a step. Call [`Self::record`] for each of its facts afterward.
    #[inline]
    pub(crate) fn look(&mut self, look: &Look<'_, RedisNode>) {
        self.reverted.look(look);
        self.hellos.look(look);
        self.demotions.look(look, &self.hellos);
    }

    pub(crate) fn record(&mut self, look: &Look<'_, RedisNode>, fact: &Fact) {
        self.failovers.record(look, fact);

        match fact {
            Fact::Sentinel(SentinelEvent::NoGoodSlave { .. }) => {
                self.found_none_since_promotion = true;
            }
            Fact::Sentinel(SentinelEvent::PromotedSlave { .. }) => {
                self.found_none_since_promotion = false;
                self.promotions.insert(look.node, look.at);
            }
            Fact::Sentinel(SentinelEvent::TryFailover { epoch, .. }) => {
                self.splits.begin(*epoch, look.at);
            }
            _ => {}
        }
    }

    pub(crate) fn recovery(&mut self, recovery: &Recovery<'_, RedisNode>) {
        let nodes = recovery.node_list();
        self.left_out = nodes.ids().filter(|id| !recovery.window.core.contains(id)).collect();

        for own in sentinels(nodes) {
            let in_reach = sentinels(nodes).filter(|&other| {
                other == own || recovery.is_well(other) && recovery.are_connected(own, other)
            });
            self.in_reach.insert(own, in_reach.count());
        }
    }
}

// Judging the end of the run.
impl Causes {
    /// Returns the reason of the first known limit that explains the missed failover. Several can
    /// apply at once, and the order only decides which of them is reported.
    pub(crate) fn limit(&self, missed: &MissedFailover<'_>) -> Option<&'static str> {
        self.limit_of_undone_promotion(missed)
            .or_else(|| self.limit_of_unreachable_master(missed))
            .or_else(|| self.limit_of_missing_votes(missed))
            .or_else(|| self.epoch_with_two_masters(missed).map(|_| OVERLAP.reason))
            .or_else(|| self.counts_sentinels_twice(missed).then_some(COUNTED_TWICE.reason))
            .or_else(|| missed.is_held_up_by_tilt().then_some(TILT.reason))
    }

    /// Returns the epoch in which two failovers overlapped, if they did.
    ///
    /// The Sentinels then form two groups. Each group makes the other's master a replica, and
    /// doesn't vote on its replacement.
    pub(crate) fn epoch_with_two_masters(&self, missed: &MissedFailover<'_>) -> Option<u64> {
        // If the other group has crashed since, only the demoted master still shows the overlap.
        let epoch = missed.waiting.config_epoch();
        let has_overlapped = missed.is_master_demoted() && self.failovers.have_overlapped(epoch);

        self.failovers.overlap(&self.published_views(missed)).or(has_overlapped.then_some(epoch))
    }

    /// The master was promoted, but has become a replica again by a restart or by a command.
    fn limit_of_undone_promotion(&self, missed: &MissedFailover<'_>) -> Option<&'static str> {
        let master = missed.master();
        let is_running = missed.end.memory(master).is_some();
        if is_running && let Some(limit) = self.reverted.limit_of(master) {
            return Some(limit);
        }

        // Another failover would repair a demotion, so that only counts if no replica is left.
        let view = self.hellos.view_of(missed.waiting.id).filter(|view| view.master == master)?;
        let is_final = missed.is_master_demoted()
            && self.found_none_since_promotion
            && self.epoch_with_two_masters(missed).is_none()
            && missed.confirms_no_replica();
        self.demotions.limit_of(view).filter(|_| is_final)
    }

    /// The master has a new address or a lasting fault, and other faults prevent the failover.
    fn limit_of_unreachable_master(&self, missed: &MissedFailover<'_>) -> Option<&'static str> {
        let master = missed.waiting.master();
        let has_moved = master.link.address != missed.end.node_list().address(master.node);
        let is_left_out = self.left_out.contains(&master.node);

        // A Sentinel's report that it found no replica isn't enough, so the servers must confirm
        // it. The exception is a clock that has gone back: it stops `INFO`, so the Sentinel can
        // have judged by an old reply.
        let is_confirmed = missed.confirms_no_replica() || missed.had_wrong_clock();

        if has_moved && missed.last_attempt_found_none && is_confirmed {
            Some(MOVED.reason)
        } else if has_moved && self.lacks_quorum(missed) {
            Some(MOVED_WITHOUT_QUORUM.reason)
        } else if is_left_out && self.found_none_since_promotion && is_confirmed {
            Some(NO_ELIGIBLE_REPLICA.reason)
        } else {
            None
        }
    }

    /// Too few Sentinels can vote for the waiting one.
    fn limit_of_missing_votes(&self, missed: &MissedFailover<'_>) -> Option<&'static str> {
        let end = missed.end;
        let needed = missed.votes_needed();
        let voters = running(end).count();

        // No Sentinel counts both as backlogged and as in TILT, so this can't underflow.
        let backlogged = running(end).filter(|other| is_blinded_by_backlog(other)).count();
        if backlogged > 0 && voters - backlogged - missed.count_in_tilt() < needed {
            return Some(BACKLOG.reason);
        }

        let stuck = running(end).filter(|other| self.is_stuck_leader(missed, other)).count();
        let is_master_down = end.memory(missed.master()).is_none();
        if is_master_down && stuck > 0 && voters - stuck < needed {
            return Some(UNFINISHED.reason);
        }

        // A Sentinel that names another master doesn't vote on this one. If that leaves too few,
        // only the cause of the disagreement can excuse the run, and a split vote can't.
        let views = self.published_views(missed);
        let allies = views.iter().filter(|view| view.master == missed.master()).count();
        if allies < needed {
            return self.failovers.limit_of_rival(missed.waiting.id, &views, end.node_list());
        }

        // A split vote only counts if the run ended before the next attempt could have finished.
        // A Sentinel waits for twice `failover-timeout` before it tries again.
        let split_at = self.splits.last(needed)?;
        let pause = settings(end, missed.waiting).sentinel.failover_timeout.times(2);
        (end.at.since(split_at) <= pause + SLACK + PATIENCE).then_some(SPLIT.reason)
    }

    /// Returns `true` for a leader that promoted the failed master, and couldn't end that failover
    /// before the failure. It still monitors the previous master, so it neither agrees nor votes.
    fn is_stuck_leader(&self, missed: &MissedFailover<'_>, leader: &Sentinel) -> bool {
        let master = missed.master();
        let has_promoted_master =
            leader.failover().phase >= Phase::ReconfSlaves && leader.current_master() == master;
        let Some(&promoted_at) = self.promotions.get(&leader.id) else { return false };

        // The timeout ends a failover, but only while the promoted server replies.
        let timeout = settings(missed.end, leader).sentinel.failover_timeout;
        let last_reply = missed.pongs.last(leader.id, master);
        let fell_silent_first = last_reply <= promoted_at + timeout + SLACK;
        let was_delayed = missed.end.machine(leader.id).had_fault(promoted_at);

        has_promoted_master && (fell_silent_first || was_delayed)
    }

    /// Returns `true` if the waiting Sentinel has noticed the failure, but faults cut it off from
    /// the Sentinels that it needs for a quorum.
    fn lacks_quorum(&self, missed: &MissedFailover<'_>) -> bool {
        let MissedFailover { end, waiting, .. } = *missed;
        let all = sentinels(end.node_list()).count();
        let in_reach = self.in_reach.get(&waiting.id).copied().unwrap_or(all);
        let quorum = quorum(&settings(end, waiting));

        waiting.master().is_down() && in_reach < quorum && quorum <= all
    }

    /// Returns `true` if the running Sentinels would be a majority, except that the waiting one
    /// also counts the old identities of those that have lost both their disk and their address.
    fn counts_sentinels_twice(&self, missed: &MissedFailover<'_>) -> bool {
        let all = sentinels(missed.end.node_list()).count();
        let up = running(missed.end).count();

        // A Sentinel that has never known an old identity has no such excuse.
        let identities = all + self.hellos.abandoned_entries(missed.waiting.id);
        let counted = identities.min(missed.waiting.voters());

        !self.has_reset && majority(all) <= up && up < majority(counted)
    }

    /// Returns the configuration that each running Sentinel has last published.
    fn published_views(&self, missed: &MissedFailover<'_>) -> Vec<View> {
        running(missed.end).filter_map(|sentinel| self.hellos.view_of(sentinel.id)).collect()
    }
}

impl MissedFailover<'_> {
    fn master(&self) -> NodeId {
        self.waiting.master().node
    }

    fn votes_needed(&self) -> usize {
        votes_needed(self.waiting, &settings(self.end, self.waiting))
    }

    /// Returns `true` if the master is running, but as a replica.
    fn is_master_demoted(&self) -> bool {
        server(self.end.memory(self.master())).is_some_and(|server| server.master().is_some())
    }

    /// Returns `true` if the servers themselves show that a Sentinel has no replica to promote.
    fn confirms_no_replica(&self) -> bool {
        self.up_to_date.iter().any(|sentinel| !has_candidate(self.end, sentinel, self.pongs))
    }

    /// Returns `true` if the clock of at least one Sentinel has been wrong at any time.
    fn had_wrong_clock(&self) -> bool {
        let mut machines = self.up_to_date.iter().map(|sentinel| self.end.machine(sentinel.id));
        machines.any(|machine| machine.had_clock_fault(Instant::ZERO))
    }

    /// Returns `true` if TILT leaves too few Sentinels for a failover, although enough are running.
    fn is_held_up_by_tilt(&self) -> bool {
        let up = running(self.end).count();
        up - self.count_in_tilt() < self.votes_needed() && self.votes_needed() <= up
    }

    /// Returns how many Sentinels are in TILT. One only counts if the engine has recorded a fault
    /// that is recent enough to have caused it.
    fn count_in_tilt(&self) -> usize {
        // `since` stops at zero, so this is the start of the run if that is more recent.
        let recently = Instant::ZERO + self.end.at.since(Instant::ZERO + TILT_PERIOD + PATIENCE);

        let in_tilt = running(self.end).filter(|sentinel| sentinel.tilt_since.is_some());
        let machines = in_tilt.map(|sentinel| self.end.machine(sentinel.id));
        machines
            .filter(|machine| machine.had_clock_fault(recently) || machine.was_stalled(recently))
            .count()
    }
}

/// Returns `true` if a Sentinel has missed the failure because it stopped sending pings, as it does
/// when too many commands are unanswered. The `silence-is-noticed` invariant checks that number.
fn is_blinded_by_backlog(sentinel: &Sentinel) -> bool {
    let master = sentinel.master();
    let is_backlogged = master.link.pending() >= u64::from(PENDING_MAX);

    // A Sentinel in TILT wouldn't notice the failure with pings either.
    is_backlogged && !master.is_down() && sentinel.tilt_since.is_none()
}
