//! The value of `events_max` with which a run reaches its end.

use partitura::run::{prepare, run};
use sim_engine::{Outcome, Recording, Stopped};

use crate::scenario::Randomized;

/// The most events that are simulated only to count them: a few seconds in an optimized build.
const TRIAL_MAX: u64 = 10_000_000;
/// The largest value of `events_max`.
const LIMIT_MAX: u64 = 1_000_000_000;

/// A note for a run that has stopped at its limit.
pub(super) fn advice(system: &Randomized, stopped: &Outcome) -> String {
    let is_affordable = at_its_rate(system, stopped) < TRIAL_MAX && stopped.events < TRIAL_MAX;
    let trial = is_affordable.then(|| trial(system, stopped.seed)).flatten();
    let longest = trial.as_ref().unwrap_or(stopped);
    if longest.stopped != Stopped::EventLimit {
        let events = rounded_up(longest.events + 1);
        return format!("note: the whole run needs `--set events_max={events}`\n");
    }
    // The rate of a run varies with its faults.
    let events = rounded_up(at_its_rate(system, longest).saturating_mul(2));
    if events > LIMIT_MAX {
        return "note: at its rate so far, no `events_max` suffices; shorten `duration`\n"
            .to_owned();
    }
    format!("note: `--set events_max={events}` allows the whole run twice its rate so far\n")
}

/// The same run with a higher limit, without a recording.
fn trial(system: &Randomized, seed: u64) -> Option<Outcome> {
    let Randomized { scenario, prepared, .. } = system;
    // A program would take real time.
    if prepared.protocol == partitura::file::EXTERNAL {
        return None;
    }
    let longer = scenario.clone().with_sets(&[format!("events_max={TRIAL_MAX}")]).ok()?;
    let prepared = prepare(&longer, &prepared.system, prepared.mutant.map(|mutant| mutant.0));
    Some(run(&prepared.ok()?, seed, Recording::Nothing).outcome)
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
