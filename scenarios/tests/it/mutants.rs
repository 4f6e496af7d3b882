//! The command `mutants`.

use serde_json::{Value, json};

use crate::folder::Folder;

#[test]
fn a_caught_mutant_has_its_seed_and_a_failure_file() {
    let folder = Folder::new("mutants");
    let output = folder.run("mutants raft-vote-survives-crash --seeds 7..8 --out found");
    let text = String::from_utf8(output.stdout).unwrap();
    let line = text.lines().find(|line| line.starts_with("✓ raft/vote-not-durable")).unwrap();
    assert!(line.contains("in raft-vote-survives-crash, seed 7 "), "{line}");

    let file = "found/raft-vote-not-durable.json";
    let failure: Value = std::fs::read_to_string(folder.0.join(file)).unwrap().parse().unwrap();
    let original = failure["command"].as_str().unwrap().strip_prefix("partitura ").unwrap();
    for command in [original, &format!("replay {file}")] {
        assert_eq!(folder.run(&format!("{command} --no-files")).status.code(), Some(1));
    }
}

#[test]
fn a_violation_that_needs_no_mutant_catches_none() {
    let folder = Folder::new("mutants");
    let source = folder.run("show quorum-new-old-inversion --source").stdout;
    let mut scenario: Value = serde_json::from_slice(&source).unwrap();
    scenario["expect"] = json!({});
    scenario.as_object_mut().unwrap().retain(|key, _| key != "variants" && key != "figure");
    folder.file("wrong.json", &scenario.to_string());
    let output = folder.run("mutants wrong.json --seeds 1");
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.contains("✕ quorum/no-write-back") && !text.contains("linearizability"), "{text}");
}

#[test]
fn an_expected_finding_is_found_in_its_own_scenario() {
    let folder = Folder::new("mutants");
    let source = folder.run("show sen-different-masters --source").stdout;
    let mut scenario: Value = serde_json::from_slice(&source).unwrap();
    scenario["duration"] = json!("1ms");
    let unused = ["steps", "workload", "expect", "variants", "figure"];
    scenario.as_object_mut().unwrap().retain(|key, _| !unused.contains(&key.as_str()));
    folder.file("idle.json", &scenario.to_string());
    let text = String::from_utf8(folder.run("mutants idle.json --seeds 1").stdout).unwrap();
    assert!(text.contains("sentinels-agree in sen-different-masters"), "{text}");
}
