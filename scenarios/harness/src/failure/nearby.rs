//! Runs near that of a failure: with other seeds, and with shifted steps and operations.
//!
//! A minimized run needs its exact timing, so that a small change of the code can hide its bug.
//! The steps of a nearby run keep their order, and faults overlap exactly as before: it is not
//! exposed to more than the recorded run.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use sim_engine::{Duration, Rng, RngPurpose};

use super::simplify::length;
use super::{Failure, slack};

/// The smallest scale of shifts, in nanoseconds. The others are its powers of two.
const SCALE_MIN: u64 = 250_000;

/// The shortest time between two moments that were different, in nanoseconds.
const GAP_MIN: u64 = 1_000;

/// The new time of each moment of a run, in nanoseconds.
pub(super) type Times = BTreeMap<u64, u64>;

/// The nearby run with this number. The first one only lasts longer.
pub(super) fn nearby(failure: &Failure, seed: u64, number: u16) -> Failure {
    let mut run = failure.run.clone();
    let mut draw = Draw::new(seed, number, nanos(&run["duration"]).unwrap_or(0));
    let has_other_seed = number % 2 == 1;
    let seed = if has_other_seed { seed.wrapping_add(number.into()) } else { seed };
    let is_shifted = number > 0 && !(has_other_seed && draw.one_in(3));
    let delay = if is_shifted { draw.shift(&mut run) } else { 0 };
    let end = length(&run["duration"]).unwrap_or_default() + Duration::nanos(delay);
    run["duration"] = json!(end + slack(end));
    run["seed"] = json!(seed);
    Failure { seed: seed.to_string(), run, ..failure.clone() }
}

fn nanos(value: &Value) -> Option<u64> {
    length(value).map(Duration::as_nanos)
}

fn entries<'r>(run: &'r mut Value, list: &str) -> impl Iterator<Item = &'r mut Value> {
    run.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten()
}

/// The times at which a step or an operation begins, or a fault ends.
pub(super) fn moments(run: &Value) -> BTreeSet<u64> {
    let mut moments = BTreeSet::new();
    for entry in ["steps", "operations"].iter().filter_map(|list| run[list].as_array()).flatten() {
        let Some(at) = nanos(&entry["at"]) else { continue };
        moments.insert(at);
        moments.extend(nanos(&entry["lasts"]).map(|lasts| at + lasts));
    }
    moments
}

/// Gives all steps and operations their new times.
pub(super) fn reschedule_all(run: &mut Value, times: &Times) {
    entries(run, "steps").for_each(|step| reschedule(step, times));
    entries(run, "operations").for_each(|operation| reschedule(operation, times));
}

/// Gives a step or an operation its new times.
fn reschedule(entry: &mut Value, times: &Times) {
    let Some(at) = nanos(&entry["at"]) else { return };
    entry["at"] = json!(Duration::nanos(times[&at]));
    if let Some(lasts) = nanos(&entry["lasts"]) {
        entry["lasts"] = json!(Duration::nanos(times[&(at + lasts)] - times[&at]));
    }
}

/// The random choices of one nearby run.
struct Draw {
    rng: Rng,
    /// The largest shift, in nanoseconds.
    scale: u64,
}

impl Draw {
    /// All scales are equally likely, from a fraction of a message delay to a part of the run.
    fn new(seed: u64, number: u16, duration: u64) -> Self {
        let mut rng = Rng::new(seed, RngPurpose::Chaos, number);
        let doublings = (duration / 4 / SCALE_MIN).max(1).ilog2();
        let scale = SCALE_MIN << rng.between(0, doublings.into());
        Self { rng, scale }
    }

    fn one_in(&mut self, n: u64) -> bool {
        self.rng.below(n.max(1)) == 0
    }

    /// A time that is up to `most` earlier or later, in whole microseconds.
    fn moved(&mut self, time: u64, most: u64) -> u64 {
        let later = self.rng.between(0, 2 * most / 1_000) * 1_000;
        (time + later).saturating_sub(most / 1_000 * 1_000)
    }

    /// Shifts steps and operations. Returns an upper bound of their delays.
    fn shift(&mut self, run: &mut Value) -> u64 {
        let times = self.times(&moments(run));
        reschedule_all(run, &times);
        let delay = times.iter().map(|(old, new)| new.saturating_sub(*old)).max().unwrap_or(0);
        if !self.one_in(3) {
            return delay;
        }
        // Operations may also pass each other, and steps.
        for operation in entries(run, "operations") {
            if let Some(at) = nanos(&operation["at"])
                && self.one_in(2)
            {
                operation["at"] = json!(Duration::nanos(self.moved(at, self.scale)));
            }
        }
        delay + self.scale
    }

    /// Changes the gaps between moments: about one, about half of them, or all. Later moments move
    /// with a gap, as they do if one phase of the protocol takes longer.
    fn times(&mut self, moments: &BTreeSet<u64>) -> Times {
        let count = u64::try_from(moments.len()).unwrap_or(u64::MAX);
        let odds = match self.rng.below(3) {
            0 => count,
            1 => 2,
            _ => 1,
        };
        let mut times = Times::new();
        for &moment in moments {
            let (old, new) = times.last_key_value().map_or((0, 0), |(old, new)| (*old, *new));
            let mut gap = moment - old;
            if gap > 0 && self.one_in(odds) {
                // A short gap is part of a race, which a large shift would end.
                gap = self.moved(gap, self.scale.min(gap.max(4 * SCALE_MIN))).max(GAP_MIN);
            }
            times.insert(moment, new + gap);
        }
        times
    }
}
