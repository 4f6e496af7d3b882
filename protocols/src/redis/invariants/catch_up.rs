//! Replicas receive the stream of their masters again after a recovery.

use sim_engine::{Duration, NodeId, Recovery, Violation};

use super::server;
use crate::kit::{RecoveryInvariant, connection_fault, node_fault};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::roles::servers;

/// The time for connection attempts, beside the timeouts of both sides. The kernel repeats an
/// attempt five times after 1 s, then after 2 and 4 s.
const ATTEMPTS: Duration = Duration::secs(8);

/// After a recovery, the link of each replica to its master is up.
#[derive(Clone, Debug, Default)]
pub struct ReplicasCatchUp;

impl RecoveryInvariant<RedisNode> for ReplicasCatchUp {
    const NAME: &'static str = "replicas-catch-up";

    fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        let (time, need) = (recovery.window.length(), time_to_catch_up(recovery.config()));
        if time < need {
            return Some(format!("a replica may need {need}, but the time limit is {time}"));
        }
        let all: Vec<NodeId> = servers(recovery.node_list()).collect();
        node_fault(recovery, &all).or_else(|| connection_fault(recovery, &all))
    }

    fn check(&self, recovery: &Recovery<'_, RedisNode>) -> Result<u64, Violation> {
        let mut exercised = 0;
        let need = time_to_catch_up(recovery.config());
        for node in recovery.node_list().ids() {
            let Some(link) = server(recovery.memory(node)).and_then(|server| server.master())
            else {
                continue;
            };
            if !has_master(recovery, link.node()) {
                continue;
            }
            exercised += 1;
            let down_for = recovery.at.since(link.down_since().max(recovery.window.since));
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
