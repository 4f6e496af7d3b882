//! Steps with a duration, repetitions or a condition.

use sim_engine::Recording;

use crate::check::Scenario;
use crate::fake::{self, SCENARIO};
use crate::run::{prepare, run};

/// The scenario of the fake protocol with its second step replaced.
fn with_step(step: &str) -> Result<Scenario, String> {
    let words = format!("steps.1={step}");
    let scenario = fake::registry().parse("f.json", SCENARIO).unwrap().with_sets(&[words]);
    let scenario = scenario.map_err(|problem| problem.to_string())?;
    match prepare(&scenario, "one", None) {
        Ok(_) => Ok(scenario),
        Err(problem) => Err(problem.to_string()),
    }
}

#[test]
fn invalid_combination_of_fields_is_rejected() {
    let cut = r#""do": {"cut": {"from": "n1"}}"#;
    for (step, place, reason) in [
        (
            format!(r#"{{"at": "1ms", "lasts": "0ms", {cut}}}"#),
            "lasts",
            "`lasts` must be greater than 0",
        ),
        (
            r#"{"at": "1ms", "lasts": "5ms", "do": {"heal": {}}}"#.to_owned(),
            "lasts",
            "`heal` has no option `lasts`",
        ),
        (
            r#"{"at": "1ms", "lasts": "5ms", "do": {"wipe-disk": {"node": "n1"}}}"#.to_owned(),
            "lasts",
            "`wipe-disk` has no option `lasts`",
        ),
        (r#"{"at": "1ms", "lasts": "5ms"}"#.to_owned(), "lasts", "`lasts` requires `do`"),
        (format!(r#"{{"at": "1ms", "lasts": "1d", {cut}}}"#), "lasts", "`1d` is not a duration"),
        (
            format!(r#"{{"at": "1ms", "lasts": "3600s", {cut}}}"#),
            "lasts",
            "this ends at 3600001 ms or later, after the end of the run at 500 ms",
        ),
        (
            format!(r#"{{"at": "1ms", "repeat": {{"every": "5ms", "times": 1}}, {cut}}}"#),
            "repeat.times",
            "`times` must be between 2 and 1000000; found 1",
        ),
        (
            format!(r#"{{"at": "1ms", "repeat": {{"times": 2}}, {cut}}}"#),
            "repeat",
            "`repeat` requires `every` or `when`",
        ),
        (
            format!(r#"{{"at": "1ms", "repeat": {{"every": "0ms", "times": 2}}, {cut}}}"#),
            "repeat.every",
            "`every` must be greater than 0",
        ),
        (
            format!(
                r#"{{"at": "1ms", "lasts": "5ms", {cut},
                    "repeat": {{"every": "5ms", "times": 2}}}}"#
            ),
            "repeat.every",
            "`every` must be greater than `lasts`, 5 ms; found 5 ms",
        ),
        (
            format!(r#"{{"at": "1ms", "repeat": {{"every": "5ms", "times": 1000}}, {cut}}}"#),
            "repeat.every",
            "this ends at 4996 ms or later, after the end of the run at 500 ms",
        ),
    ] {
        let problem = with_step(&step).unwrap_err();
        let at = format!("`steps[1].{place}`: {reason}");
        assert!(problem.contains(&at), "{step}: {problem}");
    }
}

#[test]
fn crashed_node_restarts_after_the_duration_of_the_crash() {
    let step = r#"{"at": "1ms", "lasts": "5ms", "repeat": {"every": "9ms", "times": 3},
        "do": {"crash": {"node": "n1"}}}"#;
    let prepared = prepare(&with_step(step).unwrap(), "one", None).unwrap();
    let (outcome, trace) = {
        let run = run(&prepared, 1, Recording::Everything);
        (run.outcome, run.trace)
    };
    let crashes = outcome.faults.iter().find(|count| count.kind == "crash").unwrap();
    assert_eq!((crashes.injected, crashes.effective), (3, 3));
    let starts = trace.events.iter().filter_map(|event| {
        let sim_engine::EventKind::Started { incarnation } = event.what else { return None };
        (incarnation > 0).then(|| event.at.to_string())
    });
    assert_eq!(starts.collect::<Vec<_>>(), ["6 ms", "15 ms", "24 ms"]);
}
