//! The counts that a summary has gained since its fields were released.
//!
//! `compat` stores them in a [`SweepSummary`]; its JSON has them as keys of their own.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sim_engine::Duration;

use super::let_through::LetThrough;
use super::summary::SweepSummary;
use super::text::{as_text, count};

/// The further counts of a sweep. Summaries of earlier releases lack some.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Further {
    /// The strict seeds of `--randomize`, which avoid the known limits.
    #[serde(skip_serializing_if = "is_zero")]
    pub strict_seeds: u64,
    /// The seeds with a failure that an exemption or the scenario itself excuses.
    #[serde(skip_serializing_if = "is_zero")]
    pub excused_seeds: u64,
    /// The seeds with random faults, but without a time limit for their recovery.
    #[serde(skip_serializing_if = "is_zero")]
    pub unchecked_recoveries: u64,
    /// The seeds with aimed faults: those of `--search` and `--randomize`.
    #[serde(skip_serializing_if = "is_zero")]
    pub searched_seeds: u64,
    /// The faults with a duration, in a scenario with random ones.
    #[serde(skip_serializing_if = "is_zero")]
    pub lasting_faults: u64,
    /// Those of them that began during another one.
    #[serde(skip_serializing_if = "is_zero")]
    pub overlapping_faults: u64,
    /// How often a running node became a leader after the first of them. `None` without leaders.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub new_leaders: Option<u64>,
    /// The seeds in which a liveness property held only after its time limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub late: Option<Overdue>,
    /// The seeds in which one never held, but no worst case is known, or a step ended the wait.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unrecovered: Option<Overdue>,
    /// The first seed in which an invariant was suspended.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_suspended: Option<SeedCause>,
    /// For each invariant, the first seed in which it was undecided.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub first_undecided: BTreeMap<String, SeedCause>,
    /// The fields of `expect` that no run has checked. `None` if runs cannot leave any out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unchecked_fields: Option<Vec<String>>,
    /// The run with the seed of the file, if it has not passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub own_run: Option<OwnRun>,
    /// The first run of `expect.survives` that has not passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fatal_loss: Option<OwnRun>,
    /// Why the random faults of the file can't occur, if that is so.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why_no_faults: Option<String>,
    /// The longest outage in any seed of a script.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub longest_outage: Option<LongestOutage>,
    /// For each invariant, the first seed with an accepted violation that a setting has caused.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub weak_settings: BTreeMap<String, SeedCause>,
    /// True for the test of a workload without faults, in which some operation must succeed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub needs_success: bool,
    /// The findings that have not failed their seeds.
    #[serde(skip_serializing_if = "LetThrough::is_empty")]
    pub let_through: LetThrough,
    /// The same for the run with the seed of the file, which each shard repeats.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub own_let_through: Option<LetThrough>,
}

/// Why one seed has no verdict on an invariant.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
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
#[non_exhaustive]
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
#[non_exhaustive]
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
#[non_exhaustive]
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
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde calls it so")]
const fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// The sentence about a property that held only after its time limit.
pub fn late_sentence(invariant: &str, length: Duration) -> String {
    format!("`{invariant}` was late: it held only at the check after {length}")
}

/// The fields that both parts of a sweep have left out.
fn common_fields(one: Option<Vec<String>>, other: Option<Vec<String>>) -> Option<Vec<String>> {
    match (one, other) {
        (Some(mut one), Some(other)) => {
            one.retain(|field| other.contains(field));
            Some(one)
        }
        (one, other) => one.or(other),
    }
}

/// For each invariant, the cause in the first seed that has one.
fn first_causes(
    mut causes: BTreeMap<String, SeedCause>,
    more: BTreeMap<String, SeedCause>,
) -> BTreeMap<String, SeedCause> {
    for (invariant, cause) in more {
        if causes.get(&invariant).is_none_or(|known| cause < *known) {
            causes.insert(invariant, cause);
        }
    }
    causes
}

impl Further {
    /// The runs beside the sweep that have not passed: a loss of servers, and the file's own seed.
    pub fn single_runs(self) -> impl Iterator<Item = OwnRun> {
        self.fatal_loss.into_iter().chain(self.own_run)
    }

    /// The sum of the counts of two ranges of seeds.
    #[must_use]
    pub fn plus(mut self, more: Self) -> Self {
        let outages = self.longest_outage.into_iter().chain(more.longest_outage);
        self.let_through.add(&more.let_through);
        Self {
            let_through: self.let_through,
            needs_success: self.needs_success || more.needs_success,
            first_undecided: first_causes(self.first_undecided, more.first_undecided),
            weak_settings: first_causes(self.weak_settings, more.weak_settings),
            longest_outage: outages.max_by_key(|outage| (outage.length_ms, Reverse(outage.seed))),
            why_no_faults: self.why_no_faults.or(more.why_no_faults),
            fatal_loss: self.fatal_loss.or(more.fatal_loss),
            first_suspended: self.first_suspended.into_iter().chain(more.first_suspended).min(),
            unchecked_fields: common_fields(self.unchecked_fields, more.unchecked_fields),
            own_let_through: self.own_let_through.or(more.own_let_through),
            own_run: self.own_run.or(more.own_run),
            strict_seeds: self.strict_seeds + more.strict_seeds,
            excused_seeds: self.excused_seeds + more.excused_seeds,
            unchecked_recoveries: self.unchecked_recoveries + more.unchecked_recoveries,
            searched_seeds: self.searched_seeds + more.searched_seeds,
            lasting_faults: self.lasting_faults + more.lasting_faults,
            overlapping_faults: self.overlapping_faults + more.overlapping_faults,
            new_leaders: self
                .new_leaders
                .into_iter()
                .chain(more.new_leaders)
                .reduce(u64::saturating_add),
            late: Overdue::sum([self.late, more.late]),
            unrecovered: Overdue::sum([self.unrecovered, more.unrecovered]),
        }
    }
}

impl Overdue {
    /// The recovery of one seed.
    pub fn of_seed(seed: u64, invariant: &str, length: Duration, why: String) -> Self {
        let invariant = invariant.to_owned();
        Self { seeds: 1, longest_seed: seed, longest_ms: length.as_millis(), invariant, why }
    }

    fn sum(parts: [Option<Self>; 2]) -> Option<Self> {
        let seeds = parts.iter().flatten().map(|part| part.seeds).sum();
        let parts = parts.into_iter().flatten();
        let longest = parts.max_by_key(|part| (part.longest_ms, Reverse(part.longest_seed)))?;
        Some(Self { seeds, ..longest })
    }
}

impl SweepSummary {
    /// The strict seeds of `--randomize`, which avoid the known limits.
    pub fn strict_seeds(&self) -> u64 {
        self.further().strict_seeds
    }

    /// The seeds with a violation that an exemption excuses.
    pub fn excused_seeds(&self) -> u64 {
        self.further().excused_seeds
    }

    /// Adds to two of the further counts.
    pub fn add_strict_and_excused(&mut self, strict_seeds: u64, excused_seeds: u64) {
        self.add_further(Further { strict_seeds, excused_seeds, ..Further::default() });
    }

    /// The strict and the excused seeds in one line; empty if there are none.
    pub(super) fn strictness(&self) -> String {
        let Further { strict_seeds: strict, excused_seeds: excused, .. } = self.further();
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
        format!("{share}; strict, to avoid known limits: {}", count(strict, "seed"))
    }

    /// What the random faults have amounted to; `None` without any.
    pub fn hardness(&self) -> Option<String> {
        let Further { lasting_faults, overlapping_faults, new_leaders, searched_seeds, .. } =
            self.further();
        if lasting_faults == 0 {
            return None;
        }
        let faults = count(lasting_faults, "fault");
        let mut clauses = vec![format!("{faults}, {overlapping_faults} of them overlapping")];
        clauses.extend(new_leaders.map(|leaders| count(leaders, "leader change")));
        // Less than once in a seed is next to none.
        let is_mild = overlapping_faults < self.seeds.run
            || new_leaders.is_some_and(|leaders| leaders < self.seeds.run);
        if is_mild && searched_seeds == 0 && self.is_met() {
            clauses.push("`--search aimed` injects harsher faults".to_owned());
        }
        Some(clauses.join("; "))
    }

    /// The sentence about the fields of `expect` that no run has checked.
    pub(super) fn unchecked_fields(&self) -> Option<String> {
        let fields = self.further().unchecked_fields.filter(|fields| !fields.is_empty())?;
        let fields = fields.join("`, `");
        Some(format!(
            "not checked: `{fields}`; a single run checks all of `expect`, unless it has a search"
        ))
    }

    /// The sentence about the late seeds.
    pub(super) fn late_seeds(&self) -> Option<String> {
        let Overdue { seeds, longest_seed, longest_ms, invariant, .. } = self.further().late?;
        let run = count(self.seeds.run, "seed");
        let length = Duration::millis(longest_ms);
        Some(format!(
            "{seeds} of {run} recovered late; the longest, seed {longest_seed}, took up to \
             {length} for `{invariant}`"
        ))
    }

    /// The sentence about the seeds that have not recovered.
    pub fn unrecovered_seeds(&self) -> Option<String> {
        let Overdue { seeds, longest_seed, longest_ms, why, .. } = self.further().unrecovered?;
        let run = count(self.seeds.run, "seed");
        let length = Duration::millis(longest_ms);
        Some(format!(
            "{seeds} of {run} did not recover, and have no verdict; seed \
             {longest_seed} after {length}: {why}"
        ))
    }
}
