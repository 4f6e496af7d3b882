//! The few sentences of a proof, each at a step that is drawn.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use sim_engine::{EventId, EventKind, Meaning, NodeId, TraceEvent, WaitKind};

use super::claim::Claim;
use super::index::Index;
use super::paths::{Arrow, Paths, is_loss, receiver};
use super::phrases::label;
use crate::sort::Sort;
use crate::story::words;

const SENTENCES_MAX: usize = 5;
/// The records and the changed values that a sentence names.
const NAMED_MAX: usize = 2;

/// A sentence at its step.
#[derive(Clone, Debug)]
pub(crate) struct Sentence<'t> {
    pub(crate) step: &'t TraceEvent,
    pub(crate) text: String,
    pub(crate) topic: Topic,
}

/// What a sentence is about, from the least to the most important.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Topic {
    /// A fact with this weight.
    Fact(u8),
    /// What a restart has changed, or a message that has overtaken another.
    Accident,
    /// A fact in the step of a side.
    Side,
    /// Why an attempt has failed.
    Obstacle,
    /// The records that a crash has taken.
    Loss,
    /// The first effect of a mutant.
    Bug,
}

/// In the order of their steps. The facts of the `quiet` steps are not told.
pub(super) fn of<'t>(
    index: &Index<'t>,
    claim: &Claim<'t>,
    paths: &Paths<'t>,
    quiet: &BTreeSet<EventId>,
    is_liveness: bool,
) -> Vec<Sentence<'t>> {
    let steps = paths.steps.values().map(|(step, _)| *step);
    let mut all: Vec<Sentence<'t>> = Vec::new();
    for step in steps {
        let Some(node) = step.node else { continue };
        let is_side = claim.sides.iter().any(|side| index.step_of(side.event).id == step.id);
        let of_fact = caption(index, claim, step)
            .filter(|_| !quiet.contains(&step.id))
            .map(|(weight, text)| (if is_side { Topic::Side } else { Topic::Fact(weight) }, text));
        let obstacle = obstacle(index, step, node).filter(|_| is_liveness);
        let candidates = [
            first_effect(index, step).map(|text| (Topic::Bug, text)),
            lost_records(index, step, node).map(|text| (Topic::Loss, text)),
            obstacle.map(|text| (Topic::Obstacle, text)),
            after_restart(index, step, node)
                .filter(|_| acts_later(paths, step))
                .map(|text| (Topic::Accident, text)),
            of_fact,
        ];
        let sentence = |(topic, text): (Topic, String)| Sentence { step, text, topic };
        all.extend(candidates.into_iter().flatten().take(2).map(sentence));
    }
    if is_liveness {
        let waiting = claim.sides.first().map(|side| side.node).filter(|id| !index.is_down(*id));
        all.extend(waiting.and_then(|node| silence(index, paths, node)));
        all.extend(waiting.and_then(|node| repetitions(index, paths, node)));
    } else {
        all.extend(overtaking(index, paths));
    }
    all.order_by(|sentence| Reverse((sentence.topic, sentence.step.id)));
    let mut kept: Vec<Sentence<'t>> = Vec::new();
    for sentence in all {
        if kept.len() < SENTENCES_MAX && kept.iter().all(|other| other.text != sentence.text) {
            kept.push(sentence);
        }
    }
    kept.order_by(|sentence| (sentence.step.id, sentence.topic));
    kept
}

/// The caption of the most important fact of a step that is no side already.
fn caption<'t>(index: &Index<'t>, claim: &Claim<'t>, step: &'t TraceEvent) -> Option<(u8, String)> {
    let captions = index.effects(step).filter_map(|effect| match &effect.what {
        EventKind::Fact(fact) if fact.weight > 0 => Some((fact.weight, index.caption(effect)?)),
        _ => None,
    });
    let is_new = |(_, text): &(u8, String)| claim.sides.iter().all(|side| side.value != *text);
    captions.filter(is_new).max_by_key(|(weight, _)| *weight)
}

/// True if the node of a step takes part in the proof afterward, or sends in that step.
fn acts_later(paths: &Paths<'_>, step: &TraceEvent) -> bool {
    let mut later = paths.steps.range(step.id..).skip(1);
    later.any(|(_, (other, _))| other.node == step.node)
        || paths.arrows.values().any(|arrow| arrow.from.id == step.id)
}

fn first_effect(index: &Index<'_>, step: &TraceEvent) -> Option<String> {
    index.trace.meanings(step).iter().find_map(|meaning| match meaning {
        Meaning::Diverges(clauses) => Some(format!("The bug first acts here: {clauses}.")),
        _ => None,
    })
}

/// The writes that a power failure has taken before their sync.
fn lost_records(index: &Index<'_>, step: &TraceEvent, node: NodeId) -> Option<String> {
    let EventKind::Crashed { writes_lost: count @ 1.., .. } = step.what else { return None };
    let own = index.back_from(step.id).filter(|event| event.node == Some(node));
    let labels = own.filter_map(|event| match &event.what {
        EventKind::Written { label, .. } => Some(label.clone()),
        _ => None,
    });
    let mut lost: Vec<String> = labels.take(count.try_into().ok()?).collect();
    lost.reverse();
    let more = lost.split_off(lost.len().min(NAMED_MAX)).len();
    let more = if more > 0 { format!(" and {more} more") } else { String::new() };
    let name = index.name(node);
    Some(format!("{name} loses what is not on disk: {}{more}.", lost.join(", ")))
}

/// What a node has forgotten in its crash.
fn after_restart(index: &Index<'_>, step: &TraceEvent, node: NodeId) -> Option<String> {
    let EventKind::Started { incarnation: 1.. } = step.what else { return None };
    let is_crash = |event: &&TraceEvent| {
        event.node == Some(node) && matches!(event.what, EventKind::Crashed { .. })
    };
    let crash = index.back_from(step.id).find(is_crash)?;
    let mut changes = index.changes(node, crash.id, EventId(step.id.0 + 1));
    changes.truncate(NAMED_MAX + 1);
    let name = index.name(node);
    if !changes.is_empty() {
        return Some(format!("{name} restarts with another state: {}.", changes.join(", ")));
    }
    // What it has never written, it has forgotten.
    let lost =
        if let EventKind::Crashed { writes_lost, .. } = crash.what { writes_lost } else { 0 };
    let own = index.back_from(crash.id).filter(|event| event.node == Some(node));
    let records = own.filter_map(|event| match &event.what {
        EventKind::Written { label, .. } => Some(label),
        _ => None,
    });
    let mut kept: Vec<&str> =
        records.skip(lost.try_into().ok()?).take(NAMED_MAX).map(String::as_str).collect();
    kept.reverse();
    kept.dedup();
    Some(if kept.is_empty() {
        format!("{name} restarts; it has written nothing to its disk.")
    } else {
        format!("{name} restarts; its last records are: {}.", kept.join(", "))
    })
}

/// The rule that refuses a step, or what the node lacks in it.
fn obstacle<'t>(index: &Index<'t>, step: &'t TraceEvent, node: NodeId) -> Option<String> {
    let declared = index.trace.meanings(step).iter().find_map(|meaning| match meaning {
        Meaning::BlockedBy { rule, .. } => Some(words::capital(rule)),
        Meaning::Waited(wait) if wait.kind == WaitKind::Lack => {
            Some(words::fill(&wait.what, node, &index.trace.node_list))
        }
        _ => None,
    });
    declared.map(|clause| words::full_stop(&clause))
}

/// The last drawn message that has arrived before an earlier one between the same nodes.
fn overtaking<'t>(index: &Index<'t>, paths: &Paths<'t>) -> Option<Sentence<'t>> {
    let delivered = || paths.arrows.values().filter(|arrow| !is_loss(arrow.end));
    let route = |arrow: &Arrow<'_>| (arrow.sent.node, arrow.end.node);
    delivered().rev().find_map(|late| {
        let early = delivered().find(|early| {
            route(early) == route(late)
                && early.sent.id > late.sent.id
                && early.end.id < late.end.id
        })?;
        let name = index.name(late.end.node?);
        let (first, second) = (label(late.sent), label(early.sent));
        let text = format!("{name} gets `{first}` after `{second}`, which was sent later.");
        Some(Sentence { step: late.end, text, topic: Topic::Accident })
    })
}

/// How often a node has sent its last drawn request, without another one in between.
fn repetitions<'t>(index: &Index<'t>, paths: &Paths<'t>, node: NodeId) -> Option<Sentence<'t>> {
    const COUNT_MIN: usize = 3;
    let arrow = paths.arrows.values().rfind(|arrow| arrow.sent.node == Some(node))?;
    let to = receiver(arrow.sent)?;
    let message = label(arrow.sent);
    let own = index.back_from(arrow.sent.id).filter(|sent| {
        let is_routine = matches!(sent.what, EventKind::Sent { routine: true, .. });
        sent.node == Some(node) && receiver(sent) == Some(to) && !is_routine
    });
    let alike: Vec<&TraceEvent> = own.take_while(|sent| label(sent) == message).collect();
    let first = alike.last().filter(|_| alike.len() >= COUNT_MIN)?;
    let length = words::length((arrow.sent.at - first.at).as_nanos());
    let (name, count) = (index.name(node), alike.len());
    let text = format!("{name} has sent `{message}` {count} times in {length}.");
    Some(Sentence { step: arrow.from, text, topic: Topic::Obstacle })
}

/// Says so if a node has given up, or if its last message has had no effect.
fn silence<'t>(index: &Index<'t>, paths: &Paths<'t>, node: NodeId) -> Option<Sentence<'t>> {
    let arrow = paths.arrows.values().rfind(|arrow| arrow.sent.node == Some(node));
    let end = index.events.last()?.at;
    let is_own = |event: &&&TraceEvent| event.node == Some(node) && receiver(event).is_some();
    let last = index.events.iter().rfind(is_own);
    let (last_step, _) = *paths.steps.values().rfind(|(step, _)| step.node == Some(node))?;
    let silent = end - last.map_or(last_step.at, |sent| sent.at);
    let waited = end - paths.steps.values().next()?.0.at;
    let topic = Topic::Obstacle;
    if silent.times(2) > waited && last.is_none_or(|sent| index.step_of(sent).id <= last_step.id) {
        let length = words::length((end - last_step.at).as_nanos());
        let text = format!("{} sends nothing in the next {length}.", index.name(node));
        return Some(Sentence { step: last_step, text, topic });
    }
    let arrow = arrow?;
    let step = arrow.end;
    // A reply needs none.
    let is_reply = index.sent(arrow.from).is_some_and(|request| request.node == step.node);
    let is_answer = |event: &TraceEvent| event.node == step.node && receiver(event) == Some(node);
    let mut later = index.events.iter().rev().take_while(|event| event.id > step.id);
    let is_silent = index.effects(step).all(|effect| receiver(effect).is_none())
        && !later.any(|event| is_answer(event));
    let is_ignored = is_silent && !is_reply && !is_loss(step);
    let text = format!("{} sends no reply.", index.name(step.node?));
    is_ignored.then_some(Sentence { step, text, topic })
}
