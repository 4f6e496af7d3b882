//! The limits of a scenario, checked before it runs.

use sim_engine::Duration;

/// The longest run, and the longest duration in it.
pub(crate) const DURATION_MAX: Duration = Duration::secs(24 * 60 * 60);
/// The largest number of events.
pub(crate) const EVENTS_MAX: u64 = 1_000_000_000;
/// The largest number of systems.
pub(crate) const SYSTEMS_MAX: usize = 100;
/// The largest number of nodes, clients included.
pub(crate) const NODES_MAX: usize = 4_000;
/// The largest number of rooms.
pub(crate) const ROOMS_MAX: usize = 64;
/// The largest number of operations, listed and drawn ones together.
pub(crate) const OPERATIONS_MAX: u64 = 1_000_000;
/// The largest number of random faults.
pub(crate) const FAULTS_MAX: u64 = 100_000;
/// The largest number of steps.
pub(crate) const STEPS_MAX: usize = 10_000;
/// The largest number of executions of one step.
pub(crate) const REPEATS_MAX: u32 = 1_000_000;
/// The largest number of variants.
pub(crate) const VARIANTS_MAX: usize = 1_000;
