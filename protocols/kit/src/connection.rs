//! A link that a node keeps to a peer.

use sim_engine::{Data, Effects, LinkId, Node, NodeId, Port};

/// A dialed link, with the messages that wait until it is up.
///
/// The owner calls [`dial`](Self::dial) when it starts, and again after
/// [`went_down`](Self::went_down) or if the link is not up in time: a lost attempt is not reported.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Connection<P, M> {
    link: LinkId<P>,
    is_up: bool,
    waiting: Vec<M>,
}

impl<P: Port, M: Data> Connection<P, M> {
    /// Creates the connection to a peer. It does not dial yet.
    pub const fn new(peer: NodeId, port: P) -> Self {
        Self { link: LinkId::dialed(peer, port), is_up: false, waiting: Vec::new() }
    }

    /// Returns `true` if the link is up.
    pub fn is_up(&self) -> bool {
        self.is_up
    }

    /// Dials the peer. An existing link is replaced.
    pub fn dial<N: Node<Port = P, Message = M>>(&mut self, out: &mut Effects<N>) {
        self.is_up = false;
        out.dial(self.link.peer, self.link.port);
    }

    /// Sends a message, or keeps it until the link is up.
    pub fn send<N: Node<Port = P, Message = M>>(&mut self, message: M, out: &mut Effects<N>) {
        if self.is_up {
            out.transmit(self.link, message);
        } else {
            self.waiting.push(message);
        }
    }

    /// Processes an [`Event::LinkUp`](sim_engine::Event::LinkUp): sends the waiting messages.
    /// Returns
    /// `false` if it is another link.
    pub fn came_up<N: Node<Port = P, Message = M>>(
        &mut self,
        link: LinkId<P>,
        out: &mut Effects<N>,
    ) -> bool {
        if link != self.link {
            return false;
        }
        self.is_up = true;
        for message in self.waiting.drain(..) {
            out.transmit(link, message);
        }
        true
    }

    /// Processes an [`Event::LinkDown`](sim_engine::Event::LinkDown). Returns `false` if it is
    /// another link. Messages that were sent on the link may be lost.
    pub fn went_down(&mut self, link: LinkId<P>) -> bool {
        let is_own = link == self.link;
        self.is_up &= !is_own;
        is_own
    }
}
