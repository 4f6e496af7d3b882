//! The settings of the store.

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, de};
use serde_json::Value;
use sim_engine::{Duration, NodeId, NodeList, SetupError, SetupPart};

use crate::kit::{ClientTimes, Role, Settings, servers};

/// The settings of a run. The defaults are the usual (N, R, W) = (3, 2, 2) of the paper.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
pub struct DynamoConfig {
    /// N: the number of homes of each key, which are the first servers.
    #[setting(default = 3, random("2", "3", "5"))]
    pub replicas: u64,
    /// W: the number of servers that must acknowledge a put.
    #[setting(default = 2, random("1", "2", "3"))]
    #[serde(deserialize_with = "quorum_size")]
    pub write_quorum: u64,
    /// R: the number of servers that must reply to a get.
    #[setting(default = 2, random("1", "2", "3"))]
    #[serde(deserialize_with = "quorum_size")]
    pub read_quorum: u64,
    /// When a version replaces another one. Default: `dotted`.
    #[setting(fixed = "changes what the store guarantees")]
    pub versions: Versions,
    /// Whether other servers stand in for homes that do not reply: a sloppy quorum.
    #[setting(default = true, random("true", "false"))]
    pub sloppy_quorum: bool,
    /// Time until another server stands in for a home that has not replied.
    #[setting(default = 30ms, positive, random("10ms", "200ms"))]
    pub stand_in_after: Duration,
    /// Time between two attempts to deliver hints to their homes.
    #[setting(default = 50ms, positive, random("10ms", "300ms"))]
    pub handoff_interval: Duration,
    /// Whether a get updates servers that replied with older versions.
    #[setting(default = true, random("true", "false"))]
    pub read_repair: bool,
    /// Shortest time between two comparisons with another home; the longest is twice as long. Homes
    /// also remove old tombstones then. Never if absent.
    #[setting(positive, random("50ms", "500ms"))]
    pub anti_entropy_interval: Option<Duration>,
    /// Time until a tombstone is removed. All homes must learn about a deletion before.
    #[setting(default = 3600s, fixed = "deletions return if it is too short")]
    pub tombstone_grace: Duration,
    /// Time until a client repeats its request at another server.
    // Each repeated put is a sibling, so shorter random times fill runs on slow disks with them.
    #[setting(default = ClientTimes::default().client_retry, random("80ms", "300ms"))]
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    #[setting(default = ClientTimes::default().client_give_up, random("400ms", "5s"))]
    pub client_give_up: Duration,
}

/// When a version replaces another one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "DynamoVersions")]
pub enum Versions {
    /// A version replaces those that its client had seen. Each version has a dot, and the context
    /// of its client: dotted version vectors.
    #[default]
    Dotted,
    /// A version replaces those with a lower vector clock. The clock has one entry for each
    /// coordinator, so two clients at the same coordinator can seem to write one after the other.
    VectorClocks,
    /// The version with the highest timestamp replaces all others.
    LastWriterWins,
}

/// Reads R or W. The error explains the levels of Cassandra, which depend on another setting.
fn quorum_size<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    let value = Value::deserialize(deserializer)?;
    let levels = "with 3 `replicas`, write 1 for ONE, 2 for QUORUM and 3 for ALL";
    let what = || format!("expected a number of servers; found `{value}`; {levels}");
    value.as_u64().ok_or_else(|| de::Error::custom(what()))
}

impl DynamoConfig {
    /// The timeouts of clients.
    pub const fn client_times(&self) -> ClientTimes {
        let client_retry = self.client_retry;
        let client_give_up = self.client_give_up;
        ClientTimes { client_retry, client_give_up }
    }

    /// Checks the settings. An error names the field and the accepted values.
    pub(super) fn check(&self) -> Result<(), String> {
        let n = self.replicas;
        for (name, size) in [("write_quorum", self.write_quorum), ("read_quorum", self.read_quorum)]
        {
            if !(1..=n).contains(&size) {
                return Err(format!(
                    "`{name}` must be between 1 and `replicas` ({n}); found {size}"
                ));
            }
        }
        self.check_ranges()?;
        self.client_times().check()
    }

    /// Checks that there are enough servers.
    pub(super) fn check_servers(&self, node_list: &NodeList<Role>) -> Result<(), SetupError> {
        let n = u64::try_from(servers(node_list).count()).unwrap_or(u64::MAX);
        if n < self.replicas {
            let what = format!("`replicas` must be at most {n}, the number of servers");
            return Err(SetupError::new(SetupPart::Config, what));
        }
        Ok(())
    }

    /// Returns the homes of all keys.
    pub(super) fn homes(&self, node_list: &NodeList<Role>) -> Vec<NodeId> {
        servers(node_list).take(usize::try_from(self.replicas).unwrap_or(usize::MAX)).collect()
    }
}
