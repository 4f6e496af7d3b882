//! The share of the seeds in which an invariant was judged.

use serde::Serialize;

use super::summary::{InvariantTally, SweepSummary};

/// How much a sweep says about an invariant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Judged {
    /// The seeds in which it held or was violated, without exempt ones.
    pub seeds: u64,
    /// The seeds that were not exempt.
    pub guaranteed: u64,
    /// The first number as a share of the second one, rounded down; `None` if all were exempt.
    pub percent: Option<u64>,
}

impl SweepSummary {
    /// In how many of the seeds that guarantee an invariant it was judged.
    pub fn judged(&self, tally: &InvariantTally) -> Judged {
        let exempt = self.exempt.iter().filter(|exempt| exempt.invariant == tally.name);
        let exempt_seeds: u64 = exempt.clone().map(|exempt| exempt.seeds).sum();
        let exempt_violations: u64 = exempt.map(|exempt| exempt.violated).sum();
        let guaranteed = self.seeds.run.saturating_sub(exempt_seeds);
        let decided = tally.held.saturating_add(tally.violated);
        // Earlier releases counted exempt seeds as held.
        let seeds = decided.saturating_sub(exempt_violations).min(guaranteed);
        Judged { seeds, guaranteed, percent: seeds.saturating_mul(100).checked_div(guaranteed) }
    }
}
