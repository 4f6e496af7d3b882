//! FAIL, and when a node refuses commands.

use sim_engine::{EventId, Instant, Invariant, InvariantInfo, NodeId, Reads, Violation};

use super::{Step, member, violation};
use crate::kit::{Checked, FactInvariant, safety};
use crate::redis::cluster::facts::{ClusterFact, FAILURES};
use crate::redis::cluster::node::{Health, count};
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::{RedisConfig, RedisNode};
use crate::vec_map::VecMap;

#[derive(Debug, Default)]
pub(super) struct FailNeedsMajority {
    /// For each node, whether it has sent a report about each other node as a master.
    reports: VecMap<NodeId, Vec<bool>>,
    /// A measurement: the size of all pings and pongs.
    gossip_bytes: u64,
    exercised: u64,
}

impl FailNeedsMajority {
    pub(super) const INFO: InvariantInfo = safety(
        "fail-needs-majority",
        "FAIL needs a majority of masters",
        "FAIL needs reports from a majority of the masters, none older than two node timeouts",
    );
}

impl Invariant<RedisNode> for FailNeedsMajority {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::facts(FAILURES).and(Reads::MESSAGES)
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        for (.., message) in look.sent() {
            if let Message::BusPing(packet)
            | Message::BusPong(packet)
            | Message::Meet(packet)
            | Message::Announcement(packet) = message
            {
                self.gossip_bytes += u64::from(packet.bytes());
                if packet.header.is_master && !packet.gossip.failing.is_empty() {
                    let reports = self.reports.entry(look.node).or_default();
                    reports.resize(look.node_list().len(), false);
                    for peer in &packet.gossip.failing {
                        reports[peer.index()] = true;
                    }
                }
            }
        }
        for (event, fact) in look.facts() {
            let Fact::Cluster(ClusterFact::Fail { peer, reporters, masters, oldest, .. }) = fact
            else {
                continue;
            };
            self.exercised += 1;
            let has_reported =
                |node: NodeId| self.reports.get(&node).is_some_and(|it| it[peer.index()]);
            let valid =
                count(reporters.iter().filter(|it| **it == look.node || has_reported(**it)));
            if valid <= masters / 2 {
                return violation(
                    look,
                    event,
                    &format!("marks FAIL with reports from {valid} of {masters} masters"),
                );
            }
            if *oldest > look.config().cluster.node_timeout.times(2) {
                return violation(look, event, &format!("counts a report that is {oldest} old"));
            }
        }
        Ok(())
    }

    fn measured(&self) -> Option<(&'static str, u64)> {
        Some(("gossip_bytes", self.gossip_bytes))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

#[derive(Debug, Default)]
pub(super) struct FailIsBroadcast;

impl FactInvariant<RedisNode> for FailIsBroadcast {
    const INFO: InvariantInfo = safety(
        "fail-is-broadcast",
        "FAIL is sent to all nodes",
        "a node that finds a majority for FAIL sends FAIL to all connected nodes",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Step<'_>) -> Checked {
        let Fact::Cluster(ClusterFact::Fail { peer, .. }) = fact else { return Ok(false) };
        // Links can change while messages wait for the disk.
        let node = member(look.memory(look.node)).filter(|_| look.synced.is_empty());
        let Some(node) = node else { return Ok(false) };
        let links =
            count(node.conf().nodes().filter(|it| *it != look.node && node.is_connected(*it)));
        let sent =
            count(look.sent().filter(|(.., it)| matches!(it, Message::Fail(node) if node == peer)));
        if sent >= links {
            return Ok(true);
        }
        violation(look, event, &format!("sends FAIL to {sent} of {links} connected nodes"))
    }
}

/// Also measures the time from the first crash until the last survivor has changed an owner.
#[derive(Debug, Default)]
pub(super) struct ClusterState {
    /// The last time at which each master was seen in a minority.
    minority: VecMap<NodeId, Instant>,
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
        Reads::facts(FAILURES).and(Reads::INCARNATIONS)
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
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
        violation(look, look.event, what)
    }

    fn measured(&self) -> Option<(&'static str, u64)> {
        self.failover_ms.map(|time| ("failover_known_ms", time))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
