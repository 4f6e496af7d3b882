//! The attempts to allocate a copy, by the committed routing tables instead of their counters.
//!
//! `allocation_max_retries` suspends `copies-converge` only if the committed states contain enough
//! assignments of the shard that never started, so a wrong counter excuses nothing. With Zen, an
//! assignment counts even if its copy starts later.

use std::collections::BTreeSet;

use crate::elasticsearch::config::ElasticsearchConfig;
use crate::elasticsearch::routing::ShardId;
use crate::elasticsearch::state::{AllocationId, ClusterState};

/// The assignments that have not led to a started copy.
#[derive(Debug, Default)]
pub(super) struct Attempts(BTreeSet<Attempt>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Attempt {
    shard: ShardId,
    id: AllocationId,
    /// A primary keeps its id when it is assigned again.
    term: u64,
}

impl Attempts {
    pub(super) fn note_commit(&mut self, state: &ClusterState, config: &ElasticsearchConfig) {
        for (shard, routing) in state.numbered_shards() {
            for copy in &routing.copies {
                let attempt = Attempt { shard, id: copy.id, term: routing.primary_term };
                // With Zen, a copy can start for one master and fail for another one.
                if !copy.is_started {
                    self.0.insert(attempt);
                } else if !config.is_zen() {
                    self.0.remove(&attempt);
                }
            }
        }
    }

    /// The first failure of a series can be that of a started copy.
    pub(super) fn are_exhausted(&self, shard: ShardId, config: &ElasticsearchConfig) -> bool {
        let failures = 1 + self.0.iter().filter(|attempt| attempt.shard == shard).count();
        failures >= usize::from(config.allocation_max_retries)
    }
}
