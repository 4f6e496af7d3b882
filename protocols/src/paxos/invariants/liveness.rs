//! The liveness properties, and the conditions under which Paxos makes progress.

use sim_engine::{Duration, InvariantInfo, NodeId, Violation};

use crate::kit::{
    RecoveringService, RecoveryInvariant, impairment, liveness, reply_limit, round_trip, servers,
    too_slow,
};
use crate::paxos::roles::{PaxosRole, majority, nodes};
use crate::paxos::{PaxosNode, Server};

type Recovery<'a> = sim_engine::Recovery<'a, PaxosNode>;

pub(super) const TERMINATION: InvariantInfo = liveness(
    "termination",
    "a value is chosen and learned",
    "after faults end, each proposer with a value learns the chosen value, and so do the learners",
);

pub(super) const LEARNERS_CATCH_UP: InvariantInfo = liveness(
    "learners-catch-up",
    "chosen slots are applied",
    "after faults end, all learners apply the log up to the last slot that one of them had learned",
);

/// Returns the recovered nodes with a role.
fn recovered<'a>(
    recovery: &'a Recovery<'_>,
    role: fn(&PaxosRole) -> bool,
) -> impl Iterator<Item = (NodeId, &'a Server)> {
    let core = nodes(recovery.node_list(), role).filter(|id| recovery.window.core.contains(id));
    core.filter_map(|id| Some((id, recovery.memory(id)?.server()?)))
}

/// Progress requires a proposer that is connected to a majority, and no impaired rival.
fn missing_quorum(recovery: &Recovery<'_>) -> Option<String> {
    let node_list = recovery.node_list();
    let core: Vec<_> = servers(node_list).filter(|id| recovery.window.core.contains(id)).collect();
    if recovered(recovery, PaxosRole::accepts).count() < majority(node_list) {
        return Some("no majority of the acceptors recovered".to_owned());
    }
    if recovered(recovery, PaxosRole::proposes).next().is_none() {
        return Some("no proposer recovered".to_owned());
    }
    let mut rivals = nodes(node_list, PaxosRole::proposes).filter(|id| !core.contains(id));
    let is_heard = |id: NodeId| core.iter().any(|to| !recovery.is_silent_for(id, *to));
    let rival = rivals.find(|id| recovery.is_up(*id) && is_heard(*id)).map(|id| node_list.name(id));
    let rival = rival.map(|name| format!("{name} did not recover and can preempt ballots"));
    rival.or_else(|| impairment(recovery, &core))
}

/// The nodes that have to learn the decree.
#[derive(Debug, Default)]
pub(super) struct Termination(Vec<NodeId>);

impl RecoveryInvariant<PaxosNode> for Termination {
    const NAME: &'static str = TERMINATION.name;

    fn suspension(recovery: &Recovery<'_>) -> Option<String> {
        let (config, ballot) = (recovery.config(), round_trip(recovery).times(2));
        // A proposer and then a learner can wait for a timeout. A backoff ends a duel only with
        // some probability. Without any backoff, a livelock is a violation.
        let duel = if config.backoff == Duration::ZERO { 1 } else { 6 };
        let need = config.timeout.times(2) + (config.backoff + ballot).times(duel);
        let limit = recovery.window.until.since(recovery.window.since);
        missing_quorum(recovery)
            .or_else(|| too_slow("a ballot", ballot, config.timeout))
            .or_else(|| too_slow("a rival's ballot", ballot, config.backoff).filter(|_| duel > 1))
            .or_else(|| too_slow("a decision", need, limit))
    }

    fn begin(&mut self, recovery: &Recovery<'_>) {
        let active = recovered(recovery, PaxosRole::proposes)
            .filter(|(_, server)| !server.queue.is_empty() || !server.disk.chosen.is_empty());
        self.0 = active.map(|(id, _)| id).collect();
        if !self.0.is_empty() {
            self.0.extend(recovered(recovery, PaxosRole::only_learns).map(|(id, _)| id));
        }
    }

    fn check(&self, recovery: &Recovery<'_>) -> Result<u64, Violation> {
        let mut due = recovered(recovery, PaxosRole::learns).filter(|(id, _)| self.0.contains(id));
        let Some((id, _)) = due.find(|(_, server)| server.disk.chosen.is_empty()) else {
            return Ok(u64::from(!self.0.is_empty()));
        };
        let ballots = recovered(recovery, PaxosRole::proposes).map(|(_, it)| it.disk.tried);
        let (name, ballot) = (recovery.node_list().name(id), ballots.max().unwrap_or(0));
        let why = format!("{name} has learned no value by ballot {ballot}");
        Err(Violation::new(why, [recovery.event]))
    }
}

/// The last slot that was known to be chosen when the recovery began.
#[derive(Debug, Default)]
pub(super) struct LearnersCatchUp(u64);

impl RecoveryInvariant<PaxosNode> for LearnersCatchUp {
    const NAME: &'static str = LEARNERS_CATCH_UP.name;

    fn suspension(recovery: &Recovery<'_>) -> Option<String> {
        Server::suspension(recovery)
    }

    fn begin(&mut self, recovery: &Recovery<'_>) {
        let logs = recovered(recovery, PaxosRole::learns).map(|(_, server)| &server.disk.chosen);
        self.0 = logs.filter_map(|log| log.keys().next_back().copied()).max().unwrap_or(0);
    }

    fn check(&self, recovery: &Recovery<'_>) -> Result<u64, Violation> {
        let behind = recovered(recovery, PaxosRole::learns).find(|(_, it)| it.applied < self.0);
        let Some((id, server)) = behind else { return Ok(u64::from(self.0 > 0)) };
        let (name, missing) = (recovery.node_list().name(id), server.applied + 1);
        let why = format!("slot {} is chosen, but {name} still waits for slot {missing}", self.0);
        Err(Violation::new(why, [recovery.event]))
    }
}

impl RecoveringService for Server {
    fn suspension(recovery: &Recovery<'_>) -> Option<String> {
        let (config, round) = (recovery.config(), round_trip(recovery));
        // Two ballots can fail, and a client must then find the leader.
        let reply = config.ballot_timeout().max.times(3) + config.client_retry.times(2);
        missing_quorum(recovery)
            .or_else(|| too_slow("a heartbeat", round + config.heartbeat_interval, config.timeout))
            .or_else(|| too_slow("an operation", round.times(4), config.client_give_up))
            .or_else(|| too_slow("a reply", reply + round.times(4), reply_limit(recovery)))
    }
}
