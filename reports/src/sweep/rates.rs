//! Compares rates of violations: with and without a fault, or in two sweeps.

use super::summary::{Cell, InvariantTally, SweepSummary};

/// A difference counts from this number of standard errors. A report makes many comparisons, so the
/// usual 2 would often mark one by chance.
const Z_MIN: u32 = 3;

/// The results of an invariant in the seeds with a fault and in the others.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FaultEffect {
    pub(crate) with: Cell,
    pub(crate) without: Cell,
}

impl FaultEffect {
    pub(crate) fn of(sweep: &SweepSummary, invariant: &InvariantTally, fault: &str) -> Self {
        let with = sweep.invariant_by_fault.get(&invariant.name).and_then(|row| row.get(fault));
        let with = with.copied().unwrap_or_default();
        let held = invariant.held.saturating_sub(with.held);
        let violated = invariant.violated.saturating_sub(with.violated);
        Self { with, without: Cell { held, violated } }
    }

    /// True if violations are more frequent with the fault.
    pub(crate) fn is_harmful(self) -> bool {
        self.with.exceeds(self.without)
    }
}

impl Cell {
    pub(crate) const fn seeds(self) -> u64 {
        self.held + self.violated
    }

    /// True if the rate of violations is higher than chance explains: the z-test of two
    /// proportions, with continuity correction.
    pub(crate) fn exceeds(self, other: Self) -> bool {
        let [bad, good, other_bad, other_good] =
            [self.violated, self.held, other.violated, other.held].map(u128::from);
        let all = bad + good + other_bad + other_good;
        let excess = (bad * other_good).saturating_sub(other_bad * good).saturating_sub(all / 2);
        let groups = (bad + good).saturating_mul(other_bad + other_good);
        let results = (bad + other_bad).saturating_mul(good + other_good);
        let variance = groups.div_ceil(all.max(1)).saturating_mul(results);
        excess > u128::from(Z_MIN) * variance.isqrt()
    }

    /// The rate of violations: `12.5 %`.
    pub(crate) fn percent(self) -> String {
        let seeds = u128::from(self.seeds());
        match (u128::from(self.violated) * 1_000 + seeds / 2).checked_div(seeds) {
            None => "–".to_owned(),
            Some(0) if self.violated == 0 => "0 %".to_owned(),
            Some(0) => "< 0.1 %".to_owned(),
            Some(tenths) => format!("{}.{} %", tenths / 10, tenths % 10),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_differences_beyond_chance_count() {
        let cell = |violated, seeds: u64| Cell { violated, held: seeds - violated };
        assert!(cell(30, 100).exceeds(cell(5, 100)));
        assert!(!cell(5, 100).exceeds(cell(30, 100)));
        assert!(!cell(30, 100).exceeds(cell(20, 100)));
        assert!(!cell(2, 18).exceeds(cell(0, 12)));
        assert!(!cell(9, 9).exceeds(cell(0, 0)));
        assert!(cell(20, 1 << 40).exceeds(cell(0, 1 << 40)));
    }
}
