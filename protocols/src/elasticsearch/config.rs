//! The settings.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use sim_engine::Duration;

use crate::kit::{ClientTimes, check_count, check_interval};

const SHARDS_MAX: u16 = 64;
const REPLICAS_MAX: u16 = 16;
const RETRIES_MAX: u16 = 100;
/// The default of `discovery.zen.join_timeout`, in ping timeouts. The winner waits half as long.
pub(super) const JOIN_TIMEOUTS: u64 = 20;

/// The settings of a cluster with one index.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct ElasticsearchConfig {
    /// How the master is elected. Default: `coordination`.
    pub(super) master_election: Discovery,
    /// Time between two checks of the master by a node.
    pub(super) leader_check_interval: Duration,
    /// Time until a check of the master has failed.
    pub(super) leader_check_timeout: Duration,
    /// The number of consecutive failed checks after which a node looks for another master.
    pub(super) leader_check_retry_count: u16,
    /// Time between two checks of a node by the master.
    pub(super) follower_check_interval: Duration,
    /// Time until a check of a node has failed.
    pub(super) follower_check_timeout: Duration,
    /// The number of consecutive failed checks after which the master removes a node.
    pub(super) follower_check_retry_count: u16,
    /// Time between two rounds in which a node without a master contacts the others.
    pub(super) find_peers_interval: Duration,
    /// Time until an attempt to connect to a node has failed.
    pub(super) connect_timeout: Duration,
    /// The longest random wait before the first election.
    pub(super) election_initial_timeout: Duration,
    /// The increase of that limit with each failed election.
    pub(super) election_back_off_time: Duration,
    /// The greatest value of that limit.
    pub(super) election_max_timeout: Duration,
    /// Time for an election, before the wait for the next one begins.
    pub(super) election_duration: Duration,
    /// Time for the publication of a cluster state. Without a commit the master then resigns.
    pub(super) publish_timeout: Duration,
    /// Further time after which a node that has not applied the state is removed. Not with Zen.
    pub(super) follower_lag_timeout: Duration,
    /// Whether nodes that have left are removed from the voting configuration, down to three.
    pub(super) auto_shrink_voting_configuration: bool,
    /// What a node without a master blocks. Default: `write`.
    pub(super) no_master_block: NoMasterBlock,
    /// With `zen`, the number of master-eligible nodes that an election and a commit need. If
    /// absent, one is enough.
    pub(super) minimum_master_nodes: Option<u16>,
    /// With `zen`, the time for which a node pings before it elects a master.
    pub(super) zen_ping_timeout: Duration,
    /// With `zen`, the time between two checks of the master or of a node.
    pub(super) fd_ping_interval: Duration,
    /// With `zen`, the time until a check has failed.
    pub(super) fd_ping_timeout: Duration,
    /// With `zen`, the number of consecutive failed checks after which a node has failed.
    pub(super) fd_ping_retries: u16,
    /// The number of shards of the index.
    pub(super) number_of_shards: u16,
    /// The number of copies of each shard besides the primary.
    pub(super) number_of_replicas: u16,
    /// The number of started copies that a write needs before it begins, or `all`. Default: 1.
    pub(super) wait_for_active_shards: ActiveShards,
    /// Time for which a write waits for a master, a primary and enough started copies.
    pub(super) write_timeout: Duration,
    /// When a copy syncs its translog. Default: `request`.
    pub(super) translog_durability: Durability,
    /// Time between two syncs of the translog and of the checkpoints in the background.
    pub(super) translog_sync_interval: Duration,
    /// Time between two refreshes, or -1 for none. If absent, it is 1 s and idle shards skip it.
    pub(super) refresh_interval: Option<RefreshInterval>,
    /// Time without a search after which a shard is idle.
    pub(super) search_idle_after: Duration,
    /// Time until the replicas of a node that has left are replaced.
    pub(super) delayed_timeout: Duration,
    /// The number of failed recoveries of a shard on a node after which it is not assigned there.
    pub(super) allocation_max_retries: u16,
    /// The greatest sum of `from` and `size` of a search.
    pub(super) max_result_window: u32,
    /// Whether a search succeeds although some shards have failed.
    pub(super) allow_partial_search_results: bool,
    /// The phases of a search. Default: `query-then-fetch`.
    pub(super) search_type: SearchType,
    /// Time until a client repeats its request at another node.
    pub(super) client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    pub(super) client_give_up: Duration,
}

/// How the master is elected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "ElasticsearchDiscovery")]
pub(super) enum Discovery {
    /// With terms and voting configurations, as from version 7.0.
    Coordination,
    /// With pings and `minimum_master_nodes`, as in versions 5 and 6.
    Zen,
}

/// What a node without a master blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) enum NoMasterBlock {
    /// Writes.
    Write,
    /// Writes, reads and searches.
    All,
    /// Only changes of the cluster state, which need a master anyway.
    #[serde(rename = "metadata_write", alias = "metadata-write")]
    MetadataWrite,
}

/// When a copy syncs its translog.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "TranslogDurability")]
pub(super) enum Durability {
    /// Before it confirms a write.
    Request,
    /// At an interval.
    Async,
}

/// The phases of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) enum SearchType {
    /// The shards return sort values, and then the documents of the merged page.
    QueryThenFetch,
    /// Each shard returns the documents of its own page, as early versions allowed.
    QueryAndFetch,
}

/// A number of copies; `None` stands for all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ActiveShards(Option<u16>);

/// The time between two refreshes; `None` turns them off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RefreshInterval(Option<Duration>);

/// Reads a value that can be a number or a text.
fn text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    let value = Value::deserialize(deserializer)?;
    Ok(value.as_str().map_or_else(|| value.to_string(), str::to_owned))
}

impl<'de> Deserialize<'de> for ActiveShards {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = text(deserializer)?;
        if text == "all" {
            return Ok(Self(None));
        }
        let error = |_| Error::custom(format!("expected a number or `all`; found `{text}`"));
        text.parse().map(|count| Self(Some(count))).map_err(error)
    }
}

impl<'de> Deserialize<'de> for RefreshInterval {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = text(deserializer)?;
        if text == "-1" {
            return Ok(Self(None));
        }
        let error = |_| Error::custom(format!("expected a duration or -1; found `{text}`"));
        text.parse().map(|interval| Self(Some(interval))).map_err(error)
    }
}

impl JsonSchema for ActiveShards {
    fn schema_name() -> Cow<'static, str> {
        "ActiveShards".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "anyOf": [{ "type": "integer" }, { "type": "string" }] })
    }
}

impl JsonSchema for RefreshInterval {
    fn schema_name() -> Cow<'static, str> {
        "RefreshInterval".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        ActiveShards::json_schema(generator)
    }
}

impl Default for ElasticsearchConfig {
    fn default() -> Self {
        Self {
            master_election: Discovery::Coordination,
            leader_check_interval: Duration::secs(1),
            leader_check_timeout: Duration::secs(10),
            leader_check_retry_count: 3,
            follower_check_interval: Duration::secs(1),
            follower_check_timeout: Duration::secs(10),
            follower_check_retry_count: 3,
            find_peers_interval: Duration::secs(1),
            connect_timeout: Duration::secs(3),
            election_initial_timeout: Duration::millis(100),
            election_back_off_time: Duration::millis(100),
            election_max_timeout: Duration::secs(10),
            election_duration: Duration::millis(500),
            publish_timeout: Duration::secs(30),
            follower_lag_timeout: Duration::secs(90),
            auto_shrink_voting_configuration: true,
            no_master_block: NoMasterBlock::Write,
            minimum_master_nodes: None,
            zen_ping_timeout: Duration::secs(3),
            fd_ping_interval: Duration::secs(1),
            fd_ping_timeout: Duration::secs(30),
            fd_ping_retries: 3,
            number_of_shards: 1,
            number_of_replicas: 1,
            wait_for_active_shards: ActiveShards(Some(1)),
            write_timeout: Duration::secs(60),
            translog_durability: Durability::Request,
            translog_sync_interval: Duration::secs(5),
            refresh_interval: None,
            search_idle_after: Duration::secs(30),
            delayed_timeout: Duration::secs(60),
            allocation_max_retries: 5,
            max_result_window: 10_000,
            allow_partial_search_results: true,
            search_type: SearchType::QueryThenFetch,
            client_retry: Duration::secs(1),
            client_give_up: Duration::secs(10),
        }
    }
}

/// The rhythm of fault detection in one direction.
#[derive(Clone, Copy, Debug)]
pub(super) struct CheckTimes {
    pub(super) interval: Duration,
    pub(super) timeout: Duration,
    pub(super) retries: u16,
    /// A late check is repeated at once, and a rejected one not at all.
    pub(super) is_strict: bool,
}

impl ElasticsearchConfig {
    pub(super) const fn client_times(&self) -> ClientTimes {
        ClientTimes { client_retry: self.client_retry, client_give_up: self.client_give_up }
    }

    pub(super) fn is_zen(&self) -> bool {
        self.master_election == Discovery::Zen
    }

    pub(super) fn is_async(&self) -> bool {
        self.translog_durability == Durability::Async
    }

    /// Returns the checks that the master sends, or those that it receives.
    pub(super) fn check_times(&self, is_master: bool) -> CheckTimes {
        let is_strict = self.is_zen();
        let times =
            |interval, timeout, retries| CheckTimes { interval, timeout, retries, is_strict };
        if self.is_zen() {
            times(self.fd_ping_interval, self.fd_ping_timeout, self.fd_ping_retries)
        } else if is_master {
            let retries = self.follower_check_retry_count;
            times(self.follower_check_interval, self.follower_check_timeout, retries)
        } else {
            let retries = self.leader_check_retry_count;
            times(self.leader_check_interval, self.leader_check_timeout, retries)
        }
    }

    pub(super) fn zen_minimum(&self) -> usize {
        usize::from(self.minimum_master_nodes.unwrap_or(1))
    }

    /// The number of copies of a shard, with its primary.
    pub(super) fn copies(&self) -> usize {
        usize::from(self.number_of_replicas) + 1
    }

    /// The number of started copies that a write needs.
    pub(super) fn active_copies(&self) -> usize {
        self.wait_for_active_shards.0.map_or(self.copies(), usize::from)
    }

    /// The time between two refreshes; `None` if there are none.
    pub(super) fn refresh_period(&self) -> Option<Duration> {
        self.refresh_interval.map_or(Some(Duration::secs(1)), |interval| interval.0)
    }

    pub(super) fn check(&self) -> Result<(), String> {
        let intervals = [
            ("leader_check_interval", self.leader_check_interval),
            ("leader_check_timeout", self.leader_check_timeout),
            ("follower_check_interval", self.follower_check_interval),
            ("follower_check_timeout", self.follower_check_timeout),
            ("find_peers_interval", self.find_peers_interval),
            ("connect_timeout", self.connect_timeout),
            ("election_initial_timeout", self.election_initial_timeout),
            ("election_max_timeout", self.election_max_timeout),
            ("election_duration", self.election_duration),
            ("publish_timeout", self.publish_timeout),
            ("follower_lag_timeout", self.follower_lag_timeout),
            ("zen_ping_timeout", self.zen_ping_timeout),
            ("fd_ping_interval", self.fd_ping_interval),
            ("fd_ping_timeout", self.fd_ping_timeout),
            ("translog_sync_interval", self.translog_sync_interval),
        ];
        intervals.into_iter().try_for_each(|(name, interval)| check_interval(name, interval))?;
        check_interval("refresh_interval", self.refresh_period())?;
        check_count("leader_check_retry_count", self.leader_check_retry_count, RETRIES_MAX)?;
        check_count("follower_check_retry_count", self.follower_check_retry_count, RETRIES_MAX)?;
        check_count("fd_ping_retries", self.fd_ping_retries, RETRIES_MAX)?;
        check_count("allocation_max_retries", self.allocation_max_retries, RETRIES_MAX)?;
        check_count("number_of_shards", self.number_of_shards, SHARDS_MAX)?;
        if self.max_result_window == 0 {
            return Err("`max_result_window` must be at least 1".to_owned());
        }
        if self.number_of_replicas > REPLICAS_MAX {
            let found = self.number_of_replicas;
            return Err(format!(
                "`number_of_replicas` must be at most {REPLICAS_MAX}; found {found}"
            ));
        }
        if self.active_copies() > self.copies() {
            return Err(format!(
                "`wait_for_active_shards` must be at most {}, the number of copies; found {}",
                self.copies(),
                self.active_copies()
            ));
        }
        if self.minimum_master_nodes.is_some() && !self.is_zen() {
            return Err(
                "`minimum_master_nodes` needs `master_election` `zen`; `coordination` computes \
                        its quorum"
                    .to_owned(),
            );
        }
        self.client_times().check()
    }
}
