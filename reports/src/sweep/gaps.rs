//! What a sweep should have shown in at least one seed, but did not.

use std::fmt;

use sim_engine::InvariantKind;

use super::summary::{InvariantTally, StepTally, SweepSummary};

/// The step with which random faults end.
const RECOVER: &str = "recover";

/// The hint for a step without an effect.
pub const MAY_MISS: &str = r#"if the step is optional, add `"may_miss": true` to it"#;

/// The faults that pause or isolate nodes. A step may do that to an idle node, without any effect.
pub const MAY_BE_IDLE: [&str; 4] = ["pause", "partition", "cut", "cut-rooms"];

/// Something that no seed has shown. Its sentence contains no count.
#[derive(Clone, Debug, PartialEq, Eq)]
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
    /// No invariant had anything to check, and nothing else is expected.
    NothingJudged,
}

/// The two ways to word a sentence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Wording {
    /// With the terms of the JSON.
    Exact,
    /// For a reader who doesn't know those terms.
    Plain,
}

impl Gap {
    pub(super) fn sentence(&self, wording: Wording) -> String {
        match (wording, self) {
            (Wording::Plain, Self::IdleStep(_) | Self::IdleFault(_)) => {
                format!("{self}; {MAY_MISS}")
            }
            (Wording::Plain, Self::NotExercised(name)) => {
                format!("no event triggered a check of `{name}` in any seed")
            }
            (Wording::Plain, Self::Suspended(name)) => format!("`{name}` was checked in no seed"),
            (Wording::Plain, Self::NothingJudged) => {
                "no invariant was checked in any seed".to_owned()
            }
            _ => self.to_string(),
        }
    }

    /// True if it misses an expectation. Any other gap leaves progress unjudged.
    pub const fn is_miss(&self) -> bool {
        !matches!(self, Self::Suspended(_) | Self::NoSuccess | Self::NothingJudged)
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
            Self::NothingJudged => f.write_str("no invariant was judged in any seed"),
        }
    }
}

impl SweepSummary {
    /// True if the result is undecided only because a budget has left seeds out. The seeds that
    /// were run have shown all that is expected, or this is a shard, and `merge` checks that.
    pub fn is_only_unfinished(&self) -> bool {
        let has_open_runs =
            self.limited > 0 || self.invariants.iter().any(|tally| tally.undecided > 0);
        let has_other_cause = self.why_no_faults.is_some() || self.single_runs().count() > 0;
        let has_open_runs = has_open_runs || self.has_unjudged_failure() || has_other_cause;
        let has_seeds_left = self.seeds.run < self.seeds.to - self.seeds.from;
        let has_shown_all = self.whole.is_some() || (self.seeds.run > 0 && self.gaps().is_empty());
        self.is_undecided()
            && self.missing.is_empty()
            && has_seeds_left
            && !has_open_runs
            && !self.lacks_success()
            && has_shown_all
    }

    /// True if a seed has not recovered under the settings or the network of the file. They
    /// guarantee nothing, but a bug would look the same. Drawn settings are meant to be too hard at
    /// times.
    pub fn has_unjudged_failure(&self) -> bool {
        self.unrecovered.as_ref().is_some_and(|it| it.is_due_to_loss || !self.is_randomized())
    }

    /// True if an operation had to succeed, and neither a success nor a violation has occurred.
    pub fn lacks_success(&self) -> bool {
        self.operations.ok == 0 && self.violated.is_empty() && self.needs_success
    }

    pub(super) const fn has_no_success(&self) -> bool {
        self.operations.ok == 0 && self.operations.failed + self.operations.unknown > 0
    }

    /// The expected facts that no seed emitted.
    pub fn unreached(&self) -> impl Iterator<Item = &String> {
        self.expect.reaches.iter().filter(|name| self.milestones.get(*name).is_none_or(|n| *n == 0))
    }

    /// What no seed has shown, the missed expectations first.
    pub fn gaps(&self) -> Vec<Gap> {
        let mut gaps = Vec::new();
        for name in &self.expect.violates {
            if !self.violated.iter().any(|violation| violation.invariant == *name) {
                gaps.push(Gap::NotViolated(name.clone()));
            }
        }
        // This explains why an invariant had nothing to check.
        let is_unavailable = self.has_no_success() && self.has_random_faults();
        for tally in self.invariants.iter().filter(|tally| self.lacks_verdict(tally)) {
            let name = &tally.name;
            let is_named = self.expect.holds.contains(name);
            if self.is_suspended_liveness(tally) && (is_named || self.is_about_recovery(tally)) {
                gaps.push(Gap::Suspended(name.clone()));
            } else if is_named && tally.undecided == 0 && !is_unavailable {
                gaps.push(Gap::NotExercised(name.clone()));
            }
        }
        if is_unavailable {
            gaps.push(Gap::NoSuccess);
        }
        gaps.extend(self.unreached().cloned().map(Gap::NotEmitted));
        let idle_steps = self.steps.iter().filter(|step| step.effective == 0);
        gaps.extend(idle_steps.cloned().map(Gap::IdleStep));
        for fault in self.faults.iter().filter(|fault| fault.injected > 0 && fault.effective == 0) {
            let is_of_step = self.steps.iter().any(|step| step.kind == fault.kind);
            if is_of_step && !MAY_BE_IDLE.contains(&fault.kind.as_str()) {
                gaps.push(Gap::IdleFault(fault.kind.clone()));
            }
        }
        if gaps.is_empty() && self.has_judged_nothing() {
            gaps.push(Gap::NothingJudged);
        }
        let (missed, unjudged): (Vec<_>, Vec<_>) = gaps.into_iter().partition(Gap::is_miss);
        [missed, unjudged].concat()
    }

    /// True if no invariant, expected fact or operation shows that the system has done anything.
    fn has_judged_nothing(&self) -> bool {
        let is_idle = |tally: &InvariantTally| tally.held + tally.violated + tally.undecided == 0;
        self.invariants.iter().all(is_idle)
            && self.violated.is_empty()
            && self.expect.reaches.is_empty()
            && self.operations.ok == 0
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

    /// True if the lack of this property leaves a recovery unjudged: no other one was judged, or
    /// random faults always suspend it. Scripted faults may be meant to suspend a single one.
    fn is_about_recovery(&self, tally: &InvariantTally) -> bool {
        if self.expect.may_violate.contains(&tally.name) {
            return false;
        }
        let mut all = self.invariants.iter().filter(|other| is_liveness(other));
        let is_none_judged = all.all(|other| other.held + other.violated == 0);
        if self.has_random_faults() {
            return is_none_judged || tally.not_exercised == 0;
        }
        is_none_judged && self.steps.iter().any(|step| step.kind == RECOVER)
    }

    /// True if the runs have a recovery that is no step of the scenario.
    pub(super) fn has_random_faults(&self) -> bool {
        self.faults.iter().any(|fault| fault.kind == RECOVER)
            && self.steps.iter().all(|step| step.kind != RECOVER)
    }
}

fn is_liveness(tally: &InvariantTally) -> bool {
    tally.kind == InvariantKind::Liveness.word()
}
