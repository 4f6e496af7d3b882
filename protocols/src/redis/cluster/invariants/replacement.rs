//! A replica takes the place of a master that stays down.

use sim_engine::{
    Delivery, Duration, Excuse, Instant, Invariant, InvariantInfo, Moment, NodeId, Reads, Recovery,
    Violation,
};

use super::recovery::{Times, instability};
use super::strangers::Strangers;
use crate::kit::{RecoveryWatch, liveness, too_slow};
use crate::redis::admin::Admin;
use crate::redis::cluster::layout::settings;
use crate::redis::cluster::node::{Member, count};
use crate::redis::invariants::{config_of, slot};
use crate::redis::message::{Message, STREAM};
use crate::redis::state::cluster::SLOTS;
use crate::redis::{RedisConfig, RedisNode};

pub(super) const MASTER_REPLACED: InvariantInfo = liveness(
    "failed-master-replaced",
    "a failed master is replaced",
    "after a recovery, the only replica of a master that stays down takes over, if its data is \
     recent enough and a majority of the masters runs",
);
use crate::redis::cluster::evidence::{Step, views};
use crate::redis::roles::servers;

/// The random delay of an election, and the ticks before and after it.
const ELECTION_DELAY: Duration = Duration::secs(2);

#[derive(Debug, Default)]
pub(super) struct MasterReplaced {
    watch: RecoveryWatch,
    strangers: Strangers,
    /// The last part of a stream that has reached each node since its start, and its sender.
    streams: Vec<Option<(NodeId, Instant)>>,
    /// Why the failed master need not be replaced.
    obstacle: Option<String>,
    exercised: u64,
}

impl MasterReplaced {
    /// Returns why a replica need not win an election. A lack of time is only an excuse.
    fn obstacle(
        &mut self,
        master: NodeId,
        replica: NodeId,
        recovery: &Recovery<'_, RedisNode>,
    ) -> Option<String> {
        let node_list = recovery.node_list();
        let name = node_list.name(replica);
        let config = config_of(replica, recovery);
        let is_excluded = settings(node_list, replica).is_some_and(|it| it.cluster.no_failover);
        if is_excluded || config.cluster.replica_no_failover {
            return Some(format!("{name} must not take over"));
        }
        let stream = slot(&mut self.streams, replica).filter(|(sender, _)| *sender == master);
        let age = stream.map(|(_, at)| recovery.at.since(at));
        let limit = config.cluster.age_limit(config.repl_ping_replica_period);
        if limit.is_some_and(|limit| age.is_none_or(|age| age > limit)) {
            return Some(format!("the data of {name} can be too old"));
        }
        if node_list.ids().any(|id| recovery.machine(id).had_clock_fault(Instant::ZERO)) {
            return Some("a clock has been wrong".to_owned());
        }
        // One attempt can have begun before the recovery, and the next can have an old epoch.
        let attempt = config.cluster.node_timeout.times(2).max(Duration::secs(2)).times(2);
        let need = Times::of(recovery).gossip() + (attempt + ELECTION_DELAY).times(2);
        if let Some(why) = too_slow("a failover", need, recovery.window.length()) {
            recovery.excuse(Excuse::Time(why));
        }
        None
    }

    fn check(&mut self, recovery: &Recovery<'_, RedisNode>) -> Result<(), Violation> {
        let views = views(recovery);
        let owners = |view: &&Member| -> Vec<NodeId> {
            view.conf().map.parts(0..SLOTS).filter_map(|(_, owner)| owner).collect()
        };
        let mut failed: Vec<NodeId> = views.values().flat_map(owners).collect();
        failed.retain(|owner| !recovery.is_up(*owner));
        failed.sort_unstable();
        failed.dedup();
        // A node that has never started has no `nodes.conf`.
        let is_master = |id: &NodeId| {
            let file = &recovery.durable(*id).nodes;
            !recovery.is_up(*id) && file.exists() && file.has_slots(*id)
        };
        if failed.is_empty() {
            self.exercised += u64::from(servers(recovery.node_list()).any(|id| is_master(&id)));
            return Ok(());
        }
        // Several candidates can split the votes any number of times.
        let is_candidate = |view: &Member| view.master().is_some_and(|it| failed.contains(&it));
        let candidates: Vec<_> = views.iter().filter(|(_, view)| is_candidate(view)).collect();
        let (&[master], &[(&replica, view)]) = (&failed[..], &candidates[..]) else {
            self.obstacle = Some("the failed masters do not have exactly one replica".to_owned());
            return Ok(());
        };
        let voters = count(views.iter().filter(|(id, view)| view.conf().has_slots(**id)));
        let is_known = views.values().all(|view| view.conf().has_slots(master));
        self.obstacle = if voters < view.conf().majority().max(2) || !is_known {
            Some("no majority of the masters can vote".to_owned())
        } else {
            self.obstacle(master, replica, recovery)
        };
        if self.obstacle.is_some() {
            return Ok(());
        }
        self.exercised += 1;
        let [master, replica] = [master, replica].map(|id| recovery.node_list().name(id));
        let why = format!("{replica} has not replaced {master}, which is down");
        Err(Violation::new(why, [recovery.event]))
    }
}

impl Invariant<RedisNode> for MasterReplaced {
    fn name(&self) -> &'static str {
        MASTER_REPLACED.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::INCARNATIONS
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RedisConfig) -> Reads {
        Reads::messages(STREAM)
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if let Message::Stream(_) = delivery.message {
            *slot(&mut self.streams, delivery.to) = Some((delivery.from, delivery.at));
        }
    }

    fn commanded(&mut self, at: Instant, node: NodeId, command: &Admin) {
        self.strangers.commanded(at, node, command);
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        self.strangers.look(look);
        if look.moment == Moment::Crash {
            *slot(&mut self.streams, look.node) = None;
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, RedisNode>) -> Result<(), Violation> {
        self.obstacle = None;
        let suspension = |it: &Recovery<'_, RedisNode>| {
            instability(it).or_else(|| self.strangers.suspension(it))
        };
        if self.watch.judges(recovery, &suspension) { self.check(recovery) } else { Ok(()) }
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.obstacle.as_deref().or_else(|| self.watch.suspension_reason())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
