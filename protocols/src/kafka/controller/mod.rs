//! The controller: its decisions, and the two ways to store and publish them.

mod decisions;
mod kraft;
mod sessions;
mod zookeeper;

pub(super) use kraft::QuorumController;
pub(super) use zookeeper::ZookeeperController;

use sim_engine::{Meaning, NodeId};

use super::config::Mode;
use super::facts::Fact;
use super::metadata::{Claim, Metadata, MetadataRecord, PartitionState};
use super::topic::{Partition, Topic};
use super::{Cx, Out, waits};
use crate::kit::to_u64;

/// Emits the facts of a stored record. `before` is the metadata without it.
fn announce(cx: &Cx<'_>, topic: &Topic, before: &Metadata, record: &MetadataRecord, out: &mut Out) {
    let (broker, registration) = match record {
        MetadataRecord::Broker(broker, registration) => (*broker, registration),
        MetadataRecord::Partition(partition, state) if state.partition_epoch == 1 => {
            return announce_creation(cx, topic, *partition, state, out);
        }
        MetadataRecord::Partition(partition, state) => {
            explain_if_offline(topic, *partition, state, |id| before.is_active(id), out);
            return announce_change(*partition, before.partition(*partition), state, out);
        }
    };
    let is_new = before.brokers.get(&broker).is_none_or(|old| old.epoch != registration.epoch);
    let fact = match cx.config().mode {
        _ if is_new => Fact::BrokerRegistered { broker },
        _ if registration.is_leaving && before.is_active(broker) => Fact::BrokerLeaving { broker },
        Mode::Kraft if registration.is_fenced => Fact::BrokerFenced { broker },
        Mode::Kraft => Fact::BrokerUnfenced { broker },
        Mode::Zookeeper if registration.is_fenced => Fact::BrokerFailed { broker },
        Mode::Zookeeper => return,
    };
    out.emit_now(fact);
    if !is_new && !registration.is_fenced {
        for partition in topic.partitions() {
            let state = before.partition(partition);
            // An election follows if the broker may lead.
            if state.claim_of(broker) == Claim::None && !cx.config().unclean_leader_election {
                let is_running = |id| id == broker || before.is_active(id);
                explain_if_offline(topic, partition, state, is_running, out);
            }
        }
    }
}

fn explain_if_offline(
    topic: &Topic,
    partition: Partition,
    state: &PartitionState,
    is_running: impl Fn(NodeId) -> bool,
    out: &mut Out,
) {
    if state.leader.is_some() || state.partition_epoch == 0 {
        return;
    }
    let running = || topic.replicas(partition).iter().copied().filter(|id| is_running(*id));
    out.explain_wait(|| {
        if let [only] = topic.replicas(partition)[..]
            && running().next().is_none()
        {
            return Some(waits::sole_replica(partition, only));
        }
        let last_leader = if state.elr.is_empty() { state.last_leader } else { None };
        let members = state.members().chain(last_leader);
        Some(waits::offline(partition, members.collect(), running().collect()))
    });
    if running().next().is_some() {
        out.explain(|| Meaning::BlockedBy {
            rule: "no replica that may lead is available".to_owned(),
            setting: "unclean.leader.election.enable false".to_owned(),
        });
    }
}

fn announce_creation(
    cx: &Cx<'_>,
    topic: &Topic,
    partition: Partition,
    state: &PartitionState,
    out: &mut Out,
) {
    out.emit_now(Fact::PartitionCreated {
        partition,
        leader: state.leader,
        isr: state.isr.clone(),
    });
    let configured = u64::from(cx.config().min_insync_replicas);
    let replicas = to_u64(topic.min_isr());
    if configured > replicas && partition == Partition::default() {
        out.emit_now(Fact::MinIsrCapped { configured, replicas });
    }
}

fn announce_change(
    partition: Partition,
    old: &PartitionState,
    new: &PartitionState,
    out: &mut Out,
) {
    let leader_epoch = new.leader_epoch;
    // Nothing else replaces a leader that stays in the ISR.
    let is_preferred = old.leader.is_some_and(|leader| new.isr.contains(&leader));
    let elected =
        |leader, set| Fact::LeaderElected { partition, leader, leader_epoch, set, is_preferred };
    match new.leader {
        leader if leader == old.leader => {}
        Some(leader) => out.emit_now(match old.claim_of(leader) {
            Claim::InSync => elected(leader, "ISR"),
            Claim::Eligible => elected(leader, "ELR"),
            Claim::LastLeader | Claim::None => {
                Fact::UncleanElection { partition, leader, leader_epoch }
            }
        }),
        None => out.emit_now(Fact::PartitionOffline { partition }),
    }
    if old.isr != new.isr || old.elr != new.elr {
        out.emit_now(Fact::IsrChanged { partition, isr: new.isr.clone(), elr: new.elr.clone() });
    }
}
