//! The story of a run: a few numbered captions, the same in the figure and in the terminal.
//!
//! A trace has thousands of events. This module picks the few that explain the run, such as:
//!
//! ```text
//! 1  n2, the leader, crashes and loses its memory.
//! 2  n3 has seen no leader and granted no vote for 197 ms, so it starts an election for term 2.
//! 3  n3 has 2 of 3 votes and becomes leader of term 2.
//! ```
//!
//! # From a trace to a story
//!
//! 1. `scene` builds the **scene**, an index of the messages, states, faults and operations.
//! 2. `window` chooses the **window**, the span of time that the figure shows.
//! 3. `draft` writes a **draft** for each event of interest: a sentence, with a **score** for its
//!    importance. The score of a fact, which a node reports, starts at `Fact::weight`.
//! 4. `merge` leaves one draft for each event, and `ranking` lowers the scores of repetitions.
//! 5. The nine best drafts become the **steps** of the story (`step`), numbered by time.
//! 6. `shorten` drops further steps if the page is small, as a slide is.
//!
//! Start reading at `Story::within` below, which runs stages 3 to 5. No stage knows a protocol by
//! name: a protocol describes its events with `Meaning`s and weights.
//!
//! # When the scores do not decide alone
//!
//! - A run **fails**, and `proof` has listed the events that led there. That list is the story,
//!   and there are no drafts (`failure`).
//! - A **lesson** is a scenario that lists its decisive events in `figure.shows`. Other facts and
//!   operations are dropped (`Drafts::keep_lesson`).
//! - A **script** is a scenario that stages one incident. Its story has the staged faults, the
//!   protocol's reactions, and the state at the end (`draft/incident`, `required`).
//! - An author lists the wanted steps in **`figure.captions`** (`selection`).
//!
//! Most other files answer one question about a scene, such as when a restarted node has caught up
//! (`recovery`). `outages` explains why clients were not served.

mod builder;
mod clocks;
pub(crate) mod cycles;
pub(crate) mod detection;
mod draft;
pub(crate) mod ending;
pub(crate) mod episode;
pub(crate) mod facts;
mod failure;
mod groups;
pub(crate) mod holdings;
mod joint;
pub(crate) mod lesson;
mod lookup;
mod losses;
mod merge;
pub(crate) mod outages;
mod outcomes;
mod outline;
mod positions;
mod preferred;
mod ranking;
pub(crate) mod recovery;
mod required;
pub(crate) mod returns;
mod scene;
pub(crate) mod script;
pub(crate) mod selection;
mod settling;
mod shorten;
mod sides;
mod sign;
mod step;
mod subjects;
pub(crate) mod terms;
pub(crate) mod usual;
pub(crate) mod versions;
mod violations;
mod window;
mod wipes;

pub(crate) use lookup::EventMap;
pub(crate) use positions::Positions;
pub(crate) use scene::{Condition, Fate, Fired, Message, Op, Scene, StateSpan};
pub(crate) use sides::{Sides, group_names, named, named_members, sides};
pub(crate) use sign::Sign;
pub use step::StoryStep;
pub(crate) use window::{Window, before};

use sim_engine::{EventKind, Instant};

use crate::report::Report;
use crate::sort::Sort;
use crate::words::faults;
use draft::Draft;

/// The maximum number of steps that are chosen by their scores.
const STEPS_MAX: usize = 9;
/// The minimum score of a step.
const SCORE_MIN: i32 = 30;
/// The minimum score of a further caption, which the terminal prints between the figure's steps.
const FURTHER_MIN: i32 = 70;

/// The story of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Story {
    /// The steps in the order of their events.
    pub steps: Vec<StoryStep>,
    /// The number of events with a caption that were left out.
    pub untold: usize,
}

/// How many steps a story may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Room {
    /// As many as fit a figure: `STEPS_MAX`, and those that the scenario requires or lists.
    Figure,
    /// Each draft that is worth telling becomes a step.
    Unlimited,
}

impl Story {
    /// Selects the steps of a run.
    pub fn of(report: &Report) -> Self {
        Self::from_scene(report, &Scene::of(report))
    }

    /// Selects the steps of a run whose trace is already indexed.
    pub(crate) fn from_scene(report: &Report, scene: &Scene<'_>) -> Self {
        // If `proof` has listed the events that led to a failure, that *account* is the story.
        if let (Some(account), Some(failure)) = (&scene.account, scene.failure) {
            return failure::story(account, failure);
        }
        Self::within(report, scene, Window::of(scene), Room::Figure)
    }

    /// Tells the events in `window`, in as many steps as `room` allows.
    fn within(report: &Report, scene: &Scene<'_>, window: Window, room: Room) -> Self {
        // Draft a caption for each event, and keep those that belong to this story.
        let mut drafts = draft::all(report, scene, captions_valid_until(report, scene));
        let total = drafts.len();
        keep_relevant(scene, window, &mut drafts);
        let outside = total - drafts.len();

        // Tell each event once, and put the best drafts first.
        merge::merge_drafts(scene, &mut drafts);
        ranking::rank(scene, &mut drafts, room);

        // A figure shows what the author of a script has written, whatever its rank.
        let required = match room {
            Room::Figure => required::find(scene, &drafts),
            Room::Unlimited => Vec::new(),
        };
        for &index in &required {
            drafts[index].score = drafts[index].score.max(required::SCORE);
        }

        // The scores choose the steps, unless the scenario lists the captions of its figure.
        let worthy = drafts.iter().filter(|draft| is_worthy(draft)).count();
        let mut steps = if room == Room::Unlimited {
            best_steps(scene, &drafts, worthy, &required)
        } else if scene.lesson.captions.is_empty() {
            best_steps(scene, &drafts, STEPS_MAX, &required)
        } else {
            selection::steps(scene, window, drafts)
        };
        let untold = outside + worthy.saturating_sub(steps.len());

        // Say how often an event recurs, unless an author has chosen the words.
        if room == Room::Figure && !scene.lesson.is_declared() && !scene.has_captions() {
            cycles::add_counts(scene, &mut steps);
        }
        Self { steps, untold }
    }

    /// The most important captions of the whole run that this story has no room for, except faults.
    pub(crate) fn further(&self, report: &Report, scene: &Scene<'_>) -> Vec<StoryStep> {
        if self.untold == 0 {
            return Vec::new();
        }

        let mut steps = self.others(report, scene);
        let faults = faults::all(&report.trace);
        let is_fault = |step: &StoryStep| {
            step.sign.is_some() || faults.iter().any(|fault| fault.id == step.event)
        };
        steps.retain(|step| step.score >= FURTHER_MIN && !is_fault(step));
        steps
    }

    /// All steps of the whole run that this story lacks, the most important first.
    pub(crate) fn others(&self, report: &Report, scene: &Scene<'_>) -> Vec<StoryStep> {
        let whole = Window { from: Instant::ZERO, to: report.trace.end };
        let mut steps = Self::within(report, scene, whole, Room::Unlimited).steps;

        let is_told = |step: &StoryStep| {
            let mut sources = self.steps.iter().flat_map(|told| &told.sources);
            step.is_ending() || sources.any(|source| step.sources.contains(source))
        };
        steps.retain(|step| !is_told(step));
        steps.order_by(|step| (-step.score, step.number));
        steps
    }
}

/// Drops the drafts outside the window, and those that distract from the subject of the story.
fn keep_relevant(scene: &Scene<'_>, window: Window, drafts: &mut Vec<Draft>) {
    drafts.retain(|draft| window.holds(draft.at));

    if scene.violation.is_none() && episode::is_needed(scene) {
        // The figure shows only one episode of this run. Begin with the fault that starts it.
        let start = drafts.iter().position(|draft| draft.sign.is_some_and(Sign::is_begin));
        drafts.drain(..start.unwrap_or(0));

        // A later fault that neither stops nor separates nodes, such as a slow disk, needs no
        // caption: the figure labels it.
        let first = drafts.first().map(|draft| draft.event);
        drafts.retain(|draft| Some(draft.event) == first || !draft.is_side_fault());
    }

    // Many nodes count who suspects a failed node. Keep only the first that declares it failed.
    if let Some(detection) = &scene.detection {
        drafts.retain(|draft| {
            let Some(source) = draft.sources.first() else { return true };
            !detection.is_other_count(scene.meanings(*source), draft.node)
        });
    }
}

/// Returns true if a draft is told wherever there is room for it.
const fn is_worthy(draft: &Draft) -> bool {
    draft.score >= SCORE_MIN || draft.is_awaited
}

/// The steps for the `most` best of the ranked drafts, and for those with a `required` index.
fn best_steps(
    scene: &Scene<'_>,
    drafts: &[Draft],
    most: usize,
    required: &[usize],
) -> Vec<StoryStep> {
    let mut kept = Vec::new();
    for (index, draft) in drafts.iter().enumerate() {
        let limit = if required.contains(&index) { required::STEPS_MAX } else { most };
        if is_worthy(draft) && kept.len() < limit {
            kept.push(draft.clone());
        }
    }

    kept.order_by(Draft::order);
    kept.into_iter().zip(1..).map(|(draft, number)| StoryStep::new(scene, draft, number)).collect()
}

/// The time until which the captions of the scenario are valid. They describe the expected run: up
/// to the first violation if that is unexpected, and not at all if the run differs in another way.
fn captions_valid_until(report: &Report, scene: &Scene<'_>) -> Instant {
    if report.is_met() || report.is_undecided() {
        return Instant::NEVER;
    }
    if report.unexpected_violation().is_none() {
        return Instant::ZERO;
    }

    // A user's own script keeps its words, whatever it violates.
    if report.is_own_incident() {
        return Instant::NEVER;
    }

    let violation = scene.events().find(|event| matches!(event.what, EventKind::Violated { .. }));
    violation.map_or(Instant::NEVER, |event| event.at)
}
