//! The messages and the timers.

use sim_engine::{Duration, NodeId};

use crate::embedded::timers;
use crate::kit::{self, message_bytes};
use crate::registry::Consistency;
use crate::{gossip, raft};

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
pub enum Message {
    /// An agent calls a server, or a follower passes that call on to the leader.
    #[message(kind = it.query.kind(), kinds = Query::KINDS, label = it.query.to_string())]
    Call(Rpc),
    /// The answer, which takes the same way back.
    #[message(kind = result.kind(), kinds = Return::KINDS, label = result, bytes = result.bytes())]
    Return { rpc: Rpc, result: Return },
    /// An agent tests a connection on which it waits for an answer.
    #[message(label = "ping", routine)]
    KeepAlive,
    /// The server runs.
    #[message(label = "ack", routine)]
    KeepAliveReply,
    /// A message of Raft.
    #[message(kind = "Raft", kinds = &["Raft"], label = it.to_string(), bytes = it.bytes())]
    #[message(epoch = it.epoch(), routine)]
    Raft(raft::Message),
    /// A probe, or its answer.
    #[message(kind = "Serf", kinds = &["Serf"], label = it.to_string(), routine)]
    Serf(gossip::Message),
    /// A server that leaves asks the leader to remove it from the voters.
    #[message(label = "leave")]
    Leave,
    /// That removal is committed.
    #[message(label = "removed")]
    Removed,
    /// A server that has left runs again.
    #[message(label = "join")]
    Join,
}

/// A call of an agent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Rpc {
    pub(super) origin: NodeId,
    pub(super) id: u64,
    pub(super) query: Query,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Message)]
pub(super) enum Query {
    /// An instance writes its service.
    #[message(label = "register")]
    Register,
    /// An instance removes it.
    #[message(label = "deregister")]
    Deregister,
    /// A client requests the healthy instances.
    #[message(label = format!("{it} lookup"))]
    Lookup(Consistency),
}

impl Query {
    pub(super) const fn is_lookup(self) -> bool {
        matches!(self, Self::Lookup(_))
    }
}

/// The result of a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
pub enum Return {
    /// The write is committed.
    #[message(label = "ok")]
    Done,
    /// The healthy instances, and the time since the server has had contact to a leader.
    #[message(label = "list", bytes = message_bytes(32, listed.len(), 64))]
    Instances { listed: Vec<NodeId>, age: Duration },
    /// The server knows no leader.
    #[message(label = "no leader")]
    NoLeader,
    /// The leader has stepped down during the call. A write may still be committed.
    #[message(label = "leadership lost")]
    LeadershipLost,
    /// The connection to a server has failed.
    #[message(label = "rpc error")]
    RpcFailed,
}

/// The timers of an agent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
#[timer(of = super::Consul)]
pub enum Alarm {
    /// A client repeats a lookup that its agent has not ended.
    Retry,
    /// A client gives up.
    GiveUp,
    /// An agent tries the next server.
    #[timer(attempt = "{node} waits before it tries the next server", by = retry_interval)]
    Call,
    /// The agent of an instance writes its service.
    #[timer(pause = "{node} waits until it writes its service again")]
    Sync,
    /// The leader checks its contact to a majority.
    #[timer(pause = "{node} waits until it checks its contact to a majority")]
    #[timer(by = election_timeout)]
    Lease,
    /// An agent probes the next member.
    Probe,
    /// A probe has no answer.
    Ping,
    /// The member with this number has not refuted a suspicion.
    Suspicion(u16),
    /// A follower checks its contact to the leader, or a candidate campaigns again.
    Election,
    /// A server has held a call for too long.
    #[timer(attempt = "{node} waits for a leader", by = hold_timeout)]
    Hold,
    /// A server that holds calls notices its new leader.
    #[timer(pause = "{node} waits until it checks for a leader again", by = retry_interval)]
    Forward,
    /// An agent tests its connection to the server with this number.
    #[timer(attempt = "{node} waits for a reply", by = keep_alive_interval)]
    KeepAlive(u16),
    /// That server has answered neither a keep-alive nor a new connection.
    #[timer(attempt = "{node} waits for a reply", by = connection_timeout)]
    Silence(u16),
}

timers!(Consul, Raft(raft::Alarm));
