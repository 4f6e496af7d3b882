//! Gives the registry more time if a long outage has slowed down ZooKeeper's election.
//!
//! A server repeats its vote at doubling intervals of up to a minute, and every vote that it
//! receives starts its interval again (`FastLeaderElection.lookForLeader`). It doesn't answer a
//! worse vote of the same round. So after a long outage, two connected servers can take minutes to
//! elect a leader, although the usual time for a recovery only allows for a short outage.

use sim_engine::{Duration, Excuse, Instant, Look, Node, NodeId, Reads, Recovery, Violation};

use super::zookeeper_time;
use crate::kit::{Precondition, too_slow};
use crate::registry::{Delay, Registry};
use crate::zab::ZabNode;
use crate::zookeeper_registry::RegistryNode;
use crate::zookeeper_registry::server::Process;

/// The usual time for a recovery covers intervals between votes of up to this length.
const USUAL_INTERVAL: Duration = Duration::secs(5);

#[derive(Clone, Debug, Default)]
pub(crate) struct SlowElection {
    /// When a server was last seen in an election with a longer interval.
    slow_at: Instant,
    /// The server that has last begun to lead, while it does.
    leader: Option<NodeId>,
    /// When that server began to lead.
    elected_at: Instant,
}

impl Delay<RegistryNode> for SlowElection {
    fn length(&self, recovery: &Recovery<'_, RegistryNode>) -> Duration {
        let since = recovery.window.since;
        let is_slow_now = recovery.window.core.iter().any(|id| votes_slowly(recovery.memory(*id)));
        if !is_slow_now && self.slow_at <= since {
            return Duration::ZERO;
        }

        let (config, nodes) = (recovery.config(), recovery.node_list());
        let usual = zookeeper_time(config, nodes, recovery.usual_link(), recovery.usual_disk());
        let elected_at = if has_leader(recovery) { self.elected_at } else { recovery.at };
        usual.map_or(Duration::ZERO, |usual| elected_at.since(since + usual))
    }
}

impl Precondition<RegistryNode> for SlowElection {
    const READS: Reads = Reads::FACTS.and(Reads::INCARNATIONS);

    fn look(&mut self, look: &Look<'_, RegistryNode>) {
        let node = look.memory(look.node);
        if votes_slowly(node) {
            self.slow_at = look.at;
        }

        let has_led = self.leader == Some(look.node);
        if leads(node) && !has_led {
            (self.leader, self.elected_at) = (Some(look.node), look.at);
        } else if !leads(node) && has_led {
            self.leader = None;
        }
    }

    fn excuse(&self, _: &Violation, recovery: &Recovery<'_, RegistryNode>) -> Option<Excuse> {
        let delay = self.length(recovery);
        if delay == Duration::ZERO {
            return None;
        }

        // The votes of one server can restart the interval of another any number of times.
        if !has_leader(recovery) {
            let why = "after a long outage, ZooKeeper's servers repeat their votes only rarely";
            return Some(Excuse::NoBound(why.to_owned()));
        }

        let (config, nodes) = (recovery.config(), recovery.node_list());
        let usual = Process::bounds(config, nodes, recovery.usual_link(), recovery.usual_disk());
        too_slow("the next vote", usual.ok()?.wait + delay, recovery.window.length())
            .map(Excuse::Time)
    }
}

fn has_leader(recovery: &Recovery<'_, RegistryNode>) -> bool {
    recovery.window.core.iter().any(|id| leads(recovery.memory(*id)))
}

fn leads(node: Option<&RegistryNode>) -> bool {
    zookeeper(node).is_some_and(|server| server.standing().leads)
}

/// Returns `true` for a server that is in an election, and waits unusually long between its votes.
fn votes_slowly(node: Option<&RegistryNode>) -> bool {
    let interval = zookeeper(node).and_then(|node| node.server()?.patience());
    interval.is_some_and(|interval| interval > USUAL_INTERVAL)
}

fn zookeeper(node: Option<&RegistryNode>) -> Option<&ZabNode> {
    node?.server()?.zookeeper()
}
