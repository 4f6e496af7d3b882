//! The roles in scenario files.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{NodeId, NodeList};

/// The role of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(rename = "ShardingRole")]
pub enum Role {
    /// The node that stores and changes the map.
    Coordinator {},
    /// A node that stores keys.
    Server {
        /// The server is not in the first map.
        #[serde(default)]
        spare: bool,
        /// Its first position on a ring; random if absent.
        position: Option<u64>,
    },
    /// A client.
    Client {},
}

impl sim_engine::Role for Role {
    fn kind(&self) -> &'static str {
        match self {
            Self::Coordinator {} => "coordinator",
            Self::Server { .. } => "server",
            Self::Client {} => "client",
        }
    }

    fn is_client(&self) -> bool {
        matches!(self, Self::Client {})
    }
}

pub(super) fn coordinators(nodes: &NodeList<Role>) -> impl Iterator<Item = NodeId> {
    nodes.ids().filter(|id| nodes.node_spec(*id).role == Role::Coordinator {})
}

pub(super) fn coordinator(nodes: &NodeList<Role>) -> NodeId {
    coordinators(nodes).next().expect("the nodes were checked")
}

/// Returns the servers of the first map.
pub(super) fn first_members(nodes: &NodeList<Role>) -> Vec<NodeId> {
    let is_member = |role: &Role| matches!(role, Role::Server { spare: false, .. });
    nodes.ids().filter(|id| is_member(&nodes.node_spec(*id).role)).collect()
}
