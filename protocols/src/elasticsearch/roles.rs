//! The roles of nodes.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{NodeId, NodeList};

use crate::kit::{ClientSettings, servers};

/// The role of a node. Every node of the cluster coordinates the requests that it receives.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[non_exhaustive]
pub enum ElasticsearchRole {
    /// A node that is master-eligible and holds shards.
    Server {},
    /// A master-eligible node without shards.
    MasterOnly {},
    /// A node that holds shards and is not master-eligible.
    Data {},
    /// A node that only coordinates requests.
    Coordinating {},
    /// A client.
    Client(ClientSettings),
}

impl ElasticsearchRole {
    pub(super) const fn client(&self) -> Option<&ClientSettings> {
        if let Self::Client(settings) = self { Some(settings) } else { None }
    }

    pub(super) const fn is_eligible(&self) -> bool {
        matches!(self, Self::Server {} | Self::MasterOnly {})
    }

    pub(super) const fn holds_data(&self) -> bool {
        matches!(self, Self::Server {} | Self::Data {})
    }
}

impl sim_engine::Role for ElasticsearchRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Server {} => "server",
            Self::MasterOnly {} => "master-only",
            Self::Data {} => "data",
            Self::Coordinating {} => "coordinating",
            Self::Client(_) => "client",
        }
    }

    fn is_client(&self) -> bool {
        self.client().is_some()
    }
}

pub(super) type Nodes = NodeList<ElasticsearchRole>;

pub(super) fn is_eligible(nodes: &Nodes, node: NodeId) -> bool {
    nodes.node_spec(node).role.is_eligible()
}

pub(super) fn eligible_nodes(nodes: &Nodes) -> impl Iterator<Item = NodeId> {
    nodes.ids().filter(|node| is_eligible(nodes, *node))
}

pub(super) fn data_nodes(nodes: &Nodes) -> impl Iterator<Item = NodeId> {
    nodes.ids().filter(|node| nodes.node_spec(*node).role.holds_data())
}

/// Returns the members of the cluster with which a run begins. `late` nodes join it afterwards,
/// unless it needs them: it is then a cluster whose masters or data nodes are all down.
pub(super) fn founders(nodes: &Nodes) -> Vec<NodeId> {
    let lacks_master = eligible_nodes(nodes).all(|node| nodes.is_late(node));
    let lacks_data = data_nodes(nodes).all(|node| nodes.is_late(node));
    let is_founder = |node: &NodeId| {
        let role = &nodes.node_spec(*node).role;
        let is_needed = lacks_master && role.is_eligible() || lacks_data && role.holds_data();
        is_needed || !nodes.is_late(*node)
    };
    servers(nodes).filter(is_founder).collect()
}
