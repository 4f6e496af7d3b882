//! The command `mutants`.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use partitura::internal::failure::{hunt, stages};
use partitura::internal::sweep::Workers;
use scenarios::registry::shipped;
use serde_json::{Value, json};
use sim_engine::MutantInfo;

use crate::support::folder::Folder;

#[test]
fn a_caught_mutant_has_its_seed_and_a_failure_file() {
    let folder = Folder::new("mutants");
    let output =
        folder.run("mutants raft-vote-survives-crash --seeds 7..8 --out found --detail full");
    let text = String::from_utf8(output.stdout).unwrap();
    let line = text.lines().find(|line| line.starts_with("✓ raft/vote-not-durable")).unwrap();
    assert!(line.contains("in raft-vote-survives-crash, seed 7 "), "{line}");

    let file = "found/raft-vote-not-durable.json";
    let failure: Value = std::fs::read_to_string(folder.0.join(file)).unwrap().parse().unwrap();
    let original = failure["command"].as_str().unwrap().strip_prefix("partitura ").unwrap();
    for command in [original, &format!("replay {file}")] {
        assert_eq!(folder.run(&format!("{command} --no-files")).status.code(), Some(1));
    }
}

#[test]
fn a_violation_that_needs_no_mutant_catches_none() {
    let folder = Folder::new("mutants");
    let source = folder.run("show quorum-new-old-inversion --source").stdout;
    let mut scenario: Value = serde_json::from_slice(&source).unwrap();
    scenario["expect"] = json!({});
    scenario.as_object_mut().unwrap().retain(|key, _| key != "variants" && key != "figure");
    folder.file("wrong.json", &scenario.to_string());
    let output = folder.run("mutants wrong.json --seeds 1 --detail full");
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.contains("✕ quorum/no-write-back") && !text.contains("linearizability"), "{text}");
}

/// The line of a mutant, after `mutants` has run a scenario of the catalog with a change.
fn line_of(mutant: &str, name: &str, change: impl Fn(&mut Value)) -> String {
    let folder = Folder::new("mutants");
    let mut scenario: Value = folder.texts(&format!("show {name} --source")).1.parse().unwrap();
    change(&mut scenario);
    folder.file("s.json", &scenario.to_string());
    let (_, out, notes) = folder.texts("mutants s.json --seeds 1 --detail full");
    let line = out.lines().find(|line| line.contains(&format!("/{mutant} ")));
    line.unwrap_or_else(|| panic!("{out}{notes}")).to_owned()
}

#[test]
fn an_expected_finding_is_ticked_only_if_it_is_found() {
    // Variants with a mutant of their own are not searched.
    let as_plain_variant = |scenario: &mut Value| {
        let mut variants = scenario["variants"].as_array().unwrap().iter();
        let own = variants.find(|variant| variant["mutant"] == "failed-write-kept").unwrap();
        scenario["variants"] = json!([{"name": "plain", "set": own["set"], "expect": {}}]);
    };
    let found = line_of("failed-write-kept", "zab-snapshot-and-log-durability", as_plain_variant);
    assert!(found.starts_with('✓') && found.contains("durability in zab-snapshot"), "{found}");
    let missed = line_of("failed-write-kept", "zab-crash-leader", |_| ());
    assert!(missed.starts_with('✕') && missed.contains("not caught"), "{missed}");
}

#[test]
fn only_a_declared_invariant_catches_a_mutant() {
    let raft = scenarios::registry::find("raft").unwrap();
    let info = raft.mutants.iter().find(|info| info.mutant.0 == "vote-not-durable").unwrap();
    let scenario = shipped().load("raft-vote-survives-crash").unwrap();
    let stages = stages(raft, std::slice::from_ref(&scenario)).unwrap();
    let wrong = MutantInfo { violates: &["log-matching"], ..*info };
    let workers = Workers::new(Some(1));
    let verdict =
        hunt("raft", &wrong, &stages, (0, 1), &workers, &|_, _, _| String::new()).unwrap();
    assert!(!verdict.is_right() && verdict.undeclared.contains(&"vote-uniqueness".to_owned()));
}
