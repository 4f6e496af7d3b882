//! The faults of a run as a list, without the choice that a story makes.

use sim_engine::faults::DiskCondition;
use sim_engine::{
    Action, CrashCause, Direct, DropCause, EventId, EventKind, FilterAction, Instant, Meaning,
    NodeId, Trace, TraceEvent,
};

use super::fault_words;
use crate::lang::{fragment, template, translate, translate_if_known};
use crate::sort::Sort;
use crate::words;

/// A fault or its end, on one node or on several at once.
#[derive(Clone, Debug)]
pub(crate) struct Told {
    pub(crate) at: Instant,
    pub(crate) events: Vec<EventId>,
    pub(crate) sentence: String,
}

/// What can happen to several nodes at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum OfNodes {
    Crash,
    Exit,
    Restart,
}

fn of_nodes(event: &TraceEvent) -> Option<OfNodes> {
    match event.what {
        EventKind::Crashed { death: CrashCause::Halt, .. } => Some(OfNodes::Exit),
        EventKind::Crashed { .. } => Some(OfNodes::Crash),
        EventKind::Started { incarnation: 1.. } => Some(OfNodes::Restart),
        _ => None,
    }
}

fn is_wipe(event: &TraceEvent) -> bool {
    matches!(&event.what, EventKind::Step { did, .. } if did == DiskCondition::Wipe.kind())
}

pub(crate) fn is_drop_rule(step: &TraceEvent) -> bool {
    let rule = Direct {
        action: FilterAction::Drop,
        kind: None,
        from: None,
        to: None,
        count: None,
        until: None,
    };
    matches!(&step.what, EventKind::Step { did, .. } if did == Action::<()>::Direct(rule).kind())
}

fn is_fault(event: &TraceEvent) -> bool {
    matches!(event.what, EventKind::FaultBegan(_) | EventKind::FaultEnded { .. })
        || of_nodes(event).is_some()
        || is_wipe(event)
}

/// The begins and ends of all faults, in order.
pub(crate) fn all(trace: &Trace) -> Vec<&TraceEvent> {
    let faults = trace.events.iter().filter(|event| is_fault(event));
    faults.filter(|event| !is_wipe(event) || !erased_by(event, trace).is_empty()).collect()
}

/// The nodes whose disks an event erases. A wipe has no effect on a node that runs.
pub(crate) fn erased_by(event: &TraceEvent, trace: &Trace) -> Vec<NodeId> {
    let EventKind::Step { meant, .. } = &event.what else { return Vec::new() };
    if !is_wipe(event) {
        return Vec::new();
    }

    let has_crashed = |node: &NodeId| {
        let mut earlier = trace.events.iter().rev().filter(|other| other.id < event.id);
        let last = earlier.find(|other| begins_or_ends(other, *node));
        last.is_some_and(|other| matches!(other.what, EventKind::Crashed { .. }))
    };
    meant.iter().flat_map(|found| &found.node_specs).copied().filter(has_crashed).collect()
}

/// True for the start or the crash of this node.
pub(crate) fn begins_or_ends(event: &TraceEvent, node: NodeId) -> bool {
    event.node == Some(node)
        && matches!(event.what, EventKind::Started { .. } | EventKind::Crashed { .. })
}

/// The begins of the faults that have not ended before an event.
pub(crate) fn in_force(trace: &Trace, at: EventId) -> Vec<&TraceEvent> {
    let mut open: Vec<&TraceEvent> = Vec::new();
    for event in trace.events.iter().take_while(|event| event.id < at) {
        match event.what {
            EventKind::FaultBegan(_) | EventKind::Crashed { .. } => open.push(event),
            EventKind::FaultEnded { began, .. } => open.retain(|fault| fault.id != began),
            EventKind::Started { .. } => {
                open.retain(|fault| of_nodes(fault).is_none() || fault.node != event.node);
            }
            _ => {}
        }
    }
    open
}

/// Those before a violation without which it does not occur.
pub(crate) fn needed<'a>(trace: &'a Trace, violation: &TraceEvent) -> Vec<&'a TraceEvent> {
    let EventKind::Violated { invariant, .. } = violation.what else { return Vec::new() };
    let earlier = trace.events.iter().take_while(|event| event.id <= violation.id);
    let steps = earlier.clone().filter(|event| matches!(event.what, EventKind::Step { .. }));
    let steps = steps.filter(|step| trace.meanings(step).contains(&Meaning::NeededFor(invariant)));
    let faults: Vec<&TraceEvent> = earlier.clone().filter(|event| is_fault(event)).collect();
    let mut needed = Vec::new();
    for step in steps {
        if is_drop_rule(step) {
            let is_dropped = |event: &&TraceEvent| {
                event.id > step.id
                    && matches!(event.what, EventKind::Dropped { why: DropCause::Directed, .. })
            };
            needed.extend(earlier.clone().find(is_dropped));
            continue;
        }
        let is_effect = |fault: &&&TraceEvent| fault.cause == Some(step.id) || fault.id == step.id;
        let effects = faults.iter().filter(is_effect);
        // A crash in a step comes later, and has the input of that step as its cause.
        let is_armed = |fault: &&&TraceEvent| {
            fault.id > step.id
                && of_nodes(fault) == Some(OfNodes::Crash)
                && fault.node.is_some_and(|node| nodes_of(step).contains(&node))
        };
        let has_effects = effects.clone().next().is_some();
        let armed = if has_effects { None } else { faults.iter().find(is_armed) };
        needed.extend(effects.chain(armed).copied());
    }
    // Without its begin, there would be no end of a fault.
    let ended = needed.iter().filter_map(|end| match end.what {
        EventKind::FaultEnded { began, .. } => Some(began),
        _ => None,
    });
    let ended: Vec<EventId> = ended.collect();
    let begins = faults.iter().filter(|fault| ended.contains(&fault.id));
    needed.extend(begins);
    needed.order_by(|fault| fault.id);
    needed.dedup_by_key(|fault| fault.id);
    needed
}

fn nodes_of(step: &TraceEvent) -> Vec<NodeId> {
    let EventKind::Step { meant, .. } = &step.what else { return Vec::new() };
    meant.iter().flat_map(|found| found.node_specs.iter().copied()).collect()
}

/// The sentence of an administrator's command, in the current language.
pub(crate) fn command(trace: &Trace, nodes: &[NodeId], command: &str) -> String {
    let names = words::and_list(&words::names(&trace.node_list, nodes));
    // A command is typed the same in every language, but some labels describe it in words.
    let sentence = template("An administrator sends `{command}` to {nodes}.")
        .replace("{nodes}", &translate(&names))
        .replace("{command}", &translate_if_known(command));
    fragment(sentence)
}

/// Describes faults, the simultaneous crashes or restarts of several nodes as one.
pub(crate) fn told(trace: &Trace, faults: &[&TraceEvent]) -> Vec<Told> {
    let is_joint = |a: &&TraceEvent, b: &&TraceEvent| {
        a.at == b.at && of_nodes(a).is_some() && of_nodes(a) == of_nodes(b)
    };
    let names = |nodes: &[NodeId]| words::and_list(&words::names(&trace.node_list, nodes));
    let tell = |group: &[&TraceEvent]| {
        let first = group[0];
        let nodes: Vec<NodeId> = group.iter().filter_map(|event| event.node).collect();
        let described = match &first.what {
            EventKind::FaultBegan(view) => fault_words::began(trace, first, view, None),
            EventKind::FaultEnded { fault, .. } => fault_words::ended(trace, first, fault),
            EventKind::Dropped { to, .. } => fault_words::Description::of(format!(
                "the scenario drops a message from {} to {}",
                names(&nodes),
                names(&[*to])
            )),
            EventKind::Step { .. } => fault_words::Description::of(format!(
                "the disk of {} is erased",
                names(&nodes_of(first))
            )),
            _ => {
                let verb = match (of_nodes(first), nodes.len()) {
                    (Some(OfNodes::Crash), 1) => "crashes",
                    (Some(OfNodes::Crash), _) => "crash",
                    (Some(OfNodes::Exit), 1) => "exits",
                    (Some(OfNodes::Exit), _) => "exit",
                    (_, 1) => "restarts",
                    (_, _) => "restart",
                };
                fault_words::Description::named(format!("{} {verb}", names(&nodes)))
            }
        };
        let events = group.iter().map(|event| event.id).collect();
        Told { at: first.at, events, sentence: described.sentence() }
    };
    faults.chunk_by(is_joint).map(tell).collect()
}
