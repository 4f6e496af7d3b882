//! The roles of nodes, the ports of their links, and their timers.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, Meaning, NodeId, NodeList, TimerSlot};

use crate::redis::{self, RedisRole, SentinelSettings, ServerSettings};
use crate::zab::{self, ZabRole};

/// The role of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum LockRole {
    /// A process that acquires the lock for each of its jobs.
    Client(Jobs),
    /// The resource that the lock guards.
    Store {},
    /// A database with a table for the lock.
    Database {},
    /// A Redis server.
    Redis(ServerSettings),
    /// A Sentinel.
    Sentinel(SentinelSettings),
    /// A ZooKeeper server.
    Zookeeper {},
}

/// The jobs of a client. A job writes to the store when it begins and when it ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "LockJobs")]
pub struct Jobs {
    /// The time of the first job.
    #[serde(default)]
    pub at: Duration,
    /// Time for which a job needs the lock.
    pub work: Duration,
    /// The interval of further jobs. A client that is busy or down skips them.
    #[serde(default)]
    pub every: Option<Duration>,
}

impl sim_engine::Role for LockRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Client(_) => "client",
            Self::Store {} => "store",
            Self::Database {} => "database",
            Self::Redis(_) => "redis",
            Self::Sentinel(_) => "sentinel",
            Self::Zookeeper {} => "zookeeper",
        }
    }

    /// The clients of a lock invoke no operations, and random faults crash and pause them, too.
    fn is_client(&self) -> bool {
        false
    }
}

impl LockRole {
    pub(super) fn in_redis(&self) -> RedisRole {
        match self {
            Self::Redis(settings) => RedisRole::Server(settings.clone()),
            Self::Sentinel(settings) => RedisRole::Sentinel(settings.clone()),
            _ => RedisRole::Client(redis::ClientSettings::default()),
        }
    }

    pub(super) fn in_zookeeper(&self) -> ZabRole {
        match self {
            Self::Zookeeper {} => ZabRole::Server {},
            _ => ZabRole::Client(zab::ClientSettings::default()),
        }
    }

    /// Returns `true` for a database, and for a Redis server that starts as a master.
    pub(super) fn is_master(&self) -> bool {
        matches!(self, Self::Database {} | Self::Redis(ServerSettings { replica_of: None, .. }))
    }
}

pub(super) fn of_kind(node_list: &NodeList<LockRole>, kind: &str) -> impl Iterator<Item = NodeId> {
    node_list.iter().filter(move |(_, it)| it.kind == kind).map(|(id, _)| id)
}

/// The color of a client, and of the servers that have its lock.
pub(super) fn hue(node_list: &NodeList<LockRole>, client: NodeId) -> u64 {
    of_kind(node_list, "client").map(|id| u64::from(id <= client)).sum()
}

/// Distinguishes the links between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Port {
    /// A link to the database.
    Sql,
    /// A link of Redis.
    Redis(redis::Port),
    /// A link of ZooKeeper.
    Zookeeper(zab::Port),
}

impl sim_engine::Port for Port {
    fn name(self) -> &'static str {
        match self {
            Self::Sql => "sql",
            Self::Redis(port) => port.name(),
            Self::Zookeeper(port) => port.name(),
        }
    }
}

/// The timers of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, crate::kit::Timer)]
pub enum Alarm {
    /// The next job is due.
    #[timer(means = Meaning::Workload)]
    Job,
    /// The work is done, or the store has not replied to the last write.
    Work,
    /// The next attempt is due.
    Retry,
    /// Too few servers have replied.
    Reply,
    /// The next renewal is due.
    Watchdog,
    /// The validity of the lock ends.
    Validity,
}

/// The timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A timer of a client.
    Client(Alarm),
    /// A timer of Redis.
    Redis(redis::Timer),
    /// A timer of ZooKeeper.
    Zookeeper(zab::Alarm),
}

impl sim_engine::Timer for Timer {
    const PLAIN: u16 = Alarm::PLAIN + redis::Timer::PLAIN + zab::Alarm::PLAIN;

    /// Keyed timers keep their slots: no node embeds both protocols.
    fn slot(self) -> TimerSlot {
        let (first, slot) = match self {
            Self::Client(alarm) => (0, alarm.slot()),
            Self::Redis(timer) => (Alarm::PLAIN, timer.slot()),
            Self::Zookeeper(alarm) => (Alarm::PLAIN + redis::Timer::PLAIN, alarm.slot()),
        };
        if let TimerSlot::Plain(n) = slot { TimerSlot::Plain(first + n) } else { slot }
    }

    fn name(self) -> &'static str {
        match self {
            Self::Client(alarm) => alarm.name(),
            Self::Redis(timer) => timer.name(),
            Self::Zookeeper(alarm) => alarm.name(),
        }
    }

    fn meanings(self) -> Vec<Meaning> {
        match self {
            Self::Client(alarm) => alarm.meanings(),
            Self::Redis(timer) => timer.meanings(),
            Self::Zookeeper(alarm) => alarm.meanings(),
        }
    }

    fn named(name: &str) -> Option<Self> {
        Alarm::named(name).map(Self::Client)
    }
}
