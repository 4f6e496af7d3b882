//! The outages of a finished run, and its periods with two leaders.

use std::ops::Range;

use super::events::Trace;
use super::outcome::Outcome;
use crate::protocol::node::{EpilogueNotes, History, Outage, Turmoil};
use crate::time::{Duration, Instant};

/// The stall of a trace that no run has recorded.
const STALL: Duration = Duration::millis(100);

impl Outcome {
    /// Returns the [outages](crate::History::outages) of the clients. The trace of the run has the
    /// latency that counts as a stall, and the shards of the keys, whatever was recorded.
    pub fn outages(&self, trace: &Trace, refusals: &[&str]) -> Vec<Outage> {
        let end = Instant::ZERO + self.simulated;
        match &trace.run {
            Some(run) => self.history_of(trace).outages_of_run(end.max(run.until), refusals, run),
            None => self.history.outages(end, STALL, refusals),
        }
    }

    /// Returns the operations that the trace shows. If it covers an epilogue, those are more than
    /// the history of the outcome has.
    pub fn history_of<'a>(&'a self, trace: &'a Trace) -> &'a History {
        trace.epilogue().and_then(|notes| notes.history.as_ref()).unwrap_or(&self.history)
    }

    /// Returns the length of the longest of the [`outages`](Self::outages).
    pub fn longest_outage(&self, trace: &Trace, refusals: &[&str]) -> Duration {
        self.outages(trace, refusals).iter().map(Outage::length).max().unwrap_or_default()
    }
}

impl Trace {
    /// Returns how hard the faults were, whatever was recorded.
    pub fn turmoil(&self) -> Turmoil {
        self.run.as_ref().map(|notes| notes.turmoil).unwrap_or_default()
    }

    /// Returns what happened in the epilogue, if the run had one.
    pub fn epilogue(&self) -> Option<&EpilogueNotes> {
        self.run.as_ref()?.epilogue.as_ref()
    }

    /// Returns the periods that [`Measurements::two_leaders`](crate::Measurements::two_leaders)
    /// adds up; `None` for a trace that no run has recorded.
    pub fn two_leaders(&self) -> Option<&[Range<Instant>]> {
        Some(&self.run.as_ref()?.two_leaders)
    }
}
