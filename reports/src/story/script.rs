//! The steps of a file that does not say what to draw. Its figure shows each of them.

use std::collections::BTreeSet;

use sim_engine::{EventId, EventKind, Instant, Meaning, TraceEvent, UsualStory};

use super::episode;
use super::scene::Scene;
use crate::report::Report;

/// A file with more steps describes a load, of which a figure can only show a part.
const STEPS_MAX: usize = 12;

/// What a trace declares about the run of a script.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Script<'a> {
    pub(super) stories: &'static [UsualStory],
    /// True for a lesson, which may have been changed.
    pub(crate) has_figure: bool,
    /// The decisive events of that lesson that have occurred.
    pub(crate) chosen: &'a [EventId],
}

impl<'a> Script<'a> {
    /// True if the protocol or a lesson says which messages matter.
    pub(crate) const fn chooses_messages(self) -> bool {
        !self.stories.is_empty() || !self.chosen.is_empty()
    }

    /// `None` also for a report about one invariant, such as that of a failure file.
    pub(crate) fn declared(report: &'a Report) -> Option<Self> {
        let first = report.trace.events.first().filter(|_| report.subject.is_none())?;
        report.trace.meanings(first).iter().find_map(|meaning| {
            let Meaning::Script { stories, chosen } = meaning else { return None };
            let has_figure = chosen.is_some();
            Some(Self { stories, has_figure, chosen: chosen.as_deref().unwrap_or_default() })
        })
    }
}

/// The steps that the figure must show, in the order of time. There are none if a lesson or a
/// failure decides what is drawn, or if the steps or the faults are too many.
pub(crate) fn steps<'a>(scene: &Scene<'a>) -> Vec<&'a TraceEvent> {
    if scene.lesson.is_declared() || scene.failure.is_some() || episode::is_needed(scene) {
        return Vec::new();
    }
    let mut seen = BTreeSet::new();
    let all = scene.events().filter(|event| {
        // A step that repeats is told once.
        matches!(event.what, EventKind::Step { step, .. } if seen.insert(step))
    });
    if scene.script.is_some() {
        return all.take(2 * STEPS_MAX).collect();
    }
    let all: Vec<&TraceEvent> = all.take(STEPS_MAX + 1).collect();
    if all.len() > STEPS_MAX { Vec::new() } else { all }
}

/// The indices of the operations that those steps begin.
pub(crate) fn ops(scene: &Scene<'_>) -> Vec<usize> {
    let mut ops = Vec::new();
    for step in steps(scene).into_iter().filter(|step| did(step, "client")) {
        // A client that is busy begins the operation later.
        let is_own = |index: &usize| scene.ops[*index].from >= step.at && !ops.contains(index);
        let own = (0..scene.ops.len()).find(is_own);
        ops.extend(own);
    }
    ops
}

/// The indices of the timers that those steps fire.
pub(crate) fn timers(scene: &Scene<'_>) -> Vec<usize> {
    let steps = steps(scene);
    let is_fired_by_step = |index: &usize| {
        let cause = scene.causes.get(&scene.fired[*index].event).and_then(|event| event.cause);
        steps.iter().any(|step| Some(step.id) == cause && did(step, "fire"))
    };
    (0..scene.fired.len()).filter(is_fired_by_step).collect()
}

/// Those steps that send the command of an administrator, and have no caption of their own.
pub(super) fn commands<'a>(scene: &Scene<'a>) -> Vec<&'a TraceEvent> {
    let is_command = |meaning: &Meaning| matches!(meaning, Meaning::Commands { .. });
    let mut steps = steps(scene);
    steps.retain(|step| {
        matches!(step.what, EventKind::Step { say: None, .. })
            && scene.trace.meanings(step).iter().any(is_command)
    });
    steps
}

/// The time of the first of those steps, and that at which the last one or its operation ends.
pub(super) fn span(scene: &Scene<'_>) -> Option<(Instant, Instant)> {
    let steps = steps(scene);
    let ends = ops(scene).into_iter().filter_map(|index| scene.ops[index].end);
    let last = ends.map(|(at, ..)| at).fold(steps.last()?.at, Instant::max);
    Some((steps.first()?.at, last))
}

pub(super) fn did(step: &TraceEvent, action: &str) -> bool {
    matches!(&step.what, EventKind::Step { did, .. } if did == action)
}
