//! The single seeds and runs that a summary keeps as examples.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};
use sim_engine::Duration;

use super::text::as_text;

/// Why one seed has no verdict on an invariant.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SeedCause {
    /// The seed.
    #[serde(with = "as_text")]
    pub seed: u64,
    /// The cause.
    pub why: String,
}

impl SeedCause {
    /// The cause in one seed.
    pub const fn new(seed: u64, why: String) -> Self {
        Self { seed, why }
    }

    pub(super) fn sentence(&self) -> String {
        format!("seed {}: {}", self.seed, self.why)
    }
}

/// The longest time for which a client was not served, in any seed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LongestOutage {
    /// Its length.
    pub length_ms: u64,
    /// The first seed with an outage of that length.
    #[serde(with = "as_text")]
    pub seed: u64,
}

impl LongestOutage {
    /// The longest outage of one seed. `None` if it has none.
    pub fn of_seed(seed: u64, length: Duration) -> Option<Self> {
        (length.as_millis() > 0).then(|| Self { length_ms: length.as_millis(), seed })
    }

    /// The sentence about it.
    pub fn sentence(&self) -> String {
        let length = Duration::millis(self.length_ms);
        format!("the longest outage lasted {length}, in seed {}", self.seed)
    }
}

/// A single run beside a sweep that does not meet the expectation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnRun {
    /// The unmet expectations, one sentence each.
    pub unmet: Vec<String>,
    /// True if only a limit has kept it from a verdict.
    pub is_undecided: bool,
    /// The command that repeats it.
    pub command: String,
}

/// Seeds whose recoveries have outlasted their time limit, and the longest of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Overdue {
    /// The number of seeds.
    pub seeds: u64,
    /// The first seed with the longest recovery.
    #[serde(with = "as_text")]
    pub longest_seed: u64,
    /// The length of that recovery at its last check.
    pub longest_ms: u64,
    /// The liveness property.
    pub invariant: String,
    /// What was wrong at that check, if anything.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub why: String,
    /// True if only lost messages keep that seed from a verdict. Such seeds come before longer ones.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_due_to_loss: bool,
}

/// The sentence about a property that held only after its time limit.
pub fn late_sentence(invariant: &str, length: Duration) -> String {
    format!("`{invariant}` was late: it held only at the check after {length}")
}

impl Overdue {
    /// The recovery of one seed.
    pub fn of_seed(seed: u64, invariant: &str, length: Duration, why: String) -> Self {
        let invariant = invariant.to_owned();
        let longest_ms = length.as_millis();
        Self { seeds: 1, longest_seed: seed, longest_ms, invariant, why, is_due_to_loss: false }
    }

    pub(super) fn sum(parts: [Option<Self>; 2]) -> Option<Self> {
        let seeds = parts.iter().flatten().map(|part| part.seeds).sum();
        let parts = parts.into_iter().flatten();
        let longest = parts.max_by_key(|part| {
            (part.is_due_to_loss, part.longest_ms, Reverse(part.longest_seed))
        })?;
        Some(Self { seeds, ..longest })
    }
}
