//! Raft isn't blamed if an unfinished membership change prevents or delays an election.

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

const NOT_ELECTABLE: &str = "has a different configuration, and no recovered server can be elected";

/// A folder with `s.json`, in which n1 becomes leader and a client keeps writing.
fn folder(servers: u32, steps: &[Value]) -> Folder {
    let election = json!({"at": "0ms", "do": {"fire": {"node": "n1", "timer": "election"}}});
    let scenario = json!({
        "protocol": "raft",
        "nodes": servers,
        "duration": "10s",
        "workload": [{"clients": "client", "every": "200ms", "keys": ["x"], "mix": {"write": 1}}],
        "steps": ([&[election], steps].concat())
    });

    let folder = Folder::new("verdicts-unfinished-change");
    folder.file("s.json", &scenario.to_string());
    folder
}

/// n1 gets a command for a server.
fn change(at: &str, command: &str, server: &str) -> Value {
    json!({"at": at, "do": {"admin": {"node": "n1", "command": {command: {"server": server}}}}})
}

fn isolate(at: &str, server: &str) -> Value {
    json!({"at": at, "do": {"cut": {"from": server, "both": true}}})
}

fn recover(at: &str, servers: &[&str]) -> Value {
    json!({"at": at, "do": {"recover": {"node": servers, "within": "6s"}}})
}

/// n1 demotes itself, so n2 is a majority in the new configuration, but not in the old one.
#[test]
fn raft_only_has_to_recover_in_a_configuration_that_has_reached_the_servers() {
    let with_cut_at =
        |at| folder(2, &[change("1s", "demote", "n1"), isolate(at, "n1"), recover("2s", &["n2"])]);

    let missed = with_cut_at("1s");
    assert_result(&missed, "s.json", 3, &format!("election-liveness: n2 {NOT_ELECTABLE}"));
    assert_result(&missed, "s.json --lang zh", 3, "n2 的配置不同");
    assert_result(&missed, "test s.json --seeds 20", 3, "1 undecided");

    assert_result(&with_cut_at("1500ms"), "test s.json --seeds 20", 0, "1 passed");
}

/// n2 misses the same change, but n1 recovers as well and can still be elected.
#[test]
fn a_missed_configuration_hides_no_bug_if_a_server_can_be_elected() {
    let cut = json!({"at": "1s", "do": {"cut": {"from": "n1"}}});
    let folder = folder(2, &[change("1s", "demote", "n1"), cut, recover("2s", &["n1", "n2"])]);

    assert_result(&folder, "test s.json --seeds 20", 0, "1 passed");

    let with_bug = "sweep s.json --seeds 20 --mutant candidate-gives-up";
    assert_result(&folder, with_bug, 1, "`election-liveness` was violated in 20 of 20 seeds");
}

/// n3 has a majority in its own configuration, but it needs the vote of n2, whose log is longer.
/// n2's configuration has four voters, so n2 can't win either.
#[test]
fn a_majority_does_not_count_if_it_refuses_the_candidate() {
    let steps = [
        change("500ms", "demote", "n4"),
        isolate("1s", "n3"),
        change("1200ms", "promote", "n4"),
        change("2s", "demote", "n4"),
        isolate("2s", "n1"),
        isolate("2s", "n4"),
        recover("3s", &["n2", "n3"]),
    ];

    assert_result(&folder(4, &steps), "sweep s.json --seeds 20", 3, NOT_ELECTABLE);
}

/// Only n1 has its own demotion, so it needs the vote of n2, which has replaced it as leader.
/// n3 needs the vote of n1, whose log is longer because n3 got nothing from n2.
#[test]
fn the_configuration_of_a_deposed_leader_can_prevent_an_election() {
    let steps = [
        isolate("1s", "n1"),
        change("1s", "demote", "n1"),
        json!({"at": "1s", "do": {"fire": {"node": "n2", "timer": "election"}}}),
        json!({"at": "1s", "do": {"hold": {"from": "n2", "kind": "AppendEntries"}}}),
        isolate("1050ms", "n2"),
        recover("2s", &["n1", "n3"]),
    ];

    assert_result(&folder(3, &steps), "sweep s.json --seeds 20", 3, NOT_ELECTABLE);
}

/// Only n2 can win, and it needs the vote of n3, which still takes n2 for a learner.
#[test]
fn a_voter_with_an_old_configuration_can_delay_an_election() {
    let steps = [
        change("500ms", "demote", "n2"),
        change("800ms", "promote", "n2"),
        isolate("800ms", "n3"),
        change("900ms", "demote", "n1"),
        isolate("1s", "n4"),
        recover("1050ms", &["n1", "n2", "n3"]),
    ];
    let folder = folder(4, &steps);

    assert_result(&folder, "sweep s.json --seeds 200", 0, "recovered late");

    // The extra time is limited, so it hides no bug that prevents an election.
    for mutant in ["candidate-gives-up", "same-timeouts"] {
        let with_bug = format!("sweep s.json --seeds 20 --mutant {mutant}");
        assert_result(&folder, &with_bug, 1, "`election-liveness` was violated");
    }

    // With such similar timeouts, there's no worst case, so only the check at the end finds a bug.
    let narrow = "sweep s.json --seeds 20 --set config.election_timeout=150ms..151ms";
    assert_result(&folder, narrow, 0, "recovered late");
    assert_result(
        &folder,
        &format!("{narrow} --mutant candidate-gives-up"),
        1,
        "`operations-succeed`",
    );
}

/// n1 is removed and added again. It leads by the time it exits, which is when it gets a command.
#[test]
fn an_etcd_member_that_exits_has_not_refused_a_command() {
    let admin = |at, node, command| json!({"at": at, "do": {"admin": {"node": node, "command": command}}, "may_miss": true});
    let steps = [
        json!({"at": "3300ms", "do": {"crash": {"node": "n1", "of": "machine"}}, "lasts": "1598ms"}),
        admin("4s", "n2", json!({"transfer": {"to": "n3"}})),
        admin("5s", "n3", json!({"remove": {"server": "n1"}})),
        admin("5s", "n3", json!({"transfer": {"to": "n1"}})),
        admin("5100ms", "n3", json!({"add-voter": {"server": "n1"}})),
        admin("6250ms", "n1", json!({"transfer": {"to": "n3"}})),
    ];
    let scenario =
        json!({"protocol": "etcd", "nodes": 3, "duration": "7s", "steps": steps, "epilogue": null});

    let folder = Folder::new("verdicts-removed-leader");
    folder.file("s.json", &scenario.to_string());
    assert_result(&folder, "sweep s.json --seeds 300", 0, "passed");
}
