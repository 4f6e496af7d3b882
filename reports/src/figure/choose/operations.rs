//! Selects the client operations that get a box. Each one has a score, and the best ones are drawn.

use std::cmp::Reverse;

use sim_engine::{Ending, Instant, NodeId};

use super::scores::causes_of;
use crate::preset::Detail;
use crate::sort::{IntoSet, Sort};
use crate::story::{Op, Scene, Story, Window, episode};

const OPS_MAX: usize = 6;
/// If there are enough operations to choose from, each one must have at least this score.
const SCORE_MIN: i32 = 30;

// The score for an operation's part in the story. Only the first one that applies counts.
const SHOWS_VIOLATION: i32 = 200;
const IS_IN_STORY: i32 = 100;

// The scores that are added to that.
const CAUSES_STEP: i32 = 55;
const ENDS_UNKNOWN: i32 = 50;
const FAILS: i32 = 40;
const SUCCEEDS_DURING_FAULT: i32 = 30;
const NEVER_ENDS: i32 = 20;
/// For the first operation before any fault, which shows the normal case.
const IS_BASELINE: i32 = 15;

/// Returns the indices of the operations that are worth a box, the most relevant one first.
pub(super) fn best(scene: &Scene<'_>, story: &Story, window: Window, detail: Detail) -> Vec<usize> {
    // An episode is a short extract of a long run, which has room for half as many.
    let is_episode = detail == Detail::Lesson && episode::is_needed(scene);
    let most = if is_episode { OPS_MAX / 2 } else { OPS_MAX };

    let mut scored = scores(scene, story, window);
    scored.order_by(|&(index, score)| (Reverse(score), index));
    if scored.len() >= most {
        scored.truncate(most);
        scored.retain(|(_, score)| *score >= SCORE_MIN);
    }

    let last_step = story.steps.last().filter(|_| is_episode);
    let indices = scored.into_iter().map(|(index, _)| index);
    indices
        .filter(|index| last_step.is_none_or(|step| scene.ops[*index].from <= step.at))
        .filter(|index| fits_lesson(scene, window, &scene.ops[*index]))
        .collect()
}

/// Returns the index and the score of each operation that begins in the window.
fn scores(scene: &Scene<'_>, story: &Story, window: Window) -> Vec<(usize, i32)> {
    let steps = story.steps.iter().map(|step| step.event).into_set();
    let causes_of_steps =
        story.steps.iter().flat_map(|step| causes_of(scene, step.event)).into_set();

    let ops = scene.ops.iter().enumerate().filter(|(_, op)| window.holds(op.from));
    let baseline = ops.clone().find(|(_, op)| scene.first_fault().is_none_or(|at| op.from < at));

    let mut scored = Vec::new();
    for (index, op) in ops {
        let end = op.end.map(|(_, event, _)| event);
        let is_step = steps.contains(&op.invoked) || end.is_some_and(|end| steps.contains(&end));

        let mut score = score_of_ending(scene, op);
        if end.is_some_and(|end| scene.chain.witness.contains(&end)) {
            score += SHOWS_VIOLATION;
        } else if is_step || scene.chain.events.contains(&op.invoked) {
            score += IS_IN_STORY;
        }
        if causes_of_steps.contains(&op.invoked) {
            score += CAUSES_STEP;
        }
        if baseline.is_some_and(|(first, _)| first == index) {
            score += IS_BASELINE;
        }
        scored.push((index, score));
    }
    scored
}

fn score_of_ending(scene: &Scene<'_>, op: &Op<'_>) -> i32 {
    match op.end {
        Some((end, _, Ending::Ok(_))) if is_within_fault(scene, op.from, end) => {
            SUCCEEDS_DURING_FAULT
        }
        Some((.., Ending::Ok(_))) => 0,
        Some((.., Ending::Failed(_))) => FAILS,
        Some((.., Ending::Unknown(_))) => ENDS_UNKNOWN,
        None => NEVER_ENDS,
    }
}

/// Returns `true` if one fault or crash lasts for all of this time.
fn is_within_fault(scene: &Scene<'_>, start: Instant, end: Instant) -> bool {
    let faults = scene.conditions.iter().map(|fault| (fault.from, fault.to));
    let crashes = scene.downs.iter().map(|down| (down.from, down.to));
    faults.chain(crashes).any(|(from, to)| from <= start && to.is_none_or(|to| end <= to))
}

/// In a lesson, an operation only gets a box if its client has a lane and its end is in the figure.
fn fits_lesson(scene: &Scene<'_>, window: Window, op: &Op<'_>) -> bool {
    let is_whole = op.end.is_none_or(|(at, ..)| window.holds(at));
    !scene.lesson.is_declared() || (is_whole && scene.lesson.lists(op.client))
}

/// True if a client has this operation open.
pub(crate) fn is_open(op: &Op<'_>, client: NodeId, at: Instant) -> bool {
    op.client == client && op.from <= at && op.end.is_none_or(|(end, ..)| at <= end)
}
