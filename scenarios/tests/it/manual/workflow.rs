//! Runs the scripts of `docs/fleet/github.yml` as GitHub does. They must agree with `test`.

#![cfg(unix)]
#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::process::Command;

use serde_json::{Value, json};

use crate::cli::accounts::{orders, payments};
use crate::support::folder::Folder;

const WORKFLOW: &str = include_str!("../../../../docs/fleet/github.yml");
const SHARDS: u32 = 4;

/// The one script of a job.
fn script(job: &str) -> String {
    let (_, steps) = WORKFLOW.split_once(&format!("\n  {job}:\n")).unwrap();
    let (_, block) = steps.split_once("- run: |\n").unwrap();
    let lines = block.lines().take_while(|line| line.starts_with("          "));
    lines.collect::<Vec<_>>().join("\n")
}

/// The highest exit code of the shards, and that of the merge.
#[derive(Debug, PartialEq, Eq)]
struct Codes {
    shards: i32,
    merge: i32,
}

/// Runs the workflow for scenario files, with a budget instead of its own.
fn run(files: &[(&str, Value)], seeds: &str, budget: &str) -> Codes {
    let folder = Folder::new("workflow");
    for (name, content) in files {
        folder.file(&format!("simulations/{name}"), &content.to_string());
    }
    let program = env!("CARGO_BIN_EXE_partitura");
    folder.file("bin/partitura", &format!("#!/bin/sh\nexec '{program}' \"$@\"\n"));
    let job = |name: &str, shard: u32| {
        let mut shell = Command::new("bash");
        shell.args(["-ec", &script(name).replace("20m", budget)]).current_dir(&folder.0);
        shell.env("SEEDS", seeds).env("SHARD", format!("{shard}/{SHARDS}"));
        shell.env_remove("GITHUB_ACTIONS").output().unwrap().status.code().unwrap()
    };
    let shards = (1..=SHARDS).map(|shard| job("shard", shard)).max().unwrap();
    Codes { shards, merge: job("merge", 0) }
}

fn with(mut scenario: Value, pointer: &str, value: Value) -> Value {
    *scenario.pointer_mut(pointer).unwrap() = value;
    scenario
}

fn without_recovery() -> Value {
    let mut scenario = with(orders(), "/chaos/within", json!("500ms"));
    // One server of three is no majority.
    scenario["chaos"]["core"] = json!("n1");
    scenario
}

#[test]
fn correct_scenarios_pass_beside_other_json() {
    let files = [("orders.json", orders()), ("scenario.schema.json", json!({"type": "object"}))];
    assert_eq!(run(&files, "0..40", "20m"), Codes { shards: 0, merge: 0 });
}

#[test]
fn a_failure_in_a_subfolder_fails() {
    let files = [("orders.json", orders()), ("payments/payments.json", payments())];
    assert_eq!(run(&files, "0..40", "20m"), Codes { shards: 1, merge: 1 });
}

#[test]
fn seeds_that_stop_at_the_limit_of_events_fail() {
    let mut limited = orders();
    limited["events_max"] = json!(50);
    assert_eq!(run(&[("orders.json", limited)], "0..40", "20m"), Codes { shards: 3, merge: 3 });
}

#[test]
fn a_recovery_that_no_seed_judges_fails() {
    assert_eq!(run(&[("orders.json", without_recovery())], "0..40", "20m").merge, 3);
}

#[test]
fn an_exhausted_budget_passes_only_if_its_seeds_have_judged_all() {
    let endless = "0..4000000000";
    assert_eq!(run(&[("orders.json", orders())], endless, "1s"), Codes { shards: 0, merge: 0 });
    assert_eq!(run(&[("orders.json", without_recovery())], endless, "1s").merge, 3);
    assert_eq!(run(&[("orders.json", orders())], endless, "0s").merge, 3);
}
