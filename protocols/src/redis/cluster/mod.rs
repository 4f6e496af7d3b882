//! Redis Cluster 7.0: 16,384 slots on several masters, with gossip and automatic failover.
//!
//! A node that gets no reply to a ping marks its peer PFAIL. Pings and pongs spread this; with
//! reports from a majority of the masters it becomes FAIL. A replica of the failed master then
//! requests their votes in a new epoch, and claims the slots with it. For each slot, the claim with
//! the greatest epoch wins. Replication is asynchronous, so acknowledged writes can be lost.
//!
//! `nodes.conf` is written as a whole, so a crash never leaves a part of a change of roles.
//!
//! # Large clusters
//!
//! Up to 40 servers are connected by links, and gossip is drawn as in Redis. More servers exchange
//! datagrams and repeat pings where Redis would connect again; a gossip section describes
//! consecutive nodes, and single failure reports are not emitted as facts.
//!
//! `docs/reference/real-systems.md` lists the differences from Redis.

mod client;
mod config;
mod evidence;
mod facts;
pub mod invariants;
mod known_limits;
mod layout;
pub mod mutants;
mod node;
mod protocol;
mod recorded;
mod reshard;

pub use crate::redis::state::cluster::{SLOTS, key_slot};
pub use client::ClusterConnections;
pub use config::{ClusterConfig, MemberSettings};
pub use facts::ClusterFact;
pub use node::Member;
pub use protocol::RedisCluster;
