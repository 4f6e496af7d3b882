//! Which server follows which leader, from the packets that were delivered.

use sim_engine::{Delivery, Instant, NodeId, Recovery, VecMap};

use crate::zab::ZabNode;
use crate::zab::message::Message;
use crate::zab::roles::Ensemble;
use crate::zab::server::Server;

/// The followers and observers that have completed a synchronization.
#[derive(Clone, Debug, Default)]
pub(super) struct Followers(VecMap<NodeId, Following>);

#[derive(Clone, Copy, Debug)]
struct Following {
    /// The sender of the last UPTODATE.
    leader: NodeId,
    /// The time of that packet, or of the last reply to a ping of the leader.
    confirmed: Instant,
}

fn is_serving(id: NodeId, recovery: &Recovery<'_, ZabNode>) -> bool {
    recovery.memory(id).and_then(ZabNode::server).is_some_and(Server::is_serving)
}

impl Followers {
    pub(super) fn record(&mut self, delivery: &Delivery<'_, ZabNode>) {
        let Delivery { from, to, at, .. } = *delivery;
        match delivery.message {
            Message::UpToDate { .. } => {
                self.0.insert(to, Following { leader: from, confirmed: at });
            }
            Message::PingReply { .. } => {
                if let Some(following) = self.0.get_mut(&from).filter(|known| known.leader == to) {
                    following.confirmed = at;
                }
            }
            _ => {}
        }
    }

    /// The leader of a serving learner, if that has heard from it within the `syncLimit`.
    pub(super) fn leader_of(&self, id: NodeId, recovery: &Recovery<'_, ZabNode>) -> Option<NodeId> {
        let following = self.0.get(&id)?;
        if !is_serving(id, recovery) {
            return None;
        }
        let silence = recovery.at.since(following.confirmed);
        (silence <= recovery.config().sync_time()).then_some(following.leader)
    }

    /// Returns `true` if the server serves clients, and a quorum follows it.
    pub(super) fn is_established(&self, leader: NodeId, recovery: &Recovery<'_, ZabNode>) -> bool {
        let follows = |id| id == leader || self.leader_of(id, recovery) == Some(leader);
        let ensemble = Ensemble::of(recovery.node_list());
        is_serving(leader, recovery) && ensemble.is_quorum(follows)
    }
}
