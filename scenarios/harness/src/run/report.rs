//! A run with everything that figures and other formats need.

use reports::Report;
use sim_engine::{Meaning, Recording};

use super::prepared::{Prepared, Run, run};

/// Of longer runs only the last events are recorded, without their labels.
const RECORDED_MAX: u64 = 1_000_000;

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
        unmet: run.unmet,
        subject: None,
        files: Vec::new(),
        preset: reports::figure::Preset::Figure,
        detail: reports::figure::Detail::Lesson,
        contrast: None,
        source: None,
    }
}

/// Runs twice: the first run determines how much can be recorded, and its outcome must recur.
fn record(prepared: &Prepared, seed: u64) -> Run {
    // A program may not repeat.
    if prepared.is_external() {
        return run(prepared, seed, Recording::Everything);
    }
    let first = run(prepared, seed, Recording::Nothing);
    let recording = if first.outcome.events <= RECORDED_MAX {
        Recording::Everything
    } else {
        Recording::Ring(usize::try_from(RECORDED_MAX).unwrap_or(usize::MAX))
    };
    let run = run(prepared, seed, recording);
    assert_eq!(first.outcome, run.outcome, "recording must not change a run");
    run
}
