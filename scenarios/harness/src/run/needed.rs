//! Finds the faults that a violation needs, by running the scenario without each of them.

use sim_engine::{EventKind, Meaning, Outcome};

use super::prepared::{Prepared, Run};

/// The most faults that are tried, and the most events of all these runs together.
const FAULTS_MAX: usize = 12;
const EVENTS_MAX: u64 = 1_000_000;

fn violated(outcome: &Outcome) -> impl Iterator<Item = &'static str> {
    outcome.invariants.iter().filter(|result| result.violation.is_some()).map(|result| result.name)
}

/// Adds [`Meaning::NeededFor`] to the steps of a recorded run. Random faults are not tried: without
/// one of them, a run differs by chance.
pub(super) fn declare(prepared: &Prepared, seed: u64, run: &mut Run) {
    let steps = prepared.runner.fault_steps();
    let events = run.outcome.events.saturating_mul(steps.len().try_into().unwrap_or(u64::MAX));
    if violated(&run.outcome).next().is_none() || steps.len() > FAULTS_MAX || events > EVENTS_MAX {
        return;
    }
    for step in steps {
        let is_execution = |what: &EventKind| match what {
            EventKind::Step { step: executed, .. } => usize::try_from(*executed) == Ok(step),
            _ => false,
        };
        let Some(index) = run.trace.events.iter().position(|event| is_execution(&event.what))
        else {
            continue;
        };
        let without = prepared.runner.without_fault(seed, step);
        let gone =
            violated(&run.outcome).filter(|name| violated(&without).all(|kept| kept != *name));
        let mut meanings = run.trace.meanings(&run.trace.events[index]).to_vec();
        meanings.extend(gone.map(Meaning::NeededFor));
        run.trace.declare(index, meanings);
    }
}
