//! A system isn't blamed if a server outside the recovery can still disturb the others.

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

const PROTOCOLS: [&str; 3] = ["quorum-primary", "raft", "zab"];

/// Four of five servers recover, so the fault only remains at n1.
fn folder(protocol: &str, fault: &Value) -> Folder {
    folder_with_step(protocol, &json!({"at": "2s", "do": fault}))
}

/// The recovery begins at 2 s and has 6 s, and the step injects the fault.
fn folder_with_step(protocol: &str, step: &Value) -> Folder {
    let recover = json!({"recover": {"node": ["n2", "n3", "n4", "n5"], "within": "6s"}});
    let scenario = json!({
        "protocol": protocol,
        "nodes": 5,
        "duration": "9s",
        "workload": [{"clients": "client", "every": "100ms", "keys": ["x"], "mix": {"write": 1}}],
        "steps": [step, {"at": "2s", "do": recover}]
    });

    let folder = Folder::new("verdicts-partial-connection");
    folder.file("s.json", &scenario.to_string());
    folder
}

#[test]
fn raft_and_zab_do_not_judge_a_recovery_with_a_partially_connected_server() {
    let faults = [
        (json!({"cut": {"to": "n1"}}), "n1 is only partially connected"),
        (json!({"loss": {"from": "n1", "rate": "30%"}}), "n1 is only partially connected"),
        (json!({"pause": "n1"}), "n1 is impaired"),
    ];

    for protocol in ["raft", "zab"] {
        for (fault, reason) in &faults {
            assert_result(&folder(protocol, fault), "test s.json --seeds 40", 3, reason);
        }
    }
}

#[test]
fn quorum_primary_passes_if_it_recovers_despite_a_faulty_server() {
    let servers = ["n2", "n3", "n4", "n5"];
    let faults = [
        json!({"pause": "n1"}),
        json!({"duplicate": {"from": "n1", "rate": "10%"}}),
        json!({"loss": {"from": "n1", "rate": "100%"}}),
        json!({"cut": {"from": "n1", "to": servers, "both": true}}),
    ];

    for fault in &faults {
        assert_result(&folder("quorum-primary", fault), "test s.json --seeds 40", 0, "1 passed");
    }
}

#[test]
fn quorum_primary_is_not_blamed_for_a_primary_that_its_client_cannot_reach() {
    let folder = folder("quorum-primary", &json!({"cut": {"from": "client", "to": "n1"}}));

    assert_result(&folder, "sweep s.json --seeds 40", 3, "n1 is only partially connected");
}

#[test]
fn quorum_primary_gets_more_time_after_a_partial_connection_that_ends_late() {
    let step =
        json!({"at": "2s", "lasts": "5900ms", "do": {"cut": {"from": "client", "to": "n1"}}});
    let folder = folder_with_step("quorum-primary", &step);

    assert_result(&folder, "sweep s.json --seeds 40", 0, "recovered late");

    let with_bug = "sweep s.json --seeds 40 --mutant write-to-majority-only";
    assert_result(&folder, with_bug, 3, "40 of 40 seeds did not recover");
}

#[test]
fn the_others_must_recover_without_a_server_that_they_cannot_hear() {
    let faults = [json!({"cut": {"from": "n1"}}), json!({"crash": {"node": "n1"}})];

    for protocol in PROTOCOLS {
        for fault in &faults {
            assert_result(&folder(protocol, fault), "test s.json --seeds 40", 0, "1 passed");
        }
    }
}

#[test]
fn a_silent_server_hides_no_bug() {
    let folder = folder("quorum-primary", &json!({"cut": {"from": "n1"}}));
    let words = "sweep s.json --seeds 40 --mutant write-to-majority-only";

    assert_result(&folder, words, 1, "servers-rejoin");
}

#[test]
fn a_silent_server_hides_no_bug_in_an_epilogue() {
    let scenario = json!({
        "protocol": "quorum-primary",
        "nodes": 5,
        "duration": "3s",
        "workload": [{"clients": "client", "every": "100ms", "keys": ["x"], "mix": {"write": 1}}],
        "steps": [{"at": "1s", "do": {"cut": {"from": "n1"}}}]
    });
    let folder = Folder::new("verdicts-silent-epilogue");
    folder.file("s.json", &scenario.to_string());

    assert_result(&folder, "sweep s.json --seeds 40", 0, "7 invariants");

    let with_bug = "sweep s.json --seeds 40 --mutant write-to-majority-only";
    assert_result(&folder, with_bug, 1, "`servers-rejoin` was violated in 40 of 40 seeds");
}
