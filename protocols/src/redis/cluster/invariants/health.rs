//! When a node refuses commands.

use sim_engine::{Delivery, Instant, Invariant, InvariantInfo, NodeId, Reads, Violation};

use super::silence::Silence;
use super::{Step, member, violation};
use crate::kit::safety;
use crate::redis::cluster::facts::{ClusterFact, FAILURES};
use crate::redis::cluster::node::{Health, count};
use crate::redis::facts::Fact;
use crate::redis::{RedisConfig, RedisNode};
use crate::vec_map::VecMap;

/// The steps in which the flags or the state of a node can change.
const CHANGES: Reads = Reads::facts(FAILURES).and(Reads::INCARNATIONS);

/// Also measures the time from the first crash until the last survivor has changed an owner.
#[derive(Debug, Default)]
pub(super) struct ClusterState {
    /// The last time at which each master was seen in a minority.
    minority: VecMap<NodeId, Instant>,
    silence: Silence,
    crashes: VecMap<NodeId, Instant>,
    failover_ms: Option<u64>,
    exercised: u64,
}

impl ClusterState {
    pub(super) const INFO: InvariantInfo = safety(
        "minority-stops",
        "a minority stops serving",
        "a node stops in a minority and rejoins after a delay; one PFAIL does not stop a majority",
    );

    fn measure(&mut self, look: &Step<'_>) {
        if look.memory(look.node).is_none() && !look.node_list().node_spec(look.node).is_client {
            self.crashes.entry(look.node).or_insert(look.at);
        }
        if !self.crashes.contains_key(&look.node)
            && look
                .facts()
                .any(|(_, it)| matches!(it, Fact::Cluster(ClusterFact::SlotOwner { .. })))
        {
            self.failover_ms = self.crashes.values().min().map(|&at| look.at.since(at).as_millis());
        }
    }
}

impl Invariant<RedisNode> for ClusterState {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        CHANGES.and(Reads::MESSAGES)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.silence.delivered(delivery);
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        self.silence.check(look)?;
        if !look.has(CHANGES) {
            return Ok(());
        }
        self.measure(look);
        let last = self.minority.remove(&look.node);
        let Some(node) = member(look.memory(look.node)) else { return Ok(()) };
        let conf = node.conf();
        let failing =
            count(node.pfail.iter().chain(node.fail.keys()).filter(|it| conf.has_slots(**it)));
        let is_minority = failing > 0 && failing * 2 >= conf.size;
        self.exercised += u64::from(failing > 0);
        if node.is_master() && !node.is_ok {
            self.minority.extend(is_minority.then_some(look.at).or(last).map(|at| (look.node, at)));
        }
        // Half of the delay allows for a clock that runs fast.
        let is_recent = |at| look.at.since(at).times(2) < look.config().cluster.rejoin_delay();
        let is_served = |slot| conf.map.owner(slot).is_some_and(|it| !node.fail.contains_key(&it));
        let what = match node.health {
            _ if node.is_ok && is_minority => "serves commands in a minority",
            _ if node.is_ok && node.is_master() && last.is_some_and(is_recent) => {
                "serves commands directly after it was in a minority"
            }
            Some(Health::Uncovered(slot)) if is_served(slot) => {
                "refuses commands because of a master without FAIL"
            }
            _ => return Ok(()),
        };
        Err(violation(look, look.event, what))
    }

    fn measured(&self) -> Option<(&'static str, u64)> {
        self.failover_ms.map(|time| ("failover_known_ms", time))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
