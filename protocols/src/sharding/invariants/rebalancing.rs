//! The liveness property: every server adopts the announced map.

use sim_engine::{Duration, InvariantInfo, NodeId, Recovery, Violation};

use crate::kit::time_bounds::Delays;
use crate::kit::{RecoveryInvariant, liveness, node_fault, to_u64, unsettled};
use crate::sharding::ShardingNode;
use crate::sharding::config::ShardingConfig;
use crate::sharding::node::Host;
use crate::sharding::roles::coordinator;
use crate::sharding::state::Plan;

pub(super) const INFO: InvariantInfo = liveness(
    "rebalancing-ends",
    "rebalancing ends after recovery",
    "after faults end, all servers adopt the announced map within a limited time",
);

/// Returns the time for a change that makes this number of copies, at worst one after the other.
fn change_time(config: &ShardingConfig, delays: Delays, copies: u64) -> Duration {
    let round = delays.round_trip();
    let copying = config.copy_time.map_or(Duration::ZERO, |time| (time + round).times(copies));
    config.resend_after + round.times(5) + copying
}

/// Returns the time for a change that moves all copies of the initial keys.
pub(super) fn recovery_time(config: &ShardingConfig, delays: Delays) -> Duration {
    change_time(config, delays, u64::from(config.keys) * u64::from(config.replicas))
}

pub(super) fn announced<'a>(recovery: &Recovery<'a, ShardingNode>) -> Option<&'a Plan> {
    recovery.durable(coordinator(recovery.node_list())).plan.as_ref()
}

/// Returns the number of copies that a plan makes before its commit.
fn copies(recovery: &Recovery<'_, ShardingNode>, plan: &Plan) -> u64 {
    if plan.stage.is_committed {
        return 0;
    }
    let copies_from = |source: NodeId| {
        let stored = recovery.durable(source);
        let targets = |key| plan.targets(source, key).len();
        match stored.plan {
            Some(_) => stored.keys.keys().copied().map(targets).sum::<usize>(),
            None => recovery.config().initial_keys().map(targets).sum(),
        }
    };
    to_u64(plan.participants().into_iter().map(copies_from).sum())
}

/// Returns the time until all servers have adopted the announced map.
pub(super) fn rest_of_change(recovery: &Recovery<'_, ShardingNode>) -> Duration {
    let copies = announced(recovery).map_or(0, |plan| copies(recovery, plan));
    change_time(recovery.config(), Delays::usual(recovery), copies)
}

#[derive(Debug, Default)]
pub(super) struct RebalancingEnds {
    /// The version of the map when the faults ended.
    version: u64,
}

impl RecoveryInvariant<ShardingNode> for RebalancingEnds {
    const NAME: &'static str = INFO.name;

    fn suspension(recovery: &Recovery<'_, ShardingNode>) -> Option<String> {
        let plan = announced(recovery);
        let mut needed = vec![coordinator(recovery.node_list())];
        needed.extend(plan.into_iter().flat_map(Plan::participants));
        let need = rest_of_change(recovery);
        node_fault(recovery, &needed).or_else(|| unsettled(recovery, "rebalancing", need))
    }

    fn begin(&mut self, recovery: &Recovery<'_, ShardingNode>) {
        self.version = announced(recovery).map_or(1, |plan| plan.stage.version);
    }

    fn check(&self, recovery: &Recovery<'_, ShardingNode>) -> Result<u64, Violation> {
        let host = recovery.memory(coordinator(recovery.node_list())).and_then(|it| it.server());
        let Some(Host::Coordinator(coordinator)) = host else { return Ok(0) };
        // A later map has replaced it.
        if coordinator.disk.plan.as_ref().is_some_and(|plan| plan.stage.version > self.version) {
            return Ok(0);
        }
        let is_on_all_disks = |plan: &Plan| {
            let has_plan = |server| recovery.durable(server).plan.as_ref() == Some(plan);
            plan.stage.is_committed && plan.participants().into_iter().all(has_plan)
        };
        // A coordinator that still waits would refuse the next change.
        if announced(recovery).is_some_and(is_on_all_disks) && coordinator.is_idle() {
            return Ok(1);
        }
        let why = format!("the change to map {} is still in progress", self.version);
        Err(Violation::new(why, [recovery.event]))
    }
}
