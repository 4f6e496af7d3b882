//! The invariants.

mod hits;
mod reads;
mod rejoin;

use sim_engine::{Invariant, InvariantInfo, NodeId, Recovery};

use super::LeaseNode;
use super::config::LeaseConfig;
use crate::kit::time_bounds::{Delays, Replies};
use crate::kit::{
    LINEARIZABILITY, OPERATIONS_SUCCEED, OperationsSucceed, REQUESTS_ANSWERED, RecoveringService,
    RequestsAnswered, boxed, impairment, liveness, safety, servers,
};
use crate::lease::server::Server;
use crate::primary_backup::invariants::lease_timeout;

const CONSISTENCY: InvariantInfo = safety(
    "cache-consistency",
    "caches return no stale data",
    "a value that a cache returns under a lease is on the disk of the server at that instant",
);
const CACHES_REJOIN: InvariantInfo = liveness(
    "caches-rejoin",
    "caches serve reads after recovery",
    "after faults end, each cache that receives reads returns values",
);

pub(super) const INFO: &[InvariantInfo] =
    &[CONSISTENCY, LINEARIZABILITY, REQUESTS_ANSWERED, OPERATIONS_SUCCEED, CACHES_REJOIN];

pub(super) fn all() -> Vec<Box<dyn Invariant<LeaseNode>>> {
    vec![
        boxed::<_, reads::Consistency>(),
        boxed::<_, reads::Linearizable>(),
        boxed::<_, RequestsAnswered<LeaseNode>>(),
        boxed::<_, OperationsSucceed<LeaseNode>>(),
        boxed::<_, rejoin::CachesRejoin>(),
    ]
}

/// Progress requires clients that wait until the leases on a key are recalled or have ended.
pub(super) fn replies(config: &LeaseConfig, delays: Delays) -> Replies {
    let round = delays.round_trip();
    let write = config.term().with_margin() + round.times(2);
    let usual_write = if config.recalls { write.min(round.times(3)) } else { write };
    let timeouts = vec![
        lease_timeout("a redirect", round, config.client_retry),
        lease_timeout("a write", usual_write, config.client_give_up),
    ];
    Replies::new(timeouts, write.times(2) + config.client_retry)
}

impl RecoveringService for Server {
    fn suspension(recovery: &Recovery<'_, LeaseNode>) -> Option<String> {
        let all: Vec<NodeId> = servers(recovery.node_list()).collect();
        let replies = replies(recovery.config(), Delays::usual(recovery));
        impairment(recovery, &all).or_else(|| replies.suspension(recovery))
    }
}
