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
    folder_of(&scenario(protocol, &json!([step, {"at": "2s", "do": recover_without_n1()}])))
}

fn recover_without_n1() -> Value {
    json!({"recover": {"node": ["n2", "n3", "n4", "n5"], "within": "6s"}})
}

/// Five servers, and a client that keeps writing.
fn scenario(protocol: &str, steps: &Value) -> Value {
    json!({
        "protocol": protocol,
        "nodes": 5,
        "duration": "9s",
        "workload": [{"clients": "client", "every": "100ms", "keys": ["x"], "mix": {"write": 1}}],
        "steps": steps
    })
}

fn folder_of(scenario: &Value) -> Folder {
    let folder = Folder::new("verdicts-partial-connection");
    folder.file("s.json", &scenario.to_string());
    folder
}

/// Some seeds may have no verdict. `remark` shows that the fault had its effect.
fn assert_nothing_violated(scenario: &Value, remark: &str) {
    let (code, out, _) = folder_of(scenario).texts("sweep s.json --seeds 100");
    assert!([0, 3].contains(&code) && out.contains(remark), "{out}");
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
    assert_result(&folder, with_bug, 1, "`servers-rejoin` was violated in 40 of 40 seeds");
}

#[test]
fn a_paused_server_hides_no_bug() {
    let steps = [
        json!({"at": "2s", "do": {"pause": "n1"}}),
        json!({"at": "2s", "lasts": "500ms", "do": {"pause": "n1"}}),
        json!({"at": "2s", "lasts": "5990ms", "do": {"pause": "n1"}}),
        json!({"at": "7990ms", "lasts": "1ms", "do": {"pause": "n1"}}),
    ];

    for step in &steps {
        let folder = folder_with_step("quorum-primary", step);
        assert_result(&folder, "sweep s.json --seeds 40", 0, "7 invariants");

        let with_bug = "sweep s.json --seeds 40 --mutant write-to-majority-only";
        assert_result(&folder, with_bug, 1, "`servers-rejoin` was violated in 40 of 40 seeds");
    }
}

/// Only n2 hears n1, and neither is part of the recovery. n1 raises n2's term again and again, and
/// n2 passes it on.
#[test]
fn nobody_is_blamed_for_a_server_that_disturbs_through_another() {
    let core = ["n3", "n4", "n5"];
    let core_and_client = ["n3", "n4", "n5", "client"];
    let steps = json!([
        {"at": "2s", "do": {"cut": {"from": "n1", "to": core_and_client, "both": true}}},
        {"at": "2s", "do": {"cut": {"from": "n2", "to": "n1"}}},
        {"at": "2s", "do": {"recover": {"node": core, "within": "6s"}}}
    ]);

    for (protocol, config) in
        [("quorum-primary", json!({})), ("raft", json!({"pre_vote": false, "check_quorum": false}))]
    {
        let mut scenario = scenario(protocol, &steps);
        scenario["config"] = config;
        scenario["network"] = json!({"delay": "30ms"});

        assert_nothing_violated(&scenario, "recovered late");
    }
}

/// n1 to n3 recover, and only n4 hears n5. In ZAB, n4 passes on the votes for n5, so the others
/// elect a server that they can't reach. If there's a `crash_at`, n5 crashes then.
fn relayed_by_n4(protocol: &str, within: &str, crash_at: Option<&str>) -> Value {
    let core_and_client = ["n1", "n2", "n3", "client"];
    let mut steps = vec![
        json!({"at": "2s", "do": {"cut": {"from": "n5", "to": core_and_client, "both": true}}}),
        json!({"at": "2s", "do": {"recover": {"node": ["n1", "n2", "n3"], "within": within}}}),
    ];
    steps.extend(crash_at.map(|at| json!({"at": at, "do": {"crash": "n5"}})));

    scenario(protocol, &json!(steps))
}

#[test]
fn zab_is_not_blamed_for_votes_that_another_server_passes_on() {
    assert_nothing_violated(&relayed_by_n4("zab", "6s", None), "recovered late");
}

/// ZAB's worst case is 6 s, and it only starts when n5 has crashed.
#[test]
fn a_short_time_limit_allows_for_the_worst_case_after_a_disturbance() {
    assert_nothing_violated(&relayed_by_n4("zab", "1s", Some("6s")), "recovered late");
}

#[test]
fn a_disturbance_through_another_server_only_hides_a_bug_while_it_lasts() {
    let with_bug = "sweep s.json --seeds 40 --mutant first-commit-needs-all";
    // n5 receives nothing, so it keeps starting elections and raises the term of n4.
    let with_deaf_n5 = |crash_at| {
        let mut scenario = relayed_by_n4("raft", "6s", crash_at);
        let cut = json!({"at": "2s", "do": {"cut": {"from": "n4", "to": "n5"}}});
        scenario["steps"].as_array_mut().unwrap().insert(0, cut);
        scenario["config"] = json!({"pre_vote": false, "check_quorum": false});
        folder_of(&scenario)
    };

    let lasting = with_deaf_n5(None);
    assert_result(&lasting, with_bug, 3, "did not recover, and have no verdict");

    let ended = with_deaf_n5(Some("7900ms"));
    assert_result(&ended, "sweep s.json --seeds 40", 0, "passed");
    assert_result(&ended, with_bug, 1, "`requests-answered` was violated");
}

#[test]
fn nobody_is_blamed_for_delayed_messages_of_a_crashed_server() {
    let steps = json!([
        {"at": "1s", "do": {"cut": {"to": "n1"}}},
        {"at": "1s", "do": {"delay": {"from": "n1", "takes": "8s"}}},
        {"at": "9s", "do": {"crash": "n1"}},
        {"at": "9s", "do": recover_without_n1()}
    ]);
    let mut scenario = scenario("quorum-primary", &steps);
    scenario["duration"] = json!("16s");
    scenario["config"] = json!({"client_retry": "300ms", "takeover_timeout": "100ms"});
    scenario["network"] = json!({"delay": "15ms"});

    assert_nothing_violated(&scenario, "recovered late");
}

#[test]
fn a_single_write_without_a_reply_is_no_recovery() {
    let steps = json!([
        {"at": "2s", "do": {"cut": {"from": "client", "to": "n1"}}},
        {"at": "2s", "do": recover_without_n1()},
        {"at": "3s", "do": {"write": {"key": "x", "value": 1}}}
    ]);
    let mut scenario = scenario("quorum-primary", &steps);
    scenario["workload"] = json!([]);

    assert_result(&folder_of(&scenario), "s.json --seed 5", 3, "n1 is only partially connected");
}

#[test]
fn the_protocol_is_not_blamed_for_a_client_that_cannot_leave_a_faulty_server() {
    for fault in [json!({"crash": "n1"}), json!({"pause": "n1"}), json!({"cut": {"from": "n1"}})] {
        let steps = json!([{"at": "2s", "do": fault}, {"at": "2s", "do": recover_without_n1()}]);
        let mut scenario = scenario("quorum-primary", &steps);
        scenario["config"] = json!({"client_retry": "500ms", "client_give_up": "500ms"});
        // The check at the end blames these settings.
        scenario["expect"] = json!({"may-violate": ["operations-succeed"]});

        let reason = "c1 never leaves n1, which can't reply to it";
        assert_result(&folder_of(&scenario), "sweep s.json --seeds 40", 3, reason);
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

#[test]
fn a_silent_server_hides_no_bug_in_an_epilogue() {
    let steps = json!([{"at": "1s", "do": {"cut": {"from": "n1"}}}]);
    let folder = folder_of(&scenario("quorum-primary", &steps));

    assert_result(&folder, "sweep s.json --seeds 40", 0, "7 invariants");

    let with_bug = "sweep s.json --seeds 40 --mutant write-to-majority-only";
    assert_result(&folder, with_bug, 1, "`servers-rejoin` was violated in 40 of 40 seeds");
}
