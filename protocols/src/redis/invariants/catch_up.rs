//! Replicas receive the stream of their masters again after a recovery.

use sim_engine::{DiskSpec, Duration, Link, NodeId, NodeList, Recovery, Violation};

use super::server;
use crate::kit::{RecoveryInvariant, connection_fault, node_fault, to_u64};
use crate::redis::config::{AppendFsync, RedisConfig, transfer_time};
use crate::redis::own_config::Extremes;
use crate::redis::roles::{RedisRole, servers};
use crate::redis::server::Hold;
use crate::redis::state::Refusal;
use crate::redis::{MasterLink, RedisNode, Server};

/// The time for connection attempts, beside the timeouts of both sides. The kernel repeats an
/// attempt five times after 1 s, then after 2 and 4 s.
const ATTEMPTS: Duration = Duration::secs(8);

/// The period of `replicationCron`, and the unit of its timeouts.
pub(in crate::redis) const CRON: Duration = Duration::secs(1);

/// The time for a small snapshot: a master checks every 100 ms whether its file is complete.
pub(in crate::redis) const SNAPSHOT_MIN: Duration = Duration::millis(250);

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

/// After a recovery, the link of each replica to its master is up.
#[derive(Clone, Debug, Default)]
pub struct ReplicasCatchUp;

impl RecoveryInvariant<RedisNode> for ReplicasCatchUp {
    const NAME: &'static str = "replicas-catch-up";

    fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        let extremes = Extremes::after(recovery);
        if let Some(why) = extremes.flapping() {
            return Some(why.to_owned());
        }
        let time = recovery.window.length();
        let levels = recovery.node_list().ids().filter_map(|node| level_of(recovery, node));
        let need = Times::of(recovery).at_level(levels.max().unwrap_or(0));
        if time < need {
            return Some(format!("a replica may need {need}, but the time limit is {time}"));
        }
        let all: Vec<NodeId> = servers(recovery.node_list()).collect();
        node_fault(recovery, &all)
            .or_else(|| server_fault(recovery))
            .or_else(|| connection_fault(recovery, &all))
    }

    fn check(&self, recovery: &Recovery<'_, RedisNode>) -> Result<u64, Violation> {
        let replicas =
            servers(recovery.node_list()).filter(|node| level_of(recovery, *node) > Some(0));
        let Some(Unconnected { replica, master, since }) = unconnected(recovery).next() else {
            return Ok(to_u64(replicas.count()));
        };
        let [replica, master] = [replica, master].map(|node| recovery.node_list().name(node));
        let why =
            format!("{replica} does not receive the stream of {master} {since} after the recovery");
        Err(Violation::new(why, []))
    }
}

/// A replica without the stream of its master.
#[derive(Clone, Copy, Debug)]
pub(super) struct Unconnected {
    pub(super) replica: NodeId,
    pub(super) master: NodeId,
    since: Duration,
}

/// The replicas whose links have been down for as long as a synchronization can take. If the
/// recovery is shorter than that, each link that is down counts.
pub(super) fn unconnected(recovery: &Recovery<'_, RedisNode>) -> impl Iterator<Item = Unconnected> {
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
pub(super) fn synchronization_time(recovery: &Recovery<'_, RedisNode>) -> Duration {
    Times::of(recovery).synchronization
}

/// Returns a state of a server that no end of faults corrects. `commands-take-effect` requires that
/// a command has caused it, and that it ends in time.
///
/// A command or a script that blocks a server at any time during the recovery counts, even if the
/// block began earlier. These states suspend `replicas-catch-up`, `sentinels-agree` and the
/// liveness properties of Redis Cluster.
pub(in crate::redis) fn server_fault(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let node_list = recovery.node_list();
    // A block that has ended before the recovery is like a pause.
    let recovered_for = recovery.at.since(recovery.window.since);
    node_list.iter().find_map(|(id, node_spec)| {
        let server = server(recovery.memory(id))?;
        let config = recovery.config().of_node(&node_spec.role, recovery.memory(id));
        let is_old = |link: &MasterLink| link.address < node_list.address(link.node());
        let delayed_for = server.last_delay().map(|at| recovery.machine(id).monotonic.since(at));
        let is_blocked = server.is_blocked() || server.hold() == Some(Hold::Script);
        let what = if has_proved_disk_error(node_list, id, server, &config) {
            "has not saved since a disk error"
        } else if is_slowed_by_log(&config, recovery) {
            "can wait for its append-only file until it is suspected"
        } else if server.awaits_successor() {
            "waits in FAILOVER without a timeout, and lets no replica connect"
        } else if server.paused_commands().is_some() {
            "is paused by CLIENT PAUSE"
        } else if server.master().is_some_and(is_old) {
            "has an old address of its master"
        } else if is_blocked || delayed_for.is_some_and(|time| time < recovered_for) {
            "was blocked by a command"
        } else {
            return None;
        };
        Some(format!("{} {what}", node_spec.name))
    })
}

/// Returns `true` if a server refuses writes as its settings require after an error of its disk.
pub(super) fn has_proved_disk_error(
    node_list: &NodeList<RedisRole>,
    node: NodeId,
    server: &Server,
    config: &RedisConfig,
) -> bool {
    let is_required = match server.disk_error(config) {
        Some(Refusal::SnapshotFailed) => config.stops_writes(),
        Some(_) => config.appendonly,
        None => false,
    };
    is_required && node_list.had_disk_error(node)
}

/// The time until the replicas of a master receive its stream, and the master has counted them.
pub(super) fn time_to_reach_master(recovery: &Recovery<'_, RedisNode>) -> Duration {
    Times::of(recovery).at_level(1) + CRON
}

/// With `appendfsync always`, a reply waits for a running sync, for that of a snapshot, and for
/// that of the writes before it.
fn is_slowed_by_log(config: &RedisConfig, recovery: &Recovery<'_, RedisNode>) -> bool {
    let shortest = Extremes::after(recovery).shortest;
    let patience = shortest.sentinel.down_after.min(shortest.cluster.node_timeout);
    let round_trip = recovery.usual_link().delay.longest().times(2);
    config.appendonly
        && config.appendfsync == AppendFsync::Always
        && round_trip + recovery.usual_disk().sync.longest().times(3) > patience
}

/// The time for the longest chain that commands can make of these servers, with small snapshots.
pub(in crate::redis) fn time_to_catch_up(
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
pub(in crate::redis) fn snapshot_time(recovery: &Recovery<'_, RedisNode>) -> Duration {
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
pub(super) fn level_of(recovery: &Recovery<'_, RedisNode>, mut node: NodeId) -> Option<u64> {
    // Replicas can follow each other in a circle.
    for level in (0_u64..).take(recovery.node_list().len()) {
        let Some(link) = server(recovery.memory(node))?.master() else { return Some(level) };
        node = link.node();
    }
    None
}
