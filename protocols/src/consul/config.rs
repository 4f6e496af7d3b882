//! The settings with Consul's defaults and names, and the values that random runs draw.

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;
use sim_engine::{Duration, Span, Spellings};

use crate::gossip::{AntiEntropy, GossipConfig};
use crate::hosted::{PERIOD, share};
use crate::kit::Settings;
use crate::raft::{RaftConfig, Reads};
use crate::registry::Consistency;

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct ConsulConfig {
    /// The mode of lookups, unless a client has its own.
    #[setting(default = Consistency::Default, random("stale", "default", "consistent"))]
    pub consistency: Consistency,
    /// A follower campaigns after one to two times this without a leader. A leader resigns after
    /// half of it without a majority.
    #[setting(default = 5s, range = PERIOD, random("200ms", "500ms"))]
    #[spelling("performance.raft_multiplier", Custom(multiplier))]
    #[spelling("raft_multiplier", Custom(multiplier))]
    pub election_timeout: Duration,
    /// The time between two probes of an agent.
    #[setting(default = 1s, range = PERIOD, random("60ms", "150ms"))]
    #[spelling("gossip_lan.probe_interval", Word)]
    pub probe_interval: Duration,
    /// The time until a probe is repeated through other agents.
    #[setting(default = 500ms, range = PERIOD, random("15ms", "50ms"))]
    #[spelling("gossip_lan.probe_timeout", Word)]
    pub probe_timeout: Duration,
    /// A suspected node is dead after this many probe intervals, times log10 of more than 10 nodes.
    #[setting(default = 4, range = 1..=10, random("1", "6"))]
    #[spelling("gossip_lan.suspicion_mult", Number)]
    pub suspicion_mult: u16,
    /// The time for which an agent tries a call.
    #[setting(default = 7s, range = PERIOD, random("100ms", "700ms"))]
    #[spelling("performance.rpc_hold_timeout", Word)]
    pub hold_timeout: Duration,
    /// The time until it tries the next server.
    #[setting(default = 1s, range = PERIOD, random("60ms", "200ms"))]
    pub retry_interval: Duration,
    /// The agent of an instance writes its service again after one to two times this.
    #[setting(default = 60s, range = PERIOD, random("300ms", "6s"))]
    pub sync_interval: Duration,
    /// The same after a failure.
    #[setting(default = 15s, range = PERIOD, random("50ms", "1500ms"))]
    pub sync_retry: Duration,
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
        self.check_ranges()?;
        if self.probe_timeout >= self.probe_interval {
            let interval = self.probe_interval;
            return Err(format!("`probe_timeout` must be less than `probe_interval`, {interval}"));
        }
        Ok(())
    }
}

pub(super) const SPELLINGS: Spellings = Spellings::new(
    "Consul",
    ConsulConfig::OPTIONS,
    &["discovery_max_stale", "dns_config.max_stale", "gossip_lan.gossip_interval"],
);

/// It scales a timeout of one second.
fn multiplier(text: &str) -> Result<Vec<(&'static str, Value)>, &'static str> {
    let seconds = text.parse::<u8>().ok().filter(|number| (1..=10).contains(number));
    Ok(vec![("election_timeout", format!("{}s", seconds.ok_or("a number from 1 to 10")?).into())])
}
