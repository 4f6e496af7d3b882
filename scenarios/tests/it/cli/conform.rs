//! Runs `partitura conform`: exit codes and JSON output.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::collections::BTreeMap;
use std::process::{Command, Output};

use serde_json::Value;

fn run(words: &str) -> Output {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/testdata/recordings");
    let mut command = Command::new(env!("CARGO_BIN_EXE_partitura"));
    command.args(words.split_whitespace()).current_dir(folder).output().unwrap()
}

#[test]
fn a_conforming_recording_is_reported_as_json() {
    let words = "conform etcd/etcd-transfer-n3-noprevote-3.json --seeds 10..60 --format json";
    let output = run(words);
    assert_eq!(output.status.code(), Some(0));
    let one: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(one["format"], "partitura-conform/1");
    assert_eq!(one["recording"], "etcd-transfer-n3-noprevote-3");
    assert_eq!(one["seeds"]["from"], "10");
    assert_eq!(one["conforms"], true);
    assert_eq!(one["processes"][0]["order"], "equal");
    assert_eq!(one["edges"][0]["ok"], true);
    let window = one["windows"].as_array().unwrap().iter();
    let mut window = window.filter(|window| window["event"] == "transfer after command");
    let window = window.next().unwrap();
    assert_eq!((&window["recorded_ms"], &window["inside"]), (&112.2.into(), &true.into()));
    assert!(window["simulated_ms"]["p50"].is_number());
    let again = run(words);
    assert_eq!(output.stdout, again.stdout, "the same seeds give the same output");
}

/// The comparison with a recording of etcd.
fn etcd(name: &str, seeds: u64) -> Value {
    let output = run(&format!("conform etcd/etcd-{name}.json --seeds {seeds} --format json"));
    serde_json::from_slice(&output.stdout).unwrap()
}

#[test]
fn etcd_recordings_of_every_case_conform() {
    let names = [
        "kill-leader-n3-prevote-3",
        "kill-leader-n3-noprevote-5",
        "minority-n3-noprevote-1",
        "onelink-n3-noprevote-1",
        "partition-follower-n3-prevote-1",
        "partition-leader-n3-prevote-1",
        "partition-leader-n3-noprevote-1",
        "stop-leader-n3-noprevote-2",
        "transfer-n3-noprevote-2",
    ];
    for name in names {
        let result = etcd(name, 200);
        assert_eq!(result["conforms"], true, "{name}: {result:#}");
        assert!(result["runs_with_the_same_orders"].as_u64().unwrap() > 0, "{name}");
    }
}

#[test]
fn recorded_times_are_not_all_outliers() {
    let cases = [
        ("kill-leader-n3-prevote", 8),
        ("kill-leader-n3-noprevote", 8),
        ("partition-follower-n3-prevote", 2),
        ("partition-leader-n3-noprevote", 2),
        ("stop-leader-n3-noprevote", 2),
        ("transfer-n3-noprevote", 3),
    ];
    for (case, runs) in cases {
        let results: Vec<Value> =
            (1..=runs).map(|run| etcd(&format!("{case}-{run}"), 80)).collect();
        let mut events = BTreeMap::<&str, Vec<&Value>>::new();
        for window in results.iter().flat_map(|result| result["windows"].as_array().unwrap()) {
            events.entry(window["event"].as_str().unwrap()).or_default().push(window);
        }
        assert!(events.len() >= 4, "{case}: {:?}", events.keys());
        // The longest gap between writes depends on the load of the real machine.
        events.remove("max-write-gap");
        for (event, windows) in events {
            let is_usual = |window: &&Value| window["outer"] == false;
            assert!(windows.iter().any(is_usual), "{case}: {event}: {windows:#?}");
        }
    }
}

#[test]
fn slots_replies_and_failover_are_those_of_redis_cluster() {
    for (case, seeds) in [("keyslots", 20), ("slot-migration", 30), ("cluster-failover", 30)] {
        let output = run(&format!("conform redis/{case}-1.json --seeds {seeds}"));
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    }
}

#[test]
fn differences_are_printed_and_exit_with_1() {
    let words =
        "conform etcd/etcd-minority-n3-noprevote-1.json --seeds 40 --mutant candidate-gives-up";
    let output = run(words);
    let out = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(1), "{out}");
    assert!(out.starts_with("✕ etcd-minority-n3-noprevote-1 (etcd 3.4.23): does not"), "{out}");
    assert!(out.contains("✕ last to lead: etcd m3; simulator m1, m2"), "{out}");
}

#[test]
fn a_violated_invariant_does_not_conform() {
    let words = "conform etcd/etcd-kill-leader-n3-prevote-3.json --seeds 2";
    assert_eq!(run(words).status.code(), Some(3));
    let output = run(&format!("{words} --mutant match-from-sent"));
    let out = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(1), "{out}");
    assert!(out.contains("✕ `durability` is violated in 2 of 2 runs, first in seed 0"), "{out}");
}

#[test]
fn a_violated_liveness_property_does_not_conform_if_it_is_guaranteed() {
    let words = "conform redis/sentinel-priority0-1.json --seeds 1 --mutant equal-config-epochs";
    let output = run(words);
    let out = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(1), "{out}");
    assert!(out.contains("✕ `sentinels-agree` is violated"), "{out}");
    assert!(out.contains("    `failed-master-replaced` is violated"), "{out}");
}

#[test]
fn what_the_real_system_does_not_guarantee_is_named() {
    let result = etcd("partition-leader-n3-prevote-1", 1);
    assert_eq!(result["verdict"], "undecided", "{result:#}");
    assert_eq!(result["violations"][0]["exemption"], "a serializable read can return stale data");
}

#[test]
fn a_violation_after_other_replies_conforms() {
    let output = run("conform redis/slot-migration-1.json --seeds 60..130");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
}

#[test]
fn observations_that_are_not_compared_are_named() {
    let ignored = |name| etcd(name, 1)["ignored_observations"].to_string();
    assert!(ignored("kill-leader-n3-prevote-1").contains("first_write_ms"));
    let ignored = ignored("transfer-n3-noprevote-1");
    assert!(ignored.contains("command_ms") && !ignored.contains("failed_puts"), "{ignored}");
}

#[test]
fn invalid_input_exits_with_2() {
    for words in ["conform nowhere.json", "conform .", "conform", "conform x.json --seeds 3..3"] {
        let output = run(words);
        assert_eq!(output.status.code(), Some(2), "{words}");
        assert!(output.stdout.is_empty() && !output.stderr.is_empty(), "{words}");
    }
}

#[test]
fn recordings_of_redis_conform_but_not_with_a_mutant() {
    for (case, mutant) in [
        ("psync-promote", "second-offset-too-small"),
        ("loss-cut", "largest-run-id"),
        ("sentinel-no-majority", "quorum-elects"),
        ("sentinel-priority0", "promote-priority-0"),
    ] {
        let words = format!("conform redis/{case}-1.json --seeds 30");
        assert_eq!(run(&words).status.code(), Some(0), "{case}");
        assert_eq!(run(&format!("{words} --mutant {mutant}")).status.code(), Some(1), "{mutant}");
    }
}

/// Runs recordings of ZooKeeper; returns the exit code and the output.
fn zookeeper(names: &str, options: &str) -> (Option<i32>, String) {
    let files: Vec<_> = names.split(' ').map(|name| format!("zookeeper/zk-{name}.json")).collect();
    let output = run(&format!("conform {} {options}", files.join(" ")));
    (output.status.code(), String::from_utf8(output.stdout).unwrap())
}

#[test]
fn recordings_of_zookeeper_conform() {
    let names = "sync-decisions-1 create-reply-lost-n3-1 watch-reconnect-n3-1 trunc-n3-1 \
                 lock-holder-paused-n3-1 ephemeral-clean-close-n3-1 kill-leader-n3-2";
    let (code, out) = zookeeper(names, "--seeds 200");
    assert_eq!(code, Some(0), "{out}");
    assert!(out.contains("47 results without a run"), "{out}");
}

#[test]
fn missing_watch_events_do_not_conform() {
    let (code, out) = zookeeper("watch-reconnect-n3-1", "--seeds 20 --mutant forgotten-change");
    assert!(code == Some(1) && out.contains("✕ watcher: watch events: "), "{out}");
}

#[test]
fn too_few_seeds_are_undecided() {
    assert_eq!(zookeeper("trunc-n3-1", "--seeds 3").0, Some(3));
}

/// Compares copies of a recording as the runs of one case.
fn copies(count: u64, change: impl Fn(&mut Value)) -> String {
    let text = include_str!("../../testdata/recordings/zookeeper/zk-kill-leader-n3-2.json");
    let mut command = Command::new(env!("CARGO_BIN_EXE_partitura"));
    command.args(["conform", "--seeds", "30"]);
    for number in 0..count {
        let mut recording: Value = serde_json::from_str(text).unwrap();
        recording["run"] = number.into();
        change(&mut recording);
        let path = format!("{}/copy-{number}-of-{count}.json", env!("CARGO_TARGET_TMPDIR"));
        std::fs::write(&path, recording.to_string()).unwrap();
        command.arg(path);
    }
    String::from_utf8(command.output().unwrap().stdout).unwrap()
}

#[test]
fn runs_must_not_vary_more_than_five_recordings() {
    assert!(copies(5, |_| ()).contains("more than twice the 0 ms of 5 recordings"));
    assert!(!copies(4, |_| ()).contains("more than twice"));
}

#[test]
fn a_recording_without_events_does_not_conform() {
    let out = copies(1, |recording| {
        recording["events"] = serde_json::json!([]);
        recording["faults"] = serde_json::json!([]);
    });
    assert!(out.contains("does not conform (nothing to compare)"), "{out}");
}
