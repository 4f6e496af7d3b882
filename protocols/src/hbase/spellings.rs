//! The options of `hbase-site.xml`, and the values that random runs draw.

use sim_engine::Unit::Millis;
use sim_engine::{Setting, Spelling, Spellings};

pub(super) const SPELLINGS: Spellings = Spellings::new(
    "Apache HBase",
    &[
        Spelling::new("zookeeper.session.timeout", "zookeeper_session_timeout", Millis),
        Spelling::new("hbase.regionserver.msginterval", "report_interval", Millis),
        Spelling::new("hbase.regionserver.optionalcacheflushinterval", "flush_interval", Millis),
        Spelling::new("hbase.regionserver.logroll.period", "log_roll_period", Millis),
        Spelling::new("hbase.master.wait.on.regionservers.timeout", "startup_wait", Millis),
        Spelling::new("hbase.lease.recovery.first.pause", "lease_first_pause", Millis),
        Spelling::new("hbase.lease.recovery.pause", "lease_pause", Millis),
        Spelling::new("hbase.client.pause", "client_pause", Millis),
        Spelling::new("hbase.rpc.timeout", "client_retry", Millis),
        Spelling::new("hbase.client.operation.timeout", "client_give_up", Millis),
    ],
    &[
        "hbase.client.retries.number",
        "hbase.lease.recovery.dfs.timeout",
        "hbase.lease.recovery.timeout",
        "hbase.regionserver.wal.sync.timeout",
        "hbase.wal.hsync",
    ],
);

pub(super) const SETTINGS: &[Setting] = &[
    Setting::one_of("split_keys", &["[]", r#"["y"]"#, r#"["b", "y", "z"]"#]),
    Setting::one_of("zookeeper_session_timeout", &["500ms", "1s"]),
    Setting::one_of("report_interval", &["200ms", "3s"]),
    Setting::one_of("flush_interval", &["300ms", "3600s"]),
    Setting::one_of("log_roll_period", &["400ms", "3600s"]),
    Setting::one_of("startup_wait", &["20ms", "300ms"]),
    Setting::one_of("lease_recovery_time", &["10ms", "200ms"]),
    Setting::one_of("lease_first_pause", &["20ms", "250ms"]),
    Setting::one_of("lease_pause", &["20ms", "100ms"]),
    Setting::one_of("resend_interval", &["50ms", "200ms"]),
    Setting::one_of("restart_delay", &["20ms", "500ms"]),
    Setting::one_of("client_pause", &["10ms", "50ms"]),
    Setting::one_of("client_retry", &["300ms", "600ms"]),
    Setting::one_of("client_give_up", &["1s", "3s"]),
];
