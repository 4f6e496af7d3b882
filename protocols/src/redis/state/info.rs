//! The reply to `INFO`.

use sim_engine::{Duration, NodeId};

use super::replication_id::{Position, ReplicationId};

/// The state of a server, as `INFO` returns it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Info {
    /// `run_id`: a random number that the server drew when it started.
    pub run_id: u64,
    /// The state of a replica; `None` for a master.
    pub master: Option<MasterInfo>,
    /// `master_replid` and `master_repl_offset`.
    pub position: Position,
    /// `master_replid2` and `second_repl_offset`.
    pub earlier: Option<(ReplicationId, u64)>,
    /// The first offset and the length of the backlog.
    pub backlog: Option<(u64, u64)>,
    /// The connected replicas.
    pub replicas: Vec<ReplicaInfo>,
    /// The number of replicas within `min_replicas_max_lag`.
    pub good_replicas: u32,
    /// `slave_priority`: smaller numbers are preferred; 0 is never promoted.
    pub priority: u32,
}

/// The master of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct MasterInfo {
    /// The master.
    pub node: NodeId,
    /// How long the link has been down; `None` if it is up. The time since the start if it never
    /// was up.
    pub down_for: Option<Duration>,
    /// Whether a full synchronization is in progress.
    pub is_syncing: bool,
    /// Whether the server has had a stream since it started or was a master. If not, Redis reports
    /// -1 in place of `down_for`.
    pub had_stream: bool,
    /// `slave_repl_offset`: 1 without data that a stream can continue.
    pub offset: u64,
}

impl MasterInfo {
    /// `master_link_down_since_seconds`, with 0 in place of -1.
    pub(in crate::redis) fn reported_down_time(&self) -> Option<Duration> {
        let seconds = self.down_for?.as_millis() / 1000;
        Some(Duration::secs(if self.had_stream { seconds } else { 0 }))
    }
}

/// A connected replica, as its master sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ReplicaInfo {
    /// The replica.
    pub node: NodeId,
    /// The state.
    pub state: ReplicaState,
    /// The last acknowledged offset.
    pub offset: u64,
    /// The whole seconds since the last acknowledgement.
    pub lag: u64,
    /// Its [address](sim_engine::NodeList::address).
    pub address: u32,
}

/// The state of a replica at its master.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ReplicaState {
    /// Waits until a snapshot begins.
    WaitBgsave,
    /// Receives a snapshot that was begun at this offset.
    SendBulk(u64),
    /// Has the snapshot of this offset, but has not acknowledged that it is loaded.
    Loading(u64),
    /// Receives the replication stream.
    Online,
}
