//! Builds clusters from the tables of their nodes.

use std::cmp::Reverse;

use partitura::Problem;
use sim_engine::VecMap;

use super::nodes::{Node, SLOTS, Table};
use super::source::Source;
use super::{SERVER_PORT, addresses, configure_servers};
use crate::deployment::{Address, Kind, Process, Role, Settings};
use crate::read::notes::Notes;
use crate::read::{Found, connected};

#[derive(Clone, Copy)]
struct View<'s, 'a> {
    source: &'s Source<'a>,
    table: &'s Table<'a>,
}

pub(super) fn systems<'a>(
    sources: &[Source<'a>],
    notes: &mut Notes,
) -> Result<Vec<Found<'a>>, Problem> {
    let mut views: Vec<View<'_, 'a>> = sources
        .iter()
        .filter_map(|source| Some(View { source, table: source.table.as_ref()? }))
        .collect();
    if views.iter().any(|view| view.table.assigned() > 0) {
        for empty in views.extract_if(.., |view| view.table.assigned() == 0) {
            notes.assume(format!("{} is left out: it lists no slots.", empty.source.path));
        }
    }
    let clusters = connected(views, |one, other| {
        one.table.nodes.keys().any(|id| other.table.nodes.contains_key(id))
            || (one.source.owner.is_some() && one.source.owner == other.source.owner)
    });
    let mut systems = Vec::new();
    for views in clusters {
        let (outdated, current): (Vec<View<'_, 'a>>, Vec<View<'_, 'a>>) =
            views.iter().copied().partition(|view| is_superseded(*view, &views));
        // The others may have a node as idle, or not at all.
        let fullest = current.iter().min_by_key(|view| {
            let table = view.table;
            Reverse(table.nodes.keys().filter(|id| !table.is_idle(id)).count())
        });
        let Some(&first) = fullest else { continue };
        for view in &current {
            compare(first.table, view.table)?;
        }
        if outdated.iter().any(|view| compare(first.table, view.table).is_err()) {
            notes.outdated("nodes.conf");
        }
        check_coverage(first, &views, sources, notes)?;
        let mut processes = processes(first.table, &current, notes)?;
        let flagged: Vec<Settings> = processes.iter().map(|node| node.settings.clone()).collect();
        configure_servers(Kind::Cluster, &mut processes, sources, notes)?;
        for (process, settings) in processes.iter_mut().zip(flagged) {
            process.settings.extend(settings);
        }
        let name = "cluster".to_owned();
        systems.push(Found { path: first.source.path, kind: Kind::Cluster, name, processes });
    }
    let members = addresses(&systems);
    for source in sources.iter().filter(|source| source.is_cluster) {
        if systems.is_empty() {
            let hint = "add a nodes.conf, or the output of `redis-cli cluster nodes`";
            return Err(source.at.problem("no file lists the nodes of this cluster", hint));
        }
        if source.owner.as_ref().is_some_and(|owner| !members.contains(owner)) {
            notes.assume("The files of a node that no cluster lists are left out.");
        }
    }
    Ok(systems)
}

/// Whether this is the file of a node that has failed, or whose running state is given.
fn is_superseded(view: View<'_, '_>, views: &[View<'_, '_>]) -> bool {
    let Some(id) = view.source.id else { return false };
    view.table.is_file
        && views.iter().filter(|other| !other.table.is_file).any(|other| {
            other.source.id == Some(id) || other.table.nodes.get(id).is_some_and(Node::is_suspected)
        })
}

fn compare<'a>(one: &Table<'a>, other: &Table<'a>) -> Result<(), Problem> {
    for (left, right) in [(one, other), (other, one)] {
        for (id, node) in &left.nodes {
            if left.is_idle(id) || (node.slots.is_empty() && right.is_idle(id)) {
                continue;
            }
            let Some(twin) = right.nodes.get(id) else {
                return Err(node.at.contradicts(right.end, "that list ends without this node"));
            };
            if node.master != twin.master || node.slots != twin.slots {
                return Err(twin
                    .at
                    .contradicts(node.at, "the node has another role or other slots"));
            }
            // A node can be wrong about its own address.
            let is_certain = |node: &Node<'_>| node.host.is_some() && !node.has("myself");
            if is_certain(node) && is_certain(twin) && node.host != twin.host {
                return Err(twin.at.contradicts(node.at, "the node has two addresses"));
            }
        }
    }
    Ok(())
}

/// Missing slots are more often a cut paste than a real gap, so a gap needs a confirmation.
fn check_coverage(
    view: View<'_, '_>,
    views: &[View<'_, '_>],
    sources: &[Source<'_>],
    notes: &mut Notes,
) -> Result<(), Problem> {
    let count = view.table.assigned();
    let is_confirmed = view.table.is_file
        || views.iter().filter(|other| other.table.assigned() == count).count() > 1
        || sources.iter().any(|source| source.slots_assigned == Some(count));
    if count < SLOTS && !is_confirmed {
        let what = format!("the output is truncated: {count} of {SLOTS} slots have a master");
        let hint = "copy the whole output; if the gap is real, add the output of `CLUSTER INFO`";
        return Err(view.table.end.problem(what, hint));
    }
    if count == 0 {
        let hint = "give the files of a cluster that has been created";
        return Err(view.table.end.problem("no node of this cluster has slots", hint));
    }
    // Only `--cluster check` has no flags, and it counts the replicas itself.
    let has_flags = view.table.nodes.values().any(|node| !node.flags.is_empty());
    if has_flags && views.iter().all(|other| other.source.id.is_none()) {
        notes.assume("The list of nodes is taken as complete, although no line has `myself`.");
    }
    Ok(())
}

fn processes(
    table: &Table<'_>,
    views: &[View<'_, '_>],
    notes: &mut Notes,
) -> Result<Vec<Process>, Problem> {
    let mut by_id: VecMap<&str, Address> = VecMap::new();
    let mut lines = VecMap::new();
    for (&id, node) in &table.nodes {
        let own_view = views.iter().find(|view| view.source.id == Some(id));
        let port = if node.port == 0 { SERVER_PORT } else { node.port };
        let address = own_view
            .and_then(|view| view.source.owner.clone())
            .or_else(|| views.iter().find_map(|view| view.table.nodes.get(id)?.address()))
            .unwrap_or_else(|| notes.own_host(port));
        if let Some(other) = lines.insert(address.clone(), node.at) {
            return Err(node.at.contradicts(other, &format!("two nodes are at {address}")));
        }
        by_id.insert(id, address);
    }
    let mut processes = Vec::new();
    for ((&id, node), address) in table.nodes.iter().zip(by_id.values()) {
        let role = match node.master.and_then(|master| by_id.get(master)) {
            Some(master) => Role::Replica { master: master.clone() },
            None => Role::Master { slots: node.slots.clone() },
        };
        let mut settings = Settings::new();
        if node.has("nofailover") {
            settings.insert("cluster-replica-no-failover", "yes".to_owned());
        }
        let mut reports = views.iter().filter_map(|view| view.table.nodes.get(id));
        let is_down = reports.clone().any(Node::is_down);
        if !is_down && reports.any(Node::is_suspected) {
            notes.assume("A node with `fail?` is up: the flag is only the suspicion of one node.");
        }
        processes.push(Process { is_down, ..Process::new(address.clone(), role, settings) });
    }
    Ok(processes)
}
