//! Random settings of the Redis family.

use sim_engine::Setting;

/// The fields of the configuration.
pub(in crate::redis) const SETTINGS: &[Setting] = &[
    Setting::fixed("cluster", "only Redis Cluster reads it"),
    Setting::one_of("repl_timeout", &["2s", "10s"]),
    Setting::one_of("repl_ping_replica_period", &["1s", "3s"]),
    Setting::one_of("repl_backlog_size", &["16384", "32768"]),
    Setting::one_of("repl_backlog_ttl", &["2s", "1000s"]),
    Setting::one_of("repl_diskless_sync", &["true", "false"]),
    Setting::one_of("repl_diskless_sync_delay", &["0s", "2s"]),
    Setting::fixed("replica_output_buffer_limit", "a full sync never ends if it is too small"),
    Setting::one_of("min_replicas_to_write", &["0", "1"]),
    Setting::one_of("min_replicas_max_lag", &["2s", "10s"]),
    Setting::one_of("replica_serve_stale_data", &["true", "false"]),
    Setting::one_of("save", &["1s", "5s"]),
    Setting::fixed("fork", "the speed of a machine"),
    Setting::fixed("rdb_key_save_delay", "the speed of a machine"),
    Setting::fixed("rdb_save_rate", "the speed of a machine"),
    Setting::fixed("rdb_load_rate", "the speed of a machine"),
    Setting::one_of(
        "sentinel",
        &[
            r#"{"quorum": 2, "down_after": "2s", "failover_timeout": "3s", "parallel_syncs": 3}"#,
            r#"{"quorum": 3, "down_after": "1500ms", "failover_timeout": "4s"}"#,
        ],
    ),
    Setting::one_of("client_retry", &["20ms", "300ms"]),
    Setting::one_of("client_give_up", &["400ms", "5s"]),
];
