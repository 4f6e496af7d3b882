//! What a first scenario for CI can leave out, and what `test` says about its runs.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::shipped;
use scenarios::{Scenario, concrete, prepare, randomized};
use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

fn with_chaos(chaos: &Value) -> Value {
    json!({
        "format": 2, "name": "mine", "family": "mine", "title": "Mine", "lesson": "A test.",
        "systems": [{"name": "raft", "protocol": "raft"}],
        "nodes": [{"count": 3, "role": {"server": {}}}], "duration": "10s", "chaos": chaos
    })
}

/// The steps that a seed draws.
fn steps(scenario: &Scenario, seed: u64) -> Vec<Value> {
    let run = concrete(scenario, &prepare(scenario, "raft", None).unwrap(), seed).unwrap();
    run["steps"].as_array().unwrap().clone()
}

fn parsed(chaos: &Value) -> Scenario {
    shipped().parse("s.json", &with_chaos(chaos).to_string()).unwrap()
}

#[test]
fn random_faults_need_only_their_kinds() {
    let short = parsed(&json!({"kinds": ["crash"]}));
    let long = json!({
        "kinds": ["crash"], "from": "1s", "until": "7s",
        "every": {"min": "30ms", "max": "600ms"}, "lasts": {"min": "75ms", "max": "900ms"},
    });
    assert_eq!(steps(&short, 1), steps(&parsed(&long), 1));
    assert!(steps(&short, 1).len() > 2);
    // A longer recovery does not move the end of the faults.
    for seed in 0..10 {
        let drawn = randomized(&short, "raft", None, seed).unwrap().scenario;
        assert_eq!(drawn.value()["chaos"]["until"], "7s");
    }
}

/// A scenario with random crashes from 1 s on, and these steps.
fn with_steps(steps: &Value) -> Value {
    let mut scenario = with_chaos(&json!({"kinds": ["crash"]}));
    scenario["steps"] = steps.clone();
    scenario
}

#[test]
fn a_random_fault_may_forestall_a_step() {
    let folder = Folder::new("forestalled");
    assert!(folder.run("new kafka").status.success());
    let text = std::fs::read_to_string(folder.0.join("my-kafka.json")).unwrap();
    let mut scenario: Value = serde_json::from_str(&text).unwrap();
    scenario["chaos"] = json!({"kinds": ["crash"]});
    folder.file("random.json", &scenario.to_string());
    assert_result(&folder, "random.json", 0, "crash: 2 injected, 1 took effect");
    let parsed = shipped().parse("random.json", &scenario.to_string()).unwrap();
    let listed = concrete(&parsed, &prepare(&parsed, "kafka", None).unwrap(), 42).unwrap();
    folder.file("listed.json", &listed.to_string());
    assert_result(&folder, "listed.json", 0, "crash: 2 injected, 1 took effect");
}

#[test]
fn a_step_that_random_faults_cannot_excuse_must_have_an_effect() {
    let folder = Folder::new("idle-step");
    let resume = json!({"resume": {"node": "n1"}});
    let early = with_steps(&json!([{"at": "500ms"}, {"after": "400ms", "do": resume}]));
    let late = with_steps(&json!([{"at": "500ms"}, {"after": "500ms", "do": resume}]));
    folder.file("early.json", &early.to_string()).file("late.json", &late.to_string());
    assert_result(&folder, "early.json", 1, "`steps[1]` (`resume`) had no effect");
    assert_result(&folder, "late.json", 0, "held");
    assert_result(&folder, "sweep late.json --seeds 20", 1, "steps[1]");
}

#[test]
fn a_single_duration_is_a_range() {
    let single = parsed(&json!({"kinds": ["crash"], "every": "500ms"}));
    let range = parsed(&json!({"kinds": ["crash"], "every": {"min": "250ms", "max": "750ms"}}));
    assert_eq!(steps(&single, 1), steps(&range, 1));
    let problem = shipped().parse("s.json", &with_chaos(&json!({"every": 5})).to_string());
    assert!(problem.unwrap_err().to_string().contains("`min` and `max`"));
}

#[test]
fn each_side_of_a_random_partition_has_a_node() {
    let scenario = parsed(&json!({"kinds": ["partition"], "every": "100ms"}));
    let drawn = (0..20).flat_map(|seed| steps(&scenario, seed));
    let groups = drawn.filter_map(|step| step["do"]["partition"]["groups"].as_array().cloned());
    let groups: Vec<Value> = groups.flatten().collect();
    assert!(groups.len() > 100, "{}", groups.len());
    assert!(!groups.contains(&json!([])));
}

#[test]
fn test_runs_the_scenarios_of_a_folder_and_says_what_it_reuses() {
    let folder = Folder::new("folder");
    std::fs::create_dir_all(folder.0.join("simulations/raft")).unwrap();
    assert_result(&folder, "test simulations", 2, "has no scenario file");
    let scenario = with_chaos(&json!({"kinds": ["crash"]})).to_string();
    folder.file("simulations/raft/a.json", &scenario).file("simulations/zh.json", "{}");
    let (code, out, _) = folder.texts("test simulations --seeds 2");
    assert!(code == 0 && out.ends_with("1 passed, 0 failed\n") && !out.contains("reused"), "{out}");
    let (_, out, notes) = folder.texts("test simulations --seeds 2");
    assert!(out.contains("\n2 runs, 2 of them reused\n") && notes.contains("reused"), "{out}");
    folder.file("simulations/broken.json", "{");
    assert_result(&folder, "test simulations", 2, "broken.json");
}

#[test]
fn upgrade_refuses_a_scenario_that_is_too_large_to_run() {
    let text = with_chaos(&json!({})).to_string() + &" ".repeat(5 << 20);
    let folder = Folder::new("large");
    for words in ["upgrade s.json", "s.json"] {
        let (code, _, notes) = folder.file("s.json", &text).texts(words);
        assert!(code == 2 && notes.contains("at most 4194304 bytes"), "{notes}");
    }
}

#[test]
fn explain_takes_fields_as_errors_spell_them_and_the_levels_of_histories() {
    let folder = Folder::new("explain");
    for (name, part) in [
        ("chaos.every", "between the starts"),
        ("steps[0].may_miss", "no effect"),
        ("chaos", "kinds"),
        ("snapshot-isolation", "Write skew"),
        ("convergence", "check-history"),
    ] {
        let (code, out, notes) = folder.texts(&format!("explain {name}"));
        assert!(code == 0 && out.contains(part), "{name}: {out}{notes}");
    }
}
