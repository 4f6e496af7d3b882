//! The outline of a long run: its states, faults, operations, violations and rare facts.

use std::ops::Range;

use super::{EventKind, Trace, TraceEvent};
use crate::id::EventId;
use crate::protocol::node::Omitted;
use crate::time::Instant;

/// An outline has this many facts of each name.
const FACTS_MAX: u32 = 2_000;

/// Selects the events of an outline.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outline {
    /// While only the outline is recorded: the last event before it.
    after: Option<EventId>,
    periods: Vec<Range<Instant>>,
    facts: Vec<(&'static str, u32)>,
}

impl Outline {
    #[inline]
    pub(super) const fn is_on(&self) -> bool {
        self.after.is_some()
    }

    pub(super) fn begin(&mut self, now: Instant, after: EventId) {
        self.after = Some(after);
        self.periods.push(now..Instant::NEVER);
    }

    pub(super) fn end(&mut self, now: Instant) {
        self.after = None;
        self.periods.last_mut().expect("an outline has begun").end = now;
    }

    #[inline]
    pub(super) fn omits(&self, what: &EventKind) -> bool {
        let Some(after) = self.after else { return false };
        match what {
            // A recorded message keeps its end.
            EventKind::Delivered { message, .. }
            | EventKind::Dropped { message, .. }
            | EventKind::Duplicated { message }
            | EventKind::Mutated { message, .. }
            | EventKind::Held { message, .. } => *message > after,
            EventKind::Dialed { .. }
            | EventKind::LinkUp { .. }
            | EventKind::LinkDown { .. }
            | EventKind::LinkClosed { .. }
            | EventKind::TimerFired { .. }
            | EventKind::Synced { .. } => true,
            _ => false,
        }
    }

    /// Counts a fact. Returns `true` if it is to be recorded.
    pub(super) fn takes_fact(&mut self, name: &'static str) -> bool {
        let Some((_, count)) = self.facts.iter_mut().find(|(known, _)| *known == name) else {
            self.facts.push((name, 1));
            return true;
        };
        *count = count.saturating_add(1);
        *count <= FACTS_MAX
    }

    pub(crate) fn take_omitted(&mut self) -> Omitted {
        let frequent = self.facts.iter().filter(|(_, count)| *count > FACTS_MAX);
        let facts = frequent.map(|(name, _)| *name).collect();
        Omitted { periods: std::mem::take(&mut self.periods), facts }
    }
}

impl Trace {
    /// Returns the periods of a long run of which only an outline was recorded, in order. They lack
    /// messages, timers, writes, snapshots and frequent facts.
    pub fn outlined(&self) -> &[Range<Instant>] {
        self.run.as_ref().map_or(&[], |notes| &notes.omitted.periods)
    }

    /// Returns `false` for a fact of which an outline lacks others with the same name.
    pub fn has_all_like(&self, event: &TraceEvent) -> bool {
        let EventKind::Fact(fact) = &event.what else { return true };
        let notes = self.run.as_ref();
        notes.is_none_or(|notes| !notes.omitted.facts.contains(&fact.name))
    }
}
