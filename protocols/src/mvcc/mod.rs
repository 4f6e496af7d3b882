//! Multi-version concurrency control on one server, as in PostgreSQL.
//!
//! # Protocol
//!
//! A commit adds a version to each key that it has written. A snapshot is the number of a commit,
//! and a read returns the newest version up to it, without waiting. At read committed each
//! statement takes a snapshot, at snapshot isolation each transaction. A write locks its key until
//! its transaction ends. At snapshot isolation it fails if the key has a version that the snapshot
//! lacks: the first committer wins. The writers of a key wait in a queue, also after their clients
//! have left. A commit becomes visible when it is on disk. Snapshots and open writers hold back
//! the vacuum.
//!
//! Clients issue `read`, `write`, and the custom operations `begin`, `commit` and `abort`.
//!
//! # What is left out
//!
//! Predicates and with them phantoms, deletions, `SELECT FOR UPDATE`, serializable snapshot
//! isolation, savepoints, asynchronous commits and replicas. Writers that wake at the same time get
//! their row in the order of their arrival, whereas in PostgreSQL they race for it.

mod client;
mod config;
mod invariants;
mod message;
mod mutants;
mod operation;
mod server;
mod state;

pub use client::Session;
pub use config::{IsolationLevel, MvccConfig};
pub use message::{Alarm, Fact, Message};
pub use server::Database;
pub use state::{Disk, Record};

use sim_engine::{
    DiskSpec, Duration, Invariant, InvariantInfo, Lexicon, Link, MutantInfo, NodeId, NodeList,
    Protocol, Setting, SetupError, SetupPart, Spellings, Strict,
};

use crate::kit::time_bounds::Delays;
use crate::kit::{Role, ServiceNode, check_clients, only_node};
use operation::{ABORTED, CONCURRENT_UPDATE, DEADLOCK, LOCK_TIMEOUT, ROLLED_BACK};

/// The server or a client.
pub type MvccNode = ServiceNode<Database>;

/// The protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Mvcc;

crate::compiled::compile!(Mvcc);

impl Protocol for Mvcc {
    type Node = MvccNode;

    const NAME: &'static str = "mvcc";
    const TITLE: &'static str = "MVCC";
    const ABOUT: &'static str = "transactions read from snapshots of versions, as in PostgreSQL";
    const LEXICON: Lexicon = Lexicon { epoch: "commit", epoch_sign: "#", cells: "Versions" };
    const INVARIANTS: &'static [InvariantInfo] = invariants::INFO;
    const REFUSALS: &'static [&'static str] =
        &[CONCURRENT_UPDATE, DEADLOCK, LOCK_TIMEOUT, ABORTED, ROLLED_BACK];
    const MUTANTS: &'static [MutantInfo] = mutants::ALL;
    const FACTS: &'static [&'static str] = Fact::NAMES;
    const MESSAGES: &'static [&'static str] = Message::KINDS;
    const TIMERS: &'static [&'static str] = Alarm::NAMES;
    const ROLES: &'static [&'static str] = &["server", "client"];
    const SPELLINGS: Spellings = config::SPELLINGS;
    const SETTINGS: &'static [Setting] = MvccConfig::SETTINGS;
    const STRICT: &'static [Strict] = &[Strict::ANY_FAULT];

    fn invariants() -> Vec<Box<dyn Invariant<MvccNode>>> {
        invariants::all()
    }

    fn check(config: &MvccConfig) -> Result<(), String> {
        config.check()
    }

    fn check_nodes(node_list: &NodeList<Role>, disks: &[Disk]) -> Result<(), SetupError> {
        let server = only_node(node_list, "server")?;
        let has_values = |id: &NodeId| *id != server && disks[id.index()] != Disk::default();
        if let Some(id) = node_list.ids().find(has_values) {
            return Err(SetupError::new(SetupPart::Disk(id), "only the server can have `durable`"));
        }
        check_clients(node_list, |role| match role {
            Role::Client(settings) => Some(settings),
            Role::Server {} => None,
        })
    }

    fn failure_timeout(config: &MvccConfig) -> Option<Duration> {
        Some(config.client_give_up)
    }

    fn recovery_time(
        config: &MvccConfig,
        node_list: &NodeList<Role>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        invariants::replies(config, node_list.len(), Delays::of(link, disk)).recovery_time()
    }

    fn subtitle(config: &MvccConfig) -> Vec<String> {
        vec![config.default_transaction_isolation.words().to_owned()]
    }
}
