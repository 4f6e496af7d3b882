//! What the steps `drop` and `hold` have done. A trace has neither their filters, nor an event for
//! a message that a connection keeps repeating.

use std::collections::BTreeSet;

use sim_engine::{
    Action, Caption, Detail, Direct, EventKind, Filter, FilterAction, Meaning, NodeId, Selector,
    SelectorMatch, Step, Trace, TraceEvent,
};

/// A message that a filter has stopped.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Stopped {
    from: NodeId,
    to: NodeId,
    is_on_connection: bool,
}

/// Describes each of these steps as a fault, if it has stopped a message.
pub(super) fn declare<A>(steps: &[Step<A>], trace: &mut Trace) {
    for index in 0..trace.events.len() {
        let event = &trace.events[index];
        let EventKind::Step { step, meant, did, .. } = &event.what else { continue };
        let planned = usize::try_from(*step).ok().and_then(|step| steps.get(step));
        let Some(Action::Direct(rule)) = planned.map(|step| &step.action) else { continue };
        let mut meanings = trace.meanings(event).to_vec();
        if rule.action == FilterAction::Deliver {
            meanings.push(Meaning::Delivers);
            trace.declare(index, meanings);
            continue;
        }
        let stopped = stopped_by(&filter(rule, meant), &trace.events[index + 1..]);
        if stopped.is_empty() {
            continue;
        }
        meanings.push(Meaning::Fault { begins: clause(did, rule, &stopped), ends: None });
        // A trace does not show when another filter ends.
        if rule.action == FilterAction::Drop && rule.count.is_none() {
            meanings.extend(stopped.iter().map(|message| Meaning::HoldsUp {
                from: Some(vec![message.from]),
                to: Some(vec![message.to]),
            }));
        }
        trace.declare(index, meanings);
    }
}

fn filter(rule: &Direct, meant: &[SelectorMatch]) -> Filter {
    // A step lists the nodes of its selectors in their order, except those that it names.
    let mut matches = meant.iter();
    let mut nodes = |selector: &Selector| match selector {
        Selector::Node(node) => vec![*node],
        _ => matches.next().map(|found| found.node_specs.clone()).unwrap_or_default(),
    };
    let from = rule.from.as_ref().map(&mut nodes);
    let to = rule.to.as_ref().map(&mut nodes);
    Filter { action: rule.action, kind: rule.kind.clone(), from, to, left: rule.count }
}

fn stopped_by(filter: &Filter, later: &[TraceEvent]) -> BTreeSet<Stopped> {
    let is_release = |event: &TraceEvent| {
        filter.action == FilterAction::Hold
            && matches!(&event.what, EventKind::Step { did, .. } if did == "release")
    };
    let matching = later.iter().take_while(|event| !is_release(event)).filter_map(|event| {
        let EventKind::Sent { to, kind, link, .. } = &event.what else { return None };
        let from = event.node.filter(|from| filter.matches(*from, *to, kind))?;
        Some(Stopped { from, to: *to, is_on_connection: link.is_some() })
    });
    let most = filter.left.and_then(|count| usize::try_from(count).ok());
    matching.take(most.unwrap_or(usize::MAX)).collect()
}

fn clause(action: &str, rule: &Direct, stopped: &BTreeSet<Stopped>) -> Caption {
    let nodes = |end: fn(&Stopped) -> NodeId| {
        let distinct: BTreeSet<NodeId> = stopped.iter().map(end).collect();
        Detail::Nodes(distinct.into_iter().collect())
    };
    let mut values = vec![
        ("action", Detail::Text(action.to_owned())),
        ("senders", nodes(|message| message.from)),
    ];
    let Some(kind) = &rule.kind else {
        values.push(("receivers", nodes(|message| message.to)));
        let template = "the step `{action}` stops messages from {senders} to {receivers}";
        return Caption { template, values };
    };
    values.push(("kind", Detail::Text(kind.clone())));
    let template = if stopped.iter().any(|message| message.is_on_connection) {
        "the step `{action}` stops {kind} from {senders}, and later messages of the connection wait"
    } else {
        "the step `{action}` stops {kind} from {senders}"
    };
    Caption { template, values }
}
