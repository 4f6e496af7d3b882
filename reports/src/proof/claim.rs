//! What a proof shows: the two things that contradict each other, or what a node waits for.

use sim_engine::{
    Ending, EventId, EventKind, Evidence, Instant, Meaning, NodeId, Operation, Reply, Trace,
    TraceEvent,
};

use super::index::{Call, Index, Write, is_decision, is_input, key_of, written};
use crate::report::shows_at;

/// One side of a contradiction.
#[derive(Clone, Debug)]
pub(crate) struct Side<'t> {
    pub(crate) node: NodeId,
    pub(crate) event: &'t TraceEvent,
    /// What the node has or does.
    pub(crate) value: String,
    /// The client's write that it is about.
    pub(super) write: Option<Write>,
}

/// The evidence of a violation.
#[derive(Debug)]
pub(super) struct Claim<'t> {
    /// One or two; the violation is complete with the last one.
    pub(super) sides: Vec<Side<'t>>,
    /// The other witnesses, and what the sides rest on; the most important last.
    pub(super) others: Vec<&'t TraceEvent>,
}

fn declared<'t>(trace: &'t Trace, violated: &TraceEvent) -> Vec<&'t Evidence> {
    let evidence = |meaning: &'t Meaning| match meaning {
        Meaning::Evidence(evidence) => Some(&**evidence),
        _ => None,
    };
    trace.meanings(violated).iter().filter_map(evidence).collect()
}

fn witnesses(violated: &TraceEvent) -> &[EventId] {
    if let EventKind::Violated { witness, .. } = &violated.what { witness } else { &[] }
}

/// The time up to which a proof can refer to events. A reply that follows the violation is no cause.
pub(super) fn end(trace: &Trace, violated: &TraceEvent) -> Instant {
    let complete = shows_at(trace, violated).unwrap_or(violated).at;
    let stated: Vec<EventId> = declared(trace, violated).iter().map(|side| side.event).collect();
    let is_needed = |event: &&TraceEvent| {
        !matches!(event.what, EventKind::Finished { .. } | EventKind::Invoked { .. })
            && (stated.contains(&event.id) || witnesses(violated).contains(&event.id))
    };
    trace.events.iter().filter(is_needed).map(|event| event.at).fold(complete, Instant::max)
}

impl<'t> Claim<'t> {
    /// The evidence that the invariant states, or else its first and its last witness.
    pub(super) fn of(index: &Index<'t>, violated: &'t TraceEvent) -> Self {
        let shown = shows_at(index.trace, violated).map(|event| event.id);
        let ids = witnesses(violated).iter().copied().chain(shown);
        let events = ids.filter_map(|id| index.get(id)).filter(|event| event.node.is_some());
        let mut others: Vec<&TraceEvent> = Vec::new();
        // An operation counts once, with its last event.
        for event in events {
            let call = index.operation(event);
            let event = call.map_or(event, |call| call.finished.unwrap_or(call.invoked));
            others.retain(|known| known.id != event.id);
            others.push(event);
        }
        let stated = declared(index.trace, violated).into_iter();
        let mut sides: Vec<Side<'t>> =
            stated.filter_map(|side| Side::stated(index, side)).collect();
        if sides.is_empty() {
            let step = violated.cause.and_then(|cause| index.get(cause));
            let last = others.last().copied().or(step);
            let first = others.first().copied().filter(|_| others.len() > 1);
            sides.extend(first.into_iter().chain(last).filter_map(|event| Side::of(index, event)));
        }
        let mut others = [context(index, violated, &sides), others].concat();
        others.retain(|event| sides.iter().all(|side| side.event.id != event.id));
        Self { sides, others }
    }
}

/// What an invariant with one side compares it with: the previous update of the key of an operation,
/// or else the last decision of the node. Each other node that it names has its last step, too.
fn context<'t>(
    index: &Index<'t>,
    violated: &TraceEvent,
    sides: &[Side<'t>],
) -> Vec<&'t TraceEvent> {
    let Some(last) = sides.last() else { return Vec::new() };
    let step = index.step_of(last.event).id;
    let earlier = || index.back_from(step).filter(move |event| event.id < step);
    let is_telling = |event: &&TraceEvent| {
        is_decision(event) || matches!(event.what, EventKind::StateChanged(_))
    };
    let latest = |node| earlier().filter(|event| event.node == Some(node)).find(is_telling);
    let mut named = index.named_nodes(violated);
    named.retain(|node| !index.is_client(*node) && sides.iter().all(|side| side.node != *node));
    let mut events: Vec<&TraceEvent> = named.into_iter().take(2).filter_map(latest).collect();
    let own = match index.operation(last.event) {
        _ if sides.len() > 1 => None,
        Some(call) => {
            let is_rival = |event: &&TraceEvent| {
                matches!(&event.what, EventKind::Invoked { op, operation } if *op != call.op
                    && !matches!(operation, Operation::Read { .. })
                    && key_of(operation) == key_of(call.operation))
            };
            let rival = earlier().find(is_rival).and_then(|invoked| index.operation(invoked));
            rival.map(|rival| rival.finished.unwrap_or(rival.invoked))
        }
        None => latest(last.node),
    };
    events.extend(own);
    events
}

impl<'t> Side<'t> {
    fn stated(index: &Index<'t>, evidence: &Evidence) -> Option<Self> {
        let event = index.get(evidence.event)?;
        let call = index.operation(event);
        let event = call.and_then(|call| call.finished).unwrap_or(event);
        let value = match call {
            Some(call) if evidence.value.is_empty() => call.text(),
            _ => evidence.value.clone(),
        };
        let write = evidence.write.or_else(|| write_of(&call?));
        Some(Self { node: evidence.node, event, value, write })
    }

    pub(super) fn of(index: &Index<'t>, event: &'t TraceEvent) -> Option<Self> {
        let node = event.node?;
        if let Some(call) = index.operation(event) {
            return Some(Self { node, event, value: call.text(), write: write_of(&call) });
        }
        // Of a whole step, its most important fact says most.
        let facts = index.effects(event).filter_map(|effect| match &effect.what {
            EventKind::Fact(fact) if is_input(event) => Some((fact.weight, effect)),
            _ => None,
        });
        let is_fault = matches!(event.what, EventKind::Crashed { .. } | EventKind::Started { .. });
        let told = facts.max_by_key(|(weight, _)| *weight).filter(|_| !is_fault);
        let told = told.map_or(event, |(_, fact)| fact);
        let value = index.caption(told).or_else(|| index.predicate(told));
        let value = value.unwrap_or_else(|| "takes a step".to_owned());
        Some(Self { node, event, value, write: None })
    }
}

/// The value that an operation has written, or has read.
fn write_of(call: &Call<'_>) -> Option<Write> {
    let (Operation::Read { key }, Some(finished)) = (call.operation, call.finished) else {
        return written(call.operation);
    };
    match &finished.what {
        EventKind::Finished { ending: Ending::Ok(Reply::Value(value)), .. } => {
            Some((*key, (*value)?))
        }
        _ => None,
    }
}
