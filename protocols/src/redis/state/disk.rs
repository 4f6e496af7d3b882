//! What a server has on disk: `dump.rdb` and the part of `redis.conf` that commands rewrite.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Key, NodeId};

use super::keyspace::{Item, Keyspace, Value};
use super::replication_id::Position;
use super::sentinel::Monitor;
use crate::redis::state::cluster::{Edit, NodesConf};

/// A snapshot of the keyspace.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Rdb {
    /// The keys. Shared with the server until it writes, as the memory of a forked process.
    pub keyspace: Arc<Keyspace>,
    /// The position of the server.
    pub position: Option<Position>,
    /// Whether replicas can continue there: the server had a replication stream.
    pub is_resumable: bool,
}

/// The files of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    /// The last snapshot.
    pub rdb: Option<Rdb>,
    /// The line `replicaof` of the configuration, if a command has rewritten it: the master, or
    /// `None` for a server that is one itself.
    pub replica_of: Option<Option<NodeId>>,
    /// `sentinel.conf`: what a Sentinel keeps.
    pub monitor: Option<Monitor>,
    /// `nodes.conf`: what a node of a cluster keeps.
    pub nodes: NodesConf,
}

/// A change of the files.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Change {
    /// Replaces or removes the snapshot.
    Rdb(Option<Rdb>),
    /// Rewrites the configuration.
    ReplicaOf(Option<NodeId>),
    /// Rewrites the configuration of a Sentinel.
    Monitor(Monitor),
    /// Changes the configuration of a node of a cluster.
    Nodes(Edit),
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Rdb(Some(_)) => "dump.rdb",
            Self::Rdb(None) => "no dump.rdb",
            Self::ReplicaOf(_) => "redis.conf",
            Self::Monitor(_) => "sentinel.conf",
            Self::Nodes(_) => "nodes.conf",
        })
    }
}

/// The initial content of `dump.rdb`: `{"keys": {"x": 1}}`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Initial {
    /// Keys with their values.
    keys: BTreeMap<Key, i64>,
    /// The number of additional keys, `k0`, `k1` and so on.
    more_keys: u32,
    /// The length of each value in bytes, if it is longer than the number.
    value_bytes: u32,
}

impl sim_engine::Durable for Disk {
    type Delta = Change;
    type Initial = Initial;

    fn apply(&mut self, change: &Change) {
        match change {
            Change::Rdb(rdb) => self.rdb.clone_from(rdb),
            Change::ReplicaOf(master) => self.replica_of = Some(*master),
            Change::Monitor(monitor) => self.monitor = Some(monitor.clone()),
            Change::Nodes(edit) => self.nodes.apply(edit),
        }
    }

    fn bytes(change: &Change) -> u32 {
        match change {
            Change::Rdb(Some(rdb)) => u32::try_from(rdb.keyspace.bytes()).unwrap_or(u32::MAX),
            Change::Rdb(None) | Change::ReplicaOf(_) => 64,
            Change::Monitor(_) | Change::Nodes(_) => 1024,
        }
    }

    /// Redis logs the error and continues (`configRewriteCommand`, `rdbSave`).
    fn may_fail(change: &Change) -> bool {
        matches!(change, Change::Rdb(_) | Change::ReplicaOf(_))
    }

    fn initial(initial: &Initial, _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        let mut keyspace = Keyspace::default();
        let numbered =
            (0..initial.more_keys).filter_map(|n| Some((format!("k{n}").parse().ok()?, 0)));
        for (key, number) in numbered.chain(initial.keys.iter().map(|(key, value)| (*key, *value)))
        {
            let value = Value::padded(number, initial.value_bytes);
            keyspace.set(key, Item { value, expires_at: None });
        }
        let rdb = Rdb { keyspace: Arc::new(keyspace), position: None, is_resumable: false };
        let rdb = Some(rdb).filter(|rdb| !rdb.keyspace.is_empty());
        Ok(Self { rdb, ..Self::default() })
    }
}
