//! Redis replication and Sentinel.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

const LOST: &str = "✕ violated acknowledged-writes-survive";

fn regression(name: &str) -> Value {
    let path = format!("{}/tests/testdata/regressions/{name}.json", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(path).unwrap().parse().unwrap()
}

/// A folder with the scenario as `s.json`, which accepts known limits and no other violation.
fn with_limits(mut scenario: Value) -> Folder {
    scenario["expect"] = json!({"exemptions": true});
    let folder = Folder::new("verdicts-redis");
    folder.file("s.json", &scenario.to_string());
    folder
}

fn admin(at: &str, node: &str, command: &Value) -> Value {
    json!({"at": at, "do": {"admin": {"node": node, "command": command}}})
}

fn client(at: &str, operation: &Value) -> Value {
    json!({"at": at, "do": {"client": {"client": "c1", "operation": operation}}})
}

/// A master, a replica and a client that writes `x=1` at 1100 ms, before these steps.
fn pair(steps: &[Value]) -> Value {
    let mut scenario = regression("redis-write-in-flight-survives");
    scenario["steps"] = json!(steps);
    scenario
}

/// The master executes a step that its replica misses; then the two change their roles.
fn undone(step: Value) -> Folder {
    with_limits(pair(&[
        admin("1400ms", "redis2", &json!({"replicaof-no-one": {}})),
        step,
        admin("2s", "redis1", &json!({"replicaof": {"master": "redis2"}})),
    ]))
}

#[test]
fn failover_loses_each_kind_of_acknowledged_write() {
    let by_administrator = |command| admin("1500ms", "redis1", &command);
    for (step, write) in [
        (client("1500ms", &json!({"delete": {"key": "x"}})), "`DEL x` of c1"),
        (client("1500ms", &json!({"write": {"key": "x", "value": 1}})), "`SET x 1` of c1 at 15"),
        (by_administrator(json!({"run": "DEL x"})), "`DEL x` of an administrator"),
        (by_administrator(json!({"cli": "DEL x"})), "`DEL x` of an administrator"),
        (by_administrator(json!({"run": "SET x 2"})), "`SET x 2` of an administrator"),
        (by_administrator(json!({"set": {"key": "y"}})), "`SET y 0` of an administrator"),
    ] {
        let lost = format!(
            "1 of 2 acknowledged writes is lost; redis1, the last server with it, \
             loaded a \
             snapshot of redis2: {write}"
        );
        assert_result(&undone(step), "s.json", 0, &lost);
    }
}

#[test]
fn command_without_effect_is_no_lost_write() {
    let absent = client("1500ms", &json!({"delete": {"key": "y"}}));
    for step in [absent, admin("1500ms", "redis1", &json!({"run": "SET x 2 NX"}))] {
        assert_result(&undone(step), "s.json", 0, "held acknowledged-writes-survive");
    }
}

#[test]
fn cluster_loses_a_write_of_redis_cli() {
    let mut scenario = regression("redis-failover-undoes-a-delete");
    scenario["steps"][2]["do"]["admin"]["command"]["cli"] = json!("SET b 2");
    assert_result(&with_limits(scenario), "s.json", 0, "`SET b 2` of an administrator");
}

#[test]
fn restart_loses_only_the_writes_after_the_snapshot() {
    let folder = with_limits(regression("redis-write-after-the-snapshot"));
    assert_result(&folder, "s.json", 0, "1 of 2 acknowledged writes is lost");
}

#[test]
fn write_that_a_bug_loses_is_no_known_limit() {
    let promotion = with_limits(pair(&[admin("2s", "redis2", &json!({"replicaof-no-one": {}}))]));
    assert_result(&promotion, "s.json", 0, "held acknowledged-writes-survive");
    assert_result(&promotion, "s.json --mutant flush-on-promotion", 1, LOST);

    let crash = with_limits(pair(&[json!({"at": "1200ms", "do": {"crash": {"node": "redis1"}}})]));
    assert_result(&crash, "s.json", 0, "held acknowledged-writes-survive");
    assert_result(&crash, "s.json --mutant send-late", 1, "did not send it");
}

#[test]
fn each_redis_protocol_deletes_a_key() {
    let servers = ["n1", "n2", "n3"].map(|name| json!({"name": name, "role": {"server": {}}}));
    let sentinel = json!({"name": "s1", "role": {"sentinel": {}}});
    for protocol in ["redis-replication", "redis-sentinel", "redis-cluster"] {
        let mut scenario = pair(&[
            client("3s", &json!({"write": {"key": "x", "value": 2}})),
            client("3100ms", &json!({"delete": {"key": "x"}})),
            client("3200ms", &json!({"read": {"key": "x"}})),
        ]);
        let mut nodes = servers.to_vec();
        nodes.push(json!({"name": "c1", "role": {"client": {}}}));
        nodes.extend((protocol == "redis-sentinel").then(|| sentinel.clone()));
        scenario["nodes"] = json!(nodes);
        scenario["systems"][0]["protocol"] = json!(protocol);
        scenario["duration"] = json!("4s");
        let folder = with_limits(scenario);
        for line in [":ok, :f :write, :value [\"x\" nil]", ":ok, :f :read, :value [\"x\" nil]"] {
            assert_result(&folder, "s.json --export jepsen=-", 0, line);
        }
    }
}

#[test]
fn other_protocols_refuse_delete() {
    let folder = Folder::new("verdicts-delete");
    let listed = r#"operations=[{"at":"1s","client":"client","operation":{"delete":{"key":"x"}}}]"#;
    for change in ["workload.0.mix.delete=1", listed] {
        let words = format!("raft-chaos --set {change}");
        assert_result(&folder, &words, 2, "`raft` does not support `delete`");
    }
}

#[test]
fn two_masters_in_one_epoch_are_a_known_limit_only_after_an_overlap() {
    let folder = with_limits(regression("sentinel-overlapping-failovers"));
    assert_result(&folder, "s.json", 0, "known limit: overlapping failovers");
    let words = "s.json --mutant equal-config-epochs";
    assert_result(&folder, words, 1, "✕ violated sentinels-agree");
}

#[test]
fn promotion_that_a_restart_reverts_is_a_known_limit() {
    let mut scenario = regression("sentinel-promotion-is-not-saved");
    assert_result(&with_limits(scenario.clone()), "s.json", 0, "sentinelSendSlaveOf");
    // Without the full disk, the server restarts as a master.
    scenario["steps"].as_array_mut().unwrap().remove(0);
    assert_result(&with_limits(scenario), "s.json", 0, "held sentinels-agree");
}

#[test]
fn a_replica_that_has_just_crashed_is_no_rival_in_a_selection() {
    let folder = Folder::new("verdicts-redis");
    folder.file("s.json", &regression("sentinel-rival-has-crashed").to_string());
    assert_result(&folder, "s.json", 0, "held replica-selection");
}
