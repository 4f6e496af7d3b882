//! Runs `partitura conform`: exit codes and JSON output.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::process::{Command, Output};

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
    let one: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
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
fn invalid_input_exits_with_2() {
    for words in ["conform nowhere.json", "conform etcd", "conform", "conform x.json --seeds 3..3"]
    {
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
