//! The settings of the store.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, NodeId, NodeList, SetupError, SetupPart};

use crate::kit::{ClientTimes, Role, servers};

/// The settings of a run. The defaults are the usual (N, R, W) = (3, 2, 2) of the paper.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct DynamoConfig {
    /// N: the number of homes of each key, which are the first servers.
    pub replicas: u64,
    /// W: the number of servers that must acknowledge a put.
    pub write_quorum: u64,
    /// R: the number of servers that must reply to a get.
    pub read_quorum: u64,
    /// When a version replaces another one. Default: `dotted`.
    pub versions: Versions,
    /// Whether other servers stand in for homes that do not reply: a sloppy quorum.
    pub sloppy_quorum: bool,
    /// Time until another server stands in for a home that has not replied.
    pub stand_in_after: Duration,
    /// Time between two attempts to deliver hints to their homes.
    pub handoff_interval: Duration,
    /// Whether a get updates servers that replied with older versions.
    pub read_repair: bool,
    /// Shortest time between two comparisons with another home; the longest is twice as long. Homes
    /// also remove old tombstones then. Never if absent.
    pub anti_entropy_interval: Option<Duration>,
    /// Time until a tombstone is removed. All homes must learn about a deletion before.
    pub tombstone_grace: Duration,
    /// Time until a client repeats its request at another server.
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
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

impl Default for DynamoConfig {
    fn default() -> Self {
        let times = ClientTimes::default();
        Self {
            replicas: 3,
            write_quorum: 2,
            read_quorum: 2,
            versions: Versions::default(),
            sloppy_quorum: true,
            stand_in_after: Duration::millis(30),
            handoff_interval: Duration::millis(50),
            read_repair: true,
            anti_entropy_interval: None,
            tombstone_grace: Duration::secs(3_600),
            client_retry: times.client_retry,
            client_give_up: times.client_give_up,
        }
    }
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
        let interval = self.anti_entropy_interval.unwrap_or(self.handoff_interval);
        let intervals = [
            ("stand_in_after", self.stand_in_after),
            ("handoff_interval", self.handoff_interval),
            ("anti_entropy_interval", interval),
        ];
        if let Some((name, _)) = intervals.iter().find(|(_, time)| *time == Duration::ZERO) {
            return Err(format!("`{name}` must be greater than 0"));
        }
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
