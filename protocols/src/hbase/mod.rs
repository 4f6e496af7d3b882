//! HBase: each region of a table has one RegionServer, and all data is in HDFS.
//!
//! ```text
//! ZooKeeper            master                 HDFS             another RegionServer
//!    |-- a server's ----->|                      |                      |
//!    |   znode is gone    |-- rename its WALs -->| no new file          |
//!    |                    |-- recover lease ---->| no further append    |
//!    |                    |-- split by region -->|                      |
//!    |                    |-- open the region ------------------------->|
//!    |                    |                      |<-- replay, flush ----|
//!    |                    |-- update hbase:meta                         |
//! ```
//!
//! Follows the source of HBase 2, whose classes the comments name, and was not compared with a
//! running server. HDFS is one node, which syncs each write.
//!
//! # What is left out
//!
//! Region splits, compaction, region replicas, the balancer, distributed splitting, the separate
//! WAL of `hbase:meta`, and the time limits of a WAL sync and of a lease recovery. No start script
//! deletes the znode of a crashed process. A client finds a moved region through `hbase:meta`,
//! without the hint of `RegionMovedException`, and its retries are limited only by time. A
//! RegionServer registers without a master. A new master finds dead servers in the assignments
//! instead of the WAL directories, and stops waiting once all RegionServers are online.

#![expect(unnameable_types, reason = "messages, facts and disks are no part of the API")]

mod admin;
mod client;
mod config;
mod disk;
mod facts;
mod invariants;
mod known_limits;
mod message;
mod mutants;
mod roles;
mod server;
mod state;
mod timers;
mod waits;

pub use admin::Admin;
pub use config::HbaseConfig;
pub use roles::HbaseRole;

use sim_engine::{
    DiskSpec, Duration, Invariant, InvariantInfo, Lexicon, Limit, Link, MutantInfo, NodeList,
    Protocol, Setting, SetupError, Spellings, Strict,
};

use self::client::Locator;
use self::disk::{Delta, Disk};
use self::facts::Fact;
use self::message::Message;
use self::roles::Port;
use self::server::Server;
use self::timers::{Alarm, Timer};
use crate::embedded::embedding;
use crate::kit::ServiceNode;
use crate::zab;

type HbaseNode = ServiceNode<Server>;

type Cx<'a> = crate::kit::Cx<'a, Server>;
type Out = crate::kit::Out<Server>;
type Event = sim_engine::Event<HbaseNode>;

embedding!(Zookeeper, zab::ZabNode, in HbaseNode);

/// The protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Hbase;

crate::compiled::compile!(Hbase);

impl Protocol for Hbase {
    type Node = HbaseNode;

    const NAME: &'static str = "hbase";
    const TITLE: &'static str = "HBase";
    const ABOUT: &'static str = "HBase: a master fences a lost server and reassigns its regions";
    const LEXICON: Lexicon = Lexicon { epoch: "role", epoch_sign: "", cells: "State" };
    const INVARIANTS: &'static [InvariantInfo] = invariants::INFO;
    const MUTANTS: &'static [MutantInfo] = mutants::ALL;
    const LIMITS: &'static [Limit] = known_limits::ALL;
    const FACTS: &'static [&'static str] = Fact::NAMES;
    const MESSAGES: &'static [&'static str] = Message::KINDS;
    const TIMERS: &'static [&'static str] = Alarm::NAMES;
    const AUXILIARY_ROLES: &'static [&'static str] = &["hdfs", "zookeeper"];
    const ROLES: &'static [&'static str] =
        &["active", "activating", "backup", "online", "stopped", "hdfs", "zookeeper", "client"];
    const SPELLINGS: Spellings = config::SPELLINGS;
    const SETTINGS: &'static [Setting] = HbaseConfig::SETTINGS;
    const COMMANDS: &'static [&'static str] = &[r#""move R1""#, r#""move meta""#];
    /// Other faults can end the session of a RegionServer that still runs.
    const STRICT: &'static [Strict] =
        &[Strict::under(&["kill-process", "duplicate", "clock-offset", "clock-step"])
            .with_commands(Self::COMMANDS)];

    fn ignores_command(_: &HbaseConfig, role: &str, _: &Admin) -> bool {
        role == "client"
    }

    fn invariants() -> Vec<Box<dyn Invariant<HbaseNode>>> {
        invariants::all()
    }

    fn check(config: &HbaseConfig) -> Result<(), String> {
        config.check()
    }

    fn check_nodes(node_list: &NodeList<HbaseRole>, _: &[Disk]) -> Result<(), SetupError> {
        roles::check(node_list)
    }

    fn failure_timeout(config: &HbaseConfig) -> Option<Duration> {
        Some(config.sessions().granted())
    }

    fn recovery_time(
        config: &HbaseConfig,
        node_list: &NodeList<HbaseRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        invariants::replies(config, node_list, link, disk)?.recovery_time()
    }

    fn is_refusal(fact: &str, _: &str, reply: &str) -> bool {
        fact == "command-answered" && reply != "ok"
    }

    fn subtitle(config: &HbaseConfig) -> Vec<String> {
        vec![format!("session timeout {}", config.sessions().granted())]
    }
}
