//! The part of a run that fits into one figure.

use std::collections::BTreeSet;

use sim_engine::{Duration, EventKind, Instant, RoleClass};

use super::scene::Scene;
use super::{episode, facts, recovery, script};
use crate::report::violations;
use crate::sort::Sort;

/// The maximum number of state changes and of faults in a figure.
const CHANGES_MAX: usize = 26;
const FAULTS_MAX: usize = 5;
/// A cluster with more nodes is large.
const NODES_MAX: usize = 9;
/// The minimum time shown before the first fault.
const PRELUDE: Duration = Duration::millis(120);

/// A part of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Window {
    pub(crate) from: Instant,
    pub(crate) to: Instant,
}

impl Window {
    /// The part that is told: the usual one, with the ends and the captions that the scenario sets.
    pub(crate) fn of(scene: &Scene<'_>) -> Self {
        // A caption has its time in whole milliseconds.
        const ROUNDING: Duration = Duration::millis(1);
        let lesson = &scene.lesson;
        let Self { mut from, mut to } = Self::usual(scene);
        let end = to.max(scene.trace.end);
        for at in lesson.captions.iter().map(|caption| caption.at) {
            if at + ROUNDING <= from {
                from = at;
            } else if at > to {
                to = end.min(at + ROUNDING);
            }
        }

        match (lesson.from, lesson.until) {
            (Some(from), Some(until)) => Self { from, to: until.min(end.max(from + ROUNDING)) },
            (Some(from), None) if from >= to => Self { from, to: end.max(from + ROUNDING) },
            (Some(from), None) => Self { from, to },
            (None, Some(to)) if to <= from => Self { from: Instant::ZERO, to },
            (None, Some(until)) => Self { from, to: until.min(end) },
            (None, None) => Self { from, to },
        }
    }

    /// The part with the decisive events, and with the causes of a violation.
    fn usual(scene: &Scene<'_>) -> Self {
        match Self::of_lesson(scene) {
            Some(lesson) if scene.violation.is_some() => {
                let Self { from, to } = Self::of_events(scene);
                Self { from: from.min(lesson.from), to: to.max(lesson.to) }
            }
            Some(lesson) => lesson,
            None if scene.script.is_some() => Self::of_incident(scene),
            None => scene.detailed_part(Self::of_events(scene).with_script(scene)),
        }
    }

    /// From shortly before the first step to the end, at which the story says how things stand.
    fn of_incident(scene: &Scene<'_>) -> Self {
        let first = script::begin(scene);
        let to = super::ending::time(scene);
        Self { from: before(first, Duration::nanos(to.since(first).as_nanos() / 30)), to }
    }

    /// Begins shortly before the first step of the file, and reaches its last one.
    fn with_script(self, scene: &Scene<'_>) -> Self {
        let Some((first, last)) = script::span(scene) else { return self };
        let to = self.to.max(scene.trace.end.min(last + Duration::millis(30)));
        // A fault has a prelude of its own, and a violation needs its causes.
        let has_prelude = scene.first_fault() == Some(first) || scene.violation.is_some();
        if scene.trace.forgotten > 0 || (has_prelude && self.from <= first) {
            return Self { to, ..self };
        }
        let margin = Duration::nanos(to.since(first).as_nanos() / 30);
        Self { from: before(first, margin), to }
    }

    /// From the first fault, caption or decisive event to the last caption or decisive event.
    fn of_lesson(scene: &Scene<'_>) -> Option<Self> {
        let lesson = Some(&scene.lesson).filter(|lesson| lesson.is_declared())?;
        let captions =
            scene.events().filter(|e| matches!(e.what, EventKind::Step { say: Some(_), .. }));
        let mut times: Vec<Instant> = captions.map(|event| event.at).collect();
        times.extend(lesson.tables.iter().map(|table| table.at));
        for decisive in &lesson.events {
            times.push(decisive.event.at);
            if let Some(message) = decisive.message().and_then(|id| scene.message(id)) {
                times.push(message.sent_at);
                times.extend(message.fate.at());
            }
            if let EventKind::TimerFired { waited, .. } = decisive.event.what {
                times.push(before(decisive.event.at, waited));
            }
        }
        let ops = scene.ops.iter().filter(|op| op.end.is_some_and(|(_, end, _)| lesson.has(end)));
        times.extend(ops.map(|op| op.from));
        let last = *times.iter().max()?;
        let first = times.into_iter().chain(scene.first_fault()).min()?;
        let length = last.since(first).as_nanos().max(10_000_000);
        let from = before(first, Duration::nanos(length / 10));
        // A short start is not worth cutting.
        let from = if from.nanos() < length / 6 { Instant::ZERO } else { from };
        let to = (last + Duration::nanos(length / 8)).min(scene.trace.end.max(last));
        Some(Self { from, to })
    }

    /// The part around the explained violation, or one episode of many, or else from shortly
    /// before the first fault.
    fn of_events(scene: &Scene<'_>) -> Self {
        let first = scene.trace.events.first().map_or(Instant::ZERO, |event| event.at);
        let start = if scene.trace.forgotten == 0 { Instant::ZERO } else { first };
        let end =
            scene.events().map(|event| event.at).fold(scene.trace.end.max(start), Instant::max);
        if let Some((from, to)) = around_violation(scene, start, end) {
            return Self { from, to };
        }
        if episode::is_needed(scene)
            && let Some(Self { from, to }) = episode::best(scene)
        {
            return Self { from: from.max(start), to };
        }
        let from = match scene.first_fault() {
            Some(fault) if is_large(scene) || has_changes(scene, start, fault) => {
                prelude(scene, fault).max(start)
            }
            Some(_) | None => start,
        };
        let marks = marks(scene);
        let from = late_start(scene, &marks, from).unwrap_or(from);
        let mut to = end;
        for (kind, most) in [(Mark::Change, CHANGES_MAX), (Mark::Fault, FAULTS_MAX)] {
            let mut later = marks.iter().filter(|(at, mark)| *mark == kind && *at > from);
            if let Some((at, _)) = later.nth(most) {
                to = to.min(Instant::from_nanos(at.nanos() - 1));
            }
        }
        // The figure includes the last caption of the scenario, and the end of each recovery.
        let captions =
            scene.events().filter(|e| matches!(e.what, EventKind::Step { say: Some(_), .. }));
        let to = captions.map(|event| event.at).fold(to, Instant::max);
        Self { from, to: recovery::end(scene, Self { from, to }).map_or(to, |at| at.max(to)) }
    }

    /// The length in nanoseconds.
    pub(crate) fn nanos(self) -> u64 {
        self.to.since(self.from).as_nanos()
    }

    pub(crate) fn holds(self, at: Instant) -> bool {
        self.from <= at && at <= self.to
    }
}

/// An earlier time, but not one before the start of the run.
pub(crate) fn before(at: Instant, length: Duration) -> Instant {
    Instant::from_nanos(at.nanos().saturating_sub(length.as_nanos()))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Mark {
    Change,
    Fault,
}

/// True if a figure has lanes for only some of the nodes.
fn is_large(scene: &Scene<'_>) -> bool {
    scene.trace.node_list.ids().filter(|id| !scene.is_client(*id)).count() > NODES_MAX
}

/// Changes of states and begins of faults, in order. In a large cluster, all changes to the same
/// role within a second count as one.
fn marks(scene: &Scene<'_>) -> Vec<(Instant, Mark)> {
    let is_large = is_large(scene);
    let mut seen = BTreeSet::new();
    let changes = scene
        .states
        .iter()
        .filter(|state| state.standing.class != RoleClass::Client)
        .filter(|it| !is_large || seen.insert((it.standing.role, it.from.nanos() / 1_000_000_000)))
        .map(|state| (state.from, Mark::Change));
    let faults = scene.conditions.iter().map(|condition| (condition.from, Mark::Fault));
    let downs = scene.downs.iter().map(|down| (down.from, Mark::Fault));
    let mut marks: Vec<_> = changes.chain(faults).chain(downs).collect();
    marks.order();
    // Nodes that crash together are one fault.
    marks.dedup_by(|later, earlier| later == earlier && later.1 == Mark::Fault);
    marks
}

/// A start closer to the first fault, if the changes since `from` would fill the figure.
fn late_start(scene: &Scene<'_>, marks: &[(Instant, Mark)], from: Instant) -> Option<Instant> {
    let fault = scene.first_fault()?;
    if scene.has_captions() {
        return None;
    }
    let earlier =
        marks.iter().filter(|(at, mark)| *mark == Mark::Change && from < *at && *at < fault);
    let is_full = earlier.clone().count() > CHANGES_MAX / 2;
    if is_full { earlier.rev().nth(CHANGES_MAX / 8).map(|(at, _)| *at) } else { None }
}

/// True if a state changes between the start and the fault.
fn has_changes(scene: &Scene<'_>, start: Instant, fault: Instant) -> bool {
    marks(scene).iter().any(|(at, mark)| *mark == Mark::Change && start < *at && *at < fault)
}

/// A time shortly before the first fault that includes an earlier caption of the scenario.
fn prelude(scene: &Scene<'_>, fault: Instant) -> Instant {
    let caption = scene.events().filter(|event| event.at < fault).find_map(|event| {
        matches!(&event.what, EventKind::Step { say: Some(_), .. })
            .then(|| before(event.at, Duration::millis(10)))
    });
    let from =
        before(fault, PRELUDE.max(Duration::nanos(scene.trace.end.since(fault).as_nanos() / 16)));
    caption.map_or(from, |caption| caption.min(from))
}

/// The part around the explained violation.
fn around_violation(scene: &Scene<'_>, start: Instant, end: Instant) -> Option<(Instant, Instant)> {
    let first = scene.failure.or(scene.violation)?.at;
    let times = || violations(scene.trace).map(|(event, _)| event.at);
    let all = marks(scene);
    // Violations soon after the first one are consequences of it.
    let is_near = |at: &Instant| {
        scene.failure.is_none()
            && all.iter().filter(|(mark, _)| first < *mark && *mark <= *at).count()
                <= CHANGES_MAX / 2
    };
    let last = times().filter(is_near).max().unwrap_or(first).max(first);
    let to = end.min(last + Duration::millis(30));
    let marks: Vec<_> = all.into_iter().filter(|(at, _)| *at <= last).collect();
    let mut from = start;
    for (kind, most) in [(Mark::Change, CHANGES_MAX), (Mark::Fault, FAULTS_MAX)] {
        let mut earlier = marks.iter().rev().filter(|(_, mark)| *mark == kind);
        if let Some((at, _)) = earlier.nth(most) {
            from = from.max(Instant::from_nanos(at.nanos() + 1));
        }
    }
    let causes = scene.chain.events.iter().filter_map(|id| scene.causes.get(id));
    let first_cause = causes.map(|event| event.at).min().unwrap_or(first);
    let fault = marks.iter().rfind(|(at, mark)| *mark == Mark::Fault && *at <= first_cause);
    if episode::is_needed(scene) {
        // The episode begins with the last fault before the causes of the violation.
        from = fault.map_or(from, |(at, _)| before(*at, PRELUDE).max(from));
    } else if let Some(fault) = scene.first_fault().filter(|fault| *fault < first) {
        // A scripted run needs its first fault, but not a long start.
        let needed = prelude(scene, fault).min(before(first_cause, PRELUDE)).max(start);
        let is_start_long = needed.since(start) >= Duration::millis(1_000);
        from = if is_start_long { needed } else { from.min(needed) };
    } else if scene.failure.is_some() && first_cause < first {
        // An earlier violation is a likely cause.
        let begin = times().fold(first_cause, Instant::min);
        from = from.max(before(begin, Duration::nanos((first - begin).as_nanos() / 8)));
    }
    // A violation that is found late still needs its last cause.
    let links = scene.chain.links.iter().filter_map(|link| scene.causes.get(&link.to));
    if let Some(cause) = links.map(|event| event.at).max().filter(|at| *at < from) {
        from = before(cause, PRELUDE).max(start);
    }
    let recovery =
        if scene.failure.is_none() { until_recovery(scene, (from, last), end) } else { None };
    let to = recovery.unwrap_or(to);
    let to = consequence(scene, last).map_or(to, |at| end.min(at + Duration::millis(30)).max(to));
    Some((from, to.max(from)))
}

/// The time of the first important fact after an expected violation that is of a new kind, if the
/// run has no captions: what the violation leads to, such as a client that is refused.
fn consequence(scene: &Scene<'_>, violation: Instant) -> Option<Instant> {
    if scene.failure.is_some() || scene.has_captions() {
        return None;
    }
    let important =
        || facts::all(scene).filter(|fact| fact.view.weight >= episode::IMPORTANT_WEIGHT_MIN);
    let earlier = important().filter(|fact| fact.at <= violation);
    let known: BTreeSet<&str> = earlier.map(|fact| fact.view.name).collect();
    let at = important().find(|fact| !known.contains(fact.view.name))?.at;
    let between = marks(scene).into_iter().filter(|(mark, _)| violation < *mark && *mark <= at);
    (between.count() <= CHANGES_MAX / 2).then_some(at)
}

/// The last event of the run, if a fault that was active at the violation ends later and everything
/// fits into the figure: then the figure includes the recovery.
fn until_recovery(
    scene: &Scene<'_>,
    (from, violation): (Instant, Instant),
    end: Instant,
) -> Option<Instant> {
    let downs = scene.downs.iter().map(|down| (down.from, down.to));
    let conditions = scene.conditions.iter().map(|condition| (condition.from, condition.to));
    let mut faults = downs.chain(conditions);
    if !faults.any(|(began, over)| began < violation && over.is_some_and(|over| violation < over)) {
        return None;
    }
    let marks = marks(scene);
    let count = |kind| marks.iter().filter(|(at, mark)| *mark == kind && from <= *at).count();
    if count(Mark::Change) > CHANGES_MAX || count(Mark::Fault) > FAULTS_MAX {
        return None;
    }
    let steps = scene.events().filter(|event| matches!(event.what, EventKind::Step { .. }));
    let ends = scene.ops.iter().filter_map(|op| op.end.map(|(at, ..)| at));
    let events = marks.iter().map(|(at, _)| *at).chain(steps.map(|event| event.at)).chain(ends);
    let events = events.chain(recovery::end(scene, Window { from, to: end }));
    events.max().map(|last| end.min(last + Duration::millis(30)))
}
