//! A waiting client gets a lock that no client holds.

use std::collections::BTreeSet;

use sim_engine::{
    Duration, EventId, Instant, Invariant, InvariantInfo, Moment, NodeId, Phase, Reads, Violation,
};

use super::Look;
use crate::kit::{RecoveryWatch, impairment, liveness, round_trip, too_slow};
use crate::locks::LockNode;
use crate::locks::config::{Design, LockConfig};
use crate::locks::facts::Fact;
use crate::locks::roles::{LockRole, of_kind};
use crate::locks::server::Server;
use crate::redis::Instance;
use crate::vec_map::VecMap;

type Recovery<'a> = sim_engine::Recovery<'a, LockNode>;

pub(super) const INFO: InvariantInfo = liveness(
    "lock-liveness",
    "a waiting client gets a free lock",
    "after faults end and abandoned locks expire, clients wait for at most a few attempts while \
     none holds the lock",
);

#[derive(Debug, Default)]
pub(super) struct LockLiveness {
    watch: RecoveryWatch,
    waiting: VecMap<NodeId, EventId>,
    holders: BTreeSet<NodeId>,
    /// Whether a client has ever requested the lock.
    is_used: bool,
    /// Whether the servers were without a common leader at the last fact.
    is_changing: bool,
    /// The time from which no earlier fault explains a wait.
    due: Instant,
    /// The time since which clients wait without a holder.
    stalled: Option<Instant>,
    /// The longest such wait after `due`, its whole length, a waiting client and its request.
    longest: Option<(Duration, Duration, NodeId, EventId)>,
    exercised: u64,
}

/// The time until all locks that faults have left behind are gone.
fn expiry_time(config: &LockConfig) -> Duration {
    match config.design {
        // The session of a crashed client expires, and the others connect again.
        Design::Zookeeper => config.session_timeout().times(2),
        _ => config.longest_ttl().max(config.restart_delay) + config.timeout.times(2),
    }
}

/// The longest tolerated wait without a holder.
fn limit(recovery: &Recovery<'_>) -> Duration {
    let (config, trip) = (recovery.config(), round_trip(recovery));
    let attempt = config.retry + trip.times(3);
    match config.design {
        Design::Zookeeper => trip.times(20),
        // Clients can split the masters among them several times in a row.
        Design::Redlock => attempt.times(12),
        _ => attempt.times(3) + config.timeout,
    }
}

fn suspension(recovery: &Recovery<'_>) -> Option<String> {
    let (config, trip, all) = (recovery.config(), round_trip(recovery), recovery.node_list());
    let is_needed = |id: &NodeId| {
        recovery.is_up(*id) || !matches!(all.node_spec(*id).role, LockRole::Client(_))
    };
    impairment(recovery, &all.ids().filter(is_needed).collect::<Vec<_>>()).or_else(|| {
        if config.design == Design::Zookeeper {
            let third = Duration::nanos(config.session_timeout().as_nanos() / 3);
            return too_slow("a connection", trip.times(4), third);
        }
        let attempts = trip.times(of_kind(all, "client").map(|_| 1).sum());
        let contention = too_slow("an attempt of each client", attempts, config.retry);
        too_slow("a request", trip.times(2), config.timeout)
            .or(too_slow("an attempt", trip.times(4), config.ttl).filter(|_| config.expires()))
            .or(contention.filter(|_| config.design == Design::Redlock))
    })
}

/// Returns `true` during an election or a failover. Their protocols check that these end.
fn is_changing(look: &Look<'_>) -> bool {
    let mut servers = look.node_list().ids().filter_map(|id| Some((id, server(look.memory(id))?)));
    match look.config().design {
        Design::Zookeeper => servers.any(|(_, server)| server.tree().is_none()),
        Design::Replicated => {
            let masters = servers.filter_map(|(id, server)| match server.redis()? {
                Instance::Server(it) => {
                    Some(it.master().map_or(id, crate::redis::MasterLink::node))
                }
                Instance::Sentinel(it) => Some(it.current_master()),
                Instance::Member(_) => None,
            });
            masters.collect::<BTreeSet<_>>().len() > 1
        }
        _ => false,
    }
}

fn server(node: Option<&LockNode>) -> Option<&Server> {
    if let LockNode::Server(server) = node? { Some(server) } else { None }
}

impl LockLiveness {
    fn measure(&mut self, now: Instant) {
        if let Some((since, (client, request))) = self.stalled.zip(self.waiting.iter().next()) {
            let wait = (now.since(since.max(self.due)), now.since(since), *client, *request);
            self.longest = self.longest.max(Some(wait));
        }
    }

    fn begin(&mut self, recovery: &Recovery<'_>) {
        let wait = if self.is_used { expiry_time(recovery.config()) } else { Duration::ZERO };
        // A key from the time of a clock that was ahead expires later.
        let ids = recovery.node_list().ids();
        let expiries = ids.filter_map(|id| server(recovery.memory(id))?.lock()?.1);
        (self.due, self.longest) = (expiries.fold(recovery.at + wait, Instant::max), None);
    }
}

impl Invariant<LockNode> for LockLiveness {
    fn name(&self) -> &'static str {
        INFO.name
    }

    fn reads(&self, _: &LockConfig) -> Reads {
        Reads::FACTS.and(Reads::INCARNATIONS)
    }

    fn look(&mut self, look: &Look<'_>) -> Result<(), Violation> {
        if std::mem::replace(&mut self.is_changing, is_changing(look)) {
            self.due = self.due.max(look.at + expiry_time(look.config()));
        }
        self.measure(look.at);
        if look.moment == Moment::Crash {
            // A client that stays down does not suspend the property, but its lock must expire.
            self.due = self.due.max(look.at + expiry_time(look.config()));
            self.waiting.remove(&look.node);
            self.holders.remove(&look.node);
        }
        for (event, fact) in look.facts() {
            match fact {
                Fact::LockRequested => {
                    self.is_used = true;
                    self.waiting.insert(look.node, event);
                }
                Fact::LockAcquired { .. } => {
                    self.waiting.remove(&look.node);
                    self.holders.insert(look.node);
                }
                Fact::LockReleased | Fact::LockLost { .. } => drop(self.holders.remove(&look.node)),
                _ => {}
            }
        }
        let is_stalled = self.holders.is_empty() && !self.waiting.is_empty();
        self.stalled = is_stalled.then(|| self.stalled.unwrap_or(look.at));
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_>) -> Result<(), Violation> {
        if recovery.phase == Phase::Begins {
            self.begin(recovery);
        }
        let (window, limit) = (recovery.window, limit(recovery));
        let need = (self.due + limit).since(window.since);
        let is_leaderless = self.is_changing && recovery.phase == Phase::Ends;
        let late = too_slow("an acquisition", need, window.until.since(window.since))
            .or(is_leaderless.then(|| "the servers have no common leader".to_owned()));
        if !self.watch.is_due_unless(recovery, |it| suspension(it).or(late)) {
            return Ok(());
        }
        self.measure(recovery.at);
        let Some((overdue, waited, client, request)) = self.longest else { return Ok(()) };
        self.exercised += 1;
        if overdue <= limit {
            return Ok(());
        }
        let (client, ms) = (recovery.node_list().name(client), waited.as_millis());
        let why = format!("{client} waits for {ms} ms although no client holds the lock");
        Err(Violation::new(why, [request]))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
