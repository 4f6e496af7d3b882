//! The contract of `docs/expectations.md`: all commands give one verdict, and count the same.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::collections::BTreeSet;

use partitura::{Test, TestError};
use scenarios::registry::shipped;
use serde_json::{Value, json};
use sim_engine::{Rng, RngPurpose};

use crate::support::folder::{Folder, assert_result};
use crate::support::selection::sample;

const SEEDS: u64 = 4;

fn pick(rng: &mut Rng, choices: &Value) -> Value {
    let choices = choices.as_array().unwrap();
    let index = rng.below(u64::try_from(choices.len()).unwrap());
    choices[usize::try_from(index).unwrap()].clone()
}

/// A file whose expectations apply to each seed, so that its runs decide its verdict.
fn generated(number: u64) -> Value {
    let rng = &mut Rng::new(number, RngPurpose::Settings, 0);
    let mut file = pick(
        rng,
        &json!([
            {"protocol": "raft"},
            {"protocol": "raft", "config": {"reads": "local"}},
            {"protocol": "quorum", "config": {"read_quorum": 1, "write_quorum": 1}},
            {"protocol": "2pc"},
        ]),
    );
    file["seed"] = json!(0);
    file["duration"] = json!("5s");
    file["events_max"] = pick(rng, &json!([100_000, 100_000, 100_000, 150]));
    file["expect"] = pick(
        rng,
        &json!([
            {},
            {"exemptions": true},
            {"exemptions": ["linearizability"]},
            {"may-violate": ["linearizability"]},
            {"may-violate": ["linearizability"], "measurements": {"unavailable": {"max": "900ms"}}},
        ]),
    );

    if rng.chance(500_000) {
        let search = pick(rng, &json!(["plain", "wide"]));
        file["chaos"] = json!({"kinds": ["partition"], "until": "2s", "search": search});
        file["workload"] = json!({"every": "50ms", "keys": ["x"], "mix": {"read": 1, "write": 1}});
    } else {
        file["network"] = json!({"loss": pick(rng, &json!(["0%", "50%"]))});
        file["steps"] = json!([
            {"at": "500ms", "do": {"write": {"key": "x", "value": 1}}},
            {"at": "3s", "do": {"read": {"key": "x"}}},
        ]);
        file["expect"]["operations"] = json!({"ok": 2});
    }
    file
}

/// The exit code of a command, and its runs with each kind of harm.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct Answered {
    code: i32,
    counts: [u64; 3],
}

fn verdict(folder: &Folder, words: &str) -> Answered {
    let (code, out, notes) = folder.texts(&format!("{words} --format json"));
    let printed: Value = serde_json::from_str(&out).unwrap_or_else(|_| panic!("{words}: {notes}"));
    let let_through = &printed.get(0).unwrap_or(&printed)["let_through"];
    let kinds = ["accepted_violations", "stale_reads", "unserved_clients"];
    Answered { code, counts: kinds.map(|kind| let_through[kind]["runs"].as_u64().unwrap_or(0)) }
}

fn sum_of_single_runs(folder: &Folder) -> Answered {
    let mut sum = Answered::default();
    for seed in 0..SEEDS {
        let single = verdict(folder, &format!("f.json --seed {seed} --no-files"));
        if sum.code != 1 && single.code != 0 {
            sum.code = single.code;
        }
        for (total, count) in sum.counts.iter_mut().zip(single.counts) {
            *total += count;
        }
    }
    sum
}

fn merged_shards(folder: &Folder) -> Answered {
    for shard in [1, 2] {
        folder.run(&format!("test f.json --seeds {SEEDS} --shard {shard}/2 --out shards"));
    }
    verdict(folder, "merge shards")
}

fn code_of_rust_test(folder: &Folder, file: &Value) -> i32 {
    let scenario = shipped().parse("f.json", &file.to_string()).unwrap();
    match Test::new(&scenario).seeds(0..SEEDS).out(folder.0.join("rust")).run() {
        Ok(()) => 0,
        Err(TestError::Failed { .. }) => 1,
        Err(TestError::Undecided { .. }) => 3,
        Err(other) => panic!("{other}"),
    }
}

#[test]
fn sampled_commands_agree_on_generated_files() {
    let mut codes = BTreeSet::new();
    for number in 0..sample(12, 150) {
        let file = generated(number);
        let folder = Folder::new("agreement");
        folder.file("f.json", &file.to_string());

        let expected = sum_of_single_runs(&folder);
        for command in ["sweep", "test"] {
            let words = format!("{command} f.json --seeds {SEEDS} --no-files");
            assert_eq!(verdict(&folder, &words), expected, "{command}: {file}");
        }
        assert_eq!(merged_shards(&folder), expected, "merge: {file}");
        assert_eq!(code_of_rust_test(&folder, &file), expected.code, "Test: {file}");
        codes.insert(expected.code);
    }
    assert_eq!(codes, BTreeSet::from([0, 1, 3]));
}

/// The exit codes of the single runs of a Raft under partitions, and the verdicts of all seeds.
fn judge_partitions(expect: &Value) -> (Vec<i32>, Vec<i32>) {
    let file = json!({
        "protocol": "raft", "seed": 0, "duration": "2s", "expect": expect,
        "chaos": {"kinds": ["partition"], "until": "1s", "search": "plain"},
    });
    let folder = Folder::new("facts");
    folder.file("f.json", &file.to_string());

    let run = |seed| verdict(&folder, &format!("f.json --seed {seed} --no-files")).code;
    let sweep = verdict(&folder, &format!("sweep f.json --seeds {SEEDS} --no-files"));
    let test = verdict(&folder, &format!("test f.json --seeds {SEEDS} --no-files"));
    let of_rust = code_of_rust_test(&folder, &file);
    assert_eq!([merged_shards(&folder).code, of_rust], [test.code; 2], "{expect}");
    ((0..SEEDS).map(run).collect(), vec![sweep.code, test.code])
}

#[test]
fn a_forbidden_fact_fails_all_commands_and_an_expected_one_needs_one_seed() {
    let (forbidding, of_all) = judge_partitions(&json!({"never": ["stepped-down"]}));
    assert!(forbidding.contains(&0) && forbidding.contains(&1), "{forbidding:?}");
    assert_eq!(of_all, [1, 1]);

    // `test` also demands it of the file's own seed.
    let (expecting, of_all) = judge_partitions(&json!({"reaches": ["stepped-down"]}));
    assert_eq!(expecting, forbidding.iter().map(|code| 1 - code).collect::<Vec<_>>());
    assert_eq!(of_all, [0, expecting[0]]);
}

#[test]
fn a_violation_that_no_seed_has_is_counted_by_a_tiny_sweep_and_fails_a_larger_one() {
    let file = json!({
        "protocol": "raft", "duration": "2s", "expect": {"violates": ["election-safety"]},
        "chaos": {"kinds": ["partition"], "until": "1s", "search": "plain"},
    });
    let folder = Folder::new("gap");
    folder.file("f.json", &file.to_string());
    assert_result(&folder, "sweep f.json --seeds 4", 0, "4 runs with a missed expectation");
    assert_result(&folder, "sweep f.json --seeds 9", 1, "was violated in no seed");
    assert_result(&folder, "test f.json --seeds 4", 1, "was not violated");
}

#[test]
fn explore_counts_the_harm_of_its_runs() {
    let file = json!({
        "protocol": "2pc", "duration": "500ms", "expect": {"exemptions": ["non-blocking"]},
        "steps": [{"at": "10ms", "do": {"write": {"key": "x", "value": 1}}}],
    });
    let folder = Folder::new("explored");
    folder.file("f.json", &file.to_string());
    assert_result(&folder, "explore f.json --faults 1", 0, "that ended stuck (");
}

#[test]
fn a_workload_that_never_succeeds_is_undecided_after_a_merge() {
    // With an epilogue, the check at the end would fail these runs.
    let file = json!({
        "epilogue": null,
        "protocol": "raft", "config": {"client_give_up": "1ms", "client_retry": "1ms"},
        "duration": "2s", "workload": {"every": "200ms", "keys": ["x"], "mix": {"write": 1}},
    });
    let folder = Folder::new("idle");
    folder.file("f.json", &file.to_string());
    assert_result(&folder, "test f.json", 3, "100 runs with unserved clients (unavailable)");
    assert_eq!(merged_shards(&folder).code, 3);
}

#[test]
fn each_command_accepts_the_same_violations() {
    // The read goes to the one replica that the write has missed.
    let file = json!({
        "protocol": "quorum", "config": {"read_quorum": 1}, "duration": "300ms",
        "steps": [
            {"at": "10ms", "do": {"isolate": "n3"}},
            {"at": "20ms", "do": {"write": {"key": "x", "value": 1}}},
            {"at": "100ms", "do": {"isolate": ["n3", "c1"]}},
            {"at": "110ms", "do": {"read": {"key": "x"}}},
        ],
    });
    let blamed = "`read_quorum` settings: W + R must exceed N, but 2 + 1 ≤ 3";
    let counted = "with an accepted violation (";
    let both = ["linearizability", "regularity"];
    for (expect, code, part) in [
        (json!({}), 1, blamed),
        (json!({"exemptions": both}), 1, blamed),
        (json!({"exemptions": true}), 0, counted),
        (json!({"may-violate": both}), 0, counted),
        (json!({"exemptions": true, "holds": ["linearizability"]}), 1, blamed),
        (json!({"may-violate": both, "holds": ["linearizability"]}), 1, blamed),
    ] {
        let mut file = file.clone();
        file["expect"] = expect;
        let folder = Folder::new("accepted");
        folder.file("f.json", &file.to_string());
        for command in ["run", "sweep --seeds 2", "test --seeds 2", "explore --faults 1"] {
            assert_result(&folder, &format!("{command} f.json"), code, part);
        }
    }
}

#[test]
fn reports_for_ci_count_what_was_let_through() {
    let folder = Folder::new("counted");
    assert!(folder.run("new 2pc --chaos --out f.json").status.success());
    let mut command = folder.command("test f.json --seeds 40 --junit junit.xml --no-files");
    command.env("GITHUB_ACTIONS", "true").env("GITHUB_STEP_SUMMARY", "table.md");
    assert!(command.output().unwrap().status.success());

    for name in ["junit.xml", "table.md"] {
        let text = std::fs::read_to_string(folder.0.join(name)).unwrap();
        assert!(text.contains("with an accepted violation (non-blocking)"), "{text}");
    }
}

#[test]
fn harm_to_clients_is_in_the_result() {
    let cases = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/testdata/harm");
    for (name, code, part) in [
        ("setting-after-limit.json", 1, "caused by the `stops_when_lost` setting"),
        ("paused-holder.json", 0, "an accepted violation"),
        ("crash-after-recovery.json", 0, "ended stuck (without n1, n2"),
        ("dead-shard.json", 0, "unserved clients"),
        ("long-outage.json", 0, "unavailable"),
        ("dead-lock-server.json", 0, "ended stuck (redis is still down)"),
        ("loss-in-own-seed.json", 0, "1 run with an accepted violation"),
        ("read-by-administrator.json", 0, "a stale read"),
        ("watch-by-administrator.json", 0, "a stale read"),
        ("command-after-recovery.json", 0, "ended stuck ("),
        ("optional-crash-after-recovery.json", 0, "ended stuck (without n1, n2, n3"),
        ("two-outages.json", 0, "unserved clients (unavailable)"),
        ("outage-of-short-workload.json", 0, "unserved clients (unavailable)"),
        ("late-success.json", 0, "unserved clients (unavailable)"),
        ("aborted-cas.json", 0, "ended stuck (p2 is still down"),
        ("aborted-cas-among-writes.json", 0, "ended stuck (p2 is still down"),
        ("slow-timeouts.json", 0, "ended stuck (three of three servers"),
        ("dead-lock-server-with-holds.json", 0, "ended stuck (redis is still down)"),
        ("wiped-disks.json", 0, "an unchecked expectation (durability"),
    ] {
        let folder = Folder::new("harm");
        folder.file(name, &std::fs::read_to_string(cases.join(name)).unwrap());
        assert_result(&folder, &format!("test {name} --seeds 5"), code, part);
    }
}
