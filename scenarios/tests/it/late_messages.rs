//! A `hold` with `until` releases its message when a node has moved on.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::accounts::orders;
use crate::folder::{Folder, assert_result};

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
