//! The messages on links.

use std::fmt;
use std::sync::Arc;

use sim_engine::{Key, Meaning, NodeId, Topics};

use super::state::cluster::{Claim, ClusterCommand, HEADER_BYTES, Header, Packet};
use super::state::{Command, Entry, Hello, Item, Position, Query, Rdb, ReplicationId, Reply};
use crate::kit;

/// The longest part of a command that arrives at once.
pub(super) const PART: u32 = 16_384;

/// The hello messages that a Sentinel publishes.
pub(super) const HELLOS: Topics = Topics::one(0);
/// Transactions, such as the one with a Sentinel's `REPLICAOF`.
pub(super) const TRANSACTIONS: Topics = Topics::one(1);
/// The answers of Sentinels about a master, and the votes in a cluster.
pub(super) const VOTES: Topics = Topics::one(2);
/// The replies that can confirm a write.
pub(super) const CONFIRMATIONS: Topics = Topics::one(3);
/// The pings on the cluster bus.
pub(super) const BUS_PINGS: Topics = Topics::one(4);
/// The replies to those.
pub(super) const BUS_PONGS: Topics = Topics::one(5);
/// The requests for [`VOTES`].
pub(super) const VOTE_REQUESTS: Topics = Topics::one(6);
/// The replies to `INFO`.
pub(super) const INFOS: Topics = Topics::one(7);
/// Single commands of the replication stream.
pub(super) const STREAM: Topics = Topics::one(8);
/// What a master and a replica exchange beside the stream and the handshake.
pub(super) const REPLICATION: Topics = Topics::one(9);
/// The hello messages that a server sends to its subscribers.
const RELAYED_HELLOS: Topics = Topics::one(10);
/// The replies to `PUBLISH`.
const RECEIPTS: Topics = Topics::one(11);
const PONGS: Topics = Topics::one(12);
const OTHER_COMMANDS: Topics = Topics::one(13);
const OTHER_REPLIES: Topics = Topics::one(14);

/// All hello messages, published or relayed.
pub(super) const ALL_HELLOS: Topics = HELLOS.and(RELAYED_HELLOS);
/// All commands except `PING`, `INFO`, `PUBLISH` and requests for votes.
pub(super) const COMMANDS: Topics = TRANSACTIONS.and(OTHER_COMMANDS);
/// The replies that such a command can get.
pub(super) const RESULTS: Topics = CONFIRMATIONS.and(OTHER_REPLIES);
/// The replies that `PING` can get.
pub(super) const PING_REPLIES: Topics = PONGS.and(OTHER_REPLIES);
/// The replies to all commands.
pub(super) const ALL_REPLIES: Topics = RESULTS.and(PONGS).and(INFOS).and(RECEIPTS).and(VOTES);

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[message(topics = Topics::OTHER)]
pub enum Message {
    /// A command of a client.
    #[message(label = "{command}", bytes = 64, routine = is_routine(command))]
    #[message(means = suspicion(command), topics = about(command_topics(command)))]
    Command {
        /// The number of the command on its connection.
        number: u64,
        /// The command.
        command: Command,
    },
    /// The reply to a command.
    #[message(label = "{reply}", routine = is_routine_reply(reply))]
    #[message(means = vote(reply), topics = about(reply_topics(reply)))]
    Reply {
        /// The number of the command.
        number: u64,
        /// The reply.
        reply: Reply,
    },
    /// A replica checks that its master replies.
    #[message(label = "PING", bytes = 14)]
    Ping,
    /// The master replies.
    #[message(label = "PONG", bytes = 7)]
    Pong,
    /// A replica announces its port and capabilities.
    #[message(label = "REPLCONF", bytes = 98)]
    ReplConf,
    /// The master accepts them.
    #[message(label = "OK", bytes = 10)]
    Ok,
    /// A replica requests the stream after a position; `None` requests a snapshot.
    #[message(label = Asked(next), bytes = 74, topics = about(REPLICATION))]
    Psync {
        /// The history, and the offset of the next byte.
        next: Option<Position>,
        /// Whether the receiver is to become a master first.
        is_failover: bool,
    },
    /// The stream continues in this history.
    #[message(label = "CONTINUE", bytes = 52)]
    Continue(ReplicationId),
    /// A snapshot of this position follows.
    #[message(label = "FULLRESYNC", bytes = 60)]
    FullResync(Position),
    /// The server cannot synchronize replicas now, for another reason than `Loading`.
    #[message(label = "NOMASTERLINK")]
    TryLater,
    /// A snapshot.
    #[message(label = "RDB", bytes = u32::try_from(it.keyspace.bytes()).unwrap_or(u32::MAX))]
    #[message(topics = about(REPLICATION))]
    Rdb(Rdb),
    /// A part of the next command of the replication stream.
    #[message(label = "{it} bytes", bytes = *it)]
    Part(u32),
    /// The next command of the replication stream, or its last part.
    #[message(label = "{it}", bytes = last_part(it), routine = matches!(it, Entry::Ping))]
    #[message(topics = about(STREAM))]
    Stream(Entry),
    /// Several commands of the replication stream, from the backlog.
    #[message(label = "backlog", bytes = it.iter().map(size).fold(0, u32::saturating_add))]
    Backlog(Vec<Entry>),
    /// A message on the channel `__sentinel__:hello`, for a subscriber.
    #[message(label = "hello", bytes = 190, topics = about(RELAYED_HELLOS), routine)]
    Hello(Arc<Hello>),
    /// The event `+switch-master` of a Sentinel, for a subscriber.
    #[message(label = "+switch-master", bytes = 120)]
    SwitchMaster(NodeId),
    /// An empty line: the snapshot is not ready yet.
    #[message(label = "newline", bytes = 1, topics = about(REPLICATION), routine)]
    Newline,
    /// A replica has executed the stream up to this offset.
    #[message(label = "ACK {it}", bytes = 40, routine)]
    #[message(means = Meaning::Acknowledgment, topics = about(REPLICATION))]
    Ack(u64),
    /// A ping on the cluster bus.
    #[message(
        label = it.label("PING"), bytes = it.bytes(), topics = about(BUS_PINGS),
        routine = it.gossip.failing.is_empty()
    )]
    BusPing(Box<Packet>),
    /// The reply to a ping or a `MEET`.
    #[message(
        label = it.label("PONG"), bytes = it.bytes(), topics = about(BUS_PONGS),
        routine = it.gossip.failing.is_empty()
    )]
    BusPong(Box<Packet>),
    /// A pong without a ping: the state of the sender has changed.
    #[message(
        label = "PONG", bytes = it.bytes(),
        epoch = u64::from(it.header.claim.epoch)
    )]
    Announcement(Box<Packet>),
    /// A ping that adds its sender to the cluster.
    #[message(
        label = "MEET", bytes = it.bytes(),
        epoch = u64::from(it.header.claim.epoch)
    )]
    Meet(Box<Packet>),
    /// A majority of the masters suspects this node.
    #[message(label = "FAIL", bytes = HEADER_BYTES + 40)]
    #[message(means = Meaning::FailureNotice)]
    Fail(NodeId),
    /// A replica requests votes.
    #[message(label = "AUTH_REQUEST", bytes = HEADER_BYTES, epoch = u64::from(it.current_epoch))]
    #[message(topics = about(VOTE_REQUESTS))]
    AuthRequest(Box<Header>),
    /// A vote in this epoch.
    #[message(label = "AUTH_ACK", bytes = HEADER_BYTES, epoch = u64::from(*it))]
    #[message(topics = about(VOTES))]
    AuthAck(u32),
    /// A newer claim than that of the receiver.
    #[message(label = "UPDATE", bytes = HEADER_BYTES + 2096, epoch = u64::from(it.epoch))]
    Update(Claim),
    /// A replica begins a manual failover.
    #[message(label = "MFSTART", bytes = HEADER_BYTES, topics = about(REPLICATION))]
    MfStart,
    /// The server cannot synchronize replicas while it loads its data.
    #[message(label = "LOADING")]
    Loading,
}

impl Message {
    /// The keys that a message of `MIGRATE` carries.
    pub(super) fn restored(&self) -> &[(Key, Item)] {
        if let Self::Command { command: Command::Cluster(command), .. } = self
            && let ClusterCommand::Restore(items, _) = &**command
        {
            return items;
        }
        &[]
    }
}

/// A Sentinel that agrees counts towards the quorum.
fn vote(reply: &Reply) -> Option<Meaning> {
    matches!(reply, Reply::MasterDown { is_down: true, .. }).then_some(Meaning::Vote)
}

/// A Sentinel asks about a master only while it considers that master down.
fn suspicion(command: &Command) -> Option<Meaning> {
    let Command::Sentinel(Query::IsMasterDown { master, .. }) = command else {
        return None;
    };
    Some(Meaning::Suspects { peer: *master })
}

/// The topics are private, so the invariants of other crates read all messages as `OTHER`.
const fn about(topics: Topics) -> Topics {
    topics.and(Topics::OTHER)
}

const fn command_topics(command: &Command) -> Topics {
    match command {
        Command::Publish(_) => HELLOS,
        Command::Transaction(_) => TRANSACTIONS,
        Command::Sentinel(Query::IsMasterDown { .. }) => VOTE_REQUESTS,
        Command::Ping | Command::Info => Topics::OTHER,
        _ => OTHER_COMMANDS,
    }
}

const fn reply_topics(reply: &Reply) -> Topics {
    match reply {
        Reply::MasterDown { .. } => VOTES,
        Reply::Ok | Reply::Number(_) => CONFIRMATIONS,
        Reply::Pong => PONGS,
        Reply::Info(_) => INFOS,
        Reply::Receivers(_) => RECEIPTS,
        _ => OTHER_REPLIES,
    }
}

const fn is_routine(command: &Command) -> bool {
    matches!(command, Command::Ping | Command::Info | Command::Publish(_))
}

const fn is_routine_reply(reply: &Reply) -> bool {
    matches!(reply, Reply::Pong | Reply::Info(_) | Reply::Receivers(_))
}

fn size(entry: &Entry) -> u32 {
    u32::try_from(entry.bytes()).unwrap_or(u32::MAX)
}

/// The size of a command without its earlier parts.
fn last_part(entry: &Entry) -> u32 {
    (size(entry) - 1) % PART + 1
}

/// The label of a `PSYNC`.
struct Asked<'a>(&'a Option<Position>);

impl fmt::Display for Asked<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Some(next) => write!(f, "PSYNC {}", next.offset),
            None => f.write_str("PSYNC ?"),
        }
    }
}
