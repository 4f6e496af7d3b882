//! The settings, with the defaults of HBase 2.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, Key};

use crate::hosted::{self, check_times};
use crate::kit::ClientTimes;
use crate::zab::ZabConfig;

const SPLIT_KEYS_MAX: usize = 31;
/// `hbase.lease.recovery.dfs.timeout`: HBase would restart a longer recovery.
const LEASE_RECOVERY_MAX: Duration = Duration::secs(64);
/// `HConstants.RETRY_BACKOFF`: the multiples of `client_pause`.
const BACKOFF: [u64; 12] = [1, 2, 3, 5, 10, 20, 40, 100, 100, 100, 100, 200];

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct HbaseConfig {
    /// The first rows of the regions R2, R3 and so on, in ascending order. R1 has the rows before.
    pub split_keys: Vec<Key>,
    /// The time without contact until ZooKeeper deletes the znode of a server.
    pub zookeeper_session_timeout: Duration,
    /// The time between two reports of a RegionServer to the master.
    pub report_interval: Duration,
    /// The time between two flushes of the memstores.
    pub flush_interval: Duration,
    /// The time after which a RegionServer begins a new WAL file.
    pub log_roll_period: Duration,
    /// The time for which a new master waits for missing RegionServers.
    pub startup_wait: Duration,
    /// The time that HDFS needs to close the file of another writer.
    pub lease_recovery_time: Duration,
    /// The time between the first and the second request to recover a lease.
    pub lease_first_pause: Duration,
    /// The time between the later checks whether the file is closed.
    pub lease_pause: Duration,
    /// The time until a server repeats a call to another one.
    pub resend_interval: Duration,
    /// The time until a supervisor starts a server that has aborted.
    pub restart_delay: Duration,
    /// The first pause of a client after an error. Later pauses grow to 200 times this.
    pub client_pause: Duration,
    /// Time until a client repeats a call that has no answer, after a new lookup.
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    pub client_give_up: Duration,
}

impl Default for HbaseConfig {
    fn default() -> Self {
        Self {
            split_keys: Vec::new(),
            zookeeper_session_timeout: Duration::secs(90),
            report_interval: Duration::secs(3),
            flush_interval: Duration::secs(3_600),
            log_roll_period: Duration::secs(3_600),
            startup_wait: Duration::millis(4_500),
            // A DataNode gets the order with its next heartbeat.
            lease_recovery_time: Duration::secs(3),
            lease_first_pause: Duration::secs(4),
            lease_pause: Duration::secs(1),
            resend_interval: Duration::secs(1),
            restart_delay: Duration::secs(10),
            client_pause: Duration::millis(100),
            client_retry: Duration::secs(60),
            client_give_up: Duration::secs(1_200),
        }
    }
}

impl HbaseConfig {
    pub(super) const fn client_times(&self) -> ClientTimes {
        ClientTimes { client_retry: self.client_retry, client_give_up: self.client_give_up }
    }

    pub(super) fn zookeeper(&self) -> ZabConfig {
        hosted::zookeeper(self.zookeeper_session_timeout)
    }

    /// The pause of a client whose operation has had this many earlier errors.
    pub(super) fn backoff(&self, errors: u8) -> Duration {
        self.client_pause.times(BACKOFF[usize::from(errors).min(BACKOFF.len() - 1)])
    }

    pub(super) fn check(&self) -> Result<(), String> {
        if self.split_keys.len() > SPLIT_KEYS_MAX {
            return Err(format!("`split_keys` must have at most {SPLIT_KEYS_MAX} rows"));
        }
        if !self.split_keys.is_sorted_by(|one, next| one < next) {
            return Err("`split_keys` must be in ascending order, without duplicates".to_owned());
        }
        if self.lease_recovery_time > LEASE_RECOVERY_MAX {
            return Err("`lease_recovery_time` must be at most 64s".to_owned());
        }
        check_times(&[
            ("zookeeper_session_timeout", self.zookeeper_session_timeout),
            ("report_interval", self.report_interval),
            ("flush_interval", self.flush_interval),
            ("log_roll_period", self.log_roll_period),
            ("startup_wait", self.startup_wait),
            ("lease_recovery_time", self.lease_recovery_time),
            ("lease_first_pause", self.lease_first_pause),
            ("lease_pause", self.lease_pause),
            ("resend_interval", self.resend_interval),
            ("restart_delay", self.restart_delay),
            ("client_pause", self.client_pause),
            ("client_retry", self.client_retry),
            ("client_give_up", self.client_give_up),
        ])?;
        self.client_times().check()
    }
}
