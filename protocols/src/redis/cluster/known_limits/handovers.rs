//! Recognizes a slot that both sides of a migration leave to each other, so that it has no owner.
//!
//! 1. The target gets `CLUSTER SETSLOT NODE`, and takes the slot with a new epoch.
//! 2. The source still claims the slot, with an even greater epoch that the target didn't know.
//!    So the target gives the slot back.
//! 3. The source gets `CLUSTER SETSLOT NODE` as well, and stops claiming the slot.

use sim_engine::{Delivery, NodeId, Recovery};

use crate::redis::RedisNode;
use crate::redis::cluster::evidence::{Step, files, packet, table};
use crate::redis::message::Message;
use crate::redis::roles::servers;
use crate::redis::state::Command;
use crate::redis::state::cluster::{ClusterCommand, SlotState};

#[derive(Debug, Default)]
pub(crate) struct Handovers {
    assignments: Vec<Assignment>,
}

/// A `CLUSTER SETSLOT NODE` command that a node has received.
#[derive(Debug)]
struct Assignment {
    node: NodeId,
    slot: u16,
    /// The name of the new owner in the command.
    owner: String,
    /// The `currentEpoch` of the first later `nodes.conf` in which the node owns the slot.
    known_epoch: Option<u32>,
    /// The epoch and the owner of the greatest rival claim that has reached the node since then.
    rival: Option<(u32, NodeId)>,
}

impl Handovers {
    pub(crate) fn commanded(&mut self, node: NodeId, command: &ClusterCommand) {
        if let ClusterCommand::SetSlot(slot, SlotState::Node, owner) = command {
            let (slot, owner) = (*slot, owner.clone());

            // A command with another owner replaces the earlier ones for this node and slot.
            self.assignments.retain(|it| it.node != node || it.slot != slot || it.owner == owner);
            self.assignments.push(Assignment { node, slot, owner, known_epoch: None, rival: None });
        }
    }

    pub(crate) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let claim = match delivery.message {
            Message::Command { command: Command::Cluster(command), .. } => {
                return self.commanded(delivery.to, command);
            }
            Message::Update(claim) => Some(claim),
            other => packet(other).filter(|it| it.header.is_master).map(|it| &it.header.claim),
        };
        let Some(claim) = claim.filter(|it| it.owner != delivery.to) else { return };

        for assignment in &mut self.assignments {
            if assignment.node == delivery.to && claim.slots.contains(assignment.slot) {
                assignment.rival = assignment.rival.max(Some((claim.epoch, claim.owner)));
            }
        }
    }

    pub(crate) fn look(&mut self, look: &Step<'_>) {
        let own = self.assignments.iter_mut().filter(|assignment| assignment.node == look.node);
        for assignment in own.filter(|assignment| assignment.known_epoch.is_none()) {
            let file = files(look).find(|file| file.map.owner(assignment.slot) == Some(look.node));
            assignment.known_epoch = file.map(|file| file.current_epoch);
        }
    }

    /// Returns `true` if all three steps have happened, and indeed no node claims the slot.
    pub(crate) fn is_abandoned(&self, slot: u16, recovery: &Recovery<'_, RedisNode>) -> bool {
        let node_list = recovery.node_list();
        let of_slot = self.assignments.iter().filter(|assignment| assignment.slot == slot);

        let is_left_to_each_other = of_slot.clone().any(|target| {
            let Some((epoch, source)) = target.rival else { return false };
            let has_taken_slot = node_list.find(&target.owner) == Some(target.node);
            let has_given_it_back = target.known_epoch.is_some_and(|known| known < epoch);
            let has_source_let_go =
                of_slot.clone().any(|it| it.node == source && it.owner == target.owner);
            has_taken_slot && has_given_it_back && has_source_let_go
        });

        is_left_to_each_other && !servers(node_list).any(|node| claims(node, slot, recovery))
    }
}

fn claims(node: NodeId, slot: u16, recovery: &Recovery<'_, RedisNode>) -> bool {
    table(node, recovery).is_some_and(|table| table.map.owner(slot) == Some(node))
}
