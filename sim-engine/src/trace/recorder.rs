//! Storage of trace events: none, a ring buffer, or a list.

use super::events::TraceEvent;
use super::outline::Outline;
use crate::id::{EventId, NodeId};
use crate::protocol::node::{Declared, Internals, Meaning, Subject};
use crate::time::Instant;

/// How much of a run is recorded. The digest is always computed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Recording {
    /// Nothing, for sweeps.
    #[default]
    Nothing,
    /// Only facts with these names, for comparisons of many runs.
    Facts(&'static [&'static str]),
    /// The latest events, at most this number, without labels.
    Ring(usize),
    /// Everything, with labels and snapshots, for figures.
    Everything,
}

/// Stores recorded events.
#[derive(Clone, Debug)]
pub(crate) struct Sink {
    is_on: bool,
    is_full: bool,
    /// Whether sent messages, timers and writes are recorded.
    takes_routine: bool,
    pub(crate) outline: Outline,
    /// The names of facts that are recorded even if `is_on` is false.
    facts: &'static [&'static str],
    events: Vec<TraceEvent>,
    /// The meanings of these events.
    declared: Declared,
    /// Filled only if `is_full`.
    pub(crate) internals: Internals,
    /// The capacity of the ring buffer.
    capacity: usize,
    /// The index of the oldest event in a full ring buffer.
    oldest: usize,
    forgotten: u64,
}

impl Sink {
    pub(crate) fn new(recording: Recording) -> Self {
        let (is_on, is_full, facts, capacity): (_, _, &[_], _) = match recording {
            Recording::Nothing => (false, false, &[], usize::MAX),
            Recording::Facts(names) => (false, false, names, usize::MAX),
            Recording::Ring(n) => (true, false, &[], n),
            Recording::Everything => (true, true, &[], usize::MAX),
        };
        Self {
            is_on,
            is_full,
            takes_routine: is_on,
            outline: Outline::default(),
            facts,
            events: Vec::new(),
            declared: Declared::default(),
            internals: Internals::default(),
            capacity,
            oldest: 0,
            forgotten: 0,
        }
    }

    /// Returns `true` if events of all kinds are recorded.
    #[inline]
    pub(crate) fn is_on(&self) -> bool {
        self.is_on
    }

    /// Returns `true` if facts with this name are recorded.
    #[inline]
    pub(crate) fn takes_fact(&mut self, name: &'static str) -> bool {
        if self.is_on {
            self.takes_routine || self.outline.takes_fact(name)
        } else {
            self.facts.contains(&name)
        }
    }

    #[inline]
    pub(crate) fn takes_routine(&self) -> bool {
        self.takes_routine
    }

    /// Turns a recording of everything into one of an outline, after this event.
    pub(crate) fn begin_outline(&mut self, now: Instant, after: EventId) {
        self.is_full = false;
        self.takes_routine = false;
        self.outline.begin(now, after);
    }

    pub(crate) fn end_outline(&mut self, now: Instant) {
        self.is_full = true;
        self.takes_routine = true;
        self.outline.end(now);
    }

    /// Returns `true` if labels and snapshots are recorded, too.
    #[inline]
    pub(crate) fn is_full(&self) -> bool {
        self.is_full
    }

    #[inline(never)]
    pub(crate) fn push(&mut self, event: TraceEvent) {
        if self.outline.omits(&event.what) {
            return;
        }
        if self.events.len() >= self.capacity {
            return self.replace_oldest(event);
        }
        if self.events.len() == self.events.capacity() {
            self.grow();
        }
        self.events.push(event);
    }

    /// Growing copies all events, whereas memory that is never used costs nothing.
    #[cold]
    fn grow(&mut self) {
        const FACTOR: usize = if usize::BITS >= 64 { 8 } else { 2 };
        let room = (self.events.len().max(1) * FACTOR).min(self.capacity);
        if self.events.try_reserve_exact(room - self.events.len()).is_err() {
            self.events.reserve(1);
        }
    }

    #[inline(never)]
    fn replace_oldest(&mut self, event: TraceEvent) {
        self.forgotten += 1;
        if let Some(oldest) = self.events.get_mut(self.oldest) {
            self.declared.set(oldest.subject(), Vec::new());
            *oldest = event;
            self.oldest += 1;
            if self.oldest == self.capacity {
                self.oldest = 0;
            }
        }
    }

    /// Stores the meanings of the event that was just pushed.
    pub(crate) fn declare(&mut self, event: EventId, meanings: Vec<Meaning>) {
        let is_omitted =
            self.outline.is_on() && self.events.last().is_none_or(|last| last.id != event);
        if !meanings.is_empty() && self.capacity > 0 && !is_omitted {
            self.declared.set(Subject { event, snapshot_of: None }, meanings);
        }
    }

    /// Adds to the meanings of an event.
    pub(crate) fn declare_more(&mut self, event: EventId, more: Vec<Meaning>) {
        if !more.is_empty() {
            let earlier = self.declared.get(Subject { event, snapshot_of: None });
            self.declare(event, earlier.iter().cloned().chain(more).collect());
        }
    }

    /// Stores the meanings of a snapshot. They replace those of an earlier one with the same cause.
    pub(crate) fn declare_snapshot(&mut self, cause: EventId, node: NodeId, all: Vec<Meaning>) {
        self.declared.set(Subject { event: cause, snapshot_of: Some(node) }, all);
    }

    /// Returns the number of stored events.
    pub(crate) fn len(&self) -> usize {
        self.events.len()
    }

    /// Returns the event that was stored at this index. Only for a recording of everything.
    pub(crate) fn get(&self, index: usize) -> &TraceEvent {
        &self.events[index]
    }

    /// Removes and returns the meanings of the recorded events.
    pub(crate) fn take_declared(&mut self) -> Declared {
        std::mem::take(&mut self.declared)
    }

    /// Returns the recorded events from this index on, in order.
    pub(crate) fn since(&self, index: usize) -> impl Iterator<Item = &TraceEvent> {
        let (newer, older) = self.events.split_at(self.oldest);
        older.iter().chain(newer).skip(index)
    }

    pub(crate) fn into_parts(mut self) -> (Vec<TraceEvent>, u64) {
        self.events.rotate_left(self.oldest);
        // Effects get their ids when they are released, but are recorded when they are dispatched.
        // Each is only a few places late, and the standard sort would copy all of them.
        for end in 1..self.events.len() {
            let id = self.events[end].id;
            let later = self.events[..end].iter().rev().take_while(|event| event.id > id).count();
            self.events[end - later..=end].rotate_right(1);
        }
        (self.events, self.forgotten)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::Instant;
    use crate::trace::events::EventKind;

    fn kept(recording: Recording, n: u64) -> (Vec<u64>, u64) {
        let mut sink = Sink::new(recording);
        for id in 0..n {
            let what = EventKind::Started { incarnation: 0 };
            let id = EventId(id);
            sink.push(TraceEvent { id, at: Instant::ZERO, node: None, cause: None, what });
            sink.declare(id, vec![Meaning::Workload]);
        }
        let declared: Vec<u64> =
            sink.take_declared().events().iter().map(|event| event.0).collect();
        let in_order: Vec<u64> = sink.since(0).map(|event| event.id.0).collect();
        let (events, forgotten) = sink.into_parts();
        assert_eq!(in_order, events.iter().map(|event| event.id.0).collect::<Vec<_>>());
        assert_eq!(declared, in_order, "meanings are discarded with their events");
        (in_order, forgotten)
    }

    #[test]
    fn ring_keeps_the_latest_events_in_order() {
        assert_eq!(kept(Recording::Ring(3), 2), (vec![0, 1], 0));
        assert_eq!(kept(Recording::Ring(3), 3), (vec![0, 1, 2], 0));
        assert_eq!(kept(Recording::Ring(3), 8), (vec![5, 6, 7], 5));
        assert_eq!(kept(Recording::Ring(0), 4), (vec![], 4));
        assert_eq!(kept(Recording::Everything, 4), (vec![0, 1, 2, 3], 0));
    }
}
