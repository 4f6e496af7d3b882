//! The projection from a server to the Raft server of one group.

use std::fmt;

use sim_engine::embed::Projection;
use sim_engine::{NodeList, Operation};

use crate::multi_raft::MultiRaftNode;
use crate::multi_raft::config::MultiRaftConfig;
use crate::multi_raft::durable::{Delta, Durable};
use crate::multi_raft::facts::Fact;
use crate::multi_raft::group::node_list_of;
use crate::multi_raft::map::{GroupId, key_of};
use crate::multi_raft::message::Message;
use crate::multi_raft::roles::MultiRaftRole;
use crate::raft;
use crate::raft::{RaftConfig, RaftNode, RaftRole};

/// The Raft servers of one group.
#[derive(Clone, Debug)]
pub struct GroupProjection {
    group: GroupId,
    node_list: NodeList<RaftRole>,
    /// The durable state of a server without a replica.
    empty: raft::Durable,
}

impl fmt::Display for GroupProjection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.group.fmt(f)
    }
}

impl Projection for GroupProjection {
    type Host = MultiRaftNode;
    type Embedded = RaftNode;

    fn all(config: &MultiRaftConfig, node_list: &NodeList<MultiRaftRole>) -> Vec<Self> {
        let projection = |group| Self {
            group,
            node_list: node_list_of(group, config, node_list),
            empty: raft::Durable::default(),
        };
        config.groups().map(projection).collect()
    }

    fn config<'a>(&self, config: &'a MultiRaftConfig) -> &'a RaftConfig {
        &config.raft
    }

    fn node_list(&self) -> &NodeList<RaftRole> {
        &self.node_list
    }

    fn memory<'a>(&'a self, host: &'a MultiRaftNode) -> Option<&'a RaftNode> {
        host.server()?.replica(self.group)
    }

    fn durable<'a>(&'a self, durable: &'a Durable) -> &'a raft::Durable {
        durable.groups.get(&self.group).unwrap_or(&self.empty)
    }

    fn message(&self, message: &Message) -> Option<raft::Message> {
        match message {
            Message::Raft { group, message } => (*group == self.group).then(|| message.clone()),
            Message::Request(request) => (request.group == self.group).then(|| request.for_raft()),
            Message::StaleMap { .. } => None,
        }
    }

    fn delta(&self, delta: &Delta) -> Option<raft::Delta> {
        (delta.group == self.group).then(|| delta.delta.clone())
    }

    fn fact(&self, fact: &Fact) -> Option<raft::Fact> {
        match fact {
            Fact::Raft { group, fact } => (*group == self.group).then(|| fact.clone()),
            Fact::StaleMapRefused { .. } | Fact::MapRefreshed { .. } => None,
        }
    }

    fn took_part(&self, host: &MultiRaftNode) -> bool {
        host.server().is_some_and(|server| server.has_stepped(self.group))
    }

    fn serves(&self, config: &MultiRaftConfig, operation: &Operation) -> bool {
        key_of(operation).is_some_and(|key| config.map.group_of(key) == self.group)
    }
}
