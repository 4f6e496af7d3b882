//! The state that survives a crash: the durable state of each group, on one disk.

use std::collections::BTreeMap;
use std::fmt;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{InitialWrite, NodeId, Rng};

use super::map::GroupId;
use crate::raft;

/// The durable state of a server. That of a client is always empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Durable {
    /// The durable Raft state of each group.
    pub groups: BTreeMap<GroupId, raft::Durable>,
}

/// A change of one group's state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Delta {
    /// The group.
    pub group: GroupId,
    /// The change.
    pub delta: raft::Delta,
}

impl fmt::Display for Delta {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.group, self.delta)
    }
}

/// The initial state in a scenario file: `{"groups": {"g2": {"term": 1, "vote": "n1"}}}`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "MultiRaftInitialDisk")]
pub struct Initial {
    /// The initial state of each group, by name.
    groups: BTreeMap<String, raft::Initial>,
}

impl sim_engine::Durable for Durable {
    type Delta = Delta;
    type Initial = Initial;

    fn apply(&mut self, delta: &Delta) {
        self.groups.entry(delta.group).or_default().apply(&delta.delta);
    }

    fn bytes(delta: &Delta) -> u32 {
        raft::Durable::bytes(&delta.delta)
    }

    fn tear(delta: &Delta, rng: &mut Rng) -> Option<Delta> {
        let left = raft::Durable::tear(&delta.delta, rng)?;
        Some(Delta { group: delta.group, delta: left })
    }

    fn initial_writes(&self) -> Vec<InitialWrite> {
        self.groups.values().flat_map(raft::Durable::initial_writes).collect()
    }

    fn initial(initial: &Initial, find: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        let mut durable = Self::default();
        for (name, initial) in &initial.groups {
            let group = GroupId::named(name).ok_or_else(|| {
                format!("groups: `{name}` is not a group; groups are named `g1`, `g2` ...")
            })?;
            let state = raft::Durable::initial(initial, find)
                .map_err(|why| format!("groups.{name}: {why}"))?;
            durable.groups.insert(group, state);
        }
        Ok(durable)
    }
}
