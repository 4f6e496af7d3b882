//! The shape of a scenario file.

mod bounds;
mod chaos;
mod chart;
mod concrete;
mod formats;
mod scenario;
mod schema;
mod step;
mod topology;
mod translations;
mod upgrade;
mod values;

pub(crate) use bounds::{
    DURATION_MAX, EVENTS_MAX, FAULTS_MAX, NODES_MAX, OPERATIONS_MAX, REPEATS_MAX, ROOMS_MAX,
    STEPS_MAX, SYSTEMS_MAX, VARIANTS_MAX,
};
pub(crate) use chaos::{ChaosFile, KnobsFile, SpanFile};
pub(crate) use chart::{ChartFile, Plot, Take};
pub(crate) use concrete::step_of_fault;
pub(crate) use formats::{
    FAILURE_FORMAT, FORMAT, check_newer_failure, is_failure, is_failure_file,
};
pub(crate) use scenario::{
    ExpectFile, FIELDS, NodeListFile, OperationAtFile, ScenarioFile, SystemFile, VariantFile,
    WorkloadFile,
};
pub(crate) use step::{
    ActionFile, ChooseFile, RECOVERY_ACTIONS, ReleaseFile, RepeatFile, StepFile, WhenFile,
};
pub(crate) use topology::{RoomLinkFile, TopologyFile};
pub use translations::Lang;
pub(crate) use translations::table;
pub(crate) use upgrade::{check_format, outdated, upgrade};
pub(crate) use values::Holds;

/// The protocol whose servers are external programs.
pub(crate) const EXTERNAL: &str = "external";
