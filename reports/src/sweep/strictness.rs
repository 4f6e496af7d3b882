//! How many seeds allowed no exemption, and how many needed one.
//!
//! Other crates build a [`SweepSummary`] from its fields, so it cannot get two more. The counts are
//! rows of `exempt` for no invariant; its JSON has them as keys of their own.

use super::merge::append_exempt;
use super::summary::{Exempt, SweepSummary};
use super::text::count;

const STRICT: &str = "strict seeds";
const EXCUSED: &str = "excused seeds";

impl SweepSummary {
    /// The seeds of `--randomize` in which no exemption applies.
    pub fn strict_seeds(&self) -> u64 {
        self.row(STRICT)
    }

    /// The seeds with a violation that an exemption excuses.
    pub fn excused_seeds(&self) -> u64 {
        self.row(EXCUSED)
    }

    /// The exemptions of invariants.
    pub fn exemptions(&self) -> impl Iterator<Item = &Exempt> {
        self.exempt.iter().filter(|exempt| !exempt.invariant.is_empty())
    }

    /// Adds to both counts.
    #[doc(hidden)]
    pub fn add_strict_and_excused(&mut self, strict: u64, excused: u64) {
        for (reason, seeds) in [(STRICT, strict), (EXCUSED, excused)] {
            if seeds > 0 {
                let reason = reason.to_owned();
                append_exempt(
                    self,
                    &Exempt { invariant: String::new(), reason, seeds, violated: 0 },
                );
            }
        }
    }

    /// Both counts in one line; empty if both are 0.
    pub(super) fn strictness(&self) -> String {
        let strict = self.strict_seeds();
        let excused = self.excused_seeds();
        if strict + excused == 0 {
            return String::new();
        }
        // Rounded up, so that 0 % means none.
        let percent = excused.saturating_mul(100).div_ceil(self.seeds.run.max(1));
        let seeds = count(self.seeds.run, "seed");
        let share = format!("a violation was excused in {excused} of {seeds} ({percent} %)");
        if strict == 0 {
            return share;
        }
        format!("{share}; strict, without any exemption: {}", count(strict, "seed"))
    }

    fn row(&self, reason: &str) -> u64 {
        let mut rows = self.exempt.iter().filter(|exempt| exempt.invariant.is_empty());
        rows.find(|row| row.reason == reason).map_or(0, |row| row.seeds)
    }
}
