//! The settings of the store.

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, de};
use serde_json::Value;
use sim_engine::Duration;

use crate::kit::{ClientTimes, Settings};

/// The settings of a run. The number of replicas, N, is that of the nodes.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
pub struct QuorumConfig {
    /// W: the number of replicas that must acknowledge a write; default: a majority.
    #[setting(fixed = "changes what the store guarantees")]
    #[serde(deserialize_with = "size_or_level")]
    pub write_quorum: Option<u64>,
    /// R: the number of replicas that must reply to a read; default: a majority.
    #[setting(fixed = "changes what the store guarantees")]
    #[serde(deserialize_with = "size_or_level")]
    pub read_quorum: Option<u64>,
    /// When a read returns. Default: `plain`.
    #[setting(fixed = "changes what the store guarantees")]
    pub reads: Reads,
    /// How a write gets its version. Default: `read`.
    #[setting(fixed = "changes what the store guarantees")]
    pub versions: Versions,
    /// Whether a client sends the latest version to replicas that replied with an older one.
    #[setting(default = false, random("true", "false"))]
    pub read_repair: bool,
    /// Time until a client repeats its request to the replicas that have not replied.
    #[setting(default = ClientTimes::default().client_retry, random("20ms", "300ms"))]
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    #[setting(default = ClientTimes::default().client_give_up, random("400ms", "5s"))]
    pub client_give_up: Duration,
}

/// Reads a number of replicas, or a consistency level of Cassandra. `None` is a majority.
fn size_or_level<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    let value = Value::deserialize(deserializer)?;
    let level = value.as_str().map(str::to_ascii_uppercase);
    match level.as_deref() {
        Some("ONE") => Ok(Some(1)),
        Some("TWO") => Ok(Some(2)),
        Some("THREE") => Ok(Some(3)),
        Some("QUORUM") => Ok(None),
        None if value.is_u64() || value.is_null() => Ok(value.as_u64()),
        Some(_) | None => Err(de::Error::custom(format!(
            "expected a number of replicas, `ONE`, `TWO`, `THREE` or `QUORUM`; found `{value}`"
        ))),
    }
}

/// When a read returns.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "QuorumReads")]
pub enum Reads {
    /// At once: it returns the highest version of R replies. Two reads can return a concurrent
    /// write in the wrong order.
    #[default]
    Plain,
    /// As soon as W replicas have replied with the highest version. If a write has reached fewer
    /// replicas, the read does not end.
    Confirmed,
    /// After it has written the highest version back to W replicas. This is the atomic register of
    /// Attiya, Bar-Noy and Dolev.
    WriteBack,
    /// After it has repaired those of its R replies that were outdated, as in Cassandra. With
    /// R = 1, a read never repairs anything.
    BlockingRepair,
}

/// How a write gets its version.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "QuorumVersions")]
pub enum Versions {
    /// The client first reads the highest version of enough replicas to find each completed write.
    #[default]
    Read,
    /// The client counts its own writes. Correct with one writer.
    Counted,
    /// The client uses its clock: the last writer wins.
    Clock,
}

/// The sizes of quorums.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Quorums {
    /// N: the number of replicas.
    pub replicas: u64,
    /// W: the acknowledgments that complete a write.
    pub write: u64,
    /// R: the replies that complete a read.
    pub read: u64,
}

impl Quorums {
    /// The replies after which a writer has seen the version of each completed write.
    pub const fn version(self) -> u64 {
        self.replicas + 1 - self.write
    }
}

impl QuorumConfig {
    /// Returns the sizes of quorums of `replicas` replicas.
    pub fn quorums(&self, replicas: u64) -> Quorums {
        let majority = replicas / 2 + 1;
        let write = self.write_quorum;
        let read = self.read_quorum;
        Quorums { replicas, write: write.unwrap_or(majority), read: read.unwrap_or(majority) }
    }

    /// The timeouts of clients.
    pub const fn client_times(&self) -> ClientTimes {
        let client_retry = self.client_retry;
        let client_give_up = self.client_give_up;
        ClientTimes { client_retry, client_give_up }
    }
}
