//! Divides one time limit among several sweeps, so that the first cannot use all of it.

use reports::sweep::{SweepSummary, append};

use super::{Clock, Sweep, Workers, tally};
use crate::document::Problem;

/// Runs sweeps in rounds. In each round, an unfinished sweep gets an equal share of the time until
/// its deadline. Without a deadline there is one round.
pub fn run_all(
    sweeps: &[&Sweep<'_>],
    workers: &Workers,
    run: &mut dyn FnMut(&Sweep<'_>) -> Result<SweepSummary, Problem>,
) -> Result<Vec<SweepSummary>, Problem> {
    let empty = sweeps.iter().map(|sweep| Ok(tally::empty(sweep, &sweep.prepare()?)));
    let mut sums = empty.collect::<Result<Vec<_>, Problem>>()?;
    let mut open: Vec<_> = sweeps.iter().copied().zip(&mut sums).collect();
    while !open.is_empty() && !workers.is_interrupted() {
        let shares = (1..=u32::try_from(open.len()).unwrap_or(u32::MAX)).rev();
        for ((sweep, sum), shares) in open.iter_mut().zip(shares) {
            let now = Clock::now();
            let deadline = sweep.deadline.map(|end| now + end.duration_since(now) / shares);
            let part = run(&Sweep { from: sweep.from + sum.seeds.run, deadline, ..sweep.clone() })?;
            let elapsed = sum.timing.wall_s.0 + part.timing.wall_s.0;
            let is_first = sum.seeds.run == 0;
            append(sum, &part);
            // The timing of a part leaves out the seeds that it has reused.
            let of_all_parts = workers.timing(elapsed, sum.timing.cpu_s.0, sum.seeds.run);
            sum.timing = if is_first { part.timing } else { of_all_parts };
        }
        open.retain(|(sweep, sum)| {
            let has_time = sweep.deadline.is_some_and(|end| Clock::now() < end);
            has_time && sweep.from + sum.seeds.run < sweep.to && !sweep.stops(sum)
        });
    }
    // An interrupt can come before the first round.
    for (sweep, sum) in sweeps.iter().zip(&mut sums) {
        sum.seeds.to = sweep.to;
    }
    Ok(sums)
}
