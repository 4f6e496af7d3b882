//! The connections of an etcd server to its peers, as far as messages show them.

use sim_engine::{Duration, Instant, NodeId, VecMap};

use super::Cx;

/// The number of heartbeats without a reply after which a connection counts as lost.
const MISSED_HEARTBEATS: u64 = 3;

/// The connections of a server to its peers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Connections {
    started_at: Instant,
    /// Only a leader gets messages from all peers, so silence before this time means nothing.
    pub(super) led_since: Instant,
    peers: VecMap<NodeId, Connection>,
    /// Whether the server has restarted and has had no heartbeat since. The leader has noticed the
    /// lost connection, and sends no entries before the reply to one.
    pub(super) awaits_heartbeat: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Connection {
    since: Instant,
    last_message: Instant,
}

fn silence_max(cx: &Cx<'_>) -> Duration {
    cx.config().heartbeat_period().times(MISSED_HEARTBEATS)
}

impl Connections {
    pub(super) fn new(cx: &Cx<'_>) -> Self {
        Self {
            started_at: cx.monotonic(),
            led_since: cx.monotonic(),
            peers: VecMap::new(),
            awaits_heartbeat: cx.config().etcd_server && cx.incarnation() > 0,
        }
    }

    /// Notes a message to a leader.
    pub(super) fn note(&mut self, cx: &Cx<'_>, peer: NodeId) {
        let now = cx.monotonic();
        let first = Connection { since: self.started_at, last_message: self.started_at };
        let connection = self.peers.entry(peer).or_insert(first);
        if now.since(connection.last_message.max(self.led_since)) > silence_max(cx) {
            connection.since = now;
        }
        connection.last_message = now;
    }

    pub(super) fn has_heard_from(&self, peer: NodeId) -> bool {
        self.peers.contains_key(&peer)
    }

    /// For how long a peer has been connected; `None` if it is not.
    pub(super) fn age(&self, cx: &Cx<'_>, peer: NodeId) -> Option<Duration> {
        let connection = self.peers.get(&peer)?;
        let now = cx.monotonic();
        (now.since(connection.last_message) <= silence_max(cx)).then(|| now.since(connection.since))
    }
}
