//! A sharded store: a map assigns keys to servers, and keys move when the map changes.
//!
//! Sources: Karger et al., "Consistent Hashing and Random Trees" (1997); Dynamo 4.2; the Redis
//! Cluster specification; Bigtable 5.2; "The Google File System" 4.3.
//!
//! # Protocol
//!
//! ```text
//! coordinator          old owner                  new owner
//!   | map 2 ------------>| stops serving the key    |
//!   |                    | Transfer --------------->| stores it
//!   |<------------- Done |<----------------- Stored |
//!   | commit 2 --------->| deletes it               |
//!   | commit 2 ------------------------------------>| serves it
//! ```
//!
//! All schemes share this protocol and differ in the map.
//!
//! # What is left out
//!
//! Failure detection: an administrator writes a server off. Writes to replicated keys, deletions
//! and merges of ranges, racks. `redis-cluster` serves keys while they move.

mod admin;
mod client;
mod config;
mod coordinator;
mod facts;
mod invariants;
mod known_limits;
mod message;
mod mutants;
mod node;
mod roles;
mod server;
mod state;

pub use admin::Admin;
pub use client::CachedMap;
pub use config::{Scheme, ShardingConfig};
pub use coordinator::Coordinator;
pub use facts::Fact;
pub use message::{Alarm, Message};
pub use node::Host;
pub use roles::Role;
pub use server::Server;
pub use state::{Change, Disk, Plan, Record, Stage};

use sim_engine::{
    DiskSpec, Duration, Exemption, Invariant, InvariantInfo, Lexicon, Limit, Link, MutantInfo,
    NodeList, Protocol, SURVIVED, Setting, SetupError, SetupPart, Strict,
};

use crate::kit::time_bounds::Delays;
use crate::kit::{ServiceNode, without};

/// The coordinator, a server or a client.
pub type ShardingNode = ServiceNode<Host>;

/// The protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sharding;

crate::compiled::compile!(Sharding);

impl Protocol for Sharding {
    type Node = ShardingNode;

    const NAME: &'static str = "sharding";
    const RELY_ON_DISKS: &'static [&'static str] = &["keys-at-owners"];
    const TITLE: &'static str = "Sharding";
    const ABOUT: &'static str = "a store that places keys by hash, ring, range or chunk";
    const LEXICON: Lexicon = Lexicon { epoch: "map", epoch_sign: "M", cells: "Log" };
    const INVARIANTS: &'static [InvariantInfo] = invariants::INFO;
    const MUTANTS: &'static [MutantInfo] = mutants::ALL;
    const LIMITS: &'static [Limit] = known_limits::ALL;
    const FACTS: &'static [&'static str] = Fact::NAMES;
    const MESSAGES: &'static [&'static str] = Message::KINDS;
    const TIMERS: &'static [&'static str] = Alarm::NAMES;
    const AUXILIARY_ROLES: &'static [&'static str] = &["coordinator"];
    const ROLES: &'static [&'static str] = &["coordinator", "server", "sending", "client"];
    const SETTINGS: &'static [Setting] = ShardingConfig::SETTINGS;
    // The omitted faults would have no effect.
    const SURVIVES: &'static [&'static str] =
        &without::<18>(SURVIVED, &["torn-write", "clock-offset", "clock-step"]);
    const COMMANDS: &'static [&'static str] =
        &[r#"{"add": ["{server}", "{server}"]}"#, r#"{"remove": ["{server}"]}"#];
    /// The steps of a scenario can write servers off; the random commands do not.
    const STRICT: &'static [Strict] =
        &[Strict::under(Self::SURVIVES).with_commands(Self::COMMANDS)];

    fn ignores_command(_: &ShardingConfig, role: &str, _: &Admin) -> bool {
        role == "client"
    }

    fn invariants() -> Vec<Box<dyn Invariant<ShardingNode>>> {
        invariants::all()
    }

    fn check(config: &ShardingConfig) -> Result<(), String> {
        config.check()
    }

    fn check_together(
        config: &ShardingConfig,
        nodes: &NodeList<Role>,
        _: &[Disk],
    ) -> Result<(), SetupError> {
        let n = roles::coordinators(nodes).count();
        let members = roles::first_members(nodes).len();
        if n != 1 {
            let what = format!("`nodes` must contain one coordinator; found {n}");
            return Err(SetupError::new(SetupPart::NodeList, what));
        }
        if members < config.replicas.into() {
            let what =
                format!("`replicas` exceeds {members}, the number of servers without spares");
            return Err(SetupError::new(SetupPart::Config, what));
        }
        Ok(())
    }

    fn failure_timeout(config: &ShardingConfig) -> Option<Duration> {
        Some(config.client_retry)
    }

    fn recovery_time(
        config: &ShardingConfig,
        _: &NodeList<Role>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        Ok(invariants::service_time(config, Delays::of(link, disk)))
    }

    fn exemptions(config: &ShardingConfig, _: &[&str]) -> Vec<Exemption> {
        let exemption =
            Exemption { invariant: "minimal-movement", reason: known_limits::NOT_MONOTONE.reason };
        Vec::from_iter((config.scheme == Scheme::Modulo).then_some(exemption))
    }

    fn is_refusal(fact: &str, _: &str, _: &str) -> bool {
        fact == "command-refused"
    }

    fn subtitle(config: &ShardingConfig) -> Vec<String> {
        config.subtitle()
    }
}
