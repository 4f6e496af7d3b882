//! The epilogue of a run: what a caller asks for, and what the engine reports about it.

use std::ops::Range;

use super::history::{History, PlannedOperation};
use crate::time::{Duration, Instant};

/// A recovery that follows the end of a run and ends all faults except the loss of servers.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Epilogue {
    /// The time until the first check. Like any recovery, the epilogue can then double.
    pub length: Duration,
    /// The names of the liveness properties. No other invariant is checked in the epilogue.
    pub properties: Vec<&'static str>,
    /// What the clients do, with times from the start of the epilogue. Writes get new values.
    pub operations: Vec<PlannedOperation>,
    /// Whether the trace and the whole outcome cover the epilogue, so that it can be drawn.
    pub is_recorded: bool,
}

impl Epilogue {
    /// Creates an epilogue that is not recorded, and in which the clients are idle.
    pub const fn new(length: Duration, properties: Vec<&'static str>) -> Self {
        Self { length, properties, operations: Vec::new(), is_recorded: false }
    }
}

/// What happened in the epilogue of a run.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct EpilogueNotes {
    /// The time that it covered.
    pub period: Range<Instant>,
    /// The number of events of the whole run, including those of the epilogue.
    pub events: u64,
    /// The operations of the whole run. Only a trace that covers the epilogue has them.
    pub history: Option<History>,
}
