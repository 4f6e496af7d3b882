//! Recognizes two nodes that have become replicas of each other, which leaves their shard without
//! a master.
//!
//! That is no bug if an administrator has caused it with `CLUSTER REPLICATE`. It is also a known
//! limit if each has given way to the other because of a borrowed epoch (`borrowed_epochs`).

use std::collections::BTreeSet;

use sim_engine::{Delivery, NodeId, Recovery};

use super::borrowed_epochs::BorrowedEpochs;
use crate::redis::RedisNode;
use crate::redis::admin::Admin;
use crate::redis::cluster::evidence::{Step, files, member, subcommand};
use crate::redis::invariants::slot;
use crate::redis::message::Message;
use crate::redis::state::cluster::ClusterCommand;

/// Records why each replica follows its master.
#[derive(Debug, Default)]
pub(crate) struct Cycles {
    /// The nodes that were sent `CLUSTER REPLICATE`.
    reassigned: Vec<NodeId>,
    updates: BTreeSet<Update>,
    /// By node, the master that its disk names while it is a replica.
    choices: Vec<Option<Choice>>,
}

/// A delivered `UPDATE`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Update {
    to: NodeId,
    owner: NodeId,
    epoch: u32,
}

#[derive(Clone, Copy, Debug)]
struct Choice {
    master: NodeId,
    /// The epoch of the master at the time of the choice, if an `UPDATE` has announced it.
    announced: Option<u32>,
}

impl Cycles {
    pub(crate) fn commanded(&mut self, node: NodeId, command: &Admin) {
        if let Some(ClusterCommand::Replicate(_)) = subcommand(command) {
            self.reassigned.push(node);
        }
    }

    pub(crate) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if let Message::Update(claim) = delivery.message {
            self.updates.insert(Update { to: delivery.to, owner: claim.owner, epoch: claim.epoch });
        }
    }

    pub(crate) fn look(&mut self, look: &Step<'_>) {
        for file in files(look) {
            let choice = slot(&mut self.choices, look.node);
            let Some(master) = file.master(look.node) else {
                *choice = None;
                continue;
            };
            if choice.is_some_and(|choice| choice.master == master) {
                continue;
            }

            let epoch = file.config_epoch(master);
            let update = Update { to: look.node, owner: master, epoch };
            let announced = self.updates.contains(&update).then_some(epoch);
            *choice = Some(Choice { master, announced });
        }
    }

    /// Returns `true` if a node and its master follow each other, and a command has told one of
    /// them to. The other one can have followed an old claim meanwhile.
    pub(crate) fn is_commanded(&self, node: NodeId, recovery: &Recovery<'_, RedisNode>) -> bool {
        let Some(other) = partner(node, recovery) else { return false };
        self.reassigned.contains(&node) || self.reassigned.contains(&other)
    }

    /// Returns `true` if a node and its master follow each other, and one of them has obeyed an
    /// `UPDATE` with an epoch that the other has only borrowed. With their own epochs, just one of
    /// two masters gives way.
    pub(crate) fn is_misled(
        &self,
        node: NodeId,
        recovery: &Recovery<'_, RedisNode>,
        epochs: &BorrowedEpochs,
    ) -> bool {
        let Some(other) = partner(node, recovery) else { return false };
        [(node, other), (other, node)].into_iter().any(|(replica, master)| {
            let epoch = self.announced_epoch(replica, master);
            epoch.is_some_and(|epoch| epochs.is_borrowed(master, epoch, recovery))
        })
    }

    /// The epoch in the `UPDATE` after which a replica has turned to this master.
    fn announced_epoch(&self, replica: NodeId, master: NodeId) -> Option<u32> {
        let choice = self.choices.get(replica.index()).copied().flatten()?;
        if choice.master == master { choice.announced } else { None }
    }
}

/// Returns the master of a node if it is also its replica.
fn partner(node: NodeId, recovery: &Recovery<'_, RedisNode>) -> Option<NodeId> {
    let master_of = |node: NodeId| member(recovery.memory(node))?.master();
    master_of(node).filter(|other| master_of(*other) == Some(node))
}
