//! The times that must be distinguishable on the axis, and the room between them.

use sim_engine::Instant;

use crate::figure::choose::{Chosen, Panel, moments_of, waits};
use crate::figure::layout::Room;
use crate::figure::marks::{bars, clients, outages, timers as marks, values};
use crate::story::{Scene, Story};
use crate::svg::Font;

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
        chosen.panel != Panel::Lens || !step.node.is_some_and(|node| scene.is_client(node))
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
        rooms.push(Room { from: span.from, to: span.to, width: Font::SMALL.width(&words) + 400 });
    }
    for content in &scene.contents {
        let width = Font::LABEL.width(&values::texts(scene, content)[0]) + 300;
        rooms.push(Room { from: content.from, to: content.to, width });
    }
    for down in &scene.downs {
        rooms.extend(down.to.map(|to| Room { from: down.from, to, width: 1_250 }));
    }
    for op in chosen.ops.iter().map(|i| &scene.ops[*i]) {
        let words = Font::OP.width(&op.operation.to_string());
        rooms.extend(op.end.map(|(to, ..)| Room { from: op.from, to, width: words + 500 }));
        let wait = clients::wait_of(scene, op).and_then(|(from, ..)| Some((from, op.end?.0)));
        rooms.extend(wait.map(|(from, to)| Room { from, to, width: 2_600 }));
    }
    for fired in chosen.timers.iter().map(|i| &scene.fired[*i]) {
        let set = Instant::from_nanos(fired.at.nanos().saturating_sub(fired.waited.as_nanos()));
        let width = Font::SMALL.width(&marks::timer_words(scene, fired)) + 320;
        rooms.push(Room { from: set.max(chosen.from), to: fired.at, width });
    }
    rooms
}
