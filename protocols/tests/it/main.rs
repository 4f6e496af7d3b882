//! The integration tests of all protocols, in one binary.

#[path = "common/awake.rs"]
mod awake;
#[path = "common/commit_setup.rs"]
mod commit_setup;
mod common;
#[path = "common/setup.rs"]
mod setup;

mod commit_costs;
mod connection;
mod derive;
mod hdfs;
mod multi_raft;
mod quorum_formulas;
mod raft_disks;
mod raft_linearizable;
mod raft_liveness;
mod raft_steps;
mod raft_tables;
mod reads;
mod redis_sentinel;
mod scripts;
mod zab_steps;
