//! The value of `events_max` with which a run reaches its end.

use partitura::internal::run::{Randomized, Run, prepare, run};
use sim_engine::{Outcome, Recording, Stopped};

/// The most events that are simulated only to count them: a few seconds in an optimized build.
const TRIAL_MAX: u64 = 10_000_000;
/// The largest value of `events_max`.
const LIMIT_MAX: u64 = 1_000_000_000;
const NO_LIMIT_SUFFICES: &str = "at its rate so far, no `events_max` suffices; shorten `duration`";

/// The events of a run that has stopped at its limit.
enum Need {
    /// The whole run has this many.
    Counted(u64),
    /// It has this many if it continues at its rate so far.
    Estimated(u64),
}

fn need(system: &Randomized, stopped: &Outcome) -> Need {
    let is_affordable = at_its_rate(system, stopped) < TRIAL_MAX && stopped.events < TRIAL_MAX;
    let trial = is_affordable.then(|| trial(system, stopped.seed)).flatten();
    let longest = trial.as_ref().unwrap_or(stopped);
    if longest.stopped == Stopped::EventLimit {
        Need::Estimated(at_its_rate(system, longest))
    } else {
        Need::Counted(longest.events)
    }
}

/// A note for a run that has stopped at its limit.
pub(in crate::cli) fn advice(system: &Randomized, stopped: &Outcome) -> String {
    let events = match need(system, stopped) {
        Need::Counted(events) => {
            let events = rounded_up(events + 1);
            return format!("note: the whole run needs `--set events_max={events}`\n");
        }
        // The rate of a run varies with its faults.
        Need::Estimated(events) => rounded_up(events.saturating_mul(2)),
    };
    if events > LIMIT_MAX {
        return format!("note: {NO_LIMIT_SUFFICES}\n");
    }
    format!("note: `--set events_max={events}` allows the whole run twice its rate so far\n")
}

/// A sentence for a sweep, from some of its runs that have stopped at the limit.
pub(in crate::cli) fn advice_for_sweep(runs: &[(Randomized, Outcome)]) -> Option<String> {
    let events = |(system, stopped): &(Randomized, Outcome)| match need(system, stopped) {
        Need::Counted(events) | Need::Estimated(events) => (events, stopped.seed),
    };
    let (most, seed) = runs.iter().map(events).max()?;
    // Other seeds have other faults.
    let events = rounded_up(most.saturating_mul(3));
    if events > LIMIT_MAX {
        return Some(NO_LIMIT_SUFFICES.to_owned());
    }
    Some(format!("`--set events_max={events}` allows three times the events of seed {seed}"))
}

/// The same run with a higher limit, without a recording.
fn trial(system: &Randomized, seed: u64) -> Option<Outcome> {
    let Randomized { scenario, prepared, .. } = system;
    // A program would take real time.
    if prepared.protocol == partitura::internal::file::EXTERNAL {
        return None;
    }
    let longer = scenario.clone().with_sets(&[format!("events_max={TRIAL_MAX}")]).ok()?;
    let prepared = prepare(&longer, &prepared.system, prepared.mutant.map(|mutant| mutant.0));
    let Run { mut outcome, trace, .. } = run(&prepared.ok()?, seed, Recording::Nothing);

    // The same limit applies to the epilogue.
    let of_epilogue = trace.epilogue().map_or(0, |notes| notes.events - outcome.events);
    outcome.events = outcome.events.max(of_epilogue);
    Some(outcome)
}

/// The events of the whole run, if it continues as it has begun.
fn at_its_rate(system: &Randomized, stopped: &Outcome) -> u64 {
    let duration = u128::from(system.scenario.file.duration.as_nanos());
    let simulated = u128::from(stopped.simulated.as_nanos().max(1));
    u64::try_from(u128::from(stopped.events) * duration / simulated).unwrap_or(u64::MAX)
}

/// To two digits.
fn rounded_up(number: u64) -> u64 {
    let step = 10_u64.pow(number.checked_ilog10().unwrap_or(0).saturating_sub(1));
    number.div_ceil(step).saturating_mul(step)
}
