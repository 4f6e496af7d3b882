//! The causal chain of a violation: the events that led to it, in at most twelve links.
//!
//! From each witness the chain follows the decisive causes backwards - the delivered message, the
//! step that sent it, the timer that fired - up to a client operation, a fault, or the start. Lost
//! messages are causes, too: a timer fires because a fault prevented a message from arriving.

use std::collections::{BTreeMap, BTreeSet};

use super::causes::{CauseEdge, CauseGraph};
use super::events::{EventKind, Trace, TraceEvent};
use crate::id::{EventId, NodeId};

/// Longer chains omit links in the middle.
const LINKS_MAX: usize = 12;
/// The maximum length of a path.
const HOPS_MAX: usize = 60;
/// The maximum number of lost messages in the chain of one witness.
const LOST_MAX: usize = 2;

/// The causal chain of a violation, oldest link first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Chain {
    /// The links, in the order of their later events.
    pub links: Vec<Link>,
    /// The events that show the violation.
    pub witness: Vec<EventId>,
    /// The events of all links, including omitted ones.
    pub events: BTreeSet<EventId>,
}

/// A causal link between two events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Link {
    /// The earlier event.
    pub from: EventId,
    /// The later event.
    pub to: EventId,
    /// The kind of causality.
    pub how: How,
    /// The number of omitted links between this one and the previous one.
    pub folded: usize,
}

/// The kind of causality between two events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum How {
    /// A message was sent, then delivered.
    Message,
    /// A timer was set, then fired.
    Timer,
    /// The node shown its state between the two events.
    Kept,
    /// A fault caused the loss of a message.
    Lost,
    /// A node crashed, and other nodes did not get its reply.
    Missed,
}

impl Chain {
    /// Returns the chain of the violation `violated`; empty if this event is not a violation.
    pub fn of(trace: &Trace, graph: &CauseGraph, violated: EventId) -> Self {
        let is_event = |event: &&TraceEvent| !matches!(event.what, EventKind::Viewed(_));
        let earlier = trace.events.iter().filter(is_event).take_while(|event| event.id <= violated);
        let events: BTreeMap<EventId, &TraceEvent> =
            earlier.map(|event| (event.id, event)).collect();
        let Some((end, EventKind::Violated { witness, .. })) =
            events.get(&violated).map(|event| (*event, &event.what))
        else {
            return Self::default();
        };
        let mut witness: Vec<EventId> =
            witness.iter().copied().filter(|id| events.contains_key(id)).collect();
        if witness.is_empty() {
            witness.extend(end.cause.filter(|cause| events.contains_key(cause)));
        }
        let mut walk = Walk { graph, events, seen: BTreeSet::new(), paths: Vec::new() };
        for id in witness.iter().rev() {
            walk.witness(end, *id);
        }
        walk.lost_to(&witness);
        let events = walk.seen.clone();
        Self { links: walk.fold(), witness, events }
    }
}

struct Walk<'t> {
    graph: &'t CauseGraph,
    events: BTreeMap<EventId, &'t TraceEvent>,
    seen: BTreeSet<EventId>,
    /// The paths, each starting at the violation.
    paths: Vec<Vec<Link>>,
}

const fn link(from: EventId, to: EventId, how: How) -> Link {
    Link { from, to, how, folded: 0 }
}

impl<'t> Walk<'t> {
    fn event(&self, id: EventId) -> Option<&'t TraceEvent> {
        self.events.get(&id).copied()
    }

    /// Follows the causes of a witness, and the reply that its node did not get.
    fn witness(&mut self, end: &TraceEvent, id: EventId) {
        let Some(witness) = self.event(id) else { return };
        let mut path = Vec::new();
        if witness.node == end.node && witness.at < end.at {
            path.push(link(id, end.id, How::Kept));
            self.missed(witness, end);
        }
        self.back(id, &mut path);
        self.paths.push(path);
    }

    /// Follows the causes of an event up to an operation, a fault, or the start.
    fn back(&mut self, start: EventId, path: &mut Vec<Link>) {
        let mut at = start;
        while path.len() < HOPS_MAX && self.seen.insert(at) {
            let Some(event) = self.event(at) else { return };
            if let EventKind::TimerFired { .. } = event.what {
                return self.timer(event, path);
            }
            let Some((before, edge)) = self.reason(at) else { return };
            match edge {
                CauseEdge::Message => path.push(link(before, at, How::Message)),
                CauseEdge::Cause | CauseEdge::Disk => {
                    let took_time = self.event(before).is_some_and(|e| e.at < event.at);
                    if took_time && self.event(before).is_some_and(|e| e.node == event.node) {
                        path.push(link(before, at, How::Kept));
                    }
                }
                CauseEdge::Timer | CauseEdge::Suppressed | CauseEdge::Order => return,
            }
            at = before;
        }
    }

    /// Returns the decisive cause of an event.
    fn reason(&self, id: EventId) -> Option<(EventId, CauseEdge)> {
        let causes = self.graph.causes_of(id).into_iter();
        let rank = |edge: CauseEdge| match edge {
            CauseEdge::Message => 0,
            CauseEdge::Cause => 1,
            CauseEdge::Timer => 2,
            CauseEdge::Disk => 3,
            CauseEdge::Suppressed | CauseEdge::Order => 9,
        };
        causes.filter(|(_, edge)| rank(*edge) < 9).min_by_key(|(_, edge)| rank(*edge))
    }

    /// Follows the causes of a timer: it was set, and the expected message was lost or not sent.
    fn timer(&mut self, fired: &TraceEvent, path: &mut Vec<Link>) {
        let (Some(node), None) = (fired.node, fired.cause) else { return };
        let set = self.reason(fired.id).and_then(|(set, _)| self.event(set));
        let Some(set) = set else { return };
        path.push(link(set.id, fired.id, How::Timer));
        let between = self.events.range(set.id..fired.id).map(|(_, event)| *event);
        let mut crash = None;
        let mut lost = Vec::new();
        for event in between {
            if let EventKind::Dropped { to, .. } = event.what
                && to == node
            {
                lost.push(event.id);
            } else if let EventKind::Crashed { .. } = event.what
                && event.node != Some(node)
            {
                crash = Some(event.id);
            }
        }
        let fault = lost.iter().rev().find_map(|id| Some((self.fault_of(*id)?, *id)));
        if let Some((fault, dropped)) = fault {
            path.push(link(fault, dropped, How::Lost));
            self.seen.extend([fault, dropped]);
        } else if let Some(crash) = crash {
            path.push(link(crash, fired.id, How::Missed));
            self.seen.insert(crash);
        }
    }

    fn fault_of(&self, dropped: EventId) -> Option<EventId> {
        let causes = self.graph.causes_of(dropped);
        causes.into_iter().find(|(_, edge)| *edge == CauseEdge::Suppressed).map(|(id, _)| id)
    }

    /// Finds a node that received a message from the node of the witness and crashed before it
    /// could reply.
    fn missed(&mut self, witness: &TraceEvent, end: &TraceEvent) {
        let Some(source) = witness.node else { return };
        let mut received: BTreeMap<NodeId, EventId> = BTreeMap::new();
        let mut crash = None;
        for (id, event) in self.events.range(witness.id..end.id) {
            if let (EventKind::Delivered { from, .. }, Some(node)) = (&event.what, event.node)
                && *from == source
            {
                received.entry(node).or_insert(*id);
            } else if let (EventKind::Crashed { .. }, Some(node)) = (&event.what, event.node)
                && let Some(delivered) = received.get(&node)
            {
                crash = crash.or(Some((*delivered, *id)));
            }
        }
        let Some((delivered, crash)) = crash else { return };
        let mut path = vec![link(crash, end.id, How::Missed), link(delivered, crash, How::Kept)];
        self.seen.insert(crash);
        if let Some((sent, CauseEdge::Message)) = self.reason(delivered) {
            path.push(link(sent, delivered, How::Message));
            self.seen.extend([delivered, sent]);
        }
        self.paths.push(path);
    }

    /// Finds messages that were lost to a fault, sent in the same step as a message of the chain,
    /// to a node that shows the violation.
    fn lost_to(&mut self, witness: &[EventId]) {
        let nodes: BTreeSet<NodeId> =
            witness.iter().filter_map(|id| self.event(*id)?.node).collect();
        let steps: BTreeSet<(EventId, &'static str)> = self
            .seen
            .iter()
            .filter_map(|id| match self.event(*id) {
                Some(TraceEvent {
                    cause: Some(cause), what: EventKind::Sent { kind, .. }, ..
                }) => Some((*cause, *kind)),
                Some(_) | None => None,
            })
            .collect();
        let mut path = Vec::new();
        for (id, event) in self.events.iter().rev() {
            let EventKind::Dropped { message, to, .. } = event.what else { continue };
            let Some(TraceEvent { cause: Some(cause), what: EventKind::Sent { kind, .. }, .. }) =
                self.event(message)
            else {
                continue;
            };
            if nodes.contains(&to)
                && steps.contains(&(*cause, *kind))
                && path.len() < LOST_MAX
                && let Some(fault) = self.fault_of(*id)
            {
                path.push(link(fault, *id, How::Lost));
            }
        }
        self.seen.extend(path.iter().flat_map(|link| [link.from, link.to]));
        self.paths.push(path);
    }

    /// Selects the links to show: from each path the first cause and the links closest to the
    /// violation.
    fn fold(self) -> Vec<Link> {
        let paths: Vec<Vec<Link>> =
            self.paths.into_iter().filter(|path| !path.is_empty()).collect();
        let mut shown = vec![1; paths.len()];
        let mut total = paths.len();
        while total < LINKS_MAX && shown.iter().zip(&paths).any(|(n, path)| *n < path.len()) {
            for (n, path) in shown.iter_mut().zip(&paths) {
                if *n < path.len() && total < LINKS_MAX {
                    *n += 1;
                    total += 1;
                }
            }
        }
        let mut links = Vec::new();
        for (n, mut path) in shown.into_iter().zip(paths) {
            let folded = path.len() - n;
            // Keep the first cause and omit the links after it.
            path.drain(n - 1..n - 1 + folded);
            if folded > 0 {
                path[n.saturating_sub(2)].folded = folded;
            }
            links.extend(path);
        }
        links.truncate(LINKS_MAX);
        links.sort_by_key(|link| (link.to, link.from));
        links.dedup();
        links
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::node::{Lexicon, NodeList};
    use crate::time::{Duration, Instant};
    use crate::trace::events::{CrashCause, DropCause, FaultView};

    const A: NodeId = NodeId::new(0);
    const B: NodeId = NodeId::new(1);

    fn event(id: u64, node: Option<NodeId>, cause: Option<u64>, what: EventKind) -> TraceEvent {
        let cause = cause.map(EventId);
        TraceEvent { id: EventId(id), at: Instant::from_nanos(10 * id), node, cause, what }
    }

    fn sent(to: NodeId) -> EventKind {
        EventKind::Sent {
            to,
            kind: "Ball",
            label: String::new(),
            epoch: None,
            routine: false,
            bytes: 0,
            link: None,
        }
    }

    fn violated(witness: &[u64]) -> EventKind {
        let witness = witness.iter().copied().map(EventId).collect();
        EventKind::Violated { invariant: "order", why: "out of order".to_owned(), witness }
    }

    fn chain(events: Vec<TraceEvent>) -> Chain {
        let last = events[events.len() - 1].id;
        let lexicon = Lexicon { epoch: "epoch", epoch_sign: "E", cells: "Slots" };
        let end = Instant::from_nanos(9_999);
        let trace = Trace::new(NodeList::default(), lexicon, end, events);
        Chain::of(&trace, &CauseGraph::of(&trace), last)
    }

    fn links(chain: &Chain) -> Vec<(u64, u64, How)> {
        chain.links.iter().map(|link| (link.from.0, link.to.0, link.how)).collect()
    }

    #[test]
    fn chain_of_a_timer_contains_the_fault_that_dropped_messages() {
        let split = FaultView::Partition { groups: vec![vec![A], vec![B]] };
        let fired = EventKind::TimerFired { timer: "election", waited: Duration::nanos(40) };
        let set = EventKind::TimerSet { timer: "election", due: Instant::from_nanos(60) };
        let dropped = EventKind::Dropped { message: EventId(4), to: B, why: DropCause::Partition };
        let chain = chain(vec![
            event(1, Some(B), None, EventKind::Started { incarnation: 0 }),
            event(2, Some(B), Some(1), set),
            event(3, None, None, EventKind::FaultBegan(split)),
            event(4, Some(A), None, sent(B)),
            event(5, Some(A), Some(4), dropped),
            event(6, Some(B), None, fired),
            event(7, Some(B), Some(6), violated(&[6])),
        ]);
        let expected = [(3, 5, How::Lost), (2, 6, How::Timer), (6, 7, How::Kept)];
        assert_eq!(links(&chain), expected);
    }

    #[test]
    fn chain_of_a_missing_reply_contains_the_crash() {
        let delivered = |message, from| EventKind::Delivered { message: EventId(message), from };
        let crashed = EventKind::Crashed { death: CrashCause::Machine, writes_lost: 0 };
        let chain = chain(vec![
            event(1, Some(A), None, sent(B)),
            event(2, Some(B), Some(1), delivered(1, A)),
            event(3, Some(B), Some(2), sent(A)),
            event(4, Some(A), Some(3), delivered(3, B)),
            event(5, Some(A), None, crashed),
            event(6, Some(B), Some(2), violated(&[2])),
        ]);
        let expected = [
            (1, 2, How::Message),
            (3, 4, How::Message),
            (4, 5, How::Kept),
            (2, 6, How::Kept),
            (5, 6, How::Missed),
        ];
        assert_eq!(links(&chain), expected);
    }

    #[test]
    fn long_chain_keeps_its_first_cause_and_counts_omitted_links() {
        let mut events = vec![event(1, Some(A), None, EventKind::Started { incarnation: 0 })];
        for n in 1..30 {
            let (from, to) = if n % 2 == 1 { (A, B) } else { (B, A) };
            events.push(event(2 * n, Some(from), Some(2 * n - 1), sent(to)));
            let got = EventKind::Delivered { message: EventId(2 * n), from };
            events.push(event(2 * n + 1, Some(to), Some(2 * n), got));
        }
        events.push(event(60, Some(B), Some(59), violated(&[59])));
        let chain = chain(events);
        assert_eq!(chain.links.len(), 12);
        let folded: usize = chain.links.iter().map(|link| link.folded).sum();
        // Each message has two links: its transit, and the time until the reply.
        assert_eq!((chain.links[0].from, folded), (EventId(1), 59 - 12));
    }

    #[test]
    fn event_without_violation_has_no_chain() {
        assert_eq!(chain(vec![event(1, Some(A), None, sent(B))]), Chain::default());
    }
}
