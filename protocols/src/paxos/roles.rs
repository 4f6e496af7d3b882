//! The roles in scenario files.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{NodeId, NodeList, Role, SetupError, SetupPart};

use crate::kit::{ClientSettings, check_clients, quorum};

/// The role of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum PaxosRole {
    /// Begins ballots, and learns their results.
    Proposer {},
    /// Promises ballots and accepts proposals.
    Acceptor {},
    /// Learns from the acceptors what is chosen.
    Learner {},
    /// Proposer, acceptor and learner in one process.
    Server {},
    /// A client of Multi-Paxos.
    Client(ClientSettings),
}

impl Role for PaxosRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Proposer {} => "proposer",
            Self::Acceptor {} => "acceptor",
            Self::Learner {} => "learner",
            Self::Server {} => "server",
            Self::Client(_) => "client",
        }
    }

    fn is_client(&self) -> bool {
        matches!(self, Self::Client(_))
    }
}

impl PaxosRole {
    const fn client(&self) -> Option<&ClientSettings> {
        if let Self::Client(settings) = self { Some(settings) } else { None }
    }

    pub(super) const fn proposes(&self) -> bool {
        matches!(self, Self::Proposer {} | Self::Server {})
    }

    pub(super) const fn accepts(&self) -> bool {
        matches!(self, Self::Acceptor {} | Self::Server {})
    }

    pub(super) const fn only_learns(&self) -> bool {
        matches!(self, Self::Learner {})
    }

    /// Unlike a mere proposer, a learner needs the result even if it has no value of its own.
    pub(super) const fn is_learner(&self) -> bool {
        matches!(self, Self::Learner {} | Self::Server {})
    }

    pub(super) const fn learns(&self) -> bool {
        self.proposes() || self.only_learns()
    }
}

/// Returns the nodes whose role has a property.
pub(super) fn nodes(
    node_list: &NodeList<PaxosRole>,
    property: fn(&PaxosRole) -> bool,
) -> impl Iterator<Item = NodeId> {
    node_list.iter().filter(move |(_, node)| property(&node.role)).map(|(id, _)| id)
}

/// Returns the size of a majority of the acceptors.
pub(super) fn majority(node_list: &NodeList<PaxosRole>) -> usize {
    quorum::majority(nodes(node_list, PaxosRole::accepts).count())
}

pub(super) fn check(node_list: &NodeList<PaxosRole>, is_multi: bool) -> Result<(), SetupError> {
    let has = |property| nodes(node_list, property).next().is_some();
    if !has(PaxosRole::proposes) || !has(PaxosRole::accepts) {
        let what = "Paxos requires a `server`, or a `proposer` and an `acceptor`";
        return Err(SetupError::new(SetupPart::NodeList, what));
    }
    if !is_multi && let Some(id) = nodes(node_list, PaxosRole::is_client).next() {
        let what = "clients require `multi-paxos`; `paxos` has the admin command `propose`";
        return Err(SetupError::new(SetupPart::Role(id), what));
    }
    check_clients(node_list, PaxosRole::client)
}
