//! The catalog: every scenario and every variant, over many seeds, and its golden digests.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::Path;

use scenarios::registry::shipped;
use scenarios::{Run, catalog, registry, run};
use serde_json::Value;
use sim_engine::{EventKind, Recording};

use crate::support::selection::{every_system, is_rewriting, only, systems};
use crate::systems::acceptance::flaw;
use crate::systems::every_run::Drawn;

/// Few: `.ci/seeds` runs the following ones with the program that users run.
const SEEDS: std::ops::Range<u64> = 0..3;

#[test]
fn every_scenario_meets_its_expectation_at_other_seeds() {
    let mut failures = String::new();
    for (scenario, prepared) in every_system() {
        let name = scenario.label();
        for seed in SEEDS {
            for why in run(&prepared, seed, Recording::Nothing).unmet() {
                writeln!(failures, "{name} {} seed {seed}: {why}", prepared.system).unwrap();
            }
        }
    }
    assert!(failures.is_empty(), "{failures}");
}

/// Their settings allow no progress. That is no violation, and no pass either.
const NEVER_RECOVER: [&str; 4] = [
    "raft-member-outruns-the-candidates.json",
    "multi-raft-slow-disk-deposes-leader.json",
    "quorum-client-gives-up-early.json",
    "raft-client-gives-up-too-early.json",
];

/// Files that once had a wrong result, and those that test a setting at its boundary.
#[test]
fn every_regression_file_meets_its_expectation() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/testdata");
    let lists =
        ["regressions", "boundaries"].map(|name| std::fs::read_dir(folder.join(name)).unwrap());
    let files = lists.into_iter().flatten().map(|entry| entry.unwrap().path());
    let mut failures = String::new();
    for file in files {
        let name = file.to_str().unwrap();
        for scenario in shipped().load(name).unwrap().with_variants().unwrap() {
            for prepared in systems(&scenario) {
                let mut unmet = run(&prepared, scenario.seed(), Recording::Nothing).unmet();
                if NEVER_RECOVER.iter().any(|own| scenario.argument().ends_with(own)) {
                    let undecided = unmet.extract_if(.., |why| why.contains("is undecided"));
                    assert!(undecided.count() > 0, "{name}");
                }
                for why in unmet {
                    writeln!(failures, "{}: {why}", scenario.argument()).unwrap();
                }
            }
        }
    }
    assert!(failures.is_empty(), "{failures}");
}

/// Every `say` in a document, with its own path or the path that a variant sets.
fn captions(value: &Value, key: &str, found: &mut Vec<String>) {
    match value {
        Value::String(text) if key.split('.').next_back() == Some("say") => {
            found.push(text.clone());
        }
        Value::Array(list) => list.iter().for_each(|value| captions(value, "", found)),
        Value::Object(members) => {
            members.iter().for_each(|(key, value)| captions(value, key, found));
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// With other settings a literal number or name would contradict the run.
#[test]
fn captions_name_nodes_and_numbers_only_by_placeholders() {
    let mut literal = String::new();
    for entry in catalog::ALL {
        let mut found = Vec::new();
        captions(&serde_json::from_str(entry.text).unwrap(), "", &mut found);
        for caption in found {
            let outside = caption.split('}').map(|part| part.split('{').next().unwrap_or(""));
            let outside = outside.collect::<String>();
            // The scenario itself writes `x=2`.
            let mut words = outside.split(' ').filter(|word| !word.contains('='));
            if words.any(|word| word.contains(|c: char| c.is_ascii_digit())) {
                writeln!(literal, "{}: {caption}", entry.name).unwrap();
            }
        }
    }
    assert!(literal.is_empty(), "literal numbers or names in captions:\n{literal}");
}

/// Recording changes nothing, and the trace has every caption of a step.
pub(crate) fn check_recording(drawn: &Drawn) {
    let Drawn { scenario, prepared, report, .. } = drawn;
    for recording in [Recording::Nothing, Recording::Ring(100)] {
        let outcome = run(prepared, scenario.seed(), recording).outcome;
        assert_eq!(outcome, report.outcome, "{recording:?}");
    }
    let protocol = registry::find(prepared.protocol).unwrap();
    let mut shown = BTreeSet::new();
    for event in &report.trace.events {
        if let EventKind::Fact(fact) = &event.what {
            assert_eq!(flaw(protocol, fact), None);
        }
        if let EventKind::Step { step, say: Some(_), .. } = &event.what {
            shown.insert(usize::try_from(*step).unwrap());
        }
    }
    let steps = scenario.value()["steps"].as_array().map_or(&[][..], Vec::as_slice);
    for (index, step) in steps.iter().enumerate() {
        assert!(
            step["only"].is_null() || steps.iter().all(|it| it["say"].is_null()),
            "the numbers of steps would differ by system"
        );
        let is_missing = step["say"].is_string() && !shown.contains(&index);
        assert!(!is_missing, "steps[{index}] lacks an event or a value: {}", step["say"]);
    }
}

/// Compares the digests of the scenarios with the file `golden-digests.txt`. `.ci/generate` writes
/// the file: read the difference, and commit it only if every run that changed was meant to.
#[test]
fn generated_digests_are_those_of_runs_that_meet_their_expectation() {
    let mut failures = String::new();
    let mut digests = String::new();
    for (scenario, prepared) in every_system() {
        let name = scenario.label();
        let seed = scenario.seed();
        let Run { outcome, findings, .. } = run(&prepared, seed, Recording::Nothing);
        let unmet = reports::findings::unmet(&findings);
        writeln!(digests, "{name} {} {seed} {}", prepared.system, outcome.digest).unwrap();
        for why in unmet {
            writeln!(failures, "{name} {} seed {seed}: {why}", prepared.system).unwrap();
        }
    }
    assert!(failures.is_empty(), "{failures}");
    let is_complete = only().is_none();
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden-digests.txt");
    if is_rewriting() && is_complete {
        std::fs::write(&path, &digests).unwrap();
    }
    let golden = std::fs::read_to_string(&path).unwrap_or_default();
    let golden: BTreeSet<&str> = golden.lines().collect();
    let changed: Vec<&str> = digests.lines().filter(|line| !golden.contains(line)).collect();
    assert_eq!(changed, [""; 0], "these runs have changed; if that was meant, run `.ci/generate`");
    assert!(!is_complete || golden.len() == digests.lines().count(), "a run is gone");
}
