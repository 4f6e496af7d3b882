//! The protocol `redis-sentinel`: replication with automatic failover.

use sim_engine::{
    DiskSpec, Duration, Invariant, InvariantInfo, Lexicon, Limit, Link, MutantInfo, NodeList,
    Protocol, Recorded, SetupError, SetupPart, Strict,
};

use super::{invariants, mutants, recorded};
use crate::redis::client::REFUSALS;
use crate::redis::facts::Fact;
use crate::redis::invariants::service::check_patience;
use crate::redis::message::Message;
use crate::redis::own_config::Extremes;
use crate::redis::roles::{RedisRole, Timer, sentinels};
use crate::redis::state::Disk;
use crate::redis::{Admin, RedisConfig, RedisNode, nodes};

/// No disk fails a write, and no Sentinel enters TILT.
const STRICT_FAULTS: &[&str] = &["crash", "kill-process", "partition", "delay", "loss"];

/// Replication with automatic failover by Sentinels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RedisSentinel;

impl Protocol for RedisSentinel {
    type Node = RedisNode;

    const NAME: &'static str = "redis-sentinel";
    const TITLE: &'static str = "Redis Sentinel";
    const ABOUT: &'static str = "Sentinels monitor a master and replace it if it fails";
    const LEXICON: Lexicon = Lexicon { epoch: "master", epoch_sign: "", cells: "Stream" };
    const INVARIANTS: &'static [InvariantInfo] = invariants::INFO;
    const REFUSALS: &'static [&'static str] = REFUSALS;
    const MUTANTS: &'static [MutantInfo] = mutants::ALL;
    const LIMITS: &'static [Limit] = super::known_limits::ALL;
    const FACTS: &'static [&'static str] = Fact::NAMES;
    const MESSAGES: &'static [&'static str] = Message::KINDS;
    const TIMERS: &'static [&'static str] = Timer::NAMES;
    const RECORDED: &'static [Recorded] = &[recorded::SENTINEL];
    const AUXILIARY_ROLES: &'static [&'static str] = &["sentinel"];
    const ROLES: &'static [&'static str] = &[
        "master", "replica", "syncing", "loading", "client", "sentinel", "sdown", "odown",
        "election", "failover",
    ];
    const SETTINGS: &'static [sim_engine::Setting] = RedisConfig::SETTINGS;
    const INCIDENTS: &'static [&'static str] = crate::redis::random::SENTINEL_INCIDENTS;
    const EXTRAS: sim_engine::Extras = crate::redis::random::SENTINEL_EXTRAS;
    const SPELLINGS: sim_engine::Spellings = crate::redis::spellings::REDIS;
    const KEEPS_ADDRESSES: bool = true;
    const STORIES: &'static [sim_engine::UsualStory] = crate::redis::stories::SENTINEL;
    /// Any replica can take over, so all must have a write on disk. A leader does not vote until
    /// its failover has ended, so none can overlap with it if all Sentinels must vote. They must
    /// know all replicas before the first failover. A master without replicas has no backlog, so a
    /// write leaves its offset at 0, and `WAIT` counts a replica that has not loaded its snapshot.
    const STRICT: &'static [Strict] = &[Strict::under(STRICT_FAULTS).calm().with_fields(&[
        ("config.appendonly", "true"),
        ("config.appendfsync", "always"),
        ("config.min_replicas_to_write", "1"),
        ("config.min_replicas_max_lag", "10s"),
        ("config.sentinel.quorum", "{sentinels}"),
        ("role.sentinel.discovers", "false"),
        ("role.client.wait", r#"{"replicas": {replicas}, "timeout": "500ms"}"#),
    ])];

    fn ignores_command(_: &RedisConfig, role: &str, _: &Admin) -> bool {
        role == "client"
    }

    fn invariants() -> Vec<Box<dyn Invariant<Self::Node>>> {
        invariants::all()
    }

    fn check(config: &RedisConfig) -> Result<(), String> {
        config.check()?;
        config.sentinel.check()
    }

    fn check_nodes(node_list: &NodeList<RedisRole>, disks: &[Disk]) -> Result<(), SetupError> {
        if sentinels(node_list).next().is_none() {
            let what = "at least one node must have the role `sentinel`";
            return Err(SetupError::new(SetupPart::NodeList, what));
        }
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
        Some(config.sentinel.down_after)
    }

    fn recovery_time(
        config: &RedisConfig,
        node_list: &NodeList<RedisRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        check_patience(config, node_list, link)?;
        invariants::recovery_time(&Extremes::at_start(config, node_list), node_list, link, disk)
    }

    fn is_refusal(_: &str, _: &str, reply: &str) -> bool {
        crate::redis::facts::is_refusal(reply)
    }

    fn subtitle(config: &RedisConfig) -> Vec<String> {
        let sentinel = &config.sentinel;
        vec![
            format!("quorum {}", sentinel.quorum),
            format!("down-after {}", sentinel.down_after.exact()),
            format!("failover-timeout {}", sentinel.failover_timeout.exact()),
        ]
    }
}
