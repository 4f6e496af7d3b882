//! What Sentinels keep on disk, and the commands that only they execute.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use sim_engine::{Detail, NodeId};

use crate::kit::ToDetail;

/// The content of `sentinel.conf`, which a Sentinel rewrites after each change.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Monitor {
    /// The master.
    pub master: NodeId,
    /// The epoch of the failover that made it the master. A greater one replaces it.
    pub config_epoch: u64,
    /// The epoch of the last vote.
    pub leader_epoch: u64,
    /// The highest known epoch.
    pub current_epoch: u64,
    /// The replicas of the master.
    pub replicas: BTreeSet<NodeId>,
    /// The other Sentinels. A Sentinel that is gone stays here, and counts for the majority.
    pub sentinels: BTreeSet<NodeId>,
    /// The [addresses](sim_engine::NodeList::address) of all these, unless they are the first ones.
    pub addresses: BTreeMap<NodeId, u32>,
    /// The [IDs](super::Hello::id) of the other Sentinels, unless they are the first ones.
    pub ids: BTreeMap<NodeId, u32>,
    /// The number of further Sentinels whose ID and address no longer exist.
    pub vanished: usize,
}

/// A command that only Sentinels execute.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Query {
    /// `SENTINEL get-master-addr-by-name`.
    MasterAddress,
    /// `SENTINEL is-master-down-by-addr`: whether the receiver considers the master down.
    IsMasterDown {
        /// The master.
        master: NodeId,
        /// The epoch of the sender.
        epoch: u64,
        /// Also requests a vote for the sender.
        wants_vote: bool,
    },
}

impl fmt::Display for Query {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::MasterAddress => f.write_str("get master"),
            Self::IsMasterDown { wants_vote: true, epoch, .. } => write!(f, "vote? epoch {epoch}"),
            Self::IsMasterDown { .. } => f.write_str("master down?"),
        }
    }
}

/// The kind of an instance in the view of a Sentinel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum SubjectKind {
    /// The monitored master.
    Master,
    /// A replica of the master.
    Slave,
    /// Another Sentinel.
    Sentinel,
}

/// The instance that an event of a Sentinel is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Subject {
    /// Its kind.
    pub kind: SubjectKind,
    /// The instance.
    pub node: NodeId,
    /// The monitored master.
    pub master: NodeId,
}

impl Subject {
    /// Returns the text of events: `master mymaster redis1`, or `slave redis2 @ mymaster redis1`.
    pub fn payload(&self) -> Vec<(&'static str, Detail)> {
        let text = |text: &str| ("", Detail::Text(text.to_owned()));
        let node = |node| ("", Detail::Node(node));
        let kind = match self.kind {
            SubjectKind::Master => return vec![text("master mymaster"), node(self.node)],
            SubjectKind::Slave => "slave",
            SubjectKind::Sentinel => "sentinel",
        };
        vec![text(kind), node(self.node), text("@ mymaster"), node(self.master)]
    }

    /// Returns the text of events, with an addition.
    pub fn payload_with(&self, more: String) -> Vec<(&'static str, Detail)> {
        let mut payload = self.payload();
        payload.push(("", Detail::Text(more)));
        payload
    }
}

impl ToDetail for Subject {
    fn to_detail(&self) -> Detail {
        Detail::Node(self.node)
    }
}
