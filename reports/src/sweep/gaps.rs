//! What a sweep should have shown in at least one seed, but did not.

use std::fmt;

use sim_engine::InvariantKind;

use super::summary::{InvariantTally, StepTally, SweepSummary};
use super::text::count;

/// The step with which random faults end.
const RECOVER: &str = "recover";

/// Something that no seed has shown. Its sentence contains no count.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Gap {
    /// This invariant is expected to be violated.
    NotViolated(String),
    /// This invariant is expected to hold, and had nothing to check.
    NotExercised(String),
    /// This fact is expected.
    NotEmitted(String),
    /// This step of the scenario had no effect.
    IdleStep(StepTally),
    /// A step injected this kind of fault, which took no effect.
    IdleFault(String),
    /// This liveness property was suspended.
    Suspended(String),
    /// No operation succeeded.
    NoSuccess,
}

impl Gap {
    /// True if it misses an expectation. Any other gap leaves progress unjudged.
    pub const fn is_miss(&self) -> bool {
        !matches!(self, Self::Suspended(_) | Self::NoSuccess)
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotViolated(name) => write!(f, "`{name}` was violated in no seed"),
            Self::NotExercised(name) => write!(f, "`{name}` was exercised in no seed"),
            Self::NotEmitted(name) => write!(f, "no node emitted `{name}` in any seed"),
            Self::IdleStep(StepTally { step, kind, .. }) => {
                write!(f, "`steps[{step}]` (`{kind}`) had no effect in any seed")
            }
            Self::IdleFault(kind) => write!(f, "the fault `{kind}` took effect in no seed"),
            Self::Suspended(name) => write!(f, "`{name}` was judged in no seed: it is suspended"),
            Self::NoSuccess => f.write_str("no operation succeeded in any seed"),
        }
    }
}

impl SweepSummary {
    /// The gaps of a sweep that has passed: it has too few seeds to demand more.
    pub fn notes(&self) -> Vec<String> {
        if !self.is_met() {
            return Vec::new();
        }
        let seeds = count(self.seeds.run, "seed");
        self.gaps().iter().map(|gap| format!("{gap}; a sample of {seeds} is too small")).collect()
    }

    /// The expected facts that no seed emitted.
    #[doc(hidden)]
    pub fn unreached(&self) -> impl Iterator<Item = &String> {
        self.expect.reaches.iter().filter(|name| self.milestones.get(*name).is_none_or(|n| *n == 0))
    }

    /// What no seed has shown, the missed expectations first.
    #[doc(hidden)]
    pub fn gaps(&self) -> Vec<Gap> {
        let mut gaps = Vec::new();
        for name in &self.expect.violates {
            if !self.violated.iter().any(|violation| violation.invariant == *name) {
                gaps.push(Gap::NotViolated(name.clone()));
            }
        }
        for tally in self.invariants.iter().filter(|tally| self.lacks_verdict(tally)) {
            let name = &tally.name;
            let is_named = self.expect.holds.contains(name);
            if self.is_suspended_liveness(tally) && (is_named || self.is_about_recovery(tally)) {
                gaps.push(Gap::Suspended(name.clone()));
            } else if is_named && tally.undecided == 0 {
                gaps.push(Gap::NotExercised(name.clone()));
            }
        }
        let operations = self.operations;
        let is_vain = operations.ok == 0 && operations.failed + operations.unknown > 0;
        if is_vain && self.has_random_faults() {
            gaps.push(Gap::NoSuccess);
        }
        gaps.extend(self.unreached().cloned().map(Gap::NotEmitted));
        let idle_steps = self.steps.iter().filter(|step| step.effective == 0);
        gaps.extend(idle_steps.cloned().map(Gap::IdleStep));
        for fault in self.faults.iter().filter(|fault| fault.injected > 0 && fault.effective == 0) {
            if self.steps.iter().any(|step| step.kind == fault.kind) {
                gaps.push(Gap::IdleFault(fault.kind.clone()));
            }
        }
        let (missed, unjudged): (Vec<_>, Vec<_>) = gaps.into_iter().partition(Gap::is_miss);
        [missed, unjudged].concat()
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
