//! What a trace knows of its run besides the events.

use std::ops::Range;
use std::sync::Arc;

use super::epilogue::EpilogueNotes;
use super::internals::Internals;
use super::outage::Shards;
use crate::time::{Duration, Instant};

/// What the outline of a long run lacks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Omitted {
    /// The periods without messages, timers, writes and snapshots, in order.
    pub(crate) periods: Vec<Range<Instant>>,
    /// The names of the facts that were too frequent in them.
    pub(crate) facts: Vec<&'static str>,
}

/// What measurements need to know of a run, whatever events were recorded.
#[derive(Clone, Debug, Default)]
pub(crate) struct RunNotes {
    /// The latency from which on an operation is an outage.
    pub(crate) stall: Duration,
    /// The shards of the keys in the history.
    pub(crate) shards: Shards,
    /// The times at which an outage can have begun or ended, in order: a fault did, or a node
    /// started, began to lead or got a command.
    pub(crate) changes: Vec<Instant>,
    /// The end of the measurements: after a run has gone quiet, its states last for its duration.
    pub(crate) until: Instant,
    /// The periods with two leaders.
    pub(crate) two_leaders: Vec<Range<Instant>>,
    pub(crate) turmoil: Turmoil,
    pub(crate) epilogue: Option<EpilogueNotes>,
    pub(crate) omitted: Omitted,
    /// Empty unless everything was recorded.
    pub(crate) internals: Arc<Internals>,
}

/// How hard the faults of a run were.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Turmoil {
    /// The faults with a duration.
    pub faults: u64,
    /// Those that began during another one.
    pub overlaps: u64,
    /// How often a running node became a leader after the first of them. `None` without leaders.
    pub new_leaders: Option<u64>,
}
