//! What became of the writes of one client, over time.

use std::collections::BTreeSet;
use std::ops::Range;

use sim_engine::{Duration, Instant, NodeId, OpId, OperationRecord, Outage, Trace};

use super::{acknowledged, is_write, total};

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
    /// An [`Outage`].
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
    /// The number of acknowledged writes; 0 in an outage, even if it affects only some keys.
    pub writes: u64,
    /// The reply that began an outage. A later one may have another cause.
    pub refusal: Option<&'static str>,
}

impl ClientWrites {
    pub(super) fn of(
        id: NodeId,
        trace: &Trace,
        workload: &[OperationRecord],
        outages: &[Outage],
        lost: Option<&BTreeSet<OpId>>,
    ) -> Self {
        let mut client =
            Self { id, name: trace.node_list.name(id).to_owned(), periods: Vec::new() };
        let mut outages = outages.iter().filter(|outage| outage.client == id).peekable();
        let mut served_from = Instant::ZERO;
        let mut previous: Option<&Outage> = None;
        for record in workload.iter().filter(|record| record.client == id) {
            while let Some(outage) = outages.next_if(|next| next.time.start <= record.invoked_at) {
                client.end_outage(previous.replace(outage));
                let time = outage.time.clone();
                let refusal = outage.error;
                served_from = time.end;
                client.push(Period { state: WriteState::Unavailable, time, writes: 0, refusal });
            }
            if !is_write(record) {
                continue;
            }
            let Some(end) = acknowledged(record) else { continue };
            if end < served_from {
                // An outage of other keys goes on.
                continue;
            }
            let time = record.invoked_at.max(served_from)..end;
            client.end_outage(previous.take().filter(|outage| outage.time.end < time.start));
            let is_lost = lost.is_some_and(|lost| lost.contains(&record.op));
            let state = if is_lost { WriteState::Lost } else { WriteState::Acknowledged };
            client.push(Period { state, time, writes: 1, refusal: None });
        }
        client.end_outage(previous.filter(|outage| outage.has_ended));
        client
    }

    /// Marks the end of an outage that no write has ended.
    fn end_outage(&mut self, outage: Option<&Outage>) {
        if let Some(outage) = outage {
            let time = outage.time.end..outage.time.end;
            self.push(Period { state: WriteState::Acknowledged, time, writes: 0, refusal: None });
        }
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
