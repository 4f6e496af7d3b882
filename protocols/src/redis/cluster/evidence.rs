//! What the invariants and the known limits observe in place of the tables of a node.
//!
//! An effect can wait for the disk, so a decision can become visible long after its step. Its
//! `cause` names that step, and effects leave a node in the order of their steps.

use sim_engine::{Duration, Effect, EventId, Key, Look, NodeId, Recovery, Released, VecMap};

use crate::redis::admin::Admin;
use crate::redis::cluster::facts::ClusterFact;
pub(super) use crate::redis::cluster::node::header_of as header;
use crate::redis::cluster::node::{Member, TICK};
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::state::cluster::{ClusterCommand, CommandLine, Edit, NodesConf, Packet};
use crate::redis::state::{Change, Command};
use crate::redis::{Instance, RedisNode};

/// A node notices a timeout in its next periodic work, which can be slightly late.
pub(crate) const DETECTION: Duration = TICK.times(2);

/// One step of a node, as an invariant sees it.
pub(crate) type Step<'a> = Look<'a, RedisNode>;

/// Returns the cluster member at a node; `None` for other nodes, and while it is down.
pub(crate) fn member(node: Option<&RedisNode>) -> Option<&Member> {
    if let Instance::Member(member) = node?.server()? { Some(member) } else { None }
}

/// The nodes that run.
pub(crate) fn views<'a>(recovery: &Recovery<'a, RedisNode>) -> VecMap<NodeId, &'a Member> {
    recovery.node_list().ids().filter_map(|id| Some((id, member(recovery.memory(id))?))).collect()
}

/// Returns the table of a node: from its memory while it is up, and from its disk otherwise.
pub(crate) fn table<'a>(node: NodeId, recovery: &Recovery<'a, RedisNode>) -> Option<&'a NodesConf> {
    let conf = member(recovery.memory(node)).map_or(&recovery.durable(node).nodes, Member::conf);
    conf.exists().then_some(conf)
}

/// The subcommand of `CLUSTER` that an administrator sends.
pub(crate) fn subcommand(admin: &Admin) -> Option<&ClusterCommand> {
    match admin {
        Admin::Run(Command::Cluster(command))
        | Admin::Cli(CommandLine { command: Command::Cluster(command), .. })
        | Admin::RunLine(CommandLine { command: Command::Cluster(command), .. })
        | Admin::Slow { command: CommandLine { command: Command::Cluster(command), .. }, .. } => {
            Some(&**command)
        }
        _ => None,
    }
}

/// Returns the keys that the node of this step has in memory.
pub(crate) fn keys_in_memory<'a>(look: &Step<'a>) -> impl Iterator<Item = Key> + use<'a> {
    let node = member(look.memory(look.node));
    node.into_iter().flat_map(|node| node.server.keyspace().iter()).map(|(key, _)| key)
}

/// The versions of `nodes.conf` that have reached the disk in this step, oldest first.
pub(crate) fn files<'a>(look: &Step<'a>) -> impl Iterator<Item = &'a NodesConf> + use<'a> {
    look.synced.iter().filter_map(|change| match change {
        Change::Nodes(Edit::Create(file)) => Some(&**file),
        _ => None,
    })
}

/// The content of a ping or a pong.
pub(crate) fn packet(message: &Message) -> Option<&Packet> {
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
pub(crate) enum Output<'a> {
    Sent(NodeId, &'a Message),
    Fact(&'a ClusterFact),
    Other,
}

impl<'a> Output<'a> {
    pub(crate) const fn of(released: &'a Released<RedisNode>) -> Self {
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
pub(crate) struct Vote {
    pub(crate) event: EventId,
    /// The delivery of the request.
    pub(crate) cause: EventId,
    pub(crate) epoch: u32,
}

/// The votes of this step. One vote appears as a fact and, if a link is up, as a message.
pub(crate) fn votes<'a>(look: &Step<'a>) -> impl Iterator<Item = Vote> + use<'a> {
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
pub(crate) struct NodeSet {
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

    pub(crate) fn insert(&mut self, node: NodeId) {
        *self.word_mut(node) |= Self::bit(node);
    }

    pub(crate) fn remove(&mut self, node: NodeId) {
        *self.word_mut(node) &= !Self::bit(node);
    }

    pub(crate) fn insert_all(&mut self, other: &Self) {
        self.first |= other.first;
        self.rest.resize(self.rest.len().max(other.rest.len()), 0);
        self.rest.iter_mut().zip(&other.rest).for_each(|(own, word)| *own |= word);
    }

    pub(crate) fn remove_all(&mut self, other: &Self) {
        self.first &= !other.first;
        self.rest.iter_mut().zip(&other.rest).for_each(|(own, word)| *own &= !word);
    }

    pub(crate) fn contains(&self, node: NodeId) -> bool {
        let word = Self::place(node).map_or(Some(&self.first), |index| self.rest.get(index));
        word.is_some_and(|word| word & Self::bit(node) != 0)
    }

    pub(crate) fn is_empty(&self) -> bool {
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
