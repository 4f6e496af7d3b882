//! What the service registries share: `eureka`, `consul` and `zookeeper_registry`.
//!
//! A run has one service. Each *instance* registers when its process starts. A client looks the
//! service up with `read`, under any key, and gets the numbers of the instances that are listed.

#![expect(unnameable_types, reason = "facts are no part of the API")]

mod caller;
mod facts;
mod invariants;
mod roles;

pub(crate) use caller::{Caller, servers_in_turn};
pub(crate) use facts::{Fact, announce};
pub(crate) use invariants::{
    DEAD_INSTANCES_REMOVED, Delay, LIVE_INSTANCES_LISTED, NoDelay, Registry,
    dead_instances_removed, live_instances_listed, suspension,
};
pub use roles::{Admin, ClientSettings, Consistency, InstanceSettings, RegistryRole};
pub(crate) use roles::{
    INCIDENTS, INSTANCE_STANDING, SERVER, check_nodes, instances, number, refuse_consistency,
    reply, servers,
};
