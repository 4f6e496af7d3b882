//! The settings of the store.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{NodeId, NodeList};

use super::map::{GROUPS_MAX, GroupId, PartitionMap};
use super::roles::MultiRaftRole;
use crate::raft::RaftConfig;

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MultiRaftConfig {
    /// The settings of Raft, the same for all groups.
    #[serde(default)]
    pub raft: RaftConfig,
    /// The groups `g1`, `g2` ..., each with the names of its initial replicas.
    pub groups: Vec<Vec<String>>,
    /// The assignment of keys to groups.
    pub map: PartitionMap,
    /// An older map, which clients with `old_map` start with.
    #[serde(default)]
    pub old_map: Option<PartitionMap>,
    /// Whether the first replica of each group starts an election at the beginning of the run,
    /// which distributes the leaders.
    #[serde(default = "enabled")]
    pub first_leaders: bool,
}

const fn enabled() -> bool {
    true
}

impl MultiRaftConfig {
    /// Returns all groups.
    pub fn groups(&self) -> impl Iterator<Item = GroupId> + use<> {
        (0..self.groups.len()).map(GroupId::at)
    }

    /// Returns the names of the initial replicas of a group.
    pub(super) fn replicas(&self, group: GroupId) -> &[String] {
        self.groups.get(group.index()).map_or(&[], Vec::as_slice)
    }

    /// Returns the ids of the initial replicas of a group.
    pub(super) fn replica_ids(
        &self,
        group: GroupId,
        node_list: &NodeList<MultiRaftRole>,
    ) -> Vec<NodeId> {
        self.replicas(group).iter().filter_map(|name| node_list.find(name)).collect()
    }

    /// Checks the settings. An error names the field and the accepted values.
    pub fn check(&self) -> Result<(), String> {
        self.raft.check().map_err(|why| format!("raft: {why}"))?;
        if self.groups.is_empty() || self.groups.len() > GROUPS_MAX {
            let n = self.groups.len();
            return Err(format!("groups: must have 1 to {GROUPS_MAX} entries; found {n}"));
        }
        for group in self.groups() {
            let replicas = self.replicas(group);
            if replicas.is_empty() {
                return Err(format!("groups: {group} has no replicas"));
            }
            let is_duplicate = |(index, name): &(usize, &String)| replicas[..*index].contains(name);
            if let Some((_, name)) = replicas.iter().enumerate().find(is_duplicate) {
                return Err(format!("groups: {group} lists `{name}` twice"));
            }
        }
        self.map.check(self.groups.len()).map_err(|why| format!("map: {why}"))?;
        if let Some(old) = &self.old_map {
            old.check(self.groups.len()).map_err(|why| format!("old_map: {why}"))?;
            if old.epoch >= self.map.epoch {
                let old = old.epoch;
                let new = self.map.epoch;
                return Err(format!(
                    "old_map: epoch must be less than {new}, the epoch of map; found {old}"
                ));
            }
        }
        Ok(())
    }
}
