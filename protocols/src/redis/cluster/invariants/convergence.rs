//! The views of all nodes at the end of a recovery.

use std::collections::BTreeMap;

use sim_engine::{
    Duration, Invariant, InvariantInfo, InvariantKind, NodeId, Reads, Recovery, Violation,
};

use super::{Step, member};
use crate::kit::{RecoveryWatch, connection_fault, node_fault};
use crate::redis::cluster::node::{Member, count};
use crate::redis::roles::servers;
use crate::redis::state::cluster::SLOTS;
use crate::redis::{RedisConfig, RedisNode};

pub(super) const VIEWS_CONVERGE: InvariantInfo = InvariantInfo {
    name: "views-converge",
    kind: InvariantKind::Liveness,
    statement: "after a recovery, all nodes agree on roles and on the masters that own the slots",
    short: "all views converge",
};

pub(super) const EPOCHS_DIFFER: InvariantInfo = InvariantInfo {
    name: "config-epochs-differ",
    kind: InvariantKind::Liveness,
    statement: "after a recovery, no two masters have the same configuration epoch",
    short: "masters end with different epochs",
};

pub(super) const FAILURE_DETECTED: InvariantInfo = InvariantInfo {
    name: "failure-detected",
    kind: InvariantKind::Liveness,
    statement: "while a majority of the masters is connected, a crashed master is marked FAIL",
    short: "a crashed master is marked FAIL",
};

type Views<'a> = BTreeMap<NodeId, &'a Member>;
/// Returns whether the condition applied, or the violation.
type Condition = fn(&Recovery<'_, RedisNode>, &Views<'_>) -> Result<bool, String>;

/// A condition on the nodes that run at the end of a recovery.
#[derive(Debug)]
pub(super) struct AfterRecovery {
    name: &'static str,
    condition: Condition,
    watch: RecoveryWatch,
    exercised: u64,
}

impl AfterRecovery {
    pub(super) fn boxed(info: InvariantInfo, condition: Condition) -> Box<Self> {
        Box::new(Self { name: info.name, condition, watch: RecoveryWatch::default(), exercised: 0 })
    }
}

impl Invariant<RedisNode> for AfterRecovery {
    fn name(&self) -> &'static str {
        self.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::NOTHING
    }

    fn look(&mut self, _: &Step<'_>) -> Result<(), Violation> {
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, RedisNode>) -> Result<(), Violation> {
        if self.watch.is_due_unless(recovery, suspension) {
            let view = |id| Some((id, member(recovery.memory(id))?));
            let views = recovery.node_list().ids().filter_map(view).collect();
            let result = (self.condition)(recovery, &views);
            self.exercised += u64::from(result != Ok(false));
            result.map_err(|why| Violation::new(why, []))?;
        }
        Ok(())
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let window = recovery.window;
    let need = recovery.config().cluster.node_timeout.times(2) + Duration::secs(1);
    let time = window.until.since(window.since);
    if time < need {
        return Some(format!("gossip may need {need}, but the time limit is {time}"));
    }
    let counts = |id: &NodeId| recovery.is_up(*id) || window.core.contains(id);
    let nodes: Vec<NodeId> = servers(recovery.node_list()).filter(counts).collect();
    node_fault(recovery, &nodes).or_else(|| connection_fault(recovery, &nodes))
}

pub(super) fn views_converge(
    recovery: &Recovery<'_, RedisNode>,
    views: &Views<'_>,
) -> Result<bool, String> {
    let name = |id: &NodeId| recovery.node_list().name(*id);
    for (id, node) in views {
        let slots = node.conf().map.slots(*id);
        if !node.is_master() && slots.len() > 0 {
            return Err(format!("{} is a replica, but owns slots {slots}", name(id)));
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
            return Err(format!("{} has a wrong view of the {what} of {}", name(other), name(id)));
        }
    }
    Ok(views.len() > 1)
}

pub(super) fn epochs_differ(
    recovery: &Recovery<'_, RedisNode>,
    views: &Views<'_>,
) -> Result<bool, String> {
    let mut masters = BTreeMap::new();
    for (id, node) in views.iter().filter(|(_, node)| node.is_master()) {
        let epoch = node.conf().config_epoch(*id);
        if let Some(other) = masters.insert(epoch, *id).filter(|it| node.conf().knows(*it)) {
            let [one, two] = [other, *id].map(|id| recovery.node_list().name(id));
            return Err(format!("{one} and {two} both have configuration epoch {epoch}"));
        }
    }
    Ok(masters.len() > 1)
}

pub(super) fn failure_detected(
    recovery: &Recovery<'_, RedisNode>,
    views: &Views<'_>,
) -> Result<bool, String> {
    let masters = count(views.values().filter(|node| node.is_master()));
    let mut applies = false;
    for (id, node) in views.iter().filter(|(_, node)| masters >= node.conf().majority().max(2)) {
        applies |= !node.fail.is_empty();
        let mut owners = node.conf().map.parts(0..SLOTS).filter_map(|(_, owner)| owner);
        if let Some(owner) = owners.find(|it| !recovery.is_up(*it) && !node.fail.contains_key(it)) {
            let [node, owner] = [*id, owner].map(|id| recovery.node_list().name(id));
            return Err(format!("{node} has not marked {owner} FAIL"));
        }
    }
    Ok(applies)
}
