//! Visits the runs that begin with some faults, depth first.
//!
//! A run is watched once, for the occasions after its last fault. A second copy of it, the trunk,
//! then advances from one occasion to the next, and each further fault forks it there.

use sim_engine::{Branch, BranchEnd, Instant, Interception, Occasion};

use super::placement::{Lengths, Placement};
use super::tally::Tally;
use crate::run::{Expectation, Prepared};
use crate::sweep::{Clock, Workers, catch};

/// What makes a search fast. A test turns it off, and compares the results.
#[derive(Clone, Copy, Debug)]
pub(super) struct Shortcuts {
    pub(super) skips_redundant: bool,
    pub(super) forks: bool,
}

pub(super) struct Walk<'w> {
    pub(super) prepared: Prepared,
    /// What remains of the expectation of the file when faults are added.
    pub(super) expectation: Expectation,
    pub(super) seed: u64,
    pub(super) lengths: Lengths,
    /// The end of each run.
    pub(super) end: Instant,
    pub(super) shortcuts: Shortcuts,
    pub(super) deadline: Option<Clock>,
    /// Their interrupt ends the walk as the deadline does.
    pub(super) workers: &'w Workers,
    /// Is called with the faults of each run that counts.
    pub(super) on_run: &'w (dyn Fn(&[Placement]) + Sync),
}

impl Walk<'_> {
    /// Begins a run anew.
    pub(super) fn start(&self, faults: &[Placement], is_watched: bool) -> Box<dyn Branch> {
        let faults: Vec<Interception> = faults.iter().map(Placement::interception).collect();
        self.prepared.branch(self.seed, faults, is_watched).expect("the protocol is checked")
    }

    /// The whole run with these faults, and the occasions after them.
    pub(super) fn watch(&self, faults: &[Placement]) -> Result<BranchEnd, String> {
        catch(|| self.start(faults, true).end())
    }

    /// The faults that are tried at an occasion.
    pub(super) fn placements(&self, occasion: Occasion) -> impl Iterator<Item = Placement> {
        let all = Placement::all(occasion, self.lengths, self.end).into_iter();
        all.filter(|one| !self.skips(one))
    }

    fn skips(&self, placement: &Placement) -> bool {
        self.shortcuts.skips_redundant && placement.is_redundant(self.lengths.down, self.end)
    }

    /// Visits the runs with `faults`, one at this occasion, and `more` later ones. The trunk has
    /// `faults`, and has not reached the occasion.
    pub(super) fn visit(
        &self,
        trunk: &mut dyn Branch,
        faults: &mut Vec<Placement>,
        occasion: Occasion,
        more: u8,
    ) -> Tally {
        let mut tally = Tally::default();
        for placement in self.placements(occasion) {
            let is_late = self.deadline.is_some_and(|deadline| Clock::now() >= deadline);
            if is_late || self.workers.is_interrupted() {
                tally.is_cut_short = true;
                return tally;
            }
            faults.push(placement);
            if more == 0 {
                let outcome = catch(|| self.fork(trunk, faults, false).into_outcome());
                tally.add_run(self, faults, outcome);
                (self.on_run)(faults);
            } else {
                tally.add(self.visit_later(trunk, faults, more - 1));
            }
            faults.pop();
        }
        if more == 0 {
            let all = Placement::all(occasion, self.lengths, self.end);
            tally.skipped = all.iter().map(|one| u64::from(self.skips(one))).sum();
        }
        tally
    }

    fn visit_later(&self, trunk: &mut dyn Branch, faults: &mut Vec<Placement>, more: u8) -> Tally {
        let mut tally = Tally::default();
        // A panic of this run was counted among the runs with fewer faults.
        let Ok(watched) = catch(|| self.fork(trunk, faults, true).end()) else { return tally };
        let mut branch = self.fork(trunk, faults, false);
        for occasion in watched.occasions {
            tally.add(self.visit(&mut *branch, faults, occasion, more));
            if tally.is_cut_short {
                break;
            }
        }
        tally
    }

    /// The run with these faults. The trunk has all but the last one.
    fn fork(
        &self,
        trunk: &mut dyn Branch,
        faults: &[Placement],
        is_watched: bool,
    ) -> Box<dyn Branch> {
        let last = faults.last().expect("a fork has a fault");
        // Nodes boot when their run is created, so there is no run before the time 0.
        if self.shortcuts.forks && last.at() > Instant::ZERO {
            trunk.advance_to(last.at());
            if let Some(fork) = trunk.fork(last.interception(), is_watched) {
                return fork;
            }
        }
        self.start(faults, is_watched)
    }
}
