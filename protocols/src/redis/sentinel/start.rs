//! The start of a Sentinel, with the configuration on its disk.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{Duration, NodeId, NodeList};

use super::failover::Failover;
use super::instance::Monitored;
use super::{Peer, Reconfiguration, Replica, Sentinel};
use crate::redis::config::RedisConfig;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::roles::{RedisRole, SentinelSettings, Timer, sentinels, servers};
use crate::redis::state::{Change, Disk, Monitor, SubjectKind};
use crate::redis::{Cx, Out};

const TICK: Duration = Duration::millis(100);

impl Sentinel {
    /// Creates a Sentinel from its disk.
    pub fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let now = cx.local_now();
        let monitor = disk.monitor.clone().unwrap_or_else(|| configured(cx.node_list(), cx.id()));
        let address = |node| monitor.addresses.get(&node).copied().unwrap_or(0);
        let instance = |kind| move |node| Monitored::new(node, address(node), kind, now);
        let replicas = monitor.replicas.iter().copied().map(instance(SubjectKind::Slave));
        let peer = |node: &NodeId| {
            let id = monitor.ids.get(node).copied().unwrap_or(0);
            Peer::new(instance(SubjectKind::Sentinel)(*node), id)
        };
        Self {
            id: cx.id(),
            own_config: RedisConfig::at_boot(cx, disk),
            master: instance(SubjectKind::Master)(monitor.master),
            is_odown: false,
            replicas: replicas.map(Replica::new).collect(),
            sentinels: monitor.sentinels.iter().map(peer).collect(),
            vanished: monitor.vanished,
            current_epoch: monitor.current_epoch,
            config_epoch: monitor.config_epoch,
            vote: None,
            leader_epoch: monitor.leader_epoch,
            failover: Failover::new(now),
            tilt_since: None,
            tilt_began: None,
            last_tick: now,
            subscribers: BTreeSet::new(),
            disk: disk.clone(),
        }
    }

    pub(super) fn start(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let of = self.master.subject(self.master.node);
        let quorum = cx.config().sentinel.quorum;
        // The file now has the ID of this Sentinel, which a wipe deletes.
        if self.disk.monitor.is_none() {
            let monitor = configured(cx.node_list(), self.id);
            out.persist_in_background(&mut self.disk, Change::Monitor(monitor));
        }
        out.emit(Fact::Ready);
        out.emit(Fact::Sentinel(SentinelEvent::Monitor { of, quorum }));
        // A deployment that begins with known replicas has run before: its phases differ.
        let is_settled = cx.incarnation() == 0 && !self.replicas.is_empty();
        // Silence counts from now on, so the first ping must precede `down_after`.
        let spread = cx.config().sentinel.down_after.clamp(TICK, Duration::secs(1));
        let latest = if is_settled { spread } else { TICK };
        out.set_timer_between(Timer::Tick, Duration::millis(1), latest);
    }
}

impl Replica {
    pub(super) const fn new(instance: Monitored) -> Self {
        Self { instance, reconfiguration: Reconfiguration::None, is_given_up: false }
    }
}

impl Peer {
    pub(super) const fn new(instance: Monitored, id: u32) -> Self {
        Self { instance, says_down: false, answered_at: None, vote: None, id }
    }
}

fn settings(node_list: &NodeList<RedisRole>, sentinel: NodeId) -> SentinelSettings {
    match &node_list.node_spec(sentinel).role {
        RedisRole::Sentinel(settings) => settings.clone(),
        RedisRole::Server(_) | RedisRole::Client(_) => SentinelSettings::default(),
    }
}

fn replica_of(node_list: &NodeList<RedisRole>, server: NodeId) -> Option<&str> {
    match &node_list.node_spec(server).role {
        RedisRole::Server(settings) => settings.replica_of.as_deref(),
        RedisRole::Sentinel(_) | RedisRole::Client(_) => None,
    }
}

/// The master that a Sentinel monitors at its first start.
pub(super) fn first_master(node_list: &NodeList<RedisRole>, sentinel: NodeId) -> NodeId {
    let first = || servers(node_list).find(|node| replica_of(node_list, *node).is_none());
    let named = settings(node_list, sentinel).monitor.and_then(|name| node_list.find(&name));
    named.or_else(first).unwrap_or(sentinel)
}

/// The initial `sentinel.conf`. Unless the Sentinel is to discover them or has lost its disk, it
/// lists all replicas and Sentinels, as after some time of operation.
pub(super) fn configured(node_list: &NodeList<RedisRole>, sentinel: NodeId) -> Monitor {
    let settings = settings(node_list, sentinel);
    let master = first_master(node_list, sentinel);
    let is_known = |_: &NodeId| !settings.discovers && node_list.wipes(sentinel) == 0;
    let name = node_list.name(master);
    Monitor {
        master,
        addresses: BTreeMap::new(),
        ids: BTreeMap::new(),
        vanished: 0,
        config_epoch: 0,
        leader_epoch: 0,
        current_epoch: 0,
        replicas: servers(node_list)
            .filter(|node| replica_of(node_list, *node) == Some(name))
            .filter(is_known)
            .collect(),
        sentinels: sentinels(node_list).filter(|it| *it != sentinel).filter(is_known).collect(),
    }
}
