//! The changes that a master makes without a command and without votes.

use sim_engine::{Delivery, Effect, Invariant, InvariantInfo, Reads, Violation};

use super::violation;
use crate::kit::safety;
use crate::redis::cluster::evidence::{NodeSet, Step, files, header};
use crate::redis::cluster::facts::ClusterFact::{BecameReplicaOf, EpochCollision};
use crate::redis::facts::Fact::{Cluster, Process};
use crate::redis::invariants::slot;
use crate::redis::process::ProcessFact::DiskErrorExit;
use crate::redis::{RedisConfig, RedisNode};

/// A needless epoch can undo a failover, and a needless demotion deletes imported keys.
#[derive(Debug, Default)]
pub(super) struct ChangesHaveCauses {
    /// The epochs that each node has sent as a master, in ascending order.
    epochs: Vec<Vec<u32>>,
    /// The nodes that have had slots on their own disks.
    owners: NodeSet,
    exercised: u64,
}

impl ChangesHaveCauses {
    pub(super) const INFO: InvariantInfo = safety(
        "changes-have-causes",
        "masters change only for a cause",
        "an epoch collides only with that of a master, a claim demotes only a master that has had \
         slots, and a node that cannot save its table exits",
    );
}

impl Invariant<RedisNode> for ChangesHaveCauses {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::DISKS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if let Some(header) = header(delivery.message).filter(|header| header.is_master) {
            let epochs = slot(&mut self.epochs, delivery.from);
            if let Err(index) = epochs.binary_search(&header.claim.epoch) {
                epochs.insert(index, header.claim.epoch);
            }
        }
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        if files(look).any(|file| file.has_slots(look.node)) {
            self.owners.insert(look.node);
        }
        for (event, fact) in look.facts() {
            let (has_cause, what) = match fact {
                Cluster(EpochCollision { peer, old, .. }) => (
                    slot(&mut self.epochs, *peer).contains(old),
                    "takes a new epoch without a collision with a master",
                ),
                Cluster(BecameReplicaOf { was_master: true, .. }) => (
                    self.owners.contains(look.node),
                    "becomes a replica, although it has lost no slots",
                ),
                // A step that a crash has cut short shows no memory, and may lack its halt.
                Process(DiskErrorExit { file: "nodes.conf" }) => (
                    look.memory(look.node).is_none()
                        || look.released.iter().any(|it| matches!(it.effect, Effect::Halt)),
                    "goes on with a table that it cannot save",
                ),
                _ => continue,
            };
            self.exercised += 1;
            if !has_cause {
                return Err(violation(look, event, what));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
