//! The invariants.

mod logs;
mod primaries;

use history_checkers::Model;
use sim_engine::{Invariant, InvariantInfo, NodeId, Recovery};

use super::BackupNode;
use super::config::Shipping;
use crate::kit::{
    LINEARIZABILITY, LinearizableHistory, REQUESTS_ANSWERED, RecoveringService, RequestsAnswered,
    boxed, each_recovery, impairment, liveness, reply_limit, round_trip, safety, servers, too_slow,
};
use crate::primary_backup::server::Server;

pub(super) const SINGLE_PRIMARY: InvariantInfo = safety(
    "single-primary",
    "at most one primary at any instant",
    "no two servers accept requests as primary at the same instant of true time",
);
const FENCING: InvariantInfo = safety(
    "epoch-fencing",
    "backups reject earlier epochs",
    "a server that has sent a message of an epoch confirms no entries to an earlier primary",
);
pub(super) const WRITES_SURVIVE: InvariantInfo = safety(
    "acknowledged-writes-survive",
    "acknowledged writes survive",
    "a write that a client saw succeed is on the disk of the latest primary at the end",
);
const CATCH_UP: InvariantInfo = liveness(
    "backups-catch-up",
    "backups catch up after recovery",
    "after faults end, all backups get the entries that the primary had at that time",
);

pub(super) const INFO: &[InvariantInfo] =
    &[SINGLE_PRIMARY, FENCING, WRITES_SURVIVE, LINEARIZABILITY, CATCH_UP, REQUESTS_ANSWERED];

pub(super) fn all() -> Vec<Box<dyn Invariant<BackupNode>>> {
    vec![
        boxed::<_, primaries::SinglePrimary>(),
        boxed::<_, primaries::Fencing>(),
        boxed::<_, logs::WritesSurvive>(),
        Box::new(LinearizableHistory::new(Model::Register, &[])),
        each_recovery::<_, logs::CatchUp>(),
        boxed::<_, RequestsAnswered<BackupNode>>(),
    ]
}

/// Progress requires the manager and all servers, and renewals that arrive within the term.
impl RecoveringService for Server {
    fn suspension(recovery: &Recovery<'_, BackupNode>) -> Option<String> {
        let all: Vec<NodeId> = servers(recovery.node_list()).collect();
        let (config, round) = (recovery.config(), round_trip(recovery));
        let renewal = config.heartbeat_interval() + round.times(2);
        let shipping = config.shipping_interval.times(u64::from(config.shipping != Shipping::Push));
        let write = shipping + round.times(3);
        let failover = config.term().with_margin() + renewal.times(2) + config.shipping_interval;
        let reply = failover + config.client_retry.times(3) + write.times(2);
        impairment(recovery, &all)
            .or_else(|| too_slow("a renewal", renewal, config.lease_term))
            .or_else(|| too_slow("a write", write, config.client_give_up))
            .or_else(|| too_slow("a reply", reply, reply_limit(recovery)))
    }
}
