//! At rest, all Sentinels and servers agree on the master.

use sim_engine::{
    Delivery, DiskSpec, Duration, End, EventId, Instant, Invariant, Link, Look, NodeId, NodeList,
    Reads, Recovery, VecMap, Violation,
};

use crate::kit::{RecoveryWatch, connection_fault, node_fault};
use crate::redis::MasterLink;
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::events::FAILOVERS;
use crate::redis::invariants::server_fault;
use crate::redis::invariants::{server, time_to_catch_up};
use crate::redis::message::{ALL_HELLOS, HELLOS, INFOS, Message, TRANSACTIONS};
use crate::redis::own_config::Extremes;
use crate::redis::roles::{RedisRole, sentinels, servers};
use crate::redis::sentinel::evidence::hellos::View;
use crate::redis::sentinel::evidence::replies::hello_in;
use crate::redis::sentinel::known_limits::forgotten::Forgotten;
use crate::redis::sentinel::known_limits::overlap::Failovers;
use crate::redis::sentinel::known_limits::reverted::Reverted;
use crate::redis::state::{Command, Hello};

/// TILT, the correction of a second master, and connection attempts.
const DELAYS: Duration = Duration::secs(30 + 28 + 8);
/// The number of elections until one succeeds, and of failovers until the last one.
const ATTEMPTS: u64 = 3;

/// After a recovery all Sentinels name the same master, and all servers follow it.
///
/// No hello message corrects two masters in one configuration epoch, so they are a violation
/// without a recovery, too: at once if a failover has created the epoch, otherwise at the end.
#[derive(Clone, Debug, Default)]
pub struct SentinelsAgree {
    watch: RecoveryWatch,
    failovers: Failovers,
    forgotten: Forgotten,
    reverted: Reverted,
    /// The last hello message of each Sentinel.
    announced: VecMap<NodeId, (View, EventId)>,
    /// When a known limit has last caused two masters in one epoch, and which one.
    last_limit: Option<(Instant, &'static str)>,
    exercised: u64,
}

impl SentinelsAgree {
    fn disagreement(&self, views: [View; 2], node_list: &NodeList<RedisRole>) -> Violation {
        let epochs = format!("{} and {}", views[0].epoch, views[1].epoch);
        let [first, other] = views.map(|view| node_list.name(view.sentinel));
        let [master, another] = views.map(|view| node_list.name(view.master));
        let why = format!(
            "{first} names {master} as the master, and {other} names {another}: the configuration \
             epochs are {epochs}, and only a greater one wins"
        );
        let exemption = self.failovers.known_limit(views, node_list);
        Violation { exemption, ..Violation::new(why, []) }
    }

    /// Checks that these Sentinels name the same master.
    fn check(&self, views: &[View], node_list: &NodeList<RedisRole>) -> Result<(), Violation> {
        let Some(first) = views.first() else { return Ok(()) };
        let other = views.iter().find(|view| view.master != first.master);
        other.map_or(Ok(()), |other| Err(self.disagreement([*first, *other], node_list)))
    }

    /// Compares a hello message with the last ones of the other Sentinels.
    fn on_hello(
        &mut self,
        look: &Look<'_, RedisNode>,
        event: EventId,
        hello: &Hello,
    ) -> Result<(), Violation> {
        let view = View::of(hello);
        self.announced.insert(look.node, (view, event));
        let differs = |other: &View| other.epoch == view.epoch && other.master != view.master;
        let Some(&(other, earlier)) = self.announced.values().find(|(other, _)| differs(other))
        else {
            return Ok(());
        };
        self.exercised += 1;
        let violation = self.disagreement([other, view], look.node_list());
        self.last_limit = violation.exemption.map(|limit| (look.at, limit));
        Err(Violation { witness: vec![earlier, event], ..violation })
    }

    /// Checks the end of a recovery.
    fn check_all(&mut self, recovery: &Recovery<'_, RedisNode>) -> Result<(), Violation> {
        let name = |node| recovery.node_list().name(node);
        let views = View::all(recovery.node_list(), |node| recovery.memory(node));
        let Some(View { master, .. }) = views.first().copied() else { return Ok(()) };
        self.exercised += 1;
        self.check(&views, recovery.node_list())?;
        let mut result = Ok(());
        for node in servers(recovery.node_list()) {
            let follows = server(recovery.memory(node)).map(|it| it.master().map(MasterLink::node));
            let expected = (node != master).then_some(master);
            if follows.is_some_and(|follows| follows != expected) {
                let why = match follows.flatten() {
                    Some(other) => format!("{} follows {}", name(node), name(other)),
                    None => format!("{} is a second master", name(node)),
                };
                let violation =
                    Violation::new(format!("{why}; the master is {}", name(master)), []);
                // Sentinels reconfigure no server while their master reports the role of a replica
                // (`sentinelMasterLooksSane`).
                if let Some(limit) = self.reverted.limit_of(master) {
                    return Err(violation.exempt_if(true, limit));
                }
                let Some(limit) = self.forgotten.limit_of(node, recovery) else {
                    return Err(violation);
                };
                // A known limit must not hide a bug at another server.
                result = result.and(Err(violation.exempt_if(true, limit)));
            }
        }
        result
    }
}

impl Invariant<RedisNode> for SentinelsAgree {
    fn name(&self) -> &'static str {
        "sentinels-agree"
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::facts(FAILOVERS).and(Reverted::READS).and(Reads::messages(HELLOS))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RedisConfig) -> Reads {
        Reads::messages(ALL_HELLOS.and(TRANSACTIONS).and(INFOS))
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if let Some(hello) = hello_in(delivery.message) {
            return self.failovers.note(delivery, hello);
        }
        self.reverted.delivered(delivery);
        self.forgotten.note(delivery);
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        self.reverted.look(look);
        for (_, fact) in look.facts() {
            self.failovers.record(look, fact);
            self.forgotten.record(look, fact);
        }
        for (event, _, message) in look.sent() {
            if let Message::Command { command: Command::Publish(hello), .. } = message
                && hello.config_epoch > 0
            {
                self.on_hello(look, event, hello)?;
            }
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, RedisNode>) -> Result<(), Violation> {
        if !self.watch.judges(recovery, &suspension) {
            return Ok(());
        }
        // Only another failover ends two masters, and the time for an agreement begins after it.
        let need = time_needed(&Extremes::after(recovery).longest);
        let limit = self.last_limit.filter(|(at, _)| recovery.at.since(*at) < need);
        self.check_all(recovery).map_err(|violation| match limit {
            Some((_, limit)) => violation.exempt_if(true, limit),
            None => violation,
        })
    }

    fn at_end(&mut self, end: &End<'_, RedisNode>) -> Result<(), Violation> {
        let mut views = View::all(end.node_list(), |node| end.memory(node));
        let last = views.iter().map(|view| view.epoch).max();
        views.retain(|view| Some(view.epoch) == last);
        let result = self.check(&views, end.node_list());
        self.exercised += u64::from(result.is_err());
        result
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

/// A connection, a ping, and a change of the configuration on each side.
fn reply_time(link: &Link, disk: DiskSpec) -> Duration {
    link.delay.longest().times(4) + disk.sync.longest().times(2)
}

/// The time after which Sentinels agree and replicas have caught up, or why there is none.
pub(in crate::redis::sentinel) fn recovery_time(
    extremes: &Extremes,
    node_list: &NodeList<RedisRole>,
    link: &Link,
    disk: DiskSpec,
) -> Result<Duration, &'static str> {
    if reply_time(link, disk) >= extremes.shortest.sentinel.down_after {
        return Err("a reply may need longer than down-after");
    }
    let config = &extremes.longest;
    let need = time_needed(config).max(time_to_catch_up(config, node_list, link, disk));
    extremes.flapping().map_or(Ok(need), Err)
}

/// Why the nodes may not agree, if so.
pub(super) fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let time = recovery.window.length();
    let extremes = Extremes::after(recovery);
    let need = time_needed(&extremes.longest);
    if time < need {
        return Some(format!("an agreement may need {need}, but the time limit is {time}"));
    }
    let reply = reply_time(recovery.usual_link(), recovery.usual_disk());
    let down_after = extremes.shortest.sentinel.down_after;
    if reply >= down_after {
        return Some(format!("a reply may need {reply}, but down-after is {down_after}"));
    }
    let node_list = recovery.node_list();
    let all: Vec<NodeId> = servers(node_list).chain(sentinels(node_list)).collect();
    if let Some(moved) = servers(node_list).find(|server| node_list.address(*server) > 0) {
        return Some(format!("{} has a new address", node_list.name(moved)));
    }
    node_fault(recovery, &all)
        .or_else(|| server_fault(recovery))
        .or_else(|| connection_fault(recovery, &all))
}
