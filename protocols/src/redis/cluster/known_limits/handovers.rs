//! The slots that the two sides of a migration leave to each other.
//!
//! The source claims a slot until it gets `CLUSTER SETSLOT NODE`. With an epoch that the target did
//! not know at the end of its import, that claim takes the slot back.

use sim_engine::{Delivery, NodeId, Recovery};

use crate::redis::RedisNode;
use crate::redis::cluster::evidence::{Step, files, packet, table};
use crate::redis::message::Message;
use crate::redis::roles::servers;
use crate::redis::state::Command;
use crate::redis::state::cluster::{ClusterCommand, SlotState};

#[derive(Debug, Default)]
pub(crate) struct Handovers(Vec<Assignment>);

/// A `CLUSTER SETSLOT NODE`.
#[derive(Debug)]
struct Assignment {
    node: NodeId,
    slot: u16,
    owner: String,
    /// The `currentEpoch` of the first later `nodes.conf` in which the node owns the slot.
    known_epoch: Option<u32>,
    /// The greatest claim of another master to the slot that has reached the node since then.
    rival: Option<(u32, NodeId)>,
}

impl Handovers {
    pub(crate) fn commanded(&mut self, node: NodeId, command: &ClusterCommand) {
        if let ClusterCommand::SetSlot(slot, SlotState::Node, owner) = command {
            let (slot, owner) = (*slot, owner.clone());
            self.0.retain(|it| it.node != node || it.slot != slot || it.owner == owner);
            self.0.push(Assignment { node, slot, owner, known_epoch: None, rival: None });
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
        for assignment in &mut self.0 {
            if assignment.node == delivery.to && claim.slots.contains(assignment.slot) {
                assignment.rival = assignment.rival.max(Some((claim.epoch, claim.owner)));
            }
        }
    }

    pub(crate) fn look(&mut self, look: &Step<'_>) {
        let is_open = |it: &Assignment| it.node == look.node && it.known_epoch.is_none();
        for assignment in self.0.iter_mut().filter(|it| is_open(it)) {
            let file = files(look).find(|file| file.map.owner(assignment.slot) == Some(look.node));
            assignment.known_epoch = file.map(|file| file.current_epoch);
        }
    }

    /// Returns `true` if the source has taken the slot back and was told to give it to the target.
    /// That counts only with its effect: no node claims the slot.
    pub(crate) fn is_abandoned(&self, slot: u16, recovery: &Recovery<'_, RedisNode>) -> bool {
        let node_list = recovery.node_list();
        let assignments = || self.0.iter().filter(move |it| it.slot == slot);
        let is_taken_back = |target: &Assignment| {
            let Some((epoch, source)) = target.rival else { return false };
            node_list.find(&target.owner) == Some(target.node)
                && target.known_epoch.is_some_and(|known| known < epoch)
                && assignments().any(|it| it.node == source && it.owner == target.owner)
        };
        let claims =
            |node: NodeId| table(node, recovery).is_some_and(|it| it.map.owner(slot) == Some(node));
        assignments().any(is_taken_back) && !servers(node_list).any(claims)
    }
}
