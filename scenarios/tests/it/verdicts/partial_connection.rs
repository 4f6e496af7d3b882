//! A recovery isn't judged while a server outside it can still disturb the others.

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

const PROTOCOLS: [&str; 3] = ["quorum-primary", "raft", "zab"];

/// Four of five servers recover, and the fault goes on at n1.
fn folder(protocol: &str, fault: &Value) -> Folder {
    let recover = json!({"recover": {"node": ["n2", "n3", "n4", "n5"], "within": "6s"}});
    let scenario = json!({
        "protocol": protocol,
        "nodes": 5,
        "duration": "9s",
        "workload": [{"clients": "client", "every": "100ms", "keys": ["x"], "mix": {"write": 1}}],
        "steps": [{"at": "2s", "do": fault}, {"at": "2s", "do": recover}]
    });

    let folder = Folder::new("verdicts-partial-connection");
    folder.file("s.json", &scenario.to_string());
    folder
}

#[test]
fn a_partially_connected_server_leaves_the_recovery_undecided() {
    let faults =
        [json!({"cut": {"to": "n1"}}), json!({"burst-loss": {"burst": 47, "rate": "30%"}})];

    for protocol in PROTOCOLS {
        for fault in &faults {
            let reason = "n1 is only partially connected";
            assert_result(&folder(protocol, fault), "test s.json --seeds 40", 3, reason);
        }
    }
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
