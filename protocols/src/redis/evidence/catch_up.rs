//! How long replicas need to catch up after a recovery, and which of them are overdue.

use sim_engine::{DiskSpec, Duration, Link, NodeId, NodeList, Recovery};

use super::server;
use crate::redis::RedisNode;
use crate::redis::config::{RedisConfig, transfer_time};
use crate::redis::own_config::Extremes;
use crate::redis::roles::{RedisRole, servers};

/// The time for connection attempts, beside the timeouts of both sides. The kernel repeats an
/// attempt five times after 1 s, then after 2 and 4 s.
const ATTEMPTS: Duration = Duration::secs(8);

/// The period of `replicationCron`, and the unit of its timeouts.
pub(crate) const CRON: Duration = Duration::secs(1);

/// The time for a small snapshot: a master checks every 100 ms whether its file is complete.
pub(crate) const SNAPSHOT_MIN: Duration = Duration::millis(250);

/// The times that replicas need without faults.
#[derive(Clone, Copy, Debug)]
struct Times {
    /// Until each replica has replaced a silent link.
    reconnection: Duration,
    /// From the time at which a server can serve a replica until that receives the stream.
    synchronization: Duration,
}

impl Times {
    fn new(config: &RedisConfig, link: &Link, disk: DiskSpec, snapshot: Duration) -> Self {
        // A side notices a silent link after `repl_timeout`, in the worst case one after the other.
        let reconnection = config.repl_timeout.times(2) + ATTEMPTS;
        // A refusal, the connection, three requests and the snapshot: five round trips.
        let messages = link.delay.longest().times(10);
        let delay = if config.repl_diskless_sync {
            config.repl_diskless_sync_delay
        } else {
            Duration::ZERO
        };
        // Both sides can sync the snapshot, after a write for another purpose.
        let transfer = snapshot.max(SNAPSHOT_MIN) + disk.sync.longest().times(4);
        // Only the periodic work repeats a refused attempt, and ends the delay.
        let synchronization = CRON + messages + delay + CRON + transfer;
        Self { reconnection, synchronization }
    }

    fn of(recovery: &Recovery<'_, RedisNode>) -> Self {
        let config = Extremes::after(recovery).longest;
        Self::new(&config, recovery.usual_link(), recovery.usual_disk(), snapshot_time(recovery))
    }

    /// A replica without a stream refuses its own replicas (`syncCommand`), so the levels of a
    /// chain synchronize one after the other.
    fn at_level(self, level: u64) -> Duration {
        self.reconnection + self.synchronization.times(level)
    }
}

/// A replica without the stream of its master.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Unconnected {
    pub(crate) replica: NodeId,
    pub(crate) master: NodeId,
    pub(crate) since: Duration,
}

/// The replicas whose links have been down for as long as a synchronization can take. If the
/// recovery is shorter than that, each link that is down counts.
pub(crate) fn unconnected(recovery: &Recovery<'_, RedisNode>) -> impl Iterator<Item = Unconnected> {
    let times = Times::of(recovery);
    let length = recovery.at.since(recovery.window.since);
    servers(recovery.node_list()).filter_map(move |replica| {
        let link = server(recovery.memory(replica))?.master().filter(|link| !link.is_up())?;
        let need = times.at_level(level_of(recovery, replica)?);
        let down_for = recovery.machine(replica).time_of_day.since(link.down_since());
        let found = Unconnected { replica, master: link.node(), since: need.min(length) };
        (length < need || down_for >= need).then_some(found)
    })
}

/// The longest time of one attempt to synchronize.
pub(crate) fn synchronization_time(recovery: &Recovery<'_, RedisNode>) -> Duration {
    Times::of(recovery).synchronization
}

/// The time until the replicas of a master receive its stream, and the master has counted them.
pub(crate) fn time_to_reach_master(recovery: &Recovery<'_, RedisNode>) -> Duration {
    Times::of(recovery).at_level(1) + CRON
}

/// The time for the longest chain that commands can make of these servers, with small snapshots.
pub(crate) fn time_to_catch_up(
    config: &RedisConfig,
    node_list: &NodeList<RedisRole>,
    link: &Link,
    disk: DiskSpec,
) -> Duration {
    let replicas = servers(node_list).skip(1).count();
    let level = u64::try_from(replicas).unwrap_or(u64::MAX);
    Times::new(config, link, disk, SNAPSHOT_MIN).at_level(level)
}

/// The time to save, send and load the largest snapshot twice: a replica can wait for another one.
pub(crate) fn snapshot_time(recovery: &Recovery<'_, RedisNode>) -> Duration {
    let config = Extremes::after(recovery).longest;
    let time = |node: NodeId| {
        let keys = server(recovery.memory(node))?.keyspace();
        let save = config.rdb_key_save_delay.times(keys.len())
            + transfer_time(keys.bytes(), config.rdb_save_rate);
        let load = transfer_time(keys.bytes(), config.rdb_load_rate);
        Some(config.fork + save + load)
    };
    let longest = recovery.node_list().ids().filter_map(time).max();
    longest.unwrap_or(Duration::ZERO).times(2)
}

/// Returns the number of links from a server to its master, if it follows one that runs.
pub(crate) fn level_of(recovery: &Recovery<'_, RedisNode>, mut node: NodeId) -> Option<u64> {
    // Replicas can follow each other in a circle.
    for level in (0_u64..).take(recovery.node_list().len()) {
        let Some(link) = server(recovery.memory(node))?.master() else { return Some(level) };
        node = link.node();
    }
    None
}

/// The time until the last replica in the longest chain of this recovery receives its stream.
pub(crate) fn time_to_reach_all(recovery: &Recovery<'_, RedisNode>) -> Duration {
    let levels = recovery.node_list().ids().filter_map(|node| level_of(recovery, node));
    Times::of(recovery).at_level(levels.max().unwrap_or(0))
}
