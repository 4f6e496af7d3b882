//! Replicas receive the stream of their masters again after a recovery.

use sim_engine::{NodeId, NodeList, Recovery, Violation};

use super::server;
use crate::kit::{RecoveryInvariant, connection_fault, node_fault, to_u64};
use crate::redis::config::{AppendFsync, RedisConfig};
use crate::redis::evidence::catch_up::{Unconnected, level_of, time_to_reach_all, unconnected};
use crate::redis::own_config::Extremes;
use crate::redis::roles::{RedisRole, servers};
use crate::redis::server::Hold;
use crate::redis::state::Refusal;
use crate::redis::{MasterLink, RedisNode, Server};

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
        let need = time_to_reach_all(recovery);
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
