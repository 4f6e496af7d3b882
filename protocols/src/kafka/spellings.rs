//! The names of the settings in Kafka, and their values in random runs.

use serde_json::{Value, json};
use sim_engine::{Setting, Spelling, Spellings, Unit};

const fn millis(option: &'static str, setting: &'static str) -> Spelling {
    Spelling::new(option, setting, Unit::Millis)
}

pub(super) const KAFKA: Spellings = Spellings::new(
    "Kafka",
    &[
        Spelling::new("num.partitions", "partitions", Unit::Number),
        Spelling::new("default.replication.factor", "replication_factor", Unit::Number),
        Spelling::new("replication.factor", "replication_factor", Unit::Number),
        Spelling::new("min.insync.replicas", "min_insync_replicas", Unit::Number),
        Spelling::new("unclean.leader.election.enable", "unclean_leader_election", Unit::YesNo),
        Spelling::new(
            "eligible.leader.replicas.version",
            "eligible_leader_replicas",
            Unit::Custom(feature_level),
        ),
        Spelling::new("acks", "acks", Unit::Custom(acks)),
        Spelling::new("enable.idempotence", "idempotence", Unit::YesNo),
        Spelling::new("retries", "retries", Unit::Number),
        millis("request.timeout.ms", "request_timeout"),
        millis("delivery.timeout.ms", "delivery_timeout"),
        millis("retry.backoff.ms", "retry_backoff"),
        millis("retry.backoff.max.ms", "retry_backoff_max"),
        millis("reconnect.backoff.ms", "reconnect_backoff"),
        millis("reconnect.backoff.max.ms", "reconnect_backoff_max"),
        millis("socket.connection.setup.timeout.ms", "connection_setup_timeout"),
        millis("socket.connection.setup.timeout.max.ms", "connection_setup_timeout_max"),
        millis("controlled.shutdown.retry.backoff.ms", "controlled_shutdown_backoff"),
        millis("metadata.max.age.ms", "metadata_max_age"),
        Spelling::new("metadata.recovery.strategy", "metadata_recovery_strategy", Unit::Word),
        millis("replica.lag.time.max.ms", "replica_lag_time_max"),
        millis("replica.fetch.wait.max.ms", "replica_fetch_wait_max"),
        millis("replica.fetch.backoff.ms", "replica_fetch_backoff"),
        millis("replica.socket.timeout.ms", "replica_socket_timeout"),
        millis("controller.socket.timeout.ms", "controller_socket_timeout"),
        Spelling::new("controlled.shutdown.enable", "controlled_shutdown", Unit::YesNo),
        Spelling::new("auto.leader.rebalance.enable", "auto_leader_rebalance", Unit::YesNo),
        Spelling::new(
            "leader.imbalance.check.interval.seconds",
            "leader_imbalance_check_interval",
            Unit::Seconds,
        ),
        millis("initial.broker.registration.timeout.ms", "registration_timeout"),
        millis("replica.high.watermark.checkpoint.interval.ms", "checkpoint_interval"),
        Spelling::new("log.flush.interval.messages", "flush_interval_messages", Unit::Number),
        Spelling::new("flush.messages", "flush_interval_messages", Unit::Number),
        millis("broker.heartbeat.interval.ms", "broker_heartbeat_interval"),
        millis("broker.session.timeout.ms", "broker_session_timeout"),
        millis("controller.quorum.fetch.timeout.ms", "quorum_fetch_timeout"),
        millis("controller.quorum.election.timeout.ms", "quorum_election_timeout"),
        millis("zookeeper.session.timeout.ms", "zookeeper_session_timeout"),
    ],
    &[
        "batch.size",
        "cleanup.policy",
        "connections.max.idle.ms",
        "controlled.shutdown.max.retries",
        "isolation.level",
        "leader.imbalance.per.broker.percentage",
        "linger.ms",
        "log.flush.interval.ms",
        "log.retention.ms",
        "max.in.flight.requests.per.connection",
        "num.replica.fetchers",
        "replica.fetch.max.bytes",
        "transactional.id",
    ],
);

type Assignments = Result<Vec<(&'static str, Value)>, &'static str>;

fn acks(text: &str) -> Assignments {
    match text {
        "0" | "1" => Ok(vec![("acks", json!(text))]),
        "all" | "-1" => Ok(vec![("acks", json!("all"))]),
        _ => Err("`0`, `1`, `all` or `-1`"),
    }
}

fn feature_level(text: &str) -> Assignments {
    let is_on = match text {
        "0" | "1" => json!(text == "1"),
        _ => Unit::YesNo.convert(text).or(Err("`0` or `1`"))?,
    };
    Ok(vec![("eligible_leader_replicas", is_on)])
}

pub(super) const SETTINGS: &[Setting] = &[
    Setting::fixed("mode", "each one has its own random scenario, with times that fit it"),
    Setting::one_of("partitions", &["1", "2", "3"]),
    Setting::one_of("replication_factor", &["1", "2", "3", "4"]),
    Setting::one_of("min_insync_replicas", &["1", "2", "3"]),
    Setting::one_of("unclean_leader_election", &["true", "false"]),
    Setting::one_of("eligible_leader_replicas", &["true", "false"]),
    Setting::one_of("acks", &[r#""0""#, r#""1""#, "all"]),
    Setting::one_of("idempotence", &["true", "false"]),
    Setting::one_of("retries", &["0", "2", "100"]),
    Setting::one_of("request_timeout", &["200ms", "600ms"]),
    Setting::one_of("delivery_timeout", &["600ms", "3s"]),
    Setting::one_of("retry_backoff", &["20ms", "100ms"]),
    Setting::one_of("retry_backoff_max", &["100ms", "300ms"]),
    Setting::one_of("reconnect_backoff", &["10ms", "50ms"]),
    Setting::one_of("reconnect_backoff_max", &["100ms", "300ms"]),
    Setting::one_of("connection_setup_timeout", &["100ms", "300ms"]),
    Setting::one_of("connection_setup_timeout_max", &["300ms", "600ms"]),
    Setting::one_of("controlled_shutdown_backoff", &["50ms", "300ms"]),
    Setting::one_of("metadata_max_age", &["300ms", "5s"]),
    Setting::one_of("metadata_recovery_strategy", &["none", "rebootstrap"]),
    Setting::one_of("replica_lag_time_max", &["200ms", "1s"]),
    Setting::one_of("replica_fetch_wait_max", &["50ms", "150ms"]),
    Setting::one_of("replica_fetch_backoff", &["20ms", "200ms"]),
    Setting::one_of("replica_socket_timeout", &["300ms", "2s"]),
    Setting::one_of("broker_request_timeout", &["300ms", "2s"]),
    Setting::one_of("controller_socket_timeout", &["300ms", "2s"]),
    Setting::one_of("controlled_shutdown", &["true", "false"]),
    Setting::one_of("auto_leader_rebalance", &["true", "false"]),
    Setting::one_of("leader_imbalance_check_interval", &["500ms", "3s"]),
    Setting::one_of("registration_timeout", &["4s", "60s"]),
    Setting::one_of("checkpoint_interval", &["100ms", "5s"]),
    Setting::one_of("write_back_interval", &["100ms", "30s"]),
    Setting::one_of("flush_interval_messages", &["1", "5"]),
    Setting::one_of("broker_heartbeat_interval", &["50ms", "150ms"]),
    Setting::one_of("broker_session_timeout", &["300ms", "1s"]),
    Setting::one_of("quorum_fetch_timeout", &["200ms", "400ms"]),
    Setting::one_of("quorum_election_timeout", &["100ms", "300ms"]),
    Setting::one_of("zookeeper_session_timeout", &["600ms", "1200ms"]),
];
