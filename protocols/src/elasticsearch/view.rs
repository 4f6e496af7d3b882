//! A node in figures and tables.

use sim_engine::{Detail, Meaning, NodeView, RoleClass, Row, Standing};

use super::cluster::Mode;
use super::disk::{Disk, Store};
use super::roles::ElasticsearchRole;
use super::server::Server;
use super::shard::{CopyRole, LocalShard};
use crate::kit::to_u64;

/// If the index has one shard, the bar of a data node shows its copy and its primary term. Other
/// bars show the place of the node in the cluster, and the term of its master.
pub(super) fn standing(server: &Server) -> Standing {
    if let Some(local) = copy_on_bar(server) {
        let (role, class) = match local.role {
            CopyRole::Primary(_) => ("primary", RoleClass::Leader),
            CopyRole::Replica => ("replica", RoleClass::Follower),
            _ => ("initializing", RoleClass::Candidate),
        };
        return Standing { role, class, leads: false, epoch: local.copy.term };
    }
    let epoch = server.disk.term;
    let (role, class) = match server.parts.cluster.mode {
        Mode::Master(_) => ("master", RoleClass::Leader),
        _ if !server.role.is_eligible() => {
            return Standing { role: "node", class: RoleClass::Observer, leads: false, epoch: 0 };
        }
        Mode::Follower(_) => ("follower", RoleClass::Follower),
        Mode::Candidate => ("candidate", RoleClass::Candidate),
    };
    Standing { role, class, leads: class == RoleClass::Leader, epoch }
}

fn copy_on_bar(server: &Server) -> Option<&LocalShard> {
    let is_data = server.role == ElasticsearchRole::Data {};
    let has_one_shard = server.parts.applied.state.shards.len() == 1;
    if is_data && has_one_shard { server.parts.shards.only() } else { None }
}

pub(super) fn meanings(server: &Server) -> Vec<Meaning> {
    let is_on_bar = copy_on_bar(server).is_some();
    vec![
        Meaning::Positions { name: "seq_no", first: 1 },
        Meaning::SecondEpoch { name: "primary term", sign: "P", is_on_bar },
        Meaning::CommitLine("global checkpoint"),
    ]
}

pub(super) fn of_memory(server: &Server) -> NodeView {
    let shards = &server.parts.shards;
    let name = |local: &LocalShard| {
        let letter = if matches!(local.role, CopyRole::Primary(_)) { 'P' } else { 'R' };
        format!("{letter}{}", local.copy.shard)
    };
    let copies: Vec<String> = shards.all().map(name).collect();
    let mut rows = vec![
        match server.parts.applied.master {
            Some(master) => Row::of_node("applied master", master, ""),
            None => Row::plain("applied master", "none"),
        },
        Row::plain("copies", if copies.is_empty() { "–".to_owned() } else { copies.join(" ") }),
    ];
    let only = if server.disk.accepted.shards.len() == 1 { shards.only() } else { None };
    let Some(local) = only else {
        return NodeView { rows, ..of_disk(&server.disk) };
    };
    let checkpoints = local.copy.checkpoints;
    rows.push(Row::plain("local checkpoint", checkpoints.local.to_string()));
    rows.push(Row::plain("global checkpoint", checkpoints.global.to_string()));
    let store = server.disk.stores.get(&local.copy.shard);
    NodeView { cells: store.map(|store| store.cells(checkpoints.global)).unwrap_or_default(), rows }
}

/// The translog is shown if the index has one shard.
pub(super) fn of_disk(disk: &Disk) -> NodeView {
    let cells = |store: &Store| store.cells(store.global_checkpoint);
    let store = if disk.accepted.shards.len() == 1 { disk.stores.values().next() } else { None };
    NodeView { cells: store.map(cells).unwrap_or_default(), rows: Vec::new() }
}

pub(super) fn details(server: &Server) -> Vec<(&'static str, Detail)> {
    let documents = server.parts.shards.all().map(|local| local.copy.documents.len()).sum();
    let voters = server.disk.accepted.voters.iter().map(|voter| voter.node).collect();
    vec![
        ("documents", Detail::Number(to_u64(documents))),
        ("voters", Detail::Nodes(voters)),
        ("version", Detail::Number(server.parts.applied.state.version)),
    ]
}
