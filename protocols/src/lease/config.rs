//! The settings and the roles.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, PerMillion};

use crate::kit::{ClientSettings, ClientTimes, LeaseTerm, Settings};

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
pub struct LeaseConfig {
    /// The time for which a cache may use a value.
    #[setting(default = LeaseTerm::default().length, random("50ms", "1s"))]
    pub lease_term: Duration,
    /// The largest assumed deviation of a clock from the true rate.
    #[setting(default = LeaseTerm::default().drift_bound, random("0%", "25%"))]
    pub drift_bound: PerMillion,
    /// Whether the server recalls leases for a write. Otherwise the write waits until they expire.
    #[setting(default = true, random("true", "false"))]
    pub recalls: bool,
    /// Time until a client repeats its request at another node.
    #[setting(default = ClientTimes::default().client_retry, random("40ms", "300ms"))]
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    #[setting(default = ClientTimes::default().client_give_up, random("400ms", "5s"))]
    pub client_give_up: Duration,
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
