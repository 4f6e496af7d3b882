//! What a sweep should have shown in at least one seed, but did not.

use sim_engine::InvariantKind;

use super::summary::{InvariantTally, SweepSummary};
use super::text::count;

/// The step with which random faults end.
const RECOVER: &str = "recover";

/// The gaps of a sweep, one sentence each. The sentences contain no counts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Gaps {
    /// Expectations that no seed met.
    pub missed: Vec<String>,
    /// Progress that no seed judged.
    pub unjudged: Vec<String>,
}

impl Gaps {
    /// True if there is none.
    pub fn is_empty(&self) -> bool {
        self.missed.is_empty() && self.unjudged.is_empty()
    }

    /// All of them.
    pub fn sentences(self) -> impl Iterator<Item = String> {
        self.missed.into_iter().chain(self.unjudged)
    }
}

impl SweepSummary {
    /// The gaps of a sweep that has passed: it has too few seeds to demand more.
    pub fn notes(&self) -> Vec<String> {
        if !self.is_met() {
            return Vec::new();
        }
        let seeds = count(self.seeds.run, "seed");
        self.gaps()
            .sentences()
            .map(|gap| format!("{gap}; a sample of {seeds} is too small"))
            .collect()
    }

    /// The expected facts that no seed emitted.
    #[doc(hidden)]
    pub fn unreached(&self) -> impl Iterator<Item = &String> {
        self.expect.reaches.iter().filter(|name| self.milestones.get(*name).is_none_or(|n| *n == 0))
    }

    /// What no seed has shown.
    #[doc(hidden)]
    pub fn gaps(&self) -> Gaps {
        let mut gaps = Gaps::default();
        for name in &self.expect.violates {
            if !self.violated.iter().any(|violation| violation.invariant == *name) {
                gaps.missed.push(format!("`{name}` was violated in no seed"));
            }
        }
        for tally in self.invariants.iter().filter(|tally| self.lacks_verdict(tally)) {
            let name = &tally.name;
            let is_named = self.expect.holds.contains(name);
            if self.is_suspended_liveness(tally) && (is_named || self.is_about_recovery(tally)) {
                gaps.unjudged.push(format!("`{name}` was judged in no seed: it is suspended"));
            } else if is_named && tally.undecided == 0 {
                gaps.missed.push(format!("`{name}` was exercised in no seed"));
            }
        }
        let operations = self.operations;
        let is_vain = operations.ok == 0 && operations.failed + operations.unknown > 0;
        if is_vain && self.has_random_faults() {
            gaps.unjudged.push("no operation succeeded in any seed".to_owned());
        }
        for name in self.unreached() {
            gaps.missed.push(format!("no node emitted `{name}` in any seed"));
        }
        for step in self.steps.iter().filter(|step| step.effective == 0) {
            let (index, kind) = (step.step, &step.kind);
            gaps.missed.push(format!("`steps[{index}]` (`{kind}`) had no effect in any seed"));
        }
        for fault in self.faults.iter().filter(|fault| fault.injected > 0 && fault.effective == 0) {
            if self.steps.iter().any(|step| step.kind == fault.kind) {
                gaps.missed.push(format!("the fault `{}` took effect in no seed", fault.kind));
            }
        }
        gaps
    }

    /// True if some seeds guarantee an invariant, but it neither held nor was violated.
    fn lacks_verdict(&self, tally: &InvariantTally) -> bool {
        tally.held + tally.violated == 0 && self.judged(tally).guaranteed > 0
    }

    /// True for a liveness property that is suspended in a seed whose settings guarantee it.
    fn is_suspended_liveness(&self, tally: &InvariantTally) -> bool {
        let exempt = self.seeds.run - self.judged(tally).guaranteed;
        is_liveness(tally) && tally.suspended > exempt
    }

    /// True if the lack of this property leaves the recovery from random faults unjudged: it is
    /// always suspended, or no other one was judged. Scripted faults may be meant to suspend it.
    fn is_about_recovery(&self, tally: &InvariantTally) -> bool {
        let mut all = self.invariants.iter().filter(|other| is_liveness(other));
        let is_none_judged = all.all(|other| other.held + other.violated == 0);
        self.has_random_faults()
            && !self.expect.may_violate.contains(&tally.name)
            && (tally.not_exercised == 0 || is_none_judged)
    }

    /// True if the runs have a recovery that is no step of the scenario.
    fn has_random_faults(&self) -> bool {
        self.faults.iter().any(|fault| fault.kind == RECOVER)
            && self.steps.iter().all(|step| step.kind != RECOVER)
    }
}

fn is_liveness(tally: &InvariantTally) -> bool {
    tally.kind == InvariantKind::Liveness.word()
}
