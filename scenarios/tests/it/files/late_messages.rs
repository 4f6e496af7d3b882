//! A `hold` with `until` releases its message when a node has moved on.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::cli::accounts::orders;
use crate::support::folder::{Folder, assert_result};

/// n1 leads from the start. It is down from 1 s to 1.1 s, and leads again from 3 s on.
fn with_rule(action: &Value) -> Folder {
    let fire = json!({"fire": {"node": "n1", "timer": "election"}});
    let mut scenario = orders();
    scenario["chaos"] = Value::Null;
    scenario["workload"] = json!([]);
    scenario["duration"] = json!("4s");
    scenario["expect"] = json!({});
    scenario["steps"] = json!([
        {"at": "10ms", "do": fire},
        {"at": "500ms", "do": action},
        {"at": "1s", "lasts": "100ms", "do": {"crash": {"node": "n1"}}},
        {"at": "3s", "do": {"admin": {"node": "leader", "command": "transfer to n1"}}},
    ]);
    let folder = Folder::new("late-messages");
    folder.file("s.json", &scenario.to_string());
    folder
}

/// The time in milliseconds at which the held reply to n1 arrives.
fn arrival(until: &Value) -> Option<f64> {
    let folder = with_rule(&json!({"hold": {"to": "n1", "count": 1, "until": until}}));
    let (_, trace, notes) = folder.texts("s.json --no-files --export trace=-");
    let events: Vec<Value> = trace.lines().map(|line| line.parse().unwrap()).collect();
    let held = events.iter().find(|event| event["what"] == "held").expect(&notes);
    let mut deliveries = events.iter().filter(|event| event["what"] == "delivered");
    deliveries.find(|event| event["message"] == held["message"])?["t_ms"].as_f64()
}

#[test]
fn a_held_message_arrives_after_the_change_that_it_waits_for() {
    assert_eq!(arrival(&Value::Null), None);
    let after_restart = arrival(&json!("change")).unwrap();
    assert!((1100.0..1200.0).contains(&after_restart), "{after_restart}");
    let after_election = arrival(&json!("return")).unwrap();
    assert!(after_election > 1200.0, "{after_election}");
}

#[test]
fn only_a_hold_ends_by_a_change() {
    let folder = with_rule(&json!({"drop": {"to": "n1", "until": "change"}}));
    assert_result(&folder, "s.json", 2, "only `hold` has the field `until`");
}

/// n1 streams a write to its replica n2 every 200 ms. The first message after 1 s is held.
/// Returns the events of a run with one more step.
fn on_connection(step: &Value) -> Vec<Value> {
    let hold = json!({"hold": {"from": "n1", "to": "n2", "count": 1, "until": "change"}});
    let config = json!({"repl_diskless_sync_delay": "0ms"});
    let mut scenario = orders();
    scenario["systems"] =
        json!([{"name": "redis", "protocol": "redis-replication", "config": config}]);
    scenario["nodes"] = json!([
        {"names": ["n1", "n3"], "role": {"server": {}}},
        {"name": "n2", "role": {"server": {"replica_of": "n1"}}},
        {"name": "c1", "role": {"client": {"contact": "n1"}}},
    ]);
    scenario["workload"] =
        json!([{"clients": "c1", "every": "200ms", "keys": ["x"], "mix": {"write": 1}}]);
    scenario["chaos"] = Value::Null;
    // A master that follows an empty server loses its writes.
    scenario["expect"] = json!({"may-violate": ["acknowledged-writes-survive"]});
    scenario["steps"] = json!([{"at": "1s", "do": hold}, step]);
    let folder = Folder::new("late-messages");
    folder.file("s.json", &scenario.to_string());
    let (code, trace, notes) = folder.texts("s.json --no-files --export trace=-");
    assert_eq!(code, 0, "{notes}");
    trace.lines().map(|line| line.parse().unwrap()).collect()
}

/// The held message, and those that n1 sends to n2 behind it before 2 s.
fn waiting(events: &[Value]) -> Vec<u64> {
    let held = events.iter().find(|event| event["what"] == "held").unwrap();
    let sent = events.iter().filter(|event| {
        let is_on_link = event["what"] == "sent" && event["node"] == "n1" && event["to"] == "n2";
        is_on_link && event["t_ms"].as_f64().unwrap() < 2000.0
    });
    let ids = sent.map(|event| event["id"].as_u64().unwrap());
    let ids: Vec<u64> = ids.skip_while(|id| held["message"] != *id).collect();
    assert!(ids.len() >= 3, "{ids:?}");
    ids
}

/// Those of the messages that are `delivered` or `dropped` from 2 s on, in that order.
fn ended(events: &[Value], what: &str, messages: &[u64]) -> Vec<u64> {
    let is_late = |event: &Value| event["t_ms"].as_f64().unwrap() >= 2000.0;
    let ends = events.iter().filter(|event| event["what"] == what && is_late(event));
    ends.filter_map(|event| event["message"].as_u64()).filter(|id| messages.contains(id)).collect()
}

#[test]
fn a_late_message_keeps_the_order_of_its_connection() {
    let demote = json!({"admin": {"node": "n1", "command": "REPLICAOF n3"}});
    let events = on_connection(&json!({"at": "2s", "do": demote}));
    let messages = waiting(&events);
    assert_eq!(ended(&events, "delivered", &messages), messages);
}

#[test]
fn a_late_message_of_a_connection_does_not_reach_a_restarted_receiver() {
    let crash = json!({"crash": {"node": "n2", "of": "process"}});
    let events = on_connection(&json!({"at": "2s", "lasts": "100ms", "do": crash}));
    let messages = waiting(&events);
    let mut dropped = ended(&events, "dropped", &messages);
    dropped.sort_unstable();
    assert_eq!(dropped, messages);
}
