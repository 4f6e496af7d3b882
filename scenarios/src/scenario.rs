//! The harness with the registry of this program filled in: a scenario is loaded by its name alone.

use std::collections::BTreeMap;

use partitura::{Prepared, Problem};
use serde_json::Value;
use serde_json::json;

use crate::registry::shipped;

/// A [`partitura::Scenario`] whose names refer to the protocols and the catalog of this program.
#[derive(Clone, Debug)]
pub struct Scenario(partitura::Scenario);

impl Scenario {
    /// Loads `NAME`, `NAME@VARIANT`, or a file.
    pub fn load(argument: &str) -> Result<Self, Problem> {
        shipped().load(argument).map(Self)
    }

    /// Parses a scenario; errors call it `origin`.
    pub fn parse(origin: &str, text: &str) -> Result<Self, Problem> {
        shipped().parse(origin, text).map(Self)
    }

    /// The scenario with the changes of its variant `name`.
    pub fn at_variant(self, name: &str) -> Result<Self, Problem> {
        self.0.at_variant(name).map(Self)
    }

    /// The scenario, followed by each of its variants unless it is one itself.
    pub fn with_variants(self) -> Result<Vec<Self>, Problem> {
        Ok(self.0.with_variants()?.into_iter().map(Self).collect())
    }

    /// The scenario with changes, each `PATH=VALUE`.
    pub fn with_sets<S: AsRef<str>>(self, sets: &[S]) -> Result<Self, Problem> {
        self.0.with_sets(sets).map(Self)
    }

    /// The name, with the variant if one is set: `split-brain@no-pre-vote`.
    pub fn label(&self) -> String {
        self.0.label()
    }

    /// The argument that loads it: the name or the path, with the variant.
    pub fn argument(&self) -> &str {
        self.0.argument()
    }

    /// The name.
    pub fn name(&self) -> &str {
        self.0.name()
    }

    /// The family: `raft`.
    pub fn family(&self) -> &str {
        self.0.family()
    }

    /// The title.
    pub fn title(&self) -> &str {
        self.0.title()
    }

    /// The lesson, in a sentence or two.
    pub fn lesson(&self) -> &str {
        self.0.lesson()
    }

    /// Returns true if it has the tag `slow`: a run takes seconds.
    pub fn is_slow(&self) -> bool {
        self.0.is_slow()
    }

    /// The names of its systems, in order.
    pub fn systems(&self) -> Vec<&str> {
        self.0.systems()
    }

    /// The names of its variants, in order.
    pub fn variants(&self) -> Vec<&str> {
        self.0.variants()
    }

    /// The default seed.
    pub fn seed(&self) -> u64 {
        self.0.seed()
    }

    /// The text of its file.
    pub fn source(&self) -> &str {
        self.0.source()
    }

    /// The scenario as JSON, with the variant and the changes applied.
    pub fn value(&self) -> &Value {
        self.0.value()
    }
}

impl From<partitura::Scenario> for Scenario {
    fn from(scenario: partitura::Scenario) -> Self {
        Self(scenario)
    }
}

impl std::ops::Deref for Scenario {
    type Target = partitura::Scenario;

    fn deref(&self) -> &partitura::Scenario {
        &self.0
    }
}

/// A scenario with the settings of one seed.
#[derive(Debug)]
pub struct Randomized {
    /// The changed scenario.
    pub scenario: Scenario,
    /// Its system, which may violate what the settings exempt.
    pub prepared: Prepared,
    /// The changed fields with their values.
    pub changes: Vec<(String, Value)>,
}

impl Randomized {
    pub(crate) fn of(drawn: partitura::run::Randomized) -> Self {
        Self {
            scenario: Scenario(drawn.scenario),
            prepared: drawn.prepared,
            changes: drawn.changes,
        }
    }
}

/// Types and checks one system of a scenario. `mutant` replaces that of the file; the expectations
/// stay those of the protocol without a mutant.
pub fn prepare(
    scenario: &Scenario,
    system: &str,
    mutant: Option<&str>,
) -> Result<Prepared, Problem> {
    partitura::prepare(scenario, system, mutant)
}

/// Draws the settings of a seed for one system of a scenario with random faults.
pub fn randomized(
    scenario: &Scenario,
    system: &str,
    mutant: Option<&str>,
    seed: u64,
) -> Result<Randomized, Problem> {
    partitura::run::randomized(scenario, system, mutant, seed).map(Randomized::of)
}

/// The run of `seed` as a scenario of its own, with the same events and the same digest. It expects
/// that all invariants hold.
///
/// ```
/// use scenarios::{Scenario, concrete, prepare, run};
/// use sim_engine::Recording;
/// let scenario = Scenario::load("raft-chaos")?;
/// let random = prepare(&scenario, "raft", None)?;
/// let listed = Scenario::parse("seed 7", &concrete(&scenario, &random, 7)?.to_string())?;
/// let listed = prepare(&listed, "raft", None)?;
/// let digest = |prepared| run(prepared, 7, Recording::Nothing).outcome.digest;
/// assert_eq!(digest(&random), digest(&listed));
/// # Ok::<(), scenarios::Problem>(())
/// ```
pub fn concrete(scenario: &Scenario, system: &Prepared, seed: u64) -> Result<Value, Problem> {
    partitura::failure::concrete(scenario, system, seed)
}

/// The schema of scenario files, as text.
pub fn schema() -> String {
    let text = shipped().schema();
    with_old_names(&text).unwrap_or(text)
}

/// Adds the names that definitions had in earlier releases: other schemas can refer to them.
fn with_old_names(text: &str) -> Option<String> {
    let aliases: BTreeMap<&str, &str> =
        serde_json::from_str(include_str!("../schema-aliases.json")).ok()?;
    let mut schema: schemars::Schema = serde_json::from_str(text).ok()?;
    let defined = schema.get_mut("$defs")?.as_object_mut()?;
    for (old, current) in aliases {
        if defined.contains_key(current) {
            let alias = json!({"$ref": format!("#/$defs/{current}"), "deprecated": true});
            defined.entry(old).or_insert(alias);
        }
    }
    Some(serde_json::to_string_pretty(&schema).ok()? + "\n")
}
