//! What the invariants observe in place of the tables of a node.
//!
//! An effect can wait for the disk, so a decision can become visible long after its step. Its
//! `cause` names that step, and effects leave a node in the order of their steps.

use sim_engine::{Effect, EventId, NodeId, Released};

use super::Step;
use crate::redis::RedisNode;
use crate::redis::cluster::facts::ClusterFact;
pub(super) use crate::redis::cluster::node::header_of as header;
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::state::Change;
use crate::redis::state::cluster::{Edit, NodesConf, Packet};

/// The versions of `nodes.conf` that have reached the disk in this step, oldest first.
pub(super) fn files<'a>(look: &Step<'a>) -> impl Iterator<Item = &'a NodesConf> + use<'a> {
    look.synced.iter().filter_map(|change| match change {
        Change::Nodes(Edit::Create(file)) => Some(&**file),
        _ => None,
    })
}

/// The content of a ping or a pong.
pub(super) fn packet(message: &Message) -> Option<&Packet> {
    match message {
        Message::BusPing(packet)
        | Message::BusPong(packet)
        | Message::Meet(packet)
        | Message::Announcement(packet) => Some(packet),
        _ => None,
    }
}

/// A visible effect, whichever kind of bus the cluster has.
#[derive(Clone, Copy, Debug)]
pub(super) enum Output<'a> {
    Sent(NodeId, &'a Message),
    Fact(&'a ClusterFact),
    Other,
}

impl<'a> Output<'a> {
    pub(super) const fn of(released: &'a Released<RedisNode>) -> Self {
        match &released.effect {
            Effect::Send { to, message } => Self::Sent(*to, message),
            Effect::Transmit { link, message } => Self::Sent(link.peer, message),
            Effect::Emit(Fact::Cluster(fact)) => Self::Fact(fact),
            _ => Self::Other,
        }
    }
}

/// A vote that has left its master.
#[derive(Clone, Copy, Debug)]
pub(super) struct Vote {
    pub(super) event: EventId,
    /// The delivery of the request.
    pub(super) cause: EventId,
    pub(super) epoch: u32,
}

/// The votes of this step. One vote appears as a fact and, if a link is up, as a message.
pub(super) fn votes<'a>(look: &Step<'a>) -> impl Iterator<Item = Vote> + use<'a> {
    look.released.iter().filter_map(|released| match Output::of(released) {
        Output::Sent(_, Message::AuthAck(epoch))
        | Output::Fact(ClusterFact::VoteGranted { epoch, .. }) => {
            Some(Vote { event: released.id, cause: released.cause, epoch: *epoch })
        }
        _ => None,
    })
}

/// A set with one bit for each node: a large cluster needs one for each pair of masters.
#[derive(Clone, Debug, Default)]
pub(super) struct NodeSet {
    /// The first 64 nodes, which need no allocation.
    first: u64,
    rest: Vec<u64>,
}

impl NodeSet {
    const fn bit(node: NodeId) -> u64 {
        1 << (node.number() % 64)
    }

    /// The index in `rest`; `None` for one of the first nodes.
    fn place(node: NodeId) -> Option<usize> {
        (node.index() / 64).checked_sub(1)
    }

    fn word_mut(&mut self, node: NodeId) -> &mut u64 {
        let Some(index) = Self::place(node) else { return &mut self.first };
        if self.rest.len() <= index {
            self.rest.resize(index + 1, 0);
        }
        &mut self.rest[index]
    }

    pub(super) fn insert(&mut self, node: NodeId) {
        *self.word_mut(node) |= Self::bit(node);
    }

    pub(super) fn remove(&mut self, node: NodeId) {
        *self.word_mut(node) &= !Self::bit(node);
    }

    pub(super) fn insert_all(&mut self, other: &Self) {
        self.first |= other.first;
        self.rest.resize(self.rest.len().max(other.rest.len()), 0);
        self.rest.iter_mut().zip(&other.rest).for_each(|(own, word)| *own |= word);
    }

    pub(super) fn remove_all(&mut self, other: &Self) {
        self.first &= !other.first;
        self.rest.iter_mut().zip(&other.rest).for_each(|(own, word)| *own &= !word);
    }

    pub(super) fn contains(&self, node: NodeId) -> bool {
        let word = Self::place(node).map_or(Some(&self.first), |index| self.rest.get(index));
        word.is_some_and(|word| word & Self::bit(node) != 0)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.first == 0 && self.rest.iter().all(|word| *word == 0)
    }
}

impl FromIterator<NodeId> for NodeSet {
    fn from_iter<I: IntoIterator<Item = NodeId>>(nodes: I) -> Self {
        let mut set = Self::default();
        nodes.into_iter().for_each(|node| set.insert(node));
        set
    }
}
