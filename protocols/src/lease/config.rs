//! The settings and the roles.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, PerMillion};

use crate::kit::{ClientSettings, ClientTimes, LeaseTerm};

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct LeaseConfig {
    /// The time for which a cache may use a value.
    pub lease_term: Duration,
    /// The largest assumed deviation of a clock from the true rate.
    pub drift_bound: PerMillion,
    /// Whether the server recalls leases for a write. Otherwise the write waits until they expire.
    pub recalls: bool,
    /// Time until a client repeats its request at another node.
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    pub client_give_up: Duration,
}

impl Default for LeaseConfig {
    fn default() -> Self {
        let LeaseTerm { length, drift_bound } = LeaseTerm::default();
        let ClientTimes { client_retry, client_give_up } = ClientTimes::default();
        Self { lease_term: length, drift_bound, recalls: true, client_retry, client_give_up }
    }
}

impl LeaseConfig {
    pub(super) const fn term(&self) -> LeaseTerm {
        LeaseTerm { length: self.lease_term, drift_bound: self.drift_bound }
    }

    pub(super) const fn client_times(&self) -> ClientTimes {
        ClientTimes { client_retry: self.client_retry, client_give_up: self.client_give_up }
    }
}

/// The role of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum LeaseRole {
    /// The server, which stores the values and issues the leases.
    Server {},
    /// A cache, which serves reads and redirects writes.
    Cache {},
    /// A client.
    Client(ClientSettings),
}

impl LeaseRole {
    pub(super) const fn client(&self) -> Option<&ClientSettings> {
        if let Self::Client(settings) = self { Some(settings) } else { None }
    }
}

impl sim_engine::Role for LeaseRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Server {} => "server",
            Self::Cache {} => "cache",
            Self::Client(_) => "client",
        }
    }

    fn is_client(&self) -> bool {
        self.client().is_some()
    }
}
