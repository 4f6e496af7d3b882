//! The election of a replica: `clusterHandleSlaveFailover` and `clusterSendFailoverAuthIfNeeded`.

use std::collections::BTreeSet;

use sim_engine::{Duration, Instant, NodeId};

use super::{Member, count, node_timeout};
use crate::kit::lack_of_voters;
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::cluster::layout::settings;
use crate::redis::cluster::mutants::{
    EPOCH_AFTER_ELECTION, EPOCH_OF_OLD_MASTER, IGNORE_DATA_AGE, IGNORE_OFFSETS, IGNORE_RANK,
    NO_SECOND_ELECTION, RANK_COUNTS_TIES, REUSE_VOTES, SLOTLESS_VOTES, VOTE_AGAIN_AT_ONCE,
    VOTE_DELAY_PER_REPLICA, VOTE_FOR_OLD_CLAIM, WIN_AMONG_REACHABLE,
};
use crate::redis::message::Message;
use crate::redis::obstacles::Obstacle;
use crate::redis::state::cluster::{Edit, Header};
use crate::redis::{Cx, Out, waits};

/// The last attempt of a replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Election {
    scheduled_at: Instant,
    starts_at: Option<Instant>,
    rank: u32,
    /// The epoch, once the votes are requested.
    pub(super) epoch: Option<u32>,
    votes: BTreeSet<NodeId>,
    /// Whether the replica waits for votes.
    pub(super) is_open: bool,
    /// Whether the reason against an election was reported.
    is_refused: bool,
    /// Redis keeps the votes of a won election. A node that is a candidate again before they expire
    /// wins at once, in the old epoch.
    is_won: bool,
}

pub(super) fn has_no_failover(cx: &Cx<'_>) -> bool {
    cx.config().cluster.replica_no_failover
        || settings(cx.node_list(), cx.id()).is_some_and(|own| own.cluster.no_failover)
}

/// The time for which a candidate waits for votes: `auth_timeout`.
fn vote_timeout(cx: &Cx<'_>) -> Duration {
    node_timeout(cx).times(2).max(Duration::secs(2))
}

impl Member {
    /// Advances the attempt of a replica to replace its master (`clusterHandleSlaveFailover`). Runs
    /// at each tick and after each vote, and returns at the first step that has to wait.
    pub(super) fn run_election(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        // 1. The master must have failed, and this replica must be fit to replace it. An
        // administrator can force a failover without either.
        let Some(master) = self.master_to_replace() else {
            self.election.is_open = false;
            self.election.is_refused = false;
            return;
        };
        if let Some(obstacle) = self.obstacle(cx)
            && !self.is_forced()
        {
            self.election.is_open = false;
            return self.report_obstacle_once(cx, obstacle, out);
        }

        let now = cx.monotonic();
        if cx.mutant(REUSE_VOTES) && self.election.is_won {
            self.election.starts_at = Some(now);
        }
        if cx.mutant(NO_SECOND_ELECTION) && self.election.epoch.is_some() && !self.election.is_open
        {
            return;
        }

        // 2. Schedule an attempt, and wait for its start. The pause between two attempts is longer
        // than that of the voters between two votes about one master.
        let timeout = vote_timeout(cx);
        let pause = timeout.times(2);
        if self.election.starts_at.is_none_or(|at| now.since(at) > pause) {
            self.explain_pause(cx, master, pause, out);
            self.schedule_election(cx, master, out);
        }
        self.update_rank(cx, master);
        let Some(start) = self.election.starts_at.filter(|at| now >= *at) else { return };

        // 3. Give up an attempt that has taken too long.
        if now.since(start) > timeout {
            if self.election.is_open {
                self.election.is_open = false;
                self.report_expiry(cx, out);
            }
            return;
        }

        // 4. Request the votes once, in a new epoch.
        let Some(epoch) = self.election.epoch else { return self.request_votes(cx, out) };

        // 5. Win with a majority of all masters with slots. Failed and unreachable ones count, so
        // at most one side of a partition can have it.
        if count(&self.election.votes) > self.electorate(cx) / 2 {
            self.win(cx, epoch, out);
        }
    }

    /// Returns the own master if it has slots, and has failed or is to be replaced by command.
    fn master_to_replace(&self) -> Option<NodeId> {
        let master = self.master()?;
        let must_go = self.fail.contains_key(&master) || self.is_forced();
        (must_go && self.conf().has_slots(master)).then_some(master)
    }

    /// Extends the delay by 1 s for each rank that this replica has lost while it waits: offsets
    /// of other replicas can still arrive.
    fn update_rank(&mut self, cx: &Cx<'_>, master: NodeId) {
        if self.election.epoch.is_none() && self.manual.is_none() {
            let more = self.rank(cx, master).saturating_sub(self.election.rank);
            self.election.rank += more;
            self.election.starts_at =
                self.election.starts_at.map(|at| at + Duration::secs(more.into()));
        }
    }

    /// Reports why this replica is no candidate, once for each failure of its master.
    fn report_obstacle_once(&mut self, cx: &Cx<'_>, fact: ClusterFact, out: &mut Out) {
        if !std::mem::replace(&mut self.election.is_refused, true) {
            let is_disabled = fact == ClusterFact::NoFailover;
            let obstacle = if is_disabled { Obstacle::NoFailover } else { Obstacle::OldData };
            out.explain(|| obstacle.meaning(cx.config()));
            fact.emit(out);
        }
    }

    /// Says so if the pause after the last attempt has delayed this one.
    fn explain_pause(&self, cx: &Cx<'_>, master: NodeId, pause: Duration, out: &mut Out) {
        out.explain_wait(|| {
            let now = cx.monotonic();
            let length = now.since(self.election.starts_at?);
            // A replica that needs an election only now has not waited for it.
            let failed_for = now.since(*self.fail.get(&master)?);
            let is_due = length <= pause + waits::SLACK;
            is_due.then(|| waits::for_next_election(cx.config(), length.min(failed_for)))
        });
    }

    /// Reports that an attempt has timed out, and whose votes are missing.
    fn report_expiry(&self, cx: &Cx<'_>, out: &mut Out) {
        out.explain_wait(|| {
            let all = self.conf().nodes().filter(|node| self.is_voter(cx, *node));
            let has_voted = |node| self.election.votes.contains(&node);
            Some(lack_of_voters(all.collect(), has_voted))
        });
        let votes = count(&self.election.votes);
        let masters = self.electorate(cx);
        ClusterFact::ElectionExpired { votes, masters, timeout: vote_timeout(cx) }.emit(out);
    }

    /// The number of masters of which a majority elects.
    fn electorate(&self, cx: &Cx<'_>) -> u32 {
        if cx.mutant(WIN_AMONG_REACHABLE) {
            return self.reachable_masters();
        }
        self.conf().size
    }

    /// The time without data of a master, less the time to detect its failure. A change of the
    /// master does not reset it (`replicationSetMaster`).
    fn data_age(&self, cx: &Cx<'_>) -> Option<Duration> {
        let link = self.server.master()?;
        let last = if link.is_up() { link.heard_at() } else { self.stream_lost_at? };
        let seconds = |at: Instant| at.nanos() / 1_000_000_000;
        let age = seconds(cx.local_now()).saturating_sub(seconds(last)) * 1000;
        let timeout = node_timeout(cx).as_millis();
        Some(Duration::millis(if age > timeout { age - timeout } else { age }))
    }

    /// The reason against an automatic failover.
    fn obstacle(&self, cx: &Cx<'_>) -> Option<ClusterFact> {
        if has_no_failover(cx) {
            return Some(ClusterFact::NoFailover);
        }
        let limit = cx.config().cluster.age_limit(cx.config().repl_ping_replica_period)?;
        let reason = "data-too-old";
        match self.data_age(cx) {
            _ if cx.mutant(IGNORE_DATA_AGE) => None,
            None => Some(ClusterFact::NeverReplicated { reason }),
            Some(age) => (age > limit).then_some(ClusterFact::DataTooOld { reason, age, limit }),
        }
    }

    /// The offsets of the other candidates.
    fn rivals(&self, cx: &Cx<'_>, master: NodeId) -> Vec<u64> {
        if cx.mutant(IGNORE_OFFSETS) {
            return Vec::new();
        }
        let is_rival = |node| self.conf().master(node) == Some(master);
        self.offsets.iter().filter(|(node, _)| is_rival(**node)).map(|it| *it.1).collect()
    }

    /// Returns the number of replicas of `master` with a greater offset (`clusterGetSlaveRank`).
    fn rank(&self, cx: &Cx<'_>, master: NodeId) -> u32 {
        if cx.mutant(IGNORE_RANK) {
            return 0;
        }
        let own = self.server.cluster_offset();
        let rivals = self.rivals(cx, master);
        if cx.mutant(RANK_COUNTS_TIES) {
            return count(rivals.iter().filter(|offset| **offset >= own));
        }
        count(rivals.iter().filter(|offset| **offset > own))
    }

    /// Begins an attempt, and sets the time at which it requests votes
    /// (`clusterHandleSlaveFailover`).
    ///
    /// The delay has three parts: 500 ms let FAIL reach the voters, up to 500 ms at random separate
    /// equal replicas, and 1 s for each rank lets the replica with the most data begin first.
    fn schedule_election(&mut self, cx: &mut Cx<'_>, master: NodeId, out: &mut Out) {
        // A failover by command has only one candidate, so it needs no delay.
        let is_manual = self.manual.is_some();
        let rank = if is_manual { 0 } else { self.rank(cx, master) };
        let delay_ms = if is_manual { 0 } else { 500 + cx.choose(500) + u64::from(rank) * 1000 };

        // The epoch and the votes of an earlier attempt are discarded.
        let now = cx.monotonic();
        let starts_at = Some(now + Duration::millis(delay_ms));
        self.election = Election { scheduled_at: now, starts_at, rank, ..Election::default() };

        let offset = self.server.cluster_offset();
        let rivals = self.rivals(cx, master);
        ClusterFact::ElectionScheduled { delay_ms, rank, offset, rivals, is_manual }.emit(out);

        // The other replicas need this offset for their own ranks.
        self.announce(cx, self.replicas_of(master).filter(|it| *it != self.id).collect(), out);
    }

    /// Raises the current epoch, and requests the votes of the masters in it.
    fn request_votes(&mut self, cx: &Cx<'_>, out: &mut Out) {
        assert!(self.election.epoch.is_none(), "an attempt has one epoch");
        out.explain_wait(|| {
            Some(waits::for_own_turn(cx.monotonic().since(self.election.scheduled_at)))
        });
        // The winner claims its slots with this epoch, which must exceed that of the old master.
        let epoch = self.conf().current_epoch + 1;
        self.raise_current_epoch(epoch);
        self.save(out);
        (self.election.epoch, self.election.is_open) = (Some(epoch), true);
        ClusterFact::ElectionStarted { epoch, age: self.data_age(cx), is_manual: self.is_forced() }
            .emit(out);
        self.broadcast(&Message::AuthRequest(Box::new(self.header(cx))), out);
    }

    fn is_voter(&self, cx: &Cx<'_>, node: NodeId) -> bool {
        self.conf().master(node).is_none()
            && (self.conf().has_slots(node) || cx.mutant(SLOTLESS_VOTES))
    }

    pub(super) fn on_vote_request(
        &mut self,
        cx: &Cx<'_>,
        to: NodeId,
        request: &Header,
        out: &mut Out,
    ) {
        // The majority is one of masters with slots. A vote of another node could form a second one
        // (`clusterSendFailoverAuthIfNeeded`).
        if !self.is_voter(cx, self.id) {
            if self.is_master() {
                ClusterFact::NoVoter { to }.emit(out);
            }
            return;
        }
        // The bus has no negative reply.
        let master = match self.check_request(cx, to, request) {
            Ok(master) => master,
            Err(reason) => return ClusterFact::VoteDenied { to, reason }.emit(out),
        };
        let epoch = self.conf().current_epoch;
        assert_eq!(request.current_epoch, epoch, "a vote is for the current epoch");
        assert_ne!(self.conf().last_vote_epoch, epoch, "a master votes once in an epoch");
        // The reply waits for this write, so a restart cannot free the vote.
        self.edit(&Edit::Vote(epoch));
        self.save(out);
        let about = if cx.mutant(VOTE_DELAY_PER_REPLICA) { to } else { master };
        let now = cx.monotonic();
        let fact = ClusterFact::VoteGranted {
            to,
            epoch,
            since_last: self.voted_at.insert(about, now).map(|at| now.since(at)),
            newer_owner: self.conf().newer_owner(&self.contested(&request.claim)),
            has_slots: self.conf().has_slots(self.id),
        };
        fact.emit(out);
        self.send(to, Message::AuthAck(epoch), out);
    }

    /// Returns the master of the candidate, or the reason against a vote.
    fn check_request(
        &self,
        cx: &Cx<'_>,
        candidate: NodeId,
        request: &Header,
    ) -> Result<NodeId, &'static str> {
        let conf = self.conf();
        if request.current_epoch < conf.current_epoch {
            return Err("its epoch is outdated");
        }
        // One vote for all shards together: two winners must not get the same epoch.
        if conf.last_vote_epoch == conf.current_epoch {
            return Err("already voted in this epoch");
        }
        let master = conf.master(candidate).ok_or("it is a master node")?;
        if !conf.knows(master) {
            return Err("its master is unknown");
        }
        if !self.fail.contains_key(&master) && !request.is_manual {
            return Err("its master is up");
        }
        // Safety does not need this pause. It lets the winner announce itself before another
        // replica of the same master wins a later epoch.
        let is_recent = |at: &Instant| cx.monotonic().since(*at) < node_timeout(cx).times(2);
        if self.voted_at.get(&master).is_some_and(is_recent) && !cx.mutant(VOTE_AGAIN_AT_ONCE) {
            return Err("already voted about this master within twice the node timeout");
        }
        // The candidate has missed a failover or a migration. Its new epoch would take the slots
        // from their present owner.
        if conf.newer_owner(&self.contested(&request.claim)).is_some()
            && !cx.mutant(VOTE_FOR_OLD_CLAIM)
        {
            return Err("its slots have an owner with a greater epoch");
        }
        Ok(master)
    }

    /// Counts the vote of a master, which can complete the election.
    pub(super) fn on_vote(&mut self, cx: &mut Cx<'_>, from: NodeId, epoch: u32, out: &mut Out) {
        // A late vote of an earlier attempt does not count (`clusterProcessPacket`).
        if self.is_voter(cx, from) && self.election.epoch.is_some_and(|own| epoch >= own) {
            self.election.votes.insert(from);
            let votes = count(&self.election.votes);
            let masters = self.conf().size;
            ClusterFact::VoteReceived { from, votes, masters }.emit(out);
            self.run_election(cx, out);
        }
    }

    /// Makes this replica the master of its shard, with the epoch of the election as its
    /// `configEpoch` (`clusterHandleSlaveFailover`, `clusterFailoverReplaceYourMaster`).
    ///
    /// That epoch is greater than the old master's, so each node prefers the new claim to the
    /// slots. So does the old master when it returns.
    fn win(&mut self, cx: &mut Cx<'_>, epoch: u32, out: &mut Out) {
        let epoch = self.epoch_of_mutant(cx).unwrap_or(epoch);

        // Redis can win twice with the same votes (see `is_won`). The epoch then stays as it is.
        if !self.election.is_won {
            self.election.is_won = true;
            self.set_config_epoch(epoch);
        }
        let victory = self.describe_victory(cx, epoch);

        // The new owner is on disk before it accepts a write.
        self.take_slots();
        self.save(out);
        victory.emit(out);
        ClusterFact::ConfigEpoch { epoch, cause: "failover" }.emit(out);

        // The server stops replicating, and all nodes get the new claim.
        self.replace_master(cx, out);
    }

    /// Returns the fact of a won election, from the table before the promotion.
    fn describe_victory(&self, cx: &Cx<'_>, epoch: u32) -> ClusterFact {
        let votes = count(&self.election.votes);
        let masters = self.electorate(cx);
        ClusterFact::ElectionWon { epoch, votes, masters, slots: self.claim.slots.clone() }
    }

    /// Returns the epoch that a mutant claims instead of that of its election.
    fn epoch_of_mutant(&self, cx: &Cx<'_>) -> Option<u32> {
        if cx.mutant(EPOCH_AFTER_ELECTION) {
            return Some(self.conf().current_epoch + 1);
        }
        cx.mutant(EPOCH_OF_OLD_MASTER).then_some(self.claim.epoch)
    }

    /// Makes this replica the master of its slots in the table.
    pub(super) fn take_slots(&mut self) {
        assert!(!self.is_master(), "only a replica takes the slots of its master");
        let slots = self.claim.slots.clone();
        self.edit(&Edit::Role(self.id, None));
        self.edit(&Edit::Assign(slots, Some(self.id)));
    }

    /// Completes a promotion whose table is saved.
    pub(super) fn replace_master(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        assert!(self.is_master(), "the table changes before the server");
        assert!(!self.is_edited, "a promotion is saved before it is announced");
        self.server.promote(cx, out);
        (self.manual, self.stream_lost_at, self.election.is_open) = (None, None, false);
        // The other nodes redirect clients to the old master until they receive the new claim.
        self.announce(cx, self.peers(), out);
    }
}
