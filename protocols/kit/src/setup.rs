//! Checks of the nodes of a scenario.

use sim_engine::{Duration, NodeId, NodeList, Role, SetupError, SetupPart};

use super::role::{ClientSettings, servers};

/// Returns the nodes with a role of this kind.
pub fn of_kind<R: Role>(node_list: &NodeList<R>, kind: &str) -> impl Iterator<Item = NodeId> {
    node_list.iter().filter(move |(_, node_spec)| node_spec.role.kind() == kind).map(|(id, _)| id)
}

/// Returns the only node with a role of this kind.
pub fn only_node<R: Role>(node_list: &NodeList<R>, kind: &str) -> Result<NodeId, SetupError> {
    match of_kind(node_list, kind).collect::<Vec<_>>()[..] {
        [id] => Ok(id),
        ref all => {
            let what = format!("exactly one node must have the role `{kind}`; found {}", all.len());
            Err(SetupError::new(SetupPart::NodeList, what))
        }
    }
}

/// Checks the contacts and timeouts of all clients. `settings` returns `None` for other roles.
pub fn check_clients<R>(
    node_list: &NodeList<R>,
    settings: fn(&R) -> Option<&ClientSettings>,
) -> Result<(), SetupError> {
    let known: Vec<String> = servers(node_list).map(|id| node_list.name(id).to_owned()).collect();
    for (id, node_spec) in node_list.iter() {
        let (Some(client), at) = (settings(&node_spec.role), SetupPart::Role(id)) else { continue };
        if let Some(name) = client.contact.clone().filter(|name| !known.contains(name)) {
            let what = format!("`contact` must name a node that is not a client; found `{name}`");
            return Err(SetupError { at, what, unknown: Some((name, known)) });
        }
        if [client.retry, client.give_up].contains(&Some(Duration::ZERO)) {
            return Err(SetupError::new(at, "`retry` and `give_up` must be greater than 0"));
        }
    }
    Ok(())
}
