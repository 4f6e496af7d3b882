//! What became of the writes of one client, over time.

use std::collections::BTreeSet;
use std::ops::Range;

use sim_engine::{Duration, Ending, Instant, NodeId, OpId, Operation, OperationRecord, Trace};

use super::{acknowledged, ending, is_write, total};

/// An operation that takes this long is an outage, even if it succeeds.
const STALL: Duration = Duration::millis(100);

/// The writes of one client.
#[derive(Clone, Debug)]
pub struct ClientWrites {
    /// The client.
    pub id: NodeId,
    /// Its name.
    pub name: String,
    /// From its first operation to its last one, without gaps.
    pub periods: Vec<Period>,
}

/// What becomes of writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteState {
    /// They are acknowledged, and not known to be lost.
    Acknowledged,
    /// From an operation that fails or stalls until the next acknowledged write.
    Unavailable,
    /// They are acknowledged, then lost.
    Lost,
}

/// A time with one state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Period {
    /// The state.
    pub state: WriteState,
    /// The time.
    pub time: Range<Instant>,
    /// The number of acknowledged writes.
    pub writes: u64,
    /// The reply that began an outage. A later one may have another cause.
    pub refusal: Option<&'static str>,
}

impl ClientWrites {
    pub(super) fn of(
        id: NodeId,
        trace: &Trace,
        workload: &[OperationRecord],
        lost: Option<&BTreeSet<OpId>>,
    ) -> Self {
        let mut client =
            Self { id, name: trace.node_list.name(id).to_owned(), periods: Vec::new() };
        for record in workload.iter().filter(|it| it.client == id) {
            let end = record.ended.as_ref().map_or(trace.end, |ended| ended.at);
            let is_ok = acknowledged(record).is_some();
            // A failed comparison or lock is a regular reply.
            let refusal = match (record.operation, ending(record)) {
                (Operation::Write { .. }, Some(Ending::Failed(why))) => Some(*why),
                _ => None,
            };
            let is_unknown = matches!(ending(record), Some(Ending::Unknown(_)));
            let mut time = record.invoked_at..end;
            if refusal.is_some() || is_unknown || end - time.start >= STALL {
                client.push(Period { state: WriteState::Unavailable, time, writes: 0, refusal });
                time = end..end;
            }
            if is_ok && is_write(record) {
                let is_lost = lost.is_some_and(|lost| lost.contains(&record.op));
                let state = if is_lost { WriteState::Lost } else { WriteState::Acknowledged };
                client.push(Period { state, time, writes: 1, refusal: None });
            }
        }
        client
    }

    fn push(&mut self, next: Period) {
        if let Some(last) = self.periods.last_mut() {
            if last.state == next.state {
                last.time.end = next.time.end;
                last.writes += next.writes;
                return;
            }
            last.time.end = next.time.start;
        }
        self.periods.push(next);
    }

    fn times(&self, state: WriteState) -> impl Iterator<Item = &Range<Instant>> {
        self.periods.iter().filter(move |it| it.state == state).map(|it| &it.time)
    }

    /// The total time in a state.
    pub fn time(&self, state: WriteState) -> Duration {
        total(self.times(state))
    }

    /// The longest time without writes; `None` if the last outage does not end.
    pub fn recovery(&self) -> Option<Duration> {
        let longest = self.times(WriteState::Unavailable).map(|it| it.end - it.start).max();
        let has_recovered = self.periods.last()?.state != WriteState::Unavailable;
        has_recovered.then(|| longest.unwrap_or_default())
    }
}
