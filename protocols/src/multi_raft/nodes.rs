//! Checks of the node list and the initial disks.

use sim_engine::{Durable as _, Duration, NodeId, NodeList, Role, SetupError, SetupPart};

use super::config::MultiRaftConfig;
use super::durable::Durable;
use super::roles::{ClientSettings, MultiRaftRole};

/// Checks the nodes and their initial disks against the settings.
pub(super) fn check(
    config: &MultiRaftConfig,
    node_list: &NodeList<MultiRaftRole>,
    durables: &[Durable],
) -> Result<(), SetupError> {
    let servers: Vec<&str> = node_list
        .iter()
        .filter(|(_, node_spec)| !node_spec.role.is_client())
        .map(|(_, node_spec)| node_spec.name.as_str())
        .collect();
    for group in config.groups() {
        let unknown = |name: &&String| !servers.contains(&name.as_str());
        if let Some(name) = config.replicas(group).iter().find(unknown) {
            let known = servers.iter().map(|server| (*server).to_owned()).collect();
            let what = format!("groups: {group} has a replica on `{name}`, which is not a server");
            return Err(SetupError {
                at: SetupPart::NodeList,
                what,
                unknown: Some((name.clone(), known)),
            });
        }
    }
    for ((id, node_spec), durable) in node_list.iter().zip(durables) {
        if let MultiRaftRole::Client(settings) = &node_spec.role {
            check_client(id, settings, config)?;
            if *durable != Durable::default() {
                return Err(SetupError::new(SetupPart::Disk(id), "a client has no initial disk"));
            }
        }
        check_disk(durable, config).map_err(|what| SetupError::new(SetupPart::Disk(id), what))?;
    }
    Ok(())
}

fn check_disk(durable: &Durable, config: &MultiRaftConfig) -> Result<(), String> {
    let n = config.groups.len();
    for (group, state) in &durable.groups {
        if group.index() >= n {
            return Err(format!("groups: unknown group {group}; there are {n}"));
        }
        for write in state.initial_writes() {
            let key = write.key;
            let owner = config.map.group_of(write.key);
            if owner != *group {
                return Err(format!(
                    "groups.{group}: the log writes `{key}`, a key of {owner}; give each entry a \
                     `term`, a `value` and a `key` of {group}"
                ));
            }
        }
    }
    Ok(())
}

fn check_client(
    id: NodeId,
    settings: &ClientSettings,
    config: &MultiRaftConfig,
) -> Result<(), SetupError> {
    let at = SetupPart::Role(id);
    let zero = Some(Duration::ZERO);
    if settings.retry == zero || settings.give_up == zero {
        return Err(SetupError::new(at, "retry and give_up must be greater than 0"));
    }
    if settings.old_map && config.old_map.is_none() {
        return Err(SetupError::new(at, "old_map: the settings have no `old_map`"));
    }
    Ok(())
}
