//! The settings.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, Key};

use crate::kit::{ClientTimes, check_count, check_interval};

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ShardingConfig {
    /// How keys are assigned to servers. Default: `ring`.
    pub scheme: Scheme,
    /// The number of keys at the start: `k1`, `k2` and so on, without values.
    pub keys: u16,
    /// Whether the hash of a key is its number, as in a textbook: 7 for `k7`.
    pub identity_hash: bool,
    /// The number of copies of each key. With more than one, the store is read-only.
    pub replicas: u16,
    /// The number of virtual buckets, or of replica groups of chunks.
    pub buckets: u16,
    /// The number of positions of each server on a ring.
    pub virtual_nodes: u16,
    /// A range with more keys is split at its median.
    pub split_size: u16,
    /// Time to copy one key; a server then sends one and receives one at a time. If absent, all
    /// keys for a server travel in one message.
    pub copy_time: Option<Duration>,
    /// Time until an unacknowledged map or transfer is sent again.
    pub resend_after: Duration,
    /// Time until a client fetches the map and repeats its request.
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    pub client_give_up: Duration,
}

/// How keys are assigned to servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "ShardingScheme")]
pub enum Scheme {
    /// The hash modulo the number of servers.
    Modulo,
    /// The hash modulo `buckets`, and a table from buckets to servers.
    Buckets,
    /// The 16,384 hash slots of Redis Cluster, with hash tags, and a table.
    Slots,
    /// Consistent hashing: the first position at or after the hash, as in Chord and Dynamo.
    Ring,
    /// Consistent hashing: the last position at or before the hash.
    RingPredecessor,
    /// Ranges of keys, ordered by length and then by text, which split as they grow.
    Ranges,
    /// Numbered chunks in `buckets` replica groups, each on random servers.
    Chunks,
}

impl Default for ShardingConfig {
    fn default() -> Self {
        let ClientTimes { client_retry, client_give_up } = ClientTimes::default();
        Self {
            scheme: Scheme::Ring,
            keys: 0,
            identity_hash: false,
            replicas: 1,
            buckets: 1_024,
            virtual_nodes: 1,
            split_size: 64,
            copy_time: None,
            resend_after: Duration::millis(100),
            client_retry,
            client_give_up,
        }
    }
}

impl ShardingConfig {
    pub(super) const fn client_times(&self) -> ClientTimes {
        ClientTimes { client_retry: self.client_retry, client_give_up: self.client_give_up }
    }

    pub(super) fn initial_keys(&self) -> impl Iterator<Item = Key> {
        (1..=self.keys).filter_map(|n| format!("k{n}").parse().ok())
    }

    pub(super) fn check(&self) -> Result<(), String> {
        check_count("replicas", self.replicas, 9)?;
        check_count("buckets", self.buckets, 16_384)?;
        check_count("virtual_nodes", self.virtual_nodes, 1_000)?;
        check_count("split_size", self.split_size, u16::MAX)?;
        check_interval("copy_time", self.copy_time)?;
        check_interval("resend_after", self.resend_after)?;
        self.client_times().check()
    }

    pub(super) fn subtitle(&self) -> Vec<String> {
        let scheme = match self.scheme {
            Scheme::Modulo => "hash modulo servers".to_owned(),
            Scheme::Buckets => format!("{} buckets", self.buckets),
            Scheme::Slots => "16,384 hash slots".to_owned(),
            Scheme::Ring | Scheme::RingPredecessor if self.virtual_nodes == 1 => "ring".to_owned(),
            Scheme::Ring | Scheme::RingPredecessor => {
                format!("ring with {} virtual nodes per server", self.virtual_nodes)
            }
            Scheme::Ranges => format!("ranges that split above {} keys", self.split_size),
            Scheme::Chunks => format!("{} replica groups", self.buckets),
        };
        let keys = (self.keys > 1).then(|| format!("{} keys", self.keys));
        let replicas = (self.replicas > 1).then(|| format!("{} copies", self.replicas));
        // This follows the number of nodes, which is not that of the servers.
        ["one of them the coordinator".to_owned(), scheme]
            .into_iter()
            .chain(keys)
            .chain(replicas)
            .collect()
    }
}
