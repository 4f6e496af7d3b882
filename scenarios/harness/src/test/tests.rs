//! Tests that pass, fail, or are invalid.

use super::*;
use crate::failure::Failure;
use crate::fake;

/// A test of two seeds that writes to a new folder.
fn votes(name: &str) -> Test {
    let out = std::env::temp_dir().join(format!("partitura-{name}-{}", std::process::id()));
    // With election timeouts of a minute, the epilogue would take nearly all of the time.
    let scenario = fake::shipped("raft-vote-survives-crash").unwrap();
    Test::new(&scenario.with_sets(&["epilogue=null"]).unwrap()).seeds(3..5).out(out)
}

#[test]
fn passing_test_writes_nothing() {
    let test = votes("passing");
    test.run().unwrap();
    assert!(!test.out.exists());
}

#[test]
fn failure_is_saved_with_its_figure_and_replayed() {
    let test = votes("failing").mutant("vote-not-durable");
    let Err(TestError::Failed { unmet, failures, .. }) = test.run() else { panic!("no failure") };
    assert!(unmet[0].contains("in 2 of 2 seeds, first in seed 3"), "{unmet:?}");
    assert!(failures[0].with_extension("svg").is_file(), "{failures:?}");
    Test::regressions(&fake::registry(), &test.out).unwrap();

    // The copy stands for the file of an earlier process.
    let earlier = failures[0].with_extension("earlier.json");
    std::fs::copy(&failures[0], &earlier).unwrap();
    test.clone().seeds(5..6).remove_earlier_failures();
    votes("failing").remove_earlier_failures();
    assert!(earlier.exists());
    test.remove_earlier_failures();
    assert!(!earlier.exists() && failures[0].exists());

    let mut failure = Failure::load(&fake::registry(), &failures[0].to_string_lossy()).unwrap();
    failure.run["steps"] = serde_json::json!([]);
    std::fs::write(&failures[0], failure.text()).unwrap();
    let error = Test::regressions(&fake::registry(), &test.out).unwrap_err();
    assert!(error.to_string().contains("no longer violates"), "{error}");
    std::fs::remove_dir_all(&test.out).unwrap();
}

#[test]
fn file_that_judges_nothing_is_undecided_until_it_is_accepted() {
    let test = votes("accepted").seeds(3..4).mutant("vote-not-durable");
    let Err(TestError::Failed { failures, .. }) = test.run() else { panic!("no failure") };
    failures[1..].iter().for_each(|other| std::fs::remove_file(other).unwrap());
    let registry = fake::registry();
    assert!(matches!(Test::accept(&registry, &failures[0]), Err(TestError::Failed { .. })));

    let mut failure = Failure::load(&registry, &failures[0].to_string_lossy()).unwrap();
    failure.run["systems"][0]["mutant"].take();
    failure.invariant = "no-stale-reads".to_owned();
    std::fs::write(&failures[0], failure.text()).unwrap();
    let error = Test::regressions(&registry, &test.out).unwrap_err();
    assert!(matches!(error, TestError::Undecided { .. }), "{error}");
    Test::accept(&registry, &failures[0]).unwrap();
    Test::regressions(&registry, &test.out).unwrap();
    std::fs::remove_dir_all(&test.out).unwrap();
}

#[test]
fn violation_is_reported_if_its_file_cannot_be_written() {
    let test =
        votes("unwritable").seeds(3..4).mutant("vote-not-durable").out("Cargo.toml/failures");
    let Err(TestError::Failed { unmet, failures, .. }) = test.run() else { panic!("no failure") };
    assert!(unmet[0].contains("first in seed 3") && failures.is_empty(), "{unmet:?}");
    assert!(unmet.last().unwrap().starts_with("no failure file: cannot write"), "{unmet:?}");
}

#[test]
fn test_that_would_check_nothing_is_invalid() {
    let no_seeds = votes("empty").seeds(5..5).run();
    let no_chaos = votes("fixed").randomize().run();
    let no_files = Test::regressions(&fake::registry(), "src");
    for result in [no_seeds, no_chaos, no_files] {
        assert!(matches!(result, Err(TestError::Invalid(_))), "{result:?}");
    }
}

#[test]
fn panic_of_the_protocol_fails_the_test() {
    let scenario = fake::registry().parse("f.json", fake::SCENARIO).unwrap();
    let error = Test::new(&scenario).seeds(0..40).mutant("blunder").run().unwrap_err();
    assert!(error.to_string().contains("a blunder"), "{error}");
}
