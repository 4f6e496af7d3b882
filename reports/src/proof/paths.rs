//! Provenance: the steps through which the values of a claim came about.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{EventId, EventKind, NodeId, TraceEvent};

use super::claim::{Claim, Side};
use super::index::{Index, Write, is_loss, is_routine, kind, receiver};
use crate::sort::IntoSet;

/// The values of one step that get a path of their own.
const WRITES_MAX: usize = 2;
/// The earlier replies of one decision that are shown.
const COUNTED_MAX: usize = 3;
/// The syncs and timers through which a step can continue an earlier one.
const WAITS_MAX: usize = 3;

/// Steps of a run, by the ids of their inputs.
#[derive(Clone, Debug, Default)]
pub(super) struct Paths<'t> {
    pub(super) steps: BTreeMap<EventId, &'t TraceEvent>,
}

impl<'t> Paths<'t> {
    /// The sides, and the way of their messages and values for so many hops.
    pub(super) fn of(index: &Index<'t>, claim: &Claim<'t>, hops: usize) -> Self {
        let mut paths = Self::default();
        let writes: Vec<Vec<Write>> = claim.sides.iter().map(|side| writes(index, side)).collect();
        for (side, writes) in claim.sides.iter().zip(&writes) {
            paths.add_event(index, side.event);
            paths.follow_triggers(index, side.event, hops);
            if let Some(end) = index.end_of(side.event) {
                paths.add_message(index, end);
            }
            for write in writes {
                paths.follow_write(index, *write, side.node, side.event.id, hops);
            }
        }
        // Two sides need nothing that has ended before their paths begin.
        let first = if claim.sides.len() > 1 { paths.steps.keys().next().copied() } else { None };
        let others = claim.others.iter().filter(|event| first.is_none_or(|first| event.id > first));
        // Of many lost writes, one tells enough.
        let mut shapes: BTreeSet<_> =
            claim.sides.iter().map(|side| index.shape(index.step_of(side.event))).into_set();
        let is_news = |event: &&&'t TraceEvent| {
            index.operation(event).is_some() || shapes.insert(index.shape(index.step_of(event)))
        };
        for event in others.rev().filter(is_news).take(hops / 2) {
            paths.add_event(index, event);
            // A request and its reply, or else the message that has caused the event.
            let hops = if index.operation(event).is_some() { hops.min(4) } else { 1 };
            paths.follow_triggers(index, event, hops);
        }
        if let Some(last) = claim.sides.iter().map(|side| side.event.id).max() {
            for write in writes.concat() {
                paths.add_whereabouts(index, write, last);
            }
        }
        paths
    }

    /// The nodes that take part.
    pub(super) fn nodes(&self) -> BTreeSet<NodeId> {
        self.steps.values().filter_map(|step| step.node).collect()
    }

    pub(super) fn add_step(&mut self, step: &'t TraceEvent) {
        self.steps.insert(step.id, step);
    }

    /// Adds the step of an event. An operation comes with its invocation.
    pub(super) fn add_event(&mut self, index: &Index<'t>, event: &'t TraceEvent) {
        if let Some(call) = index.operation(event) {
            self.add_step(call.invoked);
        }
        self.add_step(index.step_of(event));
    }

    /// Adds a message by its arrival or loss. Returns the event that has sent it.
    pub(super) fn add_message(
        &mut self,
        index: &Index<'t>,
        end: &'t TraceEvent,
    ) -> Option<&'t TraceEvent> {
        let sent = index.sent(end)?;
        self.add_event(index, sent);
        if !is_loss(end) {
            self.add_step(end);
        }
        Some(sent)
    }

    /// Goes back from an event, from each step to the message that has begun it.
    pub(super) fn follow_triggers(
        &mut self,
        index: &Index<'t>,
        event: &'t TraceEvent,
        hops: usize,
    ) {
        let began = index.operation(event).map(|call| call.invoked.id);
        let mut step = index.step_of(event);
        for _ in 0..hops {
            let input = input_behind(index, step);
            self.add_step(input);
            // The causes of a heartbeat are only further heartbeats.
            if index.sent(input).is_some_and(is_routine) {
                return;
            }
            let Some(sent) = self.add_message(index, input) else { return };
            step = index.step_of(sent);
            // The requests of a client begin with its operation, whatever has triggered them.
            let is_of_client = step.node.is_some_and(|node| index.is_client(node));
            let is_invoked = |event: &&TraceEvent| {
                event.node == step.node && matches!(event.what, EventKind::Invoked { .. })
            };
            let invoked = index.back_from(sent.id).take_while(|_| is_of_client).find(is_invoked);
            if let Some(invoked) = invoked {
                self.add_step(invoked);
            }
            if began.max(invoked.map(|event| event.id)).is_some_and(|began| step.id <= began) {
                return;
            }
        }
    }

    /// Adds the votes or replies that a step has counted besides its own message: those of the
    /// same kind since the request. They can be copies, or belong to an earlier request.
    pub(super) fn add_counted(&mut self, index: &Index<'t>, step: &'t TraceEvent) {
        let last = input_behind(index, step);
        let Some(reply) = index.sent(last) else { return };
        let request = index.sent(input_behind(index, index.step_of(reply)));
        let is_role = |event: &&TraceEvent| {
            event.node == last.node && matches!(event.what, EventKind::StateChanged(_))
        };
        let since = match request.filter(|request| request.node == last.node) {
            Some(request) => request,
            // Some votes are sent without a request.
            None if index.effects(step).any(|effect| is_role(&effect)) => {
                let Some(role) = index.back_from(last.id).find(is_role) else { return };
                role
            }
            None => return,
        };
        let earlier = index.back_from(last.id).skip(1).take_while(|event| event.id > since.id);
        let counted = earlier.filter(|event| {
            let is_alike = index.sent(event).is_some_and(|sent| kind(sent) == kind(reply));
            is_alike && event.node == last.node && !is_loss(event)
        });
        self.add_message(index, last);
        for arrival in counted.take(COUNTED_MAX) {
            self.add_message(index, arrival);
        }
    }

    /// Adds what a decision on a timer has counted: the last message that is no routine, and those
    /// of its kind from other senders.
    pub(super) fn add_last_heard(&mut self, index: &Index<'t>, step: &'t TraceEvent) {
        let own = index.back_from(step.id).filter(|it| it.node == step.node && !is_loss(it));
        let arrivals = own.filter_map(|arrival| Some((arrival, index.sent(arrival)?)));
        let mut news = arrivals.filter(|(_, sent)| !is_routine(sent)).peekable();
        let wanted = news.peek().and_then(|(_, sent)| kind(sent));
        let mut senders = BTreeSet::new();
        let alike = news.take_while(|(_, sent)| kind(sent) == wanted && senders.insert(sent.node));
        for (arrival, _) in alike.take(COUNTED_MAX) {
            self.add_step(arrival);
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
        let is_origin = |event: &&TraceEvent| {
            matches!(&event.what, EventKind::Invoked { operation, .. }
                if super::index::written(operation) == Some(write))
        };
        let Some(origin) = index.back_from(until).find(is_origin) else { return };
        self.add_step(origin);
        for _ in 0..hops {
            if Some(node) == origin.node {
                return;
            }
            let arrival = first_arrival(index, write, node, until);
            let Some(sent) = arrival.and_then(|end| self.add_message(index, end)) else { return };
            node = sent.node.unwrap_or(node);
            until = sent.id;
        }
    }

    /// Shows for each server of the paths how it has got a value, or how it has missed it.
    fn add_whereabouts(&mut self, index: &Index<'t>, write: Write, until: EventId) {
        let nodes = self.nodes();
        for node in nodes.iter().copied().filter(|node| !index.is_client(*node)) {
            let is_missed = |end: &&TraceEvent| {
                let sent = if is_loss(end) { index.sent(end) } else { None };
                sent.is_some_and(|sent| receiver(sent) == Some(node) && carries(index, sent, write))
            };
            let missed = || index.back_from(until).filter(is_missed).last();
            let end = first_arrival(index, write, node, until).or_else(missed);
            let sender = |end: &TraceEvent| index.sent(end)?.node;
            if let Some(end) = end.filter(|end| sender(end).is_some_and(|id| nodes.contains(&id))) {
                self.add_message(index, end);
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

/// The input that has led to a step. The end of a sync continues the step that has written. In a
/// node that shows no state, a timer continues a step that has read a message: its task has slept.
fn input_behind<'t>(index: &Index<'t>, step: &'t TraceEvent) -> &'t TraceEvent {
    let mut nearest = step;
    let mut input = step;
    for _ in 0..WAITS_MAX {
        let Some(earlier) = began_wait(index, input) else { break };
        let is_sync = matches!(input.what, EventKind::Synced { .. });
        input = index.step_of(earlier);
        if index.sent(input).is_some_and(|sent| !is_routine(sent)) {
            return input;
        }
        if is_sync && nearest.id == step.id {
            nearest = input;
        }
    }
    nearest
}

/// The write for which a sync ends, or the setting of a timer that expires.
fn began_wait<'t>(index: &Index<'t>, input: &TraceEvent) -> Option<&'t TraceEvent> {
    let mut own = index.back_from(input.id).filter(|event| event.node == input.node);
    match input.what {
        EventKind::Synced { .. } => {
            own.find(|event| matches!(event.what, EventKind::Written { .. }))
        }
        EventKind::TimerFired { timer, waited } if !index.shows_state(input) => {
            let mut recent = own.take_while(|event| input.at.since(event.at) <= waited);
            recent.find(|event| {
                let is_set =
                    matches!(event.what, EventKind::TimerSet { timer: own, .. } if own == timer);
                is_set && input.at.since(event.at) == waited
            })
        }
        _ => None,
    }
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
