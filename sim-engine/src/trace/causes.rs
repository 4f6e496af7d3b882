//! The happens-before relation of a run as a graph.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::events::{DropCause, EventKind, FaultView, Trace, TraceEvent};
use crate::id::{EventId, NodeId};

/// The reason why one event happens before another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CauseEdge {
    /// The first event caused the second one, such as a delivery and the reply.
    Cause,
    /// A message was sent, then delivered or dropped.
    Message,
    /// A timer was set, then fired.
    Timer,
    /// A write was handed to the disk, then synced.
    Disk,
    /// A fault caused the loss of a message.
    Suppressed,
    /// Both events happened at the same node, in this order.
    Order,
}

/// The causal graph of a recorded run.
#[derive(Clone, Debug)]
pub struct CauseGraph {
    /// The recorded events, in order.
    events: Vec<EventId>,
    /// Sorted by effect and cause. A trace has nearly this order, so that nothing is searched while
    /// the graph is built.
    edges: Vec<Edge>,
}

#[derive(Clone, Copy, Debug)]
struct Edge {
    effect: EventId,
    cause: EventId,
    kind: CauseEdge,
}

impl CauseGraph {
    /// Builds the graph of a trace.
    pub fn of(trace: &Trace) -> Self {
        let mut events = Vec::with_capacity(trace.events.len());
        let mut edges: Vec<Edge> = Vec::with_capacity(2 * trace.events.len());
        let mut last_at_node = BTreeMap::new();
        let mut implicit_causes = ImplicitCauses::default();
        // A snapshot shares the number of its cause and is not an event of its own.
        let is_event = |what: &EventKind| !matches!(what, EventKind::Viewed(_));
        for event in trace.events.iter().filter(|event| is_event(&event.what)) {
            events.push(event.id);
            let first = edges.len();
            let mut add = |cause, kind| edges.push(Edge { effect: event.id, cause, kind });
            if let Some(node) = event.node
                && !matches!(event.what, EventKind::Dropped { .. } | EventKind::Held { .. })
                && let Some(earlier) = last_at_node.insert(node, event.id)
            {
                add(earlier, CauseEdge::Order);
            }
            if let Some(cause) = event.cause {
                add(cause, CauseEdge::Cause);
            }
            if let EventKind::Delivered { message, .. } | EventKind::Dropped { message, .. } =
                event.what
            {
                add(message, CauseEdge::Message);
            }
            if let Some((earlier, kind)) = implicit_causes.record(event) {
                add(earlier, kind);
            }
            edges[first..].sort_by_key(|edge| edge.cause);
        }
        if !events.is_sorted_by(|earlier, later| earlier < later) {
            events.sort_unstable();
            events.dedup();
            edges.sort_by_key(|edge| (edge.effect, edge.cause));
        }
        // Of two edges between the same events, the later one is more specific.
        edges.dedup_by(|later, kept| {
            let is_parallel = (later.effect, later.cause) == (kept.effect, kept.cause);
            if is_parallel {
                kept.kind = later.kind;
            }
            is_parallel
        });
        Self { events, edges }
    }

    /// Returns `true` if a path of causes leads from `earlier` to `later`.
    pub fn happens_before(&self, earlier: EventId, later: EventId) -> bool {
        let mut seen = BTreeSet::new();
        let mut next = VecDeque::from([later]);
        while let Some(event) = next.pop_front() {
            for (cause, _) in self.causes_of(event) {
                if cause == earlier {
                    return earlier != later;
                }
                next.extend(seen.insert(cause).then_some(cause));
            }
        }
        false
    }

    /// Returns the causes of `events`, including `events` themselves: breadth-first, and at most
    /// `max` of them.
    pub fn slice(&self, events: &[EventId], max: usize) -> BTreeSet<EventId> {
        let is_known = |event: &EventId| {
            self.is_recorded(*event) || self.edges.iter().any(|edge| edge.cause == *event)
        };
        let mut slice = BTreeSet::new();
        let mut next: VecDeque<EventId> = events.iter().copied().filter(is_known).collect();
        while let Some(event) = next.pop_front()
            && slice.len() < max
        {
            if slice.insert(event) {
                next.extend(self.causes_of(event).into_iter().map(|(cause, _)| cause));
            }
        }
        slice
    }

    /// Returns the direct causes of `event`, oldest first.
    pub fn causes_of(&self, event: EventId) -> Vec<(EventId, CauseEdge)> {
        let first = self.edges.partition_point(|edge| edge.effect < event);
        let edges = self.edges[first..].iter().take_while(|edge| edge.effect == event);
        edges.map(|edge| (edge.cause, edge.kind)).collect()
    }

    /// Returns the number of events and the number of edges.
    pub fn size(&self) -> (usize, usize) {
        let causes = self.edges.iter().map(|edge| edge.cause);
        let forgotten: BTreeSet<EventId> = causes.filter(|id| !self.is_recorded(*id)).collect();
        (self.events.len() + forgotten.len(), self.edges.len())
    }

    fn is_recorded(&self, event: EventId) -> bool {
        self.events.binary_search(&event).is_ok()
    }
}

/// The latest events that can be the cause of events without an explicit one.
#[derive(Debug, Default)]
struct ImplicitCauses {
    timers: BTreeMap<(NodeId, &'static str), EventId>,
    writes: BTreeMap<NodeId, EventId>,
    crashes: BTreeMap<NodeId, EventId>,
    faults: Vec<(EventId, FaultView)>,
}

impl ImplicitCauses {
    /// Records an event and returns its implicit cause.
    fn record(&mut self, event: &TraceEvent) -> Option<(EventId, CauseEdge)> {
        let what = &event.what;
        if let EventKind::FaultBegan(view) = what {
            self.faults.push((event.id, view.clone()));
        } else if let EventKind::FaultEnded { began, .. } = what {
            self.faults.retain(|(id, _)| id != began);
        }
        let node = event.node?;
        if let EventKind::TimerSet { timer, .. } = what {
            self.timers.insert((node, timer), event.id);
        } else if let EventKind::Written { .. } = what {
            self.writes.insert(node, event.id);
        } else if let EventKind::Crashed { .. } = what {
            self.crashes.insert(node, event.id);
        } else if let EventKind::Started { .. } = what {
            self.crashes.remove(&node);
        }
        if let EventKind::TimerFired { timer, .. } = what
            && event.cause.is_none()
        {
            let set = self.timers.get(&(node, *timer))?;
            Some((*set, CauseEdge::Timer))
        } else if let EventKind::Synced { .. } = what {
            Some((*self.writes.get(&node)?, CauseEdge::Disk))
        } else if let EventKind::Dropped { to, why, .. } = what {
            Some((self.fault(node, *to, *why)?, CauseEdge::Suppressed))
        } else {
            None
        }
    }

    /// Returns the fault that caused the loss of a message.
    fn fault(&self, from: NodeId, to: NodeId, why: DropCause) -> Option<EventId> {
        let last = |matches: &dyn Fn(&FaultView) -> bool| {
            self.faults.iter().rfind(|(_, view)| matches(view)).map(|(id, _)| *id)
        };
        match why {
            DropCause::Down => self.crashes.get(&to).copied(),
            DropCause::Partition => last(&|view| matches!(view, FaultView::Partition { .. })),
            DropCause::Cut => last(&|view| view.cuts(from, to)),
            DropCause::Loss | DropCause::Corrupted | DropCause::Congestion => {
                last(&|view| matches!(view, FaultView::Network { .. }))
            }
            DropCause::PowerLost => self.crashes.get(&from).copied(),
            DropCause::Directed
            | DropCause::NoLink
            | DropCause::LinkClosed
            | DropCause::Reset
            | DropCause::Superseded => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::node::{Lexicon, NodeList};
    use crate::time::Instant;

    const A: NodeId = NodeId::new(0);
    const B: NodeId = NodeId::new(1);

    fn event(id: u64, node: NodeId, cause: Option<u64>, what: EventKind) -> TraceEvent {
        let cause = cause.map(EventId);
        TraceEvent { id: EventId(id), at: Instant::from_nanos(id), node: Some(node), cause, what }
    }

    /// A sends a message to B. The start of B is unrelated.
    fn trace() -> Trace {
        let started = EventKind::Started { incarnation: 0 };
        let sent = EventKind::Sent {
            to: B,
            kind: "Ball",
            label: String::new(),
            epoch: None,
            routine: false,
            bytes: 0,
            link: None,
        };
        let delivered = EventKind::Delivered { message: EventId(3), from: A };
        let events = vec![
            event(1, A, None, started.clone()),
            event(2, B, None, started),
            event(3, A, Some(1), sent),
            event(4, B, Some(3), delivered),
        ];
        let lexicon = Lexicon { epoch: "epoch", epoch_sign: "E", cells: "Slots" };
        let end = Instant::from_nanos(9);
        Trace::new(NodeList::default(), lexicon, end, events)
    }

    #[test]
    fn sending_happens_before_delivery() {
        let graph = CauseGraph::of(&trace());
        assert!(graph.happens_before(EventId(1), EventId(4)));
        assert!(!graph.happens_before(EventId(4), EventId(1)));
        assert!(
            !graph.happens_before(EventId(2), EventId(3)),
            "events of different nodes without a message"
        );
    }

    #[test]
    fn slice_contains_only_causes() {
        let graph = CauseGraph::of(&trace());
        let ids = |slice: BTreeSet<EventId>| slice.into_iter().map(|id| id.0).collect::<Vec<_>>();
        assert_eq!(ids(graph.slice(&[EventId(3)], 10)), [1, 3]);
        assert_eq!(ids(graph.slice(&[EventId(4)], 10)), [1, 2, 3, 4]);
        assert_eq!(graph.slice(&[EventId(4)], 2).len(), 2);
    }
}
