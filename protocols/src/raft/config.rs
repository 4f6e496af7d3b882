//! The settings of a Raft system, with the defaults of two profiles.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, Span};

/// The system whose defaults and behavior apply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "RaftProfile")]
pub enum Profile {
    /// The paper: election timeouts of 150–300 ms, heartbeats every 50 ms.
    #[default]
    Paper,
    /// etcd 3.4: election timeouts of 10 to 19 ticks of 100 ms, heartbeats every tick, CheckQuorum
    /// on.
    Etcd,
}

/// How a read is answered (dissertation 6.4).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "RaftReads")]
pub enum Reads {
    /// Through the log, like every command.
    #[default]
    Log,
    /// The leader confirms its leadership with a round of heartbeats. Then the contacted server
    /// answers from its own state.
    ReadIndex,
    /// The leader answers at once during its lease, in which a majority elects no other leader.
    /// Requires clocks with nearly the same rate, and processes without pauses.
    Lease,
    /// The contacted server answers from its own state, which can be stale.
    Local,
}

/// The settings of Raft. The profile provides the defaults.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct Written {
    /// The system whose defaults and behavior apply. Default: `paper`.
    profile: Profile,
    /// The range of the random time without a leader after which a server starts an election.
    /// Default: 150ms to 300ms; in `etcd` 1s to 1900ms.
    election_timeout: Option<Range>,
    /// The length of a tick. If it is not 0, timeouts are whole ticks. Default: 0ms; in `etcd`
    /// 100ms.
    tick: Option<Duration>,
    /// Time between two heartbeats of the leader; less than the shortest election timeout. Default:
    /// 50ms; in `etcd` 100ms.
    heartbeat_interval: Option<Duration>,
    /// PreVote: a server starts an election only if it could win (dissertation 9.6). Default:
    /// false.
    pre_vote: Option<bool>,
    /// CheckQuorum: a leader steps down after an election timeout without contact to a majority,
    /// and servers in contact with a leader ignore candidates. Default: false; in `etcd` true.
    check_quorum: Option<bool>,
    /// The largest number of entries in one AppendEntries. Default: 64.
    max_entries_per_append: Option<u32>,
    /// The largest number of unacknowledged AppendEntries with entries for each follower. Default:
    /// 256; in `etcd` 512.
    max_inflight: Option<u32>,
    /// How a read is answered; `lease` requires `check_quorum`. Default: `log`; in `etcd`
    /// `read-index`.
    reads: Option<Reads>,
    /// The largest assumed difference of clock rates, in percent. The lease for reads is shorter
    /// than the election timeout by this margin. Default: 10.
    lease_drift_percent: Option<u32>,
    /// The number of applied entries between two snapshots; 0 disables them. Default: 0; in `etcd`
    /// 100000.
    compact_after: Option<u64>,
    /// The number of entries before a snapshot that stay in the log for slow followers. Default: 0;
    /// in `etcd` 5000.
    compact_keeps: Option<u64>,
    /// The largest number of records in one InstallSnapshot. Default: 64.
    snapshot_chunk: Option<u32>,
    /// Behave as the etcd server, not only as its Raft library: a leader waits for its disk, a
    /// member with a lost log halts, and members change one at a time. Requires the profile `etcd`.
    /// Default: false; in `etcd` true.
    etcd_server: Option<bool>,
    /// The etcd server refuses changes of the members that endanger the quorum. Default: true.
    strict_reconfig_check: Option<bool>,
    /// Time until a client retries at the next server. Default: 100ms; in `etcd` 500ms.
    client_retry: Option<Duration>,
    /// Time until a client gives up; the outcome of its operation is then unknown. Default: 1s; in
    /// `etcd` 5s.
    client_give_up: Option<Duration>,
}

/// The range of election timeouts, both ends included.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "RaftElectionTimeout")]
struct Range {
    /// The shortest election timeout.
    min: Duration,
    /// The longest election timeout. Default: twice `min`, less one tick, as in etcd.
    max: Option<Duration>,
}

/// The settings of a Raft system.
///
/// ```
/// use protocols::raft::RaftConfig;
/// let json = r#"{"profile": "etcd", "pre_vote": true}"#;
/// let config: RaftConfig = serde_json::from_str(json).unwrap();
/// assert!(config.check_quorum && config.pre_vote);
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(from = "Written")]
#[expect(clippy::struct_excessive_bools, reason = "independent settings")]
pub struct RaftConfig {
    /// The profile that provides the defaults.
    pub profile: Profile,
    /// The election timeout. Drawn whenever the timer is set; if timeouts are whole ticks, whenever
    /// the term or the role changes.
    pub election_timeout: Span,
    /// The tick length. If it is not zero, timeouts are whole ticks.
    pub tick: Duration,
    /// The interval between heartbeats.
    pub heartbeat_interval: Duration,
    /// Enable PreVote: a server starts an election only if it could win (dissertation 9.6).
    pub pre_vote: bool,
    /// Enable CheckQuorum: a leader steps down after an election timeout without contact to a
    /// majority, and servers in contact with a leader ignore candidates (dissertation 6.2, 4.2.3).
    pub check_quorum: bool,
    /// Maximum number of entries in an AppendEntries.
    pub max_entries_per_append: u32,
    /// Maximum number of unacknowledged AppendEntries with entries per follower.
    pub max_inflight: u32,
    /// The read method.
    pub reads: Reads,
    /// The maximum difference of clock rates in percent. The lease is shorter than the minimum
    /// election timeout by it.
    pub lease_drift_percent: u32,
    /// Number of applied entries between snapshots; 0 disables them.
    pub compact_after: u64,
    /// Number of entries that stay in the log before a snapshot, for slow followers.
    pub compact_keeps: u64,
    /// Maximum number of records in an InstallSnapshot.
    pub snapshot_chunk: u32,
    /// Behave as the etcd server, not only as its Raft library. Only in the profile `etcd`.
    pub etcd_server: bool,
    /// The etcd server refuses changes of the members that endanger the quorum.
    pub strict_reconfig_check: bool,
    /// Time until a client retries at the next server.
    pub client_retry: Duration,
    /// Time until a client gives up. The outcome of the operation is then unknown.
    pub client_give_up: Duration,
}

impl JsonSchema for RaftConfig {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "RaftConfig".into()
    }

    fn json_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
        Written::json_schema(generator)
    }
}

impl From<Written> for RaftConfig {
    fn from(written: Written) -> Self {
        let base = match written.profile {
            Profile::Paper => Self::paper(),
            Profile::Etcd => Self::etcd(),
        };
        let tick = written.tick.unwrap_or(base.tick);
        let span = |Range { min, max }: Range| match max {
            Some(max) => Span { min, max },
            None => in_whole_ticks(min, tick),
        };
        Self {
            profile: base.profile,
            election_timeout: written.election_timeout.map_or(base.election_timeout, span),
            tick,
            etcd_server: written.etcd_server.unwrap_or(base.etcd_server),
            strict_reconfig_check: written.strict_reconfig_check != Some(false),
            heartbeat_interval: written.heartbeat_interval.unwrap_or(base.heartbeat_interval),
            pre_vote: written.pre_vote.unwrap_or(base.pre_vote),
            check_quorum: written.check_quorum.unwrap_or(base.check_quorum),
            max_entries_per_append: written
                .max_entries_per_append
                .unwrap_or(base.max_entries_per_append),
            max_inflight: written.max_inflight.unwrap_or(base.max_inflight),
            reads: written.reads.unwrap_or(base.reads),
            lease_drift_percent: written.lease_drift_percent.unwrap_or(base.lease_drift_percent),
            compact_after: written.compact_after.unwrap_or(base.compact_after),
            compact_keeps: written.compact_keeps.unwrap_or(base.compact_keeps),
            snapshot_chunk: written.snapshot_chunk.unwrap_or(base.snapshot_chunk),
            client_retry: written.client_retry.unwrap_or(base.client_retry),
            client_give_up: written.client_give_up.unwrap_or(base.client_give_up),
        }
    }
}

impl Default for RaftConfig {
    fn default() -> Self {
        Self::paper()
    }
}

/// The range that etcd derives from one timeout: its whole ticks, up to twice as many less one.
fn in_whole_ticks(timeout: Duration, tick: Duration) -> Span {
    match timeout.as_nanos().checked_div(tick.as_nanos()) {
        None => Span { min: timeout, max: timeout.times(2) },
        Some(0) => Span { min: timeout, max: timeout },
        Some(ticks) => Span { min: tick.times(ticks), max: tick.times(2 * ticks - 1) },
    }
}

impl RaftConfig {
    /// The server of etcd sends in TCP streams, and replaces one that is silent for this time
    /// (`ConnReadTimeout` of `rafthttp`). The library alone has no transport.
    pub(super) fn stream_timeout(&self) -> Option<Duration> {
        self.etcd_server.then_some(Duration::secs(5))
    }

    /// The paper's settings (section 9.3).
    pub const fn paper() -> Self {
        Self {
            profile: Profile::Paper,
            election_timeout: Span { min: Duration::millis(150), max: Duration::millis(300) },
            tick: Duration::ZERO,
            heartbeat_interval: Duration::millis(50),
            pre_vote: false,
            check_quorum: false,
            max_entries_per_append: 64,
            max_inflight: 256,
            reads: Reads::Log,
            lease_drift_percent: 10,
            compact_after: 0,
            compact_keeps: 0,
            snapshot_chunk: 64,
            etcd_server: false,
            strict_reconfig_check: true,
            client_retry: Duration::millis(100),
            client_give_up: Duration::secs(1),
        }
    }

    /// The defaults of etcd 3.4.
    pub const fn etcd() -> Self {
        Self {
            profile: Profile::Etcd,
            election_timeout: Span { min: Duration::millis(1_000), max: Duration::millis(1_900) },
            tick: Duration::millis(100),
            heartbeat_interval: Duration::millis(100),
            pre_vote: false,
            check_quorum: true,
            max_entries_per_append: 64,
            max_inflight: 512,
            reads: Reads::ReadIndex,
            lease_drift_percent: 10,
            compact_after: 100_000,
            compact_keeps: 5_000,
            snapshot_chunk: 64,
            etcd_server: true,
            strict_reconfig_check: true,
            client_retry: Duration::millis(500),
            client_give_up: Duration::secs(5),
        }
    }

    /// The length of a lease, counted from the leader's request. It ends before the minimum
    /// election timeout elapses on any clock with the allowed drift. A timeout of whole ticks can
    /// be nearly one tick shorter.
    pub fn lease(&self) -> Duration {
        let percent = 100 + u64::from(self.lease_drift_percent);
        Duration::nanos(self.shortest_timeout().as_nanos().saturating_mul(100) / percent)
    }

    /// The shortest time after which an election timeout can elapse.
    pub(crate) const fn shortest_timeout(&self) -> Duration {
        Duration::nanos(self.election_timeout.min.as_nanos().saturating_sub(self.tick.as_nanos()))
    }

    /// The longest time between two heartbeats, which are sent at most once per tick.
    pub(crate) fn heartbeat_period(&self) -> Duration {
        self.heartbeat_interval.max(self.tick)
    }

    /// Checks the settings.
    pub fn check(&self) -> Result<(), String> {
        let Span { min, max } = self.election_timeout;
        let fail = |why: String| Err(why);
        if min > max {
            return fail(format!(
                "`election_timeout.min` must be at most `max`; found {min} and {max}"
            ));
        }
        if self.heartbeat_interval == Duration::ZERO || self.heartbeat_interval >= min {
            let interval = self.heartbeat_interval;
            return fail(format!(
                "`heartbeat_interval` must be greater than 0 and less than \
                 `election_timeout.min`, {min}; found {interval}"
            ));
        }
        if self.etcd_server && self.profile != Profile::Etcd {
            return fail("`etcd_server` needs `\"profile\": \"etcd\"`".to_owned());
        }
        if self.tick > min {
            return fail(format!(
                "`tick` must be at most `election_timeout.min`, {min}; found {}",
                self.tick
            ));
        }
        for (name, value) in [
            ("max_entries_per_append", self.max_entries_per_append),
            ("max_inflight", self.max_inflight),
            ("snapshot_chunk", self.snapshot_chunk),
        ] {
            if value == 0 {
                return fail(format!("`{name}` must be at least 1"));
            }
        }
        if self.reads == Reads::Lease && !self.check_quorum {
            return fail("`reads`: `lease` requires `check_quorum`".to_owned());
        }
        if self.client_retry == Duration::ZERO || self.client_give_up == Duration::ZERO {
            return fail("`client_retry` and `client_give_up` must be greater than 0".to_owned());
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn profile_provides_defaults() {
        let config: RaftConfig =
            serde_json::from_str(r#"{"profile": "etcd", "check_quorum": false}"#).unwrap();
        assert_eq!(config, RaftConfig { check_quorum: false, ..RaftConfig::etcd() });
    }

    #[test]
    fn unknown_settings_are_rejected() {
        assert!(serde_json::from_str::<RaftConfig>(r#"{"prevote": true}"#).is_err());
    }

    #[test]
    fn invalid_settings_are_rejected() {
        let slow = RaftConfig { heartbeat_interval: Duration::millis(150), ..RaftConfig::paper() };
        assert!(slow.check().unwrap_err().contains("heartbeat_interval"));
        assert_eq!(RaftConfig::etcd().check(), Ok(()));
        let lease = RaftConfig { reads: Reads::Lease, ..RaftConfig::paper() };
        assert!(lease.check().unwrap_err().contains("check_quorum"));
        let stuck = RaftConfig { max_inflight: 0, ..RaftConfig::paper() };
        assert!(stuck.check().unwrap_err().contains("max_inflight"));
    }
}
