//! Replicated registers with read and write quorums: N replicas, W acknowledgments for a write and
//! R replies for a read.
//!
//! Sources: Gifford, "Weighted Voting for Replicated Data" (1979), with one vote per replica;
//! Attiya, Bar-Noy and Dolev, "Sharing Memory Robustly in Message-Passing Systems" (1995); for
//! several writers, Lynch and Shvartsman (1997).
//!
//! # Protocol
//!
//! ```text
//! write                                      read
//!   1. read the latest version                 1. read from the replicas until R have replied
//!      from N + 1 - W replicas                 2. write the highest version back to W replicas
//!   2. write with a higher version                (only with `reads: write-back`)
//!      until W replicas have acknowledged
//! ```
//!
//! The client coordinates its operations: it contacts all replicas, and they never contact each
//! other. If W + R > N, a read finds each completed write. It can also find a write that is not
//! complete, and the next read may miss that one: the register is regular, but not linearizable.
//! Writing back repairs this for a second round trip.
//!
//! Cassandra only writes back to the R replicas that it has asked (`reads: blocking-repair`). Its
//! reads are therefore in order only if any two of them overlap, that is, if 2R > N.
//!
//! With W = N and R = 1 this is write-all-read-one: reads tolerate N - 1 crashes, writes none.
//!
//! # Known limits
//!
//! An inconsistent history is exempt only if the messages show a cause for each operation that
//! falls behind an earlier one: it has missed all replicas of that one, or a clock or an own
//! counter has given it a lower version.
//!
//! # What is left out
//!
//! Votes with weights, changes of the replicas, and operations that depend on the old value, such
//! as compare-and-set: registers cannot implement them.

mod config;
mod coordinator;
mod facts;
mod invariants;
mod known_limits;
mod message;
pub mod mutants;
mod roles;
mod server;
mod state;
mod stories;

pub use config::{QuorumConfig, Quorums, Reads, Versions};
pub use coordinator::Coordinator;
pub use facts::Fact;
pub use invariants::{Convergence, Durability, VersionUniqueness};
pub use message::Message;
pub use roles::{ClientSettings, QuorumRole};
pub use server::Replica;
pub use state::{Record, Register, Registers, Version};

use sim_engine::{
    DiskSpec, Duration, Invariant, InvariantInfo, Lexicon, Limit, Link, MutantInfo, NodeList,
    Protocol, Setting, SetupError, Strict,
};

use crate::kit::time_bounds::Delays;
use crate::kit::{ClientTimer, ServiceNode};

/// A replica or a client.
pub type QuorumNode = ServiceNode<Replica>;

/// The protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quorum;

crate::compiled::compile!(copyable Quorum);

impl Protocol for Quorum {
    type Node = QuorumNode;

    const NAME: &'static str = "quorum";
    const TITLE: &'static str = "Quorums";
    const ABOUT: &'static str = "replicated registers with read and write quorums";
    const LEXICON: Lexicon = Lexicon { epoch: "version", epoch_sign: "V", cells: "Registers" };
    const INVARIANTS: &'static [InvariantInfo] = invariants::INFO;
    const MUTANTS: &'static [MutantInfo] = mutants::ALL;
    const LIMITS: &'static [Limit] = known_limits::ALL;
    const FACTS: &'static [&'static str] = Fact::NAMES;
    const MESSAGES: &'static [&'static str] = Message::KINDS;
    const TIMERS: &'static [&'static str] = ClientTimer::NAMES;
    const ROLES: &'static [&'static str] = &["replica", "client"];
    const SETTINGS: &'static [Setting] = QuorumConfig::SETTINGS;
    const STORIES: &'static [sim_engine::UsualStory] = stories::ALL;
    const STRICT: &'static [Strict] = &[Strict::under(sim_engine::SURVIVED).with_fields(&[
        ("config.reads", "write-back"),
        ("config.versions", "read"),
        ("config.write_quorum", "null"),
        ("config.read_quorum", "null"),
    ])];

    fn invariants() -> Vec<Box<dyn Invariant<QuorumNode>>> {
        invariants::all()
    }

    fn check(config: &QuorumConfig) -> Result<(), String> {
        config.client_times().check()
    }

    fn check_together(
        config: &QuorumConfig,
        node_list: &NodeList<QuorumRole>,
        disks: &[Registers],
    ) -> Result<(), SetupError> {
        roles::check(config, node_list)?;
        roles::check_disks(node_list, disks)
    }

    fn failure_timeout(config: &QuorumConfig) -> Option<Duration> {
        Some(config.client_retry)
    }

    fn recovery_time(
        config: &QuorumConfig,
        _: &NodeList<QuorumRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        invariants::replies(config, Delays::of(link, disk)).recovery_time()
    }

    fn limits(config: &QuorumConfig, node_list: &NodeList<QuorumRole>) -> Vec<Limit> {
        let quorums = config.quorums(crate::kit::to_u64(roles::replicas(node_list).count()));
        let Quorums { write, read, replicas } = quorums;
        known_limits::NO_OVERLAP.adjust_in(Self::LIMITS, |limit| {
            crate::kit::with_quorum_sizes(limit, write, read, replicas)
        })
    }

    fn subtitle(config: &QuorumConfig) -> Vec<String> {
        let size = |name, size: Option<u64>| match size {
            Some(size) => format!("{name} = {size}"),
            None => format!("{name} = majority"),
        };
        vec![size("W", config.write_quorum), size("R", config.read_quorum)]
    }
}
