//! Each client reaches its servers again, also if other clients keep the lock busy.

use sim_engine::{
    Duration, EventId, Instant, Invariant, InvariantInfo, Moment, NodeId, Phase, Reads, VecMap,
    Violation,
};

use super::timing::{Leaders, NO_LEADER, expiry_time, suspension};
use super::{Delivery, Look, Recovery};
use crate::kit::{RecoveryWatch, liveness, remaining, too_slow};
use crate::locks::LockNode;
use crate::locks::config::{Design, LockConfig};
use crate::locks::facts::Fact;
use crate::locks::message::Message;
use crate::locks::roles::{LockRole, of_kind};

pub(super) const INFO: InvariantInfo = liveness(
    "clients-reconnect",
    "clients reach their servers again",
    "after faults end, each client that keeps requesting the lock gets replies; with Redlock, from \
     each master",
);

#[derive(Debug, Default)]
pub(super) struct ClientsReconnect {
    watch: RecoveryWatch,
    /// The end of the recovery.
    until: Instant,
    clients: VecMap<NodeId, Requests>,
    /// The time at which each client last heard from each server.
    replies: VecMap<(NodeId, NodeId), Instant>,
    leaders: Leaders,
    /// Whether the servers were electing a leader at the last step of the recovery.
    is_changing: bool,
    /// When they last finished that in a recovery.
    led_since: Instant,
    exercised: u64,
}

/// The requests of one incarnation of a client during the recovery.
#[derive(Clone, Copy, Debug)]
struct Requests {
    first: Instant,
    /// A request late enough to replace a silent link, and early enough for its reply.
    repeated: Option<EventId>,
}

impl ClientsReconnect {
    fn check(&self, client: NodeId, event: EventId, recovery: &Recovery<'_>) -> Option<Violation> {
        let nodes = recovery.node_list();
        let has_replied = |server: NodeId| {
            self.replies.get(&(client, server)).is_some_and(|at| *at >= recovery.window.since)
        };
        let name = nodes.name(client);
        let why = if recovery.config().design == Design::Redlock {
            let masters = remaining(recovery, of_kind(nodes, "redis"));
            let silent = masters.into_iter().find(|server| !has_replied(*server))?;
            format!("{name} gets no reply from {} after the faults", nodes.name(silent))
        } else if nodes.ids().any(has_replied) {
            return None;
        } else {
            format!("{name} gets no reply from any server after the faults")
        };
        Some(Violation::new(why, [event, recovery.event]))
    }
}

/// The time until the next attempt has begun, and has been answered or has timed out.
fn attempt_time(config: &LockConfig) -> Duration {
    config.retry.times(2) + config.timeout
}

/// Progress needs a common leader, and the time to reach it after its election.
fn obstacle(recovery: &Recovery<'_>, leaders: &Leaders, led_since: Instant) -> Option<String> {
    let config = recovery.config();
    let memories = recovery.node_list().ids().map(|id| (id, recovery.memory(id)));
    let is_leaderless =
        recovery.phase == Phase::Ends && leaders.is_changing(config.design, memories);
    let since = recovery.window.since;
    let need = led_since.max(since).since(since) + expiry_time(config);
    suspension(recovery)
        .or_else(|| too_slow("a connection", need, recovery.window.length()))
        .or_else(|| is_leaderless.then(|| NO_LEADER.to_owned()))
}

impl Invariant<LockNode> for ClientsReconnect {
    fn name(&self) -> &'static str {
        INFO.name
    }

    fn reads(&self, _: &LockConfig) -> Reads {
        Reads::FACTS.and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_>) {
        self.leaders.note_delivery(delivery);
        let role = |id| &delivery.node_list().node_spec(id).role;
        if self.watch.is_on()
            && matches!(role(delivery.to), LockRole::Client(_))
            && !matches!(role(delivery.from), LockRole::Sentinel(_))
            && !matches!(delivery.message, Message::WriteReply { .. })
        {
            self.replies.insert((delivery.to, delivery.from), delivery.at);
        }
    }

    fn look(&mut self, look: &Look<'_>) -> Result<(), Violation> {
        let memories = look.node_list().ids().map(|id| (id, look.memory(id)));
        let is_changing =
            self.watch.is_on() && self.leaders.is_changing(look.config().design, memories);
        if std::mem::replace(&mut self.is_changing, is_changing) {
            self.led_since = look.at;
        }

        if look.moment == Moment::Crash {
            self.clients.remove(&look.node);
        }
        let is_request =
            |fact: &Fact| matches!(fact, Fact::LockRequested | Fact::AttemptFailed { .. });
        if self.watch.is_on()
            && let Some((event, _)) = look.facts().find(|(_, fact)| is_request(fact))
        {
            let attempt = attempt_time(look.config());
            let first = Requests { first: look.at, repeated: None };
            let requests = self.clients.entry(look.node).or_insert(first);
            if requests.first + attempt <= look.at && look.at + attempt <= self.until {
                requests.repeated.get_or_insert(event);
            }
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_>) -> Result<(), Violation> {
        if recovery.phase == Phase::Begins {
            self.until = recovery.window.until;
            self.clients.clear();
            // A client of ZooKeeper keeps its session alive even without a job.
            let clients = of_kind(recovery.node_list(), "client").filter(|id| recovery.is_up(*id));
            if recovery.config().design == Design::Zookeeper {
                let requests = Requests { first: recovery.at, repeated: Some(recovery.event) };
                self.clients.extend(clients.map(|client| (client, requests)));
            }
        }
        if !self.watch.judges(recovery, &|it| obstacle(it, &self.leaders, self.led_since)) {
            return Ok(());
        }
        recovery.excuse_losses();

        for (client, requests) in self.clients.iter() {
            let Some(event) = requests.repeated else { continue };
            self.exercised += 1;
            self.check(*client, event, recovery).map_or(Ok(()), Err)?;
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
