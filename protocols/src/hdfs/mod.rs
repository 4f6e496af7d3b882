//! HDFS with high availability: two NameNodes share an edit log on a quorum of JournalNodes, and
//! ZooKeeper decides which of them is active.
//!
//! ```text
//! failover controller      NameNode                JournalNodes
//!    |  gets the lock         |                        |
//!    |  fences the other one  |                        |
//!    |---- activate --------->|--- new epoch --------->|  promise to refuse lower epochs
//!    |                        |--- recover segment --->|  agree on its end, and finalize it
//!    |                        |<-- finalized edits ----|
//!    |                        |--- start segment ----->|
//!    |                        |--- edits ------------->|  a majority acknowledges them
//! ```
//!
//! Follows the source of Hadoop, whose classes the comments name, and was not compared with a
//! running server. A NameNode and its failover controller (ZKFC) are two processes of one node. A
//! fault affects both; the commands of an administrator affect the NameNode alone.
//!
//! # What is left out
//!
//! DataNodes, checkpoints, observers, the tailing of open segments, synchronization between
//! JournalNodes, and the committed txid of calls. The namespace is a map of keys, and shows an edit
//! only once it is committed. A recovered segment travels through the NameNode, where a real
//! JournalNode downloads it. There is no graceful failover (`haadmin -failover`), and a roll writes
//! no end marker.

#![expect(unnameable_types, reason = "messages, facts and disks are no part of the API")]

mod admin;
mod client;
mod config;
mod disk;
mod facts;
mod invariants;
mod ipc;
mod known_limits;
mod message;
mod mutants;
mod roles;
mod server;
mod timers;
mod waits;

pub use admin::Admin;
pub use config::{FencingMethod, HdfsConfig};
pub use roles::HdfsRole;

use sim_engine::{
    DiskSpec, Duration, Invariant, InvariantInfo, Lexicon, Limit, Link, MutantInfo, NodeList,
    Protocol, SURVIVED, Setting, SetupError, Spellings, Strict,
};

use self::client::FailoverProxy;
use self::disk::{Delta, Disk};
use self::facts::Fact;
use self::message::Message;
use self::roles::Port;
use self::server::Server;
use self::timers::{Alarm, Timer};
use crate::embedded::embedding;
use crate::kit::{ServiceNode, check_clients, without};
use crate::zab;

type HdfsNode = ServiceNode<Server>;

type Cx<'a> = crate::kit::Cx<'a, Server>;
type Out = crate::kit::Out<Server>;
type Event = sim_engine::Event<HdfsNode>;

embedding!(Zookeeper, zab::ZabNode, in HdfsNode);

/// The faults that do not delay the transition of a NameNode beyond the session of its controller.
const TIMELY_FAULTS: &[&str] = &without::<18>(SURVIVED, &["pause", "slow-cpu", "clock-drift"]);

/// The protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Hdfs;

crate::compiled::compile!(Hdfs);

impl Protocol for Hdfs {
    type Node = HdfsNode;

    const NAME: &'static str = "hdfs";
    const TITLE: &'static str = "HDFS";
    const ABOUT: &'static str = "HDFS: two NameNodes share an edit log on a quorum of JournalNodes";
    const LEXICON: Lexicon = Lexicon { epoch: "epoch", epoch_sign: "E", cells: "Edit logs" };
    const INVARIANTS: &'static [InvariantInfo] = invariants::INFO;
    const MUTANTS: &'static [MutantInfo] = mutants::ALL;
    const LIMITS: &'static [Limit] = known_limits::ALL;
    const FACTS: &'static [&'static str] = Fact::NAMES;
    const MESSAGES: &'static [&'static str] = Message::KINDS;
    const TIMERS: &'static [&'static str] = Alarm::NAMES;
    const AUXILIARY_ROLES: &'static [&'static str] = &["journal-node", "zookeeper"];
    const ROLES: &'static [&'static str] =
        &["active", "activating", "standby", "stopped", "journal", "zookeeper", "client"];
    const SPELLINGS: Spellings = config::SPELLINGS;
    const SETTINGS: &'static [Setting] = HdfsConfig::SETTINGS;
    const COMMANDS: &'static [&'static str] =
        &[r#""kill""#, r#""hang""#, r#""start""#, r#""resume""#];
    const STRICT: &'static [Strict] = &[Strict::under(TIMELY_FAULTS)
        .with_commands(&[r#""kill""#, r#""start""#])
        .with_fields(&[("config.fencing_method", "sshfence")])];

    fn ignores_command(_: &HdfsConfig, role: &str, _: &Admin) -> bool {
        role == "client"
    }

    fn invariants() -> Vec<Box<dyn Invariant<HdfsNode>>> {
        invariants::all()
    }

    fn check(config: &HdfsConfig) -> Result<(), String> {
        config.check()
    }

    fn check_nodes(node_list: &NodeList<HdfsRole>, _: &[Disk]) -> Result<(), SetupError> {
        roles::check(node_list)?;
        check_clients(node_list, HdfsRole::client)
    }

    fn futile_settings(config: &HdfsConfig, _: &NodeList<HdfsRole>, link: &Link) -> Option<String> {
        crate::kit::time_bounds::always_expires("write_timeout", config.write_timeout, link)
    }

    fn failure_timeout(config: &HdfsConfig) -> Option<Duration> {
        Some(config.sessions().granted())
    }

    fn recovery_time(
        config: &HdfsConfig,
        node_list: &NodeList<HdfsRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        invariants::replies(config, node_list, link, disk)?.recovery_time()
    }

    fn is_refusal(fact: &str, _: &str, _: &str) -> bool {
        fact == "command-ignored"
    }

    fn subtitle(config: &HdfsConfig) -> Vec<String> {
        let fencing = match config.fencing_method {
            FencingMethod::Sshfence => "sshfence",
            FencingMethod::ShellTrue => "shell(/bin/true)",
        };
        vec![fencing.to_owned(), format!("session timeout {}", config.sessions().granted())]
    }
}
