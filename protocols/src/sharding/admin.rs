//! The commands of an administrator.

use std::fmt;

use schemars::JsonSchema;
use serde::Deserialize;

/// A command in a scenario file: `{"add": ["n5"]}`. A server forwards it to the coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "ShardingCommand")]
pub enum Admin {
    /// Adds servers to the map.
    Add(Vec<String>),
    /// Removes servers, which hand over their keys.
    Remove(Vec<String>),
    /// Removes failed servers. Their keys are restored from other copies, if there are any.
    WriteOff(Vec<String>),
}

impl sim_engine::Admin for Admin {
    fn rename_nodes(&mut self, rename: &mut dyn FnMut(&mut String)) {
        let (Self::Add(names) | Self::Remove(names) | Self::WriteOff(names)) = self;
        names.iter_mut().for_each(rename);
    }
}

impl fmt::Display for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Add(names) => write!(f, "add {}", names.join(", ")),
            Self::Remove(names) => write!(f, "remove {}", names.join(", ")),
            Self::WriteOff(names) => write!(f, "write off {}", names.join(", ")),
        }
    }
}
