//! Estimates how the probability of a violation grows during a run.
//!
//! A rerun repeats the run up to a time and continues with new random streams. A failure file
//! lists its steps and operations, so streams alone would rarely change the result: each later one
//! is also kept only with a probability of one half.
//!
//! Each rerun starts from the beginning and replaces the streams on the way
//! (`Simulation::reseed_after`), so no state is copied.

use std::collections::BTreeSet;

use reports::why::{Curve, Difference};
use sim_engine::{Duration, Instant, Recording, Rng, RngPurpose, Trace};

use super::{Failure, Ready};
use crate::document::Problem;
use crate::run::{Fork, run};
use crate::sweep::Workers;

/// The largest number of times from which the run is repeated.
const POINTS_MAX: usize = 20;

/// Reruns a failure `runs` times from each point. `trace` is its run, with the violation at `end`.
pub fn curve(
    failure: &Failure,
    (trace, end): (&Trace, Instant),
    runs: u64,
    workers: &Workers,
) -> Result<Curve, Problem> {
    // With other delays, the same violation can occur somewhat later.
    let until = end + Duration::nanos(end.nanos() / 4);
    let measure = |at| {
        let done = workers.each(0..runs, None, &|| failure.ready(), &|ready, number| {
            (u64::from(violates_again(ready, &failure.invariant, (at, until), number)), false)
        })?;
        Ok::<_, Problem>((at, done.results.iter().sum()))
    };
    // The first point lies before the events of time 0, so they need another one.
    let times = trace.events.iter().map(|event| event.at.max(Instant::from_nanos(1)));
    let times: BTreeSet<Instant> = times.collect();
    let mut points = vec![measure(Instant::ZERO)?, (end, runs)];
    while points.len() <= POINTS_MAX
        && let Some(at) = next_time(&points, &times)
    {
        points.push(measure(at)?);
        points.sort_unstable();
    }
    let first_difference = first_difference(failure, trace)?;
    Ok(Curve { invariant: failure.invariant.clone(), runs, points, first_difference })
}

/// Bisects the largest change between two points that have events between them. Evenly spaced
/// points would be wasted: most of a minimized run is idle.
fn next_time(points: &[(Instant, u64)], times: &BTreeSet<Instant>) -> Option<Instant> {
    let middles = points.windows(2).filter_map(|pair| {
        let (from, before) = pair[0];
        let (to, after) = pair[1];
        let mut between = times.range(from..to).filter(|at| **at != from);
        let n = between.clone().count();
        Some((before.abs_diff(after), n, *between.nth(n / 2)?))
    });
    middles.max().map(|(.., at)| at)
}

/// Reruns with the same number share their draws, which reduces the noise between points.
fn violates_again(
    ready: &Ready,
    invariant: &str,
    (at, until): (Instant, Instant),
    number: u64,
) -> bool {
    let seed = !ready.seed ^ number;
    let mut rng = Rng::new(seed, RngPurpose::Chaos, 0);
    let reschedule = &mut |planned: Instant| {
        // The first point lies before the steps of time 0.
        let is_past = planned <= at && at > Instant::ZERO;
        if rng.chance(500_000) || is_past { planned } else { until + Duration::secs(1) }
    };
    let outcome = ready.prepared.forked(ready.seed, Fork { at, seed, reschedule, until });
    outcome.invariants.iter().any(|it| it.name == invariant && it.violation.is_some())
}

/// The first difference from the run without the mutant, if the run has one.
fn first_difference(failure: &Failure, trace: &Trace) -> Result<Option<Difference>, Problem> {
    let Some(correct) = failure.without_mutant() else { return Ok(None) };
    let Ready { prepared, seed } = correct.ready()?;
    Ok(Difference::between(trace, &run(&prepared, seed, Recording::Everything).trace))
}
