//! The holders of a lock, from the facts of its clients and of the store that it guards.

use std::ops::Range;

use sim_engine::{
    Duration, EventKind, FaultView, Instant, Meaning, NodeId, Trace, TraceEvent, VecMap,
};

use super::{Cost, cost, count, total};
use crate::sort::{IntoSet, Sort};

/// What a lock did for its clients.
#[derive(Clone, Debug, Default)]
pub(crate) struct Holders {
    /// The periods in which a client believed that it held the lock, by their begin.
    pub(crate) holds: Vec<(NodeId, Range<Instant>)>,
    /// The periods in which a client waited and none held the lock.
    pub(crate) stalls: Vec<Range<Instant>>,
    /// Whether the last of them lasts until the end of the run.
    pub(crate) ends_stalled: bool,
    /// The begin and the description of each fault.
    pub(crate) faults: Vec<(Instant, String)>,
    /// The times at which jobs were finished.
    pub(crate) finished: Vec<Instant>,
    /// Accepted writes of a job that another job has interrupted.
    pub(crate) stale_writes: u64,
    /// The shortest time from a request to the acquisition.
    pub(crate) latency: Option<Duration>,
    /// From the first request to the first fault; its operations are jobs.
    pub(crate) cost: Cost,
}

/// The times of the facts with this meaning.
fn times(trace: &Trace, meaning: Meaning) -> impl Iterator<Item = Instant> {
    let facts = trace.events.iter().filter(|event| matches!(event.what, EventKind::Fact(_)));
    facts.filter(move |fact| trace.meanings(fact).contains(&meaning)).map(|fact| fact.at)
}

impl Holders {
    /// Returns `None` if no client requests a lock.
    pub(crate) fn of(trace: &Trace) -> Option<Self> {
        let start = times(trace, Meaning::WaitsForLock).next()?;
        let mut all = Self {
            faults: trace.events.iter().filter_map(|it| Some((it.at, fault(trace, it)?))).collect(),
            finished: times(trace, Meaning::FinishesJob).collect(),
            stale_writes: stale_writes(trace),
            ..Self::default()
        };
        let end = all.faults.first().map_or(trace.end, |(at, _)| *at);
        let operations = count(all.finished.iter().filter(|at| **at < end));
        all.cost = Cost { operations, ..cost(&(start..end), &[], trace) };
        all.add_periods(trace);
        Some(all)
    }

    fn add_periods(&mut self, trace: &Trace) {
        let mut waiting = VecMap::new();
        let mut holding = VecMap::new();
        let mut stalled = None;
        for event in &trace.events {
            let is_change =
                matches!(event.what, EventKind::StateChanged(_) | EventKind::Crashed { .. });
            if !is_change {
                continue;
            }
            let Some(node) = event.node else { continue };
            let meanings = trace.meanings(event);
            let waited = waiting.remove(&node).map(|since| event.at - since);
            self.holds.extend(holding.remove(&node).map(|since| (node, since..event.at)));
            if meanings.contains(&Meaning::WaitsForLock) {
                waiting.insert(node, event.at);
            } else if meanings.contains(&Meaning::HoldsLock) {
                holding.insert(node, event.at);
                self.latency = self.latency.into_iter().chain(waited).min();
            }
            if holding.is_empty() && !waiting.is_empty() {
                stalled.get_or_insert(event.at);
            } else {
                self.stalls.extend(stalled.take().map(|since| since..event.at));
            }
        }
        self.ends_stalled = stalled.is_some();
        self.stalls.extend(stalled.map(|since| since..trace.end));
        self.holds.extend(holding.into_iter().map(|(node, since)| (node, since..trace.end)));
        self.holds.order_by(|(_, time)| time.start);
    }

    /// Each period in which two clients held the lock, the earlier holder first.
    pub(crate) fn overlaps(&self) -> impl Iterator<Item = ([NodeId; 2], Range<Instant>)> {
        self.holds.iter().enumerate().flat_map(|(index, (one, first))| {
            let later = self.holds[index + 1..].iter().take_while(|(_, it)| it.start < first.end);
            later.map(|(two, second)| ([*one, *two], second.start..second.end.min(first.end)))
        })
    }

    /// The time in which a client waited and none held the lock.
    pub(crate) fn stalled(&self) -> Duration {
        total(self.stalls.iter())
    }
}

fn fault(trace: &Trace, event: &TraceEvent) -> Option<String> {
    let name = |node| trace.node_list.name(node);
    Some(match &event.what {
        EventKind::Crashed { .. } => format!("{} crashes", name(event.node?)),
        EventKind::FaultBegan(FaultView::Node { node, words, .. }) => {
            format!("{} {words}", name(*node))
        }
        EventKind::FaultBegan(FaultView::Network { words }) => words.clone(),
        EventKind::FaultBegan(_) => "partition".to_owned(),
        _ => return None,
    })
}

fn stale_writes(trace: &Trace) -> u64 {
    let meanings = trace.events.iter().flat_map(|event| trace.meanings(event));
    let job = |meaning: &Meaning| match meaning {
        Meaning::AcceptsWrite { job } => Some(*job),
        _ => None,
    };
    let mut jobs: Vec<u64> = meanings.filter_map(job).collect();
    jobs.dedup();
    count(jobs.iter()) - count(jobs.iter().copied().into_set().into_iter())
}
