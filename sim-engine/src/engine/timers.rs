//! The timers of all nodes: one entry per timer, with at most one valid event in the queue.
//!
//! Resetting a timer only changes its deadline. When the queued event is processed, it fires, is
//! queued again for a later deadline, or is discarded if the timer was canceled.

use std::hash::BuildHasherDefault;
use std::ops::RangeInclusive;

use indexmap::IndexMap;

use super::queue::{INDEX_LIMIT, to_usize};
use crate::digest::DigestHasher;
use crate::id::NodeId;
use crate::protocol::node::{Timer, TimerSlot};
use crate::time::Instant;

/// The index of a timer in the table.
pub(crate) type TimerIndex = u32;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Entry<T> {
    node: NodeId,
    timer: Option<T>,
    deadline: Instant,
    /// The deadline that the shortest of its possible durations would have had.
    earliest: Instant,
    /// The time of the valid event in the queue; events at other times are stale.
    queued: Instant,
    set_at: Instant,
}

/// What the caller must do after setting a timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Queue {
    /// Nothing: an earlier event is queued and checks the deadline again.
    Nothing,
    /// Queue an event for this entry at this time.
    Push(TimerIndex, Instant),
}

/// The result of processing a queued timer event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Due<T> {
    /// The event is obsolete.
    Stale,
    /// The timer was reset: queue the event again at this time.
    Later(Instant),
    /// The timer fires.
    Fire { node: NodeId, timer: T, set_at: Instant },
}

/// The timers of all nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Timers<T> {
    entries: Vec<Entry<T>>,
    /// The entries of keyed timers. Never iterated, so that the order does not matter.
    keyed: IndexMap<(NodeId, u16, u64), TimerIndex, BuildHasherDefault<DigestHasher>>,
    /// Unused entries of keyed timers.
    free: Vec<TimerIndex>,
}

impl<T: Timer> Timers<T> {
    /// Creates a table with the plain timers of `nodes`.
    pub(crate) fn new(nodes: impl Iterator<Item = NodeId>) -> Self {
        let mut entries = Vec::new();
        for node in nodes {
            for _ in 0..T::PLAIN {
                entries.push(Entry::empty(node));
            }
        }
        Self { entries, keyed: IndexMap::default(), free: Vec::new() }
    }

    #[inline]
    fn plain(node: NodeId, slot: u16) -> TimerIndex {
        u32::from(node.number()) * u32::from(T::PLAIN) + u32::from(slot)
    }

    /// Sets a timer that expires at the end of `due`, and could have expired at its start.
    #[inline]
    pub(crate) fn set(
        &mut self,
        node: NodeId,
        timer: T,
        now: Instant,
        due: RangeInclusive<Instant>,
    ) -> Queue {
        let (earliest, deadline) = due.into_inner();
        let index = match timer.slot() {
            TimerSlot::Plain(slot) => Self::plain(node, slot),
            TimerSlot::Keyed(kind, key) => self.keyed_entry(node, kind, key),
        };
        let entry = &mut self.entries[to_usize(index)];
        entry.timer = Some(timer);
        entry.deadline = deadline;
        entry.earliest = earliest;
        entry.set_at = now;
        if entry.queued <= deadline {
            return Queue::Nothing;
        }
        entry.queued = deadline;
        Queue::Push(index, deadline)
    }

    fn keyed_entry(&mut self, node: NodeId, kind: u16, key: u64) -> TimerIndex {
        if let Some(index) = self.keyed.get(&(node, kind, key)) {
            return *index;
        }
        let index = self.free.pop().unwrap_or_else(|| {
            self.entries.push(Entry::empty(node));
            let index = u32::try_from(self.entries.len() - 1).unwrap_or(u32::MAX);
            assert!(index < INDEX_LIMIT, "at most {INDEX_LIMIT} timers can be set");
            index
        });
        self.entries[to_usize(index)].node = node;
        self.keyed.insert((node, kind, key), index);
        index
    }

    /// Returns the entry of a timer, if it was ever set.
    fn find(&self, node: NodeId, slot: TimerSlot) -> Option<TimerIndex> {
        match slot {
            TimerSlot::Plain(slot) => Some(Self::plain(node, slot)),
            TimerSlot::Keyed(kind, key) => self.keyed.get(&(node, kind, key)).copied(),
        }
    }

    #[inline]
    pub(crate) fn cancel(&mut self, node: NodeId, timer: T) {
        if let Some(index) = self.find(node, timer.slot()) {
            self.entries[to_usize(index)].deadline = Instant::NEVER;
        }
    }

    /// Returns `true` if the timer is set.
    pub(crate) fn is_set(&self, node: NodeId, timer: T) -> bool {
        self.is_slot_set(node, timer.slot())
    }

    pub(crate) fn is_slot_set(&self, node: NodeId, slot: TimerSlot) -> bool {
        self.find(node, slot)
            .is_some_and(|index| self.entries[to_usize(index)].deadline != Instant::NEVER)
    }

    /// Returns the timers that expire later than `at`.
    pub(crate) fn running_after(&self, at: Instant) -> Vec<(NodeId, T)> {
        let mut later = Vec::new();
        for entry in &self.entries {
            if let Some(timer) = entry.timer
                && entry.runs_after(at)
            {
                later.push((entry.node, timer));
            }
        }
        later
    }

    /// Returns the running timers of a node that could have expired by now, with the times at which
    /// they were set. The one that is due first comes first.
    pub(crate) fn could_expire(&self, node: NodeId, now: Instant) -> Vec<(T, Instant)> {
        let mut order = Vec::new();
        for (index, entry) in self.entries.iter().enumerate() {
            if entry.node == node && entry.runs_after(now) && entry.earliest <= now {
                order.push((entry.deadline, index));
            }
        }
        // A sort of the entries themselves would be compiled for each protocol.
        order.sort_unstable();
        let mut open = Vec::new();
        for (_, index) in order {
            if let Entry { timer: Some(timer), set_at, .. } = self.entries[index] {
                open.push((timer, set_at));
            }
        }
        open
    }

    /// Cancels all timers of a node that crashed.
    pub(crate) fn cancel_all(&mut self, node: NodeId) {
        for entry in self.entries.iter_mut().filter(|entry| entry.node == node) {
            entry.deadline = Instant::NEVER;
        }
    }

    /// Processes the queued event of a timer.
    #[inline]
    pub(crate) fn due(&mut self, index: TimerIndex, now: Instant) -> Due<T> {
        let entry = &mut self.entries[to_usize(index)];
        if entry.queued != now {
            return Due::Stale;
        }
        entry.queued = Instant::NEVER;
        if entry.deadline == Instant::NEVER {
            self.retire(index);
            return Due::Stale;
        }
        if entry.deadline > now {
            entry.queued = entry.deadline;
            return Due::Later(entry.deadline);
        }
        entry.deadline = Instant::NEVER;
        let node = entry.node;
        let set_at = entry.set_at;
        let Some(timer) = entry.timer else { return Due::Stale };
        self.retire(index);
        Due::Fire { node, timer, set_at }
    }

    /// Defers a timer that has expired but cannot fire yet. No event is queued for it.
    pub(crate) fn defer(
        &mut self,
        node: NodeId,
        timer: T,
        now: Instant,
        set_at: Instant,
    ) -> TimerIndex {
        let index = match timer.slot() {
            TimerSlot::Plain(slot) => Self::plain(node, slot),
            TimerSlot::Keyed(kind, key) => self.keyed_entry(node, kind, key),
        };
        let entry = &mut self.entries[to_usize(index)];
        (entry.timer, entry.deadline, entry.set_at) = (Some(timer), now, set_at);
        index
    }

    /// Returns a deferred timer, unless it was canceled or reset.
    pub(crate) fn overdue(
        &mut self,
        node: NodeId,
        index: TimerIndex,
        now: Instant,
    ) -> Option<(T, Instant)> {
        let entry = &mut self.entries[to_usize(index)];
        if entry.node != node || entry.deadline > now {
            return None;
        }
        entry.deadline = Instant::NEVER;
        let due = entry.timer.map(|timer| (timer, entry.set_at));
        if entry.queued == Instant::NEVER {
            self.retire(index);
        }
        due
    }

    /// Releases the entry of a keyed timer.
    #[inline]
    fn retire(&mut self, index: TimerIndex) {
        let entry = &mut self.entries[to_usize(index)];
        if let Some(timer) = entry.timer
            && let TimerSlot::Keyed(kind, key) = timer.slot()
        {
            let node = entry.node;
            entry.timer = None;
            self.keyed.swap_remove(&(node, kind, key));
            self.free.push(index);
        }
    }
}

impl<T> Entry<T> {
    fn runs_after(&self, at: Instant) -> bool {
        at < self.deadline && self.deadline != Instant::NEVER
    }

    fn empty(node: NodeId) -> Self {
        Self {
            node,
            timer: None,
            deadline: Instant::NEVER,
            earliest: Instant::NEVER,
            queued: Instant::NEVER,
            set_at: Instant::ZERO,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    enum Alarm {
        Tick,
        For(u64),
    }

    impl Timer for Alarm {
        const PLAIN: u16 = 1;
        fn slot(self) -> TimerSlot {
            match self {
                Self::Tick => TimerSlot::Plain(0),
                Self::For(key) => TimerSlot::Keyed(0, key),
            }
        }
        fn name(self) -> &'static str {
            "alarm"
        }
        fn named(_: &str) -> Option<Self> {
            None
        }
    }

    const N: NodeId = NodeId::new(0);

    fn at(ms: u64) -> Instant {
        Instant::from_nanos(ms)
    }

    #[test]
    fn reset_timer_queues_no_second_event() {
        let mut timers = Timers::<Alarm>::new([N].into_iter());
        assert_eq!(timers.set(N, Alarm::Tick, at(0), at(10)..=at(10)), Queue::Push(0, at(10)));
        assert_eq!(timers.set(N, Alarm::Tick, at(5), at(15)..=at(15)), Queue::Nothing);
        assert_eq!(timers.due(0, at(10)), Due::Later(at(15)));
        assert_eq!(timers.due(0, at(15)), Due::Fire { node: N, timer: Alarm::Tick, set_at: at(5) });
    }

    #[test]
    fn earlier_deadline_makes_queued_event_stale() {
        let mut timers = Timers::<Alarm>::new([N].into_iter());
        timers.set(N, Alarm::Tick, at(0), at(10)..=at(10));
        assert_eq!(timers.set(N, Alarm::Tick, at(1), at(4)..=at(4)), Queue::Push(0, at(4)));
        assert!(matches!(timers.due(0, at(4)), Due::Fire { .. }));
        assert_eq!(timers.due(0, at(10)), Due::Stale);
    }

    #[test]
    fn canceled_timer_does_not_fire() {
        let mut timers = Timers::<Alarm>::new([N].into_iter());
        timers.set(N, Alarm::Tick, at(0), at(10)..=at(10));
        timers.cancel(N, Alarm::Tick);
        assert!(!timers.is_set(N, Alarm::Tick));
        assert_eq!(timers.due(0, at(10)), Due::Stale);
    }

    #[test]
    fn entries_of_keyed_timers_are_reused() {
        let mut timers = Timers::<Alarm>::new([N].into_iter());
        for key in 0..100 {
            let Queue::Push(index, when) =
                timers.set(N, Alarm::For(key), at(key), at(key + 1)..=at(key + 1))
            else {
                panic!("a new timer must be queued")
            };
            assert!(matches!(timers.due(index, when), Due::Fire { .. }));
        }
        assert_eq!(timers.entries.len(), 2);
        assert!(timers.keyed.is_empty());
    }
}
