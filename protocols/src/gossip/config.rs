//! The settings, the role and the command in scenario files.

use std::fmt;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::Duration;

use crate::kit::{check_count, check_interval};

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct GossipConfig {
    /// The length of a round, which is also the protocol period of SWIM.
    pub round: Duration,
    /// The number of random peers that a node contacts in a round.
    pub fanout: u16,
    /// How nodes compare all their updates. Default: `push-pull`.
    pub anti_entropy: AntiEntropy,
    /// Anti-entropy runs once in this number of rounds.
    pub anti_entropy_every: u16,
    /// k: a node pushes each new update as a rumor, and stops with probability 1/k when a peer has
    /// it already. No rumors if absent.
    pub rumor_stop: Option<u16>,
    /// Whether nodes detect failures with SWIM.
    pub swim: bool,
    /// Time until a ping without a reply is repeated through other members.
    pub ping_timeout: Duration,
    /// The number of members through which a ping without a reply is repeated.
    pub indirect_probes: u16,
    /// The rounds until a suspected member is declared dead.
    pub suspicion_rounds: u16,
    /// λ: a node attaches a change of membership to λ log2 n messages.
    pub retransmit_factor: u16,
}

/// How nodes compare all their updates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "GossipAntiEntropy")]
pub enum AntiEntropy {
    /// They do not.
    Off,
    /// A node sends its updates.
    Push,
    /// A node requests the updates that it lacks.
    Pull,
    /// Both in one exchange.
    PushPull,
}

impl Default for GossipConfig {
    fn default() -> Self {
        Self {
            round: Duration::millis(100),
            fanout: 1,
            anti_entropy: AntiEntropy::PushPull,
            anti_entropy_every: 1,
            rumor_stop: None,
            swim: false,
            ping_timeout: Duration::millis(30),
            indirect_probes: 3,
            suspicion_rounds: 5,
            retransmit_factor: 3,
        }
    }
}

impl GossipConfig {
    pub(super) fn check(&self) -> Result<(), String> {
        check_interval("round", self.round)?;
        check_interval("ping_timeout", self.ping_timeout)?;
        if self.swim && self.ping_timeout >= self.round {
            return Err(format!("`ping_timeout` must be less than `round` ({})", self.round));
        }
        check_count("fanout", self.fanout, 100)?;
        check_count("anti_entropy_every", self.anti_entropy_every, 1_000)?;
        check_count("rumor_stop", self.rumor_stop.unwrap_or(1), 1_000)?;
        check_count("suspicion_rounds", self.suspicion_rounds, 1_000)?;
        check_count("retransmit_factor", self.retransmit_factor, 100)
    }

    pub(super) fn subtitle(&self) -> Vec<String> {
        let exchange = match self.anti_entropy {
            AntiEntropy::Off => None,
            AntiEntropy::Push => Some("push"),
            AntiEntropy::Pull => Some("pull"),
            AntiEntropy::PushPull => Some("push-pull"),
        };
        let parts = [
            Some(format!("rounds of {}", self.round)),
            exchange.map(str::to_owned),
            self.rumor_stop.map(|k| format!("rumors with k = {k}")),
            self.swim.then(|| format!("SWIM with k = {}", self.indirect_probes)),
        ];
        parts.into_iter().flatten().collect()
    }
}

/// The role of a node: `{"server": {}}`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(rename = "GossipRole")]
pub enum Role {
    /// A member. It has the addresses of all others.
    Server {},
}

impl sim_engine::Role for Role {
    fn kind(&self) -> &'static str {
        "server"
    }

    fn is_client(&self) -> bool {
        false
    }
}

/// A command: `{"update": {}}`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(rename = "GossipCommand")]
pub enum Admin {
    /// The node creates the next version of its own entry.
    Update {},
    /// The node probes this member in the next round, instead of a random one.
    Probe {
        /// The name of the member.
        member: String,
    },
}

impl sim_engine::Admin for Admin {}

impl fmt::Display for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Update {} => f.write_str("update"),
            Self::Probe { member } => write!(f, "probe {member} next"),
        }
    }
}
