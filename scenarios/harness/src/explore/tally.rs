//! The results of many runs, summed in the order of the search.

use std::collections::BTreeMap;

use reports::findings::Weight;
use reports::sweep::LetThrough;
use sim_engine::{Outcome, Status, ViolationRecord};

use super::placement::Placement;
use super::walk::Walk;
use crate::run::{Observations, judge_run};

/// The runs that violate one invariant, with or without a known limit as their cause.
#[derive(Clone, Debug)]
pub struct Found {
    pub invariant: &'static str,
    pub runs: u64,
    /// The faults of the first of these runs. No other one has fewer.
    pub faults: Vec<Placement>,
    pub violation: ViolationRecord,
    /// The sentence about the settings that have caused it.
    pub(super) setting: Option<String>,
}

/// A run that has panicked.
#[derive(Clone, Debug)]
pub struct Panic {
    pub faults: Vec<Placement>,
    pub message: String,
}

#[derive(Clone, Debug, Default)]
pub struct Tally {
    pub runs: u64,
    /// The placements of a last fault that lead to the run of another.
    pub skipped: u64,
    /// The runs that reached a limit, or in which an invariant has no verdict.
    pub undecided: u64,
    pub found: Vec<Found>,
    pub panic: Option<Box<Panic>>,
    /// True if the time limit has left out some runs.
    pub is_cut_short: bool,
    /// By invariant: the runs whose faults exceeded what it tolerates.
    pub suspended: BTreeMap<&'static str, u64>,
    /// The findings that did not fail their runs.
    pub let_through: LetThrough,
    /// A bit for each invariant that was judged in some run.
    pub(super) judged: u64,
}

impl Tally {
    pub(super) fn add_run(
        &mut self,
        walk: &Walk<'_>,
        faults: &[Placement],
        outcome: Result<Outcome, String>,
    ) {
        self.runs += 1;
        let mut outcome = match outcome {
            Ok(outcome) => outcome,
            Err(message) => {
                let faults = faults.to_vec();
                self.panic.get_or_insert(Box::new(Panic { faults, message }));
                return;
            }
        };

        let stuck = walk.prepared.check_end(&mut outcome);
        let observations = Observations { stuck, ..Observations::default() };
        let findings = judge_run(&walk.expectation, &outcome, observations);
        let is_undecided = findings.iter().any(|finding| finding.weight == Weight::Undecided);
        self.let_through.add_seed(&findings);

        for (index, result) in outcome.invariants.into_iter().enumerate() {
            let status = result.status();
            self.judged |= u64::from(matches!(status, Status::Held | Status::Violated)) << index;
            if status == Status::Suspended {
                *self.suspended.entry(result.name).or_default() += 1;
            }
            if let Some(violation) = result.violation {
                let faults = faults.to_vec();
                let invariant = result.name;
                let finding = findings.iter().find(|it| it.name == invariant);
                let setting = finding.and_then(|it| it.setting.clone());
                self.add_found(Found { invariant, runs: 1, faults, violation, setting });
            }
        }
        self.undecided += u64::from(is_undecided);
    }

    /// Adds the results of later runs.
    pub(super) fn add(&mut self, later: Self) {
        self.runs += later.runs;
        self.skipped += later.skipped;
        self.undecided += later.undecided;
        self.is_cut_short |= later.is_cut_short;
        self.judged |= later.judged;
        self.let_through.add(&later.let_through);
        for (invariant, runs) in later.suspended {
            *self.suspended.entry(invariant).or_default() += runs;
        }
        self.panic = self.panic.take().or(later.panic);
        for found in later.found {
            self.add_found(found);
        }
    }

    fn add_found(&mut self, new: Found) {
        let is_alike = |known: &&mut Found| {
            known.invariant == new.invariant && known.violation.exemption == new.violation.exemption
        };
        match self.found.iter_mut().find(is_alike) {
            Some(known) => known.runs += new.runs,
            None => self.found.push(new),
        }
    }
}
