//! Systems that include ZooKeeper get more time to recover if its election is slow after an outage.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

/// A stored scenario in which ZooKeeper needs more than 6 minutes to elect a leader.
const STARVED: &str = "registry-zookeeper-votes-starve";

fn regression(name: &str) -> String {
    let path = format!("{}/tests/testdata/regressions/{name}.json", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(path).unwrap()
}

fn folder(scenario: &str) -> Folder {
    let folder = Folder::new("verdicts-slow-election");
    folder.file("s.json", scenario);
    folder
}

fn starved_with_limit(within: &str) -> Folder {
    folder(&regression(STARVED).replace(r#""within": "180s""#, &format!(r#""within": "{within}""#)))
}

#[test]
fn a_sound_system_recovers_late() {
    for name in [
        "hbase-slow-zookeeper-election",
        "hdfs-slow-zookeeper-election",
        "kafka-slow-zookeeper-election",
        STARVED,
    ] {
        assert_result(&folder(&regression(name)), "s.json", 0, "was late");
    }
}

#[test]
fn clients_get_their_usual_time_after_the_election() {
    for within in ["110s", "120s", "130s", "240s"] {
        assert_result(&starved_with_limit(within), "s.json", 0, "was late");
    }
}

#[test]
fn an_election_that_outlasts_the_wait_leaves_the_run_undecided() {
    assert_result(&starved_with_limit("90s"), "s.json", 3, "repeat their votes");
}

#[test]
fn an_epilogue_says_that_the_election_has_outlasted_it() {
    let mut scenario: Value = serde_json::from_str(&regression(STARVED)).unwrap();
    scenario["steps"].as_array_mut().unwrap().retain(|step| step["do"].get("recover").is_none());
    scenario["duration"] = json!("140s");
    scenario["operations"] =
        json!([{"at": "139s", "client": "c1", "operation": {"read": {"key": "app"}}}]);
    scenario["epilogue"] = json!({"duration": "90s"});

    assert_result(&folder(&scenario.to_string()), "s.json", 0, "ended stuck");
}

#[test]
fn a_slow_election_hides_no_bug() {
    for (name, mutant, invariant) in [
        ("hbase-slow-zookeeper-election", "lease-recovery-retried-fast", "regions-open"),
        ("registry-zookeeper-late-leader", "no-lookup-after-expiry", "operations-succeed"),
        ("registry-zookeeper-late-leader", "no-register-after-expiry", "live-instances-listed"),
        (
            "registry-zookeeper-unanswered-lookup",
            "no-register-after-expiry",
            "live-instances-listed",
        ),
    ] {
        let folder = folder(&regression(name));
        assert_result(&folder, "s.json", 0, "passed");

        let violated = format!("✕ violated {invariant}");
        assert_result(&folder, &format!("s.json --mutant {mutant}"), 1, &violated);
    }
}
