//! The liveness property: all homes end up with the same versions.

use sim_engine::{Duration, InvariantInfo, InvariantKind, NodeId, Operation, Recovery, Violation};

use crate::dynamo::DynamoNode;
use crate::dynamo::server::Server;
use crate::kit::{
    RecoveringService, RecoveryInvariant, impairment, round_trip, servers, slow_operations,
    too_slow,
};

/// The description.
pub(super) const INFO: InvariantInfo = InvariantInfo {
    name: "convergence",
    kind: InvariantKind::Liveness,
    statement: "with anti-entropy, all homes have the same versions some time after the last put",
    short: "replicas converge after recovery",
};

/// Progress requires that enough homes run and are connected.
impl RecoveringService for Server {
    fn suspension(recovery: &Recovery<'_, DynamoNode>) -> Option<String> {
        disturbance(recovery)
            .or_else(|| slow_operations(recovery, recovery.config().client_times()))
    }
}

/// What is wrong with the servers and their connections.
fn disturbance(recovery: &Recovery<'_, DynamoNode>) -> Option<String> {
    let (config, node_list) = (recovery.config(), recovery.node_list());
    let is_core = |id: &NodeId| recovery.window.core.contains(id);
    let homes = config.homes(node_list).into_iter().filter(is_core).count();
    let needed = config.write_quorum.max(config.read_quorum);
    if u64::try_from(homes).is_ok_and(|homes| homes < needed) {
        return Some(format!("only {homes} homes recovered, and quorums need {needed}"));
    }
    impairment(recovery, &servers(node_list).filter(is_core).collect::<Vec<_>>())
}

/// All homes have the same versions.
#[derive(Clone, Debug, Default)]
pub struct Convergence;

impl RecoveryInvariant<DynamoNode> for Convergence {
    const NAME: &'static str = INFO.name;

    /// A version can wait for a handoff, and then pass through all homes.
    fn suspension(recovery: &Recovery<'_, DynamoNode>) -> Option<String> {
        let (config, round) = (recovery.config(), round_trip(recovery));
        let comparison = config.anti_entropy_interval?.times(2) + round.times(3);
        let handoff = (config.handoff_interval + round).times(config.sloppy_quorum.into());
        let need = handoff + comparison.times(config.replicas - 1);
        let limit = recovery.window.until.since(recovery.window.since);
        disturbance(recovery).or_else(|| too_slow("anti-entropy", need, limit))
    }

    fn check(&self, recovery: &Recovery<'_, DynamoNode>) -> Result<u64, Violation> {
        if recovery.config().anti_entropy_interval.is_none() || !is_quiet(recovery) {
            return Ok(0);
        }
        let mut homes = recovery.config().homes(recovery.node_list());
        homes.retain(|id| recovery.window.core.contains(id));
        let Some((first, others)) = homes.split_first() else { return Ok(0) };
        let keys = &recovery.durable(*first).keys;
        let exercised = u64::try_from(keys.len()).unwrap_or(u64::MAX);
        if let Some(other) = others.iter().find(|id| recovery.durable(**id).keys != *keys) {
            let (one, two) = (recovery.node_list().name(*first), recovery.node_list().name(*other));
            let why = format!("{one} and {two} still have different versions");
            return Err(Violation::new(why, [recovery.event]));
        }
        Ok(exercised)
    }
}

/// Returns `true` if all puts ended in the first half of the recovery.
fn is_quiet(recovery: &Recovery<'_, DynamoNode>) -> bool {
    let (since, until) = (recovery.window.since, recovery.window.until);
    let half = since + Duration::nanos(until.since(since).as_nanos() / 2);
    recovery.history.operations.iter().all(|record| {
        let is_over = record.ended.as_ref().is_some_and(|ended| ended.at <= half);
        is_over || matches!(record.operation, Operation::Read { .. })
    })
}
