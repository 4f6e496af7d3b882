//! What a figure needs from its axis: the *moments* that a reader must be able to tell apart, and
//! the *rooms*, which are spans of time that must be wide enough for a label.

use sim_engine::Instant;

use crate::figure::choose::{Chosen, PanelKind, moments_of, waits};
use crate::figure::layout::Room;
use crate::figure::marks::{bars, clients, outages, timers, values};
use crate::story::{Scene, Story};
use crate::svg::{Font, Px};

// How much wider than its text the span of each kind of label should be.
const WAIT_PADDING: Px = 400;
const VALUE_PADDING: Px = 300;
const OPERATION_PADDING: Px = 500;
const TIMER_PADDING: Px = 320;
// The widths for a crash, and for an operation that waits for a node.
const CRASH_WIDTH: Px = 1_250;
const BLOCKED_WIDTH: Px = 2_600;

/// The times that must be distinguishable on the axis.
pub(crate) fn moments(scene: &Scene<'_>, story: &Story, chosen: &Chosen) -> Vec<Instant> {
    let mut moments = vec![chosen.from, chosen.to];
    moments.extend(of_events(scene, story, chosen));
    moments.extend(bars::changes(scene, chosen.from, chosen.to));
    moments
}

/// The times of what is drawn, apart from the changes of roles.
pub(crate) fn of_events(scene: &Scene<'_>, story: &Story, chosen: &Chosen) -> Vec<Instant> {
    let lesson = &scene.lesson;
    let mut moments: Vec<Instant> =
        lesson.events.iter().map(|decisive| decisive.event.at).collect();
    moments.extend(lesson.tables.iter().map(|table| table.at));
    moments.extend(chosen.messages.iter().flat_map(|i| moments_of(scene, *i)));

    // The steps of clients stay in the overview.
    let steps = story.steps.iter().filter(|step| {
        chosen.panel != PanelKind::Lens || !step.node.is_some_and(|node| scene.is_client(node))
    });
    moments.extend(steps.map(|step| step.at));

    for op in chosen.ops.iter().map(|i| &scene.ops[*i]) {
        moments.push(op.from);
        moments.extend(op.end.map(|(at, ..)| at));
    }
    for condition in &scene.conditions {
        moments.push(condition.from);
        moments.extend(condition.to);
    }
    for down in &scene.downs {
        moments.push(down.from);
        moments.extend(down.to);
    }

    moments.retain(|at| chosen.from <= *at && *at <= chosen.to);
    moments
}

/// The room needed for the labels of long intervals.
pub(crate) fn rooms(scene: &Scene<'_>, chosen: &Chosen) -> Vec<Room> {
    let mut rooms = outages::rooms(scene, chosen);
    for waits::Wait { span, words, .. } in waits::find(scene, chosen) {
        rooms.push(Room {
            from: span.from,
            to: span.to,
            width: Font::SMALL.width(&words) + WAIT_PADDING,
        });
    }
    for content in &scene.contents {
        let longest_text = &values::texts(scene, content)[0];
        let width = Font::LABEL.width(longest_text) + VALUE_PADDING;
        rooms.push(Room { from: content.from, to: content.to, width });
    }
    for down in &scene.downs {
        rooms.extend(down.to.map(|to| Room { from: down.from, to, width: CRASH_WIDTH }));
    }

    for op in chosen.ops.iter().map(|i| &scene.ops[*i]) {
        let words = Font::OP.width(&op.operation.to_string());
        rooms.extend(op.end.map(|(to, ..)| Room {
            from: op.from,
            to,
            width: words + OPERATION_PADDING,
        }));
        if let Some(((from, ..), (to, ..))) = clients::wait_of(scene, op).zip(op.end) {
            rooms.push(Room { from, to, width: BLOCKED_WIDTH });
        }
    }

    for fired in chosen.timers.iter().map(|i| &scene.fired[*i]) {
        let set = Instant::from_nanos(fired.at.nanos().saturating_sub(fired.waited.as_nanos()));
        let width = Font::SMALL.width(&timers::timer_words(scene, fired)) + TIMER_PADDING;
        rooms.push(Room { from: set.max(chosen.from), to: fired.at, width });
    }
    rooms
}
