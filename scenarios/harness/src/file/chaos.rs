//! The random faults of a scenario file.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::faults::Selectors;
use sim_engine::{ChaosKind, Duration, PerMillion};

/// Random faults, drawn from the seed.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ChaosFile {
    pub from: Duration,
    pub until: Duration,
    /// The kinds that every protocol tolerates if absent.
    #[serde(default = "usual")]
    #[schemars(schema_with = "super::schema::chaos_kinds")]
    pub kinds: Vec<String>,
    pub(crate) every: SpanFile,
    pub(crate) lasts: SpanFile,
    #[serde(default = "one")]
    pub(crate) down_max: u16,
    /// Options of single kinds.
    #[serde(default)]
    pub(crate) tune: BTreeMap<String, KnobsFile>,
    /// The nodes that recover at the end; all if absent.
    #[serde(default)]
    pub(crate) core: Option<Selectors>,
    /// The time after the end within which liveness properties must hold.
    #[serde(default)]
    pub(crate) within: Option<Duration>,
}

/// The options of one kind.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct KnobsFile {
    #[serde(default)]
    pub(crate) lasts: Option<SpanFile>,
    #[serde(default)]
    pub(crate) rate: Option<RatesFile>,
    /// The largest number of nodes affected at once.
    #[serde(default)]
    pub(crate) at_once: Option<u16>,
}

/// A range of rates, both ends included.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RatesFile {
    pub(crate) min: PerMillion,
    pub(crate) max: PerMillion,
}

/// A range of durations, both ends included.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SpanFile {
    pub(crate) min: Duration,
    pub(crate) max: Duration,
}

const fn one() -> u16 {
    1
}

fn usual() -> Vec<String> {
    ChaosKind::USUAL.map(|kind| kind.name().to_owned()).to_vec()
}
