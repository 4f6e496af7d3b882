//! The outages of a finished run.

use super::events::Trace;
use super::outcome::Outcome;
use crate::protocol::node::Outage;
use crate::time::{Duration, Instant};

/// The stall of a trace that no run has recorded.
const STALL: Duration = Duration::millis(100);

impl Outcome {
    /// Returns the [outages](crate::History::outages) of the clients. The trace of the run has the
    /// latency that counts as a stall, and the shards of the keys, whatever was recorded.
    pub fn outages(&self, trace: &Trace, refusals: &[&str]) -> Vec<Outage> {
        let stall = trace.node_list.stall.unwrap_or(STALL);
        let end = Instant::ZERO + self.simulated;
        self.history.outages_of_shards(end, stall, refusals, &trace.node_list.shards)
    }

    /// Returns the length of the longest of the [`outages`](Self::outages).
    pub fn longest_outage(&self, trace: &Trace, refusals: &[&str]) -> Duration {
        self.outages(trace, refusals).iter().map(Outage::length).max().unwrap_or_default()
    }
}
