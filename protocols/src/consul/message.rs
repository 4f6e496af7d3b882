//! The messages and the timers.

use sim_engine::NodeId;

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
    /// A message of Raft.
    #[message(kind = "Raft", kinds = &["Raft"], label = it.to_string(), bytes = it.bytes())]
    #[message(epoch = it.epoch(), routine)]
    Raft(raft::Message),
    /// A probe, or its answer.
    #[message(kind = "Serf", kinds = &["Serf"], label = it.to_string(), routine)]
    Serf(gossip::Message),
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

/// The result of a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
pub enum Return {
    /// The write is committed.
    #[message(label = "ok")]
    Done,
    /// The healthy instances.
    #[message(label = "list", bytes = message_bytes(32, it.len(), 64))]
    Instances(Vec<NodeId>),
    /// The server knows no leader.
    #[message(label = "no leader")]
    NoLeader,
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
}

timers!(Consul, Raft(raft::Alarm));
