//! How long a server can stay without the votes of its peers after the faults have ended.
//!
//! Kernels repeat lost segments, and servers their votes (`FastLeaderElection.lookForLeader`), at
//! doubling intervals. After a long outage, either can outlast a recovery.

use sim_engine::{Duration, Instant, Look, NodeId, Phase, Recovery, VecMap};

use super::timing::{client_pauses, establishment_time};
use crate::kit::too_slow;
use crate::zab::ZabNode;
use crate::zab::facts::Fact;
use crate::zab::roles::Ensemble;
use crate::zab::server::{PATIENCE, PATIENCE_MAX, Server};

/// The time until the second repetition of a vote, as a multiple of the current interval. The
/// second interval is twice as long, and a vote that arrives begins each of them again.
const TWO_REPETITIONS: u64 = 6;

#[derive(Clone, Debug, Default)]
pub(super) struct Backoff {
    /// The election of each server that looks for a leader.
    open: VecMap<NodeId, Election>,
    /// The elections that have ended since the recovery began.
    ended: Vec<Election>,
    /// For each server, the last retransmission that its links to voters owed at that time.
    blocked_until: VecMap<NodeId, Instant>,
}

/// The time in which one server looks for a leader.
#[derive(Clone, Debug)]
struct Election {
    server: NodeId,
    began: Instant,
    ended: Instant,
    patience: Duration,
    /// When the server repeated its vote.
    repetitions: Vec<Instant>,
    /// When its current interval began: with a repetition, or with a vote that arrived.
    waits_since: Instant,
    /// It has let that interval pass twice without a repetition, so the backoff is not the cause.
    is_overdue: bool,
}

impl Election {
    /// When the server has repeated its vote twice after this time. The first vote can be lost on
    /// a link that is half open since its peer has lost power.
    fn answered_after(&self, since: Instant) -> Instant {
        if self.is_overdue {
            return since;
        }
        let second = self.repetitions.iter().filter(|at| **at > since).nth(1);
        let longest_interval = since.since(self.began) + PATIENCE;
        let due = since + longest_interval.times(TWO_REPETITIONS);
        second.copied().unwrap_or(self.ended).min(due)
    }
}

impl Backoff {
    pub(super) fn note_step(&mut self, look: &Look<'_, ZabNode>) {
        let server = look.node;
        let memory = look.memory(server).and_then(ZabNode::server);
        let Some(patience) = memory.and_then(Server::patience) else {
            let election = self.open.remove(&server);
            self.ended.extend(election.map(|election| Election { ended: look.at, ..election }));
            return;
        };
        let election = self.open.entry(server).or_insert_with(|| Election {
            server,
            began: look.at,
            ended: Instant::NEVER,
            patience,
            repetitions: Vec::new(),
            waits_since: look.at,
            is_overdue: false,
        });
        if std::mem::replace(&mut election.patience, patience) < patience {
            election.repetitions.push(look.at);
            election.waits_since = look.at;
        }
        if look.facts().any(|(_, fact)| matches!(fact, Fact::NotificationReceived { .. })) {
            election.waits_since = look.at;
        }
    }

    pub(super) fn note_recovery(&mut self, recovery: &Recovery<'_, ZabNode>) {
        for (server, election) in self.open.iter_mut() {
            let wait = recovery.at.since(election.waits_since.max(recovery.window.since));
            let limit = election.patience.times(2) + recovery.config().finalize_wait;
            // Repetitions at the longest interval are not recorded.
            let is_known = election.patience < PATIENCE_MAX && recovery.is_well(*server);
            election.is_overdue = is_known && wait > limit;
        }
        if recovery.phase != Phase::Begins {
            return;
        }
        self.ended.clear();
        self.blocked_until.clear();
        for server in Ensemble::of(recovery.node_list()).servers() {
            let both_ways = |voter| {
                recovery.blocked_until(server, voter).max(recovery.blocked_until(voter, server))
            };
            let last = recovered_voters(recovery).filter_map(both_ways).max();
            self.blocked_until.extend(last.map(|at| (server, at)));
        }
    }

    fn elections(&self) -> impl Iterator<Item = &Election> {
        self.open.values().chain(&self.ended)
    }

    /// The time by which a server must have received votes that were cast after `since`.
    pub(super) fn informed_at(&self, server: NodeId, since: Instant) -> Instant {
        let since = self.blocked_until.get(&server).map_or(since, |at| since.max(*at));
        let current = self.elections().find(|election| {
            election.server == server && (election.began..=election.ended).contains(&since)
        });
        current.map_or(since, |election| election.answered_after(since))
    }

    /// Returns why the backoff of a voter leaves too little of this time for a new leader, if so.
    pub(super) fn late_election(
        &self,
        limit: Duration,
        recovery: &Recovery<'_, ZabNode>,
    ) -> Option<String> {
        // A voter that has kept its leader or its leadership waits for no vote.
        let has_looked = |id| self.elections().any(|election| election.server == id);
        if !recovered_voters(recovery).all(has_looked) {
            return None;
        }

        let config = recovery.config();
        let since = recovery.window.since;
        let from_start =
            self.silence_after(since, recovery).map(|it| it + establishment_time(config));

        // A voter keeps no vote that arrives while it still has a leader, and the others do not
        // answer its own if theirs are better. So it waits for their next repetition.
        let all_look = self.last_start(recovery)?;
        let giving_up = config.sync_time().max(config.init_time()).max(all_look.since(since));
        let from_last_start =
            self.silence_after(all_look, recovery).map(|it| giving_up + it + config.init_time());

        too_slow("the next vote", from_start.max(from_last_start)?, limit)
    }

    /// When the last voter began an election that can succeed. That's its first one, unless that
    /// ended so early that votes for the old leader may have ended it. Later elections don't count,
    /// because a system that keeps starting new ones would be excused forever.
    fn last_start(&self, recovery: &Recovery<'_, ZabNode>) -> Option<Instant> {
        let start_after = |voter: NodeId, ended: Option<Instant>| {
            let own = self.elections().filter(|election| election.server == voter);
            own.map(|election| election.began).filter(|began| Some(*began) >= ended).min()
        };
        let first_start =
            recovered_voters(recovery).filter_map(|id| start_after(id, None)).max()?;

        // Voters name the old leader until they give it up, and a blocked link delays these votes.
        // Allow one `finalize_wait` for them to arrive, and another for the election to end.
        let last_old_vote = self.blocked_until.values().copied().fold(first_start, Instant::max);
        let misled_until = last_old_vote + recovery.config().finalize_wait.times(2);

        let restart = |voter| {
            let own = self.ended.iter().filter(|election| election.server == voter);
            let misled = own.map(|election| election.ended).filter(|at| *at <= misled_until).max();
            start_after(voter, misled)
        };
        Some(recovered_voters(recovery).filter_map(restart).fold(first_start, Instant::max))
    }

    /// How long it takes until each recovered voter has received votes cast after `since`, if that
    /// takes any time.
    fn silence_after(&self, since: Instant, recovery: &Recovery<'_, ZabNode>) -> Option<Duration> {
        let informed = recovered_voters(recovery).map(|id| self.informed_at(id, since)).max()?;
        Some(informed.since(since)).filter(|silence| *silence > Duration::ZERO)
    }
}

/// Returns why the pauses of a client leave too little of this time for a new leader, if so.
pub(super) fn late_client(limit: Duration, recovery: &Recovery<'_, ZabNode>) -> Option<String> {
    let pauses = client_pauses(recovery.config(), recovery.node_list());
    too_slow("a connection", establishment_time(recovery.config()) + pauses, limit)
}

fn recovered_voters(recovery: &Recovery<'_, ZabNode>) -> impl Iterator<Item = NodeId> {
    let ensemble = Ensemble::of(recovery.node_list());
    recovery.window.core.iter().copied().filter(move |id| ensemble.is_voter(*id))
}
