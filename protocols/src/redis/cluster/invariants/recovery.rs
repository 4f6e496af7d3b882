//! The time that a cluster needs after its faults, and the conditions for progress.

use sim_engine::{DiskSpec, Duration, Link, NodeId, Recovery};

use super::member;
use crate::kit::{connection_fault, node_fault, too_slow};
use crate::redis::cluster::node::Member;
use crate::redis::config::transfer_time;
use crate::redis::roles::servers;
use crate::redis::{RedisConfig, RedisNode};
use crate::vec_map::VecMap;

/// The period of `replicationCron`, and the unit of its timeouts.
const CRON: Duration = Duration::secs(1);

/// The time for a small snapshot: a master checks every 100 ms whether its file is complete.
const SNAPSHOT_MIN: Duration = Duration::millis(250);

/// The times of a cluster without faults.
#[derive(Clone, Copy, Debug)]
pub(super) struct Times<'a> {
    config: &'a RedisConfig,
    round_trip: Duration,
    sync: Duration,
}

impl<'a> Times<'a> {
    fn new(config: &'a RedisConfig, link: &Link, disk: DiskSpec) -> Self {
        Self { config, round_trip: link.delay.longest().times(2), sync: disk.sync.longest() }
    }

    pub(super) fn of(recovery: &Recovery<'a, RedisNode>) -> Self {
        Self::new(recovery.config(), recovery.usual_link(), recovery.usual_disk())
    }

    /// A node reconnects if a pong takes longer (`clusterCron`). In a slower network nodes fail
    /// without a fault, and failovers do not end.
    const fn round_trip_limit(self) -> Duration {
        Duration::nanos(self.config.cluster.node_timeout.as_nanos() / 2)
    }

    /// Until each node has replaced its silent links and heard from all others.
    pub(super) fn gossip(self) -> Duration {
        self.config.cluster.node_timeout.times(2) + Duration::secs(1)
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
    /// and a snapshot.
    pub(super) fn synchronization(self, snapshot: Duration) -> Duration {
        let snapshot = self.config.repl_diskless_sync_delay + CRON + snapshot.max(SNAPSHOT_MIN);
        CRON + self.round_trip.times(4) + snapshot + self.stream_gap()
    }

    /// Until a replica has dropped a silent link and synchronized, and until FAIL is cleared and a
    /// master that was in a minority serves again.
    pub(super) fn rejoin(self, snapshot: Duration) -> Duration {
        let replica = self.config.repl_timeout + CRON.times(2) + self.synchronization(snapshot);
        let master = self.gossip() + self.config.cluster.rejoin_delay();
        self.gossip() + replica.max(master)
    }
}

/// See [`Protocol::recovery_time`](sim_engine::Protocol::recovery_time).
pub(in crate::redis::cluster) fn recovery_time(
    config: &RedisConfig,
    link: &Link,
    disk: DiskSpec,
) -> Result<Duration, &'static str> {
    let times = Times::new(config, link, disk);
    if times.round_trip > times.round_trip_limit() {
        return Err("a round trip can take more than half of the node timeout");
    }
    Ok(times.rejoin(SNAPSHOT_MIN))
}

/// The nodes that run.
pub(super) fn views<'a>(recovery: &Recovery<'a, RedisNode>) -> VecMap<NodeId, &'a Member> {
    recovery.node_list().ids().filter_map(|id| Some((id, member(recovery.memory(id))?))).collect()
}

/// The time to save, send and load the largest snapshot twice: a replica can wait for another one.
pub(super) fn snapshot_time(recovery: &Recovery<'_, RedisNode>) -> Duration {
    let config = recovery.config();
    let time = |node: &&Member| {
        let keys = node.server.keyspace();
        config.fork
            + config.rdb_key_save_delay.times(keys.len())
            + transfer_time(keys.bytes(), config.rdb_save_rate)
            + transfer_time(keys.bytes(), config.rdb_load_rate)
    };
    views(recovery).values().map(time).max().unwrap_or(Duration::ZERO).times(2)
}

/// Returns why gossip need not reach all nodes.
pub(super) fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let counts = |id: &NodeId| recovery.is_up(*id) || recovery.window.core.contains(id);
    let nodes: Vec<NodeId> = servers(recovery.node_list()).filter(counts).collect();
    too_slow("gossip", Times::of(recovery).gossip(), recovery.window.length())
        .or_else(|| node_fault(recovery, &nodes))
        .or_else(|| connection_fault(recovery, &nodes))
}

/// Returns why the roles need not become stable.
pub(super) fn instability(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let times = Times::of(recovery);
    suspension(recovery)
        .or_else(|| too_slow("a round trip", times.round_trip, times.round_trip_limit()))
}
