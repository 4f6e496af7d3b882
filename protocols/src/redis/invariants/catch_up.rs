//! Replicas receive the stream of their masters again after a recovery.

use sim_engine::{Duration, NodeId, Recovery, Violation};

use super::server;
use crate::kit::{RecoveryInvariant, connection_fault, node_fault};
use crate::redis::config::{AppendFsync, RedisConfig};
use crate::redis::own_config::Extremes;
use crate::redis::roles::servers;
use crate::redis::{MasterLink, RedisNode};

/// The time for connection attempts, beside the timeouts of both sides. The kernel repeats an
/// attempt five times after 1 s, then after 2 and 4 s.
const ATTEMPTS: Duration = Duration::secs(8);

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
        let need = time_to_catch_up(&extremes.longest);
        if time < need {
            return Some(format!("a replica may need {need}, but the time limit is {time}"));
        }
        let all: Vec<NodeId> = servers(recovery.node_list()).collect();
        node_fault(recovery, &all)
            .or_else(|| server_fault(recovery))
            .or_else(|| connection_fault(recovery, &all))
    }

    fn check(&self, recovery: &Recovery<'_, RedisNode>) -> Result<u64, Violation> {
        let mut exercised = 0;
        let need = time_to_catch_up(&Extremes::after(recovery).longest);
        for node in recovery.node_list().ids() {
            let Some(link) = server(recovery.memory(node)).and_then(|server| server.master())
            else {
                continue;
            };
            if !has_master(recovery, link.node()) {
                continue;
            }
            exercised += 1;
            let down_for = recovery.machine(node).time_of_day.since(link.down_since());
            let down_for = down_for.min(recovery.at.since(recovery.window.since));
            if !link.is_up() && down_for >= need {
                let name = |node| recovery.node_list().name(node);
                let why = format!(
                    "{} does not receive the stream of {} {need} after the recovery",
                    name(node),
                    name(link.node())
                );
                return Err(Violation::new(why, []));
            }
        }
        Ok(exercised)
    }
}

/// Returns a state of a server that no end of faults corrects.
pub(in crate::redis) fn server_fault(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let node_list = recovery.node_list();
    node_list.iter().find_map(|(id, node_spec)| {
        let server = server(recovery.memory(id))?;
        let config = recovery.config().of_node(&node_spec.role, recovery.memory(id));
        let is_old = |link: &MasterLink| link.address != node_list.address(link.node());
        let delayed_for = server.last_delay().map(|at| recovery.machine(id).monotonic.since(at));
        let what = if server.disk_error(&config).is_some() {
            "has not saved since a disk error"
        } else if is_slowed_by_log(&config, recovery) {
            "can wait for its append-only file until it is suspected"
        } else if server.awaits_successor() {
            "waits in FAILOVER without a timeout, and lets no replica connect"
        } else if server.paused_commands().is_some() {
            "is paused by CLIENT PAUSE"
        } else if server.master().is_some_and(is_old) {
            "has an old address of its master"
        } else if delayed_for.is_some_and(|time| time < recovery.window.length()) {
            "was blocked by a command"
        } else {
            return None;
        };
        Some(format!("{} {what}", node_spec.name))
    })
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

/// A side notices a silent link after `repl_timeout`, in the worst case one after the other.
pub(in crate::redis) fn time_to_catch_up(config: &RedisConfig) -> Duration {
    config.repl_timeout.times(2) + ATTEMPTS
}

/// Returns `true` if a server is a master, or follows one over other replicas.
fn has_master(recovery: &Recovery<'_, RedisNode>, mut node: NodeId) -> bool {
    // Replicas can follow each other in a circle.
    for _ in 0..recovery.node_list().len() {
        match server(recovery.memory(node)).map(|server| server.master()) {
            None => return false,
            Some(None) => return true,
            Some(Some(master)) => node = master.node(),
        }
    }
    false
}
