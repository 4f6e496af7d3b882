//! The settings, with the defaults of Netflix Eureka 2.0.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::Duration;

use crate::hosted::check_times;
use crate::kit::check_count;

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct EurekaConfig {
    /// The time between two heartbeats of an instance.
    pub renewal_interval: Duration,
    /// The length of a lease after a registration. After a heartbeat it lasts twice as long.
    pub lease_duration: Duration,
    /// The time between two fetches of a client.
    pub fetch_interval: Duration,
    /// The time after which a call without an answer has failed.
    pub request_timeout: Duration,
    /// Whether a server stops evicting while too few heartbeats arrive.
    pub self_preservation: bool,
    /// Too few: at most this percentage of the expected ones. One eviction keeps it of all leases.
    pub renewal_percent: u16,
    /// The time between two heartbeats that a server expects.
    pub expected_renewal_interval: Duration,
    /// The period in which a server counts heartbeats. In Eureka it is always a minute.
    pub renewal_window: Duration,
    /// The time between two counts of the instances from which a server expects heartbeats.
    pub recount_interval: Duration,
    /// The time between two searches for expired leases.
    pub eviction_interval: Duration,
    /// The time between two refreshes of the cache from which a server answers fetches.
    pub cache_interval: Duration,
    /// The time for which a server collects changes before it forwards them.
    pub batch_delay: Duration,
    /// How often a starting server tries to copy the registry of a peer.
    pub sync_retries: u16,
    /// The time between two of these attempts.
    pub sync_retry_wait: Duration,
    /// The time for which a server that has copied nothing refuses fetches.
    pub wait_when_empty: Duration,
}

impl Default for EurekaConfig {
    fn default() -> Self {
        Self {
            renewal_interval: Duration::secs(30),
            lease_duration: Duration::secs(90),
            fetch_interval: Duration::secs(30),
            request_timeout: Duration::secs(5),
            self_preservation: true,
            renewal_percent: 85,
            expected_renewal_interval: Duration::secs(30),
            renewal_window: Duration::secs(60),
            recount_interval: Duration::secs(900),
            eviction_interval: Duration::secs(60),
            cache_interval: Duration::secs(30),
            batch_delay: Duration::millis(500),
            sync_retries: 5,
            sync_retry_wait: Duration::secs(30),
            wait_when_empty: Duration::secs(300),
        }
    }
}

impl EurekaConfig {
    /// A server that expects this many instances evicts only if a window has more heartbeats.
    pub(super) fn threshold(&self, expected: u64) -> u64 {
        let percent = u128::from(expected) * u128::from(self.renewal_percent);
        let dividend = percent * u128::from(self.renewal_window.as_nanos());
        let divisor = 100 * u128::from(self.expected_renewal_interval.as_nanos());
        u64::try_from(dividend / divisor).expect("the times are checked")
    }

    /// The largest number of leases that one eviction removes from a registry of this size.
    pub(super) fn eviction_limit(&self, size: u64) -> u64 {
        size - size * u64::from(self.renewal_percent) / 100
    }

    pub(super) fn check(&self) -> Result<(), String> {
        check_times(&[
            ("renewal_interval", self.renewal_interval),
            ("lease_duration", self.lease_duration),
            ("fetch_interval", self.fetch_interval),
            ("request_timeout", self.request_timeout),
            ("expected_renewal_interval", self.expected_renewal_interval),
            ("renewal_window", self.renewal_window),
            ("recount_interval", self.recount_interval),
            ("eviction_interval", self.eviction_interval),
            ("cache_interval", self.cache_interval),
            ("batch_delay", self.batch_delay),
            ("sync_retry_wait", self.sync_retry_wait),
        ])?;
        if self.wait_when_empty != Duration::ZERO {
            check_times(&[("wait_when_empty", self.wait_when_empty)])?;
        }
        if self.lease_duration <= self.renewal_interval {
            let interval = self.renewal_interval;
            return Err(format!(
                "`lease_duration` must be longer than `renewal_interval`, {interval}"
            ));
        }
        if self.sync_retries > 1_000 {
            return Err("`sync_retries` must be at most 1000".to_owned());
        }
        check_count("renewal_percent", self.renewal_percent, 99)
    }
}
