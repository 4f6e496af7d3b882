//! When the requests of clients must succeed again.
//!
//! `rebalancing-ends` judges only the map, so `operations-succeed` judges the clients. It is
//! suspended whenever `rebalancing-ends` is.

use sim_engine::{Duration, NodeId, Operation, OperationRecord, Recovery};

use super::rebalancing::{RebalancingEnds, announced, recovery_time, rest_of_change};
use crate::kit::time_bounds::{Delays, Replies, Timeout};
use crate::kit::{RecoveringService, RecoveryInvariant};
use crate::sharding::ShardingNode;
use crate::sharding::config::{Scheme, ShardingConfig};
use crate::sharding::node::Host;

/// A key waits for the `change` of the map. Then its client can time out with an old map, and again
/// at an owner that has not adopted the new one.
fn replies_after(change: Duration, config: &ShardingConfig, delays: Delays) -> Replies {
    let operation = delays.round_trip().times(2);
    let wait = change + config.client_retry.times(2) + operation;
    Replies::new(vec![Timeout::of_operation(operation, config.client_times())], wait)
}

/// Returns the time for a change that moves all keys, and for the requests that it holds up.
pub(in crate::sharding) fn service_time(config: &ShardingConfig, delays: Delays) -> Duration {
    let change = recovery_time(config, delays);
    replies_after(change, config, delays).recovery_time().unwrap_or(change)
}

impl RecoveringService for Host {
    fn members(recovery: &Recovery<'_, ShardingNode>) -> Vec<NodeId> {
        announced(recovery).map(|plan| plan.new.members.clone()).unwrap_or_default()
    }

    fn suspension(recovery: &Recovery<'_, ShardingNode>) -> Option<String> {
        let config = recovery.config();
        // While a key moves, neither of its owners serves it.
        if config.scheme == Scheme::Ranges && config.replicas == 1 {
            return Some("each write can split a range and move its keys".to_owned());
        }
        let replies = replies_after(rest_of_change(recovery), config, Delays::usual(recovery));
        RebalancingEnds::suspension(recovery).or_else(|| replies.suspension(recovery))
    }

    /// With several copies, the store is read-only.
    fn may_fail(recovery: &Recovery<'_, ShardingNode>, record: &OperationRecord, _: &str) -> bool {
        recovery.config().replicas > 1 && matches!(record.operation, Operation::Write { .. })
    }
}
