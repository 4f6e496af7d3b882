//! Finds the *decisive* messages, operations and timers, which a figure draws before all others.
//!
//! In a lesson, they are the events that the author lists in `figure.shows`. In a script, they are
//! the ones that the protocol says belong to each caption. Outside a lesson, the events that a step
//! of the scenario causes directly are decisive, too. [`missing`] reports any that had no room.

use sim_engine::{Action, DropCause, EventId, EventKind, Instant, NodeId};

use super::Chosen;
use super::is_open;
use super::rounds::moments_of;
use crate::sort::Sort;
use crate::story::lesson::Decisive;
use crate::story::{Fate, Op, Scene, Sign, Story, Window, script, usual};
use crate::words;

/// The indices of the decisive messages.
pub(super) fn messages(scene: &Scene<'_>, story: &Story) -> Vec<usize> {
    if !scene.lesson.is_declared() {
        let mut all = [intercepted(scene), of_script(scene, story)].concat();
        all.order();
        all.dedup();
        return all;
    }
    (0..scene.messages.len()).filter(|i| scene.lesson.has_message(scene.messages[*i].id)).collect()
}

/// The time until which each step of a story is shown.
pub(crate) fn ends_of_steps(scene: &Scene<'_>, story: &Story) -> Vec<Instant> {
    let decisive = messages(scene, story);
    let pairs = story.steps.windows(2);
    let ends = pairs.map(|pair| pair[0].shown_until(scene, &pair[1], &decisive));
    ends.chain(story.steps.last().map(|last| last.at)).collect()
}

/// The decisive messages of a script, or none if the run isn't one.
fn of_script(scene: &Scene<'_>, story: &Story) -> Vec<usize> {
    // An axis that is to scale has no room for more arrows than the scores select.
    let Some(script) = scene.script.filter(|_| scene.lesson.is_to_scale != Some(true)) else {
        return Vec::new();
    };

    // A lesson that was run with other settings becomes a script, and keeps its author's choice.
    let events = script.chosen.iter().filter_map(|id| scene.causes.get(id));
    let ids = events.filter_map(|event| Decisive { event, caption: None, label: None }.message());
    let mut all: Vec<usize> =
        ids.filter_map(|id| scene.messages.iter().position(|message| message.id == id)).collect();

    if !scene.lesson.omits("messages") {
        all.extend(first_losses(scene, story));
        add_usual_messages(scene, story, &mut all);
    }
    all
}

/// For each partition in the story, the first message of a server that it stops before the next
/// step. Routine messages don't count.
fn first_losses(scene: &Scene<'_>, story: &Story) -> impl Iterator<Item = usize> {
    let partitions = story.steps.iter().filter(|step| step.sign_kind == Some(Sign::Split));
    partitions.filter_map(|partition| {
        let next = story.steps.iter().find(|step| step.at > partition.at)?;
        scene.messages.iter().position(|message| {
            let Fate::Lost { at, .. } = message.fate else { return false };
            (partition.at..next.at).contains(&at)
                && !message.routine
                && !scene.is_client(message.from)
        })
    })
}

/// Adds the messages that usually go with each step, such as the votes for a new leader. The most
/// important steps come first, and each gets all of its messages or none.
fn add_usual_messages(scene: &Scene<'_>, story: &Story, all: &mut Vec<usize>) {
    const ARROWS_MAX: usize = 30;
    let occurrences = usual::occurrences(scene);
    let mut steps: Vec<_> = story.steps.iter().collect();
    steps.order_by(|step| -step.score);

    for step in steps {
        for occurrence in occurrences.iter().filter(|it| step.sources.contains(&it.fact.id)) {
            let mut new = occurrence.messages(scene);
            new.retain(|index| {
                let message = &scene.messages[*index];
                let has_lanes = scene.lesson.lists(message.from) && scene.lesson.lists(message.to);
                has_lanes && !scene.lesson.omits(message.kind) && !all.contains(index)
            });
            if all.len() + new.len() <= ARROWS_MAX {
                all.extend(new);
            }
        }
    }
}

/// The messages in the figure that a step of the scenario drops or holds back as they arrive.
fn intercepted(scene: &Scene<'_>) -> Vec<usize> {
    // Such a step leaves a mark in the trace at the moment at which it acts.
    let step_times: Vec<Instant> = scene.steps_with(&Action::Mark).map(|step| step.at).collect();
    let at_steps = scene.events().filter(|event| step_times.binary_search(&event.at).is_ok());
    let ids: Vec<EventId> = at_steps
        .filter_map(|event| match event.what {
            EventKind::Held { message, .. }
            | EventKind::Dropped { message, why: DropCause::Directed, .. } => Some(message),
            _ => None,
        })
        .collect();

    let window = Window::of(scene);
    (0..scene.messages.len())
        .filter(|index| ids.contains(&scene.messages[*index].id))
        .filter(|index| moments_of(scene, *index).all(|at| window.holds(at)))
        .collect()
}

/// The indices of the decisive operations: those whose end a lesson lists, those that send or
/// receive one of the decisive `messages`, and those that the steps of a script start.
pub(super) fn ops(scene: &Scene<'_>, messages: &[usize]) -> Vec<usize> {
    let scripted = script::ops(scene);
    let decisive = scene.ops.iter().enumerate().filter(|(index, op)| {
        op.end.is_some_and(|(_, end, _)| scene.lesson.has(end))
            || messages.iter().any(|message| belongs_to(scene, *message, op))
            || scripted.contains(index)
    });
    decisive.map(|(index, _)| index).collect()
}

/// Returns `true` if a client sends or receives a message while it has this operation open.
fn belongs_to(scene: &Scene<'_>, message: usize, op: &Op<'_>) -> bool {
    let ends = [scene.messages[message].from, scene.messages[message].to];
    moments_of(scene, message).zip(ends).any(|(at, node)| is_open(op, node, at))
}

/// True if a decisive event is at this node, or is a message from or to it.
pub(crate) fn involves(scene: &Scene<'_>, node: NodeId) -> bool {
    scene.lesson.events.iter().any(|decisive| {
        let message = decisive.message().and_then(|id| scene.message(id));
        decisive.event.node == Some(node)
            || message.is_some_and(|message| [message.from, message.to].contains(&node))
    })
}

/// The indices of the decisive timers. Outside a lesson, the scenario's steps fire them.
pub(super) fn timers(scene: &Scene<'_>) -> Vec<usize> {
    if !scene.lesson.is_declared() {
        return script::timers(scene);
    }
    (0..scene.fired.len()).filter(|i| scene.lesson.has(scene.fired[*i].event)).collect()
}

/// Describes each decisive event that none of the panels shows.
pub(crate) fn missing(scene: &Scene<'_>, story: &Story, panels: &[&Chosen]) -> Vec<String> {
    let mut missing = Vec::new();
    for decisive in &scene.lesson.events {
        let event = decisive.event;
        let mut steps = story.steps.iter();
        let is_told =
            steps.any(|step| step.tells(event) || (step.at, step.node) == (event.at, event.node));
        let lacks_caption = decisive.caption.is_some() && !is_told;

        if lacks_caption || !panels.iter().any(|chosen| is_drawn(scene, decisive, chosen)) {
            let node = event.node.map(|node| words::name(&scene.trace.node_list, node));
            let node = node.unwrap_or_default();
            missing.push(format!("the decisive event of {node} at {}", words::moment(event.at)));
        }
    }
    missing
}

fn is_drawn(scene: &Scene<'_>, decisive: &Decisive<'_>, chosen: &Chosen) -> bool {
    if let Some(id) = decisive.message() {
        return chosen.messages.iter().any(|message| scene.messages[*message].id == id);
    }

    let event = decisive.event;
    match event.what {
        EventKind::TimerFired { .. } => {
            chosen.timers.iter().any(|timer| scene.fired[*timer].event == event.id)
        }
        EventKind::Finished { .. } => {
            let in_streams = chosen.streams.iter().flat_map(|stream| &stream.ops);
            let mut ends = chosen.ops.iter().chain(in_streams).filter_map(|op| scene.ops[*op].end);
            ends.any(|(_, end, _)| end == event.id)
        }
        _ => chosen.shows(event.at),
    }
}
