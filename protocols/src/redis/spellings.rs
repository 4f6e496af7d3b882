//! The options of `redis.conf` and `sentinel.conf`.

use serde_json::{Value, json};
use sim_engine::Unit::{Bytes, Custom, Micros, Millis, Number, Seconds, Word, YesNo};
use sim_engine::{Duration, Spelling, Spellings, Unit};

const fn option(option: &'static str, setting: &'static str, unit: Unit) -> Spelling {
    Spelling::new(option, setting, unit)
}

/// The options of Redis 7.0.
pub(super) const REDIS: Spellings = {
    let mut table = Spellings::new("Redis", OPTIONS, LEFT_OUT);
    table.has_node_settings = true;
    table
};

const OPTIONS: &[Spelling] = &[
    option("repl-timeout", "repl_timeout", Seconds),
    option("repl-ping-replica-period", "repl_ping_replica_period", Seconds),
    option("repl-backlog-size", "repl_backlog_size", Bytes),
    option("repl-backlog-ttl", "repl_backlog_ttl", Seconds),
    option("repl-diskless-sync", "repl_diskless_sync", YesNo),
    option("repl-diskless-sync-delay", "repl_diskless_sync_delay", Seconds),
    option("client-output-buffer-limit", "replica_output_buffer_limit", Custom(buffer_limits)),
    option("min-replicas-to-write", "min_replicas_to_write", Number),
    option("min-replicas-max-lag", "min_replicas_max_lag", Seconds),
    option("replica-serve-stale-data", "replica_serve_stale_data", YesNo),
    option("replica-priority", "replica_priority", Number),
    option("save", "save", Custom(save)),
    option("stop-writes-on-bgsave-error", "stop_writes_on_bgsave_error", YesNo),
    option("appendonly", "appendonly", YesNo),
    option("appendfsync", "appendfsync", Word),
    option("shutdown-timeout", "shutdown_timeout", Seconds),
    option("busy-reply-threshold", "busy_reply_threshold", Millis),
    option("lua-time-limit", "busy_reply_threshold", Millis),
    option("rdb-key-save-delay", "rdb_key_save_delay", Micros),
    option("cluster-node-timeout", "cluster.node_timeout", Millis),
    option("cluster-replica-validity-factor", "cluster.replica_validity_factor", Number),
    option("cluster-migration-barrier", "cluster.migration_barrier", Number),
    option("cluster-allow-replica-migration", "cluster.allow_replica_migration", YesNo),
    option("cluster-require-full-coverage", "cluster.require_full_coverage", YesNo),
    option("cluster-allow-reads-when-down", "cluster.allow_reads_when_down", YesNo),
    option("cluster-replica-no-failover", "cluster.replica_no_failover", YesNo),
    option("quorum", "sentinel.quorum", Number),
    option("down-after-milliseconds", "sentinel.down_after", Millis),
    option("failover-timeout", "sentinel.failover_timeout", Millis),
    option("parallel-syncs", "sentinel.parallel_syncs", Number),
    option("master-reboot-down-after-period", "sentinel.master_reboot_down_after", Millis),
];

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

type Assignments = Result<Vec<(&'static str, Value)>, &'static str>;

/// `900 1 300 10` are rules, `""` is none, and `5s` is the interval of the setting `save`.
fn save(text: &str) -> Assignments {
    if text.parse::<Duration>().is_ok() {
        return Ok(vec![("save", json!(text))]);
    }
    let rules = text.trim_matches(['"', '\'']);
    if rules.parse::<super::SaveRules>().is_err() {
        return Err("up to 8 pairs of seconds and changes such as `900 1`, or a duration");
    }
    Ok(vec![("save", json!("0s")), ("save_rules", json!(rules))])
}

/// `replica 256mb 64mb 60`, also without the class or with other classes, or the hard limit alone.
pub(super) fn buffer_limits(text: &str) -> Assignments {
    const EXPECTED: &str = "a size, or limits such as `replica 256mb 64mb 60`";
    let words: Vec<&str> = text.split_whitespace().collect();
    let is_replica = |class: &&[&str]| ["replica", "slave"].contains(&class[0]);
    let is_other = |class: &[&str]| class.len() == 4 && ["normal", "pubsub"].contains(&class[0]);
    if !words.is_empty() && words.chunks(4).all(is_other) {
        return Ok(Vec::new());
    }
    let limits = words.chunks(4).rfind(is_replica).map_or(&words[..], |class| &class[1..]);
    let hard = Bytes.convert(limits.first().ok_or(EXPECTED)?).or(Err(EXPECTED))?;
    let mut settings = vec![("replica_output_buffer_limit", hard)];
    match limits {
        [_] => {}
        [_, soft, seconds] => settings.extend([
            ("replica_output_buffer_soft_limit", Bytes.convert(soft).or(Err(EXPECTED))?),
            ("replica_output_buffer_soft_time", Seconds.convert(seconds).or(Err(EXPECTED))?),
        ]),
        _ => return Err(EXPECTED),
    }
    Ok(settings)
}
