//! Sweeps as JUnit: one suite per sweep, one case per invariant.

use std::collections::BTreeMap;

use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

use super::summary::{InvariantTally, Judgment, Replayed, SweepSummary, replayed};
use super::unmet::Unmet;
use crate::program::quoted;

/// The rows of failures as text, by the label of the sweep and the invariant.
pub type FailureRows = BTreeMap<(String, String), String>;

/// The JUnit report of sweeps. `rows` explains the failures that have been minimized.
pub fn junit(sweeps: &[SweepSummary], rows: &FailureRows) -> String {
    let mut report = Report::new("partitura");
    if replayed(sweeps).next().is_some() {
        let mut suite = TestSuite::new("regressions");
        suite.add_test_cases(replayed(sweeps).map(replay));
        report.add_test_suite(suite);
    }
    for sweep in sweeps {
        report.add_test_suite(suite(sweep, rows));
    }
    // Writing to memory cannot fail.
    report.to_string().unwrap_or_default()
}

/// Gives the reason as the message, and again as the first line of the text, because GitLab shows
/// only the text.
fn explain(status: &mut TestCaseStatus, reason: &str, details: &[String]) {
    status.set_message(reason).set_description(format!("{reason}\n{}", details.join("\n")));
}

fn replay(replayed: &Replayed) -> TestCase {
    let mut status = match replayed.expectation {
        // JUnit has no expected failures; pytest skips them, too.
        Judgment::Met if replayed.is_known_failure => TestCaseStatus::skipped(),
        Judgment::Met => TestCaseStatus::success(),
        Judgment::Undecided => TestCaseStatus::skipped(),
        Judgment::NotMet => TestCaseStatus::non_success(NonSuccessKind::Failure),
    };
    explain(&mut status, &replayed.why, std::slice::from_ref(&replayed.command));
    let mut case = TestCase::new(replayed.file.clone(), status);
    // A success has no message.
    if replayed.expectation == Judgment::Met {
        case.set_system_out(replayed.why.clone());
    }
    case
}

fn suite(sweep: &SweepSummary, rows: &FailureRows) -> TestSuite {
    let name = sweep.label();
    let mut suite = TestSuite::new(name.clone());
    suite.set_time(sweep.timing.wall_s.0);
    for invariant in &sweep.invariants {
        let rows = rows.get(&(name.clone(), invariant.name.clone()));
        let mut case = TestCase::new(invariant.name.clone(), status(sweep, invariant, rows));
        case.set_classname(name.clone());
        let exempt =
            sweep.exempt.iter().filter(|it| it.invariant == invariant.name && it.violated > 0);
        let lines: Vec<String> =
            exempt.map(|it| format!("exempt violations: {}; {}", it.violated, it.reason)).collect();
        if !lines.is_empty() {
            case.set_system_out(lines.join("\n"));
        }
        suite.add_test_case(case);
    }
    let has_own_case =
        |unmet: &Unmet| unmet.invariant().is_some_and(|it| sweep.tally(it).is_some());
    let others = sweep.unmet.iter().filter(|unmet| !has_own_case(unmet));
    let mut rest = match others.map(|unmet| sweep.sentence(unmet)).collect::<Vec<_>>() {
        unmet if sweep.is_undecided() => {
            let mut status = TestCaseStatus::skipped();
            status.set_message([vec!["undecided".to_owned()], unmet].concat().join(": "));
            status
        }
        unmet if unmet.is_empty() => TestCaseStatus::success(),
        unmet => {
            let has_panicked = sweep.panicked.is_some();
            let kind = if has_panicked { NonSuccessKind::Error } else { NonSuccessKind::Failure };
            let mut status = TestCaseStatus::non_success(kind);
            let mut commands = sweep.commands_of_other_failures();
            if commands.is_empty() {
                commands.push(sweep.sweep_command());
            }
            explain(&mut status, &unmet.join("; "), &commands);
            status
        }
    };
    if let Some(aborted) = sweep.aborted() {
        rest.set_description(format!("{}\n{}", aborted.message, aborted.command));
    }
    let mut case = TestCase::new("expectation", rest);
    case.set_classname(name).set_time(sweep.timing.wall_s.0);
    let notes = [sweep.notes(), sweep.remarks().clauses()].concat();
    if !notes.is_empty() {
        case.set_system_out(notes.join("\n"));
    }
    suite.add_test_case(case);
    suite
}

fn status(
    sweep: &SweepSummary,
    invariant: &InvariantTally,
    rows: Option<&String>,
) -> TestCaseStatus {
    let violation = sweep.violated.iter().find(|violation| violation.invariant == invariant.name);
    if let Some(unmet) = sweep.unmet.iter().find(|it| it.invariant() == Some(&invariant.name)) {
        let why = &sweep.sentence(unmet);
        if sweep.is_undecided() {
            let mut status = TestCaseStatus::skipped();
            status.set_message(why.clone());
            return status;
        }
        let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
        let Some(violation) = violation else {
            explain(&mut status, why, &[sweep.sweep_command()]);
            return status;
        };
        status.set_type(invariant.name.clone());
        let file =
            violation.failure.iter().map(|file| format!("partitura replay {}", quoted(file)));
        let mut lines: Vec<String> = [violation.command.clone()].into_iter().chain(file).collect();
        lines.extend(rows.map(|rows| format!("\n{rows}")));
        explain(&mut status, &format!("{why} at {}: {}", violation.at, violation.why()), &lines);
        return status;
    }
    if violation.is_none() && invariant.held == 0 {
        let mut status = TestCaseStatus::skipped();
        status.set_message("not exercised");
        return status;
    }
    TestCaseStatus::success()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sweep::{Gap, sample};

    #[test]
    fn each_invariant_is_a_test_case() {
        let mut sweep = sample::whole();
        let violated = ["one-leader", "durability"].map(|name| Unmet::Violated(name.to_owned()));
        sweep.unmet = violated.into_iter().chain([Unmet::Panicked]).collect();
        let [_, _, mut last] = sample::parts();
        last.unmet = vec![Unmet::Gap(Gap::NotViolated("one-leader".to_owned()))];
        insta::assert_snapshot!(junit(&[sweep, last], &FailureRows::new()));
    }
}
