//! HBase with its defaults: the fences of a WAL, and the parts of an outage.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::Scenario;
use scenarios::registry::shipped;
use serde_json::{Value, json};
use sim_engine::Duration;

use crate::support::told::Told;

/// rs1 has `hbase:meta`, and rs2 the only region. A client writes once a second.
fn scenario(config: &Value, steps: &Value) -> Scenario {
    let file = json!({
        "format": 2, "name": "s", "family": "hbase", "title": "T", "lesson": "L",
        "systems": [{"name": "hbase", "protocol": "hbase", "config": config}],
        "nodes": [
            {"name": "c", "role": {"client": {}}},
            {"count": 3, "prefix": "rs", "role": {"region-server": {}}},
            {"name": "m", "role": {"master": {}}},
            {"name": "fs", "role": {"hdfs": {}}},
            {"name": "zk", "role": {"zookeeper": {}}}
        ],
        "network": {"delay": "1ms"},
        "duration": "200s",
        "workload": [
            {"clients": "c", "from": "5s", "every": "1s", "keys": ["x"], "mix": {"write": 1}}
        ],
        "steps": steps
    });
    shipped().parse("s.json", &file.to_string()).unwrap()
}

/// HBase's `TestLogRollAbort.testLogRollAfterSplitStart`.
#[test]
fn a_server_that_wakes_after_the_split_has_begun_cannot_roll() {
    // Neither ZooKeeper nor the master can tell rs2 that it is dead. Its roll is overdue.
    let steps = json!([
        {"at": "20s", "do": {"cut": {"from": "rs2", "to": ["zk", "m"], "both": true}}},
        {"do": {"pause": {"node": "rs2"}}},
        {"when": {"fact": {"name": "lease-recovered"}}, "do": {"resume": {"node": "rs2"}}}
    ]);
    let scenario =
        scenario(&json!({"log_roll_period": "60s", "maxSessionTimeout": 90_000}), &steps);
    let fenced = Told::of(&scenario, None, 1);
    assert_eq!(fenced.times("rs2", "roll-refused", "").len(), 1);
    assert_eq!(fenced.violated(), [""; 0]);
    let unfenced = Told::of(&scenario, Some("no-directory-rename"), 1);
    assert_eq!(unfenced.times("rs2", "roll-refused", ""), []);
}

#[test]
fn an_outage_is_the_session_timeout_the_split_and_the_assignment() {
    let crash = Duration::secs(20);
    let steps = json!([{"at": "20s", "do": {"crash": {"node": "rs2", "of": "process"}}}]);
    // ZooKeeper grants at most 20 ticks.
    for (config, timeout) in [
        (json!({"zookeeper.session.timeout": 30_000}), 30),
        (json!({}), 40),
        (json!({"tickTime": 1_000}), 20),
        (json!({"maxSessionTimeout": 90_000}), 90),
    ] {
        let told = Told::of(&scenario(&config, &steps), None, 1);
        let millis = |node, fact| (told.times(node, fact, "")[0].as_millis()) - crash.as_millis();
        let expired = millis("m", "server-expired");
        let split = millis("m", "wal-split");
        let opened = millis("rs3", "region-opened");
        // The last ping is up to a third of the timeout old, and sessions expire at a tick of 2 s.
        assert!((timeout * 666..timeout * 1_000 + 2_100).contains(&expired), "{expired} ms");
        // The master asks for the lease again after 4 s.
        assert!((4_000..4_100).contains(&(split - expired)), "{split} ms");
        assert!((1..100).contains(&(opened - split)), "{opened} ms");
        // By then the client pauses for 20 s between its attempts.
        let outage = told.0.outcome.measurements.unavailable.as_millis();
        assert!((opened - 1_000..opened + 20_100).contains(&outage), "{outage} ms");
    }
}
