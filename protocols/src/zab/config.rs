//! The settings of an ensemble, with the defaults of ZooKeeper 3.8.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::Duration;

/// The version of ZooKeeper whose decision applies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "ZabSyncPolicy")]
pub enum SyncPolicy {
    /// 3.5 and later: no TRUNC across epochs; the log on disk serves a follower or observer that
    /// is far behind.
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
    /// Ticks for which a new leader waits for a quorum to connect, to accept its epoch, and to
    /// store its history: each of the three waits has this limit.
    pub init_limit: u32,
    /// Ticks of silence after which a follower or observer and its leader give each other up.
    pub sync_limit: u32,
    /// Time without a better vote after which an election ends.
    pub finalize_wait: Duration,
    /// Maximum time for which a vote waits in the queue of its receiver. A newer one replaces it.
    pub vote_delay: Duration,
    /// Time that an elected leader needs to open its port. A follower or observer that it refuses
    /// tries again after 100 ms.
    pub listen_delay: Duration,
    /// The version whose synchronization applies. Default: `zk38`.
    pub sync_policy: SyncPolicy,
    /// The log on disk serves a follower or observer that is far behind; `snapshotSizeFactor=-1`
    /// turns it off.
    pub diff_from_disk: bool,
    /// Number of committed transactions that the leader keeps in memory for a follower or observer.
    pub commit_log_count: u64,
    /// A server writes a snapshot after half to all of this number of transactions. A value below
    /// 2 counts as 2.
    pub snap_count: u64,
    /// The counter at which each epoch begins, for tests of its overflow: ZooKeeper has
    /// `zookeeper.testingonly.initialZxid`.
    pub initial_counter: u64,
    /// The time without contact after which a client wants its session to expire. Servers grant
    /// `min_session_timeout` to `max_session_timeout`.
    pub session_timeout: Duration,
    /// The shortest session timeout that servers grant; default: 2 ticks.
    pub min_session_timeout: Option<Duration>,
    /// The longest session timeout that servers grant; default: 20 ticks.
    pub max_session_timeout: Option<Duration>,
    /// The longest random pause of a client before it connects again. It pauses this long once
    /// more when it has tried all other servers.
    pub client_backoff: Duration,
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
            min_session_timeout: None,
            max_session_timeout: None,
            client_backoff: Duration::secs(1),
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
        wanted.max(self.shortest_session()).min(self.longest_session())
    }

    fn shortest_session(&self) -> Duration {
        self.min_session_timeout.unwrap_or(self.tick_time.times(2))
    }

    pub(super) fn longest_session(&self) -> Duration {
        self.max_session_timeout.unwrap_or(self.tick_time.times(20))
    }

    /// The bound that changes the timeout of a client that asks for `wanted`, if one does.
    pub(super) fn session_bound(&self, wanted: Duration) -> Option<&'static str> {
        if wanted < self.shortest_session() {
            let is_set = self.min_session_timeout.is_some();
            return Some(if is_set { "min_session_timeout" } else { "the minimum of 2 ticks" });
        }
        let is_set = self.max_session_timeout.is_some();
        let bound = if is_set { "max_session_timeout" } else { "the maximum of 20 ticks" };
        (wanted > self.longest_session()).then_some(bound)
    }

    /// Checks the settings.
    pub fn check(&self) -> Result<(), String> {
        for (name, is_zero) in [
            ("tick_time", self.tick_time < Duration::millis(2)),
            ("init_limit", self.init_limit == 0),
            ("sync_limit", self.sync_limit == 0),
            ("finalize_wait", self.finalize_wait == Duration::ZERO),
            ("session_timeout", self.session_timeout == Duration::ZERO),
            ("min_session_timeout", self.min_session_timeout == Some(Duration::ZERO)),
            ("client_backoff", self.client_backoff == Duration::ZERO),
            ("client_give_up", self.client_give_up == Duration::ZERO),
        ] {
            if is_zero {
                let least = if name == "tick_time" { "at least 2ms" } else { "greater than 0" };
                return Err(format!("`{name}` must be {least}"));
            }
        }
        let shortest = self.shortest_session();
        let longest = self.longest_session();
        if shortest > longest {
            return Err(format!(
                "`min_session_timeout` ({shortest}) must be at most `max_session_timeout` \
                 ({longest}); their defaults are 2 and 20 times `tick_time`"
            ));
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
