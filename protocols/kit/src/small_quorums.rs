//! The limit of stores whose read and write quorums do not overlap.

use sim_engine::Limit;

/// Adds the sizes of the quorums to a limit, if they are too small to overlap.
pub fn with_quorum_sizes(limit: Limit, write: u64, read: u64, replicas: u64) -> Limit {
    if write + read > replicas {
        return limit;
    }
    limit.explained(format!("W + R must exceed N, but {write} + {read} ≤ {replicas}"))
}
