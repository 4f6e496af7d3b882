//! An answer fits a screen, has four words for a result, and ends with its verdict.

use crate::support::folder::Folder;

/// Checks what a command prints from the results of the invariants on, and returns that.
fn assert_short(folder: &Folder, words: &str, expected: i32) -> String {
    let (code, out, notes) = folder.texts(words);
    assert_eq!(code, expected, "{out}{notes}");
    let story = if words.starts_with("sweep") { 0 } else { out.find("  ✓ held").unwrap_or(0) };
    let text = format!("{notes}{}", &out[story..]);
    let (lines_max, verdict) = if code == 0 { (15, "passed") } else { (30, "failed") };
    assert!(text.lines().count() <= lines_max, "{words}\n{text}");
    assert!(text.lines().last().is_some_and(|last| last.contains(verdict)), "{text}");
    assert_eq!(text.contains('✕'), code != 0, "{text}");
    for word in ["exempt ", "excused", "expected", "suspended", "exercised", "judged"] {
        assert!(!text.contains(word), "{word}: {text}");
    }
    text
}

#[test]
fn a_pass_takes_15_lines() {
    let folder = Folder::new("short-answers");
    let text = assert_short(&folder, "sweep sentinel-chaos --seeds 4 --no-files", 0);
    assert!(text.contains("! known limit") && text.contains("; digest "), "{text}");
    for words in ["sweep zab-chaos --seeds 9 --randomize", "test txn2 --seeds 1", "split-brain"] {
        assert_short(&folder, &format!("{words} --no-files"), 0);
    }
}

#[test]
fn a_failure_takes_30_lines_and_names_the_next_command() {
    let folder = Folder::new("short-answers");
    assert_short(&folder, "sweep raft-chaos --seeds 10 --mutant no-log-check --no-files", 1);
    assert_short(&folder, "mutants raft-elect --seeds 1", 1);
    let words = "sweep raft-figure8-indirect-commit --seeds 1 --mutant commit-old-term";
    let text = assert_short(&folder, words, 1);
    let replay = text.find("replay ").and_then(|at| text[at..].lines().next());
    let text = assert_short(&folder, replay.unwrap_or_default(), 1);
    assert!(text.ends_with("is violated again\n"), "{text}");
}

#[test]
fn full_detail_has_each_invariant_and_fact() {
    let words = "sweep raft-chaos --seeds 2 --no-files --detail full";
    let (_, out, _) = Folder::new("short-answers").texts(words);
    assert!(out.contains("✓ log-matching") && out.contains("became-leader"), "{out}");
}
