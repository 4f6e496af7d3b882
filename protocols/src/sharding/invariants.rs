//! The invariants.

use std::collections::BTreeSet;

use history_checkers::Model;
use sim_engine::{
    Duration, EventId, Invariant, InvariantInfo, Key, Look, NodeId, Recovery, Violation,
};

use super::ShardingNode;
use super::facts::Fact;
use super::node::Host;
use super::roles::coordinator;
use crate::kit::{
    Checked, FactInvariant, LINEARIZABILITY, LinearizableHistory, RecoveryInvariant, each_fact,
    each_recovery, liveness, node_fault, round_trip, safety, to_u64, unsettled,
};

pub(super) const INFO: &[InvariantInfo] = &[
    MinimalMovement::INFO,
    KeysAtOwners::INFO,
    LINEARIZABILITY,
    liveness(
        RebalancingEnds::NAME,
        "rebalancing ends after recovery",
        "after faults end, all servers adopt the announced map within a limited time",
    ),
];

pub(super) fn all() -> Vec<Box<dyn Invariant<ShardingNode>>> {
    vec![
        each_fact::<_, MinimalMovement>(),
        each_fact::<_, KeysAtOwners>(),
        Box::new(LinearizableHistory::new(Model::Register, &[])),
        each_recovery::<_, RebalancingEnds>(),
    ]
}

#[derive(Debug, Default)]
struct MinimalMovement;

impl FactInvariant<ShardingNode> for MinimalMovement {
    const INFO: InvariantInfo = safety(
        "minimal-movement",
        "no key moves between old servers",
        "when servers join or leave, no key moves between two servers that stay (Karger et al. \
         1997: monotonicity)",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, ShardingNode>) -> Checked {
        let (to, disk) = (look.node, look.durable(look.node));
        let (Fact::KeysReceived { from, .. }, Some(plan)) = (fact, &disk.plan) else {
            return Ok(false);
        };
        let (old, new) = (&plan.old, &plan.new);
        // A split moves keys on purpose, and a failure can replace a change that is under way.
        let includes = |all: &[NodeId], some: &[NodeId]| some.iter().all(|id| all.contains(id));
        if includes(&old.members, &new.members) == includes(&new.members, &old.members) {
            return Ok(false);
        }
        let both_stay = old.members.contains(&to) && new.members.contains(from);
        let has_moved = |key| !old.owns(to, key) && old.owns(*from, key) && !new.owns(*from, key);
        let Some(key) = disk.keys.keys().find(|key| both_stay && has_moved(**key)) else {
            return Ok(true);
        };
        let [from, to] = [*from, to].map(|id| look.node_list().name(id));
        Err(Violation::new(format!("{key} moves from {from} to {to}, two old servers"), [event]))
    }
}

#[derive(Debug, Default)]
struct KeysAtOwners {
    written: BTreeSet<Key>,
}

impl FactInvariant<ShardingNode> for KeysAtOwners {
    const INFO: InvariantInfo = safety(
        "keys-at-owners",
        "each key is stored by its owners",
        "when a map is committed, each key is on the disks of all servers that the map names",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, ShardingNode>) -> Checked {
        if let Fact::KeyWritten { key } = fact {
            self.written.insert(*key);
        }
        let (Fact::MapCommitted { version }, Some(plan)) = (fact, &look.durable(look.node).plan)
        else {
            return Ok(false);
        };
        for key in look.config().initial_keys().chain(self.written.iter().copied()) {
            let lacks = |id: &NodeId| !look.durable(*id).keys.contains_key(&key);
            if let Some(owner) = plan.new.owners(key).into_iter().find(lacks) {
                let owner = look.node_list().name(owner);
                let why = format!("{owner} owns {key} in map {version} but does not have it");
                return Err(Violation::new(why, [event]));
            }
        }
        Ok(look.config().keys > 0 || !self.written.is_empty())
    }
}

#[derive(Debug, Default)]
struct RebalancingEnds {
    /// The version of the map when the faults ended.
    version: u64,
}

impl RecoveryInvariant<ShardingNode> for RebalancingEnds {
    const NAME: &'static str = "rebalancing-ends";

    fn suspension(recovery: &Recovery<'_, ShardingNode>) -> Option<String> {
        let (config, nodes, round) =
            (recovery.config(), recovery.node_list(), round_trip(recovery));
        let mut needed = vec![coordinator(nodes)];
        needed.extend(recovery.durable(needed[0]).plan.iter().flat_map(super::Plan::participants));
        let keys = to_u64(nodes.ids().map(|id| recovery.durable(id).keys.len()).sum());
        let copies = config.copy_time.map_or(Duration::ZERO, |time| (time + round).times(keys));
        let need = config.resend_after + round.times(5) + copies;
        node_fault(recovery, &needed).or_else(|| unsettled(recovery, "rebalancing", need))
    }

    fn begin(&mut self, recovery: &Recovery<'_, ShardingNode>) {
        let plan = recovery.durable(coordinator(recovery.node_list())).plan.as_ref();
        self.version = plan.map_or(1, |plan| plan.stage.version);
    }

    fn check(&self, recovery: &Recovery<'_, ShardingNode>) -> Result<u64, Violation> {
        let host = recovery.memory(coordinator(recovery.node_list())).and_then(|it| it.server());
        let Some(Host::Coordinator(coordinator)) = host else { return Ok(0) };
        let plan = coordinator.disk.plan.iter().find(|it| it.stage.version == self.version);
        // A later map has replaced it.
        let Some(plan) = plan else { return Ok(0) };
        let has_plan = |id| recovery.durable(id).plan.as_ref() == Some(plan);
        if coordinator.is_idle() && plan.participants().into_iter().all(has_plan) {
            return Ok(1);
        }
        let why = format!("the change to map {} is still in progress", self.version);
        Err(Violation::new(why, [recovery.event]))
    }
}
