//! The settings that apply to each node of a run, and their extremes.

use std::sync::Arc;

use sim_engine::{Duration, NodeId, NodeList, Recovery};

use super::config::RedisConfig;
use super::roles::RedisRole;
use super::state::Disk;
use super::{Cx, Instance, RedisNode};

impl RedisConfig {
    /// The settings with which a node starts first; `None` if they are those of the system.
    fn of_role(&self, role: &RedisRole) -> Option<Self> {
        let priority = match role {
            RedisRole::Server(server) => Some(server.replica_priority),
            RedisRole::Sentinel(_) | RedisRole::Client(_) => None,
        };
        let priority = priority.filter(|it| *it != Self::default().replica_priority);
        let own = role.overrides().filter(|own| !own.0.is_empty());
        if priority.is_none() && own.is_none() {
            return None;
        }
        let base = Self { replica_priority: priority.unwrap_or(self.replica_priority), ..*self };
        Some(own.and_then(|own| own.apply(&base).ok()).unwrap_or(base)).filter(|own| own != self)
    }

    /// The settings with which a node starts; `None` if they are those of the system.
    pub(super) fn at_boot(cx: &Cx<'_>, disk: &Disk) -> Option<Arc<Self>> {
        disk.config.clone().or_else(|| cx.config().of_role(&cx.node_spec().role).map(Arc::new))
    }

    /// The settings of a node, whose memory is absent while it is down.
    pub(super) fn of_node(&self, role: &RedisRole, memory: Option<&RedisNode>) -> Self {
        self.own(role, memory).unwrap_or(*self)
    }

    /// The same; `None` if they are those of the system.
    fn own(&self, role: &RedisRole, memory: Option<&RedisNode>) -> Option<Self> {
        match memory.and_then(RedisNode::server).map(Instance::own_config) {
            Some(own) => own.map(|own| **own),
            None => self.of_role(role),
        }
    }
}

/// The times of the nodes that wait longest, and of those that give up first.
#[derive(Clone, Copy, Debug)]
pub(super) struct Extremes {
    pub(super) longest: RedisConfig,
    pub(super) shortest: RedisConfig,
}

impl Extremes {
    pub(super) fn at_start(system: &RedisConfig, nodes: &NodeList<RedisRole>) -> Self {
        Self::of(system, nodes, |_| None)
    }

    pub(super) fn after(recovery: &Recovery<'_, RedisNode>) -> Self {
        Self::of(recovery.config(), recovery.node_list(), |node| recovery.memory(node))
    }

    fn of<'a>(
        system: &RedisConfig,
        nodes: &NodeList<RedisRole>,
        memory: impl Fn(NodeId) -> Option<&'a RedisNode>,
    ) -> Self {
        let mut extremes = Self { longest: *system, shortest: *system };
        for (id, node_spec) in nodes.iter() {
            let Some(own) = system.own(&node_spec.role, memory(id)) else { continue };
            combine(&mut extremes.longest, own, Duration::max);
            combine(&mut extremes.shortest, own, Duration::min);
            // Snapshots take longest with a delay, and at the lowest rates.
            let longest = &mut extremes.longest;
            longest.repl_diskless_sync |= own.repl_diskless_sync;
            longest.rdb_save_rate = longest.rdb_save_rate.min(own.rdb_save_rate);
            longest.rdb_load_rate = longest.rdb_load_rate.min(own.rdb_load_rate);
        }
        extremes
    }

    /// Returns why links of replicas can time out without a fault.
    pub(super) fn flapping(&self) -> Option<&'static str> {
        (self.shortest.repl_timeout <= self.longest.repl_ping_replica_period)
            .then_some("repl-timeout is not greater than repl-ping-replica-period")
    }
}

fn combine(all: &mut RedisConfig, mut own: RedisConfig, pick: fn(Duration, Duration) -> Duration) {
    for (combined, time) in times(all).into_iter().zip(times(&mut own)) {
        *combined = pick(*combined, *time);
    }
}

const fn times(config: &mut RedisConfig) -> [&mut Duration; 8] {
    [
        &mut config.repl_timeout,
        &mut config.repl_ping_replica_period,
        &mut config.repl_diskless_sync_delay,
        &mut config.fork,
        &mut config.rdb_key_save_delay,
        &mut config.sentinel.down_after,
        &mut config.sentinel.failover_timeout,
        &mut config.cluster.node_timeout,
    ]
}
