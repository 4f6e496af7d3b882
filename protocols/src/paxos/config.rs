//! The settings.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, Setting, Span};

use crate::kit::{ClientTimes, Settings};

/// The settings of a run. All quorums are majorities of the acceptors.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
pub struct PaxosConfig {
    /// Whether the protocol is Multi-Paxos.
    #[serde(skip)]
    #[setting(default = false)]
    pub(super) is_multi: bool,
    /// Time without a decision (Multi-Paxos: without a leader) until a proposer backs off.
    #[setting(default = 150ms, positive)]
    pub timeout: Duration,
    /// Longest random wait before a proposer's next ballot. With 0, proposers can livelock.
    #[setting(default = 150ms)]
    pub backoff: Duration,
    /// Single decree: proposers forward their values to the first proposer, and begin a ballot only
    /// after `timeout`.
    #[setting(default = false)]
    pub distinguished_proposer: bool,
    /// Multi-Paxos: time between two heartbeats of the leader.
    #[setting(default = 40ms, positive)]
    pub heartbeat_interval: Duration,
    /// Multi-Paxos: the number of slots after the last applied one that the leader may use (α).
    #[setting(default = 16, range = 1..)]
    pub window: u32,
    /// Time until a client repeats its request at another server.
    #[setting(default = ClientTimes::default().client_retry)]
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    #[setting(default = ClientTimes::default().client_give_up)]
    pub client_give_up: Duration,
}

const TIMEOUT: Setting = Setting::one_of("timeout", &["60ms", "500ms"]);
const BACKOFF: Setting = Setting::one_of("backoff", &["0ms", "40ms", "400ms"]);

pub(super) const SINGLE_SETTINGS: &[Setting] = &[
    TIMEOUT,
    BACKOFF,
    Setting::one_of("distinguished_proposer", &["true"]),
    Setting::fixed("heartbeat_interval", "a single decree has no leader"),
    Setting::fixed("window", "a single decree has one slot"),
    Setting::fixed("client_retry", "a single decree has no clients"),
    Setting::fixed("client_give_up", "a single decree has no clients"),
];

pub(super) const MULTI_SETTINGS: &[Setting] = &[
    TIMEOUT,
    BACKOFF,
    Setting::fixed("distinguished_proposer", "the leader is the distinguished proposer"),
    Setting::one_of("heartbeat_interval", &["10ms", "90ms"]),
    Setting::one_of("window", &["1", "2", "100"]),
    Setting::one_of("client_retry", &["20ms", "300ms"]),
    Setting::one_of("client_give_up", &["400ms", "5s"]),
];

impl PaxosConfig {
    pub(super) const fn client_times(&self) -> ClientTimes {
        ClientTimes { client_retry: self.client_retry, client_give_up: self.client_give_up }
    }

    /// Returns the time without progress until the next ballot.
    pub(super) fn ballot_timeout(&self) -> Span {
        Span { min: self.timeout, max: self.timeout + self.backoff }
    }

    pub(super) fn check(&self) -> Result<(), String> {
        self.check_ranges()?;
        let error = if self.is_multi && self.timeout <= self.heartbeat_interval {
            "`timeout` must be longer than `heartbeat_interval`"
        } else if self.is_multi && self.distinguished_proposer {
            "`distinguished_proposer` requires the protocol `paxos`; `multi-paxos` elects a leader"
        } else {
            return self.client_times().check();
        };
        Err(error.to_owned())
    }
}
