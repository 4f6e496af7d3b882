//! What the invariants of each family report, excuse and leave alone.

mod cluster;
mod consensus;
mod contract;
mod current_servers;
mod epilogue;
mod expectations;
mod failover;
mod histories;
mod incidents;
mod judged;
mod known_limits;
mod lasting_partition;
mod leases;
mod limits;
mod outages;
mod plain;
mod real_servers;
mod redis;
mod servers;
mod slow_election;
mod stores;
mod success;
mod times;
mod total_loss;
mod weakened;
mod zookeeper;
