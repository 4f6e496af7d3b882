//! The administrator's commands: those of Raft, for one group.

use std::fmt;

use schemars::JsonSchema;
use serde::Deserialize;

use super::map::GroupId;
use crate::raft;

/// A command in a scenario file: `{"group": "g2", "ask": {"transfer": {"to": "n3"}}}`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "MultiRaftCommand")]
pub struct Admin {
    /// The group.
    pub group: GroupId,
    /// The command for its Raft server.
    pub ask: raft::Admin,
}

impl sim_engine::Admin for Admin {
    fn rename_nodes(&mut self, rename: &mut dyn FnMut(&mut String)) {
        self.ask.rename_nodes(rename);
    }
}

impl fmt::Display for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.group, self.ask)
    }
}
