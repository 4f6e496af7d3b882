//! Random settings of the Redis family.

use sim_engine::Setting;

/// The fields of the configuration.
pub(in crate::redis) const SETTINGS: &[Setting] = &[
    Setting::fixed("cluster", "only Redis Cluster reads it"),
    Setting::one_of("repl_timeout", &["4s", "11s"]),
    Setting::one_of("repl_ping_replica_period", &["1s", "3s"]),
    Setting::one_of("repl_backlog_size", &["16384", "32768"]),
    Setting::one_of("repl_backlog_ttl", &["2s", "1000s"]),
    Setting::one_of("repl_diskless_sync", &["true", "false"]),
    Setting::one_of("repl_diskless_sync_delay", &["0s", "2s"]),
    Setting::fixed("replica_output_buffer_limit", "a full sync never ends if it is too small"),
    Setting::one_of("replica_output_buffer_soft_limit", &["0", "20000"]),
    Setting::one_of("replica_output_buffer_soft_time", &["4s", "60s"]),
    Setting::one_of("min_replicas_to_write", &["0", "1"]),
    Setting::one_of("min_replicas_max_lag", &["2s", "10s"]),
    Setting::one_of("replica_serve_stale_data", &["true", "false"]),
    Setting::one_of("save", &["1s", "5s"]),
    Setting::one_of("save_rules", &["1 1", "10 1 2 5"]),
    Setting::one_of("stop_writes_on_bgsave_error", &["true", "false"]),
    Setting::one_of("appendonly", &["true"]),
    Setting::one_of("appendfsync", &["always", "no"]),
    Setting::one_of("shutdown_timeout", &["0s", "1s"]),
    Setting::fixed("busy_reply_threshold", "only an endless script reaches it"),
    Setting::one_of("replica_priority", &["10"]),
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

/// The actions of an administrator who sends a command to one server.
macro_rules! command {
    ($line:literal) => {
        concat!(r#"[{"admin": {"node": "{target}", "command": ""#, $line, r#""}}]"#)
    };
}

/// What can happen to any server.
pub(in crate::redis) const INCIDENTS: &[&str] = &[
    r#"[{"crash": {"node": "{target}", "of": "process"}},
        {"restart": {"node": "{target}", "new_address": true}}]"#,
    command!("DEBUG SLEEP 2.5"),
    command!("FLUSHALL"),
    command!("BGSAVE"),
    command!("SHUTDOWN"),
    command!("CONFIG SET appendonly yes"),
    command!("CONFIG SET min-replicas-to-write 1 repl-backlog-size 16kb"),
];

/// The same, and what can happen to a node of a cluster.
pub(in crate::redis) const CLUSTER_INCIDENTS: &[&str] = &{
    let mut all = [command!("CLUSTER FORGET {server}"); INCIDENTS.len() + 3];
    all[INCIDENTS.len()] = command!("CLUSTER RESET");
    all[INCIDENTS.len() + 1] = command!("CLUSTER RESET HARD");
    all.split_at_mut(INCIDENTS.len()).0.copy_from_slice(INCIDENTS);
    all
};
