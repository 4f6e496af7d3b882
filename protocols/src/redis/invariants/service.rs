//! When clients must be served again: the requirements of `requests-answered` and
//! `operations-succeed`.
//!
//! Both are suspended whenever `replicas-catch-up` is. If writes need replicas, because of
//! `min-replicas-to-write` or `WAIT`, `operations-succeed` allows the time for those to rejoin.
//!
//! `operations-succeed` ignores an operation that finds another value or another holder of its
//! lock, the error `MASTERDOWN`, and the `INCR` of a value that is no integer.

use sim_engine::{Duration, Link, NodeId, NodeList, Phase, Recovery};

use super::{ReplicasCatchUp, server};
use crate::kit::{
    RecoveryInvariant, connection_fault, reply_limit, to_u64, too_slow, with_clients,
};
use crate::redis::RedisNode;
use crate::redis::client::REFUSALS;
use crate::redis::config::RedisConfig;
use crate::redis::evidence::catch_up::{level_of, time_to_reach_master};
use crate::redis::roles::{ClientSettings, RedisRole, servers};
use crate::redis::server::{Hold, MasterLink, Server};
use crate::redis::state::Refusal;

type Recovered<'a> = Recovery<'a, RedisNode>;

/// Sentinel needs the requirements of its failovers in addition.
pub(in crate::redis) fn suspension(recovery: &Recovered<'_>) -> Option<String> {
    let all: Vec<NodeId> = servers(recovery.node_list()).collect();
    ReplicasCatchUp::suspension(recovery)
        .or_else(|| connection_fault(recovery, &with_clients(recovery, &all)))
        .or_else(|| clients(recovery).find_map(|client| impatience(recovery, client)))
        .or_else(|| all.iter().find_map(|node| lack_of_servers(recovery, *node)))
}

pub(in crate::redis) fn settling_time(recovery: &Recovered<'_>) -> Duration {
    let needs_replicas = |node: NodeId| replicas_needed(recovery, node) > 0;
    if servers(recovery.node_list()).any(needs_replicas) {
        reply_limit(recovery).max(time_to_reach_master(recovery))
    } else {
        reply_limit(recovery)
    }
}

/// Returns an error if the network alone is too slow for the timeouts of a client.
pub(in crate::redis) fn check_patience(
    config: &RedisConfig,
    node_list: &NodeList<RedisRole>,
    link: &Link,
) -> Result<(), &'static str> {
    let round_trip = link.delay.longest().times(2);
    let search = search_time(node_list, round_trip);
    for (_, node_spec) in node_list.iter() {
        let RedisRole::Client(client) = &node_spec.role else { continue };
        let times = client.options(config.client_times(), node_list).times;
        // The question to a Sentinel follows the connection within the same attempt.
        let attempt = if client.asks_sentinels { round_trip.times(2) } else { round_trip };
        let wait = client.wait.map_or(Duration::ZERO, |_| round_trip.times(2));
        let patience = config.connect_timeout(times.client_retry, attempt);
        if attempt > patience || search + wait > times.client_give_up {
            return Err("a reply may need longer than a client waits");
        }
    }
    Ok(())
}

/// A client connects to one server after the other, and sends its write to each.
fn search_time(node_list: &NodeList<RedisRole>, round_trip: Duration) -> Duration {
    round_trip.times(2 * to_u64(servers(node_list).count()))
}

/// `replicas-catch-up` limits the time without a master, and the data can refuse `INCR`.
pub(in crate::redis) fn may_refuse(reason: &str) -> bool {
    REFUSALS.contains(&reason)
        || reason == Refusal::MasterDown.text()
        || reason.starts_with("ERR value is not an integer")
}

fn clients<'a>(recovery: &Recovered<'a>) -> impl Iterator<Item = &'a ClientSettings> + use<'a> {
    recovery.node_list().iter().filter_map(|(_, node_spec)| match &node_spec.role {
        RedisRole::Client(settings) => Some(settings),
        RedisRole::Server(_) | RedisRole::Sentinel(_) => None,
    })
}

/// The settings of a server, with those that commands have changed.
pub(in crate::redis) fn config_of(node: NodeId, recovery: &Recovered<'_>) -> RedisConfig {
    recovery.config().of_node(&recovery.node_list().node_spec(node).role, recovery.memory(node))
}

/// The number of replicas without which the writes at a server do not succeed.
fn replicas_needed(recovery: &Recovered<'_>, node: NodeId) -> u32 {
    let awaited = clients(recovery).filter_map(|client| client.wait).map(|wait| wait.replicas);
    awaited.fold(config_of(node, recovery).min_replicas_to_write, u32::max)
}

/// Returns why a client can give up although all servers work.
fn impatience(recovery: &Recovered<'_>, client: &ClientSettings) -> Option<String> {
    let node_list = recovery.node_list();
    let times = client.options(recovery.config().client_times(), node_list).times;
    let round_trip = recovery.usual_link().delay.longest().times(2);
    let has_log = servers(node_list).any(|node| config_of(node, recovery).appendonly);
    let sync = if has_log { recovery.usual_disk().sync.longest().times(2) } else { Duration::ZERO };
    let search = search_time(node_list, round_trip);
    let confirmation = round_trip + sync.times(2);
    let wait = client.wait.map_or(Duration::ZERO, |_| round_trip + confirmation);
    let limit = client.wait.map(|wait| wait.timeout).filter(|limit| *limit > Duration::ZERO);
    // Without enough replicas, the outcome of each write is unknown: no reply counts.
    let awaited = client.wait.filter(|wait| wait.replicas > 0);
    let replicas = awaited.map(|_| time_to_reach_master(recovery) + times.client_give_up);
    let patience = recovery.config().connect_timeout(times.client_retry, round_trip);
    too_slow("a connection", round_trip, patience)
        .or_else(|| too_slow("an operation", search + sync + wait, times.client_give_up))
        .or_else(|| too_slow("a reply", times.client_give_up.times(2), reply_limit(recovery)))
        .or_else(|| too_slow("WAIT", confirmation, limit?))
        .or_else(|| too_slow("a replica", replicas?, reply_limit(recovery)))
}

/// Returns why the roles that commands have assigned allow no writes at a server or its master.
fn lack_of_servers(recovery: &Recovered<'_>, node: NodeId) -> Option<String> {
    let name = recovery.node_list().name(node);
    let too_few = || format!("{name} has fewer replicas than its writes require");
    if to_u64(servers(recovery.node_list()).count()) <= u64::from(replicas_needed(recovery, node)) {
        return Some(too_few());
    }
    // A failover that has begun before the recovery can still change the roles.
    if recovery.phase != Phase::Ends {
        return None;
    }
    let own = server(recovery.memory(node))?;
    if own.hold() == Some(Hold::Script) {
        return Some(format!("{name} runs a script without an end"));
    }
    if level_of(recovery, node).is_none() {
        return Some(format!("{name} follows replicas that follow each other"));
    }
    let follows = |other: &NodeId| {
        let link = server(recovery.memory(*other)).and_then(Server::master);
        link.map(MasterLink::node) == Some(node)
    };
    let replicas = to_u64(servers(recovery.node_list()).filter(follows).count());
    let is_short = own.master().is_none() && replicas < u64::from(replicas_needed(recovery, node));
    is_short.then(too_few)
}
