//! Leases on cached data (Gray and Cheriton 1989). The lease of a primary is part of
//! [`primary_backup`](super::primary_backup).
//!
//! # Protocol
//!
//! The server returns a value together with a lease: until it ends, the value does not change, and
//! the cache serves reads alone. A write waits until each holder has released its lease, or the
//! lease has expired. Meanwhile the server returns the value without new leases, so that reads
//! cannot starve the write. Leases are not stored: a restarted server delays writes for one term
//! and its margin.
//!
//! # What is left out
//!
//! Renewal before the expiry, and caches that buffer writes.

mod config;
mod invariants;
mod message;
mod server;

pub use config::{LeaseConfig, LeaseRole};
pub use message::{Alarm, Fact, Item, Message, Miss};
pub use server::{Cache, Issuer, Server};

use sim_engine::{
    DiskSpec, Duration, Invariant, InvariantInfo, Lexicon, Limit, Link, Mutant, MutantInfo, NodeId,
    NodeList, Protocol, Setting, SetupError, SetupPart, Strict,
};

use crate::kit::time_bounds::Delays;
use crate::kit::{LeaseTerm, Machine, ServiceNode, bug, check_clients, only_node};

const GRANT_AFTER_RECALL: Mutant = Mutant("lease-grant-after-recall");
const GRANT_DURING_WRITE: Mutant = Mutant("lease-grant-during-write");
const FIRST_INCARNATION: Mutant = Mutant("lease-cache-deaf-after-restart");

/// The invariants that a stale read violates.
const STALE: &[&str] = &["cache-consistency", "linearizability"];

/// The server, a cache or a client.
pub type LeaseNode = ServiceNode<Server>;

/// The protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lease;

crate::compiled::compile!(Lease);

impl Protocol for Lease {
    type Node = LeaseNode;

    const NAME: &'static str = "lease";
    const RELY_ON_DISKS: &'static [&'static str] = &["cache-consistency"];
    const TITLE: &'static str = "Leases";
    const ABOUT: &'static str = "caches serve reads under leases, and writes wait for them";
    const LEXICON: Lexicon = Lexicon { epoch: "state", epoch_sign: "", cells: "Values" };
    const INVARIANTS: &'static [InvariantInfo] = invariants::INFO;
    const MUTANTS: &'static [MutantInfo] = &[
        bug(LeaseTerm::FROM_RECEIPT, "a cache counts its lease from the grant's arrival", STALE),
        bug(LeaseTerm::NO_MARGIN, "the server waits for the term without a margin", STALE),
        bug(LeaseTerm::RESTART_FORGET, "a restarted server executes writes at once", STALE),
        bug(GRANT_AFTER_RECALL, "a cache accepts a lease that arrives after its recall", STALE),
        bug(
            GRANT_DURING_WRITE,
            "the server grants new leases while a write waits",
            &["requests-answered"],
        ),
        bug(
            FIRST_INCARNATION,
            "a restarted cache takes all data for replies to its earlier incarnation",
            &["caches-rejoin", "requests-answered"],
        ),
    ];
    const LIMITS: &'static [Limit] = &[crate::primary_backup::known_limits::DRIFT];
    const FACTS: &'static [&'static str] = Fact::NAMES;
    const MESSAGES: &'static [&'static str] = Message::KINDS;
    const TIMERS: &'static [&'static str] = Alarm::NAMES;
    const AUXILIARY_ROLES: &'static [&'static str] = &["server"];
    const ROLES: &'static [&'static str] = &["server", "delaying", "cache", "holder", "client"];
    const SETTINGS: &'static [Setting] = LeaseConfig::SETTINGS;
    // A lease relies on `drift_bound`, which a random drift can exceed.
    const BEYOND_ASSUMPTIONS: &'static [&'static str] = &["clock-drift"];
    /// No random drift exceeds this bound.
    const STRICT: &'static [Strict] =
        &[Strict::ANY_FAULT.with_fields(&[("config.drift_bound", "25%")])];

    fn invariants() -> Vec<Box<dyn Invariant<LeaseNode>>> {
        invariants::all()
    }

    fn check(config: &LeaseConfig) -> Result<(), String> {
        config.term().check().and_then(|()| config.client_times().check())
    }

    fn check_nodes(node_list: &NodeList<LeaseRole>, disks: &[Machine]) -> Result<(), SetupError> {
        let server = only_node(node_list, "server")?;
        let has_values = |id: &NodeId| *id != server && disks[id.index()] != Machine::default();
        if let Some(id) = node_list.ids().find(has_values) {
            return Err(SetupError::new(SetupPart::Disk(id), "only the server can have `durable`"));
        }
        check_clients(node_list, LeaseRole::client)
    }

    fn failure_timeout(config: &LeaseConfig) -> Option<Duration> {
        Some(config.lease_term)
    }

    fn recovery_time(
        config: &LeaseConfig,
        _: &NodeList<LeaseRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        invariants::replies(config, Delays::of(link, disk)).recovery_time()
    }

    fn subtitle(config: &LeaseConfig) -> Vec<String> {
        vec![format!("lease {}", config.lease_term), format!("drift bound {}", config.drift_bound)]
    }
}
