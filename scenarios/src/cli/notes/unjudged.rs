//! What runs have left unjudged, why, and the values with which they would judge it.

use partitura::Scenario;
use partitura::internal::file::EXTERNAL;
use partitura::internal::run::{Prepared, Randomized, prepare, run};
use partitura::internal::sweep::{Sweep, guarded};
use reports::sweep::{Gap, SweepSummary};
use sim_engine::{InvariantKind, Outcome, Recording, Stopped};

use super::limit;

/// The number of seeds that are run again to find a reason or a value.
pub(in crate::cli) const SAMPLE: usize = 4;
/// The search for a longer `chaos.within` gives up after so many events: it is only advice.
const EVENTS_MAX: u64 = 500_000;
/// How often `chaos.within` is doubled at most.
const DOUBLINGS_MAX: u32 = 10;

/// Changes that can give a recovery a worst case, from the smallest to the largest.
const REMEDIES: [&[&str]; 3] = [
    &["network.loss=0%"],
    &["config.client_give_up=10s"],
    &["network.loss=0%", "network.delay=1ms", "disk.sync=1ms"],
];

/// Sentences for a sweep that has not passed. `limited` has seeds that reached the limit of events.
pub(in crate::cli) fn of_sweep(
    sweep: &Sweep<'_>,
    summary: &SweepSummary,
    limited: &[u64],
) -> Vec<String> {
    let is_repeatable = sweep.prepare().is_ok_and(|prepared| prepared.protocol != EXTERNAL);
    if summary.is_met() || !is_repeatable {
        return Vec::new();
    }
    if !limited.is_empty() {
        let mut runs = repeated(sweep, limited.iter().copied());
        runs.retain(|(_, outcome)| outcome.stopped == Stopped::EventLimit);
        return limit::advice_for_sweep(&runs).into_iter().collect();
    }
    if let Some(overdue) = summary.unrecovered.as_ref().filter(|_| summary.has_unjudged_failure()) {
        return remedy(sweep, overdue.longest_seed, &overdue.invariant).into_iter().collect();
    }
    let gaps = summary.gaps();
    let suspended: Vec<&str> = gaps
        .iter()
        .filter_map(|gap| if let Gap::Suspended(name) = gap { Some(name.as_str()) } else { None })
        .collect();
    if suspended.is_empty() {
        return Vec::new();
    }
    let seeds = summary.seeds.from..summary.seeds.from + summary.seeds.run;
    let runs = repeated(sweep, seeds.take(SAMPLE));
    let mut sentences = Vec::new();
    let mut reasons = Vec::new();
    for name in &suspended {
        let first = runs.iter().find_map(|(_, it)| Some((it.seed, suspension(it, name)?)));
        if let Some((seed, reason)) = first
            && !reasons.contains(&reason)
        {
            sentences.push(format!("in seed {seed}, {reason}"));
            reasons.push(reason);
        }
    }
    // Random settings choose their own time limit.
    if !sweep.randomizes {
        sentences.extend(longer_recovery(&runs, &suspended));
    }
    sentences
}

/// Notes for a single run: the named kinds of random faults that it lacks, and for a file of the
/// user a time limit with which the recovery is judged.
pub(in crate::cli) fn of_run(system: &Randomized, outcome: &Outcome) -> String {
    let mut notes = String::new();
    let absent = absent_faults(system, outcome);
    if !absent.is_empty() {
        let kinds = absent.join(", ");
        notes = format!("note: random faults that took no effect in this seed: {kinds}\n");
    }
    let kinds = system.prepared.invariants.iter();
    let liveness = kinds.filter(|info| info.kind == InvariantKind::Liveness).map(|info| info.name);
    let (suspended, others): (Vec<&str>, Vec<&str>) =
        liveness.partition(|name| suspension(outcome, name).is_some());
    let mut results = outcome.invariants.iter();
    let is_none_judged = results.all(|it| it.exercised == 0 || !others.contains(&it.name));
    let is_own = partitura::internal::check::is_path(system.scenario.argument());
    if is_own && is_none_judged && !suspended.is_empty() && system.prepared.protocol != EXTERNAL {
        let advice = longer_within(&system.scenario, &system.prepared, &[outcome.seed], &suspended);
        notes.extend(advice.map(|advice| format!("note: {advice}\n")));
    }
    notes
}

/// The kinds in `chaos.kinds` that have changed nothing in a run.
fn absent_faults<'s>(system: &'s Randomized, outcome: &Outcome) -> Vec<&'s str> {
    let Some(chaos) = &system.scenario.file.chaos else { return Vec::new() };
    let faults = system.prepared.faults(outcome);
    let has_effect = |kind: &str| faults.iter().any(|it| it.kind == kind && it.effective > 0);
    let kinds = chaos.kinds.iter().map(String::as_str);
    kinds.filter(|kind| !has_effect(kind)).collect()
}

/// A change with which a seed that has not recovered gets a verdict.
fn remedy(sweep: &Sweep<'_>, seed: u64, invariant: &str) -> Option<String> {
    REMEDIES.iter().find_map(|sets| {
        let changed = sweep.scenario.clone().with_sets(sets).ok()?;
        let changed_sweep = Sweep { scenario: &changed, ..sweep.clone() };
        let (_, outcome) = repeated(&changed_sweep, [seed].into_iter()).pop()?;
        let is_judged = suspension(&outcome, invariant).is_none()
            && outcome.invariants.iter().all(|result| !result.is_undecided);
        is_judged.then(|| format!("`--set {}` gives that seed a verdict", sets.join(" --set ")))
    })
}

/// Runs seeds of a sweep again.
fn repeated(sweep: &Sweep<'_>, seeds: impl Iterator<Item = u64>) -> Vec<(Randomized, Outcome)> {
    let repeat = |seed| {
        let (scenario, prepared) = sweep.of_seed(seed)?;
        let outcome = run(&prepared, seed, Recording::Nothing).outcome;
        Ok((Randomized { scenario, prepared, changes: Vec::new() }, outcome))
    };
    seeds.filter_map(|seed| guarded(|| repeat(seed)).ok()).collect()
}

fn suspension<'o>(outcome: &'o Outcome, invariant: &str) -> Option<&'o str> {
    outcome.invariants.iter().find(|result| result.name == invariant)?.suspended.as_deref()
}

fn longer_recovery(runs: &[(Randomized, Outcome)], suspended: &[&str]) -> Option<String> {
    let (system, _) = runs.first()?;
    let seeds: Vec<u64> = runs.iter().map(|(_, outcome)| outcome.seed).collect();
    longer_within(&system.scenario, &system.prepared, &seeds, suspended)
}

/// Doubles `chaos.within` until one of the seeds suspends none of these properties.
fn longer_within(
    scenario: &Scenario,
    system: &Prepared,
    seeds: &[u64],
    suspended: &[&str],
) -> Option<String> {
    let chaos = scenario.file.chaos.as_ref()?;
    let until = chaos.times(scenario.file.duration).until;
    let mut within = chaos.within?;
    let mut events = 0;
    for _ in 0..DOUBLINGS_MAX {
        within = within.times(2);
        let mut sets = vec![format!("chaos.within={}", within.exact())];
        if until + within > scenario.file.duration {
            sets.push(format!("duration={}", (until + within).exact()));
            // Its default would grow with the duration.
            if chaos.until.is_none() {
                sets.push(format!("chaos.until={}", until.exact()));
            }
        }
        let longer = scenario.clone().with_sets(&sets).ok()?;
        let mutant = system.mutant.map(|mutant| mutant.0);
        let prepared = prepare(&longer, &system.system, mutant).ok()?;
        for seed in seeds {
            let outcome = guarded(|| Ok(run(&prepared, *seed, Recording::Nothing).outcome)).ok()?;
            if outcome.stopped == Stopped::EventLimit {
                return None;
            }
            if suspended.iter().all(|name| suspension(&outcome, name).is_none()) {
                return Some(format!(
                    "`--set {}` gives the recovery enough time",
                    sets.join(" --set ")
                ));
            }
            events += outcome.events;
            if events > EVENTS_MAX {
                return None;
            }
        }
    }
    None
}
