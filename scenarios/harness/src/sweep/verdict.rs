//! Decides the verdict of a sweep. A seed that the judge has failed fails the sweep. What a single
//! run must show, at least one seed must show.
//!
//! This works on the counts in a summary instead of the findings, because `merge` has only those.

use reports::sweep::{Gap, Judgment, OwnRun, SweepSummary, Unmet};

/// The seeds of a summary.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extent {
    /// All seeds.
    Whole,
    /// One of several parts. Expectations for at least one seed are checked after merging.
    Shard,
}

/// What has ended a sweep, if seeds are left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cutoff {
    TimeLimit,
    Interrupt,
}

/// True if a seed violates an expectation for all seeds.
pub(crate) fn has_failed(sweep: &SweepSummary) -> bool {
    !in_every_seed(sweep).is_empty()
}

/// Sets the verdict of a summary. `gaps` are those of its gaps that count.
pub(super) fn judge_sweep(sweep: &mut SweepSummary, gaps: &[Gap], extent: Extent, cutoff: Cutoff) {
    sweep.never_reached = sweep.unreached().cloned().collect();
    let mut unmet = in_every_seed(sweep);
    // Another shard, or the rest of a run, can still close a gap.
    let is_partial = extent == Extent::Shard || sweep.limited > 0;
    let is_open = !is_complete(sweep) || (is_partial && !gaps.is_empty());
    let undecided = undecided(sweep);
    sweep.expectation = if !unmet.is_empty() || (!is_open && gaps.iter().any(Gap::is_miss)) {
        Judgment::NotMet
    } else if is_open || !gaps.is_empty() || !undecided.is_empty() {
        Judgment::Undecided
    } else {
        Judgment::Met
    };
    let has_failed = !unmet.is_empty();
    unmet.extend(not_run(sweep, has_failed, cutoff));
    if !is_open {
        unmet.extend(gaps.iter().cloned().map(Unmet::Gap));
    } else if !is_partial && !has_failed && sweep.seeds.run > 0 {
        // The missing seeds must not hide that those which were run have shown nothing.
        unmet.extend(sweep.gaps().into_iter().map(Unmet::Gap));
    }
    unmet.extend(undecided);
    sweep.unmet = unmet;
}

/// True if all seeds were run.
pub(super) fn is_complete(sweep: &SweepSummary) -> bool {
    sweep.timed_out.is_none() && sweep.seeds.run == sweep.seeds.to - sweep.seeds.from
}

/// The seeds that were not run. A sweep that has failed may have stopped because of that.
fn not_run(sweep: &SweepSummary, has_failed: bool, cutoff: Cutoff) -> Vec<Unmet> {
    let mut unmet = Vec::new();
    let mut planned = sweep.seeds.to - sweep.seeds.from;
    for gap in &sweep.missing {
        unmet.push(Unmet::MissingSeeds(*gap));
        planned = planned.saturating_sub(gap.to.saturating_sub(gap.from));
    }

    if sweep.seeds.run < planned && !has_failed {
        unmet.push(Unmet::CutOff { is_interrupted: cutoff == Cutoff::Interrupt, planned });
    }
    unmet
}

/// Invariants that are undecided in some seeds, and runs that a limit has stopped.
fn undecided(sweep: &SweepSummary) -> Vec<Unmet> {
    let open = sweep.invariants.iter().filter(|invariant| invariant.undecided > 0);
    let mut unmet: Vec<Unmet> = open.map(|tally| Unmet::Undecided(tally.name.clone())).collect();
    unmet.extend(sweep.has_unjudged_failure().then_some(Unmet::Unrecovered));
    unmet.extend(sweep.single_runs().filter(|run| run.is_undecided).flat_map(of_single_run));
    unmet.extend(sweep.why_no_faults.is_some().then_some(Unmet::NoFaults));
    if sweep.lacks_success() && !sweep.gaps().contains(&Gap::NoSuccess) {
        unmet.push(Unmet::Gap(Gap::NoSuccess));
    }
    unmet.extend((sweep.limited > 0).then_some(Unmet::Limited));
    unmet
}

/// The unmet expectations for all seeds.
fn in_every_seed(sweep: &SweepSummary) -> Vec<Unmet> {
    let mut unmet = Vec::new();
    unmet.extend(sweep.unexplained_panic().map(|_| Unmet::Panicked));
    unmet.extend(sweep.timed_out.is_some().then_some(Unmet::TimedOut));

    let failing = sweep.violated.iter().filter(|violation| !violation.expected);
    unmet.extend(failing.map(|violation| Unmet::Violated(violation.invariant.clone())));
    unmet.extend(sweep.single_runs().filter(|run| !run.is_undecided).flat_map(of_single_run));

    for fact in &sweep.expect.never {
        if sweep.milestones.get(fact).is_some_and(|n| *n > 0) {
            unmet.push(Unmet::ForbiddenFact(fact.clone()));
        }
    }
    unmet
}

/// The entries for a run beside the sweep.
pub(super) fn of_single_run(run: &OwnRun) -> impl Iterator<Item = Unmet> {
    run.unmet.iter().map(|why| Unmet::SingleRun { why: why.clone(), command: run.command.clone() })
}
