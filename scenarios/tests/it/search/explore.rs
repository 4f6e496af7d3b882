//! `partitura explore`: what it finds without hints, its failure files, and what it refuses.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::Value;

use crate::support::folder::{Folder, assert_result};

fn folder() -> Folder {
    let folder = Folder::new("explore");
    folder.file("commit.json", include_str!("../../../examples/explore/commit.json"));
    folder.file("election.json", include_str!("../../../examples/explore/election.json"));
    folder.file("register.json", include_str!("../../../examples/explore/register.json"));
    folder.file("redlock.json", include_str!("../../testdata/explore/redlock.json"));
    folder.file("tombstone.json", include_str!("../../testdata/explore/tombstone.json"));
    folder
}

/// The exit code, and the result of the first system.
fn explore(folder: &Folder, words: &str) -> (i32, Value) {
    let (code, out, notes) = folder.texts(&format!("explore {words} --format json"));
    let results: Value = out.parse().unwrap_or_else(|_| panic!("{out}{notes}"));
    (code, results[0].clone())
}

/// Asserts that the search finds this violation with this number of faults and no fewer, and that
/// its file repeats it. Returns the faults.
fn assert_finds(words: &str, invariant: &str, why: &str, faults: usize) -> String {
    let folder = folder();
    let (code, result) = explore(&folder, &format!("{words} --faults {faults}"));
    let mut violated = result["violated"].as_array().unwrap().iter();
    let found =
        violated.find(|found| found["invariant"] == invariant && found.to_string().contains(why));
    let found = found.unwrap_or_else(|| panic!("{result:#}"));
    assert_eq!((code, found["faults"].as_array().unwrap().len()), (1, faults), "{found:#}");
    let (_, out, notes) = folder.texts(&format!("replay {}", found["failure"].as_str().unwrap()));
    assert!(out.contains(&format!("`{invariant}` is violated again")), "{out}{notes}");
    found["faults"].to_string()
}

#[test]
fn one_crash_of_the_coordinator_blocks_two_phase_commit() {
    let faults = assert_finds("commit.json --system 2pc", "non-blocking", "in doubt", 1);
    assert!(faults.contains("co crashes after"), "{faults}");
}

#[test]
fn one_crash_divides_three_phase_commit_with_timeouts() {
    let faults = assert_finds("commit.json --system 3pc", "agreement", "its own timeout", 1);
    assert!(faults.contains("co crashes"), "{faults}");
}

#[test]
fn quorum_reads_go_back_in_time_unless_they_write_back() {
    let faults = assert_finds("register.json", "linearizability", "`read x -> nil` of c2", 1);
    assert!(faults.contains("c1 crashes with only effect"), "{faults}");
    let (code, result) =
        explore(&folder(), "register.json --faults 2 --set config.reads=write-back");
    assert_eq!((code, &result["complete"]), (0, &Value::Bool(true)), "{result:#}");
}

#[test]
fn the_figure_blames_the_read_although_the_write_ends_later() {
    let folder = folder();
    let (_, result) = explore(&folder, "register.json --faults 2");
    let failure = result["violated"][0]["failure"].as_str().unwrap();
    let figure = folder.read(&failure.replace(".json", ".svg"));
    assert!(
        figure.contains("c2: read x → 1") && figure.contains("c2: read x → nothing"),
        "{figure}"
    );
}

#[test]
fn a_vote_that_is_not_durable_is_cast_twice() {
    assert_finds("election.json --mutant vote-not-durable", "vote-uniqueness", "voted for", 1);
    assert_result(&folder(), "explore election.json", 0, "no violation in all");
}

#[test]
fn the_inversion_of_reads_is_found_whatever_the_delays() {
    let folder = folder();
    for seed in 0..20 {
        let words = format!("register.json --faults 2 --seed {seed} --no-files");
        let (_, result) = explore(&folder, &words);
        assert_eq!(result["violated"][0]["invariant"], "linearizability", "seed {seed}");
    }
}

#[test]
fn a_killed_process_breaks_redlock_where_a_power_failure_does_not() {
    let faults = assert_finds("redlock.json", "mutual-exclusion", "c2", 1);
    assert!(faults.contains("is killed"), "{faults}");
}

#[test]
fn an_outage_outlasts_the_tombstones() {
    let faults = assert_finds("tombstone.json", "no-resurrection", "x", 1);
    assert!(faults.contains("crashes for 5"), "{faults}");
    // A longer `--down` adds to that outage.
    assert_finds("tombstone.json --down 2s", "no-resurrection", "x", 1);
}

#[test]
fn a_search_that_cannot_finish_is_refused_with_its_estimate() {
    let folder = folder();
    let (code, _, notes) = folder.texts("explore election.json --faults 8 --no-files");
    assert!(code == 2 && notes.contains("this search needs about"), "{notes}");
}

#[test]
fn a_search_is_green_only_if_it_has_judged_what_the_scenario_requires() {
    let folder = folder();
    let search = |expect: &str| format!("explore election.json --set expect={expect}");
    let liveness = search(r#"{"holds":["election-liveness"]}"#);
    assert_result(&folder, &liveness, 0, "no violation");
    let unjudged = format!("{liveness} --set epilogue=null");
    assert_result(&folder, &unjudged, 3, "1 fault, but none has checked `election-liveness`");
    let absent = search(r#"{"violates":["log-matching"]}"#);
    assert_result(&folder, &absent, 1, "but none has the expected violation of `log-matching`");
    assert_result(&folder, "explore election.json --shard 9999/10000", 3, "this part has no run");
}

#[test]
fn every_search_names_the_timeouts_that_are_shorter_than_the_real_ones() {
    let folder = folder();
    folder.file("f.json", r#"{"protocol": "redis-replication", "duration": "2s"}"#);
    let note = "shorter timeouts than the real defaults are assumed: repl_timeout=3s";

    for search in ["explore f.json --faults 1", "sweep f.json --seeds 2", "test f.json --seeds 2"] {
        assert_result(&folder, search, 0, note);
    }
}
