//! Redis Cluster: known limits, and bugs that the tables of a node do not show.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

/// A folder with a regression file as `s.json`, in which any violation needs a known limit.
fn with_case(name: &str) -> Folder {
    let path = format!("{}/tests/testdata/regressions", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(format!("{path}/cluster-{name}.json")).unwrap();
    let mut run: Value = text.parse().unwrap();
    run["expect"] = json!({"exemptions": true, "may-violate": ["acknowledged-writes-survive"]});
    let folder = Folder::new("verdicts-cluster");
    folder.file("s.json", &run.to_string());
    folder
}

#[test]
fn a_limit_of_redis_is_reported_with_its_source() {
    for (name, source) in [
        ("borrowed-epoch", "clusterProcessPacket"),
        ("foreign-key-is-reported", "clusterSetMaster"),
        ("failover-undoes-migration", "takes the slot back"),
        ("import-hides-failover", "ignores claims to a slot"),
        ("late-disconnection", "clusterHandleSlaveFailover"),
        ("migrate-times-out", "migrateCommand"),
        ("old-copy-is-rewritten", "loadDataFromDisk"),
        ("sub-replica", "a replica of a replica"),
        ("target-forgets-import", "without a new epoch"),
        ("vote-after-restart", "clusterGenNodesDescription"),
    ] {
        assert_result(&with_case(name), "s.json", 0, source);
    }
    assert_result(
        &Folder::new("verdicts-cluster"),
        "rcl-config-epoch-collision",
        0,
        "WithoutConsensus",
    );
}

#[test]
fn a_failover_of_the_source_excuses_no_early_end_of_a_migration() {
    let folder = with_case("source-fails-over");
    assert_result(&folder, "s.json", 0, "does not continue the migration");
    assert_result(&folder, "s.json --mutant close-early", 1, "✕ violated resharding-keeps-keys");
}

#[test]
fn keys_of_a_takeover_without_slots_are_a_known_limit() {
    let source = "clusterFailoverReplaceYourMaster";
    assert_result(&with_case("takeovers"), "s.json --seed 187", 0, source);
}

#[test]
fn a_known_limit_does_not_hide_a_mutant_in_the_same_run() {
    let folder = with_case("vote-after-restart");
    let why = "✕ violated no-vote-after-failover";
    assert_result(&folder, "s.json --mutant vote-again-at-once", 1, why);
}

const TWO_KEYS: &str = concat!(
    "--set operations=",
    r#"[{"at":"0ms","client":"c1","operation":{"write":{"key":"{b}1","value":1}}},"#,
    r#"{"at":"0ms","client":"c2","operation":{"write":{"key":"{b}2","value":2}}}]"#
);

#[test]
fn a_slot_that_a_failover_takes_back_does_not_excuse_keys_that_were_left_behind() {
    let folder = with_case("failover-undoes-migration");
    let words = format!("s.json {TWO_KEYS} --set steps.1.at=245ms");
    assert_result(&folder, &words, 0, "takes the slot back");
    let words = format!("{words} --mutant close-early");
    assert_result(&folder, &words, 1, "✕ violated resharding-keeps-keys");
}

#[test]
fn a_forgotten_import_excuses_no_early_end_of_a_migration() {
    let folder = with_case("target-forgets-import");
    let words = format!("s.json {TWO_KEYS} --mutant close-early");
    assert_result(&folder, &words, 1, "✕ violated resharding-keeps-keys");
}

#[test]
fn a_successor_may_delete_the_keys_that_its_former_master_has_moved() {
    let words = format!("s.json {TWO_KEYS} --seed 647");
    assert_result(&with_case("failover-undoes-migration"), &words, 0, "held resharding-keeps-keys");
}

/// In this seed, lost segments hold up the stream to a replica for a second before it takes over.
#[test]
fn a_successor_may_delete_earlier_values_of_the_moved_keys() {
    let folder = Folder::new("verdicts-cluster");
    assert!(folder.run("new redis-cluster --chaos --out s.json").status.success());
    let words = "s.json --seed 22682 --set network.loss=5% --set expect.survives=null";
    assert_result(&folder, words, 0, "held resharding-keeps-keys");

    let early = format!("{words} --mutant close-early");
    assert_result(&folder, &early, 1, "✕ violated resharding-keeps-keys");
}

#[test]
fn an_earlier_migration_does_not_make_the_keys_of_a_successor_outdated() {
    let admin =
        |at, node, command| json!({"at": at, "do": {"admin": {"node": node, "command": command}}});
    let reshard = |from, to| json!({"reshard": {"slot": 3300, "from": from, "to": to}});
    let write = |at, value| json!({"at": at, "do": {"client": {"client": "c1", "operation": {"write": {"key": "{b}1", "value": value}}}}});
    let steps = json!([
        write("500ms", 1),
        admin("1s", "c1", reshard("n1", "n2")),
        admin("3s", "c1", reshard("n2", "n1")),
        write("5s", 2),
        {"at": "6s", "do": {"crash": {"node": "n1"}}},
        admin("11s", "n2", json!("CLUSTER SETSLOT 3300 IMPORTING n4")),
        admin("11100ms", "n2", json!("CLUSTER SETSLOT 3300 NODE n2")),
    ]);
    let config = json!({"repl_diskless_sync_delay": "0ms", "cluster": {"node_timeout": "1s", "replicas": 1}});
    let file = json!({
        "protocol": "redis-cluster", "config": config, "nodes": 6, "duration": "16s", "steps": steps,
        "expect": {"exemptions": ["acknowledged-writes-survive"]},
    });

    let folder = Folder::new("verdicts-cluster");
    folder.file("s.json", &file.to_string());
    assert_result(&folder, "s.json", 1, "n4 loses slots 3300 and deletes their keys: 1");
}

/// The facts and the flags of each of these mutants are consistent with its decision.
#[test]
fn a_decision_is_judged_by_messages_disks_and_time() {
    let folder = Folder::new("verdicts-cluster");
    for (scenario, mutant, why) in [
        ("rcl-no-failover@other-master", "data-age-reset", "with data older than 5 s"),
        ("rcl-replica-rank-delay", "ignore-offsets", "but its rank is 1"),
        ("rcl-vote-conditions", "vote-delay-per-replica", "about the same master again"),
        ("rcl-no-failover", "win-among-reachable", "with 1 of 3 votes"),
        ("rcl-no-failover", "fail-among-reachable", "with reports from 1 of 3 masters"),
        (
            "rcl-async-failover-loses-writes@minority",
            "redial-ends-silence",
            "serves commands in a minority",
        ),
    ] {
        assert_result(&folder, &format!("{scenario} --mutant {mutant}"), 1, why);
    }
}

#[test]
fn a_write_that_is_lost_in_a_migration_has_its_cause() {
    for (name, cause) in [
        ("target-loses-moved-key", "node2, the last server with it, failed"),
        ("old-copy-replaces-key", "node2 replaced it with older keys of node1"),
        ("old-copy-undoes-deletion", "node1 left the slot to node2, which had older copies"),
        ("old-copy-is-rewritten", "node1 deleted it when it lost the slot to node2"),
    ] {
        assert_result(&with_case(name), "s.json", 0, cause);
    }
}

#[test]
fn a_key_on_both_nodes_is_found_although_the_migration_ends() {
    let why = "have `{b}0`";
    assert_result(&with_case("ask-until-slot-moves"), "s.json --mutant no-ask", 1, why);
}

#[test]
fn only_the_keys_of_deleted_slots_may_stay_behind() {
    let commands = [
        ("100ms", "node1", "SET b 0"),
        ("200ms", "node1", "SET f 0"),
        ("300ms", "node1", "CLUSTER DELSLOTS 3300"),
        ("400ms", "node2", "CLUSTER SETSLOT 3168 NODE node2"),
        ("500ms", "node2", "CLUSTER SETSLOT 3300 NODE node2"),
    ];
    let steps = commands.map(|(at, node, command)| {
        let admin = json!({"node": node, "command": command});
        json!({"at": at, "do": {"admin": admin}})
    });
    // Only the last step gives the slot of `b` a new owner.
    for steps in [&steps[..4], &steps[..]] {
        let run = json!({
            "format": 2,
            "name": "deleted-slot",
            "family": "redis",
            "title": "A master keeps the keys of a deleted slot",
            "lesson": "It still deletes the keys of a slot that it loses.",
            "systems": [{"name": "cluster", "protocol": "redis-cluster"}],
            "nodes": [{"count": 6, "prefix": "node", "role": {"server": {}}}],
            "duration": "20s",
            "steps": steps,
            "expect": {"may-violate": ["acknowledged-writes-survive"]},
        });
        let folder = Folder::new("verdicts-cluster");
        folder.file("s.json", &run.to_string());
        assert_result(&folder, "s.json", 0, "held keys-at-owner");
        assert_result(&folder, "s.json --mutant keep-lost-keys", 1, "node1 has `f`");
    }
}

#[test]
fn each_node_must_rejoin() {
    let folder = with_case("rejoin");
    assert_result(&folder, "s.json", 0, "held members-rejoin");
    assert_result(&folder, "s.json --mutant keep-fail", 1, "still suspects node1");
    assert_result(&folder, "s.json --mutant keep-old-link", 1, "does not receive the stream");
}

#[test]
fn random_settings_allow_the_time_to_rejoin() {
    // This seed draws round trips beyond the node timeout.
    let words = "redis-cluster-chaos --randomize --seed 525 --detail full";
    let folder = Folder::new("verdicts-cluster");
    for part in ["Messages take 20–400 ms", r#""node_timeout":"500ms""#, "✓ held members-rejoin"]
    {
        assert_result(&folder, words, 0, part);
    }
}
