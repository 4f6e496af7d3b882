//! Finds the short part of a long run in which most happens.

use std::cmp::Reverse;

use sim_engine::Duration;

use super::Chosen;
use crate::story::{Scene, Story, Window, before};

/// The minimum number of steps in a lens.
const STEPS_MIN: usize = 3;
/// The minimum factor by which a lens enlarges.
const FACTOR_MIN: u64 = 4;

/// The shortest part with the most steps. Its margins have room for messages with this delay.
pub(crate) fn find(scene: &Scene<'_>, story: &Story, whole: &Chosen, delay: u64) -> Option<Window> {
    // A lens that includes the violation may enlarge less.
    let longest = |part: Window| {
        let has_violation = scene.violation.is_some_and(|event| part.holds(event.at));
        (whole.to - whole.from).as_nanos() / (FACTOR_MIN - u64::from(has_violation))
    };
    let steps: Vec<_> = story
        .steps
        .iter()
        .filter(|step| step.sign.is_none() && !step.node.is_some_and(|id| scene.is_client(id)))
        .collect();
    let runs = (STEPS_MIN..=steps.len()).flat_map(|n| steps.windows(n));
    let parts = runs.map(|run| (run.len(), Window { from: run[0].at, to: run[run.len() - 1].at }));
    let parts = parts.filter(|(_, part)| part.nanos() + 8 * delay <= longest(*part));
    let (_, part) = parts.min_by_key(|(steps, part)| (Reverse(*steps), part.nanos()))?;
    let margin = Duration::nanos((part.nanos() / 12).max(4 * delay).max(1_000_000));
    Some(Window {
        from: before(part.from, margin).max(whole.from),
        to: (part.to + margin).min(whole.to),
    })
}
