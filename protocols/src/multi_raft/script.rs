//! Scripts for Multi-Raft.

use sim_engine::script::{Scripted, ScriptedNodes};
use sim_engine::{Duration, NodeList};

use super::config::MultiRaftConfig;
use super::durable::Durable;
use super::map::{GroupId, PartitionMap, Range};
use super::message::Message;
use super::roles::{ClientSettings, MultiRaftRole};
use super::{MultiRaft, MultiRaftNode};
use crate::kit::script_node;
use crate::raft::{Raft, RaftConfig};

impl Scripted for MultiRaft {
    /// `nodes 3 1`: servers `1`, `2`, `3` with replicas of two groups, and the client `c1`. Keys
    /// from `m` on belong to `g2`. With `old-map`, clients start with a map in which `g1` has all
    /// keys.
    fn node_list(words: &[&str]) -> Result<ScriptedNodes<MultiRaftNode>, String> {
        let usage = || "write `nodes <servers> <clients> [old-map]`".to_owned();
        let (servers, clients, old_map) = match words {
            [servers, clients] => (servers, clients, false),
            [servers, clients, "old-map"] => (servers, clients, true),
            _ => return Err(usage()),
        };
        let servers: u16 = servers.parse().map_err(|_| usage())?;
        let clients: u16 = clients.parse().map_err(|_| usage())?;
        let first = Range { from: None, group: GroupId::at(0) };
        let second = Range { from: "m".parse().ok(), group: GroupId::at(1) };
        let replicas: Vec<String> = (1..=servers).map(|n| n.to_string()).collect();
        let config = MultiRaftConfig {
            raft: RaftConfig { client_give_up: Duration::secs(10), ..RaftConfig::paper() },
            groups: vec![replicas.clone(), replicas.clone()],
            map: PartitionMap { epoch: 2, ranges: vec![first, second] },
            old_map: Some(PartitionMap { epoch: 1, ranges: vec![first] }),
            first_leaders: false,
        };
        let settings = ClientSettings { old_map, ..ClientSettings::default() };
        let client = |n| script_node(format!("c{n}"), MultiRaftRole::Client(settings.clone()));
        let servers = replicas.into_iter().map(|name| script_node(name, MultiRaftRole::Server {}));
        Ok((config, NodeList::new(servers.chain((1..=clients).map(client)).collect())))
    }

    fn message(message: &Message) -> String {
        match message {
            Message::Raft { group, message } => format!("{group} {}", Raft::message(message)),
            Message::Request(request) => format!(
                "{} Request map={} seq={} {}",
                request.group, request.epoch, request.seq, request.operation
            ),
            Message::StaleMap { seq, map } => format!("StaleMap seq={seq} map={}", map.epoch),
        }
    }

    /// Returns the states of all groups.
    fn summary(node: &MultiRaftNode, durable: &Durable) -> String {
        let MultiRaftNode::Server(server) = node else { return "client".to_owned() };
        let groups = (0..super::map::GROUPS_MAX).map(GroupId::at);
        let states = groups.filter_map(|group| {
            let nothing = crate::raft::state::Durable::default();
            let durable = durable.groups.get(&group).unwrap_or(&nothing);
            Some(format!("{group}: {}", Raft::summary(server.replica(group)?, durable)))
        });
        states.collect::<Vec<_>>().join(" | ")
    }
}
