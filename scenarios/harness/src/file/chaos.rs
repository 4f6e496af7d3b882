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
    /// The earliest time of the first fault.
    pub from: Duration,
    /// The time at which the faults end and the nodes of `core` recover.
    pub until: Duration,
    /// The kinds of faults. Each seed uses a random subset of them, with at least one.
    #[serde(default = "usual")]
    #[schemars(schema_with = "super::schema::chaos_kinds")]
    pub kinds: Vec<String>,
    /// The interval between the starts of two faults.
    pub(crate) every: SpanFile,
    /// The duration of each fault.
    pub(crate) lasts: SpanFile,
    /// The largest number of nodes that are down at the same time.
    #[serde(default = "one")]
    pub(crate) down_max: u16,
    /// Options for single kinds of faults, by the name of the kind.
    #[serde(default)]
    pub(crate) tune: BTreeMap<String, KnobsFile>,
    /// The nodes that recover at the end; all if absent.
    #[serde(default)]
    pub(crate) core: Option<Selectors>,
    /// The time after `until` within which liveness properties must hold. If absent, they are not
    /// checked.
    #[serde(default)]
    pub(crate) within: Option<Duration>,
}

/// The options of one kind.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct KnobsFile {
    /// The duration of a fault of this kind. Default: `lasts` of `chaos`.
    #[serde(default)]
    pub(crate) lasts: Option<SpanFile>,
    /// The share of messages that are affected, for kinds with a rate. Default: 1% to 30%.
    #[serde(default)]
    pub(crate) rate: Option<RatesFile>,
    /// The largest number of nodes with this fault at the same time. Default: 1; for crashes
    /// `down_max`.
    #[serde(default)]
    pub(crate) at_once: Option<u16>,
}

/// A range of rates, both ends included.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RatesFile {
    /// The lowest rate.
    pub(crate) min: PerMillion,
    /// The highest rate.
    pub(crate) max: PerMillion,
}

/// A range of durations, both ends included.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SpanFile {
    /// The shortest duration.
    pub(crate) min: Duration,
    /// The longest duration.
    pub(crate) max: Duration,
}

const fn one() -> u16 {
    1
}

fn usual() -> Vec<String> {
    ChaosKind::USUAL.map(|kind| kind.name().to_owned()).to_vec()
}
