//! The links of the bus whose other end has vanished without a reset.

use sim_engine::{Delivery, Instant, Moment, NodeId, Recovery};

use super::evidence::packet;
use super::silence::DETECTION;
use super::{Step, member};
use crate::redis::RedisNode;
use crate::redis::cluster::node::Member;
use crate::redis::invariants::config_of;
use crate::redis::message::Message;
use crate::redis::roles::servers;
use crate::vec_map::VecMap;

pub(super) const LOST_PING: &str = "a node whose ping was lost with the power of its peer sends no \
                                    other while that peer keeps sending (Redis, cluster.c, \
                                    clusterCron)";

/// A link that one node has dialed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Link {
    node: NodeId,
    peer: NodeId,
}

/// The links on which no ping has arrived since their peer has lost power, each with the time at
/// which its node has last received a packet of that peer.
#[derive(Debug, Default)]
pub(super) struct DeadLinks(VecMap<Link, Option<Instant>>);

impl DeadLinks {
    pub(super) fn look(&mut self, look: &Step<'_>) {
        if look.moment != Moment::Crash {
            return;
        }
        let crashed = look.node;
        self.0.retain(|link, _| link.node != crashed);
        if look.node_list().is_powered_off(crashed) {
            // The bus of a large cluster has no links.
            let has_links =
                |node: &NodeId| member(look.memory(*node)).is_some_and(Member::is_small);
            for node in servers(look.node_list()).filter(has_links) {
                self.0.insert(Link { node, peer: crashed }, None);
            }
        }
    }

    #[inline]
    pub(super) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if self.0.is_empty() || packet(delivery.message).is_none() {
            return;
        }
        let Delivery { from, to, at, .. } = *delivery;
        if matches!(delivery.message, Message::BusPing(_) | Message::Meet(_)) {
            self.0.remove(&Link { node: from, peer: to });
        }
        if let Some(heard_at) = self.0.get_mut(&Link { node: to, peer: from }) {
            *heard_at = Some(at);
        }
    }

    /// Returns `true` if the packets of the peer still keep a node from replacing its dead link.
    pub(super) fn is_hidden(
        &self,
        node: NodeId,
        peer: NodeId,
        recovery: &Recovery<'_, RedisNode>,
    ) -> bool {
        let Some(Some(heard_at)) = self.0.get(&Link { node, peer }) else { return false };
        let timeout = config_of(node, recovery).cluster.node_timeout;
        recovery.at.since(*heard_at).times(2) <= timeout + DETECTION.times(2)
    }
}
