//! The settings, with the defaults of Kafka 4.1. Those of `zookeeper` are from 3.9, its last release.

use std::ops::RangeInclusive;

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};
use sim_engine::{Duration, Span, Spellings, Unit};

use crate::hosted::{EnsembleConfig, Sessions};
use crate::kit::Settings;
use crate::raft::RaftConfig;
use crate::zab::ZabConfig;

const PARTITIONS_MAX: u16 = 16;
/// The state of a partition must fit into one number of Raft or ZooKeeper.
pub(super) const REPLICAS_MAX: u16 = 9;
const TIME_MAX: Duration = Duration::secs(86_400);
/// Timers run at fractions of the configured times.
const TIMES: RangeInclusive<Duration> = Duration::millis(1)..=TIME_MAX;
const USUAL_DELIVERY_TIMEOUT: Duration = Duration::secs(120);

/// The settings of the brokers, of their only topic, and of the clients.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
#[setting(errors_name_options)]
pub struct KafkaConfig {
    /// What the nodes with the role `quorum` are. Default: `kraft`.
    #[setting(default = Mode::Kraft)]
    #[setting(fixed = "each one has its own random scenario, with times that fit it")]
    pub(super) mode: Mode,
    /// The number of partitions. The hash of a key selects one; figures show the first.
    #[setting(default = 1, range = 1..=PARTITIONS_MAX, random("1", "2", "3"))]
    #[spelling("num.partitions", Number)]
    pub(super) partitions: u16,
    /// The number of replicas of each partition. Default: 3, or all brokers if there are fewer.
    #[setting(range = 1..=REPLICAS_MAX, random("1", "2", "3", "4"))]
    #[spelling("default.replication.factor", Number)]
    #[spelling("replication.factor", Number)]
    pub(super) replication_factor: Option<u16>,
    /// With a smaller ISR, `acks=all` is refused and the high watermark stands still. A value above
    /// the replication factor counts as that, as it does since Kafka 3.7.
    #[setting(default = 1, range = 1.., random("1", "2", "3"))]
    #[spelling("min.insync.replicas", Number)]
    pub(super) min_insync_replicas: u16,
    /// Whether a replica outside the ISR leads if no other one can.
    #[setting(default = false, random("true", "false"))]
    #[spelling("unclean.leader.election.enable", YesNo)]
    pub(super) unclean_leader_election: bool,
    /// Whether replicas that leave an ISR below its minimum stay electable. Requires `kraft`.
    /// Default: true with `kraft`.
    #[setting(random("true", "false"))]
    #[spelling("eligible.leader.replicas.version", Custom(feature_level))]
    eligible_leader_replicas: Option<bool>,
    /// The replicas that have a record when its producer reports success. Default: `all`.
    #[setting(default = Acks::All, random(r#""0""#, r#""1""#, "all"))]
    #[spelling("acks", Custom(acks))]
    pub(super) acks: Acks,
    /// Whether the leader recognizes repeated records. Default: true, unless `acks` or `retries`
    /// exclude it.
    #[setting(random("true", "false"))]
    #[spelling("enable.idempotence", YesNo)]
    pub(super) idempotence: Option<bool>,
    /// How often a producer repeats a record. Default: until `delivery_timeout`.
    #[setting(random("0", "2", "100"))]
    #[spelling("retries", Number)]
    pub(super) retries: Option<u64>,
    /// Time until a client closes a connection on which it has no response.
    #[setting(default = 30s, range = TIMES, random("200ms", "600ms"))]
    #[spelling("request.timeout.ms", Millis)]
    pub(super) request_timeout: Duration,
    /// Time until a client gives up. Default: 120 s, or `request_timeout` if that is longer.
    #[setting(range = TIMES, random("600ms", "3s"))]
    #[spelling("delivery.timeout.ms", Custom(delivery_timeout))]
    #[spelling("message.timeout.ms", Custom(delivery_timeout))]
    delivery_timeout: Option<Duration>,
    /// The pause of a client after an error. It doubles with each further one.
    #[setting(default = 100ms, range = TIMES, random("20ms", "100ms"))]
    #[spelling("retry.backoff.ms", Custom(retry_backoff))]
    pub(super) retry_backoff: Duration,
    /// The longest such pause.
    #[setting(default = 1s, range = TIMES, random("100ms", "300ms"))]
    #[spelling("retry.backoff.max.ms", Millis)]
    pub(super) retry_backoff_max: Duration,
    /// The pause of a client before it connects to a broker again. It doubles with each failure.
    #[setting(default = 50ms, range = TIMES, random("10ms", "50ms"))]
    #[spelling("reconnect.backoff.ms", Custom(reconnect_backoff))]
    pub(super) reconnect_backoff: Duration,
    /// The longest such pause.
    #[setting(default = 1s, range = TIMES, random("100ms", "300ms"))]
    #[spelling("reconnect.backoff.max.ms", Millis)]
    pub(super) reconnect_backoff_max: Duration,
    /// Time until a client or a broker gives up connecting. That of a client doubles with each
    /// failure.
    #[setting(default = 10s, range = TIMES, random("100ms", "300ms"))]
    #[spelling("socket.connection.setup.timeout.ms", Millis)]
    pub(super) connection_setup_timeout: Duration,
    /// The longest such time.
    #[setting(default = 30s, range = TIMES, random("300ms", "600ms"))]
    #[spelling("socket.connection.setup.timeout.max.ms", Millis)]
    pub(super) connection_setup_timeout_max: Duration,
    /// Time after which a client asks for the leaders although there was no error.
    #[setting(default = 300s, range = TIMES, random("300ms", "5s"))]
    #[spelling("metadata.max.age.ms", Custom(metadata_max_age))]
    pub(super) metadata_max_age: Duration,
    /// What a client does if it reaches none of the brokers in its last metadata. Default:
    /// `rebootstrap`.
    #[setting(default = RecoveryStrategy::Rebootstrap, random("none", "rebootstrap"))]
    #[spelling("metadata.recovery.strategy", Word)]
    pub(super) metadata_recovery_strategy: RecoveryStrategy,
    /// Time for which a follower may lag before its leader removes it from the ISR. The leader
    /// checks twice in this time.
    #[setting(default = 30s, range = TIMES, random("200ms", "1s"))]
    #[spelling("replica.lag.time.max.ms", Millis)]
    pub(super) replica_lag_time_max: Duration,
    /// Time for which a leader holds a fetch while it has no new record.
    #[setting(default = 500ms, range = TIMES, random("50ms", "150ms"))]
    #[spelling("replica.fetch.wait.max.ms", Millis)]
    pub(super) replica_fetch_wait_max: Duration,
    /// The pause of a follower after an error.
    #[setting(default = 1s, range = TIMES, random("20ms", "200ms"))]
    #[spelling("replica.fetch.backoff.ms", Millis)]
    pub(super) replica_fetch_backoff: Duration,
    /// Time until a follower gives up connecting to its leader. It does not limit a fetch.
    #[setting(default = 30s, range = TIMES, random("300ms", "2s"))]
    #[spelling("replica.socket.timeout.ms", Millis)]
    pub(super) replica_socket_timeout: Duration,
    /// Time until a broker closes a connection to another broker without a response, such as that
    /// of a fetch. It stands for `request.timeout.ms` in the file of the brokers.
    #[setting(default = 30s, range = TIMES, random("300ms", "2s"))]
    pub(super) broker_request_timeout: Duration,
    /// Time until a broker closes a connection to the controller without a response.
    #[setting(default = 30s, range = TIMES, random("300ms", "2s"))]
    #[spelling("controller.socket.timeout.ms", Millis)]
    pub(super) controller_socket_timeout: Duration,
    /// Whether a broker that gets `shutdown` waits until the controller has moved its partitions.
    #[setting(default = true, random("true", "false"))]
    #[spelling("controlled.shutdown.enable", YesNo)]
    pub(super) controlled_shutdown: bool,
    /// With `zookeeper`, the pause between its three requests for that.
    #[setting(default = 5s, range = TIMES, random("50ms", "300ms"))]
    #[setting(drawn_before = metadata_max_age)]
    #[spelling("controlled.shutdown.retry.backoff.ms", Millis)]
    pub(super) controlled_shutdown_backoff: Duration,
    /// Whether the controller makes the first replica of a partition its leader again.
    #[setting(default = true, random("true", "false"))]
    #[spelling("auto.leader.rebalance.enable", YesNo)]
    pub(super) auto_leader_rebalance: bool,
    /// Time between two checks for that.
    #[setting(default = 300s, range = TIMES, random("500ms", "3s"))]
    #[spelling("leader.imbalance.check.interval.seconds", Seconds)]
    pub(super) leader_imbalance_check_interval: Duration,
    /// Time between two checkpoints of the high watermarks.
    #[setting(default = 5s, range = TIMES, random("100ms", "5s"))]
    #[spelling("replica.high.watermark.checkpoint.interval.ms", Millis)]
    pub(super) checkpoint_interval: Duration,
    /// Time between two write-backs of the page cache by the kernel. A power failure loses the
    /// records since the last one.
    #[setting(default = 30s, range = TIMES, random("100ms", "30s"))]
    pub(super) write_back_interval: Duration,
    /// The number of records after which a replica syncs its log before it goes on. Default: never.
    #[setting(range = 1.., random("1", "5"))]
    #[spelling("log.flush.interval.messages", Number)]
    #[spelling("flush.messages", Number)]
    pub(super) flush_interval_messages: Option<u64>,
    /// With `kraft`, the time after its start at which a broker exits unless it has registered.
    #[setting(default = 60s, range = TIMES, random("4s", "60s"))]
    #[setting(drawn_before = checkpoint_interval)]
    #[spelling("initial.broker.registration.timeout.ms", Millis)]
    pub(super) registration_timeout: Duration,
    /// With `kraft`, the time between two heartbeats of a broker.
    #[setting(default = 2s, range = TIMES, random("50ms", "150ms"))]
    #[spelling("broker.heartbeat.interval.ms", Millis)]
    pub(super) broker_heartbeat_interval: Duration,
    /// With `kraft`, the time without a heartbeat until the controller fences a broker.
    #[setting(default = 9s, range = TIMES, random("300ms", "1s"))]
    #[spelling("broker.session.timeout.ms", Millis)]
    pub(super) broker_session_timeout: Duration,
    /// With `kraft`, the time without the active controller until a broker or another controller
    /// looks for a new one.
    #[setting(default = 2s, range = TIMES, random("200ms", "400ms"))]
    #[spelling("controller.quorum.fetch.timeout.ms", Millis)]
    pub(super) quorum_fetch_timeout: Duration,
    /// With `kraft`, the longest random addition to that time before an election. In Kafka, it
    /// limits an election, and the first one begins without any addition.
    #[setting(default = 1s, range = TIMES, random("100ms", "300ms"))]
    #[spelling("controller.quorum.election.timeout.ms", Millis)]
    pub(super) quorum_election_timeout: Duration,
    /// With `zookeeper`, the session timeout that a broker asks for. ZooKeeper grants 2 to 20
    /// ticks.
    #[setting(default = 18s, range = 18ms..=TIME_MAX, random("600ms", "1200ms"))]
    #[spelling("zookeeper.session.timeout.ms", Millis)]
    pub(super) zookeeper_session_timeout: Duration,
    /// With `zookeeper`, the options of the ZooKeeper servers.
    #[setting(fixed = "`zab` draws these", options = EnsembleConfig::OPTIONS)]
    pub(super) zookeeper: EnsembleConfig,
}

/// Where the metadata is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "KafkaMode")]
pub(super) enum Mode {
    /// Controllers with a Raft log, whose leader is the active one.
    Kraft,
    /// ZooKeeper servers. The controller is one of the brokers.
    Zookeeper,
}

/// How a client finds a cluster again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "KafkaRecoveryStrategy")]
pub(super) enum RecoveryStrategy {
    /// It waits for one of those brokers.
    None,
    /// It tries all brokers again if each of those has just refused it. Silent ones do not count.
    Rebootstrap,
}

/// What a producer waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(rename = "KafkaAcks")]
pub(super) enum Acks {
    /// None: the record is sent.
    #[serde(rename = "0")]
    Zero,
    /// The leader.
    #[serde(rename = "1")]
    One,
    /// The whole ISR.
    #[serde(rename = "all")]
    All,
}

pub(super) const fn share(time: Duration, parts: u64) -> Duration {
    Duration::nanos(time.as_nanos() / parts)
}

/// An exponential backoff after this number of earlier failures.
pub(super) fn doubled(first: Duration, failures: u64, longest: Duration) -> Duration {
    first.times(1 << failures.min(16)).min(longest)
}

impl KafkaConfig {
    /// Whether the controller keeps eligible leader replicas.
    pub(super) fn has_elr(&self) -> bool {
        self.eligible_leader_replicas.unwrap_or(self.mode == Mode::Kraft)
    }

    /// `KafkaProducer.configureDeliveryTimeout`
    pub(super) fn delivery_timeout(&self) -> Duration {
        self.delivery_timeout.unwrap_or(self.request_timeout.max(USUAL_DELIVERY_TIMEOUT))
    }

    /// The time for which a broker tries to connect to another one.
    pub(super) fn setup_limit(&self, socket_timeout: Duration) -> Duration {
        socket_timeout.min(self.connection_setup_timeout)
    }

    /// Other settings turn the default off, as in `ProducerConfig`.
    pub(super) fn is_idempotent(&self) -> bool {
        self.idempotence.unwrap_or(self.acks == Acks::All && self.retries != Some(0))
    }

    /// The pause of a client after this number of failed attempts.
    pub(super) fn backoff_after(&self, failures: u64) -> Duration {
        doubled(self.retry_backoff, failures.saturating_sub(1), self.retry_backoff_max)
    }

    /// The time for which a new controller waits for all replicas before it creates the topic.
    pub(super) const fn session_timeout(&self) -> Duration {
        match self.mode {
            Mode::Kraft => self.broker_session_timeout,
            Mode::Zookeeper => self.zookeeper_session_timeout,
        }
    }

    /// The time for which the active controller holds a fetch of metadata: 500 ms, or less if the
    /// timeouts are shortened.
    pub(super) fn metadata_wait(&self) -> Duration {
        share(self.quorum_fetch_timeout, 4).min(Duration::millis(500))
    }

    /// The time for which a controller that shuts down waits for its successor: 5 s, or less.
    pub(super) fn resignation_timeout(&self) -> Duration {
        self.metadata_wait().times(10)
    }

    /// The pause after a failed request between a broker and a controller: 100 ms, or less.
    pub(super) fn controller_backoff(&self) -> Duration {
        let scaled = match self.mode {
            Mode::Kraft => share(self.quorum_fetch_timeout, 20),
            Mode::Zookeeper => share(self.zookeeper_session_timeout, 180),
        };
        scaled.min(Duration::millis(100))
    }

    pub(super) fn raft(&self) -> RaftConfig {
        let min = self.quorum_fetch_timeout;
        RaftConfig {
            election_timeout: Span { min, max: min + self.quorum_election_timeout },
            heartbeat_interval: self.metadata_wait(),
            check_quorum: true,
            // `KafkaRaftClient.handleVoteRequest` takes any higher epoch.
            ignores_candidates: false,
            ..RaftConfig::paper()
        }
    }

    /// Shortened times have the proportions of the defaults: a session of 18 s has 9 ticks.
    pub(super) fn sessions(&self) -> Sessions {
        self.zookeeper.sessions(self.zookeeper_session_timeout, 9)
    }

    pub(super) fn zookeeper(&self) -> ZabConfig {
        self.sessions().ensemble
    }

    pub(super) fn check(&self) -> Result<(), String> {
        self.check_ranges()?;
        self.zookeeper.check_ranges()?;
        self.zookeeper().check()?;
        if self.has_elr() && self.mode == Mode::Zookeeper {
            return Err("`eligible_leader_replicas` requires the `mode` `kraft`".to_owned());
        }
        if self.is_idempotent() && (self.acks != Acks::All || self.retries == Some(0)) {
            return Err("`enable.idempotence` requires `acks` `all` and `retries` above 0; \
                        remove it or set it to false"
                .to_owned());
        }
        // `KafkaConfig.validateValues` and `KafkaProducer.configureDeliveryTimeout`.
        let fetch_wait = ("replica.fetch.wait.max.ms", self.replica_fetch_wait_max);
        for ((name, time), (limit_name, limit)) in [
            (fetch_wait, ("replica.lag.time.max.ms", self.replica_lag_time_max)),
            (fetch_wait, ("replica.socket.timeout.ms", self.replica_socket_timeout)),
            (
                ("request.timeout.ms", self.request_timeout),
                ("delivery.timeout.ms", self.delivery_timeout()),
            ),
        ] {
            if time > limit {
                return Err(format!("`{name}` ({time}) must be at most `{limit_name}` ({limit})"));
            }
        }
        Ok(())
    }

    pub(super) fn subtitle(&self) -> Vec<String> {
        let acks = match self.acks {
            Acks::Zero => "acks=0",
            Acks::One => "acks=1",
            Acks::All => "acks=all",
        };
        let mut parts = vec![acks.to_owned(), format!("min ISR {}", self.min_insync_replicas)];
        parts.extend(self.unclean_leader_election.then(|| "unclean election".to_owned()));
        parts.extend(self.has_elr().then(|| "ELR".to_owned()));
        parts.extend((self.mode == Mode::Zookeeper).then(|| "ZooKeeper".to_owned()));
        parts.extend((self.partitions > 1).then(|| "bars and logs: p0".to_owned()));
        parts
    }
}

/// The options of brokers, topics and clients.
pub(super) const SPELLINGS: Spellings = Spellings::new(
    "Kafka",
    KafkaConfig::OPTIONS,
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
        "max.block.ms",
        "max.in.flight.requests.per.connection",
        "num.replica.fetchers",
        "replica.fetch.max.bytes",
        "transactional.id",
        "zookeeper.connection.timeout.ms",
    ],
);

type Assignments = Result<Vec<(&'static str, Value)>, &'static str>;

/// Kafka accepts 0 and several weeks. No run tells them from the ends of [`TIMES`].
fn within_times(setting: &'static str, text: &str) -> Assignments {
    let given = text
        .parse()
        .map(|millis: u32| json!(Duration::millis(millis.into()).clamp(*TIMES.start(), TIME_MAX)));
    Ok(vec![(setting, given.or_else(|_| Unit::Millis.convert(text))?)])
}

/// In librdkafka, 0 means no limit. The Java client refuses that value.
fn delivery_timeout(text: &str) -> Assignments {
    if text.parse() == Ok(0_u32) {
        return Ok(vec![("delivery_timeout", json!(TIME_MAX))]);
    }

    within_times("delivery_timeout", text)
}

fn retry_backoff(text: &str) -> Assignments {
    within_times("retry_backoff", text)
}

fn reconnect_backoff(text: &str) -> Assignments {
    within_times("reconnect_backoff", text)
}

fn metadata_max_age(text: &str) -> Assignments {
    within_times("metadata_max_age", text)
}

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
