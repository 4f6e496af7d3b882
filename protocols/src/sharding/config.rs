//! The settings.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, Key};

use crate::kit::{ClientTimes, Settings};

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
pub struct ShardingConfig {
    /// How keys are assigned to servers. Default: `ring`.
    #[setting(default = Scheme::Ring)]
    #[setting(random(
        "modulo",
        "buckets",
        "slots",
        "ring",
        "ring-predecessor",
        "ranges",
        "chunks"
    ))]
    pub scheme: Scheme,
    /// The number of keys at the start: `k1`, `k2` and so on, without values.
    #[setting(default = 0, random("0", "60"))]
    pub keys: u16,
    /// Whether the hash of a key is its number, as in a textbook: 7 for `k7`.
    #[setting(default = false, random("true", "false"))]
    pub identity_hash: bool,
    /// The number of copies of each key. With more than one, the store is read-only.
    #[setting(default = 1, range = 1..=9, random("1", "2", "3"))]
    pub replicas: u16,
    /// The number of virtual buckets, or of replica groups of chunks.
    #[setting(default = 1_024, range = 1..=16_384, random("1", "7", "256"))]
    pub buckets: u16,
    /// The number of positions of each server on a ring.
    #[setting(default = 1, range = 1..=1_000, random("1", "20"))]
    pub virtual_nodes: u16,
    /// A range with more keys is split at its median.
    #[setting(default = 64, range = 1..=u16::MAX, random("1", "8"))]
    pub split_size: u16,
    /// Time to copy one key; a server then sends one and receives one at a time. If absent, all
    /// keys for a server travel in one message.
    #[setting(positive, random("1ms", "20ms"))]
    pub copy_time: Option<Duration>,
    /// Time until an unacknowledged map or transfer is sent again.
    #[setting(default = 100ms, positive, random("20ms", "300ms"))]
    pub resend_after: Duration,
    /// Time until a client fetches the map and repeats its request.
    #[setting(default = ClientTimes::default().client_retry, random("20ms", "300ms"))]
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    #[setting(default = ClientTimes::default().client_give_up, random("400ms", "5s"))]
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

impl ShardingConfig {
    pub(super) const fn client_times(&self) -> ClientTimes {
        ClientTimes { client_retry: self.client_retry, client_give_up: self.client_give_up }
    }

    pub(super) fn initial_keys(&self) -> impl Iterator<Item = Key> {
        (1..=self.keys).filter_map(|n| format!("k{n}").parse().ok())
    }

    pub(super) fn check(&self) -> Result<(), String> {
        self.check_ranges()?;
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
