//! The captions that a scenario keeps, in place of those with the best ranks.

use sim_engine::{Duration, Instant, NodeId};

use super::draft::{Draft, Kind};
use super::{Scene, Sign, Story, StoryStep, Window, required};
use crate::figure_options::KeptCaption;
use crate::preset::Preset;
use crate::sort::Sort;
use crate::words;
use crate::words::faults;
use crate::words::sentence::Sentence;

/// What a caption can be about, besides a fact.
pub const CAPTION_EVENTS: [&str; 11] = [
    "fault",
    "fault-end",
    "crash",
    "restart",
    "caught-up",
    "reply",
    "command",
    "step",
    "shown",
    "violation",
    "end",
];

/// An author's words follow their event this far from their time, as after a small change.
const DRIFT_MAX: Duration = Duration::secs(1);

impl KeptCaption {
    const fn has_words(&self) -> bool {
        self.say.is_some() || self.label.is_some()
    }

    /// True unless it is outside the `window` that the scenario sets.
    fn is_shown(&self, scene: &Scene<'_>) -> bool {
        let from = scene.lesson.from.unwrap_or(Instant::ZERO);
        let until = scene.lesson.until.unwrap_or(Instant::NEVER);
        (millis(from)..=millis(until)).contains(&millis(self.at))
    }

    /// True if an event of its kind has its node and time, as far as it states them.
    fn fits(&self, node: Option<NodeId>, at: Instant) -> bool {
        let is_timeless = self.at == Instant::ZERO || self.event == event_of(Kind::Ending);
        let is_near = millis(at).abs_diff(millis(self.at)) <= DRIFT_MAX.as_millis();
        (self.node.is_none() || self.node == node) && (is_timeless || is_near)
    }
}

/// An entry has its time in whole milliseconds.
fn millis(at: Instant) -> u64 {
    at.nanos() / 1_000_000
}

/// A caption that is told, with the position of its entry.
struct Kept {
    draft: Draft,
    entry: Option<usize>,
}

/// The name by which a scenario selects a caption of this kind.
pub(super) const fn event_of(kind: Kind) -> &'static str {
    match kind {
        Kind::Fact(name) => name,
        Kind::Fault | Kind::DiskFailure | Kind::Wipe => "fault",
        Kind::FaultEnd => "fault-end",
        Kind::Crash => "crash",
        Kind::Restart => "restart",
        Kind::CaughtUp => "caught-up",
        Kind::Operation => "reply",
        Kind::Command => "command",
        Kind::ScenarioStep | Kind::ScenarioFact => "step",
        Kind::Lesson => "shown",
        Kind::Violation => "violation",
        Kind::Ending => "end",
    }
}

/// The steps for the captions of a scenario. `drafts` has the best one first.
pub(super) fn steps(scene: &Scene<'_>, window: Window, mut drafts: Vec<Draft>) -> Vec<StoryStep> {
    let folded = folded_faults(scene, &drafts);
    drafts.extend(folded.into_iter().filter(|fault| window.holds(fault.at)));
    let entries = entries_of(scene, &drafts);

    // No edit hides a violation.
    let is_violation = |index: &usize| drafts[*index].kind == Kind::Violation;
    let violations: Vec<usize> = (0..drafts.len()).filter(is_violation).collect();
    let is_listed = violations.iter().any(|index| entries[*index].is_some());
    let added = if is_listed { None } else { violations.first().copied() };

    let mut kept = Vec::new();
    for (index, draft) in drafts.into_iter().enumerate() {
        if entries[index].is_some() || added == Some(index) {
            kept.push(Kept { draft, entry: entries[index] });
        }
    }
    for (position, wanted) in scene.lesson.captions.iter().enumerate() {
        let entry = Some(position);
        if !entries.contains(&entry) {
            kept.extend(without_event(scene, window, wanted).map(|draft| Kept { draft, entry }));
        }
    }

    kept.order_by(|kept| kept.draft.order());
    kept.into_iter().zip(1..).map(|(kept, number)| step(scene, kept, number)).collect()
}

fn step(scene: &Scene<'_>, kept: Kept, number: usize) -> StoryStep {
    let mut step = StoryStep::new(scene, kept.draft, number);
    let Some(entry) = kept.entry else { return step };
    let wanted = &scene.lesson.captions[entry];

    step.entry = Some(entry);
    step.label.clone_from(&wanted.label);
    step.is_authored |= wanted.has_words();
    if let Some(say) = &wanted.say {
        step.sentence = words::full_stop(say);
        // The number stands at the node of the entry, whichever node the words begin with.
        step.subject = None;
    }
    step
}

/// A caption for each fault that another one only counts or lists, so that an entry can select it.
fn folded_faults(scene: &Scene<'_>, drafts: &[Draft]) -> Vec<Draft> {
    let mut folded = Vec::new();
    for draft in drafts.iter().filter(|draft| draft.sign.is_some()) {
        let others = draft.sources.iter().filter(|source| **source != draft.event);
        for event in others.filter_map(|source| scene.causes.get(source).copied()) {
            if Sign::of(event) == draft.sign
                && let Some(told) = faults::told(scene.trace, &[event]).pop()
            {
                let sentence = Sentence::plain(told.sentence);
                folded.push(Draft::new(event, sentence, draft.score, draft.kind));
            }
        }
    }
    folded
}

/// The words of an entry that no event fits, at its node and time.
fn without_event(scene: &Scene<'_>, window: Window, wanted: &KeptCaption) -> Option<Draft> {
    if !wanted.is_shown(scene) || wanted.at > window.to {
        return None;
    }
    let sentence = Sentence::plain(wanted.say.clone()?);
    let at = wanted.at.max(window.from);
    let previous = scene.events_back_from(at).next()?;
    let draft = Draft::new(previous, sentence, required::SCORE, Kind::ScenarioStep);
    Some(Draft { at, node: wanted.node, sign: None, sources: Vec::new(), ..draft })
}

/// The position of the entry that selects each draft. The nearest pairs come first, so that an
/// entry whose event is missing does not take that of another.
fn entries_of(scene: &Scene<'_>, drafts: &[Draft]) -> Vec<Option<usize>> {
    let mut pairs = Vec::new();
    for (entry, wanted) in scene.lesson.captions.iter().enumerate() {
        for (index, draft) in drafts.iter().enumerate() {
            // Words about one event would be false for another.
            let may_take = !wanted.has_words() || wanted.fits(draft.node, draft.at);
            if event_of(draft.kind) == wanted.event && wanted.is_shown(scene) && may_take {
                let distance = millis(draft.at).abs_diff(millis(wanted.at));
                pairs.push((distance, wanted.node != draft.node, entry, index));
            }
        }
    }
    pairs.order();

    let mut entries = vec![None; drafts.len()];
    let mut is_open = vec![true; scene.lesson.captions.len()];
    for (.., entry, index) in pairs {
        if is_open[entry] && entries[index].is_none() {
            entries[index] = Some(entry);
            is_open[entry] = false;
        }
    }
    entries
}

/// For each entry, how a page departs from it, if it does. `story` is not shortened yet.
pub(crate) fn misfits(scene: &Scene<'_>, story: &Story, preset: Preset) -> Vec<Option<String>> {
    let on_page = story.clone().on(preset);
    let mut misfits = Vec::new();
    for (entry, wanted) in scene.lesson.captions.iter().enumerate() {
        let step = story.steps.iter().find(|step| step.entry == Some(entry));
        if step.is_some() && on_page.steps.iter().all(|step| step.entry != Some(entry)) {
            let what = "the slide is full, so the entry is left out; to keep it, write words into \
                        its `say`, or delete other entries";
            misfits.push(Some(what.to_owned()));
        } else {
            misfits.push(misfit(scene, wanted, step));
        }
    }
    misfits
}

/// True if a story has a violation that the listed captions lack.
pub(crate) fn adds_violation(scene: &Scene<'_>, story: &Story) -> bool {
    let is_unlisted =
        |step: &StoryStep| step.kind == event_of(Kind::Violation) && step.entry.is_none();
    !scene.lesson.captions.is_empty() && story.steps.iter().any(is_unlisted)
}

fn misfit(scene: &Scene<'_>, wanted: &KeptCaption, step: Option<&StoryStep>) -> Option<String> {
    if !wanted.is_shown(scene) {
        // A window is meant to drop generated captions.
        return wanted.has_words().then(|| "it is outside `figure.window`".to_owned());
    }

    let event = &wanted.event;
    let place = describe_place(scene, wanted.node, wanted.at);
    let lack = format!("the story has no `{event}` {place}");
    let Some(step) = step else { return Some(format!("{lack}, so the entry is left out")) };
    if step.sources.is_empty() && step.kind != event_of(Kind::Ending) {
        return Some(format!("{lack}; the words are drawn there without an event"));
    }
    if wanted.fits(step.node, step.at) {
        return None;
    }
    Some(format!("{lack}; the one {} is drawn", describe_place(scene, step.node, step.at)))
}

/// `of n1 at 10 s`
fn describe_place(scene: &Scene<'_>, node: Option<NodeId>, at: Instant) -> String {
    let time = words::moment(at);
    match node {
        Some(node) => format!("of {} at {time}", words::name(&scene.trace.node_list, node)),
        None => format!("at {time}"),
    }
}
