//! Decides whether a sweep has too few seeds to show what is expected of at least one.
//!
//! A gap of a large sample always counts. One of a smaller sample counts only if further seeds
//! have it, too. These seeds are no part of the result.

use std::ops::Range;

use reports::sweep::{Gap, Judgment, Operations, SweepSummary, append};

use super::verdict::{Cutoff, Extent, has_failed, is_complete, judge_sweep};
use super::{Kept, Sweep, Workers};
use crate::document::Problem;

/// The fewest seeds of a large sample. With random faults, a smaller one is compared with as many.
const LARGE: u64 = 100;
/// The most seeds with random faults of which nothing is expected.
const TINY: u64 = 8;
/// The further seeds of scripted faults, in which only delays and timeouts are random.
const SCRIPTED: u64 = 20;
/// The further seeds that are run at once.
const BATCH: u64 = 10;

impl Sweep<'_> {
    /// Sets the verdict of its summary. `whole` has the seeds of all shards.
    pub fn judge(
        &self,
        summary: &mut SweepSummary,
        whole: &Range<u64>,
        extent: Extent,
        workers: &Workers,
    ) -> Result<(), Problem> {
        let gaps = if whole.end - whole.start >= LARGE {
            summary.gaps()
        } else if has_failed(summary) || !is_complete(summary) {
            Vec::new()
        } else {
            self.lasting_gaps(summary, whole, &workers.without_interrupt())?
        };
        let cutoff = if workers.is_interrupted() { Cutoff::Interrupt } else { Cutoff::TimeLimit };
        judge_sweep(summary, &gaps, extent, cutoff);
        Ok(())
    }

    /// The gaps of a small sample that are not due to its size.
    fn lasting_gaps(
        &self,
        summary: &SweepSummary,
        whole: &Range<u64>,
        workers: &Workers,
    ) -> Result<Vec<Gap>, Problem> {
        let mut gaps = summary.gaps();
        if self.scenario.file.chaos.is_some() && whole.end - whole.start <= TINY {
            // No number of seeds exercises what has no operation.
            let is_idle = summary.operations == Operations::default();
            gaps.retain(|gap| match gap {
                Gap::NotExercised(_) => is_idle,
                _ => !gap.is_miss() && !self.randomizes,
            });
        }
        let mut larger = summary.clone();
        for seeds in self.further_seeds(whole)? {
            if gaps.is_empty() {
                break;
            }
            let sweep =
                Self { from: seeds.start, to: seeds.end, fails_fast: false, ..self.clone() };
            let more = sweep.run(workers, &Kept::default(), &|_| (), &mut |_| Ok(()))?;
            append(&mut larger, &more);
            let left = larger.gaps();
            gaps.retain(|gap| left.contains(gap));
            if !is_complete(&more) {
                break;
            }
        }
        Ok(gaps)
    }

    /// The seed of the scenario, the lowest seeds, and those of the other shards.
    fn further_seeds(&self, whole: &Range<u64>) -> Result<Vec<Range<u64>>, Problem> {
        let lowest = match self.scenario.file.chaos {
            _ if self.scenario.is_slow() || self.prepare()?.is_external() => 0,
            Some(_) => LARGE,
            None => SCRIPTED,
        };
        let own = self.scenario.seed();
        let batches = (0..lowest / BATCH).map(|batch| batch * BATCH..(batch + 1) * BATCH);
        let all = std::iter::once(own..own.saturating_add(1)).chain(batches).chain([whole.clone()]);
        Ok(all.filter(|seeds| seeds.start < self.from || self.to < seeds.end).collect())
    }
}

/// True if a part of a sweep has gaps that count unless another part closes them.
pub fn demands_gaps(part: &SweepSummary) -> bool {
    let has_counted_gaps = match part.expectation {
        Judgment::Met => false,
        Judgment::NotMet => !has_failed(part),
        Judgment::Undecided => {
            is_complete(part) && part.invariants.iter().all(|tally| tally.undecided == 0)
        }
    };
    part.awaits_merge() || has_counted_gaps
}

/// Sets the verdict of merged parts. `is_demanded` is true if [`demands_gaps`] is for one of them.
pub fn judge_merged(whole: &mut SweepSummary, is_demanded: bool) {
    let is_large = whole.seeds.to - whole.seeds.from >= LARGE;
    let counts = is_large || (is_demanded && !has_failed(whole));
    let gaps = if counts { whole.gaps() } else { Vec::new() };
    judge_sweep(whole, &gaps, Extent::Whole, Cutoff::TimeLimit);
}
