//! The settings and the roles.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, PerMillion};

use crate::kit::{ClientSettings, ClientTimes, LeaseTerm, Settings};

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
pub struct BackupConfig {
    /// The backups that must have a write before the primary acknowledges it. Default: `semi-sync`.
    #[setting(default = Acknowledgment::SemiSync, random("async", "semi-sync", "full-sync"))]
    pub acknowledgment: Acknowledgment,
    /// With `semi-sync`, the number of backups that must have a write before it is acknowledged.
    #[setting(default = 1, range = 1.., random("1", "2", "3"))]
    pub wait_count: u16,
    /// Whether reads return a write while it waits for backups. Default: `after-sync`.
    #[setting(default = WaitPoint::AfterSync, random("after-sync", "after-commit"))]
    pub wait_point: WaitPoint,
    /// Time until the primary stops waiting: `semi-sync` falls back to `async`; with `full-sync`,
    /// the manager removes the late backups from the in-sync set. Unlimited if absent.
    #[setting(positive, random("20ms", "400ms"))]
    pub ack_timeout: Option<Duration>,
    /// With `semi-sync`, the servers whose logs the manager compares in a failover. Default:
    /// `quorum`.
    #[setting(default = Promotion::Quorum, random("quorum", "reachable"))]
    pub promotion: Promotion,
    /// How entries reach the backups. Default: `push`.
    #[setting(default = Shipping::Push, random("push", "batch", "pull"))]
    pub shipping: Shipping,
    /// Time between two batches, polls or retransmissions, and between checks of `ack_timeout`.
    #[setting(default = 100ms, positive, random("15ms", "200ms"))]
    pub shipping_interval: Duration,
    /// Whether the primary needs a lease. Otherwise it serves until it learns of a later epoch.
    #[setting(default = true, random("true", "false"))]
    pub leases: bool,
    /// The term of a lease; without leases, the time without a heartbeat until a failover. Servers
    /// send three heartbeats per term.
    #[setting(default = LeaseTerm::default().length, random("90ms", "1s"))]
    pub lease_term: Duration,
    /// Time until the primary repeats a renewal without a grant. If absent, it waits for its next
    /// heartbeat.
    #[setting(positive, random("25ms", "80ms"))]
    pub renewal_retry: Option<Duration>,
    /// The largest assumed deviation of a clock from the true rate.
    #[setting(default = LeaseTerm::default().drift_bound, random("0%", "25%"))]
    pub drift_bound: PerMillion,
    /// Time until a client repeats its request at another node.
    #[setting(default = ClientTimes::default().client_retry, random("20ms", "300ms"))]
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    #[setting(default = ClientTimes::default().client_give_up, random("400ms", "5s"))]
    pub client_give_up: Duration,
}

/// The backups that must have a write before the primary acknowledges it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "BackupAcknowledgment")]
pub enum Acknowledgment {
    /// None.
    Async,
    /// Any `wait_count` of them.
    SemiSync,
    /// All in the in-sync set.
    FullSync,
}

/// When the primary waits for backups, as in `rpl_semi_sync_source_wait_point`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "BackupWaitPoint")]
pub enum WaitPoint {
    /// Before reads return the write.
    AfterSync,
    /// While reads already return it.
    AfterCommit,
}

/// The servers whose logs the manager compares.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "BackupPromotion")]
pub enum Promotion {
    /// At least all but `wait_count`, so that one of them has every acknowledged write.
    Quorum,
    /// Those that reply.
    Reachable,
}

/// How entries reach the backups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "BackupShipping")]
pub enum Shipping {
    /// The primary sends each entry at once.
    Push,
    /// The primary sends new entries at an interval.
    Batch,
    /// Each backup requests new entries at an interval.
    Pull,
}

impl BackupConfig {
    pub(super) const fn client_times(&self) -> ClientTimes {
        ClientTimes { client_retry: self.client_retry, client_give_up: self.client_give_up }
    }

    pub(super) const fn term(&self) -> LeaseTerm {
        LeaseTerm { length: self.lease_term, drift_bound: self.drift_bound }
    }

    pub(super) const fn heartbeat_interval(&self) -> Duration {
        Duration::nanos(self.lease_term.as_nanos() / 3)
    }

    /// Returns `true` if a failover can lose a write that a client has seen.
    pub(super) fn can_lose_writes(&self) -> bool {
        let loses_acknowledged = match self.acknowledgment {
            Acknowledgment::Async => true,
            Acknowledgment::SemiSync => {
                self.ack_timeout.is_some() || self.promotion == Promotion::Reachable
            }
            Acknowledgment::FullSync => false,
        };
        loses_acknowledged || self.wait_point == WaitPoint::AfterCommit
    }

    pub(super) fn check(&self) -> Result<(), String> {
        self.check_ranges()?;
        self.term().check().and_then(|()| self.client_times().check())
    }
}

/// The role of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum BackupRole {
    /// A primary or backup. The first server is the first primary.
    Server {},
    /// The configuration manager, which selects the primary and issues its lease.
    Manager {},
    /// A client.
    Client(ClientSettings),
}

impl BackupRole {
    pub(super) const fn client(&self) -> Option<&ClientSettings> {
        if let Self::Client(settings) = self { Some(settings) } else { None }
    }
}

impl sim_engine::Role for BackupRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Server {} => "server",
            Self::Manager {} => "manager",
            Self::Client(_) => "client",
        }
    }

    fn is_client(&self) -> bool {
        self.client().is_some()
    }
}
