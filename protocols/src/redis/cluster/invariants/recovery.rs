//! The time that a cluster needs after its faults, and the conditions for progress.

use sim_engine::{DiskSpec, Duration, Link, NodeId, Recovery};

use super::strangers::joins;
use crate::kit::{connection_fault, node_fault, too_slow};
use crate::redis::invariants::{CRON, SNAPSHOT_MIN, server_fault};
use crate::redis::own_config::Extremes;
use crate::redis::roles::servers;
use crate::redis::{RedisConfig, RedisNode};

/// The times of a cluster without faults.
#[derive(Clone, Copy, Debug)]
pub(super) struct Times {
    /// The longest times of all nodes.
    config: RedisConfig,
    /// The shortest node timeout.
    pub(super) timeout: Duration,
    round_trip: Duration,
    sync: Duration,
}

impl Times {
    fn new(extremes: &Extremes, link: &Link, disk: DiskSpec) -> Self {
        Self {
            config: extremes.longest,
            timeout: extremes.shortest.cluster.node_timeout,
            round_trip: link.delay.longest().times(2),
            sync: disk.sync.longest(),
        }
    }

    pub(super) fn of(recovery: &Recovery<'_, RedisNode>) -> Self {
        Self::new(&Extremes::after(recovery), recovery.usual_link(), recovery.usual_disk())
    }

    /// A node reconnects if a pong takes longer (`clusterCron`). In a slower network nodes fail
    /// without a fault, and failovers do not end.
    const fn round_trip_limit(self) -> Duration {
        Duration::nanos(self.timeout.as_nanos() / 2)
    }

    /// Until each node has replaced its silent links and heard from all others.
    pub(super) fn gossip(self) -> Duration {
        self.config.cluster.node_timeout.times(2) + Duration::secs(1)
    }

    /// Until gossip has named each node to all others. Its entries are drawn, so it takes longer
    /// than a round of pings.
    pub(super) fn spreading(self) -> Duration {
        self.gossip().times(2)
    }

    /// Until FAIL is cleared, and a master that was in a minority serves again.
    pub(super) fn readmission(self) -> Duration {
        self.gossip().times(2) + self.config.cluster.rejoin_delay()
    }

    /// The longest wait for a pong of a voter: it saves the new epoch, and then its vote.
    pub(super) fn silence_in_election(self) -> Duration {
        self.round_trip + self.sync.times(2)
    }

    /// The longest time between two messages of a replication stream.
    pub(super) fn stream_gap(self) -> Duration {
        self.config.repl_ping_replica_period + CRON + self.round_trip + self.sync.times(2)
    }

    /// From a change of the master until its stream arrives: a refused attempt, four round trips,
    /// and a snapshot, which both sides sync, after one for another purpose.
    pub(super) fn synchronization(self, snapshot: Duration) -> Duration {
        let snapshot = self.config.repl_diskless_sync_delay + CRON + snapshot.max(SNAPSHOT_MIN);
        CRON + self.round_trip.times(4) + snapshot + self.sync.times(4) + self.stream_gap()
    }

    /// Until a replica has dropped a silent link and synchronized, and until FAIL is cleared and a
    /// master that was in a minority serves again.
    pub(super) fn rejoin(self, snapshot: Duration) -> Duration {
        let replica = self.config.repl_timeout + CRON.times(2) + self.synchronization(snapshot);
        self.readmission().max(self.gossip() + replica)
    }
}

/// See [`Protocol::recovery_time`](sim_engine::Protocol::recovery_time).
pub(in crate::redis::cluster) fn recovery_time(
    extremes: &Extremes,
    link: &Link,
    disk: DiskSpec,
) -> Result<Duration, &'static str> {
    let times = Times::new(extremes, link, disk);
    if times.round_trip > times.round_trip_limit() {
        return Err("a round trip can take more than half of the node timeout");
    }
    // Each new dial replaces the last one, so no client would ever connect.
    let config = &extremes.shortest;
    if times.round_trip > config.connect_timeout(config.client_retry, times.round_trip) {
        return Err("a connection can take longer than a client waits for it");
    }
    // After a timeout, a client connects to any node, and then to the owner.
    if times.round_trip.times(4) > extremes.shortest.client_give_up {
        return Err("an operation can take longer than a client waits for it");
    }
    let mut need = times.rejoin(SNAPSHOT_MIN);
    // Writes then succeed only after the replicas have rejoined, and clients need time to try.
    if extremes.longest.min_replicas_to_write > 0 {
        need = need + Duration::nanos(need.as_nanos() / 3);
    }
    extremes.flapping().map_or(Ok(need), Err)
}

/// Returns why gossip need not reach all nodes that know each other.
pub(super) fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let counts = |id: &NodeId| recovery.is_up(*id) || recovery.window.core.contains(id);
    let nodes: Vec<NodeId> = servers(recovery.node_list()).filter(counts).collect();
    too_slow("gossip", Times::of(recovery).gossip(), recovery.window.length())
        .or_else(|| node_fault(recovery, &nodes))
        .or_else(|| connection_fault(recovery, &nodes))
        .or_else(|| server_fault(recovery))
        .or_else(|| lost_addresses(recovery))
}

/// Returns why nodes with new addresses need not find each other. Each finds all that have kept
/// theirs, and the gossip of one of those is enough.
///
/// With several new addresses, liveness is therefore suspended if no original member runs at its
/// old address, or if one of the moved nodes was not an original member.
fn lost_addresses(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let node_list = recovery.node_list();
    let has_moved = |id: &NodeId| node_list.address(*id) > 0;
    // The first moved node needs no gossip.
    servers(node_list).filter(has_moved).nth(1)?;
    let is_fixed = |id: NodeId| !has_moved(&id) && recovery.is_up(id) && !joins(id, recovery);
    let is_unknown = |id: NodeId| has_moved(&id) && joins(id, recovery);
    if !servers(node_list).any(is_fixed) || servers(node_list).any(is_unknown) {
        return Some("several nodes have new addresses".to_owned());
    }
    let times = Times::of(recovery);
    too_slow("gossip", times.spreading() + times.gossip(), recovery.window.length())
}

/// Returns why the roles need not become stable.
pub(super) fn instability(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let times = Times::of(recovery);
    suspension(recovery)
        .or_else(|| too_slow("a round trip", times.round_trip, times.round_trip_limit()))
}
