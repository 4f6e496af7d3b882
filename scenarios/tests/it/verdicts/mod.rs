//! What the invariants of each family report, excuse and leave alone.

mod cluster;
mod consensus;
mod judged;
mod leases;
mod outages;
mod redis;
mod servers;
mod stores;
mod zookeeper;
