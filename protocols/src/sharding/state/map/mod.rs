//! The map from keys to servers.

mod meanings;

use sim_engine::{Key, NodeId};

use super::table::Table;
use crate::kit::{to_u64, uniform_hash, wrapped};
use crate::redis::cluster::{SLOTS, key_slot};
use crate::sharding::config::{Scheme, ShardingConfig};

/// Returns the configured position of a server on a ring.
type Position<'a> = &'a dyn Fn(NodeId) -> Option<u64>;

/// The map. Each scheme assigns a key to a shard, and the shard to servers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Map {
    config: ShardingConfig,
    /// Selects the hash function, so that seeds differ.
    salt: u64,
    pub(crate) members: Vec<NodeId>,
    /// The virtual nodes in ascending order; empty without a ring.
    ring: Vec<(u64, NodeId)>,
    /// The first keys of all ranges but the first one.
    starts: Vec<Key>,
    /// Empty on a ring.
    table: Table,
}

/// The order of ranges, in which `k9` precedes `k10`.
pub(crate) fn rank(key: Key) -> (usize, Key) {
    (key.as_str().len(), key)
}

fn number(key: Key) -> Option<u64> {
    key.as_str().trim_start_matches(char::is_alphabetic).parse().ok()
}

impl Map {
    pub(crate) fn new(
        config: &ShardingConfig,
        salt: u64,
        members: Vec<NodeId>,
        position: Position<'_>,
    ) -> Self {
        let mut ring = Vec::new();
        let mut starts = Vec::new();
        let replicas = config.replicas.into();
        let in_blocks = |shards| Table::in_blocks(shards, replicas, &members);
        let table = match config.scheme {
            Scheme::Modulo => in_blocks(members.len()),
            Scheme::Buckets => in_blocks(config.buckets.into()),
            Scheme::Slots => in_blocks(SLOTS.into()),
            Scheme::Chunks => Table::scattered(config.buckets.into(), replicas, &members, salt),
            Scheme::Ranges => {
                starts.extend(config.initial_keys().step_by(config.split_size.into()).skip(1));
                in_blocks(starts.len() + 1)
            }
            Scheme::Ring | Scheme::RingPredecessor => {
                for id in &members {
                    let random = (0_u64..).map(|n| uniform_hash((salt, id, n)));
                    let all = position(*id).into_iter().chain(random);
                    ring.extend(all.take(config.virtual_nodes.into()).map(|at| (at, *id)));
                }
                ring.sort_unstable();
                in_blocks(0)
            }
        };
        Self { config: config.clone(), salt, members, ring, starts, table }
    }

    /// Returns a map for other members, regardless of where the keys are.
    pub(crate) fn rebuilt(&self, members: Vec<NodeId>, position: Position<'_>) -> Self {
        Self::new(&self.config, self.salt, members, position)
    }

    /// Returns the map after servers were added or removed.
    pub(crate) fn with_members(&self, members: Vec<NodeId>, position: Position<'_>) -> Self {
        if self.config.scheme == Scheme::Modulo || !self.ring.is_empty() {
            return self.rebuilt(members, position);
        }
        let mut map = Self { members, ..self.clone() };
        map.table.retain(&map.members);
        for new in map.members.iter().filter(|id| !self.members.contains(id)) {
            map.table.add(*new, &map.members);
        }
        map
    }

    /// Returns the map with a new range that begins at `key`.
    pub(crate) fn split(&self, key: Key) -> Self {
        let mut map = self.clone();
        let shard = self.shard(key);
        map.starts.insert(shard, key);
        map.table.insert(shard + 1, &self.members);
        map
    }

    /// The size of the map: its number of shards.
    pub(crate) fn shards(&self) -> usize {
        self.ring.len() + self.table.shards()
    }

    fn hash(&self, key: Key) -> u64 {
        let is_numbered = self.config.identity_hash || self.config.scheme == Scheme::Chunks;
        let number = if is_numbered { number(key) } else { None };
        number.unwrap_or_else(|| uniform_hash((self.salt, key)))
    }

    pub(crate) fn shard(&self, key: Key) -> usize {
        let hash = self.hash(key);
        let n = self.shards();
        match self.config.scheme {
            Scheme::Modulo | Scheme::Buckets | Scheme::Chunks => wrapped(hash, n),
            Scheme::Slots => key_slot(key.as_str()).into(),
            Scheme::Ring => self.ring.partition_point(|(at, _)| *at < hash) % n,
            Scheme::RingPredecessor => (self.ring.partition_point(|it| it.0 <= hash) + n - 1) % n,
            Scheme::Ranges => self.starts.partition_point(|start| rank(*start) <= rank(key)),
        }
    }

    /// Returns the servers of a key. A ring skips further virtual nodes of the same server.
    pub(crate) fn owners(&self, key: Key) -> Vec<NodeId> {
        let mut shard = self.shard(key);
        let n = self.ring.len();
        if n == 0 {
            return self.table.owners(shard).to_vec();
        }
        let step = if self.config.scheme == Scheme::Ring { 1 } else { n - 1 };
        let mut owners = Vec::new();
        while owners.len() < self.config.replicas.into() {
            let (_, id) = self.ring[shard];
            if !owners.contains(&id) {
                owners.push(id);
            }
            shard = (shard + step) % n;
        }
        owners
    }

    pub(crate) fn owns(&self, id: NodeId, key: Key) -> bool {
        self.owners(key).contains(&id)
    }

    /// Selects one of some servers, the same for all keys of a shard.
    pub(crate) fn select(&self, key: Key, among: &[NodeId]) -> Option<NodeId> {
        let shard = to_u64(self.shard(key));
        among.iter().copied().min_by_key(|id| uniform_hash((shard, id)))
    }
}
