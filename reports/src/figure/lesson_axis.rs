//! The axis of a lesson: its width goes to the decisive events.

use sim_engine::{Duration, Instant};

use super::moments;
use super::panel::{BREAKS_MAX, Run};
use crate::figure::choose::Chosen;
use crate::figure::layout::Axis;
use crate::story::before;
use crate::svg::Px;

/// The room before the first event and after the last one, for the labels of bars.
const MARGIN: Px = 750;
/// An axis on which the usual message is this wide is good enough.
const MESSAGE_WIDE: Px = 200;
/// The most compressed gaps if it is narrower.
const BREAKS_MANY: usize = 8;

/// Narrows the margins of `chosen`, and returns its axis.
pub(super) fn fit(run: &Run<'_>, chosen: &mut Chosen, (left, right): (Px, Px)) -> Axis {
    let mut times = moments::of_events(&run.scene, &run.story, chosen);
    let drawn = chosen.timers.iter().map(|i| &run.scene.fired[*i]);
    times.extend(drawn.map(|fired| before(fired.at, fired.waited).max(chosen.from)));
    // A node that is started late is down from 0 on, which is no event.
    let first = times.iter().copied().filter(|at| *at > Instant::ZERO || is_busy_at_0(run)).min();
    if let (Some(from), Some(to)) = (first, times.iter().copied().max())
        && from < to
    {
        let core = Chosen { from, to, ..chosen.clone() };
        let margin =
            Duration::nanos(best(run, &core, (left + MARGIN, right - MARGIN)).nanos(MARGIN));
        chosen.from = chosen.from.max(before(from, margin));
        chosen.to = chosen.to.min(to + margin);
        chosen.end_shot = chosen.end_shot.min(chosen.to);
    }
    best(run, chosen, (left, right))
}

fn is_busy_at_0(run: &Run<'_>) -> bool {
    let mut decisive = run.scene.lesson.events.iter();
    decisive.any(|decisive| decisive.event.at == Instant::ZERO)
        || run.story.steps.iter().any(|step| step.at == Instant::ZERO)
}

/// The usual axis, unless messages are much wider on one that also compresses changes of roles.
fn best(run: &Run<'_>, chosen: &Chosen, edges: (Px, Px)) -> Axis {
    let Run { scene, story, pace, .. } = run;
    if scene.lesson.omits("compression") {
        return Axis::linear(chosen.window(), edges);
    }
    let rooms = moments::rooms(scene, chosen);
    let usual = Axis::new(moments::moments(scene, story, chosen), edges, &rooms, BREAKS_MAX);
    let Some(delay) = pace.usual().filter(|delay| usual.width(*delay) < MESSAGE_WIDE) else {
        return usual;
    };
    let mut times = moments::of_events(scene, story, chosen);
    times.extend([chosen.from, chosen.to]);
    if scene.script.is_some()
        && !chosen.messages.is_empty()
        && let Some(axis) = Axis::of_exchanges(times.clone(), edges, &rooms, delay)
    {
        return axis;
    }
    let tight = Axis::new(times, edges, &rooms, BREAKS_MANY);
    if tight.width(delay) > 2 * usual.width(delay).max(20) { tight } else { usual }
}
