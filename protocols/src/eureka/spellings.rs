//! The properties of Netflix Eureka and of Spring Cloud, and the values that random runs draw.

use serde_json::Value;
use sim_engine::Unit::{Custom, Millis, Number, Seconds, YesNo};
use sim_engine::{Setting, Spelling, Spellings};

pub(super) const SPELLINGS: Spellings = Spellings::new(
    "Eureka",
    &[
        Spelling::new("lease.renewalInterval", "renewal_interval", Seconds),
        Spelling::new("lease.duration", "lease_duration", Seconds),
        Spelling::new("client.refresh.interval", "fetch_interval", Seconds),
        Spelling::new("eurekaServer.connectTimeout", "request_timeout", Seconds),
        Spelling::new("enableSelfPreservation", "self_preservation", YesNo),
        Spelling::new("renewalPercentThreshold", "renewal_percent", Custom(percent)),
        Spelling::new("expectedClientRenewalIntervalSeconds", "expected_renewal_interval", Seconds),
        Spelling::new("renewalThresholdUpdateIntervalMs", "recount_interval", Millis),
        Spelling::new("evictionIntervalTimerInMs", "eviction_interval", Millis),
        Spelling::new("responseCacheUpdateIntervalMs", "cache_interval", Millis),
        Spelling::new("numberRegistrySyncRetries", "sync_retries", Number),
        Spelling::new("registrySyncRetryWaitMs", "sync_retry_wait", Millis),
        Spelling::new("waitTimeInMsWhenSyncEmpty", "wait_when_empty", Millis),
        Spelling::new("instance.lease-renewal-interval-in-seconds", "renewal_interval", Seconds),
        Spelling::new("instance.lease-expiration-duration-in-seconds", "lease_duration", Seconds),
        Spelling::new("client.registry-fetch-interval-seconds", "fetch_interval", Seconds),
        Spelling::new("server.enable-self-preservation", "self_preservation", YesNo),
        Spelling::new("server.renewal-percent-threshold", "renewal_percent", Custom(percent)),
        Spelling::new("server.eviction-interval-timer-in-ms", "eviction_interval", Millis),
        Spelling::new("server.response-cache-update-interval-ms", "cache_interval", Millis),
        Spelling::new("server.wait-time-in-ms-when-sync-empty", "wait_when_empty", Millis),
    ],
    &["disableDelta", "retentionTimeInMSInDeltaQueue", "shouldUseReadOnlyResponseCache"],
);

/// Reads `0.85` as 85.
fn percent(text: &str) -> Result<Vec<(&'static str, Value)>, &'static str> {
    let digits = text.strip_prefix("0.").filter(|digits| (1..=2).contains(&digits.len()));
    let percent = digits.and_then(|digits| format!("{digits:0<2}").parse::<u16>().ok());
    let percent = percent.ok_or("a share with at most two decimals, such as 0.85")?;
    Ok(vec![("renewal_percent", percent.into())])
}

/// A hundredth of the real times, because random faults last seconds.
pub(super) const SETTINGS: &[Setting] = &[
    Setting::one_of("renewal_interval", &["150ms", "300ms"]),
    Setting::one_of("lease_duration", &["400ms", "900ms"]),
    Setting::one_of("fetch_interval", &["100ms", "600ms"]),
    Setting::one_of("request_timeout", &["50ms", "120ms"]),
    Setting::one_of("self_preservation", &["true", "false"]),
    Setting::one_of("renewal_percent", &["49", "85"]),
    Setting::one_of("expected_renewal_interval", &["300ms", "600ms"]),
    Setting::one_of("renewal_window", &["600ms", "1200ms"]),
    Setting::one_of("recount_interval", &["1s", "9s"]),
    Setting::one_of("eviction_interval", &["50ms", "600ms"]),
    Setting::one_of("cache_interval", &["10ms", "300ms"]),
    Setting::one_of("batch_delay", &["10ms", "60ms"]),
    Setting::one_of("sync_retries", &["0", "5"]),
    Setting::one_of("sync_retry_wait", &["50ms", "300ms"]),
    Setting::one_of("wait_when_empty", &["0s", "3s"]),
];
