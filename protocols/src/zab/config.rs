//! The settings of an ensemble, with the defaults of ZooKeeper 3.8.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::Duration;

/// The version of ZooKeeper whose decision applies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SyncPolicy {
    /// 3.5 and later: no TRUNC across epochs; the log on disk serves learners that are far behind.
    #[default]
    Zk38,
    /// 3.4: a TRUNC can be followed by transactions of later epochs; only the committed log counts.
    Zk34,
}

/// The highest initial counter, which leaves room for a few transactions in each epoch.
const COUNTER_MAX: u64 = 0xffff_fffa;

/// The settings of an ensemble.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ZabConfig {
    /// The unit of the other limits. The leader sends two pings per tick.
    pub tick_time: Duration,
    /// Ticks within which a quorum must have connected and synchronized with a new leader.
    pub init_limit: u32,
    /// Ticks of silence after which a learner and its leader give each other up.
    pub sync_limit: u32,
    /// Time without a better vote after which an election ends.
    pub finalize_wait: Duration,
    /// Maximum time for which a vote waits in the queue of its receiver. A newer one replaces it.
    pub vote_delay: Duration,
    /// Time that an elected leader needs to open its port. A learner that it refuses tries again
    /// after 100 ms.
    pub listen_delay: Duration,
    /// The version whose synchronization applies.
    pub sync_policy: SyncPolicy,
    /// The log on disk serves learners that are far behind; `snapshotSizeFactor=-1` turns it off.
    pub diff_from_disk: bool,
    /// Number of committed transactions that the leader keeps in memory for learners.
    pub commit_log_count: u64,
    /// A server writes a snapshot after half to all of this number of transactions.
    pub snap_count: u64,
    /// The counter at which each epoch begins, for tests of its overflow: ZooKeeper has
    /// `zookeeper.testingonly.initialZxid`.
    pub initial_counter: u64,
    /// Time without contact after which the session of a client expires; servers grant 2 to 20
    /// ticks.
    pub session_timeout: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    pub client_give_up: Duration,
}

impl Default for ZabConfig {
    fn default() -> Self {
        Self {
            tick_time: Duration::secs(2),
            init_limit: 10,
            sync_limit: 5,
            finalize_wait: Duration::millis(200),
            vote_delay: Duration::millis(15),
            listen_delay: Duration::ZERO,
            sync_policy: SyncPolicy::Zk38,
            diff_from_disk: true,
            commit_log_count: 500,
            snap_count: 100_000,
            initial_counter: 0,
            session_timeout: Duration::secs(10),
            client_give_up: Duration::secs(5),
        }
    }
}

impl ZabConfig {
    /// The time limit for connecting and synchronizing.
    pub fn init_time(&self) -> Duration {
        self.tick_time.times(u64::from(self.init_limit))
    }

    /// The longest tolerated silence.
    pub fn sync_time(&self) -> Duration {
        self.tick_time.times(u64::from(self.sync_limit))
    }

    /// The session timeout that servers grant a client that asks for `wanted`.
    pub fn granted(&self, wanted: Duration) -> Duration {
        wanted.clamp(self.tick_time.times(2), self.tick_time.times(20))
    }

    /// Checks the settings.
    pub fn check(&self) -> Result<(), String> {
        for (name, is_zero) in [
            ("tick_time", self.tick_time < Duration::millis(2)),
            ("init_limit", self.init_limit == 0),
            ("sync_limit", self.sync_limit == 0),
            ("finalize_wait", self.finalize_wait == Duration::ZERO),
            ("snap_count", self.snap_count < 2),
            ("session_timeout", self.session_timeout == Duration::ZERO),
            ("client_give_up", self.client_give_up == Duration::ZERO),
        ] {
            if is_zero {
                let least = match name {
                    "tick_time" => "at least 2ms",
                    "snap_count" => "at least 2",
                    _ => "greater than 0",
                };
                return Err(format!("`{name}` must be {least}"));
            }
        }
        if self.initial_counter > COUNTER_MAX {
            return Err(format!("`initial_counter` must be at most {COUNTER_MAX}"));
        }
        if self.vote_delay >= self.finalize_wait {
            let wait = self.finalize_wait;
            return Err(format!("`vote_delay` must be less than `finalize_wait`, {wait}"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_settings_are_rejected() {
        assert_eq!(ZabConfig::default().check(), Ok(()));
        let config: ZabConfig = serde_json::from_str(r#"{"sync_limit": 0}"#).unwrap();
        assert!(config.check().unwrap_err().contains("sync_limit"));
        let slow = ZabConfig { vote_delay: Duration::secs(1), ..ZabConfig::default() };
        assert!(slow.check().unwrap_err().contains("finalize_wait"));
    }
}
