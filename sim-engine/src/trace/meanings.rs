//! The meanings of the events of a trace.

use super::events::{EventKind, Trace, TraceEvent};
use crate::protocol::node::{Meaning, Subject};

impl TraceEvent {
    /// A snapshot shares its id with its cause, and with the snapshots of other nodes.
    pub(super) fn subject(&self) -> Subject {
        let is_snapshot = matches!(self.what, EventKind::Viewed(_));
        Subject { event: self.id, snapshot_of: if is_snapshot { self.node } else { None } }
    }
}

impl Trace {
    /// Returns what an event of this trace means.
    ///
    /// | event | declared by |
    /// |---|---|
    /// | [`Fact`](EventKind::Fact) | [`Fact::meanings`](crate::Fact::meanings) |
    /// | [`Sent`](EventKind::Sent), with labels | [`Payload::meanings`](crate::Payload::meanings) |
    /// | [`TimerFired`](EventKind::TimerFired) | [`Timer::meanings`](crate::Timer::meanings) |
    /// | `StateChanged`, `Viewed` | [`Node::meanings`](crate::Node::meanings) |
    /// | `Violated` | [`Invariant::meanings`](crate::Invariant::meanings) |
    /// | `FaultBegan`, `FaultEnded` | the engine |
    /// | [`Step`](EventKind::Step) | the scenario |
    pub fn meanings(&self, event: &TraceEvent) -> &[Meaning] {
        self.declared.get(event.subject())
    }

    /// Replaces the meanings of the event at this index of [`events`](Self::events).
    ///
    /// ```
    /// use sim_engine::{Duration, EventId, EventKind, Instant, Lexicon, Meaning, NodeList};
    /// use sim_engine::{Trace, TraceEvent};
    ///
    /// let what = EventKind::TimerFired { timer: "next-order", waited: Duration::millis(5) };
    /// let event = TraceEvent { id: EventId(1), at: Instant::ZERO, node: None, cause: None, what };
    /// let lexicon = Lexicon { epoch: "term", epoch_sign: "T", cells: "Logs" };
    /// let mut trace = Trace::new(NodeList::default(), lexicon, Instant::ZERO, vec![event]);
    /// trace.declare(0, vec![Meaning::Workload]);
    /// assert_eq!(trace.meanings(&trace.events[0]), [Meaning::Workload]);
    /// ```
    ///
    /// # Panics
    ///
    /// Panics if there is no event at this index.
    pub fn declare(&mut self, index: usize, meanings: Vec<Meaning>) {
        self.declared.set(self.events[index].subject(), meanings);
    }
}
