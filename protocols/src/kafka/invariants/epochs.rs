//! Leader epochs and controller epochs.

use sim_engine::{
    EventId, Invariant, InvariantInfo, Meaning, Moment, NodeId, Reads, VecMap, Violation,
};

use super::Look;
use crate::kafka::config::Mode;
use crate::kafka::facts::Fact;
use crate::kafka::message::Api;
use crate::kafka::topic::Partition;
use crate::kafka::{KafkaConfig, KafkaNode};
use crate::kit::{Checked, ElectionSafety, FactInvariant, safety};

/// Two brokers can both believe that they lead, but not in the same epoch.
#[derive(Debug, Default)]
pub(super) struct OneLeader(VecMap<Partition, ElectionSafety>);

impl FactInvariant<KafkaNode> for OneLeader {
    const INFO: InvariantInfo = safety(
        "election-safety",
        "at most one leader per leader epoch",
        "at most one broker leads a partition in a leader epoch",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_>) -> Checked {
        let Fact::BecameLeader { partition, leader_epoch, .. } = *fact else { return Ok(false) };
        self.0.entry(partition).or_default().elected("leader epoch", leader_epoch, event, look)
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.0.values().flat_map(ElectionSafety::violation_meanings).collect()
    }
}

pub(super) const FENCING: InvariantInfo = safety(
    "controller-fencing",
    "brokers obey only later controllers",
    "a running broker confirms no request of a controller after one of a later controller epoch",
);

/// With KRaft, brokers fetch only what Raft has committed.
#[derive(Debug, Default)]
pub(super) struct ControllerFencing {
    latest: VecMap<NodeId, Obeyed>,
    exercised: u64,
}

#[derive(Clone, Copy, Debug)]
struct Obeyed {
    controller_epoch: u64,
    event: EventId,
}

impl Invariant<KafkaNode> for ControllerFencing {
    fn name(&self) -> &'static str {
        FENCING.name
    }

    fn reads(&self, config: &KafkaConfig) -> Reads {
        match config.mode {
            Mode::Kraft => Reads::NOTHING,
            Mode::Zookeeper => Reads::MESSAGES.and(Reads::INCARNATIONS),
        }
    }

    fn look(&mut self, look: &Look<'_>) -> Result<(), Violation> {
        if look.moment == Moment::Boot {
            self.latest.remove(&look.node);
        }
        for (event, _, message) in look.sent() {
            let Some(&Api::LeaderAndIsrResponse { controller_epoch }) = message.api() else {
                continue;
            };
            self.exercised += 1;
            if let Some(earlier) = self.latest.insert(look.node, Obeyed { controller_epoch, event })
                && earlier.controller_epoch > controller_epoch
            {
                let name = look.node_list().name(look.node);
                let latest = earlier.controller_epoch;
                let why =
                    format!("{name} obeyed controller epoch {controller_epoch} after {latest}");
                return Err(Violation::new(why, [earlier.event, event]));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
