//! The roles in scenario files, the ports of a server and the timers.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, NodeId, NodeList, SetupError, SetupPart};

use super::config::ZabConfig;
use crate::kit::{self, quorum};

/// The role of a node in a scenario file.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum ZabRole {
    /// A server that votes.
    Server {},
    /// A server that learns all transactions, but neither votes nor acknowledges.
    Observer {},
    /// A client.
    Client(ClientSettings),
}

/// The settings of one client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "ZabClientSettings")]
#[expect(clippy::struct_excessive_bools, reason = "independent settings")]
pub struct ClientSettings {
    /// The server that the client connects to first; default: the first server.
    pub contact: Option<String>,
    /// Stay with `contact`: connect to no other server.
    pub keeps_contact: bool,
    /// Try `contact` only once, also while the ensemble starts. The registry does so.
    #[serde(skip)]
    pub leaves_contact: bool,
    /// Time until the client gives up; default: the setting of the system.
    pub give_up: Option<Duration>,
    /// Time without contact after which its session expires; default: the setting of the system.
    pub session_timeout: Option<Duration>,
    /// The longest pause before it connects again; default: the pauses of `client_backoff`.
    pub backoff: Option<Duration>,
    /// What it does when the connection is lost. Default: `automatic`.
    pub reconnect: Reconnect,
    /// Call `sync` before each read.
    pub sync: bool,
    /// Set a watch with each read.
    pub watch: bool,
}

/// When a client connects again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "ZabReconnect")]
pub enum Reconnect {
    /// After a pause. It also gives up a server that is silent.
    #[default]
    Automatic,
    /// With the command `connect`.
    Manual,
}

impl sim_engine::Role for ZabRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Server {} => "server",
            Self::Observer {} => "observer",
            Self::Client(_) => "client",
        }
    }

    fn is_client(&self) -> bool {
        matches!(self, Self::Client(_))
    }
}

impl ZabRole {
    /// The settings of a client; the defaults for a server.
    pub(super) fn client_settings(&self) -> ClientSettings {
        match self {
            Self::Client(settings) => settings.clone(),
            Self::Server {} | Self::Observer {} => ClientSettings::default(),
        }
    }

    /// The session timeout that a client asks for.
    pub(super) fn wanted_timeout(&self, config: &ZabConfig) -> Duration {
        self.client_settings().session_timeout.unwrap_or(config.session_timeout)
    }
}

/// The servers. Their order is that of the server ids.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Ensemble {
    /// The servers that vote.
    pub voters: Vec<NodeId>,
    /// The observers.
    pub observers: Vec<NodeId>,
}

impl Ensemble {
    /// Returns the servers among these nodes.
    pub fn of(node_list: &NodeList<ZabRole>) -> Self {
        let with = |role: &ZabRole| {
            let nodes = node_list.iter().filter(|(_, node_spec)| node_spec.role == *role);
            nodes.map(|(id, _)| id).collect()
        };
        Self { voters: with(&ZabRole::Server {}), observers: with(&ZabRole::Observer {}) }
    }

    /// All servers.
    pub fn servers(&self) -> impl Iterator<Item = NodeId> + use<'_> {
        self.voters.iter().chain(&self.observers).copied()
    }

    /// Returns `true` if the server votes.
    pub fn is_voter(&self, id: NodeId) -> bool {
        self.voters.contains(&id)
    }

    /// Returns `true` if `has` is true for a majority of the voters.
    pub fn is_quorum(&self, has: impl Fn(NodeId) -> bool) -> bool {
        quorum::is_majority(&self.voters, has)
    }
}

/// Checks the node list.
pub(super) fn check(node_list: &NodeList<ZabRole>) -> Result<(), SetupError> {
    let ensemble = Ensemble::of(node_list);
    if ensemble.voters.is_empty() {
        let what = "at least one node must have the role `server`";
        return Err(SetupError::new(SetupPart::NodeList, what));
    }
    let servers: Vec<&str> = ensemble.servers().map(|id| node_list.name(id)).collect();
    for (id, node_spec) in node_list.iter() {
        let ZabRole::Client(settings) = &node_spec.role else { continue };
        if let Some(contact) = settings.contact.as_deref()
            && !servers.contains(&contact)
        {
            let known = servers.iter().map(|server| (*server).to_owned()).collect();
            return Err(SetupError {
                at: SetupPart::Role(id),
                what: format!("`contact`: unknown server `{contact}`"),
                unknown: Some((contact.to_owned(), known)),
            });
        }
        let zero = Some(Duration::ZERO);
        if [settings.give_up, settings.session_timeout, settings.backoff].contains(&zero) {
            let what = "`give_up`, `backoff` and `session_timeout` must be greater than 0";
            return Err(SetupError::new(SetupPart::Role(id), what));
        }
    }
    Ok(())
}

/// The ports of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Port {
    /// Votes: 3888 in ZooKeeper's examples.
    Election,
    /// Learners connect to the leader: 2888.
    Quorum,
    /// Clients: 2181.
    Client,
}

impl sim_engine::Port for Port {
    fn name(self) -> &'static str {
        match self {
            Self::Election => "election",
            Self::Quorum => "quorum",
            Self::Client => "client",
        }
    }
}

/// The timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
pub enum Alarm {
    /// A server that looks for a leader repeats its vote.
    Notification,
    /// No better vote has arrived: the election ends.
    Finalize,
    /// The queue of a peer is sent.
    Queue(u64),
    /// A learner dials the leader again.
    Connect,
    /// A learner has not heard from its leader, or a client from its server, for too long.
    Silence,
    /// One of the three waits of a new leader for a quorum is over.
    Init,
    /// Half a tick has passed: pings, the quorum check.
    Tick,
    /// The clock of the leader is at a whole tick: sessions expire.
    Expiry,
    /// A snapshot is complete.
    Snapshot,
    /// A client connects to the next server.
    Reconnect,
    /// A client sends a ping.
    Ping,
    /// Required by the client of the kit; repeated requests are not sent.
    Retry,
    /// A client gives up.
    GiveUp,
}
