//! The commands of an administrator.

use std::fmt;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::Key;

/// A command in a scenario file: `{"delete": {"key": "x"}}`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(rename = "DynamoCommand")]
pub enum Admin {
    /// The server coordinates the deletion of a key. It replaces the versions that the server has.
    Delete {
        /// The key.
        key: Key,
    },
}

impl sim_engine::Admin for Admin {}

impl fmt::Display for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self::Delete { key } = self;
        write!(f, "delete {key}")
    }
}
