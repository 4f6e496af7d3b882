//! Primary-backup replication with a configuration manager, which issues the lease of the primary.
//!
//! # Protocol
//!
//! ```text
//! primary                        manager                          backups
//!   renew, three times a term --> 1. grant the lease
//!   stop when the term ends       2. wait for term and margin
//!                                 3. NewEpoch ------------------> reject the old primary
//!                                 4. grant the lease to the <---- the ends of their logs
//!                                    most advanced server
//! ```
//!
//! The lease makes local reads safe; epochs protect the logs. `semi-sync` follows `MySQL`, and
//! `full-sync` with its in-sync set follows `PacificA` (Lin et al. 2008) and Elasticsearch.
//!
//! # What is left out
//!
//! A replicated manager, reads from backups, and log compaction with full copies.

mod config;
mod facts;
pub(crate) mod invariants;
pub(crate) mod known_limits;
mod message;
mod mutants;
mod server;
mod state;

pub use config::{Acknowledgment, BackupConfig, BackupRole, Promotion, Shipping, WaitPoint};
pub use facts::Fact;
pub use message::{Alarm, Batch, Message, Status};
pub use server::{Manager, Replica, Server};
pub use state::{Change, Disk, Position, View};

use sim_engine::{
    DiskSpec, Duration, Invariant, InvariantInfo, Lexicon, Limit, Link, MutantInfo, NodeList,
    Protocol, Setting, SetupError, SetupPart, Strict,
};

use crate::kit::time_bounds::Delays;
use crate::kit::{ServiceNode, check_clients, of_kind, only_node};

/// A server, the manager or a client.
pub type BackupNode = ServiceNode<Server>;

/// The protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PrimaryBackup;

crate::compiled::compile!(PrimaryBackup);

impl Protocol for PrimaryBackup {
    type Node = BackupNode;

    const NAME: &'static str = "primary-backup";
    const TITLE: &'static str = "Primary-backup";
    const ABOUT: &'static str = "a primary with a lease ships its log to backups";
    const LEXICON: Lexicon = Lexicon { epoch: "epoch", epoch_sign: "E", cells: "Logs" };
    const INVARIANTS: &'static [InvariantInfo] = invariants::INFO;
    const MUTANTS: &'static [MutantInfo] = mutants::ALL;
    const LIMITS: &'static [Limit] = known_limits::ALL;
    const FACTS: &'static [&'static str] = Fact::NAMES;
    const MESSAGES: &'static [&'static str] = Message::KINDS;
    const TIMERS: &'static [&'static str] = Alarm::NAMES;
    const AUXILIARY_ROLES: &'static [&'static str] = &["manager"];
    const ROLES: &'static [&'static str] = &["backup", "primary", "expired", "manager", "client"];
    // A lease relies on `drift_bound`, which a random drift can exceed.
    const BEYOND_ASSUMPTIONS: &'static [&'static str] = &["clock-drift"];
    const EXTRAS: sim_engine::Extras = {
        let mut extras = sim_engine::Extras::NONE;
        extras.tears_batches = true;
        extras
    };
    const SETTINGS: &'static [Setting] = BackupConfig::SETTINGS;
    /// No random drift exceeds this bound.
    const STRICT: &'static [Strict] = &[
        Strict::ANY_FAULT.with_fields(&[
            ("config.acknowledgment", "semi-sync"),
            ("config.ack_timeout", "null"),
            ("config.promotion", "quorum"),
            ("config.wait_point", "after-sync"),
            ("config.leases", "true"),
            ("config.drift_bound", "25%"),
        ]),
        Strict::ANY_FAULT.with_fields(&[
            ("config.acknowledgment", "full-sync"),
            ("config.wait_point", "after-sync"),
            ("config.leases", "true"),
            ("config.drift_bound", "25%"),
        ]),
    ];

    fn invariants() -> Vec<Box<dyn Invariant<BackupNode>>> {
        invariants::all()
    }

    fn check(config: &BackupConfig) -> Result<(), String> {
        config.check()
    }

    fn check_together(
        config: &BackupConfig,
        node_list: &NodeList<BackupRole>,
        _: &[Disk],
    ) -> Result<(), SetupError> {
        only_node(node_list, "manager")?;
        let Some(backups) = of_kind(node_list, "server").count().checked_sub(1) else {
            let what = "at least one node must have the role `server`";
            return Err(SetupError::new(SetupPart::NodeList, what));
        };
        let n = usize::from(config.wait_count);
        if config.acknowledgment == Acknowledgment::SemiSync && n > backups {
            let what =
                format!("`wait_count` must be at most {backups}, the number of backups; found {n}");
            return Err(SetupError::new(SetupPart::Config, what));
        }
        check_clients(node_list, BackupRole::client)
    }

    fn failure_timeout(config: &BackupConfig) -> Option<Duration> {
        Some(config.lease_term)
    }

    fn recovery_time(
        config: &BackupConfig,
        _: &NodeList<BackupRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        invariants::replies(config, Delays::of(link, disk)).recovery_time()
    }

    fn subtitle(config: &BackupConfig) -> Vec<String> {
        let mode = match config.acknowledgment {
            Acknowledgment::Async => "asynchronous".to_owned(),
            Acknowledgment::SemiSync => format!("semi-synchronous ({} ack)", config.wait_count),
            Acknowledgment::FullSync => "fully synchronous".to_owned(),
        };
        let detector = if config.leases { "lease" } else { "no lease, timeout" };
        vec![mode, format!("{detector} {}", config.lease_term)]
    }
}
