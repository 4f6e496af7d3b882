//! The judge: compares the outcome of a run with the expectation of its scenario.
//!
//! [`judge_run`] returns a [`Finding`] for all that is not as it should be. An excuse lowers the
//! [`Weight`] of a finding, but never removes it. Commands only read these weights.
//!
//! # Terms
//!
//! A run is **undecided** if it neither passes nor fails. A finding with that weight has one of
//! three causes:
//!
//! - The run was **stopped** by a limit of the engine.
//! - A check was **inconclusive**: it gave up, for example on a history that is too hard.
//! - The system is **unrecovered** at the end, but no time is known by which it must recover.
//!
//! The **scope** of a run says how far it departs from its file. A search adds faults, and
//! `--randomize` also **draws the settings**. Such a run need not show what has to happen, but only
//! drawn settings excuse a violation.
//!
//! # Stages
//!
//! 1. A limit that has stopped the run leaves it undecided.
//! 2. What must not happen is judged in every run: violations, forbidden facts and late recoveries.
//! 3. What must happen is judged only in a run that has reached its end: expected violations and
//!    facts, the steps, the operations and the replies.
//! 4. `harm` adds what the clients have suffered.

pub(super) mod expectation;
mod harm;
mod idle_steps;
pub(super) mod unserved;

use reports::findings::{Finding, Subject, Weight};
use reports::findings::{stopped_sentence, undecided_sentence};
use reports::sweep::late_sentence;
use reports::violation_sentence;
use sim_engine::{Inconclusive, InvariantResult, Operation, Outcome, Status, ViolationRecord};

use super::incident::{Deviation, Observations};
use super::loss::Stuck;
use expectation::{Expectation, Scope};
use harm::judge_harm;
use idle_steps::judge_steps;
use unserved::STUCK;

/// Judges a run. Returns no finding if all is as the scenario expects.
pub(crate) fn judge_run(
    expectation: &Expectation,
    outcome: &Outcome,
    observations: Observations,
) -> Vec<Finding> {
    let mut findings = Vec::new();

    // A limit of the engine or the panic of a node can end a run early.
    let why_stopped = stopped_sentence(outcome);
    let is_cut_short = why_stopped.is_some() || outcome.failed_assertion().is_some();
    if let Some(why) = why_stopped {
        findings.push(Finding::new(Subject::Stopped, "events_max", Weight::Undecided, why));
    }

    // What has happened counts even if the run did not reach its end.
    for result in &outcome.invariants {
        if !is_cut_short || result.violation.is_some() {
            findings.extend(judge_invariant(expectation, outcome, result));
        }
    }
    judge_forbidden_facts(expectation, outcome, &mut findings);
    judge_lateness(expectation, outcome, &mut findings);
    if is_cut_short {
        return findings;
    }

    // The other expectations describe a whole run.
    judge_what_must_happen(expectation, outcome, &mut findings);
    judge_steps(expectation, outcome, &observations.refusals, &mut findings);
    judge_operations(expectation, outcome, &mut findings);
    for Deviation { field, why, at } in observations.deviations {
        findings
            .push(Finding { at, ..Finding::new(Subject::Deviation, field, Weight::Fails, why) });
    }

    if let Some(why) = &expectation.why_no_faults {
        findings.push(Finding::new(Subject::Undecided, "chaos", Weight::Undecided, why.clone()));
    }

    judge_end(expectation, outcome, observations.stuck, &mut findings);
    judge_harm(expectation, outcome, &mut findings);
    findings
}

/// Adds what the last recovery has left open.
fn judge_end(
    expectation: &Expectation,
    outcome: &Outcome,
    stuck: Option<Stuck>,
    findings: &mut Vec<Finding>,
) {
    if outcome.end.as_ref().is_some_and(|end| end.is_cut_short) {
        let why = "the epilogue has more events than `events_max` allows".to_owned();
        findings.push(Finding::new(Subject::Stopped, "events_max", Weight::Undecided, why));
    }

    let is_failure = |it: &Finding| it.subject == Subject::Violation && it.weight == Weight::Fails;
    match stuck {
        Some(Stuck::Blamed(cause)) => {
            let violation = findings.iter_mut().find(|finding| finding.name == STUCK);
            violation.expect("the outcome has the violation").setting = Some(cause);
        }
        // The cause is the name of this finding, because that is what the last line shows.
        Some(Stuck::Excused(cause)) if !findings.iter().any(is_failure) => {
            let why = format!("the run ended stuck: {cause}");
            findings.push(Finding::new(Subject::EndedStuck, &cause, Weight::Counted, why));
        }
        _ => {}
    }

    let mut liveness =
        outcome.invariants.iter().filter(|it| expectation.liveness.contains(&it.name));
    if expectation.has_timed_step
        && !liveness.clone().any(harm::has_verdict)
        && let Some(result) =
            liveness.find(|it| it.suspended.is_some() && !expectation.may_violate(it.name))
        && !result.is_undecided
    {
        let why = undecided_sentence(result.name, result.suspended.as_deref().unwrap_or_default());
        let finding = Finding::new(Subject::UncheckedRecovery, result.name, Weight::Undecided, why);
        findings.push(finding.excused_if(is_beyond_the_file(expectation)));
    }
}

/// Judges the result of one invariant. Returns `None` if it held, or need not be checked.
fn judge_invariant(
    expectation: &Expectation,
    outcome: &Outcome,
    result: &InvariantResult,
) -> Option<Finding> {
    let name = result.name;

    if let Some(violation) = &result.violation {
        return Some(judge_violation(expectation, name, violation));
    }

    // A missing verdict does not matter if both verdicts would pass.
    let must_violate = expectation.violates().iter().any(|expected| expected == name);
    let is_optional = expectation.may_violate(name) && !must_violate;
    let why_suspended = result.suspended.as_deref().unwrap_or_default();
    match NoVerdict::of(result) {
        Some(NoVerdict::Inconclusive) => {
            let why = undecided_sentence(name, &why_undecided(outcome));
            let finding = Finding::new(Subject::Undecided, name, Weight::Undecided, why);
            return Some(finding.excused_if(is_optional));
        }
        Some(NoVerdict::Unrecovered) => {
            let why = undecided_sentence(name, why_suspended);
            let finding = Finding::new(Subject::Unrecovered, name, Weight::Undecided, why);

            // Drawn settings are meant to be too hard at times, but the loss is the file's own.
            let is_drawn = expectation.scope.draws_settings() && !result.is_due_to_loss;
            return Some(finding.excused_if(is_optional || is_drawn));
        }
        None => {}
    }

    // An invariant that was never checked matters only if `expect.holds` names it.
    if result.status() == Status::Held || !expectation.is_in_holds(name) {
        return None;
    }
    let why = if result.status() == Status::Suspended {
        format!("`{name}` is suspended: {why_suspended}")
    } else {
        format!("`{name}` was not exercised")
    };
    let finding = Finding::new(Subject::NotChecked, name, Weight::Missing, why);
    Some(finding.excused_if(is_beyond_the_file(expectation)))
}

/// Judges the violation of an invariant. It fails the run, unless the file allows it.
pub(crate) fn judge_violation(
    expectation: &Expectation,
    invariant: &str,
    violation: &ViolationRecord,
) -> Finding {
    let why = violation_sentence(invariant, violation);
    let mut finding = Finding::new(Subject::Violation, invariant, Weight::Fails, why);
    finding.setting = expectation.blame_settings(invariant, violation.exemption);
    finding.excused_if(expectation.allows(invariant, violation))
}

/// Why an invariant has neither held nor been violated, although it was checked.
enum NoVerdict {
    /// The check gave up.
    Inconclusive,
    /// The system has not recovered, but it still could.
    Unrecovered,
}

impl NoVerdict {
    /// Tells the two apart in a result without a violation. The engine has one flag for both, and
    /// also suspends the invariant of an unrecovered system.
    fn of(result: &InvariantResult) -> Option<Self> {
        let cause = if result.suspended.is_some() { Self::Unrecovered } else { Self::Inconclusive };
        result.is_undecided.then_some(cause)
    }
}

/// True if the seed has drawn faults or settings that can prevent what the file expects.
const fn is_beyond_the_file(expectation: &Expectation) -> bool {
    !matches!(expectation.scope, Scope::File)
}

/// Adds the facts of `expect.never` that the run has emitted.
fn judge_forbidden_facts(
    expectation: &Expectation,
    outcome: &Outcome,
    findings: &mut Vec<Finding>,
) {
    for fact in &expectation.expect.never {
        if outcome.milestones.contains_key(fact.as_str()) {
            let why = format!("a node emitted `{fact}`");
            findings.push(Finding::new(Subject::ForbiddenFact, fact, Weight::Fails, why));
        }
    }
}

/// Adds the properties of `expect.holds` that held only after their time limit.
fn judge_lateness(expectation: &Expectation, outcome: &Outcome, findings: &mut Vec<Finding>) {
    for (name, length) in outcome.late() {
        if expectation.is_in_holds(name) {
            let why = late_sentence(name, length);
            let finding = Finding::new(Subject::Deviation, "expect.holds", Weight::Fails, why);
            findings.push(finding.excused_if(is_beyond_the_file(expectation)));
        }
    }
}

/// Adds the violations of `expect.violates` and the facts of `expect.reaches` that the run lacks.
fn judge_what_must_happen(
    expectation: &Expectation,
    outcome: &Outcome,
    findings: &mut Vec<Finding>,
) {
    let is_excused = is_beyond_the_file(expectation);

    for name in &expectation.expect.violates {
        let result = outcome.invariants.iter().find(|result| result.name == name);
        let status = result.map(InvariantResult::status);
        // An inconclusive check has a finding already.
        if !matches!(status, Some(Status::Violated | Status::Undecided)) {
            let why = format!("`{name}` was not violated");
            let finding = Finding::new(Subject::Missed, name, Weight::Missing, why);
            findings.push(finding.excused_if(is_excused));
        }
    }

    for fact in &expectation.expect.reaches {
        if !outcome.milestones.contains_key(fact.as_str()) {
            let why = format!("no node emitted `{fact}`");
            let finding = Finding::new(Subject::Missed, fact, Weight::Missing, why);
            findings.push(finding.excused_if(is_excused));
        }
    }
}

/// Adds the counts of `expect.operations` that differ from those of the run.
fn judge_operations(expectation: &Expectation, outcome: &Outcome, findings: &mut Vec<Finding>) {
    // A step only has to be executed in one seed, and the others lack its requests.
    let has_all_requests = outcome.steps_not_executed.is_empty() || expectation.has_random_faults;
    let weight = if has_all_requests { Weight::Fails } else { Weight::Missing };

    let counts = outcome.history.counts();
    let expected = expectation.expect.operations;
    for (word, expected, found) in [
        ("ok", expected.ok, counts.ok),
        ("failed", expected.failed, counts.failed),
        ("unknown", expected.unknown, counts.unknown),
    ] {
        if let Some(expected) = expected
            && expected != found
        {
            let why = format!("expected {expected} operations with outcome {word}; found {found}");
            findings.push(Finding::new(Subject::Deviation, "expect.operations", weight, why));
        }
    }
}

/// The reason why a run has inconclusive checks.
pub(crate) fn why_undecided(outcome: &Outcome) -> String {
    match outcome.inconclusive {
        Some(Inconclusive::Lag(lag)) => {
            return format!("the simulator lagged by {} ms", lag.as_millis());
        }
        Some(Inconclusive::Unserved) => {
            return "no request of a type that it needs succeeded".to_owned();
        }
        None => {}
    }

    let mut operations = outcome.history.operations.iter();
    if operations.any(|record| matches!(record.operation, Operation::Custom(_))) {
        "the check cannot decide this history, which has deletions or custom operations".to_owned()
    } else {
        let way_on = "the check used up its budget; write the history with `--export jepsen=FILE`, \
                      and give `partitura check-history` a larger `--budget`";
        stopped_sentence(outcome).unwrap_or_else(|| way_on.to_owned())
    }
}
