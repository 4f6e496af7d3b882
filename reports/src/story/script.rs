//! The steps of a file that does not say what to draw. Its figure shows each of them.

use std::collections::BTreeSet;

use sim_engine::{Action, EventKind, Instant, Meaning, NodeId, TraceEvent};

use super::episode;
use super::scene::Scene;
use crate::words;

/// A file with more steps describes a load, of which a figure can only show a part.
const STEPS_MAX: usize = 12;

/// The steps that the figure must show, in the order of time. There are none if a lesson or a
/// failure decides what is drawn, or if the steps or the faults are too many.
pub(crate) fn steps<'a>(scene: &Scene<'a>) -> Vec<&'a TraceEvent> {
    if scene.lesson.is_declared() || scene.failure.is_some() || episode::is_needed(scene) {
        return Vec::new();
    }
    let mut seen = BTreeSet::new();
    let all = scene.events().filter(|event| {
        // A step that repeats is told once.
        matches!(event.what, EventKind::Step { step, .. } if seen.insert(step))
    });
    if scene.script.is_some() {
        // A mark without a caption only waits for something.
        let is_silent = |step: &TraceEvent| matches!(step.what, EventKind::Step { say: None, .. });
        let actions = all.filter(|step| !(is_mark(step) && is_silent(step)));
        let mut actions: Vec<&TraceEvent> = actions.collect();
        // A long script begins with its cause, and ends with its checks.
        if actions.len() > 2 * STEPS_MAX {
            actions.drain(STEPS_MAX..actions.len() - STEPS_MAX);
        }
        return actions;
    }
    let all: Vec<&TraceEvent> = all.take(STEPS_MAX + 1).collect();
    if all.len() > STEPS_MAX { Vec::new() } else { all }
}

/// When the incident of a script begins: with its first step or chosen event, or else with the run.
pub(super) fn begin(scene: &Scene<'_>) -> Instant {
    let chosen = scene.script.iter().flat_map(|script| &script.chosen);
    let chosen = chosen.filter_map(|id| scene.causes.get(id).copied());
    let first_step = steps(scene).first().map_or(Instant::ZERO, |step| step.at);
    let first = chosen.chain(scene.violation).map(|event| event.at).fold(first_step, Instant::min);
    scene.first_fault().map_or(first, |fault| fault.min(first))
}

/// The indices of the operations that those steps begin.
pub(crate) fn ops(scene: &Scene<'_>) -> Vec<usize> {
    let mut ops = Vec::new();
    for step in steps(scene) {
        for meaning in scene.trace.meanings(step) {
            let Meaning::Invokes { clients, operation } = meaning else { continue };
            // A client that is busy begins the operation later.
            let is_own = |index: &usize| {
                let op = &scene.ops[*index];
                let is_it = clients.contains(&op.client) && op.operation == operation;
                is_it && op.from >= step.at && !ops.contains(index)
            };
            let own = (0..scene.ops.len()).find(is_own);
            ops.extend(own);
        }
    }
    ops
}

/// The indices of the timers that those steps fire.
pub(crate) fn timers(scene: &Scene<'_>) -> Vec<usize> {
    let steps = steps(scene);
    let is_fired_by_step = |index: &usize| {
        let cause = scene.causes.get(&scene.fired[*index].event).and_then(|event| event.cause);
        steps.iter().any(|step| Some(step.id) == cause && did(step, "fire"))
    };
    (0..scene.fired.len()).filter(is_fired_by_step).collect()
}

/// Those steps that send the command of an administrator, and have no caption of their own.
pub(super) fn commands<'a>(scene: &Scene<'a>) -> Vec<&'a TraceEvent> {
    let is_command = |meaning: &Meaning| matches!(meaning, Meaning::Commands { .. });
    let mut steps = steps(scene);
    steps.retain(|step| {
        matches!(step.what, EventKind::Step { say: None, .. })
            && scene.trace.meanings(step).iter().any(is_command)
    });
    steps
}

/// The time of the first of those steps, and that at which the last one or its operation ends.
pub(super) fn span(scene: &Scene<'_>) -> Option<(Instant, Instant)> {
    let steps = steps(scene);
    let ends = ops(scene).into_iter().filter_map(|index| scene.ops[index].end);
    let last = ends.map(|(at, ..)| at).fold(steps.last()?.at, Instant::max);
    Some((steps.first()?.at, last))
}

/// True for a step that only marks a time. The fault of an `intercept` is an event of its own.
pub(super) fn is_mark(step: &TraceEvent) -> bool {
    did(step, Action::<()>::Mark.kind()) || did(step, "intercept")
}

pub(super) fn did(step: &TraceEvent, action: &str) -> bool {
    matches!(&step.what, EventKind::Step { did, .. } if did == action)
}

/// The effect of an event that is no fault of its own, but is described as one: a step that drops
/// messages, or what a command or a failed sync leaves behind.
pub(crate) fn effect(scene: &Scene<'_>, event: &TraceEvent) -> Option<String> {
    if matches!(event.what, EventKind::FaultBegan(_) | EventKind::FaultEnded { .. }) {
        return None;
    }
    let caption = scene.trace.meanings(event).iter().find_map(|meaning| match meaning {
        Meaning::Fault { begins, .. } => Some(begins),
        _ => None,
    })?;
    // A step has no node, and its clause names those that it is about.
    let speaker = event.node.unwrap_or(NodeId::new(0));
    let clause = words::fill(caption, speaker, &scene.trace.node_list);
    let begins_with_name = words::subject_of(caption, speaker).is_some();
    Some(words::full_stop(&if begins_with_name { clause } else { words::capital(&clause) }))
}
