//! Settings of one server or Sentinel that differ from those of the system.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value};
use sim_engine::{Duration, NodeId, NodeList, Recovery};

use super::RedisConfig;
use crate::redis::roles::RedisRole;
use crate::redis::state::Disk;
use crate::redis::{Cx, Instance, RedisNode};

/// Some fields of the settings of the system: `{"sentinel": {"down_after": "5s"}}`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Overrides(pub(in crate::redis) Map<String, Value>);

impl Overrides {
    /// Returns the settings with these changes, or why they are invalid.
    pub(in crate::redis) fn apply(&self, base: &RedisConfig) -> Result<RedisConfig, String> {
        let mut all = serde_json::to_value(base).map_err(|error| error.to_string())?;
        for (name, value) in &self.0 {
            match (&mut all[name], value) {
                (Value::Object(group), Value::Object(changes)) => group.extend(changes.clone()),
                (setting, _) => setting.clone_from(value),
            }
        }
        let mut config = RedisConfig::deserialize(&all).map_err(|error| error.to_string())?;
        config.cluster.enabled = base.cluster.enabled;
        config.check().and(config.sentinel.check()).and(config.cluster.check())?;
        Ok(config)
    }

    /// Returns a setting that a node of this kind does not read.
    pub(in crate::redis) fn foreign(&self, is_sentinel: bool) -> Option<&str> {
        if self.0.get("cluster").is_some_and(|cluster| cluster.get("replicas").is_some()) {
            return Some("cluster.replicas");
        }
        let is_foreign =
            |name: &&str| name.starts_with("client_") || (*name == "sentinel") != is_sentinel;
        self.0.keys().map(String::as_str).find(is_foreign)
    }
}

impl RedisConfig {
    /// The settings with which a node starts first; `None` if they are those of the system.
    fn of_role(&self, role: &RedisRole) -> Option<Self> {
        let mut base = *self;
        if let RedisRole::Server(server) = role
            && server.replica_priority != Self::default().replica_priority
        {
            base.replica_priority = server.replica_priority;
        }
        let own = role.overrides().filter(|own| !own.0.is_empty());
        Some(own.and_then(|own| own.apply(&base).ok()).unwrap_or(base)).filter(|own| own != self)
    }

    /// The settings with which a node starts; `None` if they are those of the system.
    pub(in crate::redis) fn at_boot(cx: &Cx<'_>, disk: &Disk) -> Option<Arc<Self>> {
        disk.config.clone().or_else(|| cx.config().of_role(&cx.node_spec().role).map(Arc::new))
    }

    /// The settings of a node, whose memory is absent while it is down.
    pub(in crate::redis) fn of_node(&self, role: &RedisRole, memory: Option<&RedisNode>) -> Self {
        match memory.and_then(RedisNode::server).map(Instance::own_config) {
            Some(own) => own.map_or(*self, |own| **own),
            None => self.of_role(role).unwrap_or(*self),
        }
    }
}

/// The times of the nodes that wait longest, and of those that give up first.
#[derive(Clone, Copy, Debug)]
pub(in crate::redis) struct Extremes {
    pub(in crate::redis) longest: RedisConfig,
    pub(in crate::redis) shortest: RedisConfig,
}

impl Extremes {
    pub(in crate::redis) fn at_start(system: &RedisConfig, nodes: &NodeList<RedisRole>) -> Self {
        Self::of(system, nodes, |_| None)
    }

    pub(in crate::redis) fn after(recovery: &Recovery<'_, RedisNode>) -> Self {
        Self::of(recovery.config(), recovery.node_list(), |node| recovery.memory(node))
    }

    fn of<'a>(
        system: &RedisConfig,
        nodes: &NodeList<RedisRole>,
        memory: impl Fn(NodeId) -> Option<&'a RedisNode>,
    ) -> Self {
        let mut extremes = Self { longest: *system, shortest: *system };
        for (id, node_spec) in nodes.iter() {
            let own = system.of_node(&node_spec.role, memory(id));
            combine(&mut extremes.longest, own, Duration::max);
            combine(&mut extremes.shortest, own, Duration::min);
        }
        extremes
    }

    /// Returns why links of replicas can time out without a fault.
    pub(in crate::redis) fn flapping(&self) -> Option<&'static str> {
        (self.shortest.repl_timeout <= self.longest.repl_ping_replica_period)
            .then_some("repl-timeout is not greater than repl-ping-replica-period")
    }
}

fn combine(all: &mut RedisConfig, mut own: RedisConfig, pick: fn(Duration, Duration) -> Duration) {
    for (combined, time) in times(all).into_iter().zip(times(&mut own)) {
        *combined = pick(*combined, *time);
    }
}

const fn times(config: &mut RedisConfig) -> [&mut Duration; 6] {
    [
        &mut config.repl_timeout,
        &mut config.repl_ping_replica_period,
        &mut config.repl_diskless_sync_delay,
        &mut config.sentinel.down_after,
        &mut config.sentinel.failover_timeout,
        &mut config.cluster.node_timeout,
    ]
}
