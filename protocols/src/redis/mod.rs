//! Redis 7.0: asynchronous replication from a master to its replicas.
//!
//! ```text
//! replica                      master
//!   |  PING, REPLCONF            |
//!   |--------------------------->|
//!   |  PSYNC id offset           |  id and offset are within the backlog:
//!   |--------------------------->|
//!   |        CONTINUE, stream    |
//!   |<---------------------------|
//!   |                            |  otherwise:
//!   |  FULLRESYNC, RDB, stream   |
//!   |<---------------------------|
//!   |  ACK offset, every second  |
//!   |--------------------------->|
//! ```
//!
//! A master replies to a write before its replicas have it. Redis guarantees that a replica has the
//! data of its master at some earlier offset. It does not guarantee that an acknowledged write
//! survives the loss of the master: [`invariants::AcknowledgedWrites`] names the lost writes, and
//! accepts a loss as a known limit only if a failure or a snapshot has caused it.
//!
//! # What is implemented
//!
//! Options, replies and log lines have the names of Redis. Offsets are bytes of the real text.
//!
//! | what | where |
//! |---|---|
//! | handshake, partial synchronization, second replication ID | `master_link`, `psync` |
//! | snapshots for replicas, with or without a file; buffer limit | `full_sync`, `replicas` |
//! | backlog with its blocks, time to live | `backlog`, `cron` |
//! | `REPLICAOF`, `CONFIG REWRITE` | `role_change` |
//! | `FAILOVER`, `SHUTDOWN` | `failover`, `shutdown` |
//! | `save` rules, the append-only file, disk errors | `snapshots`, `append_only` |
//! | refusals and pauses; commands that block the server | `admission`, `blocking` |
//! | strings with `NX`, `PX` and expiry, transactions, three scripts, `WAIT` | `commands` |
//! | `min-replicas-to-write`, `repl-timeout`, acknowledgements | `cron` |
//!
//! A random delay of up to 4 ms stands for the other work of a process when it connects again, and
//! when it saves or loads a snapshot.
//!
//! `docs/reference/real-systems.md` lists what is left out.

pub mod admin;
mod client;
pub mod cluster;
pub mod config;
mod events;
mod evidence;
mod facts;
pub mod invariants;
mod known_limits;
mod message;
pub mod mutants;
mod nodes;
mod obstacles;
mod own_config;
mod process;
mod random;
mod recorded;
mod roles;
mod router;
pub mod sentinel;
mod server;
mod spellings;
pub mod state;
mod stories;
mod waits;

pub use admin::Admin;
pub use client::SingleConnection;
pub use cluster::{Member, RedisCluster};
pub use config::{AppendFsync, Overrides, RedisConfig, SaveRules, SentinelConfig};
pub use events::SentinelEvent;
pub use facts::Fact;
pub use message::Message;
pub use process::ProcessFact;
pub use roles::{ClientSettings, Port, RedisRole, SentinelSettings, ServerSettings, Timer, Wait};
pub use router::Connections;
pub use sentinel::{RedisSentinel, Sentinel};
pub use server::Server;
pub use server::{Caller, LinkState, MasterLink, Replica};

use std::sync::Arc;

use sim_engine::{
    ClientCommand, DiskSpec, Duration, Invariant, InvariantInfo, Key, LedShards, Lexicon, Limit,
    Link, Meaning, MutantInfo, NodeList, NodeView, Operation, OperationRecord, Protocol, Recorded,
    Recovery, Row, SetupError, Standing,
};

use self::own_config::Extremes;
use self::state::Disk;
use crate::kit::{
    self, CAS, ClientOptions, INCREMENT, LOCKS, Only, READ, Service, ServiceNode, WRITE,
};

/// A process of Redis.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[expect(clippy::large_enum_variant, reason = "most processes are servers")]
pub enum Instance {
    /// A server with data.
    Server(Server),
    /// A Sentinel.
    Sentinel(Sentinel),
    /// A node of a cluster.
    Member(Box<Member>),
}

impl Instance {
    /// The settings of this process; `None` if they are those of the system.
    const fn own_config(&self) -> Option<&Arc<RedisConfig>> {
        match self {
            Self::Server(server) => server.own_config.as_ref(),
            Self::Sentinel(sentinel) => sentinel.own_config.as_ref(),
            Self::Member(member) => member.server.own_config.as_ref(),
        }
    }
}

/// A node of a Redis system.
pub type RedisNode = ServiceNode<Instance>;
/// The context of a step.
pub type Cx<'a> = kit::Cx<'a, Instance>;
/// An event of a step.
pub type EventOf = kit::EventOf<Instance>;
/// The effects of a step.
pub type Out = kit::Out<Instance>;

impl Service for Instance {
    type Config = RedisConfig;
    type Role = RedisRole;
    type Message = Message;
    type Port = Port;
    type Timer = Timer;
    type Durable = Disk;
    type Command = Only<{ READ | WRITE | CAS | INCREMENT | LOCKS }>;
    type Admin = Admin;
    type Fact = Fact;
    type Router = Connections;

    const HAS_CLIENT_TIMES: bool = true;

    fn command_for(operation: &Operation) -> Option<Self::Command> {
        match operation {
            Operation::Custom(words) => operation.deleted_key().map(|_| Only::custom(*words)),
            _ => Only::from_operation(operation),
        }
    }

    fn client(cx: &Cx<'_>) -> ClientOptions {
        let times = cx.config().client_times();
        match &cx.node_spec().role {
            RedisRole::Client(settings) => settings.options(times, cx.node_list()),
            RedisRole::Server(_) | RedisRole::Sentinel(_) => times.into(),
        }
    }

    fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        match &cx.node_spec().role {
            RedisRole::Sentinel(_) => Self::Sentinel(Sentinel::boot(cx, disk)),
            _ if cx.config().cluster.enabled => Self::Member(Box::new(Member::boot(cx, disk))),
            _ => Self::Server(Server::boot(cx, disk)),
        }
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: EventOf, out: &mut Out) {
        let own = self.own_config().cloned();
        let config = own.as_deref().unwrap_or(cx.config());
        let node_list = cx.node_list();
        let cx = &mut cx.nested(config, node_list);
        match self {
            Self::Server(server) => server.step(cx, event, out),
            Self::Sentinel(sentinel) => sentinel.step(cx, event, out),
            Self::Member(member) => member.step(cx, event, out),
        }
    }

    fn standing(&self) -> Standing {
        match self {
            Self::Server(server) => server.standing(),
            Self::Sentinel(sentinel) => sentinel.standing(),
            Self::Member(member) => member.standing(),
        }
    }

    fn view(&self) -> NodeView {
        match self {
            Self::Server(server) => server.view(),
            Self::Sentinel(sentinel) => sentinel.view(),
            Self::Member(member) => member.view(),
        }
    }

    fn variables(&self, _: &NodeList<Self::Role>) -> Vec<Row> {
        match self {
            Self::Server(server) => Vec::from_iter(server.values_row()),
            Self::Member(member) => Vec::from_iter(member.values_row()),
            Self::Sentinel(_) => Vec::new(),
        }
    }

    fn meanings(&self) -> Vec<Meaning> {
        match self {
            Self::Server(server) => server.meanings(),
            Self::Sentinel(sentinel) => sentinel.meanings(),
            Self::Member(member) => member.meanings(),
        }
    }

    fn wait(&self, _: &Cx<'_>, timer: Timer) -> Option<sim_engine::Wait> {
        matches!(timer, Timer::Tick | Timer::Cron).then(waits::for_tick)
    }

    fn shard_of(&self, _: &RedisConfig, key: Key) -> Option<usize> {
        let Self::Member(member) = self else { return None };
        let owner = member.conf().map.owner(state::cluster::slot_of(key))?;
        Some(owner.index())
    }

    fn led_shards(&self) -> Option<impl Iterator<Item = LedShards>> {
        let Self::Member(member) = self else { return None };
        Some(member.led_slots())
    }

    fn details(&self) -> Vec<(&'static str, sim_engine::Detail)> {
        if let Self::Member(member) = self { member.details() } else { Vec::new() }
    }
}

/// Replication without automatic failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RedisReplication;

impl kit::RecoveringService for Instance {
    const LOCK_REFUSALS: &'static [&'static str] = client::REFUSALS;

    fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        // The requirements of a cluster depend on commands, so its invariants check them.
        if recovery.config().cluster.enabled {
            None
        } else {
            invariants::service::suspension(recovery)
        }
    }

    fn settling_time(recovery: &Recovery<'_, RedisNode>) -> Duration {
        if recovery.config().cluster.enabled {
            cluster::invariants::settling_time(recovery)
        } else {
            invariants::service::settling_time(recovery)
        }
    }

    fn may_fail(
        recovery: &Recovery<'_, RedisNode>,
        record: &OperationRecord,
        reason: &str,
    ) -> bool {
        let is_cluster = recovery.config().cluster.enabled;
        invariants::service::may_refuse(reason)
            || is_cluster && cluster::invariants::may_fail(recovery, record, reason)
    }
}

crate::compiled::compile!(RedisReplication, RedisSentinel, RedisCluster);

impl Protocol for RedisReplication {
    type Node = RedisNode;

    const NAME: &'static str = "redis-replication";
    const TITLE: &'static str = "Redis";
    const ABOUT: &'static str = "a master sends its writes to replicas after it replied";
    const LEXICON: Lexicon =
        Lexicon { epoch: "origin of the history", epoch_sign: "", cells: "Stream" };
    const INVARIANTS: &'static [InvariantInfo] = invariants::WITH_CLIENTS;
    const REFUSALS: &'static [&'static str] = client::REFUSALS;
    const MUTANTS: &'static [MutantInfo] = mutants::ALL;
    const LIMITS: &'static [Limit] = known_limits::ALL;
    const FACTS: &'static [&'static str] = Fact::NAMES;
    const MESSAGES: &'static [&'static str] = Message::KINDS;
    const TIMERS: &'static [&'static str] = Timer::NAMES;
    const RECORDED: &'static [Recorded] = &[recorded::REPLICATION];
    const ROLES: &'static [&'static str] = &["master", "replica", "syncing", "loading", "client"];
    const SETTINGS: &'static [sim_engine::Setting] = RedisConfig::SETTINGS;
    const COMMANDS: &'static [&'static str] = random::COMMANDS;
    const INCIDENTS: &'static [&'static str] = random::REPLICATION_INCIDENTS;
    const STORIES: &'static [sim_engine::UsualStory] = stories::REPLICATION;
    const STRICT: &'static [sim_engine::Strict] = random::REPLICATION_STRICT;
    const SPELLINGS: sim_engine::Spellings = spellings::REDIS;
    const KEEPS_ADDRESSES: bool = true;

    fn ignores_command(_: &RedisConfig, role: &str, _: &Admin) -> bool {
        role == "client"
    }

    fn invariants() -> Vec<Box<dyn Invariant<Self::Node>>> {
        invariants::with_clients()
    }

    fn check(config: &RedisConfig) -> Result<(), String> {
        config.check()
    }

    fn check_nodes(node_list: &NodeList<RedisRole>, disks: &[Disk]) -> Result<(), SetupError> {
        nodes::check(node_list, disks)
    }

    fn check_together(
        config: &RedisConfig,
        node_list: &NodeList<RedisRole>,
        _: &[Disk],
    ) -> Result<(), SetupError> {
        nodes::check_settings(config, node_list)
    }

    fn futile_settings(
        config: &RedisConfig,
        node_list: &NodeList<RedisRole>,
        _: &Link,
    ) -> Option<String> {
        nodes::futile_settings(config, node_list, 1)
    }

    fn failure_timeout(config: &RedisConfig) -> Option<Duration> {
        Some(config.repl_timeout)
    }

    fn recovery_time(
        config: &RedisConfig,
        node_list: &NodeList<RedisRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        invariants::service::check_patience(config, node_list, link)?;
        let extremes = Extremes::at_start(config, node_list);
        let need = invariants::time_to_catch_up(&extremes.longest, node_list, link, disk);
        extremes.flapping().map_or(Ok(need), Err)
    }

    fn is_refusal(_: &str, _: &str, reply: &str) -> bool {
        facts::is_refusal(reply)
    }

    fn subtitle(config: &RedisConfig) -> Vec<String> {
        let mut parts = vec![format!("repl-timeout {}", config.repl_timeout.exact())];
        if config.min_replicas_to_write > 0 {
            parts.push(format!("min-replicas-to-write {}", config.min_replicas_to_write));
        }
        parts
    }
}
