//! Links, handshakes, and the cadence of pings.

use sim_engine::{Duration, Instant, LinkId, NodeId};

use super::gossip::wall_clock;
use super::{Member, node_timeout};
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::cluster::mutants::{REDIAL_ENDS_SILENCE, SILENT_NEW_LINK};
use crate::redis::message::Message;
use crate::redis::process::ProcessFact;
use crate::redis::roles::Port;
use crate::redis::{Cx, Out};

/// A link that this node has dialed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Link {
    dialed_at: Instant,
    is_up: bool,
}

/// A node of which only the address is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Handshake {
    until: Instant,
    sends_meet: bool,
}

/// A ping without a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Ping {
    /// The first attempt, or the last message of the peer after it.
    pub(super) silent_since: Instant,
    /// The last attempt.
    sent_at: Instant,
}

impl Member {
    pub(in crate::redis::cluster) fn is_connected(&self, peer: NodeId) -> bool {
        !self.is_small() || self.links.get(&peer).is_some_and(|link| link.is_up)
    }

    pub(super) fn begin_handshake(&mut self, cx: &Cx<'_>, peer: NodeId, sends_meet: bool) {
        // On an old link, the pong to an earlier ping would end the handshake before its `MEET`.
        assert!(!sends_meet || !self.links.contains_key(&peer), "`MEET` needs a new link");
        let until = cx.monotonic() + node_timeout(cx).max(Duration::secs(1));
        self.handshakes.entry(peer).or_insert(Handshake { until, sends_meet });
    }

    /// `CLUSTER MEET` opens a new link, also to a known node: that may not know this one.
    pub(super) fn meet(&mut self, cx: &Cx<'_>, peer: NodeId, out: &mut Out) {
        if !self.handshakes.contains_key(&peer) {
            self.close_link(peer, out);
            self.begin_handshake(cx, peer, true);
        }
    }

    pub(super) fn keep_links(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let now = cx.monotonic();
        self.handshakes.retain(|&peer, handshake| {
            let is_known = self.disk.nodes.knows(peer);
            if now > handshake.until && !is_known {
                ClusterFact::HandshakeTimeout { peer }.emit(out);
                self.links.remove(&peer);
            }
            now <= handshake.until
        });
        if self.is_small() {
            self.redial(cx, out);
        } else {
            self.repeat_pings(cx, out);
        }
    }

    /// Dials missing links, and closes those that were silent for half of the node timeout.
    fn redial(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let now = cx.monotonic();
        let timeout = node_timeout(cx);
        let is_silent = |ping: &Ping| now.since(ping.silent_since).times(2) > timeout;
        // Most ticks find nothing to do, and counting is cheaper than looking up each peer.
        let linked = self.links.keys().filter(|peer| self.conf().knows(**peer)).count();
        let has_all_links = linked + 1 == self.nodes.len() && self.handshakes.is_empty();
        if has_all_links && !self.pings.values().any(is_silent) {
            return;
        }
        for &peer in self.nodes.iter().chain(self.handshakes.keys()).filter(|it| **it != self.id) {
            let is_met = self.handshakes.contains_key(&peer);
            if !is_met && self.conf().identity(peer).address.is_none() {
                continue;
            }
            let is_reachable = is_met || self.has_address_of(cx, peer);
            let link = self.links.entry(peer).or_insert_with(|| {
                if is_reachable {
                    out.dial(peer, Port::Bus);
                } else if !self.pings.contains_key(&peer) {
                    out.emit(ProcessFact::OldAddress { peer }.into());
                }
                Link { dialed_at: now, is_up: false }
            });
            // Only the link may be broken. A new one can still get a pong before PFAIL
            // (`clusterCron`).
            if self.pings.get(&peer).is_some_and(is_silent) && now.since(link.dialed_at) > timeout {
                out.close(LinkId::dialed(peer, Port::Bus));
                self.links.remove(&peer);
                if cx.mutant(REDIAL_ENDS_SILENCE) {
                    self.pings.insert(peer, Ping { silent_since: now, sent_at: now });
                }
            }
        }
    }

    /// Without links, a ping is repeated when a new link would carry one: after half of the node
    /// timeout, and when the peer is back.
    fn repeat_pings(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let is_due = |ping: &Ping| {
            ping.silent_since > ping.sent_at
                || cx.monotonic().since(ping.sent_at).times(2) > node_timeout(cx)
        };
        let due = self.pings.iter().filter(|(_, ping)| is_due(ping)).map(|(peer, _)| peer);
        for peer in due.chain(self.handshakes.keys()).copied().collect::<Vec<_>>() {
            self.ping(cx, peer, out);
        }
    }

    pub(super) fn on_link_up(&mut self, cx: &mut Cx<'_>, link: LinkId<Port>, out: &mut Out) {
        if link.is_dialed()
            && let Some(own) = self.links.get_mut(&link.peer)
        {
            own.is_up = true;
            if cx.mutant(SILENT_NEW_LINK) && self.pings.contains_key(&link.peer) {
                return;
            }
            self.ping(cx, link.peer, out);
        }
    }

    pub(super) fn on_link_down(&mut self, link: LinkId<Port>) {
        if link.is_dialed() {
            self.links.remove(&link.peer);
        }
    }

    /// Once a second, pings the one of five random nodes with the oldest pong. Also pings each node
    /// whose pong is older than half of the node timeout.
    pub(super) fn send_pings(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if self.ticks.is_multiple_of(10) {
            let drawn = (0..5).map(|_| self.random_node(cx));
            let idle = drawn.filter_map(|peer| Some((self.pongs.if_idle(peer)?, peer)));
            if let Some((_, peer)) = idle.min_by_key(|(pong, _)| *pong) {
                self.ping(cx, peer, out);
            }
        }
        for peer in self.pongs.overdue(cx).into_iter().chain(self.successor()) {
            self.ping(cx, peer, out);
        }
    }

    pub(super) fn ping(&mut self, cx: &mut Cx<'_>, peer: NodeId, out: &mut Out) {
        let now = cx.monotonic();
        if self.conf().knows(peer) && self.conf().identity(peer).address.is_some() {
            // A repeated ping keeps `silent_since`, or the node timeout would never be reached.
            self.pings.entry(peer).or_insert(Ping { silent_since: now, sent_at: now }).sent_at =
                now;
            self.pongs.mark_pinged(peer);
        }
        let is_meet = self.handshakes.get(&peer).is_some_and(|it| it.sends_meet);
        let kind = if is_meet { Message::Meet } else { Message::BusPing };
        if self.handshakes.contains_key(&peer) || self.has_address_of(cx, peer) {
            self.send(peer, kind(self.packet(cx).into()), out);
        }
    }

    pub(super) fn on_pong(&mut self, cx: &Cx<'_>, peer: NodeId, out: &mut Out) {
        self.pings.remove(&peer);
        self.pongs.set(peer, wall_clock(cx));
        self.clear_failure(cx, peer, out);
    }
}
