//! The names of the settings in Elasticsearch, and their values in random runs.

use serde_json::{Value, json};
use sim_engine::{Setting, Spelling, Spellings, Unit};

const fn time(option: &'static str, setting: &'static str) -> Spelling {
    Spelling::new(option, setting, Unit::Millis)
}

const fn number(option: &'static str, setting: &'static str) -> Spelling {
    Spelling::new(option, setting, Unit::Number)
}

const fn word(option: &'static str, setting: &'static str) -> Spelling {
    Spelling::new(option, setting, Unit::Word)
}

const fn switch(option: &'static str, setting: &'static str) -> Spelling {
    Spelling::new(option, setting, Unit::YesNo)
}

const OPTIONS: &[Spelling] = &[
    time("cluster.fault_detection.leader_check.interval", "leader_check_interval"),
    time("cluster.fault_detection.leader_check.timeout", "leader_check_timeout"),
    number("cluster.fault_detection.leader_check.retry_count", "leader_check_retry_count"),
    time("cluster.fault_detection.follower_check.interval", "follower_check_interval"),
    time("cluster.fault_detection.follower_check.timeout", "follower_check_timeout"),
    number("cluster.fault_detection.follower_check.retry_count", "follower_check_retry_count"),
    time("discovery.find_peers_interval", "find_peers_interval"),
    time("discovery.probe.connect_timeout", "connect_timeout"),
    time("cluster.election.initial_timeout", "election_initial_timeout"),
    time("cluster.election.back_off_time", "election_back_off_time"),
    time("cluster.election.max_timeout", "election_max_timeout"),
    time("cluster.election.duration", "election_duration"),
    time("cluster.publish.timeout", "publish_timeout"),
    time("cluster.follower_lag.timeout", "follower_lag_timeout"),
    time("discovery.zen.commit_timeout", "publish_timeout"),
    switch("cluster.auto_shrink_voting_configuration", "auto_shrink_voting_configuration"),
    word("cluster.no_master_block", "no_master_block"),
    word("discovery.zen.no_master_block", "no_master_block"),
    Spelling::new(
        "discovery.zen.minimum_master_nodes",
        "minimum_master_nodes",
        Unit::Custom(minimum_master_nodes),
    ),
    time("discovery.zen.ping_timeout", "zen_ping_timeout"),
    time("discovery.zen.fd.ping_interval", "fd_ping_interval"),
    time("discovery.zen.fd.ping_timeout", "fd_ping_timeout"),
    number("discovery.zen.fd.ping_retries", "fd_ping_retries"),
    number("index.number_of_shards", "number_of_shards"),
    number("index.number_of_replicas", "number_of_replicas"),
    word("index.write.wait_for_active_shards", "wait_for_active_shards"),
    word("index.translog.durability", "translog_durability"),
    time("index.translog.sync_interval", "translog_sync_interval"),
    word("index.refresh_interval", "refresh_interval"),
    time("index.search.idle.after", "search_idle_after"),
    time("index.unassigned.node_left.delayed_timeout", "delayed_timeout"),
    number("index.allocation.max_retries", "allocation_max_retries"),
    number("index.max_result_window", "max_result_window"),
    switch("search.default_allow_partial_results", "allow_partial_search_results"),
];

const LEFT_OUT: &[&str] = &[
    "cluster.initial_master_nodes",
    "cluster.routing.allocation.enable",
    "cluster.routing.rebalance.enable",
    "cluster.routing.use_adaptive_replica_selection",
    "discovery.seed_hosts",
    "index.soft_deletes.retention_lease.period",
    "index.translog.flush_threshold_size",
];

pub(super) const SPELLINGS: Spellings = Spellings::new("Elasticsearch", OPTIONS, LEFT_OUT);

/// The default is written as -1.
fn minimum_master_nodes(text: &str) -> Result<Vec<(&'static str, Value)>, &'static str> {
    let value = match text {
        "-1" => Value::Null,
        _ => json!(text.parse::<u16>().or(Err("a whole number or -1"))?),
    };
    Ok(vec![("minimum_master_nodes", value)])
}

pub(super) const SETTINGS: &[Setting] = &[
    Setting::one_of("master_election", &["coordination", "zen"]),
    Setting::one_of("leader_check_interval", &["30ms", "400ms"]),
    Setting::one_of("leader_check_timeout", &["60ms", "1s"]),
    Setting::one_of("leader_check_retry_count", &["1", "3"]),
    Setting::one_of("follower_check_interval", &["30ms", "400ms"]),
    Setting::one_of("follower_check_timeout", &["60ms", "1s"]),
    Setting::one_of("follower_check_retry_count", &["1", "3"]),
    Setting::one_of("find_peers_interval", &["50ms", "1s"]),
    Setting::one_of("connect_timeout", &["150ms", "3s"]),
    Setting::one_of("election_initial_timeout", &["10ms", "300ms"]),
    Setting::one_of("election_back_off_time", &["20ms", "200ms"]),
    Setting::one_of("election_max_timeout", &["500ms", "2s"]),
    Setting::one_of("election_duration", &["100ms", "1s"]),
    Setting::one_of("publish_timeout", &["200ms", "3s"]),
    Setting::one_of("follower_lag_timeout", &["200ms", "3s"]),
    Setting::one_of("auto_shrink_voting_configuration", &["true", "false"]),
    Setting::one_of("no_master_block", &["write", "all", "metadata_write"]),
    Setting::one_of("minimum_master_nodes", &["2", "3", "4"]),
    Setting::one_of("zen_ping_timeout", &["120ms", "600ms"]),
    Setting::one_of("fd_ping_interval", &["30ms", "400ms"]),
    Setting::one_of("fd_ping_timeout", &["60ms", "1s"]),
    Setting::one_of("fd_ping_retries", &["1", "3"]),
    Setting::one_of("number_of_shards", &["1", "3", "5"]),
    Setting::one_of("number_of_replicas", &["0", "1", "2", "3"]),
    Setting::one_of("wait_for_active_shards", &["1", "2", "all"]),
    Setting::one_of("write_timeout", &["100ms", "2s"]),
    Setting::one_of("translog_durability", &["request", "async"]),
    Setting::one_of("translog_sync_interval", &["100ms", "1s"]),
    Setting::one_of("refresh_interval", &["-1", "50ms", "2s"]),
    Setting::one_of("search_idle_after", &["0s", "200ms"]),
    Setting::one_of("delayed_timeout", &["0s", "100ms", "1min"]),
    Setting::one_of("allocation_max_retries", &["2", "20"]),
    Setting::one_of("max_result_window", &["3", "100"]),
    Setting::one_of("allow_partial_search_results", &["true", "false"]),
    Setting::one_of("search_type", &["query-then-fetch", "query-and-fetch"]),
    Setting::one_of("client_retry", &["50ms", "400ms"]),
    Setting::one_of("client_give_up", &["500ms", "5s"]),
];
