//! Users' code declares neither its decisions nor the values in its messages. Its deciding steps
//! are found from what it sends, and from the values that it exposes.

use std::collections::{BTreeSet, VecDeque};

use sim_engine::{EventKind, Meaning, NodeId, NodeView, Operation, TraceEvent};

use super::claim::Claim;
use super::index::{Index, is_loss, receiver};
use crate::report::Report;
use crate::sort::Sort;

/// Each run of users' code has one of these invariants: in Rust, and in other programs.
const INVARIANTS: [&str; 2] = ["no-panic", "node-protocol"];
/// The messages of an update that are followed.
const FOLLOWED_MAX: usize = 500;
const LOSSES_MAX: usize = 3;
const CHANGES_MAX: usize = 6;

pub(super) fn runs_in(report: &Report) -> bool {
    report.outcome.invariants.iter().any(|result| INVARIANTS.contains(&result.name))
}

/// The lines that a program has written to stderr in a step.
pub(super) fn logged<'t>(index: &Index<'t>, step: &TraceEvent) -> Vec<&'t str> {
    let lines = index.trace.meanings(step).iter().filter_map(|meaning| match meaning {
        Meaning::Logs(line) => Some(line.as_str()),
        _ => None,
    });
    lines.collect()
}

/// True for a step of a client of users' code. The first line of its row has all its values.
pub(super) fn is_of_client(index: &Index<'_>, step: &TraceEvent) -> bool {
    index.is_own_code && step.node.is_some_and(|node| index.is_client(node))
}

/// The lost messages that follow from the update of a claim, one for each server that none of its
/// other messages has reached.
pub(super) fn losses<'t>(index: &Index<'t>, claim: &Claim<'t>) -> Vec<&'t TraceEvent> {
    let calls = claim.sides.iter().filter_map(|side| index.operation(side.event));
    let updates = calls.filter(|call| !matches!(call.operation, Operation::Read { .. }));
    let Some(update) = updates.map(|call| call.invoked).next() else { return Vec::new() };
    let direct = losses_after(index, update, false);
    if direct.is_empty() { losses_after(index, update, true) } else { direct }
}

/// Follows the messages of a step. `with_timers` also follows those of the next timer of each
/// server that they reach, which can send the update in a batch.
fn losses_after<'t>(
    index: &Index<'t>,
    update: &'t TraceEvent,
    with_timers: bool,
) -> Vec<&'t TraceEvent> {
    let mut steps = VecDeque::from([update]);
    let mut reached = BTreeSet::new();
    let mut lost = Vec::new();
    for _ in 0..FOLLOWED_MAX {
        let Some(step) = steps.pop_front() else { break };
        for sent in index.effects(step) {
            let Some(to) = receiver(sent).filter(|to| !index.is_client(*to)) else { continue };
            let Some(end) = index.end_of(sent) else { continue };
            if is_loss(end) {
                lost.push((to, sent));
            } else {
                if reached.insert(to) && with_timers {
                    steps.extend(next_sending_timer(index, end));
                }
                steps.push_back(end);
            }
        }
    }
    // The timer of another server need not pass the update on.
    if with_timers {
        reached.clear();
    }
    lost.retain(|(to, _)| reached.insert(*to));
    lost.into_iter().map(|(_, sent)| sent).take(LOSSES_MAX).collect()
}

/// The first timer of the same node after a step that sends a message.
fn next_sending_timer<'t>(index: &Index<'t>, step: &TraceEvent) -> Option<&'t TraceEvent> {
    index.after(step.id).find(|later| {
        later.node == step.node
            && matches!(later.what, EventKind::TimerFired { .. })
            && index.effects(later).any(|effect| receiver(effect).is_some())
    })
}

/// The last change of each exposed value that a violation is about, the latest first. The nodes
/// that it names come before the others.
pub(super) fn last_changes<'t>(index: &Index<'t>, violated: &TraceEvent) -> Vec<&'t TraceEvent> {
    let mut changes: Vec<&TraceEvent> = Vec::new();
    for name in subjects(index, violated) {
        changes
            .extend(index.trace.node_list.ids().filter_map(|node| last_change(index, node, name)));
    }
    let named = index.named_nodes(violated);
    changes.order_by(|step| (step.node.is_some_and(|node| named.contains(&node)), step.id));
    changes.dedup_by_key(|step| step.id);
    changes.into_iter().rev().take(CHANGES_MAX).collect()
}

/// The values that a violation names, or else those in which the servers differ.
fn subjects(index: &Index<'_>, violated: &TraceEvent) -> BTreeSet<&'static str> {
    let EventKind::Violated { invariant, why, .. } = &violated.what else { return BTreeSet::new() };
    let servers = index.trace.node_list.ids().filter(|node| !index.is_client(*node));
    let views: Vec<&NodeView> = servers.filter_map(|node| index.view(node, violated.id)).collect();
    let all = views.iter().flat_map(|view| &view.rows).map(|row| row.name);
    let text = format!("{invariant} {why}");
    let words: Vec<&str> = text.split(|it: char| !it.is_alphanumeric() && it != '_').collect();
    let named: BTreeSet<&str> = all.clone().filter(|name| words.contains(name)).collect();
    if !named.is_empty() {
        return named;
    }
    all.filter(|name| views.iter().any(|view| value(view, name) != value(views[0], name))).collect()
}

fn last_change<'t>(index: &Index<'t>, node: NodeId, name: &str) -> Option<&'t TraceEvent> {
    let mut own = index.steps_back_from(index.events.last()?.id).filter(|it| it.node == Some(node));
    own.find(|step| {
        index.views_around(step).is_some_and(|[old, new]| value(old, name) != value(new, name))
    })
}

fn value<'v>(view: &'v NodeView, name: &str) -> Option<&'v str> {
    view.rows.iter().find(|row| row.name == name).map(|row| row.value.as_str())
}
