//! The nodes of a system: expands groups and checks names.

use std::collections::BTreeSet;

use serde_json::Value;

use super::rules::plain_name;
use crate::document::{Complaint, Path};
use crate::file::{EXTERNAL, NODES_MAX, NodeListFile, ScenarioFile};

/// A node before its role is typed.
#[derive(Clone, Debug)]
pub struct NodeFile<'s> {
    pub name: String,
    pub role: &'s Value,
    pub place: Option<&'s str>,
    pub is_late: bool,
    pub(crate) durable: Option<&'s Value>,
    /// The path of its group.
    pub(crate) path: Path,
}

/// The path of the node list that a system uses: its own or the scenario's.
pub(crate) fn nodes_path(file: &ScenarioFile, system: usize) -> Path {
    let root = Path::root();
    let has_own = file.systems.get(system).is_some_and(|system| system.nodes.is_some());
    if has_own { root.key("systems").index(system).key("nodes") } else { root.key("nodes") }
}

/// The nodes of a system in the order of their ids.
pub fn nodes_of(file: &ScenarioFile, system: usize) -> Result<Vec<NodeFile<'_>>, Complaint> {
    let root = nodes_path(file, system);
    let own = file.systems.get(system).and_then(|system| system.nodes.as_ref());
    let is_external = file.systems.get(system).is_some_and(|system| system.protocol == EXTERNAL);
    let mut nodes: Vec<NodeFile<'_>> = Vec::new();
    let mut seen = BTreeSet::new();
    for (index, group) in own.unwrap_or(&file.nodes).iter().enumerate() {
        let path = root.index(index);
        // Maelstrom's servers begin at `n0`.
        let first = u32::from(!is_external || group.role.get("server").is_none());
        for (name, at) in names(group, first, &path)? {
            plain_name(&name, "node", &at)?;
            if !seen.insert(name.clone()) {
                return Err(Complaint::new(&at, format!("duplicate node `{name}`")));
            }
            nodes.push(NodeFile {
                name,
                role: &group.role,
                place: group.place.as_deref(),
                is_late: group.late,
                durable: group.durable.as_ref(),
                path: path.clone(),
            });
        }
    }
    if !(1..=NODES_MAX).contains(&nodes.len()) {
        let what = format!("there must be 1 to {NODES_MAX} nodes; found {}", nodes.len());
        return Err(Complaint::new(&root, what));
    }
    Ok(nodes)
}

/// The names of a group, each with the path that defines it.
fn names(group: &NodeListFile, first: u32, path: &Path) -> Result<Vec<(String, Path)>, Complaint> {
    if group.prefix.is_some() && group.count.is_none() {
        return Err(Complaint::new(&path.key("prefix"), "`prefix` requires `count`"));
    }
    match (&group.name, &group.names, group.count) {
        (Some(name), None, None) => Ok(vec![(name.clone(), path.key("name"))]),
        (None, Some(names), None) => {
            let path = path.key("names");
            Ok(names.iter().enumerate().map(|(n, name)| (name.clone(), path.index(n))).collect())
        }
        (None, None, Some(count)) => {
            let at = path.key("count");
            if count == 0 || usize::try_from(count).is_ok_and(|count| count > NODES_MAX) {
                let what = format!("`count` must be between 1 and {NODES_MAX}; found {count}");
                return Err(Complaint::new(&at, what));
            }
            let prefix = group.prefix.as_deref().unwrap_or("n");
            let at = if group.prefix.is_some() { path.key("prefix") } else { at };
            Ok((first..first + count).map(|n| (format!("{prefix}{n}"), at.clone())).collect())
        }
        (Some(_), ..) | (None, Some(_), Some(_)) | (None, None, None) => {
            let what = "a group of nodes must have exactly one of `name`, `names` and `count`";
            Err(Complaint::new(path, what))
        }
    }
}
