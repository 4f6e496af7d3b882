//! Quorum stores, Dynamo, sharding, Chord and gossip.

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

/// Accepts known limits, and nothing else.
const ONLY_LIMITS: &str = "--set expect={\"exemptions\":true}";

/// A folder with `s.json`: a scenario of one system that accepts known limits.
fn story(protocol: &str, config: &Value, nodes: &Value, steps: &Value) -> Folder {
    let scenario = json!({
        "format": 2,
        "name": "story",
        "family": "stores",
        "title": "A story",
        "lesson": "None.",
        "systems": [{"name": "s", "protocol": protocol, "config": config}],
        "nodes": nodes,
        "duration": "2s",
        "steps": steps,
        "expect": {"exemptions": true}
    });
    let folder = Folder::new("verdicts-stores");
    folder.file("s.json", &scenario.to_string());
    folder
}

fn servers(count: u32) -> Value {
    json!({"count": count, "prefix": "n", "role": {"server": {}}})
}

fn write(at: &str, client: &str, key: &str, value: i64) -> Value {
    let operation = json!({"write": {"key": key, "value": value}});
    json!({"at": at, "do": {"client": {"client": client, "operation": operation}}})
}

fn read(at: &str, client: &str, key: &str) -> Value {
    json!({"at": at, "do": {"client": {"client": client, "operation": {"read": {"key": key}}}}})
}

fn admin(at: &str, node: &str, command: &Value) -> Value {
    json!({"at": at, "do": {"admin": {"node": node, "command": command}}})
}

#[test]
fn inconsistent_reads_name_their_cause() {
    let folder = Folder::new("verdicts-causes");
    for (scenario, cause) in [
        ("quorum-nwr-basic@no-overlap", "W + R must exceed N, but 2 + 3 ≤ 5"),
        ("quorum-new-old-inversion", "reads do not write back"),
        ("quorum-concurrent-writers", "clocks can give a later write a lower version"),
        ("quorum-chaos --set config.versions=counted", "own counters"),
        ("dyn-sloppy-quorum-hinted-handoff@stale-read", "sloppy quorums need not overlap"),
    ] {
        assert_result(&folder, &format!("{scenario} {ONLY_LIMITS}"), 0, cause);
    }
}

#[test]
fn weak_quorum_settings_do_not_excuse_a_mutant() {
    let folder = Folder::new("verdicts-quorum-mutants");
    for (settings, mutant) in [
        ("config.write_quorum=2 --set config.read_quorum=2", "count-late-replies"),
        ("config.versions=clock", "own-counter"),
        ("config.reads=plain", "own-counter"),
    ] {
        let words = format!("quorum-chaos --set {settings} --mutant {mutant} {ONLY_LIMITS}");
        assert_result(&folder, &words, 1, "✕ violated linearizability");
    }
}

#[test]
fn read_repair_need_not_converge_without_overlap() {
    let quorums = "--set config.write_quorum=1 --set config.read_quorum=1";
    let words = format!("quorum-chaos {quorums} {ONLY_LIMITS}");
    assert_result(&Folder::new("verdicts-repair"), &words, 0, "not checked convergence");
}

#[test]
fn small_quorums_excuse_a_stale_get_only_if_it_has_missed_the_put() {
    let config = json!({"sloppy_quorum": false, "write_quorum": 1, "read_quorum": 1});
    let nodes = json!([
        servers(3),
        {"name": "c1", "role": {"client": {"contact": "n1"}}},
        {"name": "c2", "role": {"client": {"contact": "n2"}}}
    ]);
    let cut = json!({"at": "1ms", "do": {"cut": {"from": "n1", "to": "n2"}}});
    let steps = json!([cut, write("10ms", "c1", "x", 1), read("100ms", "c2", "x")]);
    assert_result(&story("dynamo", &config, &nodes, &steps), "s.json", 0, "but 1 + 1 ≤ 3");

    // n1 has acknowledged x=1 and drops it for the concurrent x=2.
    let steps =
        json!([write("10ms", "c1", "x", 1), write("50ms", "c2", "x", 2), read("100ms", "c1", "x")]);
    let folder = story("dynamo", &config, &nodes, &steps);
    assert_result(&folder, "s.json", 0, "held no-stale-reads");
    assert_result(&folder, "s.json --mutant drop-siblings", 1, "✕ violated no-stale-reads");
}

#[test]
fn a_version_that_disappears_from_a_disk_without_a_fact_is_a_lost_update() {
    let words = "dyn-chaos --mutant repair-overwrites";
    assert_result(&Folder::new("verdicts-overwrite"), words, 1, "which no later put had seen");
}

#[test]
fn hints_are_handed_off_after_recovery() {
    let config = json!({"anti_entropy_interval": "50ms"});
    let nodes = json!([servers(5), {"name": "c1", "role": {"client": {"contact": "n1"}}}]);
    let steps = json!([
        {"at": "1ms", "do": {"crash": {"nodes": ["n2", "n3"]}}},
        write("10ms", "c1", "x", 1),
        {"at": "200ms", "do": {"crash": {"node": "n4"}}},
        {"at": "300ms", "do": {"recover": {"nodes": "server", "within": "1s"}}}
    ]);
    let folder = story("dynamo", &config, &nodes, &steps);
    assert_result(&folder, "s.json", 0, "held convergence");
    let words = "s.json --mutant no-handoff-after-restart";
    assert_result(&folder, words, 1, "n4 still has a hint of x for n2");

    // Hints don't depend on the choice of partners, so a stuck one gets no more time.
    for seed in 0..20 {
        let run = format!("{words} --seed {seed} --set config.anti_entropy_interval=150ms");
        assert_result(&folder, &run, 1, "✕ violated convergence at 1300 ms");
    }

    // Nor does a put just before the limit hide it.
    let mut steps = steps;
    steps.as_array_mut().unwrap().push(write("1250ms", "c1", "x", 2));
    let folder = story("dynamo", &config, &nodes, &steps);
    assert_result(&folder, "s.json", 0, "held convergence");
    assert_result(&folder, words, 1, "n4 still has a hint of x for n2");
}

#[test]
fn a_home_catches_up_although_puts_go_on() {
    let config = json!({"anti_entropy_interval": "50ms", "sloppy_quorum": false});
    let nodes = json!([servers(3), {"name": "c1", "role": {"client": {"contact": "n1"}}}]);
    let steps = json!([
        write("10ms", "c1", "x", 1),
        {"at": "100ms", "do": {"crash": {"node": "n3"}}},
        admin("110ms", "n1", &json!({"delete": {"key": "x"}})),
        {"at": "300ms", "do": {"recover": {"nodes": "server", "within": "1s"}}},
        write("1290ms", "c1", "y", 2)
    ]);
    let folder = story("dynamo", &config, &nodes, &steps);
    assert_result(&folder, "s.json", 0, "held convergence");
    assert_result(&folder, "s.json --mutant ignore-tombstones", 1, "n3 still lacks x=deleted");
}

#[test]
fn a_put_that_arrives_long_after_its_client_gave_up_gets_its_time() {
    let config = json!({"anti_entropy_interval": "50ms", "write_quorum": 3});
    let client = json!({"contact": "n1", "retry": "300ms", "give_up": "200ms"});
    let nodes = json!([servers(5), {"name": "c1", "role": {"client": client}}]);
    let steps = json!([
        {"at": "1ms", "do": {"delay": {"from": "n1", "takes": "1850ms"}}},
        write("20ms", "c1", "x", 1),
        {"at": "100ms", "do": {"recover": {"nodes": "server", "within": "1820ms"}}}
    ]);
    let run = "s.json --set network.delay=5ms";
    assert_result(&story("dynamo", &config, &nodes, &steps), run, 0, "passed");
}

#[test]
fn homes_that_miss_each_other_by_chance_get_more_time() {
    let config = json!({"anti_entropy_interval": "300ms", "sloppy_quorum": false});
    let nodes = json!([servers(3), {"name": "c1", "role": {"client": {"contact": "n1"}}}]);
    let steps = json!([
        write("10ms", "c1", "x", 1),
        {"at": "100ms", "do": {"crash": {"node": "n2"}}},
        {"at": "100ms", "do": {"crash": {"node": "n3"}}},
        admin("110ms", "n1", &json!({"delete": {"key": "x"}})),
        {"at": "300ms", "do": {"recover": {"nodes": ["n1", "n3"], "within": "1600ms"}}}
    ]);
    let folder = story("dynamo", &config, &nodes, &steps);
    let sweep = "sweep s.json --seeds 300";

    // In some seeds, n1 and n3 both pick n2 for every comparison within the limit.
    assert_result(&folder, sweep, 0, "✓ passed");
    assert_result(&folder, &format!("{sweep} --mutant ignore-tombstones"), 1, "300 of 300");

    // A lost message can also cut a comparison short.
    let lossy = format!("{sweep} --set network.loss=5%");
    assert_result(&folder, &lossy, 0, "✓ passed");
    assert_result(
        &folder,
        &format!("{lossy} --mutant ignore-tombstones"),
        1,
        "`convergence` was violated",
    );
}

#[test]
fn a_comparison_that_repairs_nothing_gets_no_more_time() {
    let config = json!({"anti_entropy_interval": "30ms", "sloppy_quorum": false, "replicas": 7});
    let nodes = json!([servers(7), {"name": "c1", "role": {"client": {"contact": "n1"}}}]);
    let steps = json!([
        write("10ms", "c1", "x", 1),
        {"at": "100ms", "do": {"crash": {"node": "n3"}}},
        admin("110ms", "n1", &json!({"delete": {"key": "x"}})),
        {"at": "300ms", "do": {"recover": {"nodes": "server", "within": "1s"}}}
    ]);
    let folder = story("dynamo", &config, &nodes, &steps);
    assert_result(&folder, "sweep s.json --seeds 100", 0, "✓ passed");

    for seed in 0..20 {
        let run = format!("s.json --seed {seed} --mutant ignore-tombstones");
        assert_result(&folder, &run, 1, "✕ violated convergence at 1300 ms");
    }
}

#[test]
fn a_primary_must_reach_a_majority_for_a_write_and_all_servers_after_recovery() {
    let folder = Folder::new("verdicts-primary");
    for (mutant, invariant) in
        [("count-late-acks", "durability"), ("write-to-majority-only", "servers-rejoin")]
    {
        let words = format!("quorum-primary-chaos --mutant {mutant}");
        assert_result(&folder, &words, 1, &format!("✕ violated {invariant}"));
    }
}

/// Three servers with one copy of each key; `k3` is on `n1`, and `k1` on `n2`.
fn single_copies(steps: &Value) -> Folder {
    let config = json!({"scheme": "buckets", "buckets": 3, "keys": 12, "identity_hash": true});
    let nodes = json!([
        {"name": "meta", "role": {"coordinator": {}}},
        servers(3),
        {"name": "c1", "role": {"client": {}}}
    ]);
    story("sharding", &config, &nodes, steps)
}

#[test]
fn a_write_off_excuses_the_keys_that_it_loses() {
    let folder = single_copies(&json!([
        write("50ms", "c1", "k3", 1),
        {"at": "100ms", "do": {"crash": {"node": "n1"}}},
        admin("110ms", "meta", &json!({"write-off": ["n1"]})),
        read("300ms", "c1", "k3"),
        admin("900ms", "meta", &json!({"remove": ["n2"]}))
    ]));
    assert_result(&folder, "s.json", 0, "! known limit linearizability");
    assert_result(&folder, "s.json", 0, "known limit: a key is lost");
    let words = "s.json --set config.copy_time=20ms --mutant commit-map-early";
    assert_result(&folder, words, 1, "✕ violated keys-at-owners");
}

#[test]
fn a_write_off_does_not_excuse_the_history_of_other_keys() {
    let folder = single_copies(&json!([
        write("50ms", "c1", "k1", 1),
        {"at": "100ms", "do": {"crash": {"nodes": ["n1", "n2"]}}},
        {"at": "101ms", "do": {"wipe-disk": {"node": "n2"}}},
        {"at": "102ms", "do": {"restart": {"node": "n2"}}},
        admin("110ms", "meta", &json!({"write-off": ["n1"]})),
        read("300ms", "c1", "k1")
    ]));
    assert_result(&folder, "s.json", 1, "✕ violated linearizability");
}

#[test]
fn a_lookup_that_its_origin_forgets_is_not_complete() {
    let steps = json!([
        {"at": "1ms", "do": {"cut": {"from": "n1", "to": "rest"}}},
        admin("10ms", "n1", &json!({"lookup": {}})),
        {"at": "200ms", "do": {"recover": {"nodes": "server", "within": "1700ms"}}}
    ]);
    let folder = story("chord", &json!({}), &json!([servers(3)]), &steps);
    assert_result(&folder, "s.json", 0, "held lookups-complete");
    assert_result(&folder, "s.json --mutant forget-lookup", 1, "n1 has no reply to its lookup");
}

#[test]
fn a_digest_shows_an_update_that_was_dropped_without_a_fact() {
    let steps = json!([admin("10ms", "server", &json!({"update": {}}))]);
    let folder = story("gossip", &json!({"anti_entropy": "pull"}), &json!([servers(2)]), &steps);
    assert_result(&folder, "s.json", 0, "n1 receives the update of n2");
    assert_result(&folder, "s.json --mutant push-replaces-entries", 1, "to `version 0`");
}

#[test]
fn random_settings_leave_the_time_that_liveness_needs() {
    let folder = Folder::new("verdicts-recovery");
    for scenario in ["quorum-chaos", "quorum-primary-chaos", "shard-chord-chaos", "gossip-chaos"] {
        let words = format!("sweep {scenario} --randomize --seeds 0..6 --no-files --detail full");
        let (code, out, _) = folder.texts(&words);
        assert!(code == 0 && !out.contains("suspended"), "{out}");
    }
}

#[test]
fn cassandra_repairs_only_the_replicas_that_a_read_has_asked() {
    let folder = Folder::new("stores-cassandra");
    folder.file("s.json", include_str!("../../testdata/reasons/read-one.json"));
    assert_eq!(folder.texts("s.json --no-files").0, 0);
    assert_eq!(folder.texts("s.json --set config.reads=write-back --no-files").0, 1);

    // At QUORUM, the stale replica is repaired although a write would need all three.
    let script = r#"{"protocol": "cassandra", "config": {"write_quorum": 3}, "steps": [
        {"at": "1s", "do": {"crash": ["n2", "n3"]}},
        {"at": "2s", "do": {"write": {"key": "x", "value": 1}}},
        {"at": "5s", "do": {"restart": "n2"}},
        {"at": "6s", "do": {"read": "x"}}
    ], "expect": {"reaches": "write-back-completed", "replies": [{"to": "read x", "is": 1}],
                  "may-violate": ["operations-succeed"]}}"#;
    assert_eq!(folder.file("s.json", script).texts("s.json --no-files").0, 0);
}

#[test]
fn a_restarted_coordinator_accepts_a_new_transaction() {
    let folder = Folder::new("stores-restart");
    folder.file("s.json", include_str!("../../testdata/reasons/txn-restart.json"));

    for protocol in ["2pc", "3pc"] {
        let words =
            format!("s.json --no-files --set protocol={protocol} --set expect.operations.ok=2");
        assert_eq!(folder.texts(&words).0, 0, "{protocol}");
        assert_eq!(folder.texts(&format!("{words} --set config.restart_notice=by-reply")).0, 1);
    }
}
