//! The commands of an administrator.

use std::fmt;

use schemars::JsonSchema;
use serde::Deserialize;

/// A command to a broker or a KRaft controller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[non_exhaustive]
pub enum KafkaCommand {
    /// Stops a node with SIGTERM. A broker first leaves each ISR and syncs its logs; the active
    /// controller hands over to a standby. The step `restart` starts the node again.
    Shutdown,
    /// Makes the first replica of each partition its leader, if it is in the ISR.
    ElectPreferred,
    /// Gives each partition without a leader one from outside its ISR, and accepts the loss of the
    /// records that it lacks.
    ElectUnclean,
}

impl KafkaCommand {
    pub(super) const fn election(self) -> Option<Election> {
        match self {
            Self::Shutdown => None,
            Self::ElectPreferred => Some(Election::Preferred),
            Self::ElectUnclean => Some(Election::Unclean),
        }
    }
}

impl sim_engine::Admin for KafkaCommand {}

impl fmt::Display for KafkaCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.election().map_or("shutdown", Election::command))
    }
}

/// The kind of an election that no failure has caused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Election {
    Preferred,
    Unclean,
}

impl Election {
    pub(super) const fn command(self) -> &'static str {
        match self {
            Self::Preferred => "elect-preferred",
            Self::Unclean => "elect-unclean",
        }
    }
}
