//! Minimizes a failure: removes all parts of its run that the violation does not need.
//!
//! Settings return to their defaults first. Then delta debugging removes large parts, halves of
//! them, and single elements. The result is 1-minimal: without any one setting, step, operation or
//! node there is no violation. Between these rounds the rest is simplified: an earlier start, round
//! times, shorter faults, fixed delays. Then other seeds are tried without the parts that only
//! this seed needs. Candidates run in parallel, and the first one with the violation is taken, so
//! the result does not depend on the number of threads.
//!
//! A candidate counts only if its violation has the same `Cause`. A mutant that the violation does
//! not need is removed first.

use serde_json::{Value, json};
use sim_engine::{Duration, ViolationRecord};

use super::cause::{Cause, are_alike};
use super::nearby::moments;
use super::{Failure, Shrunk, Size, fewer_nodes, idle, simplify, violation_of};
use crate::document::Problem;
use crate::sweep::{Clock, Workers, catch};

/// The largest number of rounds.
const ROUNDS_MAX: u32 = 6;

/// Reading and checking a run takes about as long as this many events.
const SETUP_EVENTS: u64 = 500;

/// Gets the size of the smallest failure so far, and the number of runs.
type Progress = fn(Size, u64);

/// A failure that is being minimized.
#[derive(Debug)]
pub(super) struct Shrinker<'c> {
    workers: &'c Workers,
    deadline: Option<Clock>,
    progress: Progress,
    pub(super) best: Failure,
    pub(super) violation: ViolationRecord,
    cause: Cause,
    runs: u64,
    /// The work so far, in events: unlike a time, it is the same on each machine.
    pub(super) cost: u64,
}

/// A minimized failure with the number of runs that were needed.
#[derive(Debug)]
pub struct Small {
    pub failure: Failure,
    pub runs: u64,
}

/// Minimizes a failure.
pub fn shrink(failure: &Failure, workers: &Workers) -> Result<Small, Problem> {
    shrink_until(failure, workers, None, |_, _| {})
}

/// Returns the smallest failure that is found before the deadline, and reports how far it has got.
pub fn shrink_until(
    failure: &Failure,
    workers: &Workers,
    deadline: Option<Clock>,
    progress: Progress,
) -> Result<Small, Problem> {
    let before = failure.shrunk.map_or_else(|| failure.size(), |shrunk| shrunk.before);
    let mut shrinker = Shrinker { progress, ..Shrinker::new(failure, workers, deadline)? };
    shrinker.minimize()?;
    // With the rounds that follow, the work is about doubled.
    if shrinker.try_other_delays(shrinker.cost / 3 * 2)? {
        shrinker.minimize()?;
    }
    let Shrinker { best, violation, runs, .. } = shrinker;
    let shrunk = Some(Shrunk { before, after: best.size() });
    // The run of an external program may not repeat.
    let at = violation.at.to_string();
    let why = violation.why;
    let best = best.extend_past_violation().unwrap_or(Failure { at, why, digest: None, ..best });
    Ok(Small { failure: Failure { shrunk, ..best }, runs })
}

/// Only removes parts, which is enough to tell whether a failure can become small.
pub(crate) fn shrink_roughly(failure: &Failure, workers: &Workers) -> Result<Failure, Problem> {
    let mut shrinker = Shrinker::new(failure, workers, None)?;
    shrinker.remove_parts()?;
    Ok(Failure { why: shrinker.violation.why, ..shrinker.best })
}

/// The run without `size` consecutive entries of a list.
pub(super) fn without_part(run: &Value, list: &str, from: usize, size: usize) -> Value {
    let mut run = run.clone();
    if let Some(entries) = run[list].as_array_mut() {
        entries.drain(from..entries.len().min(from + size));
    }
    run
}

impl<'c> Shrinker<'c> {
    pub(super) fn new(
        failure: &Failure,
        workers: &'c Workers,
        deadline: Option<Clock>,
    ) -> Result<Self, Problem> {
        let Some(violation) = failure.find_violation()? else {
            return Err(Problem::new(format!("this run does not violate `{}`", failure.invariant)));
        };
        // Without the mutant, a known limit can take the place of the bug.
        let correct = failure.without_mutant().and_then(|correct| {
            let again = find_violation(&correct)?;
            are_alike(&again, &violation).then_some((correct, again))
        });
        let (best, violation) = correct.unwrap_or_else(|| (failure.clone(), violation));
        let cause = Cause::find(&best);
        let progress = |_, _| {};
        Ok(Self { workers, deadline, progress, best, violation, cause, runs: 1, cost: 0 })
    }

    /// Removes and simplifies in turn. The seed stays.
    fn minimize(&mut self) -> Result<(), Problem> {
        self.remove_parts()?;
        for _ in 0..ROUNDS_MAX {
            let last = self.best.run.clone();
            self.simplify()?;
            if self.best.run == last {
                break;
            }
            self.remove_parts()?;
        }
        Ok(())
    }

    /// Returns true after the deadline or an interrupt.
    pub(super) fn must_stop(&self) -> bool {
        self.workers.is_interrupted() || self.deadline.is_some_and(|end| Clock::now() >= end)
    }

    /// Takes the first run with the violation. Returns false if there is none.
    fn try_runs(&mut self, runs: &[Value]) -> Result<bool, Problem> {
        Ok(self.try_changes(runs, |_, run| run.clone())?.is_some())
    }

    /// Applies the first change that keeps the violation, and returns its index. Candidates are
    /// created one at a time: together they would need memory quadratic in the size of the run.
    fn try_changes<C: Sync>(
        &mut self,
        changes: &[C],
        apply: impl Fn(&Value, &C) -> Value + Sync,
    ) -> Result<Option<usize>, Problem> {
        // A long run is expensive to copy.
        let rest = Failure { run: Value::Null, ..self.best.clone() };
        self.try_failures(changes, |best, change| Failure {
            run: apply(&best.run, change),
            ..rest.clone()
        })
    }

    /// The same for changes that may replace the seed.
    pub(super) fn try_failures<C: Sync>(
        &mut self,
        changes: &[C],
        apply: impl Fn(&Failure, &C) -> Failure + Sync,
    ) -> Result<Option<usize>, Problem> {
        let n = u64::try_from(changes.len()).unwrap_or(u64::MAX);
        let best = &self.best;
        (self.progress)(best.size(), self.runs);
        let test = |n: u64| {
            let change = usize::try_from(n).ok().and_then(|index| changes.get(index));
            let Some(change) = change else { return (0, None) };
            let candidate = apply(best, change);
            let (cost, violation) = cost_and_violation(&candidate);
            let Some(violation) = violation.filter(|it| are_alike(it, &self.violation)) else {
                return (cost, None);
            };
            let has_same_cause = self.cause.applies_to(&candidate);
            let runs = 1 + self.cause.runs();
            (runs * cost, has_same_cause.then(|| Box::new((candidate, violation))))
        };
        let done = self.workers.each(0..n, self.deadline, &|| Ok(()), &|(), n| {
            let (cost, found) = test(n);
            let is_found = found.is_some();
            ((cost, found), is_found)
        })?;
        let tried = done.results.len();
        self.runs += u64::try_from(tried).unwrap_or(u64::MAX);
        self.cost += done.results.iter().map(|(cost, _)| cost).sum::<u64>();
        let Some((_, Some(found))) = done.results.into_iter().last() else { return Ok(None) };
        (self.best, self.violation) = *found;
        Ok(Some(tried - 1))
    }

    /// Removes elements until none can be removed.
    fn remove_parts(&mut self) -> Result<(), Problem> {
        self.remove_epilogue()?;
        loop {
            let last = self.best.run.clone();
            self.end_after_violation(Duration::ZERO)?;
            self.restore_defaults()?;
            self.remove_from("steps")?;
            self.remove_from("operations")?;
            self.remove_nodes()?;
            if self.best.run == last {
                return Ok(());
            }
        }
    }

    /// Removes the epilogue, which can take far longer than the rest of each candidate.
    fn remove_epilogue(&mut self) -> Result<(), Problem> {
        let mut run = self.best.run.clone();
        let epilogue = run.as_object_mut().and_then(|fields| fields.remove("epilogue"));
        if epilogue.is_some_and(|epilogue| !epilogue.is_null()) {
            self.try_runs(&[run])?;
        }
        Ok(())
    }

    /// Removes settings, unless the default allows the violation: that would be another finding.
    fn restore_defaults(&mut self) -> Result<(), Problem> {
        let is_exempt = |it: &Failure| it.ready().is_ok_and(|ready| ready.is_exempt(&it.invariant));
        let mut kept = 0;
        while !self.must_stop()
            && let Some(run) = super::settings::without(&self.best.run, kept)
        {
            let candidate = Failure { run, ..self.best.clone() };
            let is_other_finding = is_exempt(&candidate) && !is_exempt(&self.best);
            if is_other_finding || !self.try_runs(&[candidate.run])? {
                kept += 1;
            }
        }
        Ok(())
    }

    /// Removes large parts of a list, then smaller ones.
    fn remove_from(&mut self, list: &str) -> Result<(), Problem> {
        let length = |shrinker: &Self| shrinker.best.run[list].as_array().map_or(0, Vec::len);
        let mut size = length(self);
        while size > 0 {
            let mut from = 0;
            // The parts before the removed one have just been tried.
            loop {
                let starts: Vec<usize> = (from..length(self)).step_by(size).collect();
                match self.try_changes(&starts, |run, at| without_part(run, list, *at, size))? {
                    Some(index) => from = starts[index],
                    None => break,
                }
            }
            size /= 2;
        }
        Ok(())
    }

    fn remove_nodes(&mut self) -> Result<(), Problem> {
        let without = |run: &Value, name: &String| fewer_nodes::without(run, name);
        while self.try_changes(&fewer_nodes::names(&self.best.run), without)?.is_some() {}
        Ok(())
    }

    /// Ends the run `slack` after the violation, unless it ends earlier.
    pub(super) fn end_after_violation(&mut self, slack: Duration) -> Result<(), Problem> {
        let millis = self.violation.at.nanos().div_ceil(1_000_000);
        let end = Duration::millis(millis) + slack;
        if simplify::length(&self.best.run["duration"]).is_none_or(|length| length <= end) {
            return Ok(());
        }
        let mut run = self.best.run.clone();
        for list in ["steps", "operations"] {
            let is_before =
                |entry: &&Value| simplify::length(&entry["at"]).is_none_or(|at| at <= end);
            let entries = run[list].as_array().into_iter().flatten();
            let before: Value = entries.filter(is_before).cloned().collect();
            run[list] = before;
        }
        // A fault that lasts beyond the end is invalid.
        let last = Duration::nanos(moments(&run).pop_last().unwrap_or(0));
        run["duration"] = json!(end.max(last));
        if run == self.best.run {
            return Ok(());
        }
        self.try_runs(&[run]).map(|_| ())
    }

    /// Simplifies the values of the run one by one.
    fn simplify(&mut self) -> Result<(), Problem> {
        self.try_changes(&idle::cuts_of_start(&self.best.run), idle::without)?;
        for path in simplify::paths(&self.best.run) {
            if self.must_stop() {
                return Ok(());
            }
            self.try_runs(&simplify::simpler(&self.best.run, &path))?;
        }
        while self.try_changes(&simplify::pairs(&self.best.run), simplify::joined)?.is_some() {}
        Ok(())
    }
}

/// The violation of a failure, if there is one. An invalid run has none.
pub(super) fn find_violation(failure: &Failure) -> Option<ViolationRecord> {
    cost_and_violation(failure).1
}

fn cost_and_violation(failure: &Failure) -> (u64, Option<ViolationRecord>) {
    let outcome = catch(|| failure.ready().ok().map(|ready| ready.outcome())).ok().flatten();
    let Some(outcome) = outcome else { return (SETUP_EVENTS, None) };
    (SETUP_EVENTS + outcome.events, violation_of(&outcome, &failure.invariant).cloned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fake;
    use crate::run::prepare;

    /// The runs without one element.
    fn without_one(run: &Value) -> Vec<Value> {
        let lists = ["steps", "operations"];
        let parts = lists.into_iter().flat_map(|list| {
            (0..run[list].as_array().unwrap().len()).map(move |at| without_part(run, list, at, 1))
        });
        let nodes = fewer_nodes::names(run);
        parts.chain(nodes.iter().map(|name| fewer_nodes::without(run, name))).collect()
    }

    /// A seed with random faults in which a mutant violates an invariant.
    fn found(mutant: &str, invariant: &str, first_seed: u64) -> Failure {
        let sets = ["chaos.down_max=3", r#"chaos.every={"min":"50ms","max":"300ms"}"#];
        let scenario = fake::shipped("raft-chaos").unwrap().with_sets(&sets).unwrap();
        let prepared = prepare(&scenario, "raft", Some(mutant)).unwrap();
        let seed = |seed| Failure::of(&scenario, &prepared, seed, invariant, String::new()).ok();
        (first_seed..200).find_map(seed).expect("a seed violates it")
    }

    #[test]
    fn minimized_failure_is_small_and_minimal() {
        // These seeds are minimized in few runs.
        for (mutant, invariant, first_seed) in
            [("no-log-check", "leader-completeness", 1), ("no-dedupe", "exactly-once", 0)]
        {
            let failure = found(mutant, invariant, first_seed);
            let small = shrink(&failure, &Workers::new(Some(2))).unwrap().failure;
            let text = small.text();
            let size = small.size();
            assert!(size.steps <= 5 && size.steps < failure.size().steps, "{text}");
            assert!(size.operations < failure.size().operations, "{text}");
            let at = small.find_violation().unwrap().unwrap().at;
            for run in without_one(&small.run) {
                let smaller = Failure { run, ..small.clone() };
                // The time after the violation is added to the minimized run.
                let is_in_time = find_violation(&smaller).is_some_and(|other| other.at <= at);
                assert!(!is_in_time, "{}\n{text}", smaller.text());
            }
            let again = Failure::parse(&fake::registry(), "again.json", &text).unwrap();
            assert_eq!(
                again.find_violation().unwrap().map(|violation| violation.why),
                Some(small.why)
            );
        }
    }

    #[test]
    fn epilogue_remains_only_for_its_own_violations() {
        let sets = [r#"config.election_timeout={"min":"1s","max":"2s"}"#];
        let scenario = fake::shipped("raft-vote-survives-crash").unwrap().with_sets(&sets).unwrap();
        let prepared = prepare(&scenario, "raft", Some("vote-not-durable")).unwrap();
        for (invariant, remains) in [("vote-uniqueness", false), ("followers-catch-up", true)] {
            let failure = Failure::of(&scenario, &prepared, 3, invariant, String::new()).unwrap();
            let small = shrink_roughly(&failure, &Workers::new(Some(1))).unwrap();
            assert_eq!(small.run["epilogue"].is_object(), remains, "{}", small.text());
        }
    }

    #[test]
    fn only_necessary_settings_remain() {
        let sets = ["config.reads=local", "config.snapshot_chunk=2", "config.max_inflight=99"];
        let scenario = fake::shipped("raft-chaos").unwrap().with_sets(&sets).unwrap();
        let prepared = prepare(&scenario, "raft", None).unwrap();
        let of = |seed| Failure::of(&scenario, &prepared, seed, "no-stale-reads", String::new());
        let failure = (0..50).find_map(|seed| of(seed).ok()).unwrap();
        let mut settings = shrink(&failure, &Workers::new(Some(1))).unwrap().failure.settings();
        settings.retain(|setting| setting.starts_with("config."));
        assert_eq!(settings, ["config.reads=local"]);
    }

    #[test]
    fn minimized_failure_still_needs_its_mutant() {
        let scenario = fake::shipped("quorum-new-old-inversion@write-back").unwrap();
        let prepared = prepare(&scenario, "quorum", Some("no-write-back")).unwrap();
        let failure = Failure::of(&scenario, &prepared, 0, "linearizability", String::new());
        let small = shrink(&failure.unwrap(), &Workers::new(Some(1))).unwrap().failure;
        let correct = small.without_mutant().unwrap();
        assert!(correct.find_violation().unwrap().is_none(), "{}", small.text());
    }

    #[test]
    fn result_does_not_depend_on_the_number_of_threads() {
        let scenario = fake::shipped("raft-outdated-candidate").unwrap();
        let prepared = prepare(&scenario, "raft", Some("no-log-check")).unwrap();
        let failure = Failure::of(&scenario, &prepared, 0, "leader-completeness", String::new());
        let failure = failure.unwrap();
        let small = |jobs| shrink(&failure, &Workers::new(Some(jobs))).unwrap().failure.text();
        assert_eq!(small(1), small(3));
    }

    #[test]
    fn the_panic_of_a_node_is_saved_minimized_replayed_and_drawn() {
        let scenario = fake::registry().parse("f.json", fake::SCENARIO).unwrap();
        let prepared = prepare(&scenario, scenario.systems()[0], Some("blunder")).unwrap();
        let of = |seed| Failure::of(&scenario, &prepared, seed, "node-assertions", String::new());
        let failure = (0..20).find_map(|seed| of(seed).ok()).unwrap();
        let small = shrink(&failure, &Workers::new(Some(1))).unwrap().failure;
        let again = Failure::parse(&fake::registry(), "again.json", &small.text()).unwrap();
        let why = again.find_violation().unwrap().unwrap().why;
        assert!(why.contains("fake.rs:") && why.ends_with("a blunder"), "{why}");
        let ready = again.ready().unwrap();
        let report = crate::run::recorded(&ready.prepared, ready.seed, String::new());
        let svg = (reports::formats::find("svg").unwrap().render)(&report);
        assert!(svg.contains("blunder"));
    }

    #[test]
    fn run_without_violation_is_rejected() {
        let mut failure = found("no-log-check", "leader-completeness", 0);
        failure.run["steps"] = json!([]);
        let problem = shrink(&failure, &Workers::new(Some(1))).unwrap_err();
        assert_eq!(problem.what, "this run does not violate `leader-completeness`");
    }
}
