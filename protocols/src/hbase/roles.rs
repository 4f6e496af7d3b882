//! The roles of nodes, and the ports of their links.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{NodeList, SetupError};

use crate::hosted::require_roles;
use crate::kit::only_node;
use crate::zab::{self, ZabRole};

pub(super) const MASTER: &str = "master";
pub(super) const REGION_SERVER: &str = "region-server";
pub(super) const HDFS: &str = "hdfs";
pub(super) const ZOOKEEPER: &str = "zookeeper";

/// The role of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[non_exhaustive]
pub enum HbaseRole {
    /// A master. One is active, and the others are its backups.
    Master {},
    /// A RegionServer. At the start, the first one gets `hbase:meta`, the next one R1, and so on.
    RegionServer {},
    /// All of HDFS.
    Hdfs {},
    /// A ZooKeeper server.
    Zookeeper {},
    /// A client.
    Client {},
}

impl HbaseRole {
    pub(super) fn in_zookeeper(&self) -> ZabRole {
        if matches!(self, Self::Zookeeper {}) {
            ZabRole::Server {}
        } else {
            ZabRole::Client(zab::ClientSettings::default())
        }
    }
}

impl sim_engine::Role for HbaseRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Master {} => MASTER,
            Self::RegionServer {} => REGION_SERVER,
            Self::Hdfs {} => HDFS,
            Self::Zookeeper {} => ZOOKEEPER,
            Self::Client {} => "client",
        }
    }

    fn is_client(&self) -> bool {
        matches!(self, Self::Client {})
    }
}

pub(super) fn check(node_list: &NodeList<HbaseRole>) -> Result<(), SetupError> {
    only_node(node_list, HDFS)?;
    require_roles(node_list, &[MASTER, REGION_SERVER, ZOOKEEPER])
}

/// Distinguishes the links between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Port {
    Rpc,
    Zookeeper(zab::Port),
}

impl sim_engine::Port for Port {
    fn name(self) -> &'static str {
        match self {
            Self::Rpc => "rpc",
            Self::Zookeeper(port) => port.name(),
        }
    }
}
