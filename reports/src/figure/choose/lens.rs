//! Finds the short part of a long run in which most happens.

use std::cmp::Reverse;

use sim_engine::{Duration, RoleClass};

use super::Chosen;
use crate::story::{Scene, Story, StoryStep, Window, before};

/// The minimum number of steps in a lens.
const STEPS_MIN: usize = 3;
/// A lens must enlarge its part at least this many times.
const FACTOR_MIN: u64 = 4;
/// It may enlarge less if it shows the violation.
const FACTOR_WITH_VIOLATION: u64 = 3;
/// Or if it shows an election, because that is mostly a wait, which the lens compresses.
const FACTOR_WITH_ELECTION: u64 = 2;
/// The margin on each side of the steps is a twelfth of their time, or room for four messages.
const LENGTH_PER_MARGIN: u64 = 12;
const MESSAGES_PER_MARGIN: u64 = 4;
const MARGIN_MIN: Duration = Duration::millis(1);

/// Returns the shortest part with the most steps. `delay` is that of a usual message.
pub(crate) fn find(scene: &Scene<'_>, story: &Story, whole: &Chosen, delay: u64) -> Option<Window> {
    let steps = story.steps.iter().filter(|step| step.sign.is_none());
    let steps: Vec<_> = steps.filter(|it| !it.node.is_some_and(|id| scene.is_client(id))).collect();
    let for_messages = MESSAGES_PER_MARGIN * delay;

    let sequences = (STEPS_MIN..=steps.len()).flat_map(|count| steps.windows(count));
    let parts = sequences.filter_map(|sequence| {
        let [first, .., last] = sequence else { return None };
        let part = Window { from: first.at, to: last.at };
        let length_max = whole.window().nanos() / required_factor(scene, first, last);
        (part.nanos() + 2 * for_messages <= length_max).then_some((sequence.len(), part))
    });
    let (_, part) = parts.min_by_key(|(steps, part)| (Reverse(*steps), part.nanos()))?;

    let margin =
        Duration::nanos(for_messages.max(part.nanos() / LENGTH_PER_MARGIN)).max(MARGIN_MIN);
    Some(Window {
        from: before(part.from, margin).max(whole.from),
        to: (part.to + margin).min(whole.to),
    })
}

/// How much a lens from one step to another must enlarge to be worth its space.
fn required_factor(scene: &Scene<'_>, first: &StoryStep, last: &StoryStep) -> u64 {
    let violation = scene.failure.or(scene.violation);
    if becomes(scene, first, RoleClass::Candidate) && becomes(scene, last, RoleClass::Leader) {
        FACTOR_WITH_ELECTION
    } else if violation.is_some_and(|event| (first.at..=last.at).contains(&event.at)) {
        FACTOR_WITH_VIOLATION
    } else {
        FACTOR_MIN
    }
}

/// True if the node of a step gets a role of this class in it.
pub(super) fn becomes(scene: &Scene<'_>, step: &StoryStep, class: RoleClass) -> bool {
    scene
        .states
        .iter()
        .any(|it| (Some(it.node), it.from, it.standing.class) == (step.node, step.at, class))
}

/// The part with the failure detection, if the story is about it and nothing else happens in it.
pub(crate) fn around_detection(scene: &Scene<'_>, story: &Story, whole: &Chosen) -> Option<Window> {
    const MARGIN: Duration = Duration::millis(10);
    let detection = scene.detection.as_ref()?;
    let times = detection.times();
    let part = Window { from: before(*times.first()?, MARGIN), to: *times.last()? + MARGIN };
    let steps = story.steps.iter().filter(|step| part.holds(step.at));
    let is_subject = steps.clone().any(|step| step.event == detection.verdict.event.id)
        && steps.clone().count() >= STEPS_MIN
        && steps.clone().all(|step| step.sign.is_none())
        && scene.violation.is_none_or(|event| !part.holds(event.at));
    (is_subject && whole.shows(part.from) && whole.shows(part.to)).then_some(part)
}
