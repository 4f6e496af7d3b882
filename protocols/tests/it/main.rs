//! The integration tests of all protocols, in one binary.
//!
//! The tests have three sizes, best read in this order:
//!
//! 1. One step of one node, with its exact effects: `raft_steps`, `zab_steps`.
//! 2. Several nodes, driven by a text in `testdata` that also has the expected output: `scripts`.
//! 3. Whole runs under random faults, built by `setup` and `commit_setup`: `raft_liveness`.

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
