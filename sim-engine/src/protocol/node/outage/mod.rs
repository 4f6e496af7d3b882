//! Outages: the periods in which a client is not served. Runs, sweeps and comparisons all measure
//! them here; `docs/reference/outages.md` has the definition.

mod attempt;
mod series;
#[cfg(test)]
mod tests;

pub(crate) use attempt::CLIENT_CRASHED;

use std::collections::BTreeMap;
use std::ops::Range;

use super::history::History;
use super::operation::Key;
use super::run_notes::RunNotes;
use crate::id::NodeId;
use crate::time::{Duration, Instant};
use attempt::Attempt;

/// The shard of each key, as far as the protocol tells it.
pub(crate) type Shards = BTreeMap<Key, usize>;

/// A period in which the operations of a client fail, have no result, or stall: all of them, its
/// writes, or those on some keys.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Outage {
    /// The client.
    pub client: NodeId,
    /// From the first operation that was not served.
    pub time: Range<Instant>,
    /// The error with which it began; `None` for a missing or a late reply.
    pub error: Option<&'static str>,
    /// Whether served operations have ended it.
    pub has_ended: bool,
}

impl Outage {
    /// Returns its length.
    pub fn length(&self) -> Duration {
        self.time.end.since(self.time.start)
    }
}

impl History {
    /// Returns the outages of a run that ended at `end`, by client and then by time. Those of one
    /// client do not overlap. A history has no shards, so a small one can show several outages;
    /// [`Outcome::outages`](crate::Outcome::outages) knows those of its run.
    ///
    /// An operation that takes as long as `stall` is an outage, even if it succeeds. A failure with
    /// one of the `refusals` of the protocol is a regular reply: a comparison has failed, or a lock
    /// is taken. If there are none, only operations without a condition count as failures.
    pub fn outages(&self, end: Instant, stall: Duration, refusals: &[&str]) -> Vec<Outage> {
        self.outages_of_run(end, refusals, &RunNotes { stall, ..RunNotes::default() })
    }

    /// Returns the shards of the keys of all operations.
    pub(crate) fn shards(&self, shard_of: &dyn Fn(Key) -> Option<usize>) -> Shards {
        let keys = self.operations.iter().flat_map(|record| attempt::keys(&record.operation));
        let mut shards = Shards::new();
        shards.extend(keys.flatten().filter_map(|key| Some((key, shard_of(key)?))));
        shards
    }

    /// Like [`outages`](Self::outages), with the shards and the changes of the run.
    pub(crate) fn outages_of_run(
        &self,
        end: Instant,
        refusals: &[&str],
        run: &RunNotes,
    ) -> Vec<Outage> {
        let mut outages = Vec::new();
        let mut clients: Vec<Vec<Attempt<'_>>> = Vec::new();
        for record in &self.operations {
            let index = record.client.index();
            if clients.len() <= index {
                clients.resize_with(index + 1, Vec::new);
            }
            let attempts = &mut clients[index];
            attempts.extend(Attempt::of(record, end, run.stall, refusals));
            // The time that the client itself is down does not count.
            if let Some(crash) = attempt::crash_of_client(record) {
                series::find(attempts, crash, run, &mut outages);
                attempts.clear();
            }
        }
        for attempts in &clients {
            series::find(attempts, end, run, &mut outages);
        }
        merged(outages)
    }
}

/// Sorts outages, and joins those of one client that overlap.
fn merged(mut outages: Vec<Outage>) -> Vec<Outage> {
    outages.sort_by_key(|outage| (outage.client, outage.time.start));
    outages.dedup_by(|next, last| {
        let overlaps = next.time.start < last.time.end || next.time.start == last.time.start;
        if next.client != last.client || !overlaps {
            return false;
        }
        if next.time.end > last.time.end {
            last.time.end = next.time.end;
            last.has_ended = next.has_ended;
        } else if next.time.end == last.time.end {
            last.has_ended &= next.has_ended;
        }
        true
    });
    outages
}
