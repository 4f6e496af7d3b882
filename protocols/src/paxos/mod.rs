//! Paxos, after Lamport, "Paxos Made Simple" (2001): a single decree, and Multi-Paxos, which
//! decides one value for each slot of a log. Both have the same nodes.
//!
//! # Protocol
//!
//! ```text
//! proposer                                        acceptors
//!   1a. Prepare b             ------------------> 1b. promise to reject ballots below b;
//!       wait for a majority   <------------------     Promise with the last accepted proposal
//!   2a. Accept (b, v): v is the reported value of the highest ballot, or else its own
//!                             ------------------> 2b. accept, unless a higher ballot is promised;
//!       a majority: chosen    <------------------     Accepted (b, v), also to the learners
//! ```
//!
//! In Multi-Paxos one `Prepare` covers all later slots. The leader proposes the reported values
//! again, fills the gaps between them with no-ops, and then needs only phase 2 for each command.
//!
//! # What is left out
//!
//! Membership changes, snapshots and leases: the log grows, and each read takes a slot.

mod config;
mod facts;
mod invariants;
mod known_limits;
mod message;
mod mutants;
mod roles;
mod server;
mod state;

pub use config::PaxosConfig;
pub use facts::Fact;
pub use message::{Alarm, Message, PaxosAdmin};
pub use roles::PaxosRole;
pub use server::Server;
pub use state::{Change, Disk, Proposal, Proposals, Value};

use sim_engine::{
    DiskSpec, Duration, Exemption, Invariant, InvariantInfo, Lexicon, Limit, Link, MutantInfo,
    NodeList, Protocol, Setting, SetupError, Strict,
};

use crate::kit::{REFUSALS, ServiceNode, without};

/// A proposer, an acceptor, a learner, a server or a client.
pub type PaxosNode = ServiceNode<Server>;

/// Single-decree Paxos.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Paxos;

crate::compiled::compile!(Paxos, MultiPaxos);

impl Protocol for Paxos {
    type Node = PaxosNode;

    const NAME: &'static str = "paxos";
    const RELY_ON_DISKS: &'static [&'static str] = &["acceptor-durability", "chosen-value-kept"];
    const TITLE: &'static str = "Paxos";
    const ABOUT: &'static str = "consensus on one value among proposers, acceptors and learners";
    const LEXICON: Lexicon = Lexicon { epoch: "ballot", epoch_sign: "B", cells: "Slots" };
    const INVARIANTS: &'static [InvariantInfo] = invariants::SINGLE;
    const MUTANTS: &'static [MutantInfo] = mutants::SINGLE;
    const LIMITS: &'static [Limit] = known_limits::ALL;
    const FACTS: &'static [&'static str] =
        &without::<12>(Fact::NAMES, &["became-leader", "reproposed", "gap-filled", "applied"]);
    const MESSAGES: &'static [&'static str] =
        &without::<8>(Message::KINDS, &["Request", "Response", "Heartbeat"]);
    const TIMERS: &'static [&'static str] = &["ballot", "query"];
    const ROLES: &'static [&'static str] =
        &["proposer", "acceptor", "learner", "preparing", "proposing", "decided"];
    const SETTINGS: &'static [Setting] = config::SINGLE_SETTINGS;
    const COMMANDS: &'static [&'static str] = &[r#"{"propose": {}}"#];
    const STRICT: &'static [Strict] = &[Strict::ANY_FAULT];

    fn ignores_command(_: &PaxosConfig, role: &str, _: &PaxosAdmin) -> bool {
        role == "client"
    }

    fn invariants() -> Vec<Box<dyn Invariant<PaxosNode>>> {
        invariants::single()
    }

    fn check(config: &PaxosConfig) -> Result<(), String> {
        config.check()
    }

    fn check_nodes(node_list: &NodeList<PaxosRole>, _: &[Disk]) -> Result<(), SetupError> {
        roles::check(node_list, false)
    }

    fn failure_timeout(config: &PaxosConfig) -> Option<Duration> {
        Some(config.timeout)
    }

    fn recovery_time(
        config: &PaxosConfig,
        node_list: &NodeList<PaxosRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        invariants::Timing::new(config, node_list, link, disk).recovery_time()
    }

    fn exemptions(config: &PaxosConfig, _: &[&str]) -> Vec<Exemption> {
        let livelock =
            Exemption { invariant: "termination", reason: known_limits::LIVELOCK.reason };
        Vec::from_iter((config.backoff == Duration::ZERO).then_some(livelock))
    }

    fn is_refusal(fact: &str, _: &str, _: &str) -> bool {
        fact == "command-ignored"
    }

    fn subtitle(config: &PaxosConfig) -> Vec<String> {
        vec![match config.backoff {
            _ if config.distinguished_proposer => "distinguished proposer".to_owned(),
            Duration::ZERO => "no backoff".to_owned(),
            backoff => format!("backoff up to {backoff}"),
        }]
    }
}

/// Multi-Paxos.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MultiPaxos;

impl Protocol for MultiPaxos {
    type Node = PaxosNode;

    const NAME: &'static str = "multi-paxos";
    const RELY_ON_DISKS: &'static [&'static str] = &["acceptor-durability", "chosen-value-kept"];
    const TITLE: &'static str = "Multi-Paxos";
    const ABOUT: &'static str = "a replicated log with one instance of Paxos for each slot";
    const LEXICON: Lexicon = Paxos::LEXICON;
    const INVARIANTS: &'static [InvariantInfo] = invariants::MULTI;
    const REFUSALS: &'static [&'static str] = REFUSALS;
    const MUTANTS: &'static [MutantInfo] = mutants::MULTI;
    const FACTS: &'static [&'static str] =
        &without::<13>(Fact::NAMES, &["forwarded", "proposed", "adopted"]);
    const MESSAGES: &'static [&'static str] = &without::<10>(Message::KINDS, &["Forward"]);
    const TIMERS: &'static [&'static str] = &without::<4>(Alarm::NAMES, &["query"]);
    const ROLES: &'static [&'static str] =
        &["proposer", "acceptor", "learner", "preparing", "leader", "client"];
    const SETTINGS: &'static [Setting] = config::MULTI_SETTINGS;
    const COMMANDS: &'static [&'static str] = Paxos::COMMANDS;
    const STRICT: &'static [Strict] = &[Strict::ANY_FAULT];

    fn ignores_command(_: &PaxosConfig, role: &str, _: &PaxosAdmin) -> bool {
        role == "client"
    }

    fn invariants() -> Vec<Box<dyn Invariant<PaxosNode>>> {
        invariants::multi()
    }

    fn configure(config: PaxosConfig) -> PaxosConfig {
        PaxosConfig { is_multi: true, ..config }
    }

    fn check(config: &PaxosConfig) -> Result<(), String> {
        config.check()
    }

    fn check_nodes(node_list: &NodeList<PaxosRole>, _: &[Disk]) -> Result<(), SetupError> {
        roles::check(node_list, true)
    }

    fn failure_timeout(config: &PaxosConfig) -> Option<Duration> {
        Some(config.timeout)
    }

    fn recovery_time(
        config: &PaxosConfig,
        node_list: &NodeList<PaxosRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        Paxos::recovery_time(config, node_list, link, disk)
    }

    fn is_refusal(fact: &str, _: &str, _: &str) -> bool {
        fact == "command-ignored"
    }

    fn subtitle(config: &PaxosConfig) -> Vec<String> {
        vec![format!("timeout {}", config.timeout), format!("backoff up to {}", config.backoff)]
    }
}
