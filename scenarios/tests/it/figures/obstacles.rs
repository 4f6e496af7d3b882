//! The story of an incident ends with the rule that blocked recovery, and its real setting.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::support::folder::Folder;

/// The lines under `blocked`, as one line.
fn blocked(name: &str, system: &Value, nodes: &Value, steps: &Value) -> String {
    let scenario = json!({
        "format": 2, "name": name, "family": "own", "title": "Own", "lesson": "Mine.",
        "systems": [system], "nodes": nodes, "steps": steps, "duration": "60s",
        "workload": [{"clients": "client", "every": "1s", "keys": ["x"], "mix": {"write": 1}}],
    });
    let folder = Folder::new(&format!("obstacles-{name}"));
    let (_, out, err) = folder.file("own.json", &scenario.to_string()).texts("own.json --no-files");
    assert!(out.contains("  run "), "{err}");
    let block = out.split_once("  blocked ").map_or("", |(_, rest)| rest);
    block.split("\n\n").next().unwrap().split_whitespace().collect::<Vec<_>>().join(" ")
}

fn crashes(nodes: &[&str]) -> Value {
    nodes.iter().map(|node| json!({"at": "10s", "do": {"crash": {"node": node}}})).collect()
}

fn redis_nodes(sentinels: usize) -> Value {
    let client =
        if sentinels == 0 { json!({"contact": "r1"}) } else { json!({"asks_sentinels": true}) };
    let mut nodes = vec![
        json!({"name": "app", "role": {"client": client}}),
        json!({"name": "r1", "role": {"server": {}}}),
        json!({"name": "r2", "role": {"server": {"replica_of": "r1"}}}),
    ];
    let sentinel = json!({"count": sentinels, "prefix": "s", "role": {"sentinel": {}}});
    nodes.extend((sentinels > 0).then_some(sentinel));
    nodes.into()
}

fn three_servers() -> Value {
    json!([
        {"name": "app", "role": {"client": {}}},
        {"count": 3, "prefix": "n", "role": {"server": {}}},
    ])
}

#[test]
fn a_master_names_the_setting_that_it_has_now() {
    let system = json!({"name": "s", "protocol": "redis-replication"});
    let command = "CONFIG SET min-replicas-to-write 2";
    let steps =
        json!([{"at": "20s", "do": {"admin": {"node": "r1", "command": {"cli": command}}}}]);
    let text = blocked("config-set", &system, &redis_nodes(0), &steps);
    assert!(text.starts_with("at r1, first at 2"), "{text}");
    assert!(text.ends_with("min-replicas-to-write 2, min-replicas-max-lag 10"), "{text}");
}

#[test]
fn a_lone_sentinel_lacks_the_quorum_or_the_majority() {
    for (quorum, rule) in
        [(2, "the master down quorum 2"), (1, "majority of the 3 known Sentinels")]
    {
        let sentinel = json!({"quorum": quorum, "down_after": "2s"});
        let system =
            json!({"name": "s", "protocol": "redis-sentinel", "config": {"sentinel": sentinel}});
        let steps = crashes(&["r1", "s1", "s2"]);
        let text = blocked(&format!("quorum-{quorum}"), &system, &redis_nodes(3), &steps);
        assert!(text.starts_with("at s3,") && text.contains(rule), "{text}");
        assert!(!text.contains("quorum 1"), "{text}");
    }
}

#[test]
fn sentinels_with_a_longer_timeout_delay_the_failover() {
    let config = json!({"sentinel": {"down_after": "25s"}});
    let system = json!({"name": "s", "protocol": "redis-sentinel", "config": config});
    let mut nodes = redis_nodes(2);
    let hasty = json!({"sentinel": {"down-after-milliseconds": 2000}});
    nodes.as_array_mut().unwrap().push(json!({"name": "hasty", "role": hasty}));
    let text = blocked("down-after", &system, &nodes, &crashes(&["r1"]));
    assert!(
        text.contains("at s1, s2,") && text.contains("down-after-milliseconds 25000"),
        "{text}"
    );
}

#[test]
fn a_minority_is_blocked_and_a_majority_is_not() {
    for protocol in ["raft", "zab"] {
        let system = json!({"name": "s", "protocol": protocol});
        // Whoever has led, the survivor follows once the other two have restarted alone.
        let steps = json!([
            {"at": "5s", "do": {"crash": {"node": "n3"}}},
            {"at": "20s", "do": {"crash": {"node": "n1"}}},
            {"at": "20s", "do": {"crash": {"node": "n2"}}},
            {"at": "21s", "do": {"restart": {"node": "n3"}}},
        ]);
        let text = blocked(&format!("{protocol}-minority"), &system, &three_servers(), &steps);
        assert!(text.contains("a majority, and 1 of 3 voters take part"), "{protocol}: {text}");
        let steps = crashes(&["n1"]);
        assert_eq!(blocked(&format!("{protocol}-majority"), &system, &three_servers(), &steps), "");
    }
}

#[test]
fn a_rule_with_a_comma_is_translated_as_a_whole() {
    let words = "zab-even-ensemble --no-files --lang zh --set figure=null";
    let (_, out, err) = Folder::new("obstacles-chinese").texts(words);
    assert!(out.contains("，最早在 ") && !out.contains("第一个（"), "{out}{err}");
}
