//! The roles of nodes, and the ports of their links.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Never, NodeId};

use super::topic::Partition;
use crate::kit::ClientSettings;
use crate::raft::{self, RaftRole};
use crate::zab::{self, ZabRole};

/// The role of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[non_exhaustive]
pub enum KafkaRole {
    /// A broker. The replicas of the first partition are on the first brokers, and the first one
    /// leads it.
    Broker {},
    /// A node that stores the metadata: a KRaft controller or a ZooKeeper server, as `mode` says.
    Quorum {},
    /// A producer for writes and appends, and a consumer for reads. It asks `contact` for leaders;
    /// `retry` and `give_up` replace `request_timeout` and `delivery_timeout`.
    Client(ClientSettings),
}

impl KafkaRole {
    pub(super) const fn client(&self) -> Option<&ClientSettings> {
        if let Self::Client(settings) = self { Some(settings) } else { None }
    }

    pub(super) fn in_raft(&self) -> RaftRole {
        match self {
            Self::Quorum {} => RaftRole::Server {},
            Self::Broker {} | Self::Client(_) => RaftRole::Client(raft::ClientSettings::default()),
        }
    }

    pub(super) fn in_zookeeper(&self) -> ZabRole {
        match self {
            Self::Quorum {} => ZabRole::Server {},
            Self::Broker {} | Self::Client(_) => ZabRole::Client(zab::ClientSettings::default()),
        }
    }
}

impl sim_engine::Role for KafkaRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Broker {} => "broker",
            Self::Quorum {} => "quorum",
            Self::Client(_) => "client",
        }
    }

    fn is_client(&self) -> bool {
        self.client().is_some()
    }
}

/// The purpose of a connection, which has one request at a time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Line {
    /// A broker fetches the metadata from the active controller.
    #[default]
    Metadata,
    /// A broker registers, sends heartbeats, and asks for a controlled shutdown.
    Lifecycle,
    /// A follower reaches the leader.
    Leader(Partition),
    /// The leader proposes another ISR.
    Proposal(Partition),
    /// The controller that ZooKeeper has elected reaches this broker.
    Control(NodeId),
    /// A client reaches this broker.
    Broker(NodeId),
    /// A node passes the command of an administrator to the controller.
    Admin,
}

impl From<Line> for u64 {
    fn from(line: Line) -> Self {
        match line {
            Line::Metadata => 0,
            Line::Lifecycle => 1,
            Line::Leader(partition) => 2 << 16 | Self::from(partition),
            Line::Proposal(partition) => 3 << 16 | Self::from(partition),
            Line::Control(broker) => 4 << 16 | Self::from(broker.number()),
            Line::Broker(broker) => 5 << 16 | Self::from(broker.number()),
            Line::Admin => 6 << 16,
        }
    }
}

/// Distinguishes the links between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Port {
    Kafka(Line),
    Raft(Never),
    Zookeeper(zab::Port),
}

impl sim_engine::Port for Port {
    fn name(self) -> &'static str {
        match self {
            Self::Kafka(Line::Metadata) => "metadata",
            Self::Kafka(Line::Leader(_) | Line::Broker(_)) => "data",
            Self::Kafka(Line::Lifecycle | Line::Proposal(_) | Line::Control(_) | Line::Admin) => {
                "control"
            }
            Self::Raft(never) => match never {},
            Self::Zookeeper(port) => port.name(),
        }
    }
}
