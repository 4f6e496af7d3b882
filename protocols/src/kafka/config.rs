//! The settings, with the defaults of Kafka 3.9.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, Span};

use crate::kit::check_count;
use crate::raft::RaftConfig;
use crate::zab::ZabConfig;

const PARTITIONS_MAX: u16 = 16;
/// The state of a partition must fit into one number of Raft or ZooKeeper.
pub(super) const REPLICAS_MAX: u16 = 9;
/// Timers run at fractions of the configured times.
const TIME_MIN: Duration = Duration::millis(1);
const TIME_MAX: Duration = Duration::secs(86_400);
const USUAL_DELIVERY_TIMEOUT: Duration = Duration::secs(120);
const ZOOKEEPER_SESSION_MIN: Duration = Duration::millis(18);

/// The settings of the brokers, of their only topic, and of the clients.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub struct KafkaConfig {
    /// What the nodes with the role `quorum` are. Default: `kraft`.
    pub(super) mode: Mode,
    /// The number of partitions. The hash of a key selects one; figures show the first.
    pub(super) partitions: u16,
    /// The number of replicas of each partition. Default: 3, or all brokers if there are fewer.
    pub(super) replication_factor: Option<u16>,
    /// With a smaller ISR, `acks=all` is refused and the high watermark stands still. A value above
    /// the replication factor counts as that.
    pub(super) min_insync_replicas: u16,
    /// Whether a replica outside the ISR leads if no other one can.
    pub(super) unclean_leader_election: bool,
    /// Whether replicas that leave an ISR below its minimum stay electable. Requires `kraft`.
    pub(super) eligible_leader_replicas: bool,
    /// The replicas that have a record when its producer reports success. Default: `all`.
    pub(super) acks: Acks,
    /// Whether the leader recognizes repeated records. Default: true, unless `acks` or `retries`
    /// exclude it.
    pub(super) idempotence: Option<bool>,
    /// How often a producer repeats a record. Default: until `delivery_timeout`.
    pub(super) retries: Option<u64>,
    /// Time until a client closes a connection on which it has no response.
    pub(super) request_timeout: Duration,
    /// Time until a client gives up. Default: 120 s, or `request_timeout` if that is longer.
    delivery_timeout: Option<Duration>,
    /// The pause of a client after an error. It doubles with each further one.
    pub(super) retry_backoff: Duration,
    /// The longest such pause.
    pub(super) retry_backoff_max: Duration,
    /// The pause of a client before it connects to a broker again. It doubles with each failure.
    pub(super) reconnect_backoff: Duration,
    /// The longest such pause.
    pub(super) reconnect_backoff_max: Duration,
    /// Time until a client or a broker gives up connecting. That of a client doubles with each
    /// failure.
    pub(super) connection_setup_timeout: Duration,
    /// The longest such time.
    pub(super) connection_setup_timeout_max: Duration,
    /// Time after which a client asks for the leaders although there was no error.
    pub(super) metadata_max_age: Duration,
    /// What a client does if it reaches none of the brokers in its last metadata. Default: `none`.
    pub(super) metadata_recovery_strategy: RecoveryStrategy,
    /// Time for which a follower may lag before its leader removes it from the ISR. The leader
    /// checks twice in this time.
    pub(super) replica_lag_time_max: Duration,
    /// Time for which a leader holds a fetch while it has no new record.
    pub(super) replica_fetch_wait_max: Duration,
    /// The pause of a follower after an error.
    pub(super) replica_fetch_backoff: Duration,
    /// Time until a follower gives up connecting to its leader. It does not limit a fetch.
    pub(super) replica_socket_timeout: Duration,
    /// Time until a broker closes a connection to another broker without a response, such as that
    /// of a fetch. It stands for `request.timeout.ms` in the file of the brokers.
    pub(super) broker_request_timeout: Duration,
    /// Time until a broker closes a connection to the controller without a response.
    pub(super) controller_socket_timeout: Duration,
    /// Whether a broker that gets `shutdown` waits until the controller has moved its partitions.
    pub(super) controlled_shutdown: bool,
    /// With `zookeeper`, the pause between its three requests for that.
    pub(super) controlled_shutdown_backoff: Duration,
    /// Whether the controller makes the first replica of a partition its leader again.
    pub(super) auto_leader_rebalance: bool,
    /// Time between two checks for that.
    pub(super) leader_imbalance_check_interval: Duration,
    /// Time between two checkpoints of the high watermarks.
    pub(super) checkpoint_interval: Duration,
    /// Time between two write-backs of the page cache by the kernel. A power failure loses the
    /// records since the last one.
    pub(super) write_back_interval: Duration,
    /// The number of records after which a replica syncs its log before it goes on. Default: never.
    pub(super) flush_interval_messages: Option<u64>,
    /// With `kraft`, the time after its start at which a broker exits unless it has registered.
    pub(super) registration_timeout: Duration,
    /// With `kraft`, the time between two heartbeats of a broker.
    pub(super) broker_heartbeat_interval: Duration,
    /// With `kraft`, the time without a heartbeat until the controller fences a broker.
    pub(super) broker_session_timeout: Duration,
    /// With `kraft`, the time without the active controller until a broker or another controller
    /// looks for a new one.
    pub(super) quorum_fetch_timeout: Duration,
    /// With `kraft`, the longest random addition to that time before an election.
    pub(super) quorum_election_timeout: Duration,
    /// With `zookeeper`, the time without contact until the session of a broker expires. A tick of
    /// ZooKeeper is a ninth of it.
    pub(super) zookeeper_session_timeout: Duration,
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

impl Default for KafkaConfig {
    fn default() -> Self {
        Self {
            mode: Mode::Kraft,
            partitions: 1,
            replication_factor: None,
            min_insync_replicas: 1,
            unclean_leader_election: false,
            eligible_leader_replicas: false,
            acks: Acks::All,
            idempotence: None,
            retries: None,
            request_timeout: Duration::secs(30),
            delivery_timeout: None,
            retry_backoff: Duration::millis(100),
            retry_backoff_max: Duration::secs(1),
            reconnect_backoff: Duration::millis(50),
            reconnect_backoff_max: Duration::secs(1),
            connection_setup_timeout: Duration::secs(10),
            connection_setup_timeout_max: Duration::secs(30),
            controlled_shutdown_backoff: Duration::secs(5),
            metadata_max_age: Duration::secs(300),
            metadata_recovery_strategy: RecoveryStrategy::None,
            replica_lag_time_max: Duration::secs(30),
            replica_fetch_wait_max: Duration::millis(500),
            replica_fetch_backoff: Duration::secs(1),
            replica_socket_timeout: Duration::secs(30),
            broker_request_timeout: Duration::secs(30),
            controller_socket_timeout: Duration::secs(30),
            controlled_shutdown: true,
            auto_leader_rebalance: true,
            leader_imbalance_check_interval: Duration::secs(300),
            registration_timeout: Duration::secs(60),
            checkpoint_interval: Duration::secs(5),
            write_back_interval: Duration::secs(30),
            flush_interval_messages: None,
            broker_heartbeat_interval: Duration::secs(2),
            broker_session_timeout: Duration::secs(9),
            quorum_fetch_timeout: Duration::secs(2),
            quorum_election_timeout: Duration::secs(1),
            zookeeper_session_timeout: Duration::secs(18),
        }
    }
}

pub(super) const fn share(time: Duration, parts: u64) -> Duration {
    Duration::nanos(time.as_nanos() / parts)
}

/// An exponential backoff after this number of earlier failures.
pub(super) fn doubled(first: Duration, failures: u64, longest: Duration) -> Duration {
    first.times(1 << failures.min(16)).min(longest)
}

impl KafkaConfig {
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
            ..RaftConfig::paper()
        }
    }

    /// The times have the proportions of the defaults.
    pub(super) fn zookeeper(&self) -> ZabConfig {
        let session_timeout = self.zookeeper_session_timeout;
        ZabConfig {
            tick_time: share(session_timeout, 9),
            session_timeout,
            client_backoff: share(session_timeout, 18),
            ..ZabConfig::default()
        }
    }

    pub(super) fn check(&self) -> Result<(), String> {
        check_count("num.partitions", self.partitions, PARTITIONS_MAX)?;
        check_count(
            "default.replication.factor",
            self.replication_factor.unwrap_or(1),
            REPLICAS_MAX,
        )?;
        if self.min_insync_replicas == 0 {
            return Err("`min.insync.replicas` must be at least 1".to_owned());
        }
        if self.flush_interval_messages == Some(0) {
            return Err("`log.flush.interval.messages` must be at least 1".to_owned());
        }
        if self.eligible_leader_replicas && self.mode == Mode::Zookeeper {
            return Err("`eligible_leader_replicas` requires the `mode` `kraft`".to_owned());
        }
        if self.is_idempotent() && (self.acks != Acks::All || self.retries == Some(0)) {
            return Err("`enable.idempotence` requires `acks` `all` and `retries` above 0; \
                        remove it or set it to false"
                .to_owned());
        }
        self.check_times()
    }

    fn check_times(&self) -> Result<(), String> {
        let rebalance_interval = self.leader_imbalance_check_interval;
        for (name, time, min) in [
            ("request.timeout.ms", self.request_timeout, TIME_MIN),
            ("delivery.timeout.ms", self.delivery_timeout(), TIME_MIN),
            ("retry.backoff.ms", self.retry_backoff, TIME_MIN),
            ("replica.lag.time.max.ms", self.replica_lag_time_max, TIME_MIN),
            ("replica.fetch.wait.max.ms", self.replica_fetch_wait_max, TIME_MIN),
            ("replica.fetch.backoff.ms", self.replica_fetch_backoff, TIME_MIN),
            ("replica.socket.timeout.ms", self.replica_socket_timeout, TIME_MIN),
            ("broker_request_timeout", self.broker_request_timeout, TIME_MIN),
            ("controller.socket.timeout.ms", self.controller_socket_timeout, TIME_MIN),
            ("initial.broker.registration.timeout.ms", self.registration_timeout, TIME_MIN),
            ("leader.imbalance.check.interval.seconds", rebalance_interval, TIME_MIN),
            ("retry.backoff.max.ms", self.retry_backoff_max, TIME_MIN),
            ("reconnect.backoff.ms", self.reconnect_backoff, TIME_MIN),
            ("reconnect.backoff.max.ms", self.reconnect_backoff_max, TIME_MIN),
            ("socket.connection.setup.timeout.ms", self.connection_setup_timeout, TIME_MIN),
            ("socket.connection.setup.timeout.max.ms", self.connection_setup_timeout_max, TIME_MIN),
            ("controlled.shutdown.retry.backoff.ms", self.controlled_shutdown_backoff, TIME_MIN),
            ("metadata.max.age.ms", self.metadata_max_age, TIME_MIN),
            ("write_back_interval", self.write_back_interval, TIME_MIN),
            ("replica.high.watermark.checkpoint.interval.ms", self.checkpoint_interval, TIME_MIN),
            ("broker.heartbeat.interval.ms", self.broker_heartbeat_interval, TIME_MIN),
            ("broker.session.timeout.ms", self.broker_session_timeout, TIME_MIN),
            ("controller.quorum.fetch.timeout.ms", self.quorum_fetch_timeout, TIME_MIN),
            ("controller.quorum.election.timeout.ms", self.quorum_election_timeout, TIME_MIN),
            ("zookeeper.session.timeout.ms", self.zookeeper_session_timeout, ZOOKEEPER_SESSION_MIN),
        ] {
            if !(min..=TIME_MAX).contains(&time) {
                return Err(format!("`{name}` must be between {} and one day", min.exact()));
            }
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
        parts.extend(self.eligible_leader_replicas.then(|| "ELR".to_owned()));
        parts.extend((self.mode == Mode::Zookeeper).then(|| "ZooKeeper".to_owned()));
        parts.extend((self.partitions > 1).then(|| "bars and logs: p0".to_owned()));
        parts
    }
}
