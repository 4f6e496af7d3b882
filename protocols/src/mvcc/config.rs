//! The settings and the roles. Settings have the names of `postgresql.conf`.

use history_checkers::Isolation;
use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, Spellings};

use crate::kit::{ClientTimes, Settings};

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct MvccConfig {
    /// The level of all transactions: `read-committed` or `snapshot-isolation`.
    #[setting(default = IsolationLevel::ReadCommitted)]
    #[setting(random("read-committed", "snapshot-isolation"))]
    #[spelling("default_transaction_isolation", Custom(level))]
    pub default_transaction_isolation: IsolationLevel,
    /// The level that the invariant `isolation` demands; default: that of the transactions.
    #[setting(fixed = "a stronger level than that of the transactions fails")]
    pub required_isolation: Option<IsolationLevel>,
    /// The time after which a waiting write looks for a deadlock.
    #[setting(default = 1s, range = 1ms.., random("20ms", "1s"))]
    #[spelling("deadlock_timeout", Millis)]
    pub deadlock_timeout: Duration,
    /// The time after which a waiting write fails; 0 for no limit.
    #[setting(default = 0s, random("30ms", "150ms"))]
    #[spelling("lock_timeout", Millis)]
    pub lock_timeout: Duration,
    /// The time after which the server disconnects a client that is silent within a transaction; 0
    /// for no limit.
    #[setting(default = 0s, random("0s", "100ms", "2s"))]
    #[spelling("idle_in_transaction_session_timeout", Millis)]
    pub idle_in_transaction_session_timeout: Duration,
    /// The time between two removals of old versions; 0 for none.
    #[setting(default = 60s, random("0s", "20ms", "1s"))]
    #[spelling("autovacuum_naptime", Seconds)]
    pub autovacuum_naptime: Duration,
    /// Time until a client dials again. It never repeats a statement.
    #[setting(default = 200ms, random("150ms", "400ms"))]
    pub client_retry: Duration,
    /// Time until a client gives up on a statement, and with it on its connection.
    #[setting(default = 5s, random("1500ms", "3s"))]
    pub client_give_up: Duration,
}

/// An isolation level.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum IsolationLevel {
    /// Each statement has a snapshot of its own.
    ReadCommitted,
    /// A transaction has one snapshot, and the first committer wins. PostgreSQL calls it
    /// `repeatable read`.
    SnapshotIsolation,
    /// Transactions have the results of a serial order. It can only be required.
    Serializable,
}

impl IsolationLevel {
    pub(super) const fn of_checker(self) -> Isolation {
        match self {
            Self::ReadCommitted => Isolation::ReadCommitted,
            Self::SnapshotIsolation => Isolation::SnapshotIsolation,
            Self::Serializable => Isolation::Serializable,
        }
    }

    pub(super) const fn words(self) -> &'static str {
        match self {
            Self::ReadCommitted => "read committed",
            Self::SnapshotIsolation => "snapshot isolation",
            Self::Serializable => "serializability",
        }
    }
}

impl MvccConfig {
    pub(super) const fn client_times(&self) -> ClientTimes {
        ClientTimes { client_retry: self.client_retry, client_give_up: self.client_give_up }
    }

    /// Returns `true` if a transaction has one snapshot.
    pub(super) fn keeps_snapshots(&self) -> bool {
        self.default_transaction_isolation == IsolationLevel::SnapshotIsolation
    }

    pub(super) fn check(&self) -> Result<(), String> {
        if self.default_transaction_isolation == IsolationLevel::Serializable {
            let rule = "`default_transaction_isolation` must be `read-committed` or \
                        `snapshot-isolation`; `required_isolation` checks for `serializable`";
            return Err(rule.to_owned());
        }
        self.check_ranges()?;
        if (Duration::nanos(1)..Duration::millis(1)).contains(&self.autovacuum_naptime) {
            return Err("`autovacuum_naptime` must be at least 1ms, or 0 for no vacuum".to_owned());
        }
        self.client_times().check()
    }
}

/// The options of `postgresql.conf`.
pub(super) const SPELLINGS: Spellings = Spellings::new(
    "PostgreSQL",
    MvccConfig::OPTIONS,
    &["synchronous_commit", "statement_timeout", "fsync", "old_snapshot_threshold"],
);

fn level(text: &str) -> Result<Vec<(&'static str, serde_json::Value)>, &'static str> {
    let level = match text.to_ascii_lowercase().replace([' ', '_'], "-").as_str() {
        "read-committed" | "read-uncommitted" => "read-committed",
        "snapshot-isolation" | "repeatable-read" => "snapshot-isolation",
        "serializable" => "serializable",
        _ => return Err("`read-committed`, or `snapshot-isolation` for `repeatable read`"),
    };
    Ok(vec![("default_transaction_isolation", level.into())])
}
