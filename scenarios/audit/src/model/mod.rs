//! What differs between the audited systems: their defaults, their times, and their scenarios.

mod ensembles;
mod redis;

use serde_json::{Value, json};
use sim_engine::{Duration, Spellings, Unit};

use crate::deployment::{Kind, Process, Role, System};
use crate::failure::Fault;

/// The time between two writes of a client.
pub(crate) const WRITE_INTERVAL: Duration = Duration::millis(100);
/// A new replica connects at a tick of its cron, and its master saves at a tick of its own. Each
/// ticks once a second. An ensemble elects its first leader within the same time.
const START_MARGIN: Duration = Duration::secs(2);

/// Options with their values, as the real system spells them.
pub(crate) type Defaults = &'static [(&'static str, &'static str)];
/// Directives without a model that can change the result of a failover, each with its default.
pub(crate) type Unmodeled = &'static [(&'static str, Option<&'static str>)];
/// The names of options.
pub(crate) type Options = &'static [&'static str];

/// A kind of system, as the audit simulates it.
pub(crate) trait Model {
    /// The name of the protocol.
    fn protocol(&self) -> &'static str;

    fn title(&self) -> &'static str;

    /// The products that run such a system. The protocol follows the first one.
    fn products(&self) -> &'static [&'static str];

    /// The major and the minor version that the protocol follows.
    fn followed_version(&self) -> [u32; 2];

    /// The options of the real system that the protocol has.
    fn spellings(&self) -> Spellings;

    fn unmodeled(&self) -> Unmodeled;

    /// The defaults of a process that differ from those of the followed version.
    fn defaults_of_version(&self, system: &System, role: &Role) -> Defaults;

    /// The timeouts of a process that decide the length of a failover.
    fn timeouts(&self, role: &Role) -> Options;

    /// The options of a process on which the verdict depends. It names those that are unread.
    fn essentials(&self, role: &Role) -> Options;

    fn pace(&self, system: &System) -> Pace;

    /// The role of a client in a scenario.
    fn client(&self, client: &Client<'_>) -> Value;

    /// True if all members vote or observe, and have the same settings.
    fn is_ensemble(&self) -> bool {
        false
    }

    /// The name of a member without a vote.
    fn observer(&self) -> &'static str {
        "observer"
    }

    /// The settings that each scenario needs, besides those of the deployment.
    fn config(&self) -> Value {
        json!({})
    }

    /// The steps that make this node the first leader.
    fn first_steps(&self, _leader: &str) -> Vec<Value> {
        Vec::new()
    }

    /// False if clients cannot increment a counter, which would reveal lost writes.
    fn has_counters(&self) -> bool {
        true
    }

    /// True if a client can go on waiting for a master with this fault while another replaces it.
    fn keeps_client_waiting(&self, _fault: Fault) -> bool {
        false
    }
}

/// The times of a system.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pace {
    /// Until a new replica has its data, or an ensemble its first leader.
    pub(crate) start: Duration,
    /// The time between two checks of a peer.
    pub(crate) period: Duration,
    /// Until a fault has shown all its effects, if the first failover succeeds. It has a margin for
    /// the waits that no timeout sets: a longer run only takes time, but a shorter one can end
    /// before the failover does.
    pub(crate) reaction: Duration,
    /// Until the next attempt, if it does not.
    pub(crate) retry: Duration,
}

/// What a client of a scenario knows.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Client<'a> {
    /// The first master or leader of its group.
    pub(crate) leader: &'a str,
    /// A Sentinel or a voter on its side of the failure.
    pub(crate) guide: Option<&'a str>,
    /// The end of the run, if it waits for a reply until then.
    pub(crate) waits_until: Option<Duration>,
}

impl Kind {
    pub(crate) const fn model(self) -> &'static dyn Model {
        match self {
            Self::Replication => &redis::Redis::Replication,
            Self::Sentinel => &redis::Redis::Sentinel,
            Self::Cluster => &redis::Redis::Cluster,
            Self::ZooKeeper => &ensembles::ZooKeeper,
            Self::Etcd => &ensembles::Etcd,
        }
    }

    pub(crate) fn title(self) -> &'static str {
        self.model().title()
    }

    pub(crate) fn is_ensemble(self) -> bool {
        self.model().is_ensemble()
    }
}

/// The longest value that a process has for an option; 0 if none has it.
fn longest(system: &System, option: &str) -> Duration {
    let spelling = system.kind.model().spellings().find(option);
    let is_seconds = spelling.is_some_and(|known| matches!(known.unit, Unit::Seconds));
    let unit = if is_seconds { "s" } else { "ms" };
    let time = |process: &Process| -> Option<Duration> {
        let value = process.settings.get(option)?;
        format!("{value}{unit}").parse().or_else(|_| value.parse()).ok()
    };
    system.processes.iter().filter_map(time).max().unwrap_or_default()
}

/// The same for an option that is a number.
fn greatest(system: &System, option: &str) -> u64 {
    system.processes.iter().filter_map(|process| process.number(option)).max().unwrap_or(0)
}
