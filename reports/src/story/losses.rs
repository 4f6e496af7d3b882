//! The decision by which acknowledged writes are lost.

use sim_engine::{Detail, EventKind, Meaning, NodeId, Trace, TraceEvent};

use super::cycles;
use crate::report::shows_at;

/// The least weight of a fact that decides, such as an election or a full synchronization.
const LOSS_CAUSE_WEIGHT_MIN: u8 = 78;
const DECISIONS_MAX: usize = 2;
/// The changes of role from a decision to the loss, such as replica, syncing and replica again.
const CHANGES_MAX: usize = 3;

/// The last decisions about the node at which a violation finds lost writes, the latest one first:
/// what has replaced them, and by which rule.
pub(super) fn decisions<'a>(trace: &'a Trace, violated: &TraceEvent) -> Vec<&'a TraceEvent> {
    let is_loss = |meaning: &Meaning| matches!(meaning, Meaning::LostWrites(_));
    let EventKind::Violated { witness, .. } = &violated.what else { return Vec::new() };
    let complete = shows_at(trace, violated).unwrap_or(violated);
    let Some(node) = complete.node else {
        return Vec::new();
    };
    if !trace.meanings(violated).iter().any(is_loss) {
        return Vec::new();
    }
    let acknowledged = witness.iter().min();
    let earlier = trace.events.iter().rev().skip_while(|event| event.at > complete.at);
    let since_write = earlier.take_while(|event| Some(&event.id) > acknowledged);
    // A crash ends what the node was told before.
    let in_this_life = since_write.take_while(|event| {
        event.node != Some(node) || !matches!(event.what, EventKind::Crashed { .. })
    });
    let mut decisions: Vec<&TraceEvent> =
        in_this_life.filter(|event| decides_about(event, node)).take(DECISIONS_MAX).collect();
    decisions.dedup_by(|earlier, later| cycles::are_alike(earlier, later));
    decisions.into_iter().map(|decision| effective(trace, decision, node, complete)).collect()
}

/// Several nodes can decide the same. The one counts whose message has changed the role of `node`.
fn effective<'a>(
    trace: &'a Trace,
    decision: &'a TraceEvent,
    node: NodeId,
    complete: &TraceEvent,
) -> &'a TraceEvent {
    let cause_of = |event: &TraceEvent| {
        let cause = event.cause?;
        // A snapshot has the id of its cause, and follows it.
        trace.events.iter().find(|earlier| earlier.id == cause)
    };
    let same_decision_behind = |change: &TraceEvent| {
        let sent = cause_of(change).and_then(cause_of)?;
        let step = sent.cause?;
        trace.events.iter().find(|fact| fact.cause == Some(step) && name(fact) == name(decision))
    };
    let earlier = trace.events.iter().rev().skip_while(|event| event.at > complete.at);
    let changes = earlier.filter(|event| {
        event.node == Some(node) && matches!(event.what, EventKind::StateChanged(_))
    });
    changes.take(CHANGES_MAX).find_map(same_decision_behind).unwrap_or(decision)
}

const fn name(event: &TraceEvent) -> Option<&'static str> {
    let EventKind::Fact(fact) = &event.what else { return None };
    Some(fact.name)
}

fn decides_about(event: &TraceEvent, node: NodeId) -> bool {
    let EventKind::Fact(fact) = &event.what else { return false };
    if fact.weight < LOSS_CAUSE_WEIGHT_MIN {
        return false;
    }
    let Some(caption) = fact.caption.as_ref() else {
        return false;
    };
    event.node == Some(node) || caption.values.iter().any(|(_, value)| *value == Detail::Node(node))
}
