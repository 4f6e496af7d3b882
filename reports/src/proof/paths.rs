//! Provenance: the steps and messages through which the values of a claim came about.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{EventId, EventKind, NodeId, TraceEvent};

use super::claim::{Claim, Side};
use super::index::{Index, Write};

/// The number of a value, which selects its color; `None` for what only accompanies the values.
pub(crate) type Hue = Option<u8>;

/// The values of one step that get a path of their own.
const WRITES_MAX: usize = 2;
/// The other receivers of a broadcast that are drawn.
const SIBLINGS_MAX: usize = 2;

/// A drawn message.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrow<'t> {
    /// The step that has sent it.
    pub(crate) from: &'t TraceEvent,
    pub(crate) sent: &'t TraceEvent,
    /// Its arrival or its loss.
    pub(crate) end: &'t TraceEvent,
    pub(crate) hue: Hue,
}

/// The part of a run that a proof refers to.
#[derive(Debug, Default)]
pub(crate) struct Paths<'t> {
    /// The inputs of the steps, by their ids.
    pub(crate) steps: BTreeMap<EventId, (&'t TraceEvent, Hue)>,
    /// By the ids of their ends.
    pub(crate) arrows: BTreeMap<EventId, Arrow<'t>>,
    /// The values in the order of their colors; `None` for a side that is no write.
    values: Vec<Option<Write>>,
    /// The color of each side.
    pub(crate) hues: Vec<Hue>,
}

/// How much of its causes a proof shows.
#[derive(Clone, Copy, Debug)]
pub(super) struct Depth {
    /// The messages of a path.
    pub(super) hops: usize,
    /// Whether the other requests of a round are shown, with their replies.
    pub(super) has_rounds: bool,
}

impl<'t> Paths<'t> {
    pub(super) fn of(index: &Index<'t>, claim: &Claim<'t>, depth: Depth) -> Self {
        let mut paths = Self::default();
        let writes: Vec<Vec<Write>> = claim.sides.iter().map(|side| writes(index, side)).collect();
        for (side, writes) in claim.sides.iter().zip(&writes) {
            // Both sides can depend on one write, but they have different colors.
            let own = writes.last().copied().filter(|write| !paths.values.contains(&Some(*write)));
            let hue = paths.hue_of(side.write.or(own));
            paths.hues.push(hue);
        }
        for write in writes.concat() {
            paths.hue_of(Some(write));
        }
        for (side, hue) in claim.sides.iter().zip(paths.hues.clone()) {
            paths.add_event(index, side.event, hue);
            paths.follow_triggers(index, side.event, hue, depth);
            if let Some(end) = index.end_of(side.event) {
                paths.add_message(index, end, hue);
            }
        }
        for (side, writes) in claim.sides.iter().zip(&writes) {
            for write in writes {
                paths.follow_write(index, *write, side.node, side.event.id, depth.hops);
            }
        }
        // Two sides need nothing that has ended before their paths begin.
        let first = paths.steps.keys().next().copied().filter(|_| claim.sides.len() > 1);
        let others = claim.others.iter().filter(|event| first.is_none_or(|first| event.id > first));
        for event in others.rev().take(depth.hops / 2) {
            paths.add_event(index, event, None);
            // A request and its reply, or else the message that has caused the event.
            let hops = if index.operation(event).is_some() { depth.hops.min(4) } else { 1 };
            paths.follow_triggers(index, event, None, Depth { hops, has_rounds: false });
        }
        if let Some(last) = claim.sides.iter().map(|side| side.event.id).max() {
            for write in writes.concat() {
                paths.add_whereabouts(index, write, last);
            }
        }
        paths
    }

    /// The events of a claim, each with the message that has caused it.
    pub(super) fn of_events(index: &Index<'t>, claim: &Claim<'t>, depth: Depth) -> Self {
        let mut paths = Self::default();
        let hue = paths.hue_of(None);
        paths.hues.push(hue);
        let sides = claim.sides.iter().map(|side| (side.event, hue));
        let others = claim.others.iter().rev().take(depth.hops / 2).map(|event| (*event, None));
        for (event, hue) in sides.chain(others) {
            paths.add_event(index, event, hue);
            paths.add_message(index, index.step_of(event), hue);
        }
        paths
    }

    fn hue_of(&mut self, write: Option<Write>) -> Hue {
        let known = self.values.iter().position(|value| write.is_some() && *value == write);
        let position = known.unwrap_or_else(|| {
            self.values.push(write);
            self.values.len() - 1
        });
        position.try_into().ok()
    }

    /// The nodes that take part.
    pub(super) fn nodes(&self) -> BTreeSet<NodeId> {
        let receivers = self.arrows.values().filter_map(|arrow| match arrow.sent.what {
            EventKind::Sent { to, .. } => Some(to),
            _ => None,
        });
        self.steps.values().filter_map(|(step, _)| step.node).chain(receivers).collect()
    }

    /// Adds the step of an event. An operation comes with its invocation.
    pub(super) fn add_event(&mut self, index: &Index<'t>, event: &'t TraceEvent, hue: Hue) {
        let invoked = index.operation(event).map(|call| call.invoked);
        for step in invoked.into_iter().chain([index.step_of(event)]) {
            let (_, known) = self.steps.entry(step.id).or_insert((step, hue));
            *known = known.or(hue);
        }
    }

    /// Adds a message by its arrival or loss. Returns the event that has sent it.
    pub(super) fn add_message(
        &mut self,
        index: &Index<'t>,
        end: &'t TraceEvent,
        hue: Hue,
    ) -> Option<&'t TraceEvent> {
        let sent = index.sent(end)?;
        // A message that carries a value of the claim has its color.
        let is_carried = |value: &Option<Write>| index.carried(sent).any(|own| Some(own) == *value);
        let is_own = hue.is_some_and(|hue| is_carried(&self.values[usize::from(hue)]));
        let carried = self.values.iter().rposition(is_carried).filter(|_| !is_own);
        let hue = carried.and_then(|position| position.try_into().ok()).or(hue);
        self.arrows.entry(end.id).or_insert(Arrow { from: index.step_of(sent), sent, end, hue });
        self.add_event(index, sent, hue);
        if matches!(end.what, EventKind::Delivered { .. }) {
            self.add_event(index, end, hue);
        }
        Some(sent)
    }

    /// Goes back from an event, from each step to the message that has begun it.
    pub(super) fn follow_triggers(
        &mut self,
        index: &Index<'t>,
        event: &'t TraceEvent,
        hue: Hue,
        depth: Depth,
    ) {
        let began = index.operation(event).map(|call| call.invoked.id);
        let mut step = index.step_of(event);
        for _ in 0..depth.hops {
            let Some(sent) = self.add_message(index, input_behind(index, step), hue) else {
                return;
            };
            let request = input_behind(index, index.step_of(sent));
            if depth.has_rounds
                && let Some(request) = index.sent(request).filter(|sent| sent.node == step.node)
            {
                self.add_round(index, request, event.id, hue);
            }
            step = index.step_of(sent);
            // The requests of a client begin with its operation, whatever has triggered them.
            let is_of_client = step.node.is_some_and(|node| index.is_client(node));
            let is_invoked = |event: &&TraceEvent| {
                event.node == step.node && matches!(event.what, EventKind::Invoked { .. })
            };
            let invoked = index.back_from(sent.id).take_while(|_| is_of_client).find(is_invoked);
            if let Some(invoked) = invoked {
                self.add_event(index, invoked, hue);
            }
            if began.max(invoked.map(|event| event.id)).is_some_and(|began| step.id <= began) {
                return;
            }
        }
    }

    /// Adds the requests that were sent together with one: those that were answered before `until`,
    /// or else those that were lost.
    fn add_round(&mut self, index: &Index<'t>, request: &'t TraceEvent, until: EventId, hue: Hue) {
        let is_sibling =
            |other: &&TraceEvent| other.id != request.id && kind(other) == kind(request);
        let siblings = index.effects(index.step_of(request)).filter(is_sibling);
        let ends: Vec<&TraceEvent> = siblings.filter_map(|sent| index.end_of(sent)).collect();
        let reply = |arrival: &'t TraceEvent| {
            let mut replies = index.effects(arrival).filter(|sent| receiver(sent) == request.node);
            let end = index.end_of(replies.next()?)?;
            (end.id <= until && matches!(end.what, EventKind::Delivered { .. })).then_some(end)
        };
        let answered = ends.iter().filter_map(|arrival| Some(vec![*arrival, reply(arrival)?]));
        let lost = ends.iter().filter(|end| is_loss(end) && end.id <= until).map(|end| vec![*end]);
        for end in answered.chain(lost).take(SIBLINGS_MAX).flatten() {
            self.add_message(index, end, hue);
        }
    }

    /// Goes back from a node that has a value, to the operation that has written it.
    fn follow_write(
        &mut self,
        index: &Index<'t>,
        write: Write,
        mut node: NodeId,
        mut until: EventId,
        hops: usize,
    ) {
        let hue = self.hue_of(Some(write));
        let is_origin = |event: &&TraceEvent| {
            matches!(&event.what, EventKind::Invoked { operation, .. }
                if super::index::written(operation) == Some(write))
        };
        let Some(origin) = index.back_from(until).find(is_origin) else { return };
        self.add_event(index, origin, hue);
        for _ in 0..hops {
            let arrival =
                first_arrival(index, write, node, until).filter(|_| Some(node) != origin.node);
            let Some(sent) = arrival.and_then(|end| self.add_message(index, end, hue)) else {
                return;
            };
            node = sent.node.unwrap_or(node);
            until = sent.id;
        }
    }

    /// Shows for each server of the proof how it has got a value, or how it has missed it.
    fn add_whereabouts(&mut self, index: &Index<'t>, write: Write, until: EventId) {
        let hue = self.hue_of(Some(write));
        let nodes = self.nodes();
        for node in nodes.iter().copied().filter(|node| !index.is_client(*node)) {
            let is_missed = |end: &&TraceEvent| {
                let sent = index.sent(end).filter(|_| is_loss(end));
                sent.is_some_and(|sent| receiver(sent) == Some(node) && carries(index, sent, write))
            };
            let missed = || index.back_from(until).filter(is_missed).last();
            let end = first_arrival(index, write, node, until).or_else(missed);
            let sender = |end: &TraceEvent| index.sent(end)?.node;
            if let Some(end) = end.filter(|end| sender(end).is_some_and(|id| nodes.contains(&id))) {
                self.add_message(index, end, hue);
            }
        }
    }
}

/// The write of a side, or else the latest ones on which its step depends.
fn writes<'t>(index: &Index<'t>, side: &Side<'t>) -> Vec<Write> {
    if side.write.is_some() || index.operation(side.event).is_some() {
        return Vec::from_iter(side.write);
    }
    let step = index.step_of(side.event);
    let carriers = index.sent(step).into_iter().chain([side.event]);
    let mut writes: Vec<Write> = Vec::new();
    for write in carriers.flat_map(|event| index.carried(event)) {
        writes.retain(|known| *known != write);
        writes.push(write);
    }
    writes.split_off(writes.len().saturating_sub(WRITES_MAX))
}

/// The input that has led to a step: the end of a sync continues the step that has written.
fn input_behind<'t>(index: &Index<'t>, step: &'t TraceEvent) -> &'t TraceEvent {
    if !matches!(step.what, EventKind::Synced { .. }) {
        return step;
    }
    let is_write = |event: &&TraceEvent| {
        event.node == step.node && matches!(event.what, EventKind::Written { .. })
    };
    index.back_from(step.id).find(is_write).map_or(step, |write| index.step_of(write))
}

/// The first message that has brought a value to a node.
fn first_arrival<'t>(
    index: &Index<'t>,
    write: Write,
    node: NodeId,
    until: EventId,
) -> Option<&'t TraceEvent> {
    let earlier = index.events.iter().copied().take_while(|event| event.id <= until);
    let mut arrivals = earlier.filter(|event| event.node == Some(node) && !is_loss(event));
    arrivals.find(|end| index.sent(end).is_some_and(|sent| carries(index, sent, write)))
}

fn carries(index: &Index<'_>, sent: &TraceEvent, write: Write) -> bool {
    index.carried(sent).any(|own| own == write)
}

pub(super) const fn is_loss(end: &TraceEvent) -> bool {
    matches!(end.what, EventKind::Dropped { .. })
}

pub(super) const fn receiver(sent: &TraceEvent) -> Option<NodeId> {
    if let EventKind::Sent { to, .. } = sent.what { Some(to) } else { None }
}

const fn kind(sent: &TraceEvent) -> Option<&'static str> {
    if let EventKind::Sent { kind, .. } = sent.what { Some(kind) } else { None }
}
