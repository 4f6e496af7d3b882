//! The settings, the role and the command in scenario files.

use std::fmt;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::Duration;

use crate::kit::Settings;

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
pub struct ChordConfig {
    /// m: identifiers and keys have this number of bits.
    #[setting(default = 32, range = 1..=62, random("6", "32"))]
    pub bits: u16,
    /// Whether lookups use finger tables. Otherwise they go from successor to successor.
    #[setting(default = true, random("true", "false"))]
    pub fingers: bool,
    /// r: the length of the successor list.
    #[setting(default = 3, range = 1..=64, random("1", "2", "8"))]
    pub successors: u16,
    /// Time between two rounds in which a node checks its successor and refreshes a finger.
    #[setting(default = 100ms, positive, random("50ms", "300ms"))]
    pub stabilize_interval: Duration,
    /// Time until a silent neighbor counts as failed, and until a lookup is repeated.
    #[setting(default = 150ms, positive, random("40ms", "1s"))]
    pub timeout: Duration,
}

impl ChordConfig {
    /// The number of identifiers.
    pub(super) const fn size(&self) -> u64 {
        1 << self.bits
    }
}

/// The role of a node: `{"server": {"id": 5}}`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(rename = "ChordRole")]
pub enum Role {
    /// A node of the ring. Others join through the first one.
    Server {
        /// The identifier; default: the hash of the name.
        id: Option<u64>,
        /// The node is not in the initial ring and joins when it starts.
        #[serde(default)]
        joins: bool,
    },
}

impl sim_engine::Role for Role {
    fn kind(&self) -> &'static str {
        "server"
    }

    fn is_client(&self) -> bool {
        false
    }
}

/// A command: `{"lookup": {"key": 24}}`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(rename = "ChordCommand")]
pub enum Admin {
    /// The node looks up the owner of a key.
    Lookup {
        /// The key, modulo the size of the ring; random if absent.
        key: Option<u64>,
    },
}

impl sim_engine::Admin for Admin {}

impl fmt::Display for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Lookup { key: Some(key) } => write!(f, "look up {key}"),
            Self::Lookup { key: None } => f.write_str("look up a random key"),
        }
    }
}
