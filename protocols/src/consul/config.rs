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
    /// A follower campaigns after one to three times this without a leader, and a candidate again
    /// after one to two. A leader resigns after half of it without a majority.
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
    /// The time for which a server holds a call while it has no leader.
    #[setting(default = 7s, range = PERIOD, random("100ms", "700ms"))]
    #[spelling("performance.rpc_hold_timeout", Word)]
    pub hold_timeout: Duration,
    /// The longest pause before a call is tried again. In Consul it is a sixteenth of that time.
    #[setting(default = 437ms, range = PERIOD, random("10ms", "50ms"))]
    pub retry_interval: Duration,
    /// The agent of an instance writes its service again after one to two times this.
    #[setting(default = 60s, range = PERIOD, random("300ms", "6s"))]
    pub sync_interval: Duration,
    /// The same after a failure.
    #[setting(default = 15s, range = PERIOD, random("50ms", "1500ms"))]
    pub sync_retry: Duration,
    /// The longest time until it does so after a server has joined.
    #[setting(default = 3s, range = PERIOD, random("20ms", "300ms"))]
    pub sync_after_join: Duration,
    /// The time after which a new connection, or a keep-alive, has failed.
    #[setting(default = 10s, range = PERIOD, random("100ms", "300ms"))]
    pub connection_timeout: Duration,
    /// The time between two keep-alives on a connection to a server.
    #[setting(default = 30s, range = PERIOD, random("100ms", "600ms"))]
    pub keep_alive_interval: Duration,
    /// A stale lookup is repeated at the leader if its server has had no contact to one for longer
    /// than this. Default: no limit.
    #[setting(positive, random("50ms", "60s"))]
    #[spelling("dns_config.max_stale", Word)]
    pub max_stale: Option<Duration>,
    /// Unless it is 0, default lookups are stale ones with this limit.
    #[setting(default = 0s, random("0s", "300ms"))]
    #[spelling("discovery_max_stale", Word)]
    pub discovery_max_stale: Duration,
    /// Whether a server campaigns only if it could win. Consul 1.7 has no PreVote.
    #[setting(default = false, random("false", "true"))]
    pub pre_vote: bool,
    /// The longest backoff of a leader from a follower that refuses connections. In Consul it is a
    /// constant.
    #[setting(default = 10240ms, range = PERIOD, random("40ms", "400ms"))]
    pub backoff_max: Duration,
}

impl ConsulConfig {
    pub(super) fn raft(&self) -> RaftConfig {
        RaftConfig {
            election_timeout: Span {
                min: self.election_timeout,
                max: self.election_timeout.times(2),
            },
            heartbeat_interval: share(self.election_timeout, 10),
            pre_vote: self.pre_vote,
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

    /// The longest time until a connection to a silent server fails.
    pub(super) fn silence_time(&self) -> Duration {
        self.connection_timeout.times(2) + self.keep_alive_interval
    }

    /// The time of a call whose last attempt begins late, is held, and then gets no answer.
    pub(super) fn call_time(&self) -> Duration {
        (self.hold_timeout + self.retry_interval).times(2) + self.silence_time()
    }

    /// The age up to which a lookup in this mode accepts a stale answer, if it has a limit.
    pub(super) fn age_limit(&self, mode: Consistency) -> Option<Duration> {
        match mode {
            Consistency::Stale => self.max_stale,
            Consistency::Default => {
                (self.discovery_max_stale > Duration::ZERO).then_some(self.discovery_max_stale)
            }
            Consistency::Consistent => None,
        }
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

pub(super) const SPELLINGS: Spellings =
    Spellings::new("Consul", ConsulConfig::OPTIONS, &["gossip_lan.gossip_interval"]);

/// It scales a timeout of one second.
fn multiplier(text: &str) -> Result<Vec<(&'static str, Value)>, &'static str> {
    let seconds = text.parse::<u8>().ok().filter(|number| (1..=10).contains(number));
    Ok(vec![("election_timeout", format!("{}s", seconds.ok_or("a number from 1 to 10")?).into())])
}
