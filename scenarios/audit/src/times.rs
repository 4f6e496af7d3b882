//! How long a system needs, by its settings, and so when the faults of a run begin and end.

use partitura::Problem;
use sim_engine::Duration;

use super::case::Case;
use super::deployment::{Kind, System};
use super::failure::{Fault, Order};

/// Times that differ by less count as equal: a client measures them only with its writes.
pub(super) const TOLERANCE: Duration = Duration::millis(500);
/// The time for which a process is down if it restarts at once.
const RESTART: Duration = Duration::millis(100);
/// Clients write for this long before the first fault.
const PRELUDE: Duration = Duration::secs(2);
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

/// Refuses timeouts that no run could wait for.
pub(super) fn check(system: &System) -> Result<(), Problem> {
    let pace = system.kind.model().pace(system);
    if pace.reaction.max(pace.start) <= REACTION_MAX {
        return Ok(());
    }
    let what = format!("`{}` needs more than 20 minutes to react to a failure", system.name);
    Err(Problem::new(what).hint("try shorter timeouts with `--set NAME=VALUE`".to_owned()))
}

impl Schedule {
    /// The run has time for this number of further attempts at a failover.
    pub(super) fn of(case: &Case<'_>, seed: u64, retries: u64) -> Self {
        let pace = case.system.kind.model().pace(case.system);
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
