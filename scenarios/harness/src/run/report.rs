//! A run with everything that figures and other formats need.

use reports::Report;
use sim_engine::{Meaning, Outcome, Recording, Stopped};

use super::prepared::{Prepared, Run, run};

/// Of longer runs only the last events are recorded, without their labels.
pub(super) const RECORDED_MAX: u64 = 1_000_000;
/// The same for a run that a limit has stopped: its finding is the limit.
const RECORDED_AT_LIMIT_MAX: u64 = 100_000;

/// Runs one seed and records it. `command` repeats the run.
pub fn recorded(prepared: &Prepared, seed: u64, command: String) -> Report {
    report(prepared, record(prepared, seed), command)
}

/// The input of all formats. Figures need a run with [`Recording::Everything`].
pub fn report(prepared: &Prepared, run: Run, command: String) -> Report {
    let mut subtitle = prepared.subtitle.clone();
    let mut meanings = run.trace.events.iter().flat_map(|event| run.trace.meanings(event));
    if meanings.any(|meaning| *meaning == Meaning::Unrepeatable) {
        subtitle.push("timers on the wall clock: the run may not repeat".to_owned());
    }
    Report {
        scenario: prepared.scenario.clone(),
        system: prepared.system.clone(),
        title: prepared.title.clone(),
        lesson: prepared.lesson.clone(),
        subtitle,
        mutant: prepared.mutant.map(|mutant| mutant.0.to_owned()),
        changes: Vec::new(),
        command,
        outcome: run.outcome,
        trace: run.trace,
        invariants: prepared.invariants.to_vec(),
        refusals: prepared.refusals,
        topology: prepared.topology.clone(),
        findings: run.findings,
        figure: run.figure,
        subject: None,
        files: Vec::new(),
        preset: reports::figure::Preset::Figure,
        detail: reports::figure::Detail::Lesson,
        contrast: None,
        source: None,
    }
}

/// The number of events in a recording of the whole run. That covers an epilogue that has failed.
pub(super) fn recorded_events(run: &Run) -> u64 {
    let failed_epilogue = run.trace.epilogue().filter(|_| !run.is_met());
    failed_epilogue.map_or(run.outcome.events, |epilogue| epilogue.events)
}

fn recorded_max(outcome: &Outcome) -> u64 {
    let is_limited = matches!(outcome.stopped, Stopped::EventLimit | Stopped::MailLimit);
    let has_violation = outcome.invariants.iter().any(|result| result.violation.is_some());
    if is_limited && !has_violation { RECORDED_AT_LIMIT_MAX } else { RECORDED_MAX }
}

/// Runs twice: the first run determines how much can be recorded, and its outcome must recur.
fn record(prepared: &Prepared, seed: u64) -> Run {
    // A program may not repeat.
    if prepared.is_external() {
        return run(prepared, seed, Recording::Everything);
    }
    let first = run(prepared, seed, Recording::Nothing);
    let recorded_max = recorded_max(&first.outcome);
    let recording = if recorded_events(&first) <= recorded_max {
        Recording::Everything
    } else {
        Recording::Ring(usize::try_from(recorded_max).unwrap_or(usize::MAX))
    };
    let mut run = run(prepared, seed, recording);
    assert_eq!(first.outcome, run.outcome, "recording must not change a run");
    super::experiments::declare(prepared, seed, &mut run);
    run
}
