//! The types of a scenario file. Names are checked later, against the protocol.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sim_engine::faults::Selectors;
use sim_engine::{Delay, Duration, Instant, Operation, PerMillion};

use super::bounds::{EVENTS_MAX, NODES_MAX, OPERATIONS_MAX, STEPS_MAX, SYSTEMS_MAX, VARIANTS_MAX};
use super::chaos::ChaosFile;
use super::chart::ChartFile;
use super::expect::ExpectFile;
use super::figure::FigureFile;
use super::schema;
use super::step::StepFile;
use super::topology::TopologyFile;
use super::translations::{Entries, Lang};

/// A scenario file.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "A scenario of Partitura")]
pub struct ScenarioFile {
    /// The schema for editors; ignored here.
    #[serde(rename = "$schema", default)]
    #[schemars(with = "Option<String>")]
    _schema: Option<IgnoredAny>,
    #[schemars(schema_with = "schema::format")]
    pub(crate) format: u64,
    pub name: String,
    pub(crate) family: String,
    pub title: String,
    pub(crate) lesson: String,
    /// Words by which `list` and `test` find it. With `slow`, `test` runs it only
    /// with `--slow`. With `any-size`, its texts are kept if `--set` changes the number of nodes.
    #[serde(default)]
    pub tags: Vec<String>,
    #[schemars(length(min = 1, max = SYSTEMS_MAX))]
    pub systems: Vec<SystemFile>,
    /// The nodes of every system that has none of its own.
    #[serde(default)]
    #[schemars(length(min = 1, max = NODES_MAX))]
    pub(crate) nodes: Vec<NodeListFile>,
    #[serde(default)]
    pub network: NetworkFile,
    #[serde(default)]
    pub(crate) topology: Option<TopologyFile>,
    #[serde(default)]
    pub(crate) disk: DiskFile,
    pub duration: Duration,
    #[serde(default = "million")]
    #[schemars(range(min = 1, max = EVENTS_MAX))]
    pub events_max: u64,
    #[serde(default = "forty_two")]
    pub seed: u64,
    #[serde(default)]
    pub workload: Vec<WorkloadFile>,
    #[serde(default)]
    #[schemars(length(max = OPERATIONS_MAX))]
    pub operations: Vec<OperationAtFile>,
    #[serde(default)]
    pub chaos: Option<ChaosFile>,
    #[serde(default)]
    #[schemars(length(max = STEPS_MAX))]
    pub steps: Vec<StepFile>,
    #[serde(default)]
    pub expect: ExpectFile,
    #[serde(default)]
    pub charts: Vec<ChartFile>,
    #[serde(default)]
    pub(crate) figure: Option<FigureFile>,
    #[serde(default)]
    #[schemars(length(max = VARIANTS_MAX))]
    pub variants: Vec<VariantFile>,
    /// For each language: titles, lessons and captions of this file with their translations.
    #[serde(default)]
    pub translations: BTreeMap<Lang, Entries>,
}

/// The operation of a workload that reads each inserted key once.
pub const READ_BACK: &str = "read-back";

impl ScenarioFile {
    /// The time from which the clients read all keys back.
    pub fn read_back(&self) -> Option<Instant> {
        let loads = self.workload.iter().filter(|load| load.mix.contains_key(READ_BACK));
        loads.map(|load| Instant::ZERO + load.from).min()
    }
}

/// The top-level fields of a file, for hints. A test compares them with [`ScenarioFile`].
pub(crate) const FIELDS: [&str; 23] = [
    "format",
    "name",
    "family",
    "title",
    "lesson",
    "tags",
    "systems",
    "nodes",
    "network",
    "topology",
    "disk",
    "duration",
    "events_max",
    "seed",
    "workload",
    "operations",
    "chaos",
    "steps",
    "expect",
    "charts",
    "figure",
    "variants",
    "translations",
];

const fn million() -> u64 {
    1_000_000
}

const fn forty_two() -> u64 {
    42
}

/// A protocol with a configuration.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SystemFile {
    pub name: String,
    /// The name in a comparison, with details after a colon: `Quorum: N=3, W=2, R=2`.
    #[serde(default)]
    pub title: Option<String>,
    #[schemars(schema_with = "schema::protocol")]
    pub protocol: String,
    #[serde(default = "empty")]
    pub config: Value,
    #[serde(default)]
    pub mutant: Option<String>,
    /// The nodes of this system, in place of the scenario's. Clients, operations and faults refer
    /// to them by name.
    #[serde(default)]
    #[schemars(length(min = 1, max = NODES_MAX))]
    pub nodes: Option<Vec<NodeListFile>>,
    /// The expectation for this system, in place of the scenario's.
    #[serde(default)]
    pub expect: Option<ExpectFile>,
}

fn empty() -> Value {
    Value::Object(serde_json::Map::new())
}

/// One node, or a group of nodes: exactly one of `name`, `names` and `count`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NodeListFile {
    #[serde(default)]
    pub(crate) name: Option<String>,
    #[serde(default)]
    pub(crate) names: Option<Vec<String>>,
    #[serde(default)]
    #[schemars(range(min = 1, max = NODES_MAX))]
    pub(crate) count: Option<u32>,
    #[serde(default)]
    pub(crate) prefix: Option<String>,
    #[schemars(schema_with = "schema::role")]
    pub(crate) role: Value,
    /// The room; without a topology, a name for a group of nodes.
    #[serde(default)]
    pub(crate) place: Option<String>,
    #[serde(default)]
    pub(crate) late: bool,
    #[serde(default)]
    #[schemars(schema_with = "schema::durable")]
    pub(crate) durable: Option<Value>,
}

/// The usual behavior of links. The delay between rooms is that of their link.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NetworkFile {
    #[serde(default = "usual_delay")]
    pub delay: Delay,
    #[serde(default)]
    pub loss: PerMillion,
    #[serde(default)]
    pub duplication: PerMillion,
}

impl Default for NetworkFile {
    fn default() -> Self {
        Self {
            delay: usual_delay(),
            loss: PerMillion::default(),
            duplication: PerMillion::default(),
        }
    }
}

const fn usual_delay() -> Delay {
    Delay::Uniform { min: Duration::millis(1), max: Duration::millis(10) }
}

/// The usual behavior of disks.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct DiskFile {
    pub(crate) sync: Delay,
}

impl Default for DiskFile {
    fn default() -> Self {
        Self { sync: Delay::Fixed(Duration::ZERO) }
    }
}

/// Client operations drawn from the seed.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct WorkloadFile {
    pub clients: Selectors,
    #[serde(default)]
    pub from: Duration,
    /// The end of the run if absent.
    #[serde(default)]
    pub until: Option<Duration>,
    pub every: Delay,
    pub(crate) keys: Vec<sim_engine::Key>,
    /// The weights of operations. `insert` writes a new key that begins with one of `keys`,
    /// `read-latest` reads the last such key of another client, and `read-back` reads each of them
    /// once, which reveals lost writes.
    pub mix: BTreeMap<String, u32>,
}

/// A client operation that starts at a time, or as soon as the client is idle after it.
#[derive(Clone, Debug, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields)]
pub struct OperationAtFile {
    pub at: Duration,
    pub client: String,
    #[serde(with = "super::operation")]
    #[schemars(with = "super::operation::OperationFile")]
    pub operation: Operation,
}

/// The scenario with changes.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VariantFile {
    pub name: String,
    #[serde(default)]
    pub title: Option<String>,
    #[serde(default)]
    pub(crate) lesson: Option<String>,
    #[serde(default)]
    pub(crate) set: BTreeMap<String, Value>,
    #[serde(default)]
    pub mutant: Option<String>,
    #[serde(default)]
    pub expect: Option<ExpectFile>,
}
