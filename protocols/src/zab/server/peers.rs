//! The links that carry votes. A queue holds one vote per peer: a newer one replaces it.

use sim_engine::{Duration, LinkId, NodeId};

use super::{Cx, Out};
use crate::zab::message::{Message, Notification};
use crate::zab::mutants::NO_CALL_BACK;
use crate::zab::roles::{Alarm, Port};

/// The other servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Peers {
    me: NodeId,
    all: Vec<Peer>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Peer {
    id: NodeId,
    state: LinkState,
    queued: Option<Notification>,
    /// The last vote that was sent. It is sent again on a new link.
    last: Option<Notification>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum LinkState {
    Down,
    Dialing,
    Up,
}

impl Peers {
    /// Creates the list without links.
    pub(super) fn new(me: NodeId, servers: impl Iterator<Item = NodeId>) -> Self {
        let peer = |id| Peer { id, state: LinkState::Down, queued: None, last: None };
        Self { me, all: servers.filter(|id| *id != me).map(peer).collect() }
    }

    /// Puts a vote into the queue of a peer, and connects if necessary.
    pub(super) fn send(&mut self, cx: &Cx<'_>, to: NodeId, vote: Notification, out: &mut Out) {
        let Some(peer) = self.all.iter_mut().find(|peer| peer.id == to) else { return };
        let was_empty = peer.queued.replace(vote).is_none();
        match peer.state {
            LinkState::Up if was_empty => {
                let alarm = Alarm::Queue(u64::from(to.number()));
                out.set_timer_between(alarm, Duration::ZERO, cx.config().vote_delay);
            }
            LinkState::Down => peer.dial(out),
            LinkState::Up | LinkState::Dialing => {}
        }
    }

    /// Puts a vote into the queue of every peer that `is_meant`.
    pub(super) fn broadcast(
        &mut self,
        cx: &Cx<'_>,
        vote: Notification,
        is_meant: impl Fn(NodeId) -> bool,
        out: &mut Out,
    ) {
        let meant: Vec<NodeId> =
            self.all.iter().map(|it| it.id).filter(|id| is_meant(*id)).collect();
        for id in meant {
            self.send(cx, id, vote, out);
        }
    }

    /// The peers that have been given a vote, each with the latest one.
    pub(super) fn latest_votes(&self) -> impl Iterator<Item = (NodeId, Notification)> {
        self.all.iter().filter_map(|peer| Some((peer.id, peer.queued.or(peer.last)?)))
    }

    /// Dials again where an attempt may have been lost.
    pub(super) fn redial(&mut self, out: &mut Out) {
        for peer in self.all.iter_mut().filter(|peer| peer.state == LinkState::Dialing) {
            peer.dial(out);
        }
    }

    /// The delay of a queue is over.
    pub(super) fn flush(&mut self, number: u64, out: &mut Out) {
        let me = self.me;
        if let Some(peer) = self.all.iter_mut().find(|peer| u64::from(peer.id.number()) == number) {
            peer.transmit(me, out);
        }
    }

    /// A link is up. The server with the higher id is the one that dials: it closes a link from a
    /// lower one and calls back. That ends the previous link, which is half open if the peer has
    /// lost power (`QuorumCnxManager.handleConnection`).
    pub(super) fn linked(&mut self, cx: &Cx<'_>, link: LinkId<Port>, out: &mut Out) {
        let me = self.me;
        let Some(peer) = self.all.iter_mut().find(|peer| peer.id == link.peer) else { return };
        if link == link_between(me, peer.id) {
            peer.state = LinkState::Up;
            peer.queued = peer.queued.or(peer.last);
            peer.transmit(me, out);
        } else if !link.is_dialed() {
            out.close(link);
            if peer.state == LinkState::Up && cx.mutant(NO_CALL_BACK) {
                return;
            }
            peer.dial(out);
        }
    }

    /// A link is down. The next vote dials again.
    pub(super) fn unlinked(&mut self, link: LinkId<Port>) {
        let me = self.me;
        let peer = self.all.iter_mut().find(|peer| peer.id == link.peer);
        if let Some(peer) = peer
            && (link == link_between(me, peer.id) || peer.state == LinkState::Dialing)
        {
            peer.state = LinkState::Down;
        }
    }
}

impl Peer {
    fn dial(&mut self, out: &mut Out) {
        self.state = LinkState::Dialing;
        out.dial(self.id, Port::Election);
    }

    fn transmit(&mut self, me: NodeId, out: &mut Out) {
        if self.state == LinkState::Up
            && let Some(vote) = self.queued.take()
        {
            self.last = Some(vote);
            out.transmit_now(link_between(me, self.id), Message::Notification(vote));
        }
    }
}

fn link_between(me: NodeId, peer: NodeId) -> LinkId<Port> {
    if me > peer {
        LinkId::dialed(peer, Port::Election)
    } else {
        LinkId::accepted(peer, Port::Election)
    }
}
