//! The remarks on a sweep that don't change its result.

use sim_engine::Duration;

use super::examples::Overdue;
use super::gaps::{Gap, Wording};
use super::summary::SweepSummary;
use super::text::count;
use crate::words::spoken;

/// A fault of a search that has had no effect is worth a note once it was injected this often.
const SEARCHED_INJECTIONS_MIN: u64 = 50;

impl SweepSummary {
    /// What a sweep has not shown although it has passed: the gaps of a sample that is too small,
    /// late recoveries, and the kinds of random faults that took no effect.
    pub fn notes(&self) -> Vec<String> {
        self.notes_in(Wording::Exact)
    }

    /// The same as people read it. The faults without effect share the last note.
    pub fn brief_notes(&self) -> Vec<String> {
        self.notes_in(Wording::Plain).iter().map(|note| spoken(note)).collect()
    }

    fn notes_in(&self, wording: Wording) -> Vec<String> {
        if !self.is_met() {
            return Vec::new();
        }

        let seeds = count(self.seeds.run, "seed");
        let mut notes = Vec::new();
        for gap in self.gaps() {
            notes.push(format!("{}; a sample of {seeds} is too small", gap.sentence(wording)));
        }

        notes.extend(self.late_seeds());
        notes.extend(self.unrecovered_seeds());

        // A script can be meant to let all its operations fail.
        if self.has_no_success() && !self.has_random_faults() {
            notes.push(Gap::NoSuccess.to_string());
        }

        let idle = self.idle_random_faults();
        if idle.len() > 1 && wording == Wording::Plain {
            notes.push(format!("these faults took effect in no seed: `{}`", idle.join("`, `")));
        } else {
            notes.extend(idle.into_iter().map(|kind| Gap::IdleFault(kind).to_string()));
        }
        notes
    }

    /// The kinds of random faults that took effect in no seed.
    fn idle_random_faults(&self) -> Vec<String> {
        if !self.has_random_faults() || self.is_randomized() {
            return Vec::new();
        }

        // A search draws kinds that the scenario doesn't name, some of them only a few times.
        let least = if self.searched_seeds == 0 { 0 } else { SEARCHED_INJECTIONS_MIN };
        let idle = self.faults.iter().filter(|it| it.effective == 0 && it.injected >= least);
        let random = idle.filter(|fault| self.steps.iter().all(|step| step.kind != fault.kind));
        random.map(|fault| fault.kind.clone()).collect()
    }

    /// The strict and the excused seeds in one line; empty if there are none.
    pub(super) fn strictness(&self) -> String {
        let Self { strict_seeds: strict, excused_seeds: excused, .. } = *self;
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
        let Self { lasting_faults, overlapping_faults, new_leaders, searched_seeds, .. } = *self;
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

    /// The sentence about the late seeds.
    fn late_seeds(&self) -> Option<String> {
        let Overdue { seeds, longest_seed, longest_ms, invariant, .. } = self.late.as_ref()?;
        let run = count(self.seeds.run, "seed");
        let length = Duration::millis(*longest_ms);
        Some(format!(
            "{seeds} of {run} recovered late; the longest, seed {longest_seed}, took up to \
             {length} for `{invariant}`"
        ))
    }

    /// The sentence about the seeds that have not recovered.
    pub fn unrecovered_seeds(&self) -> Option<String> {
        let Overdue { seeds, longest_seed, longest_ms, why, .. } = self.unrecovered.as_ref()?;
        let run = count(self.seeds.run, "seed");
        let length = Duration::millis(*longest_ms);
        Some(format!(
            "{seeds} of {run} did not recover, and have no verdict; seed \
             {longest_seed} after {length}: {why}"
        ))
    }
}
