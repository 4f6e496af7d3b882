//! The options of `redis.conf` and `sentinel.conf`.

use sim_engine::Spellings;

use super::config::RedisConfig;

/// The options of Redis 7.0.
pub(super) const REDIS: Spellings = {
    let mut table = Spellings::new("Redis", RedisConfig::OPTIONS, LEFT_OUT);
    table.has_node_settings = true;
    table
};

const LEFT_OUT: &[&str] = &[
    "announce-hostnames",
    "announce-ip",
    "aof-load-truncated",
    "aof-use-rdb-preamble",
    "auth-pass",
    "auto-aof-rewrite-min-size",
    "auto-aof-rewrite-percentage",
    "cluster-announce-ip",
    "databases",
    "hz",
    "masterauth",
    "maxclients",
    "maxmemory",
    "maxmemory-policy",
    "no-appendfsync-on-rewrite",
    "rename-command",
    "repl-diskless-load",
    "repl-diskless-sync-max-replicas",
    "replica-announce-ip",
    "replica-read-only",
    "requirepass",
    "resolve-hostnames",
    "tcp-keepalive",
    "timeout",
];
