//! A violation is reported, with exit code 1, whatever cannot be written.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use crate::support::folder::Folder;

const MUTANT: &str = "raft-vote-survives-crash --mutant vote-not-durable";

/// Runs a command after a file and a directory have taken the places of its output.
fn blocked(words: &str, files: &[&str], directory: &str) -> (i32, String) {
    let folder = Folder::new("unwritable");
    std::fs::create_dir_all(folder.0.join("out").join(directory).join("taken")).unwrap();
    for file in files {
        folder.file(&format!("out/{file}"), "");
    }
    let (code, out, notes) = folder.texts(&format!("{words} --out out"));
    assert!(notes.contains("error: "), "{words}: {notes}");
    (code, out + &notes)
}

#[test]
fn a_sweep_reports_its_seed_and_command() {
    for directory in ["summary.json", "failing-seeds.jsonl", "report.html"] {
        let sweep = format!("sweep {MUTANT} --seeds 3..4");
        let (code, text) = blocked(&sweep, &["failures", "blocks"], directory);
        assert!(code == 1 && text.contains("`vote-uniqueness` was violated"), "{code}: {text}");
        assert!(text.contains("--mutant vote-not-durable --seed 3"), "{text}");
    }
}

#[test]
fn a_single_run_reports_its_violation() {
    let (code, text) = blocked(MUTANT, &["raft"], "other");
    assert!(code == 1 && text.contains("`vote-uniqueness` was violated"), "{code}: {text}");
}

#[test]
fn a_sweep_without_a_violation_fails_with_the_error() {
    let (code, text) = blocked("sweep raft-vote-survives-crash --seeds 1", &[], "summary.json");
    assert!(code == 2 && text.contains("✓ passed"), "{code}: {text}");
}
