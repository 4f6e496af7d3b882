//! When a node refuses commands.

use sim_engine::{
    Delivery, Instant, Invariant, InvariantInfo, Moment, NodeId, Reads, Topics, VecMap, Violation,
};

use super::silence::Silence;
use super::violation;
use crate::kit::safety;
use crate::redis::cluster::evidence::{Step, member};
use crate::redis::cluster::facts::{ClusterFact, FAILURES};
use crate::redis::cluster::node::{Health, count};
use crate::redis::facts::Fact;
use crate::redis::invariants::own_config;
use crate::redis::message::{BUS_PINGS, CONFIRMATIONS};
use crate::redis::state::cluster::Slots;
use crate::redis::{RedisConfig, RedisNode};

/// The steps in which the flags or the state of a node can change.
const CHANGES: Reads = Reads::facts(FAILURES).and(Reads::INCARNATIONS);

/// Also measures the longest time from the crash of a master until a survivor knows its successor.
#[derive(Debug, Default)]
pub(super) struct ClusterState {
    /// The last time at which each master was seen in a minority.
    minority: VecMap<NodeId, Instant>,
    silence: Silence,
    /// The last crash of each server.
    crashes: VecMap<NodeId, Instant>,
    /// The winners of elections with their epochs, and the crashes of the replaced masters.
    successors: VecMap<(NodeId, u32), Instant>,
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
        if look.moment == Moment::Crash && !look.node_list().node_spec(look.node).is_client {
            self.crashes.insert(look.node, look.at);
        }
        for (_, fact) in look.facts() {
            match fact {
                Fact::Cluster(ClusterFact::ElectionWon { epoch, slots, .. }) => {
                    let crash = self.crash_of_owner(slots, look);
                    self.successors.extend(crash.map(|at| ((look.node, *epoch), at)));
                }
                Fact::Cluster(ClusterFact::SlotOwner { owner, epoch, .. })
                    if !self.crashes.contains_key(&look.node) =>
                {
                    let crash = self.successors.get(&(*owner, *epoch));
                    let time = crash.map(|at| look.at.since(*at).as_millis());
                    self.failover_ms = self.failover_ms.max(time);
                }
                _ => {}
            }
        }
    }

    /// The time of the last crash of a master that is down, and has one of these slots on its disk.
    fn crash_of_owner(&self, slots: &Slots, look: &Step<'_>) -> Option<Instant> {
        let is_owner = |node: NodeId| {
            let own = &look.durable(node).nodes.map;
            look.memory(node).is_none() && own.owners(slots).any(|owner| owner == Some(node))
        };
        self.crashes.iter().filter(|(node, _)| is_owner(**node)).map(|(_, at)| *at).max()
    }
}

impl Invariant<RedisNode> for ClusterState {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        CHANGES.and(Reads::messages(BUS_PINGS.and(CONFIRMATIONS))).and(Reads::facts(Topics::OTHER))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.silence.delivered(delivery);
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        self.silence.check(look)?;
        self.measure(look);
        if !look.has(CHANGES) {
            return Ok(());
        }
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
        let is_recent = |at| look.at.since(at).times(2) < own_config(look).cluster.rejoin_delay();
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
