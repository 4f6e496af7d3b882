//! Random settings.

use sim_engine::Setting;

const OWN_SCENARIO: &str = "the other values are unsafe, as `lock-expiry-deletes-others` shows";

pub(super) const SETTINGS: &[Setting] = &[
    Setting::fixed("design", "each design needs its own nodes"),
    Setting::one_of("ttl", &["300ms", "1s", "3s"]),
    Setting::fixed("release", OWN_SCENARIO),
    Setting::fixed("owner_id", OWN_SCENARIO),
    Setting::one_of("watchdog", &["off", "third"]),
    Setting::fixed("stops_when_lost", OWN_SCENARIO),
    Setting::one_of("recognizes_own", &["true", "false"]),
    Setting::one_of("fencing", &["true", "false"]),
    Setting::one_of("restart_delay", &["0s", "3s"]),
    Setting::one_of("retry", &["20ms", "400ms"]),
    Setting::one_of("timeout", &["100ms", "2s"]),
    Setting::fixed("redis", "the protocols of Redis draw these"),
    Setting::fixed("zookeeper", "`zab` draws these"),
];
