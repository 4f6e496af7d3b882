//! The views of all nodes at the end of a recovery.

use std::collections::BTreeMap;

use sim_engine::{Duration, InvariantInfo, NodeId, Recovery, Violation};

use super::member;
use crate::kit::{RecoveryInvariant, connection_fault, liveness, node_fault, too_slow};
use crate::redis::RedisNode;
use crate::redis::cluster::node::{Member, count};
use crate::redis::roles::servers;
use crate::redis::state::cluster::SLOTS;
use crate::vec_map::VecMap;

pub(super) const VIEWS_CONVERGE: InvariantInfo = liveness(
    "views-converge",
    "all views converge",
    "after a recovery, all nodes agree on roles and on the masters that own the slots",
);

pub(super) const EPOCHS_DIFFER: InvariantInfo = liveness(
    "config-epochs-differ",
    "masters end with different epochs",
    "after a recovery, no two masters have the same configuration epoch",
);

pub(super) const FAILURE_DETECTED: InvariantInfo = liveness(
    "failure-detected",
    "a crashed master is marked FAIL",
    "while a majority of the masters is connected, a crashed master is marked FAIL",
);

/// The nodes that run.
fn views<'a>(recovery: &Recovery<'a, RedisNode>) -> VecMap<NodeId, &'a Member> {
    recovery.node_list().ids().filter_map(|id| Some((id, member(recovery.memory(id))?))).collect()
}

fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let window = recovery.window;
    let need = recovery.config().cluster.node_timeout.times(2) + Duration::secs(1);
    let counts = |id: &NodeId| recovery.is_up(*id) || window.core.contains(id);
    let nodes: Vec<NodeId> = servers(recovery.node_list()).filter(counts).collect();
    too_slow("gossip", need, window.until.since(window.since))
        .or_else(|| node_fault(recovery, &nodes))
        .or_else(|| connection_fault(recovery, &nodes))
}

/// A node reconnects if a pong takes half the node timeout (`clusterCron`). In a slower network
/// nodes fail without a fault, and failovers do not end.
fn unstable(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let limit = Duration::nanos(recovery.config().cluster.node_timeout.as_nanos() / 2);
    let round_trip = recovery.usual_link().delay.longest().times(2);
    suspension(recovery).or_else(|| too_slow("a round trip", round_trip, limit))
}

#[derive(Debug, Default)]
pub(super) struct ViewsConverge;

impl RecoveryInvariant<RedisNode> for ViewsConverge {
    const NAME: &'static str = VIEWS_CONVERGE.name;

    fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        unstable(recovery)
    }

    fn check(&self, recovery: &Recovery<'_, RedisNode>) -> Result<u64, Violation> {
        let views = views(recovery);
        let name = |id: &NodeId| recovery.node_list().name(*id);
        for (id, node) in views.iter() {
            let slots = node.conf().map.slots(*id);
            if !node.is_master() && slots.len() > 0 {
                return Err(Violation::new(
                    format!("{} is a replica, but owns slots {slots}", name(id)),
                    [],
                ));
            }
            for (other, view) in views.iter().filter(|(other, _)| node.conf().knows(**other)) {
                let conf = view.conf();
                let what = if !conf.knows(*id) || conf.master(*id) != node.master() {
                    "role"
                } else if conf.slot_count(*id) != slots.len()
                    || conf.map.owners(&slots).any(|it| it != Some(*id))
                {
                    "slots"
                } else {
                    continue;
                };
                return Err(Violation::new(
                    format!("{} has a wrong view of the {what} of {}", name(other), name(id)),
                    [],
                ));
            }
        }
        Ok(u64::from(views.len() > 1))
    }
}

#[derive(Debug, Default)]
pub(super) struct EpochsDiffer;

impl RecoveryInvariant<RedisNode> for EpochsDiffer {
    const NAME: &'static str = EPOCHS_DIFFER.name;

    fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        unstable(recovery)
    }

    fn check(&self, recovery: &Recovery<'_, RedisNode>) -> Result<u64, Violation> {
        let views = views(recovery);
        let mut masters = BTreeMap::new();
        for (id, node) in views.iter().filter(|(_, node)| node.is_master()) {
            let epoch = node.conf().config_epoch(*id);
            if let Some(other) = masters.insert(epoch, *id).filter(|it| node.conf().knows(*it)) {
                let [one, two] = [other, *id].map(|id| recovery.node_list().name(id));
                return Err(Violation::new(
                    format!("{one} and {two} both have configuration epoch {epoch}"),
                    [],
                ));
            }
        }
        Ok(u64::from(masters.len() > 1))
    }
}

#[derive(Debug, Default)]
pub(super) struct FailureDetected;

impl RecoveryInvariant<RedisNode> for FailureDetected {
    const NAME: &'static str = FAILURE_DETECTED.name;

    fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        suspension(recovery)
    }

    fn check(&self, recovery: &Recovery<'_, RedisNode>) -> Result<u64, Violation> {
        let views = views(recovery);
        let masters = count(views.values().filter(|node| node.is_master()));
        let mut applies = false;
        for (id, node) in views.iter().filter(|(_, node)| masters >= node.conf().majority().max(2))
        {
            applies |= !node.fail.is_empty();
            let mut owners = node.conf().map.parts(0..SLOTS).filter_map(|(_, owner)| owner);
            if let Some(owner) =
                owners.find(|it| !recovery.is_up(*it) && !node.fail.contains_key(it))
            {
                let [node, owner] = [*id, owner].map(|id| recovery.node_list().name(id));
                return Err(Violation::new(format!("{node} has not marked {owner} FAIL"), []));
            }
        }
        Ok(u64::from(applies))
    }
}
