//! Scenario, failure, summary, recording and translation files are read whole.

use std::collections::BTreeMap;

use scenarios::registry::shipped;
use scenarios::{prepare, run};
use serde::Deserialize;
use serde_json::{Value, json};
use sim_engine::Recording;

use super::{Printed, Release, column, entries, format_1};

/// What a release made of a scenario file or one of its variants.
#[derive(Deserialize)]
struct Recorded {
    expectation: String,
    violated: Vec<String>,
    operations: Value,
}

/// The changes from `docs/upgrading.md` that restore the recorded result of a run.
fn corrections(release: &Release, argument: &str) -> &'static [&'static str] {
    match argument {
        _ if release.has_format_1() => format_1::corrections(argument),
        // These templates have a wide search, which has since gained operations and commands.
        _ if argument.starts_with("templates/") && release.0.ends_with("41110fe") => {
            &["chaos.extras=false"]
        }
        _ if !release.0.ends_with("e04fd88") => &[],
        // This run relies on a fencing of 5 s, where the other machine does not answer.
        "scenarios/qjm-deposed-stale-read.json" => &["config.connect_timeout=2500ms"],
        // This run relies on the times of PreVote, and on a retry that Consul does not make.
        "scenarios/registry-cp-partition.json@paused-leader" => {
            &["config.pre_vote=true", "nodes.1.role.client.contact=n2"]
        }
        _ => &[],
    }
}

#[test]
fn scenario_files_have_the_results_of_their_release() {
    for release in Release::all() {
        let is_old = release.is_before_0_2();
        for (argument, recorded) in release.current::<BTreeMap<String, Recorded>>("runs.json") {
            let corrections = corrections(&release, &argument);
            let argument = release.path(&argument);
            let scenario = shipped().load(&argument).unwrap();
            let mut scenario = scenario.with_sets(corrections).unwrap();
            if is_old && scenario.value()["systems"][0]["config"]["profile"] == "etcd" {
                // The changelog's step for runs from before followers forwarded writes.
                scenario = scenario.with_sets(&["config.forwards_writes=false"]).unwrap();
            }
            let prepared = prepare(&scenario, scenario.systems()[0], None).unwrap();
            let run = run(&prepared, scenario.seed(), Recording::Nothing);
            assert_eq!(run.is_met(), recorded.expectation == "met", "{argument}");
            let results = run.outcome.invariants.iter();
            let violated = results.filter(|result| result.violation.is_some());
            let violated: Vec<&str> = violated.map(|result| result.name).collect();
            assert_eq!(violated, recorded.violated, "{argument}");

            // Since 0.2.0, a wide search draws less for these protocols, so their runs differ.
            let is_narrowed =
                ["elasticsearch", "lease", "primary-backup"].contains(&prepared.protocol);
            if is_old && argument.contains("/templates/") && is_narrowed {
                continue;
            }
            let counts = run.outcome.history.counts();
            let counts =
                json!({"ok": counts.ok, "failed": counts.failed, "unknown": counts.unknown});
            assert_eq!(counts, recorded.operations, "{argument}");
        }
    }
}

fn failure_files(release: &Release) -> Vec<String> {
    let folders = ["failures", "more-failures"].map(|folder| release.0.join(folder));
    let paths = folders.iter().filter(|folder| folder.exists()).flat_map(|folder| entries(folder));
    paths.map(|path| path.strip_prefix(&release.0).unwrap().display().to_string()).collect()
}

#[test]
fn failure_files_violate_their_invariant_again_at_the_same_time() {
    for release in Release::all() {
        let folder = release.copy();
        for file in &failure_files(&release) {
            let failure: Value = release.current(file);
            let printed = Printed::of(&folder, &format!("replay {file} --no-files --format json"));
            let invariant = failure["invariant"].as_str().unwrap();
            let at = failure["at"].as_str().unwrap();
            let sentence = format!("`{invariant}` is violated again at {at}");
            assert!(printed.notes.contains(&sentence), "{release:?} {file}: {}", printed.notes);
            assert_eq!(printed.code, 1);
            assert_eq!(printed.json()[0]["seed"], failure["seed"]);
        }
    }
}

#[test]
fn upgrading_a_failure_of_atomic_commit_stores_its_defaults() {
    let replay = "replay failures/shrunk.json --no-files --format json";
    for release in Release::all() {
        let folder = release.copy();
        let before = Printed::of(&folder, replay).json();

        Printed::of(&folder, "upgrade failures/shrunk.json");

        let stored: Value = Release(folder.0.clone()).json("failures/shrunk.json");
        assert!(stored["release"].as_str() > Some("0.1.8"), "{release:?}");
        assert_eq!(Printed::of(&folder, replay).json()[0]["digest"], before[0]["digest"]);
    }
}

/// Checks that `actual` has each value of `expected`.
fn assert_contains(actual: &Value, expected: &Value, path: &str) {
    match expected {
        Value::Object(members) => {
            for (key, inner) in members {
                assert_contains(&actual[key], inner, &format!("{path}.{key}"));
            }
        }
        Value::Array(entries) => {
            assert_eq!(actual.as_array().map(Vec::len), Some(entries.len()), "{path}");
            for (index, inner) in entries.iter().enumerate() {
                assert_contains(&actual[index], inner, &format!("{path}[{index}]"));
            }
        }
        _ => assert_eq!(actual, expected, "{path}"),
    }
}

#[test]
fn shards_merge_into_the_summary_of_their_release() {
    for release in Release::all() {
        let words = "merge summaries/summary-1-of-2.json summaries/summary-2-of-2.json";
        let printed = Printed::of(&release.copy(), &format!("{words} --format json"));
        assert_eq!(printed.code, 0, "{release:?}: {}", printed.notes);
        assert_contains(&printed.json(), &release.current("summaries/merged.json"), "");
    }
}

#[test]
fn summaries_keep_their_causes_known_failures_and_reused_seeds() {
    let cases = [
        ("known-limit", 1, "   known limit: a replica replaces its data"),
        ("setting", 1, "   caused by the `reads` setting"),
        ("known-failure", 0, "0 failed, 1 known failure"),
        ("reused", 0, "reused from an earlier sweep"),
    ];
    for release in Release::with("summaries/reused.json") {
        let folder = release.copy();
        for (name, code, words) in cases {
            let file = format!("summaries/{name}.json");

            let printed = Printed::of(&folder, &format!("merge {file}"));
            assert_eq!(printed.code, code, "{file}: {printed:?}");
            assert!(printed.out.contains(words), "{file}: {printed:?}");

            let merged = Printed::of(&folder, &format!("merge {file} --format json"));
            assert_contains(&merged.json(), &release.json(&file), name);
        }
    }
}

#[test]
fn recordings_are_compared_in_all_their_processes() {
    for release in Release::all() {
        let recording: Value = release.json("recording.json");
        let words = "conform recording.json --seeds 2 --format json";
        let verdict = Printed::of(&release.copy(), words).json();
        assert_eq!(verdict["system"], recording["system"]);
        assert_eq!(column(&verdict["processes"], "name"), column(&recording["nodes"], "name"));
        assert!(column(&verdict["processes"], "order").iter().all(|order| *order == "equal"));
        assert!(!column(&verdict["windows"], "recorded_ms").is_empty());
    }
}

#[test]
fn histories_keep_their_verdict() {
    for release in Release::all() {
        let words = "check-history history.edn --model register --format json";
        let check = Printed::of(&release.copy(), words).json();
        assert_eq!(check["verdict"], "illegal");
        assert_eq!(check["operations"], release.text("history.edn").matches(":invoke").count());
    }
}

#[test]
fn translations_of_a_file_and_of_a_scenario_are_used() {
    for release in Release::with("translation") {
        let words = "show translation/scenario.json --lang zh --translations translation/zh.json";
        let printed = Printed::of(&release.copy(), words);
        let scenario: Value = release.json("translation/scenario.json");
        for table in [&release.json("translation/zh.json"), &scenario["translations"]["zh"]] {
            for translation in table.as_object().unwrap().values() {
                assert!(printed.out.contains(translation.as_str().unwrap()), "{printed:?}");
            }
        }
    }
}

#[test]
fn saved_servers_are_audited_with_all_their_members() {
    for release in Release::with("servers.json") {
        let recorded: Value = release.json("servers-audit.json");
        let words = "audit servers.json --seeds 2 --no-files --format json";
        let audit = Printed::of(&release.copy(), words).json();
        assert_contains(&audit["hosts"], &recorded["hosts"], "hosts");
        assert_eq!(audit["passed"], recorded["passed"]);
        for key in ["fault", "target", "writes"] {
            assert_eq!(column(&audit["results"], key), column(&recorded["results"], key));
        }
    }
}
