//! The roles of nodes, their settings and their timers.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::Duration;

use crate::kit::Timer;

/// The role of a node in a scenario file: `{"server": {}}` or `{"client": {"contact": "n1"}}`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum RaftRole {
    /// A voter of the initial configuration.
    Server {},
    /// A learner of the initial configuration: it receives the log but does not vote.
    Learner {},
    /// A server outside the initial configuration; an administrator can add it.
    Spare {},
    /// A client.
    Client(ClientSettings),
}

/// The settings of a client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "RaftClientSettings")]
pub struct ClientSettings {
    /// The server that receives the first request; default: the first server.
    pub contact: Option<String>,
    /// Time until the client retries at the next server; default: `client_retry` of the system.
    pub retry: Option<Duration>,
    /// Time until the client gives up; default: `client_give_up` of the system.
    pub give_up: Option<Duration>,
    /// Send each operation to `contact` first, as with an etcd member that forwards to the leader.
    pub keeps_contact: bool,
    /// Read from the local state of the contacted server, as a serializable read of etcd does. The
    /// result can be stale.
    pub serializable: bool,
}

impl RaftRole {
    /// Returns true for servers, including learners and spares.
    pub const fn is_server(&self) -> bool {
        !matches!(self, Self::Client(_))
    }
}

impl sim_engine::Role for RaftRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Server {} => "server",
            Self::Learner {} => "learner",
            Self::Spare {} => "spare",
            Self::Client(_) => "client",
        }
    }

    fn is_client(&self) -> bool {
        matches!(self, Self::Client(_))
    }
}

/// The timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Timer)]
pub enum Alarm {
    /// The election timeout elapsed.
    Election,
    /// The next heartbeat is due.
    Heartbeat,
    /// The next CheckQuorum is due.
    CheckQuorum,
    /// A leadership transfer timed out.
    Transfer,
    /// A client retries at the next server.
    Retry,
    /// A client gives up.
    GiveUp,
    /// One tick elapsed; only where timeouts are whole ticks.
    Tick,
}
