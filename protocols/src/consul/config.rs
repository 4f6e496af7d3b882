//! The settings with Consul's defaults and names, and the values that random runs draw.

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;
use sim_engine::Unit::{Custom, Number, Word};
use sim_engine::{Duration, Setting, Span, Spelling, Spellings};

use crate::gossip::{AntiEntropy, GossipConfig};
use crate::hosted::{check_times, share};
use crate::kit::check_count;
use crate::raft::{RaftConfig, Reads};
use crate::registry::Consistency;

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct ConsulConfig {
    /// The mode of lookups, unless a client has its own.
    pub consistency: Consistency,
    /// A follower campaigns after one to two times this without a leader. A leader resigns after
    /// half of it without a majority.
    pub election_timeout: Duration,
    /// The time between two probes of an agent.
    pub probe_interval: Duration,
    /// The time until a probe is repeated through other agents.
    pub probe_timeout: Duration,
    /// A suspected node is dead after this many probe intervals, times log10 of more than 10 nodes.
    pub suspicion_mult: u16,
    /// The time for which an agent tries a call.
    pub hold_timeout: Duration,
    /// The time until it tries the next server.
    pub retry_interval: Duration,
    /// The agent of an instance writes its service again after one to two times this.
    pub sync_interval: Duration,
    /// The same after a failure.
    pub sync_retry: Duration,
}

impl Default for ConsulConfig {
    fn default() -> Self {
        Self {
            consistency: Consistency::Default,
            election_timeout: Duration::secs(5),
            probe_interval: Duration::secs(1),
            probe_timeout: Duration::millis(500),
            suspicion_mult: 4,
            hold_timeout: Duration::secs(7),
            retry_interval: Duration::secs(1),
            sync_interval: Duration::secs(60),
            sync_retry: Duration::secs(15),
        }
    }
}

impl ConsulConfig {
    pub(super) fn raft(&self) -> RaftConfig {
        RaftConfig {
            election_timeout: Span {
                min: self.election_timeout,
                max: self.election_timeout.times(2),
            },
            heartbeat_interval: share(self.election_timeout, 10),
            pre_vote: true,
            check_quorum: true,
            reads: Reads::ReadIndex,
            ..RaftConfig::paper()
        }
    }

    pub(super) const fn leader_lease(&self) -> Duration {
        share(self.election_timeout, 2)
    }

    pub(super) fn gossip(&self, members: usize) -> GossipConfig {
        let base = u128::try_from(members.max(10)).expect("it is a small number");
        let rounds = base.saturating_pow(self.suspicion_mult.into()).ilog10();
        GossipConfig {
            round: self.probe_interval,
            anti_entropy: AntiEntropy::Off,
            swim: true,
            ping_timeout: self.probe_timeout,
            suspicion_rounds: u16::try_from(rounds).expect("it counts digits"),
            retransmit_factor: 4,
            ..GossipConfig::default()
        }
    }

    /// The number of attempts of one call.
    pub(super) const fn attempts(&self) -> u64 {
        self.hold_timeout.as_nanos().div_ceil(self.retry_interval.as_nanos())
    }

    /// The longest time of one call.
    pub(super) const fn call_time(&self) -> Duration {
        self.retry_interval.times(self.attempts())
    }

    pub(super) fn check(&self) -> Result<(), String> {
        check_times(&[
            ("election_timeout", self.election_timeout),
            ("probe_interval", self.probe_interval),
            ("probe_timeout", self.probe_timeout),
            ("hold_timeout", self.hold_timeout),
            ("retry_interval", self.retry_interval),
            ("sync_interval", self.sync_interval),
            ("sync_retry", self.sync_retry),
        ])?;
        if self.probe_timeout >= self.probe_interval {
            let interval = self.probe_interval;
            return Err(format!("`probe_timeout` must be less than `probe_interval`, {interval}"));
        }
        check_count("suspicion_mult", self.suspicion_mult, 10)
    }
}

pub(super) const SPELLINGS: Spellings = Spellings::new(
    "Consul",
    &[
        Spelling::new("performance.raft_multiplier", "election_timeout", Custom(multiplier)),
        Spelling::new("raft_multiplier", "election_timeout", Custom(multiplier)),
        Spelling::new("performance.rpc_hold_timeout", "hold_timeout", Word),
        Spelling::new("gossip_lan.probe_interval", "probe_interval", Word),
        Spelling::new("gossip_lan.probe_timeout", "probe_timeout", Word),
        Spelling::new("gossip_lan.suspicion_mult", "suspicion_mult", Number),
    ],
    &["discovery_max_stale", "dns_config.max_stale", "gossip_lan.gossip_interval"],
);

/// It scales a timeout of one second.
fn multiplier(text: &str) -> Result<Vec<(&'static str, Value)>, &'static str> {
    let seconds = text.parse::<u8>().ok().filter(|number| (1..=10).contains(number));
    Ok(vec![("election_timeout", format!("{}s", seconds.ok_or("a number from 1 to 10")?).into())])
}

pub(super) const SETTINGS: &[Setting] = &[
    Setting::one_of("consistency", &["stale", "default", "consistent"]),
    Setting::one_of("election_timeout", &["200ms", "500ms"]),
    Setting::one_of("probe_interval", &["60ms", "150ms"]),
    Setting::one_of("probe_timeout", &["15ms", "50ms"]),
    Setting::one_of("suspicion_mult", &["1", "6"]),
    Setting::one_of("hold_timeout", &["100ms", "700ms"]),
    Setting::one_of("retry_interval", &["60ms", "200ms"]),
    Setting::one_of("sync_interval", &["300ms", "6s"]),
    Setting::one_of("sync_retry", &["50ms", "1500ms"]),
];
