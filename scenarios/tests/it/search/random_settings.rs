//! What `--randomize` draws, and the fields of steps that it needs.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::shipped;
use scenarios::{Scenario, randomized};
use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

const SEEDS: u64 = 60;

/// The files that the first seeds draw.
fn drawn(scenario: &Scenario) -> Vec<Value> {
    let draw = |seed| randomized(scenario, "raft", None, seed).unwrap().scenario.value().clone();
    (0..SEEDS).map(draw).collect()
}

fn has_spares(file: &Value) -> bool {
    file["nodes"].to_string().contains("spare")
}

#[test]
fn one_scenario_draws_variants_commands_reactions_and_lasting_failures() {
    let files = drawn(&shipped().load("raft-chaos").unwrap());
    assert!(files.iter().any(has_spares) && !files.iter().all(has_spares));
    for part in ["\"admin\"", "\"fact\"", "that node", "\"core\""] {
        let has_part = |file: &&Value| format!("{}{}", file["steps"], file["chaos"]).contains(part);
        let count = files.iter().filter(has_part).count();
        assert!(0 < count && count < files.len(), "{part} is in {count} files");
    }
}

#[test]
fn no_variant_is_drawn_over_a_named_one_or_over_a_change() {
    let scenario = shipped().load("raft-chaos").unwrap();
    let named = scenario.clone().at_variant("pre-vote").unwrap();
    assert!(!drawn(&named).iter().any(has_spares));
    let changed = scenario.with_sets(&["nodes=3".to_owned()]).unwrap();
    assert!(!drawn(&changed).iter().any(has_spares));
}

/// `n2` wins an election after 100 ms, and a step waits for that until `before`.
fn with_reaction(before: &str) -> Folder {
    let file = json!({
        "format": 2, "name": "s", "family": "raft", "title": "A reaction", "lesson": "A test.",
        "systems": [{"name": "raft", "protocol": "raft"}],
        "nodes": [{"count": 3, "prefix": "n", "role": {"server": {}}}],
        "duration": "140ms",
        "steps": [
            {"at": "100ms", "do": {"fire": {"node": "n2", "timer": "election"}}},
            {
                "when": {"fact": {"name": "became-leader"}}, "before": before, "may_miss": true,
                "do": {"crash": {"node": "that node"}},
            },
        ],
    });
    let folder = Folder::new("reaction");
    folder.file("s.json", &file.to_string());
    folder
}

#[test]
fn a_step_reacts_at_the_node_of_its_event_until_its_time_is_over() {
    assert_result(&with_reaction("139ms"), "s.json", 0, "n2, the leader, crashes");
    let (code, out, _) = with_reaction("101ms").texts("s.json --no-files");
    assert!(code == 0 && out.contains("leader") && !out.contains("crashes"), "{out}");
}

#[test]
fn no_drawn_object_drops_the_setting_of_a_variant() {
    let scenario = shipped().load("sentinel-chaos@later-failover").unwrap();
    // Every fifth seed is strict, and has the quorum of those conditions.
    for seed in (0..12).filter(|seed| seed % 5 != 4) {
        let drawn = randomized(&scenario, "sentinel", None, seed).unwrap().scenario;
        assert_eq!(drawn.value()["systems"][0]["config"]["sentinel"]["quorum"], 1);
    }
}

#[test]
fn steps_that_could_never_act_as_written_are_refused() {
    assert_result(&with_reaction("0ms"), "s.json", 2, "greater than 0");
    let intercept = |with| json!({"at": "1ms", "do": {"intercept": {"node": "n1", "with": with}}});
    for (step, why) in [
        (intercept(json!({"crash": {"after": 1, "lost": 1}})), "less than `after`"),
        (intercept(json!({"late-timer": {"by": "0ms"}})), "greater than 0"),
    ] {
        assert_result(&with_reaction("139ms"), &format!("s.json --set steps.0={step}"), 2, why);
    }
}
