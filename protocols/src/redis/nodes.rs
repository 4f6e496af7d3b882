//! Checks of the node list and the initial disks.

use sim_engine::{NodeId, NodeList, SetupError, SetupPart};

use super::RedisConfig;
use super::roles::{RedisRole, sentinels, servers};
use super::state::Disk;

/// Checks that all names are those of servers, and that clients have no data.
pub(super) fn check(node_list: &NodeList<RedisRole>, disks: &[Disk]) -> Result<(), SetupError> {
    let servers: Vec<&str> = servers(node_list).map(|id| node_list.name(id)).collect();
    let sentinels: Vec<&str> = sentinels(node_list).map(|id| node_list.name(id)).collect();
    if servers.is_empty() {
        let what = "at least one node must have the role `server`";
        return Err(SetupError::new(SetupPart::NodeList, what));
    }
    for ((id, node_spec), disk) in node_list.iter().zip(disks) {
        match &node_spec.role {
            RedisRole::Server(settings) => {
                let others = servers.iter().copied().filter(|name| *name != node_spec.name);
                check_name(id, "replica_of", settings.replica_of.as_deref(), others.collect())?;
            }
            RedisRole::Sentinel(settings) => {
                check_name(id, "monitor", settings.monitor.as_deref(), servers.clone())?;
            }
            RedisRole::Client(settings) => {
                let known = if settings.asks_sentinels { &sentinels } else { &servers };
                check_name(id, "contact", settings.contact.as_deref(), known.clone())?;
                if *disk != Disk::default() {
                    return Err(SetupError::new(
                        SetupPart::Disk(id),
                        "a client has no initial disk",
                    ));
                }
            }
        }
    }
    Ok(())
}

/// Checks the settings that single nodes have.
pub(super) fn check_settings(
    config: &RedisConfig,
    node_list: &NodeList<RedisRole>,
) -> Result<(), SetupError> {
    for (id, node_spec) in node_list.iter() {
        let Some(own) = node_spec.role.overrides().filter(|own| !own.0.is_empty()) else {
            continue;
        };
        let fail = |what: String| SetupError::new(SetupPart::Role(id), format!("`config`: {what}"));
        if let Some(name) = own.foreign(matches!(node_spec.role, RedisRole::Sentinel(_))) {
            return Err(fail(format!("a {} has no setting `{name}`", node_spec.kind)));
        }
        own.apply(config).map_err(fail)?;
    }
    Ok(())
}

/// Returns why a node waits for more Sentinels or replicas than there are.
pub(super) fn futile_settings(
    config: &RedisConfig,
    node_list: &NodeList<RedisRole>,
    masters: u64,
) -> Option<String> {
    let count = |kind| crate::kit::to_u64(crate::kit::of_kind(node_list, kind).count());
    let sentinels = count("sentinel");
    let replicas = replicas_max(node_list, masters);

    for (_, node_spec) in node_list.iter() {
        let overrides = node_spec.role.overrides().filter(|own| !own.0.is_empty());
        let own = overrides.and_then(|own| own.apply(config).ok());
        let config = own.as_ref().unwrap_or(config);
        let quorum = u64::from(config.sentinel.quorum);
        let needed = u64::from(config.min_replicas_to_write);
        match &node_spec.role {
            RedisRole::Sentinel(_) if quorum > sentinels => {
                return Some(format!(
                    "`quorum` is {quorum}, but the number of Sentinels is {sentinels}: no \
                     automatic failover can begin"
                ));
            }
            RedisRole::Server(_)
                if needed > replicas
                    && config.min_replicas_max_lag > sim_engine::Duration::ZERO =>
            {
                return Some(format!(
                    "`min_replicas_to_write` is {needed}, but a master can have at most \
                     {replicas}: it refuses all writes"
                ));
            }
            RedisRole::Client(client)
                if client.wait.is_some_and(|wait| u64::from(wait.replicas) > replicas) =>
            {
                let name = &node_spec.name;
                return Some(format!(
                    "{name} waits for more replicas than the {replicas} that a master can have"
                ));
            }
            RedisRole::Sentinel(_) | RedisRole::Server(_) | RedisRole::Client(_) => {}
        }
    }
    None
}

/// The number of masters that have slots when a cluster starts.
pub(super) fn shards(config: &RedisConfig, node_list: &NodeList<RedisRole>) -> u64 {
    let mut masters = 0;
    let mut with_own_slots = 0;
    let mut has_replicas = false;
    for (_, node_spec) in node_list.iter() {
        let RedisRole::Server(server) = &node_spec.role else { continue };
        masters += u64::from(server.replica_of.is_none() && !server.cluster.joins);
        with_own_slots += u64::from(server.cluster.slots.is_some());
        has_replicas |= server.replica_of.is_some() && !server.cluster.joins;
    }

    if with_own_slots > 0 {
        with_own_slots
    } else if has_replicas {
        masters
    } else {
        // Without stated roles, the servers are divided into shards of equal size.
        masters / (u64::from(config.cluster.replicas) + 1)
    }
}

/// The number of replicas that each master can have at the same time.
fn replicas_max(node_list: &NodeList<RedisRole>, masters: u64) -> u64 {
    let servers = crate::kit::to_u64(servers(node_list).count());
    (servers / masters.max(1)).saturating_sub(1)
}

fn check_name(
    id: NodeId,
    field: &str,
    name: Option<&str>,
    known: Vec<&str>,
) -> Result<(), SetupError> {
    let Some(name) = name.filter(|name| !known.contains(name)) else { return Ok(()) };
    let what = format!("`{field}`: unknown node `{name}`; expected {}", known.join(", "));
    let known = known.into_iter().map(str::to_owned).collect();
    Err(SetupError { at: SetupPart::Role(id), what, unknown: Some((name.to_owned(), known)) })
}
