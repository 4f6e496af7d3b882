//! What the parts of a node share during a step: its connections, its disk and each other's news.

use std::collections::VecDeque;

use sim_engine::{Durable, Instant, LinkId, Mutant, NodeId, Ticket, VecMap};

use super::config::ElasticsearchConfig;
use super::disk::{Change, Disk};
use super::facts::Fact;
use super::message::{Alarm, Message};
use super::roles::{Nodes, is_eligible};
use super::server::Server;
use super::state::Applied;
use crate::kit::{Cx, Out};

/// The links that a node has dialed. A request and its reply use the link of the requester, so that
/// the end of that link fails all its open requests. Requests have no timeouts of their own.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Transport {
    links: VecMap<NodeId, Link>,
    /// The last write of the term or of the cluster state, until it is synced.
    unsynced: Option<Ticket>,
    /// The messages that promise such a write. All others do not wait for it.
    held: Vec<Held>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Held {
    ticket: Ticket,
    link: LinkId<()>,
    message: Message,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Link {
    Dialing(Dial),
    Up,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Dial {
    began: Instant,
    /// Real pings have connections of their own. Here the last use decides the timeout.
    is_for_ping: bool,
    waiting: Vec<Message>,
}

impl Transport {
    pub(super) fn dials_for_ping(&self, peer: NodeId) -> bool {
        matches!(self.links.get(&peer), Some(Link::Dialing(dial)) if dial.is_for_ping)
    }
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

    pub(super) fn persist(&mut self, change: Change) {
        self.transport.unsynced = Some(self.out.persist_in_background(self.disk, change));
    }

    /// Sends a request on a dialed link, or a reply on an accepted one, when the term and the
    /// cluster state are on disk.
    pub(super) fn promise(&mut self, link: LinkId<()>, message: Message) {
        match self.transport.unsynced {
            Some(ticket) => self.transport.held.push(Held { ticket, link, message }),
            None => self.release(link, message),
        }
    }

    fn release(&mut self, link: LinkId<()>, message: Message) {
        if link.is_dialed() {
            self.send(link.peer, message);
        } else {
            self.reply(link.peer, message);
        }
    }

    pub(super) fn on_synced(&mut self, ticket: Ticket) {
        self.transport.unsynced.take_if(|unsynced| *unsynced <= ticket);
        let count = self.transport.held.partition_point(|held| held.ticket <= ticket);
        for held in self.transport.held.drain(..count).collect::<Vec<_>>() {
            self.release(held.link, held.message);
        }
    }

    /// The term and the cluster state have not reached the disk: no vote or acceptance may leave.
    pub(super) fn withdraw_promises(&mut self) {
        self.transport.unsynced = None;
        for Held { link, message, .. } in std::mem::take(&mut self.transport.held) {
            match message {
                // With Zen, a node accepts a state in memory.
                message if self.config().is_zen() => self.release(link, message),
                Message::Accepted { state, .. } => self.release(link, Message::NotStored { state }),
                Message::PublishDone { .. } => self.release(link, message),
                _ => {}
            }
        }
    }

    /// Changes the term or the accepted state. Only master-eligible nodes need them on disk.
    pub(super) fn persist_if_eligible(&mut self, change: Change) {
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
        self.dial(to, matches!(message, Message::Ping));
        match self.transport.links.get_mut(&to) {
            Some(Link::Dialing(dial)) => dial.waiting.push(message),
            _ => self.out.transmit(LinkId::dialed(to, ()), message),
        }
    }

    /// Without a master the message is dropped. Reports are repeated with the next cluster state.
    pub(super) fn send_to_master(&mut self, applied: &Applied, message: Message) {
        if let Some(master) = applied.master {
            self.send(master, message);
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
        if to != self.me() {
            self.dial(to, false);
        }
    }

    fn dial(&mut self, to: NodeId, is_for_ping: bool) {
        let config = self.config();
        let alarm = Alarm::Connect(to.number());
        match self.transport.links.get_mut(&to) {
            None => {
                let dial = Dial { began: self.cx.monotonic(), is_for_ping, waiting: Vec::new() };
                self.transport.links.insert(to, Link::Dialing(dial));
                self.out.dial(to, ());
                self.out.set_timer(alarm, config.dial_timeout(is_for_ping));
            }
            Some(Link::Dialing(dial)) if config.is_zen() && dial.is_for_ping != is_for_ping => {
                dial.is_for_ping = is_for_ping;
                let deadline = dial.began + config.dial_timeout(is_for_ping);
                self.out.set_timer(alarm, deadline.since(self.cx.monotonic()));
            }
            Some(_) => {}
        }
    }

    pub(super) fn on_link_up(&mut self, peer: NodeId) {
        self.out.cancel_timer(Alarm::Connect(peer.number()));
        if let Some(Link::Dialing(dial)) = self.transport.links.insert(peer, Link::Up) {
            for message in dial.waiting {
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
