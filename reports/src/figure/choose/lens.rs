//! Finds the short part of a long run in which most happens.

use std::cmp::Reverse;

use sim_engine::{Duration, RoleClass};

use super::Chosen;
use crate::story::{Scene, Story, StoryStep, Window, before};

/// The minimum number of steps in a lens.
const STEPS_MIN: usize = 3;
/// The minimum factor by which a lens enlarges.
const FACTOR_MIN: u64 = 4;

/// The shortest part with the most steps. Its margins have room for messages with this delay.
pub(crate) fn find(scene: &Scene<'_>, story: &Story, whole: &Chosen, delay: u64) -> Option<Window> {
    // A lens that includes the violation may enlarge less.
    let longest = |part: Window| {
        let has_violation =
            scene.failure.or(scene.violation).is_some_and(|event| part.holds(event.at));
        (whole.to - whole.from).as_nanos() / (FACTOR_MIN - u64::from(has_violation))
    };
    let steps: Vec<_> = story
        .steps
        .iter()
        .filter(|step| step.sign.is_none() && !step.node.is_some_and(|id| scene.is_client(id)))
        .collect();
    let runs = (STEPS_MIN..=steps.len()).flat_map(|n| steps.windows(n));
    let parts = runs.filter_map(|run| {
        let first = run[0];
        let last = run[run.len() - 1];
        let part = Window { from: first.at, to: last.at };
        // Most of an election is a wait, which the lens compresses.
        let is_election =
            becomes(scene, first, RoleClass::Candidate) && becomes(scene, last, RoleClass::Leader);
        let longest = if is_election { whole.window().nanos() / 2 } else { longest(part) };
        (part.nanos() + 8 * delay <= longest).then_some((run.len(), part))
    });
    let (_, part) = parts.min_by_key(|(steps, part)| (Reverse(*steps), part.nanos()))?;
    let margin = Duration::nanos((part.nanos() / 12).max(4 * delay).max(1_000_000));
    Some(Window {
        from: before(part.from, margin).max(whole.from),
        to: (part.to + margin).min(whole.to),
    })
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
