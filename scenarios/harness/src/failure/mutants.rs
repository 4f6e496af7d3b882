//! Runs each mutant in the scenarios of its protocol until an invariant is violated.

use reports::sweep::Seconds;
use serde::Serialize;
use sim_engine::{MutantClass, MutantInfo};

use super::Failure;
use super::shrink::shrink;
use crate::check::Scenario;
use crate::document::Problem;
use crate::run::{Entry, Prepared, Registry, prepare};
use crate::sweep::{Clock, Workers, run_seed};

/// The number of seeds for scenarios without random faults: nearly all of their runs are alike.
const SEEDS_OF_STORIES: u64 = 4;

/// The result of one mutant.
#[derive(Clone, Debug, Serialize)]
pub struct Verdict {
    pub protocol: &'static str,
    pub name: &'static str,
    pub class: &'static str,
    pub about: &'static str,
    /// The reason why an equivalent mutant violates no invariant.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<&'static str>,
    pub(crate) caught: bool,
    /// The violated invariants.
    pub by: Vec<String>,
    pub(crate) scenario: Option<String>,
    /// The seed of the violation, as a string because JavaScript would lose digits.
    pub(crate) seed: Option<String>,
    /// The number of seeds up to the violation; all seeds if there was none.
    pub seeds: u64,
    pub seconds: Seconds,
    pub(crate) shrunk_steps: Option<usize>,
    /// The minimized run.
    #[serde(skip)]
    pub failure: Option<Failure>,
}

impl Verdict {
    /// True if the result is that of its class.
    pub fn is_right(&self) -> bool {
        match self.class {
            "bug" => self.caught,
            "equivalent" => !self.caught,
            _ => true,
        }
    }
}

/// A scenario on one of its systems.
#[derive(Clone, Debug)]
pub struct Stage {
    scenario: Scenario,
    system: String,
}

/// The name of the class of a mutant.
pub(crate) const fn class(info: &MutantInfo) -> &'static str {
    match info.class {
        MutantClass::Bug => "bug",
        MutantClass::Equivalent(_) => "equivalent",
        MutantClass::ExpectedFinding => "expected-finding",
    }
}

/// The scenarios and variants that run a protocol without a mutant and expect no violation.
pub fn stages(entry: &Entry, scenarios: &[Scenario]) -> Result<Vec<Stage>, Problem> {
    let mut stages = Vec::new();
    for base in scenarios {
        let all = base.clone().with_variants()?;
        for scenario in all.into_iter().filter(|scenario| !scenario.is_slow()) {
            for system in scenario.systems() {
                let prepared = prepare(&scenario, system, None)?;
                let expect = prepared.expectation.expected();
                let is_clean = prepared.mutant.is_none() && expect.violates.is_empty();
                if prepared.protocol == entry.name && is_clean {
                    let (scenario, system) = (scenario.clone(), system.to_owned());
                    stages.push(Stage { scenario, system });
                }
            }
        }
    }
    Ok(stages)
}

/// The scenario that the description of an expected finding names.
fn stage_of_finding(registry: &Registry, info: &MutantInfo) -> Option<Stage> {
    let name =
        info.about.split('`').nth(1).filter(|_| info.class == MutantClass::ExpectedFinding)?;
    let scenario = registry.load(name).ok()?;
    let system = (*scenario.systems().first()?).to_owned();
    Some(Stage { scenario, system })
}

/// Runs one mutant on all stages, seed by seed, until an invariant is violated. `command` returns
/// the command that repeats a seed of a scenario and system.
pub fn hunt(
    registry: &Registry,
    (protocol, info): (&'static str, &MutantInfo),
    stages: &[Stage],
    (from, to): (u64, u64),
    workers: &Workers,
    command: &dyn Fn(&Scenario, &str, u64) -> String,
) -> Result<Verdict, Problem> {
    let began = Clock::now();
    let own = stage_of_finding(registry, info);
    let stages = own.as_ref().map_or(stages, std::slice::from_ref);
    let n = u64::try_from(stages.len()).unwrap_or(u64::MAX).max(1);
    let ready = || stages.iter().map(|s| s.prepare(info)).collect::<Result<Vec<_>, _>>();
    let done =
        workers.each(0..(to - from).saturating_mul(n), None, &ready, &|prepared, number| {
            let index = usize::try_from(number % n).unwrap_or(0);
            let result = try_one(&stages[index], &prepared[index], from, number / n);
            let is_found = result.is_some();
            (result.map(|by| (index, number / n, by)), is_found)
        })?;
    let found = done.results.into_iter().last().flatten();
    let reason = match info.class {
        MutantClass::Equivalent(reason) => Some(reason),
        MutantClass::Bug | MutantClass::ExpectedFinding => None,
    };
    let mut verdict = Verdict {
        protocol,
        name: info.mutant.0,
        class: class(info),
        about: info.about,
        reason,
        caught: found.is_some(),
        by: Vec::new(),
        scenario: None,
        seed: None,
        seeds: to - from,
        seconds: Seconds(began.elapsed()),
        shrunk_steps: None,
        failure: None,
    };
    if let Some((index, offset, by)) = found {
        let stage = &stages[index];
        let prepared = stage.prepare(info)?;
        let invariant = by.first().map_or("", String::as_str);
        let seed = from + offset;
        let command = command(&stage.scenario, &stage.system, seed);
        let failure = Failure::of(&stage.scenario, &prepared, seed, invariant, command)?;
        let failure = shrink(&failure, workers)?.failure;
        verdict.shrunk_steps = Some(failure.size().steps);
        verdict.failure = Some(failure);
        verdict.seed = Some(seed.to_string());
        verdict.scenario = Some(stage.scenario.label());
        verdict.seeds = offset + 1;
        verdict.by = by;
    }
    Ok(verdict)
}

/// The invariants that one seed violates because of the mutant, in the order of time; `None`
/// without any.
fn try_one(stage: &Stage, prepared: &Prepared, from: u64, offset: u64) -> Option<Vec<String>> {
    if stage.scenario.file.chaos.is_none() && offset >= SEEDS_OF_STORIES {
        return None;
    }
    let ended = run_seed(prepared, from + offset).end.ok()?;
    let mut found = ended.violation.clone();
    found.retain(|breach| !ended.is_exempt(breach.invariant));
    let may_violate = &prepared.expectation.expected().may_violate;
    found.retain(|breach| !may_violate.iter().any(|name| name == breach.invariant));
    if found.is_empty() {
        return None;
    }
    let correct = prepare(&stage.scenario, &stage.system, None).ok()?;
    let usual = run_seed(&correct, from + offset).end.ok()?.violation;
    // Only the scenario of an expected finding expects a violation, and it needs no mutant.
    found.retain(|breach| {
        correct.expectation.violates().iter().any(|name| name == breach.invariant)
            || usual.iter().all(|other| other.invariant != breach.invariant)
    });
    found.sort_by_key(|breach| breach.at);
    (!found.is_empty()).then(|| found.iter().map(|breach| breach.invariant.to_owned()).collect())
}

impl Stage {
    fn prepare(&self, info: &MutantInfo) -> Result<Prepared, Problem> {
        prepare(&self.scenario, &self.system, Some(info.mutant.0))
    }
}
