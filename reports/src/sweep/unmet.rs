//! The entries of `unmet` that belong to an invariant or a seed. They are worded only here and in
//! `gaps`, so that a report finds the entry of a value without parsing any.

use super::gaps::Gap;
use super::summary::{Aborted, InvariantTally, SweepSummary, Violated};
use super::text::count;

/// Why an invariant can be undecided. A summary of 0.1.6 or earlier does not say which it was.
pub const WHY_UNDECIDED: &str =
    "the check used up its budget, or a program's run had a lag or too few successful requests";

impl Aborted {
    /// The entry for seeds that exceeded their time limit.
    pub fn timeout_sentence(&self) -> String {
        format!("seed {} {}", self.first_seed, self.message)
    }
}

impl SweepSummary {
    /// The entry for an unexpected violation.
    pub fn violation_sentence(&self, violation: &Violated) -> String {
        let Violated { invariant, seeds, first_seed, .. } = violation;
        let run = count(self.seeds.run, "seed");
        let sentence =
            format!("`{invariant}` was violated in {seeds} of {run}, first in seed {first_seed}");

        // The name of a field of `expect` doesn't say which of its entries is meant.
        if violation.is_invariant() { sentence } else { format!("{sentence}: {}", violation.why) }
    }

    /// The command that repeats the run behind an entry, if that is a single run beside the sweep.
    pub(super) fn command_of_entry(&self, entry: &str) -> Option<String> {
        let mut runs = self.further().single_runs();
        runs.find(|run| run.unmet.iter().any(|own| own == entry)).map(|run| run.command)
    }

    /// The commands that repeat the runs which have missed an expectation other than an invariant.
    pub(super) fn commands_of_other_failures(&self) -> Vec<String> {
        let deviations = self.violated.iter().filter(|it| !it.expected && !it.is_invariant());
        let single_runs = self.further().single_runs().map(|run| run.command);
        single_runs.chain(deviations.map(|deviation| deviation.command.clone())).collect()
    }

    /// The entry for an invariant that is undecided in some seeds.
    pub fn undecided_sentence(&self, tally: &InvariantTally) -> String {
        let InvariantTally { name, undecided, .. } = tally;
        let run = count(self.seeds.run, "seed");
        let share = format!("`{name}` is undecided in {undecided} of {run}");
        match self.further().first_undecided.get(name) {
            Some(first) => format!("{share}; {}", first.sentence()),
            None => format!("{share}: {WHY_UNDECIDED}"),
        }
    }

    /// The settings and known limits that have caused its failures, each once.
    pub fn causes(&self) -> Vec<String> {
        let mut causes: Vec<String> = Vec::new();
        for cause in self.violated.iter().filter(|it| !it.expected).filter_map(Violated::cause) {
            if causes.iter().all(|known| known != cause) {
                causes.push(cause.to_owned());
            }
        }
        causes
    }

    /// The entries that belong to an invariant, the most serious first.
    pub(super) fn unmet_of(&self, tally: &InvariantTally) -> Vec<String> {
        let name = &tally.name;
        let violations = self.violated.iter().filter(|violation| violation.invariant == *name);
        let mut entries: Vec<String> =
            violations.map(|violation| self.violation_sentence(violation)).collect();
        let gaps = [Gap::NotViolated, Gap::NotExercised, Gap::Suspended];
        entries.extend(gaps.map(|gap| gap(name.clone()).to_string()));
        entries.push(self.undecided_sentence(tally));
        entries.retain(|entry| self.unmet.contains(entry));
        entries
    }
}
