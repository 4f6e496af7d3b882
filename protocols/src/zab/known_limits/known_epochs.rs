//! The accepted epochs that a leader could know when it chose its own.

use sim_engine::{Delivery, Look, NodeId, VecMap};

use crate::zab::ZabNode;
use crate::zab::facts::Fact;
use crate::zab::message::Message;

#[derive(Clone, Debug, Default)]
pub(crate) struct KnownEpochs {
    /// The epoch on the disk of each server when it last began to follow.
    accepted: VecMap<NodeId, u64>,
    leaders: VecMap<NodeId, Choice>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Choice {
    /// The latest epoch of the learners that have registered before the choice.
    known: u64,
    is_made: bool,
}

impl KnownEpochs {
    pub(crate) fn note_step(&mut self, look: &Look<'_, ZabNode>) {
        for (_, fact) in look.facts() {
            match fact {
                Fact::Following { .. } => {
                    self.accepted.insert(look.node, look.durable(look.node).accepted_epoch);
                }
                Fact::Leading { .. } => {
                    self.leaders.insert(look.node, Choice::default());
                }
                // The first phase of a leader begins with its choice.
                Fact::Phase { .. } => self.leaders.entry(look.node).or_default().is_made = true,
                _ => {}
            }
        }
    }

    pub(crate) fn note_delivery(&mut self, delivery: &Delivery<'_, ZabNode>) {
        let Message::FollowerInfo { accepted } = *delivery.message else { return };
        let Some(choice) = self.leaders.get_mut(&delivery.to) else { return };
        if !choice.is_made {
            // The learner may not have told the truth.
            let stored = self.accepted.get(&delivery.from).copied().unwrap_or(0);
            choice.known = choice.known.max(accepted).max(stored);
        }
    }

    /// Returns `true` if no learner with this epoch or a later one had registered with the leader.
    pub(crate) fn was_unaware(&self, leader: NodeId, epoch: u64) -> bool {
        self.leaders.get(&leader).is_some_and(|choice| choice.known < epoch)
    }
}
