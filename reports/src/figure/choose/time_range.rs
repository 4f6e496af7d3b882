//! The time range of a figure: from the start of its window to shortly after the last drawn event.

use sim_engine::{Duration, Instant, RoleClass};

use super::{Chosen, moments_of};
use crate::story::{Scene, Story, Window};

/// The margin after the last event is this many times shorter than the rest of the figure.
const LENGTH_PER_MARGIN: u64 = 22;
/// A longer figure than `LONG` has a wider margin, which has room for the label of the last state.
const LENGTH_PER_WIDE_MARGIN: u64 = 8;
const LONG: Duration = Duration::secs(2);
const MARGIN_MIN: Duration = Duration::millis(2);

/// Sets the range of a selection, and the time of its last table. The range includes the time at
/// which the last restarted node has `recovered`.
pub(super) fn set(
    chosen: &mut Chosen,
    scene: &Scene<'_>,
    story: &Story,
    window: Window,
    recovered: Option<Instant>,
) {
    let start = window.from;
    let times = drawn_times(chosen, scene, story).chain(times_of_changes(scene, window));
    let last = times.fold(recovered.unwrap_or(start), Instant::max).min(window.to.max(start));

    let length = last - start;
    let parts = if length > LONG { LENGTH_PER_WIDE_MARGIN } else { LENGTH_PER_MARGIN };
    let margin = Duration::nanos(length.as_nanos() / parts).max(MARGIN_MIN);
    let end = (last + margin).min(window.to.max(last));
    chosen.from = start;
    chosen.to = if end > start { end } else { start + Duration::millis(1) };

    // The last table is taken a third into the margin, or at the moment of a failure.
    let in_margin = last.max(start) + Duration::nanos((chosen.to - last).as_nanos() / 3);
    chosen.last_table_at = scene.failure.map_or(in_margin, |failure| failure.at);
}

/// The times of the selected events, and of those that the story or the lesson refers to.
fn drawn_times(chosen: &Chosen, scene: &Scene<'_>, story: &Story) -> impl Iterator<Item = Instant> {
    let messages = chosen.messages.iter().flat_map(|message| moments_of(scene, *message));
    let streams = chosen.streams.iter().map(|stream| scene.ops[stream.ops[0]].from);
    let ops = chosen.ops.iter().map(|op| &scene.ops[*op]);
    let ends_of_ops = ops.map(|op| op.end.map_or(op.from, |(at, ..)| at));

    let steps = story.steps.iter().map(|step| step.at);
    let decisive = scene.lesson.events.iter().map(|decisive| decisive.event.at);
    let tables = scene.lesson.tables.iter().map(|table| table.at);

    messages.chain(streams).chain(ends_of_ops).chain(steps).chain(decisive).chain(tables)
}

/// The times within a window at which a fault begins or ends, or a node decides.
fn times_of_changes(scene: &Scene<'_>, window: Window) -> impl Iterator<Item = Instant> {
    let faults = scene.conditions.iter().flat_map(|fault| [Some(fault.from), fault.to]);
    let crashes = scene.downs.iter().flat_map(|down| [Some(down.from), down.to]);
    let decided = scene.states.iter().filter(|state| state.standing.class == RoleClass::Decided);

    let times = faults.chain(crashes).flatten().chain(decided.map(|state| state.from));
    times.filter(move |at| window.holds(*at))
}
