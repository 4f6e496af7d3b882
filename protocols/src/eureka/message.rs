//! The messages and the timers.

use sim_engine::{Meaning, NodeId};

use crate::kit::{self, message_bytes};

/// What an instance tells a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Action {
    Register,
    Renew,
    Cancel,
}

/// An action that a server forwards to a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Task {
    pub(super) instance: NodeId,
    pub(super) action: Action,
}

/// A message. An answer has the `id` of its call.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
pub enum Message {
    /// An instance registers.
    #[message(label = "register")]
    Register { id: u64 },
    /// The heartbeat of an instance.
    #[message(label = "renew", routine)]
    Renew { id: u64 },
    /// An instance deregisters.
    #[message(label = "cancel")]
    Cancel { id: u64 },
    /// A server has applied one of these.
    #[message(label = "ok", routine, means = Meaning::Acknowledgment)]
    Done { id: u64 },
    /// The server has no lease of the instance.
    #[message(label = "404")]
    NotFound { id: u64 },
    /// A client or a starting server requests the list.
    #[message(label = "fetch", routine)]
    Fetch { id: u64 },
    /// The cache of the server.
    #[message(label = "list", routine, bytes = message_bytes(32, instances.len(), 64))]
    Applications { id: u64, instances: Vec<NodeId> },
    /// The server has started empty a short time ago.
    #[message(label = "403")]
    Forbidden { id: u64 },
    /// A server forwards what instances have told it.
    #[message(label = "replicate", routine, bytes = message_bytes(32, tasks.len(), 64))]
    Batch { id: u64, tasks: Vec<Task> },
    /// The peer has applied a batch, except for the heartbeats of the `missing` instances.
    #[message(label = if missing.is_empty() { "ok" } else { "404" }, routine = missing.is_empty())]
    BatchReply { id: u64, missing: Vec<NodeId> },
}

impl Message {
    /// The id and the action of a call of an instance.
    pub(super) const fn action(&self) -> Option<(u64, Action)> {
        match *self {
            Self::Register { id } => Some((id, Action::Register)),
            Self::Renew { id } => Some((id, Action::Renew)),
            Self::Cancel { id } => Some((id, Action::Cancel)),
            _ => None,
        }
    }
}

/// A timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
#[timer(of = super::Eureka)]
pub enum Alarm {
    /// A client repeats a lookup.
    Retry,
    /// A client gives up a lookup.
    GiveUp,
    /// A client answers a lookup from its cache.
    #[timer(means = Meaning::Workload)]
    Lookup,
    /// A call has no answer.
    #[timer(attempt = "{node} waits for a reply", by = request_timeout)]
    Request,
    /// An instance sends a heartbeat.
    #[timer(pause = "{node} waits until its next heartbeat", by = renewal_interval)]
    Heartbeat,
    /// A client, or a starting server, fetches the list.
    Fetch,
    /// A server that has started empty begins to answer fetches.
    #[timer(deadline = "{node} refuses fetches after it has started empty", by = wait_when_empty)]
    AllowAccess,
    /// The window in which a server counts heartbeats ends.
    Window,
    /// A server counts the instances that it expects.
    Recount,
    /// A server evicts expired leases.
    #[timer(pause = "{node} waits until its next eviction", by = eviction_interval)]
    Eviction,
    /// A server refreshes its cache.
    #[timer(pause = "{node} waits until it refreshes its cache", by = cache_interval)]
    Cache,
    /// A server sends a batch to the peer with this number, or repeats it.
    Batch(u16),
}
