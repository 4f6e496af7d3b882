//! Linearizability over all groups.

use history_checkers::Model;
use sim_engine::{End, Invariant, Look, Meaning, Reads, Violation};

use crate::kit::{LINEARIZABILITY, LinearizableHistory};
use crate::multi_raft::{MultiRaftConfig, MultiRaftNode};
use crate::raft;

/// An initial write is certain if all replicas of its group have it.
#[derive(Debug)]
pub(super) struct StoreHistory(LinearizableHistory);

impl Default for StoreHistory {
    fn default() -> Self {
        Self(LinearizableHistory::new(Model::Store, raft::REFUSALS))
    }
}

impl Invariant<MultiRaftNode> for StoreHistory {
    fn name(&self) -> &'static str {
        LINEARIZABILITY.name
    }

    fn reads(&self, _: &MultiRaftConfig) -> Reads {
        Reads::NOTHING
    }

    fn look(&mut self, _: &Look<'_, MultiRaftNode>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, MultiRaftNode>) -> Result<(), Violation> {
        for (_, write) in &end.history.initial {
            let group = end.config().map.group_of(write.key);
            self.0.set_replicas(write.key, end.config().replica_ids(group, end.node_list()));
        }
        self.0.at_end(end)
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.0.violation_meanings()
    }

    fn exercised(&self) -> u64 {
        Invariant::<MultiRaftNode>::exercised(&self.0)
    }

    fn is_undecided(&self) -> bool {
        Invariant::<MultiRaftNode>::is_undecided(&self.0)
    }
}
