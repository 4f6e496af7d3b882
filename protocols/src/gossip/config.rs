//! The settings, the role and the command in scenario files.

use std::fmt;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::Duration;

use crate::kit::Settings;

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
pub struct GossipConfig {
    /// The length of a round, which is also the protocol period of SWIM.
    #[setting(default = 100ms, positive, random("50ms", "200ms"))]
    pub round: Duration,
    /// The number of random peers that a node contacts in a round.
    #[setting(default = 1, range = 1..=100, random("1", "3"))]
    pub fanout: u16,
    /// How nodes compare all their updates. Default: `push-pull`.
    #[setting(default = AntiEntropy::PushPull, random("off", "push", "pull", "push-pull"))]
    pub anti_entropy: AntiEntropy,
    /// Anti-entropy runs once in this number of rounds.
    #[setting(default = 1, range = 1..=1_000, random("1", "3"))]
    pub anti_entropy_every: u16,
    /// k: a node pushes each new update as a rumor, and stops with probability 1/k when a peer has
    /// it already. No rumors if absent.
    #[setting(range = 1..=1_000, random("1", "4"))]
    pub rumor_stop: Option<u16>,
    /// Whether nodes detect failures with SWIM.
    #[setting(default = false, random("true", "false"))]
    pub swim: bool,
    /// Time until a ping without a reply is repeated through other members.
    #[setting(default = 30ms, positive, random("5ms", "45ms"))]
    pub ping_timeout: Duration,
    /// The number of members through which a ping without a reply is repeated.
    #[setting(default = 3, random("0", "1", "5"))]
    pub indirect_probes: u16,
    /// The rounds until a suspected member is declared dead.
    #[setting(default = 5, range = 1..=1_000, random("1", "10"))]
    pub suspicion_rounds: u16,
    /// λ: a node attaches a change of membership to λ log2 n messages.
    #[setting(default = 3, range = 1..=100, random("1", "5"))]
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

impl GossipConfig {
    pub(super) fn check(&self) -> Result<(), String> {
        self.check_ranges()?;
        if self.swim && self.ping_timeout >= self.round {
            return Err(format!("`ping_timeout` must be less than `round` ({})", self.round));
        }
        Ok(())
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

impl sim_engine::Admin for Admin {
    fn rename_nodes(&mut self, rename: &mut dyn FnMut(&mut String)) {
        if let Self::Probe { member } = self {
            rename(member);
        }
    }
}

impl fmt::Display for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Update {} => f.write_str("update"),
            Self::Probe { member } => write!(f, "probe {member} next"),
        }
    }
}
