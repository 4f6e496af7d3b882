//! The options and commands of real servers as input, and what stories tell about their incidents.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::shipped;
use serde_json::{Value, json};
use sim_engine::{Duration, Unit};

use crate::support::folder::{Folder, assert_result};

fn scenario(protocol: &str, config: &Value, steps: &Value) -> Value {
    json!({
        "format": 2, "name": "s", "family": "redis", "title": "T", "lesson": "L",
        "systems": [{"name": "s", "protocol": protocol, "config": config}],
        "nodes": [{"count": 3, "prefix": "n", "role": {"server": {}}}],
        "duration": "20s",
        "steps": steps
    })
}

fn folder(scenario: &Value) -> Folder {
    let folder = Folder::new("verdicts-servers");
    folder.file("s.json", &scenario.to_string());
    folder
}

/// The settings of a file after it was read.
fn settings(protocol: &str, config: &Value) -> Value {
    let text = scenario(protocol, config, &json!([])).to_string();
    let scenario = shipped().parse("s.json", &text).unwrap();
    scenario.value()["systems"][0]["config"].clone()
}

#[test]
fn options_of_redis_have_the_units_of_its_files() {
    let real = json!({
        "down-after-milliseconds": 5000, "repl-timeout": 60, "repl-backlog-size": "1mb",
        "min-slaves-to-write": 1, "appendonly": "yes", "save": "900 1",
        "client-output-buffer-limit": "replica 2m 64kb 60", "cluster-require-full-coverage": "no"
    });
    let ours = json!({
        "sentinel": {"down_after": "5s"}, "repl_timeout": "60s", "repl_backlog_size": 1_048_576,
        "min_replicas_to_write": 1, "appendonly": true, "save": "0s", "save_rules": "900 1",
        "replica_output_buffer_limit": 2_000_000, "replica_output_buffer_soft_limit": 65_536,
        "replica_output_buffer_soft_time": "60s", "cluster": {"require_full_coverage": false}
    });
    assert_eq!(settings("redis-replication", &real), ours);
    assert_eq!(settings("redis-replication", &ours), ours);
}

#[test]
fn options_of_zookeeper_have_its_special_values() {
    let real = json!({
        "tickTime": 3000, "maxSessionTimeout": 60000, "minSessionTimeout": -1,
        "zookeeper.commitLogCount": 3, "zookeeper.snapshotSizeFactor": -1
    });
    let ours = json!({
        "tick_time": "3s", "max_session_timeout": "60s", "min_session_timeout": null,
        "commit_log_count": 3, "diff_from_disk": false
    });
    assert_eq!(settings("zab", &real), ours);
    assert_eq!(settings("zab", &json!({"commit_log_count": 3})), json!({"commit_log_count": 3}));
}

/// The settings of a file with this one value, or `None` if it is refused.
fn read(protocol: &str, name: &str, value: &Value) -> Option<Value> {
    let nested = |inner: Value, key: &str| json!({key: inner});
    let config = name.split('/').rev().fold(value.clone(), nested);
    let text = scenario(protocol, &config, &json!([])).to_string();
    let scenario = shipped().parse("s.json", &text).ok()?;
    Some(scenario.value()["systems"][0]["config"].clone())
}

/// Values of an option as the real system spells them, and as its setting does. The options with
/// forms of their own have their own tests.
fn spelled_twice(unit: Unit) -> Vec<[Value; 2]> {
    let numbers = [0, 1, 2, 5, 700];
    let times = |unit: &str| {
        let exact = |n| format!("{n}{unit}").parse::<Duration>().unwrap().exact();
        numbers.map(|n| [json!(n), json!(exact(n))]).to_vec()
    };
    match unit {
        Unit::Custom(_) => Vec::new(),
        Unit::YesNo => vec![[json!("yes"), json!(true)], [json!("false"), json!(false)]],
        Unit::Word => vec![[json!("ALWAYS"), json!("always")]],
        Unit::Seconds => times("s"),
        Unit::Millis => times("ms"),
        Unit::Micros => times("us"),
        _ => numbers.map(|n| [json!(n), json!(n)]).to_vec(),
    }
}

#[test]
fn both_spellings_of_each_setting_give_the_same_scenario() {
    for protocol in crate::support::selection::protocols() {
        for spelling in protocol.spellings.options {
            let setting = spelling.setting.replace('.', "/");
            for [real, ours] in spelled_twice(spelling.unit) {
                let by_option = read(protocol.name, spelling.option, &real);
                let place = format!("{}: {} {real}", protocol.name, spelling.option);
                assert!(by_option.is_some(), "{place}");
                let mut by_setting = read(protocol.name, &setting, &ours);
                if let (Some(config), Some((other, word))) = (&mut by_setting, spelling.implies) {
                    config[other] = json!(word);
                }
                assert_eq!(by_option, by_setting, "{place}");
            }
        }
    }
}

#[test]
fn the_heartbeat_of_etcd_is_its_tick() {
    let real = json!({"profile": "etcd", "heartbeat-interval": 250, "election-timeout": 5000});
    let folder = folder(&scenario("raft", &real, &json!([])));
    assert_result(&folder, "s.json", 0, "election timeout 5000–9750 ms");
}

#[test]
fn an_option_on_the_command_line_replaces_the_setting_of_the_file() {
    let folder = folder(&scenario("zab", &json!({"tick_time": "1s"}), &json!([])));
    assert_result(&folder, "s.json --set config.tickTime=500", 0, "tick 500 ms");
}

/// The settings of a file after `--set`.
fn changed(protocol: &str, config: &Value, set: &str) -> Value {
    let text = scenario(protocol, config, &json!([])).to_string();
    let scenario = shipped().parse("s.json", &text).unwrap().with_sets(&[set]).unwrap();
    scenario.value()["systems"][0]["config"].clone()
}

#[test]
fn an_option_for_several_settings_replaces_that_of_the_file() {
    let file = json!({"replica_output_buffer_limit": 1000});
    let set = "config.client-output-buffer-limit=replica 2m 0 0";
    assert_eq!(changed("redis-replication", &file, set)["replica_output_buffer_limit"], 2_000_000);
}

#[test]
fn an_option_with_dots_can_be_set() {
    let set = "config.zookeeper.testingonly.initialZxid=5";
    assert_eq!(changed("zab", &json!({}), set), json!({"initial_counter": 5}));
}

#[test]
fn the_election_timeout_of_etcd_is_whole_ticks() {
    let real = json!({"profile": "etcd", "heartbeat-interval": 150, "election-timeout": 1000});
    let folder = folder(&scenario("raft", &real, &json!([])));
    assert_result(&folder, "s.json", 0, "election timeout 900–1650 ms");
}

#[test]
fn only_the_profile_etcd_has_a_server() {
    let folder = folder(&scenario("raft", &json!({"etcd_server": true}), &json!([])));
    assert_result(&folder, "s.json", 2, "`etcd_server` needs");
}

#[test]
fn a_subtitle_omits_a_setting_that_a_node_does_not_have() {
    let mut scenario = scenario("redis-replication", &json!({}), &json!([]));
    scenario["nodes"][0]["role"]["server"] = json!({"repl-timeout": 30});
    assert_result(&folder(&scenario), "s.json", 0, "3 nodes · nodes with their own settings ·");
}

#[test]
fn a_node_can_return_to_the_default_priority() {
    let mut scenario = scenario("redis-replication", &json!({"replica-priority": 0}), &json!([]));
    scenario["nodes"][0]["role"]["server"] = json!({"replica_priority": 100});
    let read = shipped().parse("s.json", &scenario.to_string()).unwrap();
    let role = &read.value()["nodes"][0]["role"]["server"];
    assert_eq!(*role, json!({"config": {"replica_priority": 100}}));
}

#[test]
fn a_range_of_keys_begins_at_zero() {
    let steps = json!([{"at": "1s", "do": {"admin": {"node": "n1", "command": "SET k10..19"}}}]);
    let folder = folder(&scenario("redis-replication", &json!({}), &steps));
    assert_result(&folder, "s.json", 2, "keys that count from 0");
}

#[test]
fn wrong_options_are_refused_with_their_name() {
    for (config, part) in [
        (json!({"maxmemory": "4gb"}), "`maxmemory` is an option of Redis that is not modeled"),
        (json!({"slave-read-only": "no"}), "is an option of Redis that is not modeled"),
        (json!({"repl-backlog-size": "1 meg"}), "expected a size such as"),
        (json!({"repl-timeout": 5, "repl_timeout": "6s"}), "this sets `repl_timeout` again"),
    ] {
        let folder = folder(&scenario("redis-replication", &config, &json!([])));
        assert_result(&folder, "s.json", 2, part);
    }
}

#[test]
fn an_unsupported_command_is_answered_with_the_supported_ones() {
    for (protocol, command, supported) in [
        ("redis-replication", "LPUSH x 1", "CONFIG SET"),
        ("redis-replication", "CONFIG SET maxmemory 1gb", "appendfsync"),
        ("redis-cluster", "CLUSTER LINKS", "FORGET"),
        ("raft", "defrag", "transfer to NODE"),
        ("zab", "setAcl /a", "create"),
    ] {
        let steps = json!([{"at": "1s", "do": {"admin": {"node": "n1", "command": command}}}]);
        let folder = folder(&scenario(protocol, &json!({}), &steps));
        assert_result(&folder, "s.json", 2, supported);
    }
}

/// The story of a regression file on one line, as a user gets it who expects nothing.
fn story(file: &str) -> String {
    let mut scenario: Value = file.parse().unwrap();
    scenario.as_object_mut().unwrap().remove("expect");
    let (_, story, _) = folder(&scenario).texts("s.json --no-files");
    story.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_story_tells_all_nodes_that_crash_together() {
    let story = story(include_str!("../../testdata/regressions/sentinels-return-late.json"));
    assert!(story.contains("The processes of s1, s2 and s3 crash;"), "{story}");
    assert!(story.contains("The process of r1, the master, crashes;"), "{story}");
}

#[test]
fn a_story_tells_why_a_new_master_is_replaced() {
    let story = story(include_str!("../../testdata/regressions/sentinel-short-down-after.json"));
    assert!(story.contains("considers r3 down before its first ping"), "{story}");
}

#[test]
fn a_story_tells_why_a_wiped_member_of_etcd_stops() {
    let file = include_str!("../../testdata/regressions/raft-etcd-wiped-member.json");
    assert!(story(file).contains("is a member, and its disk had committed entries"));
    assert_result(&folder(&file.parse().unwrap()), "s.json", 0, "It has lost entries and halts");
}
