//! The roles in scenario files, and the settings of clients.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, NodeId, NodeList};

/// The role of a node: `{"server": {}}` or `{"client": {"contact": "n2"}}`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(rename = "ServerOrClientRole")]
pub enum Role {
    /// A server.
    Server {},
    /// A client.
    Client(ClientSettings),
}

impl sim_engine::Role for Role {
    fn kind(&self) -> &'static str {
        match self {
            Self::Server {} => "server",
            Self::Client(_) => "client",
        }
    }

    fn is_client(&self) -> bool {
        matches!(self, Self::Client(_))
    }
}

impl Role {
    /// Returns the options of a client with this role; `times` apply where it has no own ones.
    pub fn options(&self, times: ClientTimes, node_list: &NodeList<Self>) -> ClientOptions {
        match self {
            Self::Server {} => times.into(),
            Self::Client(settings) => settings.options(times, node_list),
        }
    }
}

/// The settings of one client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "CommonClientSettings")]
pub struct ClientSettings {
    /// The server that receives the first request; default: the first server.
    pub contact: Option<String>,
    /// Time until the client repeats its request; default: the setting of the system.
    pub retry: Option<Duration>,
    /// Time until the client gives up; default: the setting of the system.
    pub give_up: Option<Duration>,
    /// Send each operation to `contact` first.
    pub keeps_contact: bool,
}

impl ClientSettings {
    /// Returns the options of the client; `times` apply where it has no own ones.
    pub fn options<R>(&self, times: ClientTimes, node_list: &NodeList<R>) -> ClientOptions {
        ClientOptions {
            times: ClientTimes {
                client_retry: self.retry.unwrap_or(times.client_retry),
                client_give_up: self.give_up.unwrap_or(times.client_give_up),
            },
            contact: self.contact.as_deref().and_then(|name| node_list.find(name)),
            keeps_contact: self.keeps_contact,
        }
    }
}

/// The timeouts of clients. A protocol without other settings uses this type as its `Config`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ClientTimes {
    /// Time until a client repeats its request, at another server if there is one.
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    pub client_give_up: Duration,
}

impl Default for ClientTimes {
    fn default() -> Self {
        Self { client_retry: Duration::millis(100), client_give_up: Duration::secs(1) }
    }
}

/// What the client at one node needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientOptions {
    /// The timeouts.
    pub times: ClientTimes,
    /// The server that receives the first request; `None` for the first server.
    pub contact: Option<NodeId>,
    /// Send each operation to `contact` first.
    pub keeps_contact: bool,
}

impl From<ClientTimes> for ClientOptions {
    fn from(times: ClientTimes) -> Self {
        Self { times, contact: None, keeps_contact: false }
    }
}

impl ClientTimes {
    /// Checks the timeouts.
    pub fn check(&self) -> Result<(), String> {
        if self.client_retry == Duration::ZERO {
            return Err("`client_retry` must be greater than 0".to_owned());
        }
        if self.client_give_up < self.client_retry {
            return Err("`client_give_up` must be at least `client_retry`".to_owned());
        }
        Ok(())
    }
}

/// Returns all nodes but the clients.
pub fn servers<R>(node_list: &NodeList<R>) -> impl Iterator<Item = NodeId> {
    node_list.iter().filter(|(_, node_spec)| !node_spec.is_client).map(|(id, _)| id)
}
