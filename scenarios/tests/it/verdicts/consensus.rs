//! Raft, Multi-Raft, Paxos and ZAB.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

/// A folder with a regression file as `s.json`.
fn with_regression(name: &str) -> Folder {
    let path = format!("{}/tests/testdata/regressions/{name}.json", env!("CARGO_MANIFEST_DIR"));
    let folder = Folder::new(name);
    folder.file("s.json", &std::fs::read_to_string(path).unwrap());
    folder
}

/// A folder with `s.json`: three Raft servers, of which `n1` leads, and then these steps.
fn with_raft(config: &Value, steps: &[Value]) -> Folder {
    let mut all = vec![json!({"at": "0ms", "do": {"fire": {"node": "n1", "timer": "election"}}})];
    all.extend_from_slice(steps);
    let scenario = json!({
        "format": 2,
        "name": "s",
        "family": "raft",
        "title": "Three servers",
        "lesson": "The first one leads.",
        "systems": [{"name": "raft", "protocol": "raft", "config": config}],
        "nodes": [{"count": 3, "prefix": "n", "role": {"server": {}}}],
        "duration": "3s",
        "steps": all
    });
    let folder = Folder::new("consensus-raft");
    folder.file("s.json", &scenario.to_string());
    folder
}

fn isolation(node: &str) -> Value {
    json!({"at": "300ms", "do": {"partition": {"groups": [[node], ["rest"]]}}})
}

#[test]
fn stale_lease_read_is_exempt_only_if_the_drift_caused_it() {
    let folder = with_regression("raft-lease-with-a-slow-clock");
    assert_result(&folder, "s.json --format json", 0, "clocks drift by more than the lease allows");
    let words = "s.json --set steps.1.do.clock-drift.ppm=-50000 --mutant local-read";
    assert_result(&folder, words, 1, "✕ violated no-stale-reads");
    assert_result(&folder, words, 1, "✕ violated linearizability");
}

#[test]
fn pause_delays_the_step_down_but_does_not_excuse_a_leader_that_stays() {
    let pause = json!({"at": "310ms", "do": {"pause": {"node": "n1"}}, "lasts": "1500ms"});
    let folder = with_raft(&json!({"check_quorum": true}), &[isolation("n1"), pause]);
    assert_result(&folder, "s.json", 0, "held isolated-leader-steps-down");
    for mutant in ["no-step-down", "active-forever"] {
        assert_result(&folder, &format!("s.json --mutant {mutant}"), 1, "n1 is still leader");
    }
}

#[test]
fn raft_server_with_all_commits_must_still_follow_a_leader() {
    let recovery =
        json!({"at": "1s", "do": {"recover": {"node": "all nodes", "within": "1900ms"}}});
    let folder = with_raft(&json!({"pre_vote": true}), &[isolation("n3"), recovery]);
    assert_result(&folder, "s.json", 0, "held followers-catch-up");
    let words = "s.json --mutant pre-candidate-ignores-leader";
    assert_result(&folder, words, 1, "n3 follows no leader");
}

#[test]
fn backlog_excuses_only_a_follower_that_advances() {
    let folder = with_regression("raft-backlog-takes-longer");
    assert_result(&folder, "s.json --format json", 0, "overtime_ms");
    assert_result(&folder, "s.json --mutant no-backtrack", 1, "n4 has not learned");
}

#[test]
fn zookeeper_server_that_does_not_rejoin_is_reported() {
    let folder = with_regression("zab-rejoin-after-power-loss");
    assert_result(&folder, "s.json --mutant no-call-back", 1, "n1 follows no leader");
}

#[test]
fn zookeeper_leader_is_not_established_by_its_own_list_of_learners() {
    let words = "zab-leader-loses-quorum@restarted-follower --mutant keeps-silent-learners";
    assert_result(&Folder::new("consensus-learners"), words, 1, "no leader has a quorum");
}

#[test]
fn older_data_is_a_known_limit_only_on_a_connection_without_a_new_handshake() {
    let folder = with_regression("zab-read-on-an-old-connection");
    assert_result(&folder, "s.json --format json", 0, "a connection that the session has left");
    // A server that accepts a client which is ahead of it violates the handshake.
    let output = folder.run("zab-client-returns@accepted --format json --no-files");
    let outcome = String::from_utf8(output.stdout).unwrap();
    assert!(outcome.contains("and then that at") && !outcome.contains("the session has left"));
}

#[test]
fn backoff_of_votes_makes_a_recovery_late() {
    let observer = with_regression("zab-vote-lost-on-a-half-open-link");
    assert_result(&observer, "s.json --format json", 0, "overtime_ms");
    let voters = with_regression("zab-votes-wait-for-a-retransmission");
    assert_result(&voters, "s.json --format json", 0, "overtime_ms");
    let words = "s.json --set steps.1.do.recover.within=6900ms";
    assert_result(&voters, words, 0, "held leader-established");
}

#[test]
fn a_voter_that_looks_late_waits_for_a_repetition() {
    let folder = with_regression("zab-late-voter-waits-for-a-repetition");
    let late = "`leader-established` was late: it held only at the check after 2 min";
    assert_result(&folder, "s.json", 0, &format!("! held {late}"));
    assert_result(&folder, "s.json --lang zh", 0, "超出了时限");

    // A file that insists on its time limit fails.
    let words = r#"s.json --set expect.holds=["leader-established"]"#;
    assert_result(&folder, words, 1, &format!("✕ not met {late}"));
}

#[test]
fn a_voter_that_old_votes_have_misled_waits_for_a_repetition() {
    let folder = with_regression("zab-old-votes-end-an-election");
    let late = "`leader-established` was late: it held only at the check after 4 min";
    assert_result(&folder, "s.json", 0, &format!("! held {late}"));
    assert_result(&folder, "sweep s.json --seeds 100", 0, "recovered late");

    let with_bug = "sweep s.json --seeds 40 --mutant no-quorum-check";
    assert_result(&folder, with_bug, 1, "`leader-established` was violated in 40 of 40 seeds");
}

#[test]
fn a_dirty_snapshot_explains_its_consequences_and_hides_no_mutant() {
    let folder = with_regression("zab-dirty-snapshot-spreads");
    let (code, summary) = folder.summary("sweep s.json --seeds 60");
    assert_eq!(code, 0, "{summary}");
    let violated = summary["violated"].as_array().unwrap();
    for name in ["durability", "leader-completeness", "sequential-consistency"] {
        assert!(violated.iter().any(|it| it["invariant"] == name), "{name}: {summary}");
    }

    let words = "s.json --mutant ack-before-fsync --set disk.sync=30ms";
    assert_result(&folder, words, 1, "✕ violated durability");

    // This mutant contradicts itself in its writes, for which no dirty read is to blame.
    let (_, summary) = folder.summary("sweep s.json --seeds 40 --mutant check-without-proposals");
    let mut violated = summary["violated"].as_array().unwrap().iter();
    let is_found =
        |it: &&Value| it["invariant"] == "sequential-consistency" && it["expected"] == false;
    assert!(violated.find(is_found).unwrap()["seeds"].as_u64() > Some(35), "{summary}");
}

#[test]
fn removed_server_can_keep_the_only_candidate_in_an_old_term() {
    let folder = with_regression("raft-removed-server-outruns-the-candidate");
    assert_result(&folder, "s.json --format json", 0, "n3 has old members and keeps the voters");
}

#[test]
fn chaos_with_slow_links_or_changing_members_judges_its_recovery() {
    let folder = Folder::new("consensus-recovery");
    for scenario in ["raft-chaos@slow-links", "raft-chaos-members", "raft-chaos-members@joint"] {
        assert_result(&folder, scenario, 0, "held requests-answered");
    }
}

#[test]
fn waits_of_a_client_for_several_groups_count_together() {
    let words = "multi-raft-chaos --mutant keeps-stale-map --set chaos.until=500ms \
                 --set chaos.within=4s --set duration=5s --set workload.0.until=4500ms \
                 --set config.raft.client_give_up=400ms";
    assert_result(&Folder::new("consensus-groups"), words, 1, "c3 has waited for a reply");
}

#[test]
fn group_is_stable_although_its_previous_leader_is_a_follower() {
    let words = "multi-raft-chaos --mutant common-election --seed 36";
    assert_result(&Folder::new("consensus-stable"), words, 1, "although the group had no fault");
}

#[test]
fn session_expires_only_after_its_timeout() {
    let folder = Folder::new("consensus-expiry");
    let words = "zab-service-registry --mutant expires-early";
    assert_result(&folder, words, 1, "of silence, but its timeout is");
}

#[test]
fn paxos_learner_must_ask_for_a_missed_decision() {
    let folder = with_regression("paxos-server-asks-for-the-decree");
    assert_result(&folder, "s.json --mutant no-query", 1, "n3 has learned no value");
}

#[test]
fn random_settings_leave_time_for_liveness() {
    let folder = Folder::new("consensus-judged");
    for (scenario, property) in [
        ("raft-chaos@slow-links", "election-liveness"),
        ("paxos-chaos", "termination"),
        ("zab-chaos", "leader-established"),
    ] {
        let words = format!("sweep {scenario} --randomize --seeds 0..8 --format json --no-files");
        let summary: Value = serde_json::from_slice(&folder.run(&words).stdout).unwrap();
        let judged = &summary["judged"][property];
        assert!(judged["percent"].as_u64().unwrap() >= 70, "{scenario}: {judged}");
    }
}

#[test]
fn a_later_accepted_epoch_is_a_known_limit_of_zookeeper() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/findings/zookeeper-later-epoch.json");
    let folder = Folder::new("later-epoch");
    folder.file("s.json", &std::fs::read_to_string(path).unwrap());
    assert_result(&folder, "s.json", 0, "known limit: a server that has accepted a later epoch");
    let words = "s.json --set nodes.1.durable.accepted_epoch=1";
    assert_result(&folder, words, 1, "`servers-rejoin` was not violated");
}

#[test]
fn rounds_shorter_than_a_reply_delay_the_termination_of_three_phase_commit() {
    let changes = [
        "config.commit_quorum=3",
        "config.doubt_timeout=500ms",
        "config.resend=300ms",
        "config.client_retry=50ms",
        "nodes.4.count=1",
        r#"network.delay={"uniform":{"min":"1ms","max":"90ms"}}"#,
        "workload.0.mix.read=1",
        "workload.1.mix.increment=2",
        r#"chaos.kinds=["delay","loss","corrupt","clock-step","crash-in-step"]"#,
        r#"chaos.lasts={"min":"50ms","max":"300ms"}"#,
        "chaos.down_max=2",
        "chaos.within=4888ms",
        "duration=12988ms",
        "workload.0.until=9808ms",
        "workload.1.until=9808ms",
        r#"expect={"may-violate":["non-blocking"]}"#,
    ];
    let words = format!("txn3-chaos@combined --seed 13003873 --set {}", changes.join(" --set "));
    assert_result(
        &Folder::new("short-rounds"),
        &format!("{words} --format json"),
        0,
        "overtime_ms",
    );
}

#[test]
fn member_with_an_old_configuration_can_outrun_the_candidates_of_etcd() {
    let folder = with_regression("raft-member-outruns-the-candidates");
    assert_result(&folder, "s.json --format json", 3, "n5 has old members and keeps the voters");
}

#[test]
fn timeouts_in_ticks_that_cannot_decide_an_election_are_named() {
    let steps = [
        json!({"at": "400ms", "do": {"crash": {"node": "n1"}}}),
        json!({"at": "410ms", "do": {"recover": {"node": ["n2", "n3"], "within": "2500ms"}}}),
    ];
    // Both bounds are in different ticks, but only the lower one can be drawn.
    let config = json!({"tick": "20ms", "election_timeout": {"min": "150ms", "max": "160ms"}});
    assert_result(&with_raft(&config, &steps), "s.json", 3, "the same number of ticks");
}

#[test]
fn a_race_that_no_eligible_candidate_can_win_is_named() {
    assert_result(&with_regression("raft-endless-race"), "s.json", 0, "with an old log");
}

#[test]
fn an_account_can_begin_overdrawn() {
    let folder = Folder::new("verdicts-consensus");
    for debt in ["role.participant.accounts.fay=-7", r#"durable={"store":{"fay":-7}}"#] {
        let words = format!("sweep txn2-chaos --seeds 20 --set nodes.3.{debt}");
        assert_result(&folder, &words, 0, "txn2-chaos");
    }
}
