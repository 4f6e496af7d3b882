//! The settings of a system: options of `redis.conf`, the speed of the machines, and clients.

mod overrides;
mod persistence;

pub use overrides::Overrides;
pub use persistence::{AppendFsync, SaveRules};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_engine::Duration;

use super::cluster::ClusterConfig;
use crate::kit::ClientTimes;

/// The settings of all servers. Options have the names of Redis 7.0, with underscores, and its
/// defaults, except that no snapshots are saved: Redis has the `save_rules`
/// `3600 1 300 100 60 10000`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct RedisConfig {
    /// Time without data after which a replica drops the link to its master, and time without an
    /// acknowledgement after which a master drops a replica.
    pub repl_timeout: Duration,
    /// The interval between the pings in the replication stream, in whole seconds.
    pub repl_ping_replica_period: Duration,
    /// The size of the backlog in bytes.
    pub repl_backlog_size: u64,
    /// Time without replicas after which a master frees its backlog; 0 disables this.
    pub repl_backlog_ttl: Duration,
    /// Send snapshots directly to the replicas, without a file of the master.
    pub repl_diskless_sync: bool,
    /// Time for more replicas to arrive before a diskless snapshot begins.
    pub repl_diskless_sync_delay: Duration,
    /// `client-output-buffer-limit replica`: the size in bytes at which a master drops a replica; 0
    /// is unlimited. A smaller limit than `repl_backlog_size` counts as that.
    pub replica_output_buffer_limit: u64,
    /// The size in bytes that the output buffer for a replica may have only for
    /// `replica_output_buffer_soft_time`; 0 is unlimited. Redis has 64 MB.
    pub replica_output_buffer_soft_limit: u64,
    /// Time for which the output buffer for a replica may stay at its soft limit or above.
    pub replica_output_buffer_soft_time: Duration,
    /// The number of good replicas below which a master refuses writes; 0 disables this.
    pub min_replicas_to_write: u32,
    /// Time since the last acknowledgement up to which a replica is good; 0 disables the check.
    pub min_replicas_max_lag: Duration,
    /// Let a replica without its master answer reads.
    pub replica_serve_stale_data: bool,
    /// Time between snapshots on disk, if there were writes; 0 disables them.
    pub save: Duration,
    /// The option `save` of Redis: a snapshot is saved if, for one of these pairs, the last one is
    /// older than the seconds and lacks that many changes.
    #[schemars(with = "String")]
    pub save_rules: SaveRules,
    /// Refuse writes and `PING` after a failed snapshot, until one succeeds. Default: on with
    /// `save_rules`.
    pub stop_writes_on_bgsave_error: Option<bool>,
    /// Log each write in a file, and start from that instead of the snapshot.
    pub appendonly: bool,
    /// When the append-only file is synced.
    pub appendfsync: AppendFsync,
    /// The longest time for which `SHUTDOWN` waits for replicas.
    pub shutdown_timeout: Duration,
    /// Time for which a script blocks the server before it replies `BUSY`; 0 is unlimited.
    pub busy_reply_threshold: Duration,
    /// Sentinel promotes the replica with the smallest number; 0 is never promoted.
    pub replica_priority: u32,
    /// Time to create a snapshot process.
    pub fork: Duration,
    /// Time to save one key, beside that for its bytes.
    pub rdb_key_save_delay: Duration,
    /// Bytes per second at which a snapshot is saved or transferred.
    pub rdb_save_rate: u64,
    /// Bytes per second at which a snapshot is loaded.
    pub rdb_load_rate: u64,
    /// The options of `sentinel.conf`.
    pub sentinel: SentinelConfig,
    /// The options of Redis Cluster.
    pub cluster: ClusterConfig,
    /// Time after which a client without a connection tries again.
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    pub client_give_up: Duration,
}

impl Default for RedisConfig {
    fn default() -> Self {
        Self {
            repl_timeout: Duration::secs(60),
            repl_ping_replica_period: Duration::secs(10),
            repl_backlog_size: 1 << 20,
            repl_backlog_ttl: Duration::secs(3600),
            repl_diskless_sync: true,
            repl_diskless_sync_delay: Duration::secs(5),
            replica_output_buffer_limit: 256 << 20,
            replica_output_buffer_soft_limit: 0,
            replica_output_buffer_soft_time: Duration::secs(60),
            min_replicas_to_write: 0,
            min_replicas_max_lag: Duration::secs(10),
            replica_serve_stale_data: true,
            save: Duration::ZERO,
            save_rules: SaveRules::default(),
            stop_writes_on_bgsave_error: None,
            appendonly: false,
            appendfsync: AppendFsync::Everysec,
            shutdown_timeout: Duration::secs(10),
            busy_reply_threshold: Duration::secs(5),
            replica_priority: 100,
            fork: Duration::millis(1),
            rdb_key_save_delay: Duration::ZERO,
            rdb_save_rate: 100_000_000,
            rdb_load_rate: 200_000_000,
            sentinel: SentinelConfig::default(),
            cluster: ClusterConfig::default(),
            client_retry: Duration::millis(100),
            client_give_up: Duration::secs(1),
        }
    }
}

/// The settings of all Sentinels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct SentinelConfig {
    /// The number of Sentinels that must consider the master down before a failover begins, and the
    /// minimum number of votes for the one that executes it.
    pub quorum: u32,
    /// Time without a valid reply after which a Sentinel considers an instance down.
    pub down_after: Duration,
    /// The time limit of the phases of a failover. The next attempt begins after twice this time.
    pub failover_timeout: Duration,
    /// The number of replicas that synchronize with the new master at the same time. With 0, all
    /// begin after `failover_timeout`.
    pub parallel_syncs: u32,
    /// `master-reboot-down-after-period`: time without a `PONG` after which a master that has
    /// restarted is considered down, also while it replies `LOADING`; 0 disables this.
    pub master_reboot_down_after: Duration,
}

impl Default for SentinelConfig {
    fn default() -> Self {
        Self {
            quorum: 2,
            down_after: Duration::secs(30),
            failover_timeout: Duration::secs(180),
            parallel_syncs: 1,
            master_reboot_down_after: Duration::ZERO,
        }
    }
}

impl SentinelConfig {
    /// Checks the settings.
    pub fn check(&self) -> Result<(), String> {
        let zero = [
            ("quorum", self.quorum == 0),
            ("down_after", self.down_after == Duration::ZERO),
            ("failover_timeout", self.failover_timeout == Duration::ZERO),
        ];
        match zero.iter().find(|(_, is_zero)| *is_zero) {
            Some((name, _)) => Err(format!("`sentinel.{name}` must be greater than 0")),
            None => Ok(()),
        }
    }
}

impl RedisConfig {
    /// Checks the settings.
    pub fn check(&self) -> Result<(), String> {
        self.client_times().check()?;
        let second = Duration::secs(1);
        let times = [
            ("repl_timeout", self.repl_timeout),
            ("repl_ping_replica_period", self.repl_ping_replica_period),
        ];
        if let Some((name, _)) = times.iter().find(|(_, length)| *length < second) {
            return Err(format!("`{name}` must be at least 1s"));
        }
        if self.repl_backlog_size == 0 {
            return Err("`repl_backlog_size` must be greater than 0".to_owned());
        }
        if self.rdb_save_rate == 0 || self.rdb_load_rate == 0 {
            return Err("`rdb_save_rate` and `rdb_load_rate` must be greater than 0".to_owned());
        }
        Ok(())
    }

    /// Returns `true` if a server saves snapshots without a command.
    pub(super) fn saves_snapshots(&self) -> bool {
        self.save > Duration::ZERO || !self.save_rules.is_empty()
    }

    /// Returns `true` if a server refuses writes after a failed snapshot.
    pub(super) fn stops_writes(&self) -> bool {
        let has_rules = !self.save_rules.is_empty();
        self.saves_snapshots() && self.stop_writes_on_bgsave_error.unwrap_or(has_rules)
    }

    /// The timeouts of clients.
    pub fn client_times(&self) -> ClientTimes {
        ClientTimes { client_retry: self.client_retry, client_give_up: self.client_give_up }
    }
}

/// Returns the time for `bytes` at `rate` bytes per second.
pub fn transfer_time(bytes: u64, rate: u64) -> Duration {
    let nanos = u128::from(bytes) * 1_000_000_000 / u128::from(rate.max(1));
    Duration::nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
}
