//! The options of a run that most callers leave alone.

use std::ops::Range;
use std::sync::Arc;

use crate::protocol::Limit;
use crate::protocol::node::{Epilogue, Interception};
use crate::time::Instant;

/// The options of a run.
#[derive(Clone, Debug, Default)]
pub struct RunOptions {
    /// Whether a proxy acknowledges segments, so that a cut of one direction spares the other.
    pub is_proxied: bool,

    /// [`Protocol::RELY_ON_DISKS`](crate::Protocol::RELY_ON_DISKS).
    pub rely_on_disks: &'static [&'static str],
    /// [`Protocol::AUXILIARY_ROLES`](crate::Protocol::AUXILIARY_ROLES).
    pub auxiliary_roles: &'static [&'static str],
    /// [`Protocol::limits`](crate::Protocol::limits).
    pub limits: Arc<[Limit]>,

    /// The check of the liveness properties that follows the end of the run.
    pub epilogue: Option<Epilogue>,

    /// The faults at exact inputs, in addition to those of the steps.
    pub interceptions: Vec<Interception>,
    /// Whether the run lists the occasions that follow these faults.
    pub is_watched: bool,

    /// If present, a recording of everything has only an outline after its first events, except in
    /// these periods, which are in order.
    pub detailed: Option<Vec<Range<Instant>>>,
    /// Whether invariants also get the steps that they do not declare. Tests compare the results.
    pub checks_every_step: bool,
    /// Returns the place and the text of the latest panic. With it, a panic in the step of a node
    /// is a violation.
    pub panic_message: Option<fn() -> String>,
}
