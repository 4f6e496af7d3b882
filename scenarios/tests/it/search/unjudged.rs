//! What was asked for happens, or the result says why it did not and what would suffice.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::cli::accounts::orders;
use crate::support::folder::{Folder, assert_result};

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
fn a_late_recovery_fails_only_if_its_property_is_named() {
    let folder = folder_with(&restart_of_all("20ms"));
    assert_result(&folder, "sweep orders.json --seeds 5", 0, "5 of 5 seeds recovered late");
    let named = r#"sweep orders.json --seeds 5 --set expect={"holds":["election-liveness"]}"#;
    assert_result(&folder, named, 1, "`election-liveness` was late");
    // The worst case takes 1800 ms.
    assert_result(&folder_with(&restart_of_all("1s")), named, 0, "✓ passed");
}

#[test]
fn a_liveness_bug_is_violated_however_short_the_time_limit_is() {
    let folder = Folder::new("unjudged");
    let words = "sweep txn2-chaos --seeds 40 --set chaos.within=20ms --set expect.holds=all";
    assert_result(&folder, words, 0, "recovered late");
    assert_result(&folder, &format!("{words} --mutant never-ask"), 1, "`termination` was violated");
}

#[test]
fn a_failure_without_a_worst_case_has_its_reason_and_a_change_that_suffices() {
    let mut scenario = restart_of_all("1s");
    scenario["network"] = json!({"delay": "400ms"});
    assert_result(&folder_with(&scenario), "orders.json", 1, "also stuck without any fault");

    scenario["expect"]["may-violate"] = json!(["operations-succeed"]);
    assert_advice_suffices(&scenario, "but the minimum election timeout is");
    assert_result(&folder_with(&scenario), "orders.json", 3, "? undecided `election-liveness`");
}

#[test]
fn a_system_that_never_serves_fails() {
    let words = "sweep orders.json --seeds 20 --set network.delay=400ms";
    assert_result(&folder_with(&orders()), words, 1, "also stuck without any fault");
}

#[test]
fn blocking_without_a_fault_is_no_known_limit() {
    let folder = Folder::new("unjudged");
    for protocol in ["two-phase-commit", "three-phase-commit"] {
        folder.run(&format!("new {protocol}"));
        let sets = r#"--set config.doubt_max=1ms --set expect={"exemptions":true}"#;
        let words = format!("sweep my-{protocol}.json --seeds 3 {sets}");
        assert_result(&folder, &words, 1, "`doubt_max` sets this limit");
    }
}

#[test]
fn the_epilogue_checks_the_recovery_of_a_sweep_without_a_time_limit() {
    let words = "sweep txn2-chaos --seeds 40 --set chaos.within=null --set expect.holds=all";
    assert_result(&Folder::new("unjudged"), words, 0, "passed");

    let with_bug = format!("{words} --mutant never-ask");
    assert_result(&Folder::new("unjudged"), &with_bug, 1, "`termination` was violated");
}

#[test]
fn a_client_that_works_off_its_queue_is_late() {
    let words = "sweep zab-chaos --randomize --seeds 99500236..99500237";
    assert_result(&Folder::new("unjudged"), words, 0, "recovered late");
}

#[test]
fn a_step_that_ends_the_wait_for_a_recovery_leaves_it_undecided() {
    let recover = json!({"recover": {"nodes": "server", "within": "1s"}});
    for action in [recover, json!({"crash": {"node": "n1"}})] {
        let mut scenario = restart_of_all("20ms");
        scenario["steps"].as_array_mut().unwrap().push(json!({"at": "1050ms", "do": action}));
        assert_result(&folder_with(&scenario), "sweep orders.json --seeds 3", 3, "did not recover");
    }
}

/// All servers crash, and must elect a leader within this time.
fn restart_of_all(within: &str) -> Value {
    let mut scenario = orders();
    scenario["chaos"] = json!(null);
    scenario["duration"] = json!("3s");
    scenario["steps"] = json!([
        {"at": "900ms", "do": {"crash": {"node": "server"}}},
        {"at": "1s", "do": {"recover": {"nodes": "server", "within": within}}},
    ]);
    scenario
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
    scenario["epilogue"] = Value::Null;
    assert_result(&folder_with(&scenario), "test orders.json", 3, "no invariant was checked");
}

#[test]
fn a_named_kind_of_fault_that_does_not_occur_is_named() {
    let mut scenario = orders();
    // The first fault would come after the last one must have ended.
    scenario["chaos"]["every"] = json!({"min": "950ms", "max": "950ms"});
    assert_result(&folder_with(&scenario), "test orders.json", 3, "no random fault fits");

    // A fault could fit, but hardly any seed draws so short an interval.
    scenario["chaos"]["every"] = json!({"min": "800ms", "max": "3600s"});
    let folder = folder_with(&scenario);
    assert_result(&folder, "test orders.json", 0, "took effect in no seed: `crash`, `partition`");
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
