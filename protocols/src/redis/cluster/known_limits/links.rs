//! The links of the bus whose other end has vanished without a reset.

use sim_engine::{Delivery, Instant, Moment, NodeId, Recovery, VecMap};

use crate::redis::RedisNode;
use crate::redis::cluster::evidence::{DETECTION, Step, member};
use crate::redis::cluster::node::Member;
use crate::redis::invariants::{config_of, slot};
use crate::redis::message::Message;
use crate::redis::roles::servers;

/// A link that one node has dialed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Link {
    node: NodeId,
    peer: NodeId,
}

#[derive(Debug, Default)]
pub(crate) struct DeadLinks {
    /// By the node that pings, and its peer.
    exchanges: Vec<Vec<Exchange>>,
    /// The links whose peer has lost power with a ping, and on which no other has arrived since.
    /// Each has the time at which its node has last received a packet of that peer.
    dead: VecMap<Link, Option<Instant>>,
}

/// The deliveries on one link.
#[derive(Clone, Copy, Debug, Default)]
struct Exchange {
    pong_at: Instant,
    /// Whether a ping has arrived since that pong.
    is_open: bool,
}

impl DeadLinks {
    pub(crate) fn look(&mut self, look: &Step<'_>) {
        if look.moment != Moment::Crash {
            return;
        }
        let peer = look.node;
        self.dead.retain(|link, _| link.node != peer);
        slot(&mut self.exchanges, peer).clear();
        if !look.node_list().is_powered_off(peer) {
            return;
        }
        // The bus of a large cluster has no links.
        let has_links = |node: &NodeId| member(look.memory(*node)).is_some_and(Member::is_small);
        for node in servers(look.node_list()).filter(has_links) {
            let exchange = self.exchange(node, peer);
            // The kernel of a stalled process acknowledges a ping, too. A ping that no kernel has
            // acknowledged is sent again, and the reset in reply ends the link.
            if exchange.is_open || look.machine(peer).was_stalled(exchange.pong_at) {
                self.dead.insert(Link { node, peer }, None);
            }
        }
    }

    #[inline]
    pub(crate) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let Delivery { from, to, at, .. } = *delivery;
        match delivery.message {
            Message::BusPing(_) | Message::Meet(_) => {
                self.exchange(from, to).is_open = true;
                self.dead.remove(&Link { node: from, peer: to });
            }
            Message::BusPong(_) => {
                *self.exchange(to, from) = Exchange { pong_at: at, is_open: false };
            }
            Message::Announcement(_) => {}
            _ => return,
        }
        if let Some(heard_at) = self.dead.get_mut(&Link { node: to, peer: from }) {
            *heard_at = Some(at);
        }
    }

    fn exchange(&mut self, node: NodeId, peer: NodeId) -> &mut Exchange {
        slot(slot(&mut self.exchanges, node), peer)
    }

    /// Returns `true` if the packets of the peer still keep a node from replacing its dead link.
    ///
    /// The last one must have arrived within about half of the node timeout, because a node
    /// reconnects after a longer silence.
    pub(crate) fn is_hidden(
        &self,
        node: NodeId,
        peer: NodeId,
        recovery: &Recovery<'_, RedisNode>,
    ) -> bool {
        let Some(Some(heard_at)) = self.dead.get(&Link { node, peer }) else { return false };
        let timeout = config_of(node, recovery).cluster.node_timeout;
        recovery.at.since(*heard_at).times(2) <= timeout + DETECTION.times(2)
    }
}
