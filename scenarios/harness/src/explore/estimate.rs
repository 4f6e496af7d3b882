//! The size of a search, from a few paths through it (Knuth 1975).

use std::time::Duration;

use super::placement::Placement;
use super::walk::Walk;
use crate::sweep::Clock;

const PATHS: u32 = 24;
/// Fewer paths are taken if the runs are slow.
const TIME_MAX: Duration = Duration::from_millis(500);
/// Keeps the weights of millions of placements within 128 bits.
const EXPONENT_MAX: u32 = 4;

/// What a search will take.
#[derive(Clone, Copy, Debug)]
pub struct Estimate {
    pub runs: u64,
    pub time: Duration,
}

/// Chooses a placement, and returns it with the inverse of its probability. Most runs lie below the
/// early ones, which leave more occasions for later faults, so those are preferred.
fn choose(all: &[Placement], later_faults: u32, thousandths: u32) -> Option<(Placement, u64)> {
    let count = u128::try_from(all.len()).ok()?;
    let weights = || (1..=count).rev().map(|left| left.pow(later_faults.min(EXPONENT_MAX)));
    let total: u128 = weights().sum();
    let mut before = total * u128::from(thousandths) / 1_000;
    for (placement, weight) in all.iter().zip(weights()) {
        let Some(rest) = before.checked_sub(weight) else {
            return Some((*placement, u64::try_from(total / weight).unwrap_or(u64::MAX)));
        };
        before = rest;
    }
    None
}

/// The estimate for all runs with up to this number of faults, on one core.
pub(super) fn estimate(walk: &Walk<'_>, faults: u8) -> Estimate {
    let began = Clock::now();
    let mut sum: u64 = 0;
    let mut paths = 0;
    let mut watched = 0;
    // A time limit is for the search, not for its estimate.
    let left = walk.deadline.map(|deadline| deadline.saturating_duration_since(began) / 50);
    let time = left.map_or(TIME_MAX, |left| left.min(TIME_MAX));
    for path in (0..PATHS).take_while(|path| *path == 0 || began.elapsed() < time) {
        let mut chosen: Vec<Placement> = Vec::new();
        // The number of runs that the chosen one stands for.
        let mut peers: u64 = 1;
        for depth in 0..u32::from(faults) {
            let occasions = walk.watch(&chosen).map(|end| end.occasions).unwrap_or_default();
            watched += 1;
            let next: Vec<Placement> =
                occasions.into_iter().flat_map(|occasion| walk.placements(occasion)).collect();
            let runs = peers.saturating_mul(next.len().try_into().unwrap_or(u64::MAX));
            sum = sum.saturating_add(runs);
            // The golden ratio spreads any number of paths evenly.
            let thousandths = (500 + path * (depth + 1) * 618) % 1_000;
            let later_faults = u32::from(faults) - depth - 1;
            let Some((placement, odds)) = choose(&next, later_faults, thousandths) else { break };
            chosen.push(placement);
            peers = peers.saturating_mul(odds);
        }
        paths += 1;
    }
    let runs = 1 + sum / paths;
    // A run of the search is not watched, and begins at its last fault.
    let nanos = began.elapsed().as_nanos() / watched.max(1) / 2 * u128::from(runs);
    Estimate { runs, time: Duration::from_nanos(nanos.try_into().unwrap_or(u64::MAX)) }
}
