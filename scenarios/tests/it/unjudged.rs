//! What was asked for happens, or the result says why it did not and what would suffice.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::accounts::orders;
use crate::folder::{Folder, assert_result};

fn folder_with(scenario: &Value) -> Folder {
    let folder = Folder::new("unjudged");
    folder.file("orders.json", &scenario.to_string());
    folder
}

/// Checks that `test` and `sweep` are undecided for a reason, and that their advice decides them.
fn assert_advice_suffices(scenario: &Value, reason: &str) {
    let folder = folder_with(scenario);
    for command in ["test", "sweep"] {
        let (code, out, _) = folder.texts(&format!("{command} orders.json --seeds 20 --no-files"));
        assert!(code == 3 && out.contains(reason), "{out}");
        let sets = out.split('`').find(|part| part.starts_with("--set ")).unwrap();
        assert_result(&folder, &format!("{command} orders.json --seeds 20 {sets}"), 0, "");
    }
}

#[test]
fn a_short_recovery_has_its_reason_and_a_time_that_suffices() {
    let mut scenario = orders();
    scenario["duration"] = json!("2s");
    scenario["chaos"] = json!({"kinds": ["partition", "crash"], "within": "500ms"});
    assert_advice_suffices(&scenario, "an election can take 1800 ms");
    assert_result(&folder_with(&scenario), "orders.json", 0, "--set chaos.within=2s");
}

#[test]
fn a_step_whose_recovery_is_never_judged_is_undecided() {
    let mut scenario = orders();
    scenario["chaos"] = json!(null);
    let recover = json!({"nodes": "server", "within": "20ms"});
    scenario["steps"] = json!([{"at": "1s", "do": {"recover": recover}}]);
    assert_result(&folder_with(&scenario), "test orders.json", 3, "an election can take");
}

#[test]
fn a_limit_of_events_has_a_value_that_suffices() {
    let mut scenario = orders();
    scenario["events_max"] = json!(50);
    assert_advice_suffices(&scenario, "stopped at the limit of events");
}

#[test]
fn a_sweep_that_judges_nothing_is_undecided() {
    let mut scenario = orders();
    scenario.as_object_mut().unwrap().retain(|key, _| key != "chaos" && key != "workload");
    scenario["duration"] = json!("1ms");
    assert_result(&folder_with(&scenario), "test orders.json", 3, "no invariant was judged");
}

#[test]
fn a_named_kind_of_fault_that_does_not_occur_is_named() {
    let mut scenario = orders();
    // The first fault would come after the last one must have ended.
    scenario["chaos"]["every"] = json!("950ms");
    let folder = folder_with(&scenario);
    assert_result(&folder, "test orders.json", 0, "the fault `crash` took effect in no seed");
    assert_result(&folder, "orders.json", 0, "took no effect in this seed: partition, crash");
    let (_, out, _) = folder_with(&orders()).texts("test orders.json --no-files");
    assert!(!out.contains("took effect in no seed"), "{out}");
}

#[test]
fn a_crash_does_not_stand_in_for_a_killed_process() {
    let mut scenario = orders();
    scenario["chaos"]["kinds"] = json!(["crash", "kill-process"]);
    let folder = folder_with(&scenario);
    let absent = |seed: u64| {
        let (_, _, notes) = folder.texts(&format!("orders.json --seed {seed} --no-files"));
        notes.split_once("in this seed: ").map(|(_, kinds)| kinds.trim().to_owned())
    };
    let all: Vec<_> = (0..12).map(absent).collect();
    for kinds in [None, Some("crash"), Some("kill-process")] {
        assert!(all.contains(&kinds.map(str::to_owned)), "{kinds:?}: {all:?}");
    }
    for kind in ["crash", "kill-process"] {
        let seed = all.iter().position(|absent| absent.as_deref() == Some(kind)).unwrap();
        let words = format!("sweep orders.json --seeds {seed}..{} --no-files", seed + 1);
        let (_, out, _) = folder.texts(&words);
        assert!(out.contains(&format!("the fault `{kind}` took effect in no seed")), "{out}");
        assert_eq!(out.matches("took effect in no seed").count(), 1, "{out}");
    }
}
