//! How long a system needs, by its settings, and so when the faults of a run begin and end.

use partitura::Problem;
use sim_engine::Duration;

use super::case::Case;
use super::deployment::{Kind, Process, System};
use super::failure::{Fault, Order};

/// The time between two writes of a client.
pub(super) const WRITE_INTERVAL: Duration = Duration::millis(100);
/// Times that differ by less count as equal: a client measures them only with its writes.
pub(super) const TOLERANCE: Duration = Duration::millis(500);
/// The time for which a process is down if it restarts at once.
const RESTART: Duration = Duration::millis(100);
/// Clients write for this long before the first fault.
const PRELUDE: Duration = Duration::secs(2);
/// A new replica connects at a tick of its cron, and its master saves at a tick of its own. Each
/// ticks once a second.
const START_MARGIN: Duration = Duration::secs(2);
// The next four cover the waits of a failover that no timeout of the deployment sets. They are
// rounded up: a longer run only takes time, but a shorter one can end before the failover does.
/// Sentinels ping, agree, elect, and confirm the promotion in rounds of up to a second each.
const SENTINEL_MARGIN: Duration = Duration::secs(6);
/// A replica waits up to a second before its election, and one more for each better replica.
const CLUSTER_MARGIN: Duration = Duration::secs(4);
/// The servers elect a leader and synchronize with it, and then the client connects again.
const ZOOKEEPER_MARGIN: Duration = Duration::secs(4);
/// The client must still find the new leader and complete a write.
const ETCD_MARGIN: Duration = Duration::secs(2);
/// Longer runs would take minutes.
const REACTION_MAX: Duration = Duration::secs(1_200);
const RETRIES_MAX: Duration = Duration::secs(4_000);

/// The times of one run, from its start.
#[derive(Clone, Copy, Debug)]
pub(super) struct Schedule {
    /// The replicas have their data.
    pub(super) synchronized: Duration,
    pub(super) writes_from: Duration,
    pub(super) first_fault: Duration,
    /// `None` if the first fault does not end.
    pub(super) lasts: Option<Duration>,
    /// Outages count from here.
    pub(super) last_fault: Duration,
    pub(super) end: Duration,
}

/// The times of a system.
struct Pace {
    /// Until a new replica has its data, or an ensemble its first leader.
    start: Duration,
    /// The time between two checks of a peer.
    period: Duration,
    /// Until a fault has shown all its effects, if the first failover succeeds.
    reaction: Duration,
    /// Until the next attempt, if it does not.
    retry: Duration,
}

impl Pace {
    fn of(system: &System) -> Self {
        let secs = Duration::secs;
        let time = |option| {
            system
                .processes
                .iter()
                .map(|process| time_of(system.kind, process, option))
                .max()
                .unwrap_or_default()
        };
        let number = |option| {
            system.processes.iter().filter_map(|process| process.number(option)).max().unwrap_or(0)
        };
        let start = time("repl-diskless-sync-delay") + START_MARGIN;
        let lag = time("min-replicas-max-lag").times(number("min-replicas-to-write").min(1));
        match system.kind {
            Kind::Replication | Kind::Sentinel => Self {
                start,
                period: secs(1),
                reaction: time("down-after-milliseconds").max(lag) + SENTINEL_MARGIN,
                // A Sentinel begins its next attempt two timeouts after the last one.
                retry: time("failover-timeout").times(2) + start,
            },
            Kind::Cluster => {
                let timeout = time("cluster-node-timeout");
                Self {
                    start,
                    // A node pings each peer after half of the timeout.
                    period: Duration::millis(timeout.as_millis() / 2),
                    // One timeout until PFAIL, and at most one for the ping before and the gossip.
                    reaction: timeout.times(2).max(lag) + CLUSTER_MARGIN,
                    // An election lasts two timeouts, at least 2 s. The next one waits twice that.
                    retry: timeout.max(secs(1)).times(4) + start,
                }
            }
            Kind::ZooKeeper => {
                let tick = time("tickTime");
                let reaction = tick.times(number("syncLimit")) + tick + ZOOKEEPER_MARGIN;
                Self {
                    start,
                    period: tick,
                    reaction,
                    retry: tick.times(number("initLimit")) + reaction,
                }
            }
            Kind::Etcd => {
                // A random timeout is below twice the setting, and the first vote can be split.
                let reaction = time("election-timeout").times(4) + ETCD_MARGIN;
                Self { start, period: time("heartbeat-interval"), reaction, retry: reaction }
            }
        }
    }
}

/// The value of an option that is a time; 0 if the process has no such option.
fn time_of(kind: Kind, process: &Process, option: &str) -> Duration {
    let Some(value) = process.settings.get(option) else { return Duration::ZERO };
    let spelling =
        crate::registry::find(kind.protocol()).and_then(|entry| entry.spellings.find(option));
    let is_seconds = spelling.is_some_and(|known| matches!(known.unit, sim_engine::Unit::Seconds));
    let with_unit = format!("{value}{}", if is_seconds { "s" } else { "ms" });
    with_unit.parse().or_else(|_| value.parse()).unwrap_or_default()
}

/// Refuses timeouts that no run could wait for.
pub(super) fn check(system: &System) -> Result<(), Problem> {
    let pace = Pace::of(system);
    if pace.reaction.max(pace.start) <= REACTION_MAX {
        return Ok(());
    }
    let what = format!("`{}` needs more than 20 minutes to react to a failure", system.name);
    Err(Problem::new(what).hint("try shorter timeouts with `--set NAME=VALUE`".to_owned()))
}

impl Schedule {
    /// The run has time for this number of further attempts at a failover.
    pub(super) fn of(case: &Case<'_>, seed: u64, retries: u64) -> Self {
        let pace = Pace::of(case.system);
        let depths = case.nodes.iter().map(|node| case.masters_of(node).count());
        let start = pace.start.times(depths.max().unwrap_or(0).max(1).try_into().unwrap_or(1));
        let is_degraded = case.nodes.iter().any(|node| node.process.is_down);
        let writes_from = start + pace.reaction.times(is_degraded.into());
        // The golden ratio spreads any number of seeds evenly between two checks.
        let phase = Duration::millis(pace.period.as_millis() * (seed * 618 % 1_000) / 1_000);
        let first_fault = writes_from + PRELUDE + phase;
        // Sentinels turn a former master into a replica after up to two rounds of `INFO`.
        let rejoining = start + Duration::secs(20);
        // Until then it takes the writes of a client that has waited for it.
        let is_awaited = case.system.kind == Kind::Sentinel
            && case.probes.iter().any(|probe| case.has_waiting_client(*probe));
        let aftermath = if is_awaited { rejoining } else { start + PRELUDE };
        let (lasts, until_last, watched) = match (case.failure.order(), case.failure.fault) {
            (Some(Order::AfterFailover), _) => (None, pace.reaction + rejoining, pace.reaction),
            (Some(Order::AfterReturn), _) => {
                (Some(pace.reaction), pace.reaction.times(2) + rejoining, pace.reaction)
            }
            (_, Fault::Down | Fault::Crash) => (None, Duration::ZERO, pace.reaction),
            (_, Fault::Restart) => (Some(RESTART), Duration::ZERO, pace.reaction),
            (_, Fault::Cut | Fault::Pause) => {
                (Some(pace.reaction), Duration::ZERO, pace.reaction + aftermath)
            }
        };
        let last_fault = first_fault + until_last;
        let end = last_fault + watched + pace.retry.times(retries).min(RETRIES_MAX);
        Self { synchronized: start, writes_from, first_fault, lasts, last_fault, end }
    }
}
