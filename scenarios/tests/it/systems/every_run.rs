//! Records and draws each run of the catalog once, on all cores, and hands it to all its checks.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::panic::{AssertUnwindSafe, catch_unwind};

use partitura::internal::run::recorded;
use partitura::internal::sweep::Workers;
use reports::Report;
use reports::figure::{Figure, Options, render};
use scenarios::{Prepared, Scenario, prepare};

use crate::cli::lang;
use crate::figures::{course_figures, layout, lesson_results, lessons, meanings, measurements};
use crate::support::selection::{only, scenarios, stride};
use crate::systems::catalog;

/// A system of a scenario at its own seed, as the program shows it.
pub(crate) struct Drawn {
    pub(crate) scenario: &'static Scenario,
    pub(crate) prepared: Prepared,
    pub(crate) report: Report,
    pub(crate) figure: Figure,
}

/// A function with assertions about a run.
type Check = fn(&Drawn);

const CHECKS: [(&str, Check); 9] = [
    ("recording", catalog::check_recording),
    ("numbers", measurements::check_numbers),
    ("figure", layout::check_figure),
    ("presets", layout::check_presets),
    ("decisive events", lessons::check_decisive_events),
    ("course", course_figures::check_lesson),
    ("result", lesson_results::check_result),
    ("rewording", meanings::check_rewording),
    ("Chinese", lang::check_chinese),
];

/// What the checks have found in one run.
struct Checked {
    failures: Vec<String>,
    has_violation: bool,
}

fn check(scenario: &'static Scenario, system: &str) -> Checked {
    let prepared = prepare(scenario, system, None).unwrap();
    let command = format!("partitura {} --seed {}", prepared.scenario, scenario.seed());
    let report = recorded(&prepared, scenario.seed(), command);
    let has_violation = report.outcome.invariants.iter().any(|it| it.violation.is_some());
    let figure = render(&report, &Options::default());
    let drawn = Drawn { scenario, prepared, report, figure };
    let mut failures = Vec::new();
    for (name, check) in CHECKS {
        // One failed assertion must not hide the other checks and runs.
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| check(&drawn))) {
            let formatted = panic.downcast_ref::<String>().map(String::as_str);
            let message = formatted.or(panic.downcast_ref::<&str>().copied()).unwrap_or_default();
            failures.push(format!("{} · {system} · {name}: {message}", scenario.label()));
        }
    }
    Checked { failures, has_violation }
}

/// Only the variants without a figure of their own are sampled.
#[test]
fn sampled_every_run_of_the_catalog_passes_its_checks() {
    let (shown, test_cases): (Vec<&Scenario>, Vec<&Scenario>) =
        scenarios().iter().partition(|it| it.variant.is_none() || it.file.has_figure());
    let mut runs = Vec::new();
    for scenario in shown.into_iter().chain(test_cases.into_iter().step_by(stride(5))) {
        runs.extend(scenario.systems().into_iter().map(|system| (scenario, system)));
    }
    let numbers = 0..u64::try_from(runs.len()).unwrap();
    let check_number = |(): &(), number: u64| {
        let (scenario, system) = runs[usize::try_from(number).unwrap()];
        (check(scenario, system), false)
    };
    let checked =
        Workers::new(None).each(numbers, None, &|| Ok(()), &check_number).unwrap().results;
    let failures: Vec<&str> =
        checked.iter().flat_map(|run| &run.failures).map(String::as_str).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    let violating = checked.iter().filter(|run| run.has_violation).count();
    assert!(violating >= 3 || only().is_some(), "the checks of violations have too few runs");
}
