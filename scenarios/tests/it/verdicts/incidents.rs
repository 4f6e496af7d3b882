//! Public incidents end as they did on the real systems, and the output names their causes.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

/// Writes `s.json`, in which the client `app` writes once a second.
fn incident(protocol: &str, config: &Value, nodes: &Value, steps: &Value) -> Folder {
    let scenario = json!({
        "format": 2, "name": "s", "family": "own", "title": "T", "lesson": "L",
        "systems": [{"name": "s", "protocol": protocol, "config": config}],
        "nodes": nodes, "steps": steps, "duration": "150s",
        "workload": [
            {"clients": "app", "from": "15s", "every": "1s", "keys": ["x"], "mix": {"write": 1}}
        ]
    });
    let folder = Folder::new("incident");
    folder.file("s.json", &scenario.to_string());
    folder
}

/// The longest part of the first outage.
fn longest_part(folder: &Folder, words: &str) -> Value {
    let (_, out, _) = folder.texts(&format!("{words} --no-files --format json"));
    let outcome: Value = out.parse().unwrap();
    let parts = outcome[0]["outages"][0]["parts"].as_array().unwrap();
    let length = |part: &Value| part["length_ms"].as_f64().unwrap();
    parts.iter().max_by(|one, other| length(one).total_cmp(&length(other))).unwrap().clone()
}

#[test]
fn a_new_zen_master_waits_for_a_connection_to_a_vanished_address() {
    let config = json!({"master_election": "zen", "minimum_master_nodes": 2});
    let nodes = json!([
        {"count": 3, "prefix": "es", "role": {"server": {}}},
        {"name": "app", "role": {"client": {"contact": "es2", "give_up": "90s"}}}
    ]);
    let steps = json!([
        {"at": "20s", "do": {"crash": {"node": "es1", "of": "process"}}},
        {"at": "20200ms", "do": {"partition": {"groups": [["es1"]]}}}
    ]);
    let folder = incident("elasticsearch", &config, &nodes, &steps);
    let shorter = "s.json --set config.transport.tcp.connect_timeout=15s";
    for (words, timeout, millis) in [("s.json", "30s", 25e3..30e3), (shorter, "15s", 10e3..15e3)] {
        let part = longest_part(&folder, words);
        assert_eq!(part["setting"], format!("transport.connect_timeout {timeout}"), "{part}");
        assert!(millis.contains(&part["length_ms"].as_f64().unwrap()), "{part}");
    }
}

#[test]
fn a_region_server_aborts_if_hdfs_stores_no_new_wal_file() {
    let nodes = json!([
        {"count": 3, "prefix": "rs", "role": {"region-server": {}}},
        {"name": "m", "role": {"master": {}}},
        {"name": "fs", "role": {"hdfs": {}}},
        {"name": "zk", "role": {"zookeeper": {}}},
        {"name": "app", "role": {"client": {}}}
    ]);
    let steps = json!([{"at": "30s", "do": {"full-disk": {"node": "fs"}}, "lasts": "80s"}]);
    let folder = incident("hbase", &json!({}), &nodes, &steps);
    let expect = r#"s.json --set expect={"reaches":["roll-failed","wal-split","edits-replayed"]}"#;
    assert_result(&folder, expect, 0, "");
    assert_eq!(longest_part(&folder, "s.json")["why"], "HDFS stores nothing while its disk fails");
}

#[test]
fn a_slow_disk_of_kafka_takes_effect_only_with_flushes() {
    let nodes = json!([
        {"count": 3, "prefix": "b", "role": {"broker": {}}},
        {"count": 3, "prefix": "q", "role": {"quorum": {}}},
        {"name": "app", "role": {"client": {}}}
    ]);
    let steps = json!([{"at": "30s", "do": {"slow-disk": {"node": "b3", "takes": "200ms"}}}]);
    let folder = incident("kafka", &json!({"message.timeout.ms": 60_000}), &nodes, &steps);
    assert_result(&folder, "s.json", 1, "waits for its log only with `flush.messages`");
    assert_result(&folder, "s.json --set config.flush.messages=1", 0, "");
}

#[test]
fn a_producer_with_a_timeout_of_0_outlasts_any_outage() {
    let scenario = json!({
        "protocol": "kafka", "duration": "200s",
        "workload": {"every": "10s", "keys": ["x"], "mix": {"write": 1}},
        "steps": [{"at": "15s", "do": {"isolate": "c1"}, "lasts": "150s"}]
    });
    let folder = Folder::new("incident");
    folder.file("s.json", &scenario.to_string());
    assert_result(&folder, "s.json", 0, "0 failed, 1 unknown");

    for name in ["message.timeout.ms", "delivery.timeout.ms"] {
        assert_result(&folder, &format!("s.json --set config.{name}=0"), 0, "0 failed, 0 unknown");
    }
}

#[test]
fn a_loading_redis_refuses_clients_and_replicas_with_loading() {
    let folder = Folder::new("loading");
    let part = longest_part(&folder, "sen-no-failover@loading");
    assert_eq!(part["why"], "a server refuses commands with LOADING while it loads its data");
    let (_, trace, _) = folder.texts("sen-no-failover@loading --no-files --export trace=-");
    assert!(trace.contains("\"Loading\"") && !trace.contains("NOMASTERLINK"));
}
