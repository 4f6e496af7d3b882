//! What the parts of a node share during a step: its connections, its disk and each other's news.

use std::collections::VecDeque;

use sim_engine::{Durable, LinkId, Mutant, NodeId, Ticket};

use super::config::ElasticsearchConfig;
use super::disk::{Change, Disk};
use super::facts::Fact;
use super::message::{Alarm, Message};
use super::roles::{Nodes, is_eligible};
use super::server::Server;
use crate::kit::{Cx, Out};
use crate::vec_map::VecMap;

/// The links that a node has dialed. A request and its reply use the link of the requester, so that
/// the end of that link fails all its open requests. Requests have no timeouts of their own.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Transport {
    links: VecMap<NodeId, Link>,
    /// The write for which all effects wait. A dial would, too, and then replace a link that has
    /// come up meanwhile.
    barrier: Option<Ticket>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Link {
    Opening { is_dialed: bool, waiting: Vec<Message> },
    Up,
}

/// What one part of a node has for the others. It is processed within the step.
#[derive(Debug)]
pub(super) enum Notice {
    /// A message of the node to itself.
    Local(Message),
    /// The link to a node has failed, and with it all open requests.
    Disconnected(NodeId),
    /// The last accepted cluster state is to be applied.
    Apply,
    MasterLost,
}

/// The context and the effects of a step.
#[derive(Debug)]
pub(super) struct Io<'s, 'c> {
    pub(super) cx: &'s mut Cx<'c, Server>,
    pub(super) out: &'s mut Out<Server>,
    pub(super) disk: &'s mut Disk,
    pub(super) transport: &'s mut Transport,
    pub(super) notices: VecDeque<Notice>,
}

impl<'c> Io<'_, 'c> {
    pub(super) fn me(&self) -> NodeId {
        self.cx.id()
    }

    pub(super) fn config(&self) -> &'c ElasticsearchConfig {
        self.cx.config()
    }

    pub(super) fn nodes(&self) -> &'c Nodes {
        self.cx.node_list()
    }

    pub(super) fn mutant(&self, mutant: Mutant) -> bool {
        self.cx.mutant(mutant)
    }

    pub(super) fn emit(&mut self, fact: Fact) {
        self.out.emit(fact);
    }

    /// Writes a change, for which all later messages wait.
    pub(super) fn persist(&mut self, change: Change) {
        self.transport.barrier = Some(self.out.persist_with_ticket(self.disk, change));
    }

    pub(super) fn on_synced(&mut self, ticket: Ticket) {
        if self.transport.barrier.take_if(|barrier| *barrier <= ticket).is_some() {
            self.dial();
        }
    }

    /// Changes the term or the accepted state. Only master-eligible nodes need them on disk.
    pub(super) fn store(&mut self, change: Change) {
        if is_eligible(self.nodes(), self.me()) {
            self.persist(change);
        } else {
            self.disk.apply(&change);
        }
    }

    /// Sends a request, on a new link if there is none.
    pub(super) fn send(&mut self, to: NodeId, message: Message) {
        if to == self.me() {
            return self.notices.push_back(Notice::Local(message));
        }
        self.connect(to);
        match self.transport.links.get_mut(&to) {
            Some(Link::Opening { waiting, .. }) => waiting.push(message),
            _ => self.out.transmit(LinkId::dialed(to, ()), message),
        }
    }

    pub(super) fn reply(&mut self, to: NodeId, message: Message) {
        if to == self.me() {
            self.notices.push_back(Notice::Local(message));
        } else {
            self.out.transmit(LinkId::accepted(to, ()), message);
        }
    }

    pub(super) fn connect(&mut self, to: NodeId) {
        if to != self.me() && !self.transport.links.contains_key(&to) {
            self.transport
                .links
                .insert(to, Link::Opening { is_dialed: false, waiting: Vec::new() });
            if self.transport.barrier.is_none() {
                self.dial();
            }
        }
    }

    fn dial(&mut self) {
        let timeout = self.config().connect_timeout;
        for (peer, link) in self.transport.links.iter_mut() {
            if let Link::Opening { is_dialed: is_dialed @ false, .. } = link {
                *is_dialed = true;
                self.out.dial(*peer, ());
                self.out.set_timer(Alarm::Connect(peer.number()), timeout);
            }
        }
    }

    pub(super) fn on_link_up(&mut self, peer: NodeId) {
        self.out.cancel_timer(Alarm::Connect(peer.number()));
        if let Some(Link::Opening { waiting, .. }) = self.transport.links.insert(peer, Link::Up) {
            for message in waiting {
                self.out.transmit(LinkId::dialed(peer, ()), message);
            }
        }
    }

    /// Gives up the link to a node; the next request replaces it. Returns whether there was one.
    pub(super) fn disconnect(&mut self, peer: NodeId) -> bool {
        self.out.cancel_timer(Alarm::Connect(peer.number()));
        self.transport.links.remove(&peer).is_some()
    }
}
