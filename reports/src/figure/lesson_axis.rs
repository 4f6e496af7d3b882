//! The axis of a lesson: its width goes to the decisive events.

use sim_engine::{Duration, Instant};

use super::moments;
use super::panel::{BREAKS_MAX, Run};
use crate::figure::choose::Chosen;
use crate::figure::layout::Axis;
use crate::story::{Window, before};
use crate::svg::Px;

/// The room before the first event and after the last one, for the labels of bars.
const MARGIN: Px = 750;
/// An axis on which the usual message is this wide is good enough.
const MESSAGE_WIDE: Px = 200;
/// The most compressed gaps if it is narrower.
const BREAKS_MANY: usize = 8;
/// A tight axis must double the width of a message. A narrower one counts as this wide, because
/// twice its width would still be too narrow to read.
const MESSAGE_NARROW: Px = 20;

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
        chosen.last_table_at = chosen.last_table_at.min(chosen.to);
    }

    // The lesson's own bounds replace the margins.
    let lesson = &run.scene.lesson;
    if lesson.from.is_some() {
        chosen.from = Window::of(&run.scene).from;
    }
    if lesson.until.is_some() {
        chosen.to = Window::of(&run.scene).to;
    }
    best(run, chosen, (left, right))
}

fn is_busy_at_0(run: &Run<'_>) -> bool {
    let mut decisive = run.scene.lesson.events.iter();
    decisive.any(|decisive| decisive.event.at == Instant::ZERO)
        || run.story.steps.iter().any(|step| step.at == Instant::ZERO)
}

/// Chooses the first of these axes that applies:
///
/// 1. A linear one, if the lesson asks for it.
/// 2. The usual one, if messages are wide enough on it.
/// 3. For a script, one that gives each exchange of messages a stretch of its own.
/// 4. A tight one that also compresses changes of roles, if messages are much wider on it.
/// 5. The usual one after all.
fn best(run: &Run<'_>, chosen: &Chosen, edges: (Px, Px)) -> Axis {
    let Run { scene, story, .. } = run;
    if scene.lesson.omits("compression") {
        return Axis::linear(chosen.window(), edges);
    }

    let rooms = moments::rooms(scene, chosen);
    let usual = Axis::new(moments::moments(scene, story, chosen), edges, &rooms, BREAKS_MAX);
    let delay = usual_delay(run, chosen);
    let Some(delay) = delay.filter(|delay| usual.width(*delay) < MESSAGE_WIDE) else {
        return usual;
    };

    let mut times = moments::of_events(scene, story, chosen);
    times.extend([chosen.from, chosen.to]);
    if scene.script.is_some() && !chosen.messages.is_empty() {
        // If the events are too many for a stretch each, the others lie within the waits.
        let of_exchanges = Axis::of_exchanges(times.clone(), edges, &rooms, delay)
            .or_else(|| Axis::of_exchanges(times_of_messages(run, chosen), edges, &rooms, delay));
        if let Some(axis) = of_exchanges {
            return axis;
        }
    }

    let tight = Axis::new(times, edges, &rooms, BREAKS_MANY);
    let usual_width = usual.width(delay).max(MESSAGE_NARROW);
    if tight.width(delay) > 2 * usual_width { tight } else { usual }
}

/// The delay of the usual message, in nanoseconds. A short script has too few messages for a
/// median, so its fastest one stands in.
fn usual_delay(run: &Run<'_>, chosen: &Chosen) -> Option<u64> {
    let drawn = chosen.messages.iter().map(|index| &run.scene.messages[*index]);
    let delays = drawn.filter_map(|it| Some(it.fate.at()?.since(it.sent_at).as_nanos()));
    run.pace.usual().or_else(|| run.scene.script.and(delays.filter(|delay| *delay > 0).min()))
}

/// When the drawn messages leave and arrive, and both ends of the axis.
fn times_of_messages(run: &Run<'_>, chosen: &Chosen) -> Vec<Instant> {
    let drawn = chosen.messages.iter().map(|index| &run.scene.messages[*index]);
    let times = drawn.flat_map(|it| [Some(it.sent_at), it.fate.at()]).flatten();
    times.filter(|at| chosen.shows(*at)).chain([chosen.from, chosen.to]).collect()
}
