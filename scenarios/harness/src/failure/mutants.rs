//! Runs each mutant in the scenarios of its protocol until an invariant is violated.

use std::collections::BTreeSet;

use reports::sweep::Seconds;
use serde::Serialize;
use sim_engine::{Mutant, MutantClass, MutantInfo};

use super::Failure;
use super::shrink::shrink;
use crate::check::Scenario;
use crate::document::Problem;
use crate::run::{Entry, Prepared, prepare};
use crate::sweep::{Clock, Workers, guarded, run_seed};

/// The number of seeds for scenarios without random faults: nearly all of their runs are alike.
const SEEDS_OF_STORIES: u64 = 4;

/// The result of one mutant.
#[derive(Clone, Debug, Serialize)]
pub struct MutantResult {
    pub protocol: &'static str,
    pub name: &'static str,
    pub class: &'static str,
    pub about: &'static str,
    /// The reason why an equivalent mutant violates no invariant.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<&'static str>,
    pub caught: bool,
    /// The violated invariants, of those that the mutant declares.
    pub by: Vec<String>,
    /// The invariants that it violates without declaring them, if it was not caught.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub undeclared: Vec<String>,
    pub scenario: Option<String>,
    /// The seed of the violation, as a string because JavaScript would lose digits.
    pub seed: Option<String>,
    /// The number of seeds up to the violation; all seeds if there was none.
    pub seeds: u64,
    pub seconds: Seconds,
    pub(crate) shrunk_steps: Option<usize>,
    /// The minimized run.
    #[serde(skip)]
    pub failure: Option<Failure>,
    /// Why a caught mutant has no minimized run.
    #[serde(skip)]
    pub problem: Option<Problem>,
}

impl MutantResult {
    /// True if the result is that of its class.
    pub fn is_right(&self) -> bool {
        let is_equivalent = self.reason.is_some();
        self.caught != is_equivalent
    }
}

/// A scenario on one of its systems.
#[derive(Clone, Debug)]
pub struct Stage {
    scenario: Scenario,
    system: String,
    /// The mutant that the scenario runs.
    mutant: Option<Mutant>,
    /// The violations that it expects.
    violates: Vec<String>,
}

/// The invariants that one seed violates because of a mutant, in the order of time.
#[derive(Debug, Default)]
struct Violations {
    declared: Vec<String>,
    undeclared: Vec<String>,
}

/// The name of the class of a mutant.
pub(crate) const fn class(info: &MutantInfo) -> &'static str {
    match info.class {
        MutantClass::Bug => "bug",
        MutantClass::Equivalent(_) => "equivalent",
        MutantClass::ExpectedFinding => "expected-finding",
    }
}

/// The scenarios and variants that run a protocol.
pub fn stages(entry: &Entry, scenarios: &[Scenario]) -> Result<Vec<Stage>, Problem> {
    let mut stages = Vec::new();
    for base in scenarios {
        stages.extend(Stage::of(entry, &base.clone().with_variants()?)?);
    }
    Ok(stages)
}

/// The stages of one mutant: the clean ones. An expected finding may change no code, so scenarios
/// that expect its violation come first: those that run it, or else all.
fn stages_of<'s>(info: &MutantInfo, stages: &'s [Stage]) -> Vec<&'s Stage> {
    let mut showing: Vec<&Stage> = stages.iter().filter(|stage| stage.shows(info)).collect();
    if showing.iter().any(|stage| stage.mutant.is_some()) {
        showing.retain(|stage| stage.mutant.is_some());
    }
    showing.into_iter().chain(stages.iter().filter(|stage| stage.is_clean())).collect()
}

/// Runs one mutant on its stages, seed by seed, until it violates an invariant that it declares.
/// `command` returns the command that repeats a seed of a scenario and system.
pub fn hunt(
    protocol: &'static str,
    info: &MutantInfo,
    stages: &[Stage],
    (from, to): (u64, u64),
    workers: &Workers,
    command: &dyn Fn(&Scenario, &str, u64) -> String,
) -> Result<MutantResult, Problem> {
    catch(protocol, info, stages, (from, to), workers, Some(command))
}

/// Returns the command that repeats a seed of a scenario and system.
pub type Repeat<'c> = &'c dyn Fn(&Scenario, &str, u64) -> String;

/// Like [`hunt`]. Without a `command` there is no minimized run, which takes most of the time.
pub fn catch(
    protocol: &'static str,
    info: &MutantInfo,
    stages: &[Stage],
    (from, to): (u64, u64),
    workers: &Workers,
    command: Option<Repeat<'_>>,
) -> Result<MutantResult, Problem> {
    let began = Clock::now();
    let stages = stages_of(info, stages);
    let n = u64::try_from(stages.len()).unwrap_or(u64::MAX);
    let ready = || stages.iter().map(|s| s.prepare(info)).collect::<Result<Vec<_>, _>>();
    let done =
        workers.each(0..(to - from).saturating_mul(n), None, &ready, &|prepared, number| {
            let index = usize::try_from(number % n).unwrap_or(0);
            let offset = number / n;
            let stage = stages[index];
            let is_due = stage.scenario.file.chaos.is_some() || offset < SEEDS_OF_STORIES;
            let found = is_due.then(|| try_one(stage, info, &prepared[index], from + offset));
            let found = found.flatten();
            let is_caught = found.as_ref().is_some_and(|found| !found.declared.is_empty());
            (found.map(|found| (stage, offset, found)), is_caught)
        })?;
    let mut found: Vec<_> = done.results.into_iter().flatten().collect();
    let catch = found.pop_if(|(.., last)| !last.declared.is_empty());
    let reason = match info.class {
        MutantClass::Equivalent(reason) => Some(reason),
        MutantClass::Bug | MutantClass::ExpectedFinding => None,
    };
    let mut verdict = MutantResult {
        protocol,
        name: info.mutant.0,
        class: class(info),
        about: info.about,
        reason,
        caught: catch.is_some(),
        by: Vec::new(),
        undeclared: Vec::new(),
        scenario: None,
        seed: None,
        seeds: to - from,
        seconds: Seconds(began.elapsed()),
        shrunk_steps: None,
        failure: None,
        problem: None,
    };
    let Some((stage, offset, Violations { declared, .. })) = catch else {
        let names: BTreeSet<_> = found.into_iter().flat_map(|(.., one)| one.undeclared).collect();
        return Ok(MutantResult { undeclared: names.into_iter().collect(), ..verdict });
    };
    let seed = from + offset;
    if let Some(command) = command {
        let command = command(&stage.scenario, &stage.system, seed);
        let minimized = guarded(|| {
            let prepared = stage.prepare(info)?;
            let failure = Failure::of(&stage.scenario, &prepared, seed, &declared[0], command)?;
            Ok(shrink(&failure, workers)?.failure)
        });
        verdict.problem = minimized.as_ref().err().cloned();
        verdict.failure = minimized.ok();
    }
    verdict.shrunk_steps = verdict.failure.as_ref().map(|failure| failure.size().steps);
    verdict.seed = Some(seed.to_string());
    verdict.scenario = Some(stage.scenario.label());
    verdict.seeds = offset + 1;
    verdict.by = declared;
    Ok(verdict)
}

/// What one seed violates because of the mutant; `None` if nothing.
fn try_one(stage: &Stage, info: &MutantInfo, prepared: &Prepared, seed: u64) -> Option<Violations> {
    let ended = run_seed(prepared, seed).end.ok()?;
    let is_shown = |name: &str| stage.violates.iter().any(|expected| expected == name);
    let mut found = ended.violation.clone();
    found.retain(|breach| is_shown(breach.invariant) || !ended.is_exempt(breach.invariant));
    let may_violate = &prepared.expectation.expected().may_violate;
    found.retain(|breach| !may_violate.iter().any(|name| name == breach.invariant));
    if found.is_empty() {
        return None;
    }
    let correct = prepare(&stage.scenario, &stage.system, None).ok()?;
    let usual = run_seed(&correct, seed).end.ok()?.violation;
    found.retain(|breach| {
        is_shown(breach.invariant) || usual.iter().all(|other| other.invariant != breach.invariant)
    });
    found.sort_by_key(|breach| breach.at);
    // An equivalent mutant declares nothing, and any violation refutes it.
    let is_equivalent = matches!(info.class, MutantClass::Equivalent(_));
    let names = found.iter().map(|breach| breach.invariant.to_owned());
    let (declared, undeclared) =
        names.partition(|name| is_equivalent || info.violates.contains(&name.as_str()));
    Some(Violations { declared, undeclared })
}

impl Stage {
    /// Those of these scenarios that run a protocol, without their variants.
    pub fn of(entry: &Entry, scenarios: &[Scenario]) -> Result<Vec<Self>, Problem> {
        let mut stages = Vec::new();
        for scenario in scenarios.iter().filter(|scenario| !scenario.is_slow()) {
            for system in scenario.systems() {
                let prepared = prepare(scenario, system, None)?;
                if prepared.protocol == entry.name {
                    stages.push(Self {
                        scenario: scenario.clone(),
                        system: system.to_owned(),
                        mutant: prepared.mutant,
                        violates: prepared.expectation.violates().to_vec(),
                    });
                }
            }
        }
        Ok(stages)
    }

    /// True if it is this system of the scenario with this name and variant.
    pub fn is_called(&self, scenario: &str, system: &str) -> bool {
        self.system == system && self.scenario.label() == scenario
    }

    /// True if it has no mutant and expects no violation.
    pub fn is_clean(&self) -> bool {
        self.mutant.is_none() && self.violates.is_empty()
    }

    /// True if it expects the violation of an expected finding.
    fn shows(&self, info: &MutantInfo) -> bool {
        info.class == MutantClass::ExpectedFinding
            && self.mutant.is_none_or(|mutant| mutant == info.mutant)
            && self.violates.iter().any(|name| info.violates.contains(&name.as_str()))
    }

    fn prepare(&self, info: &MutantInfo) -> Result<Prepared, Problem> {
        prepare(&self.scenario, &self.system, Some(info.mutant.0))
    }
}
