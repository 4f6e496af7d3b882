//! The protocols of Partitura: one module each, implemented as state machines with the engine's
//! [`Node`](sim_engine::Node) trait.
//!
//! This crate is internal: only the `partitura` program uses it, and it can change in any release.
//!
//! To add a protocol, copy `echo` and declare the module here. A protocol performs no I/O and does
//! not depend on the network, the faults or the random streams of the engine.

// The derive macros name this crate, also inside it.
extern crate self as protocols;

pub mod atomic_commit;
pub mod chord;
mod command_text;
pub mod compiled;
pub mod consul;
pub mod dynamo;
pub mod echo;
pub mod elasticsearch;
mod embedded;
pub mod eureka;
pub mod gossip;
pub mod hbase;
pub mod hdfs;
mod hosted;
mod invariant_table;
pub mod kafka;
pub mod kit;
pub mod lease;
pub mod locks;
pub mod multi_raft;
pub mod mvcc;
pub mod paxos;
pub mod primary_backup;
pub mod quorum;
pub mod quorum_primary;
pub mod raft;
pub mod redis;
pub mod registry;
pub mod sharding;
mod slow_election;
mod term;
mod values_row;
pub mod vrrp;
pub mod zab;
mod znodes;
pub mod zookeeper_registry;
