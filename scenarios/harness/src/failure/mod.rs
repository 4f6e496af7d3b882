//! Failure files: a run that violates an invariant, in a form that stays reproducible when the code
//! changes. Only delays are drawn from the seed; all else is listed step by step.

mod fewer_nodes;
mod mutants;
mod pinned;
mod regression;
mod settings;
mod shrink;
mod simplify;
mod why;
mod without_chance;

pub use mutants::{Stage, Verdict, hunt, stages};
pub use regression::{failure_files, in_file, replay};
pub use shrink::{Small, shrink, shrink_until};
pub use why::curve;
pub use without_chance::concrete;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sim_engine::{Recording, ViolationRecord};

use crate::check::{Scenario, read};
use crate::document::{Document, Problem, compact};
use crate::file::{FAILURE_FORMAT, check_newer_failure};
use crate::file::{in_current_format, is_failure};
use crate::run::{Prepared, Registry, prepare, run};
use pinned::pinned;

/// A run that violates an invariant.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Failure {
    pub(crate) format: String,
    /// The scenario in which it was found, with its variant.
    pub scenario: String,
    pub system: String,
    /// The seed, as a string because JavaScript would lose digits.
    pub seed: String,
    pub invariant: String,
    /// The time and the message of the violation, for readers.
    pub at: String,
    pub why: String,
    /// The command that repeats the original run.
    pub command: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shrunk: Option<Shrunk>,
    /// The scenario to run.
    pub run: Value,
    #[serde(skip)]
    registry: Registry,
}

/// The size of a failure before and after it was minimized.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Shrunk {
    pub before: Size,
    pub after: Size,
}

/// The size of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Size {
    pub steps: usize,
    pub operations: usize,
    pub nodes: usize,
}

/// A failure that is ready to run.
#[derive(Debug)]
pub struct Ready {
    pub prepared: Prepared,
    pub seed: u64,
}

impl Failure {
    /// The run of `seed`, which violates `invariant`.
    pub fn of(
        scenario: &Scenario,
        prepared: &Prepared,
        seed: u64,
        invariant: &str,
        command: String,
    ) -> Result<Self, Problem> {
        let run = concrete(scenario, prepared, seed)?;
        let failure = Self {
            format: FAILURE_FORMAT.to_owned(),
            scenario: prepared.scenario.clone(),
            system: prepared.system.clone(),
            seed: seed.to_string(),
            invariant: invariant.to_owned(),
            at: String::new(),
            why: String::new(),
            command,
            shrunk: None,
            run,
            registry: scenario.registry.clone(),
        };
        let violation = failure.find_violation()?;
        if violation.is_none() && prepared.is_external() {
            let why = "the violation did not recur in a second run of the program".to_owned();
            return Ok(Self { why, ..failure });
        }
        let violation = violation
            .ok_or_else(|| Problem::new(format!("seed {seed} does not violate `{invariant}`")))?;
        Ok(failure.pinned()?.unwrap_or_else(|| failure.seen(&violation)))
    }

    /// The failure without selectors and conditions, if it still violates the invariant. It may
    /// not: steps with a time are executed before all other events of that time.
    fn pinned(&self) -> Result<Option<Self>, Problem> {
        let Ready { prepared, seed } = self.ready()?;
        let trace = run(&prepared, seed, Recording::Everything).trace;
        let pinned = Self { run: pinned(&self.run, &trace), ..self.clone() };
        Ok(pinned.find_violation()?.map(|violation| pinned.seen(&violation)))
    }

    /// The failure with the time and the message of its violation.
    pub(crate) fn seen(self, violation: &ViolationRecord) -> Self {
        Self { at: violation.at.to_string(), why: violation.why.clone(), ..self }
    }

    /// Loads a failure file.
    pub fn load(registry: &Registry, path: &str) -> Result<Self, Problem> {
        Self::parse(registry, path, &read(path)?)
    }

    /// Parses a failure.
    pub fn parse(registry: &Registry, origin: &str, text: &str) -> Result<Self, Problem> {
        let problem =
            |what: String| Problem { origin: Some(origin.to_owned()), ..Problem::new(what) };
        let mut value: Value =
            serde_json::from_str(text).map_err(|error| problem(format!("not JSON: {error}")))?;
        if !is_failure(&value) {
            let hint =
                format!("`sweep` and `shrink` write failure files of format `{FAILURE_FORMAT}`");
            return Err(problem("this is not a failure file".to_owned()).hint(hint));
        }
        check_newer_failure(origin, &value)?;
        if value["format"] != FAILURE_FORMAT {
            value = in_current_format(Document::parse(origin, text)?)?.value;
        }
        let failure = serde_json::from_value(value).map_err(|error| problem(error.to_string()))?;
        Ok(Self { registry: registry.clone(), ..failure })
    }

    /// Its text.
    pub fn text(&self) -> String {
        compact(&json!(self))
    }

    /// The default name of its file, without an extension.
    pub fn name(&self) -> String {
        format!("{}-{}-{}-{}", self.scenario, self.system, self.seed, self.invariant)
    }

    /// The scenario to run.
    pub fn scenario(&self) -> Result<Scenario, Problem> {
        self.registry.parse("the failure file, in `run`", &compact(&self.run))
    }

    /// Types and checks the run.
    pub fn ready(&self) -> Result<Ready, Problem> {
        let seed = self.seed.parse();
        let seed = seed.map_err(|_| Problem::new(format!("invalid seed `{}`", self.seed)))?;
        let prepared = prepare(&self.scenario()?, &self.system, None)?;
        let names = prepared.invariants.iter().map(|info| info.name);
        if !names.clone().any(|name| name == self.invariant) {
            let what = format!("`{}` has no invariant `{}`", prepared.protocol, self.invariant);
            return Err(Problem::new(what).hint(crate::document::suggest(&self.invariant, names)));
        }
        Ok(Ready { prepared, seed })
    }

    /// The violation, if the run still has it.
    pub fn find_violation(&self) -> Result<Option<ViolationRecord>, Problem> {
        Ok(self.ready()?.find_violation(&self.invariant))
    }

    /// The same run without the mutant; `None` if it has none.
    fn without_mutant(&self) -> Option<Self> {
        let mut correct = self.clone();
        correct.run.pointer_mut("/systems/0")?.as_object_mut()?.remove("mutant")?;
        Some(correct)
    }

    /// The settings that its run states, as for `--set`.
    pub fn settings(&self) -> Vec<String> {
        settings::in_words(&self.run)
    }

    /// The size of its run.
    pub fn size(&self) -> Size {
        let length = |field: &str| self.run[field].as_array().map_or(0, Vec::len);
        Size { steps: length("steps"), operations: length("operations"), nodes: length("nodes") }
    }
}

impl Ready {
    /// Returns true if the settings allow a violation of `invariant`.
    fn is_exempt(&self, invariant: &str) -> bool {
        self.prepared.exemptions.iter().any(|exempt| exempt.invariant == invariant)
    }

    /// The violation of `invariant`, if there is one.
    pub(crate) fn find_violation(&self, invariant: &str) -> Option<ViolationRecord> {
        let outcome = run(&self.prepared, self.seed, Recording::Nothing).outcome;
        outcome.invariants.into_iter().find(|result| result.name == invariant)?.violation
    }
}
