//! What is accepted as a known limit or an initial state, and what is still reported.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::path::Path;

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

fn read(path: &str) -> Value {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
    std::fs::read_to_string(path).unwrap().parse().unwrap()
}

fn finding(name: &str) -> Value {
    let text = read(&format!("../docs/findings/{name}.json")).to_string();
    partitura::internal::failure::Failure::parse(scenarios::registry::shipped(), name, &text)
        .unwrap()
        .run
}

#[test]
fn a_known_limit_is_accepted_only_on_request() {
    let folder = Folder::new("exemptions-limits");
    for (name, source, other) in [
        ("redis-cluster-two-winners", "FailoverAuthIfNeeded", "acknowledged-writes-survive"),
        ("redis-cluster-unelected-epoch", "ConfigEpochCollision", "acknowledged-writes-survive"),
        ("sentinel-two-masters", "sentinelProcessHelloMessage", "acknowledged-writes-survive"),
        ("zookeeper-two-holders", "Programmer's Guide", "no-interleaved-writes"),
        ("zookeeper-dirty-snapshot", "ZOOKEEPER-1549", "history-prefix"),
    ] {
        let mut run = finding(name);
        let seed = run["seed"].as_u64().unwrap();
        run["expect"] = json!({"may-violate": [other]});
        assert_result(folder.file("s.json", &run.to_string()), "s.json", 1, source);
        run["expect"]["exemptions"] = json!(true);
        let sweep = format!("sweep s.json --seeds {seed}..{}", seed + 1);
        assert_result(folder.file("s.json", &run.to_string()), &sweep, 0, "! known limit");
        let full = format!("{sweep} --detail full");
        assert_result(&folder, &full, 0, source);
        assert_result(&folder, &full, 0, "excused in 1 of 1 seed (100 %)");
        assert_result(&folder, &format!("{sweep} --format json"), 0, r#""excused_seeds": 1"#);
    }
}

#[test]
fn limits_of_wipes_addresses_and_old_votes_are_named() {
    let folder = Folder::new("exemptions-named");
    let sentinels = "sentinel-settings-and-addresses";
    let overlap = "sentinel-overlap-outlives-its-leader";
    for (file, variant, invariant, source) in [
        (sentinels, "@wiped-sentinels-repeat-an-epoch", "one-leader-per-epoch", "initSentinel"),
        (sentinels, "@wiped-sentinels-promote-another", "sentinels-agree", "initSentinel"),
        (sentinels, "@all-servers-move", "failed-master-replaced", "sentinelSelectSlave"),
        ("sentinel-promoted-replica-dies", "", "failed-master-replaced", "FailoverDetectEnd"),
        ("sentinel-promotion-overruled", "", "failed-master-replaced", "an earlier failover"),
        ("sentinel-master-lost-in-tilt", "", "failed-master-replaced", "during other faults"),
        ("redlock-key-expires-before-crash", "", "mutual-exclusion", "a wrong clock"),
        ("cluster-old-votes-after-a-collision", "", "views-converge", "clusterHandleSlaveFailover"),
        (overlap, "", "one-leader-per-epoch", "a later epoch"),
        (overlap, "", "failed-master-replaced", "overlapping"),
        ("sentinel-overlap-splits-the-voters", "", "failed-master-replaced", "overlapping"),
        ("cluster-snapshot-of-a-former-replica", "", "keys-at-owner", "loadDataFromDisk"),
        ("cluster-old-votes-before-a-crash", "", "views-converge", "clusterHandleSlaveFailover"),
        ("cluster-source-takes-slot-back", "", "views-converge", "before it gives it up"),
        ("cluster-rival-stays-down", "", "views-converge", "while both masters run"),
        ("cluster-wins-old-election", "", "views-converge", "an old election"),
        ("cluster-ping-is-lost", "", "members-rejoin", "lost with the power of its peer"),
        ("sentinel-wiped-voter-splits-the-epoch", "", "failed-master-replaced", "at epoch 0"),
        ("sentinel-misses-a-failover", "", "failed-master-replaced", "has missed a failover"),
        ("redis-full-sync-loop", "", "replicas-catch-up", "client-output-buffer-limit"),
        ("sentinel-counted-twice", "", "failed-master-replaced", "counts twice"),
        ("sentinel-slow-votes-split", "", "failed-master-replaced", "slow requests"),
        ("cluster-new-owner-stays-down", "", "views-converge", "with its former owner"),
        ("txn3-forgotten-vote-misses-the-commit", "", "linearizability", "does not bind"),
        ("sentinel-reset-elects-itself", "", "sentinels-agree", "sentinelGetLeader"),
        ("cluster-clock-back-no-pings", "", "failure-detected", "clusterCron"),
        ("cluster-clock-back-keeps-fail", "", "members-rejoin", "clusterCron"),
        ("cluster-clock-back-late-snapshot", "", "members-rejoin", "shouldStartChildReplication"),
        ("cluster-promoted-before-deletions", "", "keys-at-owner", "can be promoted first"),
        ("cluster-target-fails-over", "", "keys-at-owner", "does not import their slot"),
        ("cluster-both-sides-fail-over", "", "keys-at-owner", "does not continue"),
        ("sentinel-crash-before-disk-error", "", "config-epoch-order", "sentinelFlushConfig"),
        ("cluster-votes-of-a-won-election", "", "views-converge", "clusterHandleSlaveFailover"),
        ("cluster-replicas-follow-each-other", "", "members-rejoin", "the packet of a replica"),
    ] {
        let run = read(&format!("tests/testdata/regressions/{file}.json"));
        folder.file("s.json", &run.to_string());
        let (_, out, _) = folder.texts(&format!("s.json{variant} --no-files --format json"));
        let outcome: Value = out.parse().unwrap();
        let mut results = outcome[0]["invariants"].as_array().unwrap().iter();
        let result = results.find(|result| result["name"] == invariant).unwrap();
        assert!(result.to_string().contains(source), "{result}");
    }
}

#[test]
fn replicas_of_redis_7_0_keep_the_keys_of_a_lost_slot() {
    let folder = Folder::new("exemptions-lost-keys");
    let words = "rcl-reshard-online-crash@lost-slot --mutant lost-keys-not-propagated";
    assert_result(&folder, words, 1, "✕ violated keys-at-owner");
}

#[test]
fn the_violation_of_a_mutant_is_no_known_limit() {
    let folder = Folder::new("exemptions-mutants");
    for (words, invariant) in [
        ("lock-zk-sequential@waiter-crash --mutant zklock-event-means-held", "mutual-exclusion"),
        ("rcl-manual-failover --mutant epoch-of-old-master", "one-owner-per-epoch"),
    ] {
        let words = format!("{words} --set expect.exemptions=true");
        assert_result(&folder, &words, 1, &format!("✕ violated {invariant}"));
    }
}

/// Each run has the faults of a known limit, but in an order that lacks its cause.
#[test]
fn the_symptom_of_a_known_limit_fails_without_its_cause() {
    let folder = Folder::new("exemptions-symptoms");
    let replaced = "failed-master-replaced";
    let succeed = "operations-succeed";
    let catch_up = "followers-catch-up";
    for (file, variant, mutant, invariant) in [
        ("sentinel-misses-a-failover", "@informed", "ignore-relayed-config", replaced),
        ("sentinel-counted-twice", "@one-at-a-time", "keep-old-address", replaced),
        ("sentinel-wiped-voter-splits-the-epoch", "@wiped-before", "vote-again", replaced),
        ("sentinel-wiped-long-ago", "", "ignore-sentinels", "one-leader-per-epoch"),
        ("sentinel-slow-votes-split", "@next-election", "never-retry", replaced),
        ("cluster-ping-is-lost", "@all-answered", "silent-new-link", "members-rejoin"),
        ("cluster-replaced-after-its-win", "", "update-without-slots", "views-converge"),
        ("cluster-source-fails-over", "@earlier", "serve-without-asking", "keys-at-owner"),
        ("txn2-idle-clients-miss-a-restart", "@again", "client-ignores-restart", succeed),
        ("raft-first-commit-takes-longer", "@slow-minority", "first-commit-needs-all", catch_up),
        ("redis-count-is-old-after-a-script", "", "ignore-lag", "bounded-replica-lag"),
        ("redis-kill-without-a-script", "", "lag-from-ping", "bounded-replica-lag"),
        ("quorum-repair-after-a-stray-reply", "", "no-late-repair", "convergence"),
        ("quorum-repair-of-the-last-read", "", "no-late-repair", "convergence"),
        ("redis-read-after-a-failed-save", "", "ignore-snapshot-error", "replies-fit-commands"),
        ("redis-failover-after-a-disk-error", "", "ignore-failover-target", "commands-take-effect"),
    ] {
        let run = read(&format!("tests/testdata/regressions/{file}.json"));
        folder.file("s.json", &run.to_string());
        let words = format!("s.json{variant} --format json");
        assert_result(&folder, &format!("{words} --set expect.exemptions=false"), 0, invariant);
        let violated = format!("`{invariant}` was violated");
        assert_result(&folder, &format!("{words} --mutant {mutant}"), 1, &violated);
    }
}

#[test]
fn an_overruled_promotion_is_no_excuse_once_a_replica_may_be_promoted() {
    let folder = Folder::new("exemptions-overruled");
    let mut run = read("tests/testdata/regressions/sentinel-promotion-overruled.json");
    // A replica that has restarted does not report for how long it has been without its master.
    let crash = json!({"crash": {"node": "redis4", "of": "process"}});
    run["steps"].as_array_mut().unwrap().push(json!({"at": "80s", "lasts": "100ms", "do": crash}));
    run["expect"] = json!({"exemptions": true, "may-violate": ["acknowledged-writes-survive"]});
    folder.file("s.json", &run.to_string());
    assert_result(&folder, "s.json --format json", 0, "failed-master-replaced");
    let words = "s.json --mutant never-retry";
    assert_result(&folder, words, 1, "✕ violated failed-master-replaced");
}

#[test]
fn a_missing_sentinel_is_no_excuse_if_the_recovery_has_not_taken_the_quorum() {
    let folder = Folder::new("exemptions-quorum");
    let mut run = read("tests/testdata/regressions/sentinel-master-moves-without-quorum.json");
    run["expect"] = json!({"exemptions": true});
    folder.file("s.json", &run.to_string());
    assert_result(&folder, "s.json", 0, "! known limit failed-master-replaced");
    let words = "s.json --set config.sentinel.quorum=4";
    assert_result(&folder, words, 1, "✕ violated failed-master-replaced");
}

#[test]
fn a_bug_with_the_symptom_of_a_known_limit_is_a_violation() {
    let folder = Folder::new("exemptions-symptoms");
    for (file, invariant, bug) in [
        ("sentinel-master-moves-without-quorum", "failed-master-replaced", "overlook-silence"),
        ("redis-full-sync-loop", "replicas-catch-up", "no-second-attempt"),
    ] {
        let mut run = read(&format!("tests/testdata/regressions/{file}.json"));
        run["expect"] = json!({"exemptions": true});
        folder.file("s.json", &run.to_string());
        assert_result(&folder, "s.json", 0, &format!("! known limit {invariant}"));
        let words = format!("s.json --mutant {bug}");
        assert_result(&folder, &words, 1, &format!("✕ violated {invariant}"));
    }
}

#[test]
fn a_borrowed_epoch_excuses_only_replicas_that_follow_each_other() {
    let folder = Folder::new("exemptions-cycle");
    let mut run = read("tests/testdata/regressions/cluster-replicas-follow-each-other.json");
    run["network"] = json!({"delay": {"uniform": {"min": "2ms", "max": "8ms"}}});
    folder.file("s.json", &run.to_string());
    assert_result(&folder, "s.json --seed 0", 0, "! known limit members-rejoin");
    let words = "s.json --seed 0 --mutant keep-old-link";
    assert_result(&folder, words, 1, "✕ violated members-rejoin");
}

#[test]
fn a_known_limit_does_not_hide_a_later_bug() {
    let folder = Folder::new("exemptions-later");
    let mut run = finding("zookeeper-two-holders");
    let jobs = [("c1", "1s", "2s"), ("c2", "2s", "20s"), ("c3", "6s", "1s"), ("c4", "7s", "1s")];
    for (index, (name, at, work)) in jobs.into_iter().enumerate() {
        run["nodes"][index] = json!({"name": name, "role": {"client": {"at": at, "work": work}}});
    }
    run["duration"] = json!("14s");
    run["expect"] = json!({"exemptions": true, "may-violate": ["queue-order"]});
    run["steps"] = json!([
        {"at": "2s", "do": {"pause": {"node": "c1"}}, "lasts": "3s"},
        {"at": "8s", "do": {"crash": {"node": "c3"}}}
    ]);
    folder.file("s.json", &run.to_string());
    assert_result(&folder, "s.json --format json", 0, r#""exemption": "the leader expires"#);
    let words = "s.json --mutant zklock-event-means-held --format json";
    assert_result(&folder, words, 1, r#"ms: c4 acquires the lock while c2 holds it" ]"#);
}

#[test]
fn an_initial_write_belongs_to_the_group_of_its_key() {
    let folder = Folder::new("exemptions-groups");
    let mut run = read("tests/testdata/regressions/multi-raft-initial-logs.json");
    let group = json!({"node": ["n1", "n2", "n3"]});
    run["steps"] = json!([
        {"at": "1ms", "do": {"crash": group}, "lasts": "20ms"},
        {"at": "10ms", "do": {"wipe-disk": group}}
    ]);
    assert_result(folder.file("s.json", &run.to_string()), "s.json", 1, "contradicts `write a 7");
    assert_result(&folder, "s.json --set nodes.0.durable.groups.g1.log=[1]", 2, "a key of g2");
}

#[test]
fn an_unapplied_configuration_without_a_possible_winner_suspends_liveness() {
    let folder = Folder::new("exemptions-etcd");
    folder.file("s.json", &read("../docs/findings/raft-no-leader.json").to_string());
    assert_result(&folder, "s.json", 3, "no server can win an election");
}

#[test]
fn initial_values_must_be_equal_and_must_not_be_lost() {
    let folder = Folder::new("exemptions-initial");
    let mut run = read("tests/testdata/regressions/quorum-initial-values.json");
    folder.file("s.json", &run.to_string());
    assert_result(&folder, "s.json --set nodes.1.durable.store.x=5", 2, "x=5, but x=1 at n1");
    let all = json!({"node": ["n1", "n2", "n3"]});
    let steps = run["steps"].as_array_mut().unwrap();
    steps.insert(0, json!({"at": "10ms", "do": {"crash": all}, "lasts": "20ms"}));
    steps.insert(1, json!({"at": "20ms", "do": {"wipe-disk": all}}));
    assert_result(folder.file("s.json", &run.to_string()), "s.json", 1, "contradicts `write x 1");
}

#[test]
fn all_exemptions_include_quorums_without_overlap() {
    let words = "quorum-chaos --set config.write_quorum=1 --set config.read_quorum=1 \
                 --set expect={\"exemptions\":true}";
    assert_result(
        &Folder::new("exemptions-quorum"),
        words,
        0,
        "W + R must exceed N, but 1 + 1 ≤ 5",
    );
}

#[test]
fn cluster_views_need_not_converge_if_pongs_are_too_slow() {
    let words =
        "redis-cluster-chaos --set network.delay=400ms --set config.cluster.node_timeout=1s";
    assert_result(&Folder::new("exemptions-pongs"), words, 1, "a round trip can take 800 ms");
}

#[test]
fn the_value_of_a_chart_is_checked_although_its_fact_does_not_occur() {
    let folder = Folder::new("exemptions-chart");
    let mut run = read("tests/testdata/regressions/quorum-initial-values.json");
    run["charts"] = json!([
        {"name": "n", "title": "N", "axis": "n", "fact": "write-completed", "value": "replikas"}
    ]);
    assert_result(folder.file("s.json", &run.to_string()), "s.json", 2, "`replicas`");
    let words = r#"txn2-backup-coordinator-decides --set charts=[{"name":"n","title":"N","#;
    let words = format!(r#"{words}"axis":"n","fact":"abort-decided","value":"txm"}}]"#);
    assert_result(&folder, &words, 2, "`txn`");
}

#[test]
fn the_own_time_limit_of_a_quorum_client_can_suspend_liveness() {
    let folder = Folder::new("exemptions-own-limit");
    let run = read("tests/testdata/regressions/quorum-client-gives-up-early.json");
    folder.file("s.json", &run.to_string());
    assert_result(&folder, "s.json", 3, "but the time limit is 15 ms");
}

#[test]
fn a_wait_for_replicas_does_not_suspend_liveness() {
    let folder = Folder::new("exemptions-wait");
    let mut run = read("catalog/redis/redis-replication-chaos.json");
    run["variants"] = json!([]);
    run["systems"][0]["config"]["client_give_up"] = json!("5s");
    run["steps"] = json!([{"at": "300ms", "lasts": "100ms", "do": {"crash": {"node": "redis1"}}}]);
    for replicas in [0, 1] {
        let wait = json!({"replicas": replicas, "timeout": "200ms"});
        run["nodes"][3]["role"]["client"]["wait"] = wait;
        folder.file(&format!("wait-{replicas}.json"), &run.to_string());
    }
    let mutated = "wait-0.json --mutant loading-after-restart";
    assert_result(&folder, mutated, 1, "violated operations-succeed");
    assert_result(&folder, "wait-1.json", 0, "held operations-succeed");
    let mutated = "wait-1.json --mutant loading-after-restart";
    assert_result(&folder, mutated, 1, "violated operations-succeed");
}
