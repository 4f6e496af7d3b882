//! The size of a search, from a few paths through it (Knuth 1975).

use std::time::Duration;

use super::placement::Placement;
use super::walk::Walk;
use crate::sweep::Clock;

const PATHS: usize = 24;
/// Fewer paths are taken if the runs are slow.
const TIME_MAX: Duration = Duration::from_millis(500);

/// What a search will take.
#[derive(Clone, Copy, Debug)]
pub struct Estimate {
    pub runs: u64,
    pub time: Duration,
}

/// The estimate for all runs with up to this number of faults, on one core.
pub(super) fn estimate(walk: &Walk<'_>, faults: u8) -> Estimate {
    let began = Clock::now();
    let mut sum: u64 = 0;
    let mut paths = 0;
    let mut watched = 0;
    for path in (0..PATHS).take_while(|path| *path == 0 || began.elapsed() < TIME_MAX) {
        let mut chosen: Vec<Placement> = Vec::new();
        let mut runs: u64 = 1;
        for depth in 0..usize::from(faults) {
            let occasions = walk.watch(&chosen).map(|end| end.occasions).unwrap_or_default();
            watched += 1;
            let next: Vec<Placement> =
                occasions.into_iter().flat_map(|occasion| walk.placements(occasion)).collect();
            runs = runs.saturating_mul(next.len().try_into().unwrap_or(u64::MAX));
            sum = sum.saturating_add(runs);
            // The golden ratio spreads any number of paths evenly.
            let thousandths = (500 + path * (depth + 1) * 618) % 1_000;
            let Some(placement) = next.get(next.len() * thousandths / 1_000) else { break };
            chosen.push(*placement);
        }
        paths += 1;
    }
    let runs = 1 + sum / paths;
    // A run of the search is not watched, and begins at its last fault.
    let nanos = began.elapsed().as_nanos() / watched.max(1) / 2 * u128::from(runs);
    Estimate { runs, time: Duration::from_nanos(nanos.try_into().unwrap_or(u64::MAX)) }
}
