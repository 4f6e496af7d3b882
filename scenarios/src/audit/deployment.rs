//! A deployment as its files describe it: systems, their processes, and their settings.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::RangeInclusive;

/// All that the files describe.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Deployment {
    pub(crate) systems: Vec<System>,
    /// What the files leave open, and what was taken instead: one sentence each.
    pub(crate) assumed: Vec<String>,
    /// The names of directives that can change a result, but that no model has.
    pub(crate) not_modeled: BTreeSet<String>,
    pub(crate) files_read: usize,
    /// The files in folders that describe no deployment.
    pub(crate) files_skipped: usize,
}

/// Processes that are simulated together. Each master that Sentinels monitor is a system.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct System {
    pub(crate) kind: Kind,
    /// The master's name in Sentinel, or else its address; `cluster`; `ensemble`.
    pub(crate) name: String,
    /// By address; those of ZooKeeper by server id.
    pub(crate) processes: Vec<Process>,
    pub(crate) version: Option<Version>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    /// A Redis master and its replicas, without automatic failover.
    Replication,
    Sentinel,
    Cluster,
    ZooKeeper,
    Etcd,
}

/// The program that the processes run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Version {
    /// `Redis`, `Valkey`, `ZooKeeper` or `etcd`.
    pub(crate) product: &'static str,
    /// `[7, 0, 15]`; empty if only the product is known.
    pub(crate) number: Vec<u32>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Process {
    /// Where clients reach it.
    pub(crate) address: Address,
    pub(crate) role: Role,
    pub(crate) settings: Settings,
    /// Whether the files show that it has failed already.
    pub(crate) is_down: bool,
}

/// Modeled options with valid values, both as the real system spells them: `appendonly` is `yes`.
/// An absent option has the default of the real system.
pub(crate) type Settings = BTreeMap<&'static str, String>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// Only a master of a cluster has slots. They are sorted, and adjacent ranges are joined.
    Master { slots: Vec<RangeInclusive<u16>> },
    /// Its master is a process of the same system.
    Replica { master: Address },
    Sentinel,
    /// A voting member of ZooKeeper or etcd.
    Voter,
    /// An observer of ZooKeeper, or a learner of etcd.
    Observer,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Address {
    /// An IP address, or a name in lower case.
    pub(crate) host: String,
    pub(crate) port: u16,
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { host, port } = self;
        if host.contains(':') { write!(f, "[{host}]:{port}") } else { write!(f, "{host}:{port}") }
    }
}
