//! Neither a network that always loses messages nor drawn settings get a sound file blamed.

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

fn folder_with(file: &Value) -> Folder {
    let folder = Folder::new("lossy");
    folder.file("f.json", &file.to_string());
    folder
}

fn template(system: &str) -> Folder {
    let folder = Folder::new("lossy");
    assert!(folder.run(&format!("new {system} --chaos --out f.json")).status.success());
    folder
}

#[test]
fn a_lock_recovers_despite_lost_messages_unless_it_is_stuck() {
    for system in ["lock", "redlock", "zk-lock"] {
        let sweep = "sweep f.json --seeds 50 --set network.loss=1%";
        assert_result(&template(system), sweep, 0, "passed");
    }

    // Nothing ends the lock of a holder that has crashed.
    let stuck = json!({
        "protocol": "lock", "config": { "design": "database", "ttl": "0s" }, "network": { "loss": "1%" },
        "nodes": [{ "count": 2, "prefix": "c", "role": { "client": { "work": "400ms", "every": "1s" } } }, { "name": "db", "role": "database" }],
        "steps": [{ "when": "lock-acquired", "do": { "crash": "holder" } }],
    });
    assert_result(
        &folder_with(&stuck),
        "sweep f.json --seeds 10",
        1,
        "`lock-liveness` was violated",
    );
}

#[test]
fn a_cache_is_not_blamed_for_a_lost_message_but_a_deaf_one_is() {
    let file = json!({ "protocol": "lease", "network": { "loss": "1%" }, "chaos": ["crash", "partition"] });
    let sweep = "sweep f.json --seeds 100";
    assert_result(&folder_with(&file), sweep, 0, "passed");

    let deaf = format!("{sweep} --mutant lease-cache-deaf-after-restart");
    assert_result(&folder_with(&file), &deaf, 1, "`caches-rejoin` was violated");
}

#[test]
fn a_late_message_does_not_make_up_for_one_that_a_cache_has_lost() {
    let run =
        "run f.json --randomize --seed 70316 --set network.loss=4% --set expect.survives=null";
    assert_result(&template("lease"), run, 0, "passed");
}

/// In this seed, a lost segment makes TCP wait for two more minutes.
#[test]
fn a_blocked_connection_gets_more_time_but_a_stuck_shard_does_not_pass() {
    let folder = template("elasticsearch");
    let lossy = "f.json --set network.loss=0.5% --set expect.survives=null";
    let run = format!("run {lossy} --seed 17995697760383");
    assert_result(&folder, &run, 0, "`requests-answered` was late");

    let stuck = format!("sweep {lossy} --seeds 100 --mutant allocation-without-retries");
    assert_result(&folder, &stuck, 3, "did not recover");
}

#[test]
fn lost_messages_do_not_excuse_copies_that_differ() {
    let run = "es-primary-failover@no-rollback --set expect={} --set network.loss=0.1%";
    assert_result(&Folder::new("lossy"), run, 1, "✕ violated copies-converge");
}

#[test]
fn a_state_that_lost_messages_can_disturb_at_any_time_gets_no_verdict() {
    let stuck = "sweep f.json --seeds 20 --set network.loss=1% --mutant swim-no-refutation";
    for words in [stuck, &format!("{stuck} --randomize")] {
        assert_result(&template("swim"), words, 3, "did not recover");
    }

    // These systems are sound, but some node is nearly always suspected or blocked.
    for (system, words) in [
        ("swim", "--seeds 30 --set config.indirect_probes=0"),
        ("chord", "--seeds 7..8 --randomize"),
        ("redlock", "--seeds 40..41 --randomize"),
    ] {
        let sweep = format!("sweep f.json {words} --set network.loss=5%");
        assert_result(&template(system), &sweep, 3, "the network loses messages at all times");
    }
}

#[test]
fn a_lossy_network_does_not_let_a_stuck_system_pass_its_epilogue() {
    let folder = folder_with(&json!({
        "protocol": "swim", "nodes": 6, "network": { "delay": "5ms", "loss": "0.01%" }, "duration": "6s",
        "steps": [{ "at": "500ms", "do": { "pause": "n2" } }, { "at": "3s", "do": { "resume": "n2" } }],
    }));
    for command in ["run f.json", "sweep f.json --seeds 10"] {
        assert_result(&folder, command, 0, "passed");
        assert_result(&folder, &format!("{command} --mutant swim-no-refutation"), 3, "n2 as alive");
    }
}

#[test]
fn new_hints_are_not_blamed_for_lost_handoffs() {
    let file = json!({
        "protocol": "dynamo",
        "config": {"anti_entropy_interval": "50ms", "handoff_interval": "1s", "write_quorum": 3},
        "nodes": [{"count": 5, "prefix": "n", "role": "server"}, {"count": 6, "prefix": "c", "role": "client"}],
        "network": {"delay": "5ms", "loss": "5%"},
        "duration": "3s",
        "workload": {"every": "50ms", "keys": ["k"], "mix": {"insert": 1}},
        "steps": [{"at": "100ms", "do": {"crash": {"node": "n2"}}}, {"at": "1s", "do": {"recover": {"nodes": "server", "within": "2s"}}}],
    });
    assert_result(&folder_with(&file), "sweep f.json --seeds 6", 0, "passed");
}

#[test]
fn lost_messages_that_look_like_a_failed_node_violate_nothing() {
    for (system, seed) in [
        ("swim", 5093),
        ("chord", 20010),
        ("vrrp", 20007),
        ("redis-cluster", 20093),
        ("zookeeper-lock", 9063),
    ] {
        let lossy = "--set network.loss=5% --set expect.survives=null";
        let run = format!("run f.json --seed {seed} {lossy}");
        assert_result(&template(system), &run, 0, "was late");
    }
}

#[test]
fn no_worst_case_is_known_if_many_messages_are_lost() {
    let stuck = "sweep f.json --seeds 5 --mutant no-handoff-after-restart";
    let folder = folder_with(&json!({
        "protocol": "dynamo", "config": { "anti_entropy_interval": "50ms" }, "duration": "2s",
        "nodes": [{ "count": 5, "prefix": "n", "role": "server" }, { "name": "c1", "role": { "client": { "contact": "n1" } } }],
        "steps": [
            { "at": "1ms", "do": { "crash": { "nodes": ["n2", "n3"] } } },
            { "at": "10ms", "do": { "client": { "client": "c1", "operation": { "write": { "key": "x", "value": 1 } } } } },
            { "at": "200ms", "do": { "crash": "n4" } },
            { "at": "300ms", "do": { "recover": { "nodes": "server", "within": "1s" } } },
        ],
    }));

    assert_result(&folder, &format!("{stuck} --set network.loss=5%"), 1, "still has a hint");
    assert_result(&folder, &format!("{stuck} --set network.loss=6%"), 3, "loss is too high");
}

#[test]
fn drawn_settings_do_not_excuse_a_stuck_system_on_a_lossy_network() {
    let sweep =
        "sweep f.json --seeds 200 --randomize --set network.loss=6% --set expect.survives=null";
    let folder = template("lease");
    assert_result(&folder, sweep, 0, "passed");
    let deaf = format!("{sweep} --mutant lease-cache-deaf-after-restart");
    assert_result(&folder, &deaf, 3, "the message loss is too high");

    let folder = folder_with(&json!({
        "protocol": "2pc", "network": { "loss": "0.01%" }, "chaos": ["crash"],
        "workload": { "every": "50ms", "keys": ["x"], "mix": { "read": 1, "write": 1, "cas": 1 } },
    }));
    let sweep = "sweep f.json --seeds 40 --randomize";
    assert_result(&folder, sweep, 0, "passed");
    let refusing = format!("{sweep} --mutant client-ignores-restart");
    assert_result(&folder, &refusing, 3, "`--set network.loss=0%` gives that seed a verdict");
}

/// In this seed, a reply can take longer than the election timeout.
#[test]
fn a_lossy_network_is_not_blamed_for_drawn_delays() {
    let sweep = "sweep f.json --seeds 65..66 --randomize --set network.loss=1%";
    assert_result(&template("raft"), sweep, 0, "apart from the seeds that did not recover");
}

#[test]
fn drawn_delays_end_with_the_faults_on_a_lossy_network_too() {
    let run = "run f.json --randomize --seed 19 --set network.loss=0.01% --mutant no-quorum-check";
    assert_result(&template("zab"), run, 3, "get lost");
}

/// The delays are too long for the timeouts, so the client is only served now and then.
#[test]
fn a_few_lost_messages_do_not_excuse_a_stuck_deployment() {
    let folder = folder_with(&json!({
        "protocol": "multi-paxos",
        "network": { "delay": { "uniform": { "min": "100ms", "max": "400ms" } }, "loss": "0.1%" },
        "steps": [{ "at": "2s", "do": { "client": { "client": "c1", "operation": { "write": { "key": "x", "value": 1 } } } } }],
    }));
    assert_result(&folder, "run f.json", 1, "caused by the deployment");
}

#[test]
fn a_deployment_is_not_blamed_for_a_streak_of_lost_messages() {
    let folder = template("zab");
    let run = "run f.json --seed 9022 --set expect.survives=null";
    assert_result(&folder, &format!("{run} --set network.loss=10%"), 0, "passed");
    assert_result(&folder, &format!("{run} --set network.loss=90%"), 1, "caused by the deployment");
}

#[test]
fn conditional_updates_may_all_fail_on_a_lossy_network() {
    let file = json!({
        "protocol": "zab", "network": { "loss": "0.01%" }, "chaos": ["crash"],
        "workload": { "every": "50ms", "keys": ["x"], "mix": { "read": 1, "cas": 1 } },
    });
    assert_result(&folder_with(&file), "sweep f.json --seeds 10", 0, "passed");
}

/// In this seed, one `cas` is aborted, and every later update is a `cas` that builds on it.
#[test]
fn transactions_that_expect_an_aborted_value_are_no_sign_of_a_failed_recovery() {
    let sweep = "sweep f.json --seeds 17995208370160..17995208370170 --set network.loss=0.5%";
    for system in ["two-phase-commit", "three-phase-commit"] {
        assert_result(&template(system), sweep, 0, "passed");
    }
}

#[test]
fn transactions_that_all_abort_on_a_lossy_network_do_not_pass() {
    let sweep = "sweep f.json --seeds 10";
    let with_mix = |mix: Value| {
        folder_with(&json!({
            "protocol": "2pc", "network": { "loss": "0.01%" }, "chaos": ["crash"],
            "workload": { "every": "50ms", "keys": ["x"], "mix": mix },
        }))
    };

    let with_writes = with_mix(json!({ "read": 1, "write": 1, "cas": 1 }));
    assert_result(&with_writes, sweep, 0, "passed");
    let refusing = format!("{sweep} --mutant client-ignores-restart");
    assert_result(&with_writes, &refusing, 3, "did not succeed");

    let without_writes = with_mix(json!({ "read": 1, "cas": 1 }));
    assert_result(&without_writes, sweep, 3, "`operations-succeed` was checked in no seed");
}

#[test]
fn a_condition_does_not_excuse_a_refusal_that_has_another_reason() {
    for within in ["300ms", "2s", "3s"] {
        let folder = folder_with(&json!({
            "protocol": "2pc", "chaos": { "kinds": ["crash"], "until": "1s", "within": within },
            "workload": { "every": "150ms", "keys": ["x"], "mix": { "read": 1, "cas": 3, "write": 1 } },
        }));
        let sweep = "sweep f.json --seeds 30";
        assert_result(&folder, sweep, 0, "passed");

        let refusing = format!("{sweep} --mutant client-ignores-restart");
        assert_result(&folder, &refusing, 1, "`operations-succeed` was violated");
    }
}

#[test]
fn conditional_updates_may_all_fail_in_a_short_recovery() {
    let file = json!({
        "protocol": "2pc", "chaos": { "kinds": ["crash"], "until": "1s", "within": "300ms" },
        "workload": { "every": "50ms", "keys": ["x"], "mix": { "read": 1, "cas": 1 } },
    });
    assert_result(&folder_with(&file), "sweep f.json --seeds 100", 0, "passed");
}

#[test]
fn drawn_settings_that_allow_no_progress_are_not_blamed_on_the_protocol() {
    for (system, seed) in [("raft", 347), ("2pc", 84), ("sentinel", 22)] {
        let sweep = format!("sweep f.json --randomize --seeds {seed}..{}", seed + 1);
        assert_result(&template(system), &sweep, 0, "passed");
    }
}

#[test]
fn a_get_that_waited_at_a_paused_region_server_need_not_see_later_puts() {
    assert_result(&template("hbase"), "sweep f.json --seeds 12002486..12002487", 0, "passed");
}

#[test]
fn conditional_updates_may_all_fail_on_a_slow_network() {
    let file = json!({
        "protocol": "raft", "chaos": ["crash"],
        "network": { "delay": { "uniform": { "min": "1ms", "max": "60ms" } } },
        "workload": { "every": "200ms", "keys": ["x"], "mix": { "read": 1, "cas": 1 } },
    });
    assert_result(&folder_with(&file), "sweep f.json --seeds 10", 0, "passed");
}

#[test]
fn a_client_of_a_lock_gets_its_time_after_a_long_election() {
    let run = "run f.json --randomize --seed 18001234570001";
    assert_result(&template("zookeeper-lock"), run, 0, "`clients-reconnect` was late");
}

#[test]
fn a_registry_gets_its_time_after_a_long_election() {
    let run = "run f.json --randomize --seed 21000102";
    assert_result(&template("zookeeper-registry"), run, 0, "passed");
}
