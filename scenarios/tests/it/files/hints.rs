//! The example in a hint gives a file that works, and a note names the true cause.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::shipped;
use scenarios::{Prepared, Problem, prepare, run};
use serde_json::{Value, json};
use sim_engine::Recording;

use crate::support::folder::Folder;

/// The main name of each deployment.
fn systems() -> Vec<Value> {
    let all: Vec<Value> = serde_json::from_str(include_str!("../../../deployments.json")).unwrap();
    all.iter().map(|deployment| deployment["names"][0].clone()).collect()
}

fn prepared(file: &Value) -> Result<Prepared, Problem> {
    let scenario = shipped().parse("s.json", &file.to_string())?;
    prepare(&scenario, scenario.systems()[0], None)
}

/// The object or the fields that a text quotes.
fn example_in(text: &str) -> Option<Value> {
    let quote = text.split('`').find(|quote| quote.starts_with(['{', '"']))?;
    let object = if quote.starts_with('{') { quote.to_owned() } else { format!("{{{quote}}}") };
    Some(serde_json::from_str(&object).unwrap())
}

fn hint_for(file: &Value) -> String {
    prepared(file).unwrap_err().hint.unwrap()
}

fn assert_passes(file: &Value) {
    let prepared = prepared(file).unwrap_or_else(|problem| panic!("{file}: {problem}"));
    assert!(prepared.warnings.is_empty(), "{file}");
    assert_eq!(run(&prepared, 42, Recording::Nothing).unmet(), [""; 0], "{file}");
}

fn notes_on(file: &Value) -> String {
    let folder = Folder::new("hints");
    let (code, _, notes) = folder.file("s.json", &file.to_string()).texts("s.json --no-files");
    assert!(code < 2, "{notes}");
    notes
}

#[test]
fn the_hint_on_a_command_is_a_step_that_works() {
    for system in systems() {
        for admin in [json!("frobnicate n2"), json!({"remove": "n2"})] {
            let mut file = json!({"protocol": system, "duration": "8s"});
            file["steps"] = json!([{"at": "1s", "do": {"admin": admin}}]);
            let hint = hint_for(&file);
            if let Some(step) = example_in(&hint) {
                file["steps"][0] = step;
                assert_passes(&file);
                continue;
            }

            assert!(hint.contains("has no commands"), "{system}: {hint}");
            file["steps"][0]["do"]["admin"] = json!({"node": "all nodes", "command": "x"});
            let problem = prepared(&file).unwrap_err();
            assert!(problem.what.contains("no variants"), "{system}: {problem}");
        }
    }
}

#[test]
fn the_hint_on_nodes_gives_a_system_that_works() {
    for system in systems() {
        let mut file = json!({"protocol": system, "nodes": "many", "duration": "1s"});
        file["nodes"] = example_in(&hint_for(&file)).unwrap()["nodes"].take();
        assert_passes(&file);
    }
}

#[test]
fn the_hint_on_the_server_of_an_operation_works() {
    let mut applied = 0;
    for system in systems() {
        let step = json!({"at": "1s", "do": {"read": {"key": "x", "node": "n1"}}});
        let hint = hint_for(&json!({"protocol": system, "steps": [step]}));
        let Some(mut example) = example_in(&hint) else { continue };

        let mut file = json!({"protocol": system, "duration": "6s"});
        if hint.contains("--expanded") {
            file = shipped().parse("s.json", &file.to_string()).unwrap().expanded();
            file["nodes"][0]["role"] = example["role"].take();
        } else {
            file["steps"] = json!([example]);
        }
        assert_passes(&file);
        applied += 1;
    }
    assert!(applied >= 15, "{applied}");
}

#[test]
fn the_hint_on_a_replication_factor_keeps_the_outage() {
    let guessed = json!({"protocol": "cassandra", "config": {"replication_factor": 3}});
    let mut file = example_in(&hint_for(&guessed)).unwrap();
    file["nodes"] = json!(5);
    file["steps"] = json!([
        {"at": "1s", "do": {"crash": ["n1", "n2"]}},
        {"at": "2s", "do": {"read": "role"}},
    ]);
    file["expect"] = json!({"operations": {"unknown": 1}});
    assert_passes(&file);
}

#[test]
fn a_hint_names_the_short_actions_and_the_nodes() {
    for (protocol, action, part) in
        [("raft", "zzz", "write, read, isolate"), ("lease", "isolate", "name a node")]
    {
        let file = json!({"protocol": protocol, "steps": [{"at": "1s", "do": {action: "leader"}}]});
        assert!(hint_for(&file).contains(part), "{action}");
    }
}

#[test]
fn a_second_isolation_gets_the_partition_that_keeps_both() {
    let mut file = json!({"protocol": "raft", "steps": [
        {"at": "1s", "do": {"isolate": "n1"}},
        {"at": "2s", "do": {"isolate": "n2"}},
        {"at": "4s", "do": {"write": {"key": "x", "value": 1}}},
    ]});
    let mut healed = file.clone();
    healed["steps"][0]["lasts"] = json!("500ms");
    assert!(!notes_on(&healed).contains("warning"));

    file["steps"][1]["do"] = example_in(&notes_on(&file)).unwrap();
    file["expect"] = json!({"operations": {"ok": 0}});
    assert_passes(&file);
    assert!(!notes_on(&file).contains("warning"));
}

#[test]
fn a_note_names_the_timeout_that_outlasts_a_fault() {
    for (lasts, is_short) in [("5s", true), ("12s", false)] {
        let step = json!({"at": "2s", "do": {"isolate": "leader"}, "lasts": lasts});
        let notes = notes_on(&json!({"protocol": "kafka", "duration": "15s", "steps": [step]}));
        assert_eq!(notes.contains("`broker.session.timeout.ms`"), is_short, "{notes}");
    }
}

#[test]
fn a_note_says_that_the_client_of_etcd_repeats_no_write() {
    let write = json!({"write": {"key": "x", "value": 1}});
    let read = json!({"read": "x"});
    for (protocol, operation, has_note) in
        [("etcd", &write, true), ("etcd", &read, false), ("raft", &write, false)]
    {
        let notes = notes_on(&json!({"protocol": protocol, "steps": [
            {"at": "3s", "do": write},
            {"at": "5s", "do": {"isolate": "leader"}},
            {"after": "200ms", "do": operation},
        ], "config": {"client_give_up": "5s"}}));
        assert_eq!(notes.contains("does not repeat"), has_note, "{notes}");
    }
}

#[test]
fn a_note_says_that_listed_servers_are_all_masters() {
    let notes = notes_on(&json!({
        "protocol": "redis",
        "nodes": [{"count": 3, "role": "server"}],
        "steps": [{"at": "2s", "do": {"crash": "n1"}}],
    }));
    assert!(notes.contains("no server has `replica_of`"), "{notes}");
}
