//! At rest, all Sentinels and servers agree on the master.

use sim_engine::{Duration, Invariant, Look, NodeId, Reads, Recovery, Violation};

use super::overlap::Promotions;
use super::sentinel;
use crate::kit::{RecoveryWatch, connection_fault, node_fault};
use crate::redis::MasterLink;
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::events::FAILOVERS;
use crate::redis::invariants::server;
use crate::redis::roles::{sentinels, servers};
use crate::redis::sentinel::Sentinel;

/// TILT, the correction of a second master, and connection attempts.
const DELAYS: Duration = Duration::secs(30 + 28 + 8);
/// The number of elections until one succeeds, and of failovers until the last one.
const ATTEMPTS: u64 = 3;

/// After a recovery all Sentinels name the same master, and all servers follow it.
#[derive(Clone, Debug, Default)]
pub struct SentinelsAgree {
    watch: RecoveryWatch,
    promotions: Promotions,
    exercised: u64,
}

impl Invariant<RedisNode> for SentinelsAgree {
    fn name(&self) -> &'static str {
        "sentinels-agree"
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::facts(FAILOVERS)
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        look.facts().for_each(|(_, fact)| self.promotions.record(fact, look));
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, RedisNode>) -> Result<(), Violation> {
        let all = sentinels(recovery.node_list()).filter_map(|it| sentinel(recovery.memory(it)));
        let overlap = || self.promotions.overlap(all);
        if !self.watch.is_due_unless(recovery, |it| suspension(it).or_else(overlap)) {
            return Ok(());
        }
        let name = |node| recovery.node_list().name(node);
        let view = |node| Some((node, sentinel(recovery.memory(node))?.current_master()));
        let mut views = sentinels(recovery.node_list()).filter_map(view);
        let Some((first, master)) = views.next() else { return Ok(()) };
        self.exercised += 1;
        if let Some((other, another)) = views.find(|(_, other)| *other != master) {
            let epoch = |node| sentinel(recovery.memory(node)).map_or(0, Sentinel::config_epoch);
            let epochs = format!("{} and {}", epoch(first), epoch(other));
            let [first, other, master, another] = [first, other, master, another].map(name);
            let why = format!(
                "{first} names {master} as the master, and {other} names {another}: the \
                 configuration epochs are {epochs}, and only a greater one wins"
            );
            return Err(Violation::new(why, []));
        }
        for node in servers(recovery.node_list()) {
            let follows = server(recovery.memory(node)).map(|it| it.master().map(MasterLink::node));
            let expected = (node != master).then_some(master);
            if follows.is_some_and(|follows| follows != expected) {
                let why = match follows.flatten() {
                    Some(other) => format!("{} follows {}", name(node), name(other)),
                    None => format!("{} is a second master", name(node)),
                };
                return Err(Violation::new(format!("{why}; the master is {}", name(master)), []));
            }
        }
        Ok(())
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// An attempt can take 2 x failover-timeout until it begins, and once more until it ends.
fn time_needed(config: &RedisConfig) -> Duration {
    let sentinel = &config.sentinel;
    DELAYS + (sentinel.down_after + sentinel.failover_timeout.times(3)).times(ATTEMPTS)
}

/// Why the nodes may not agree, if so.
fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let time = recovery.window.until.since(recovery.window.since);
    let need = time_needed(recovery.config());
    if time < need {
        return Some(format!("an agreement may need {need}, but the time limit is {time}"));
    }
    // A connection, a ping, and a change of the configuration on each side.
    let reply = recovery.usual_link().delay.longest().times(4)
        + recovery.usual_disk().sync.longest().times(2);
    let down_after = recovery.config().sentinel.down_after;
    if reply >= down_after {
        return Some(format!("a reply may need {reply}, but down-after is {down_after}"));
    }
    let node_list = recovery.node_list();
    let all: Vec<NodeId> = servers(node_list).chain(sentinels(node_list)).collect();
    node_fault(recovery, &all).or_else(|| connection_fault(recovery, &all))
}
