//! Selects the messages, operations and timers to draw.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{Duration, EventId, Instant, NodeId, RoleClass};

use super::pick::pick_ops;
use super::rounds::{Fold, Round, fold_routine, moments_of, rounds_of};
use super::streams::Stream;
use super::timers::timers_of;
use super::{bursts, decisive, gaps, lesson, pick, streams};
use crate::preset::{Density, Detail};
use crate::report::Report;
use crate::sort::{IntoSet, Sort};
use crate::story::{Scene, Story, Window, episode, recovery};

/// The maximum number of operations with a box.
const OPS_MAX: usize = 6;
/// The maximum number of arrows in a lesson with a violation, whose causes must stand out.
const ARROWS_WITH_CHAIN: usize = 31;
const ARROWS_OF_FAILURE: usize = 24;
/// The minimum score of a drawn message.
pub(super) const SCORE_MIN: i32 = 35;

/// The selected parts of a scene.
#[derive(Clone, Debug, Default)]
pub(crate) struct Chosen {
    /// Indices of messages, in the order of sending.
    pub(crate) messages: Vec<usize>,
    /// Indices of operations.
    pub(crate) ops: Vec<usize>,
    /// Indices of fired timers.
    pub(crate) timers: Vec<usize>,
    /// Routine rounds of which only the first is drawn.
    pub(crate) folds: Vec<Fold>,
    /// The number of messages that an arrow stands for, if there are several.
    pub(crate) bursts: BTreeMap<EventId, usize>,
    /// The messages by round, the most relevant round first.
    pub(crate) rounds: Vec<Vec<usize>>,
    /// Operations that are too many for a box each.
    pub(crate) streams: Vec<Stream>,
    /// The lanes of a run beside this one, whose order is kept.
    pub(crate) order: Vec<NodeId>,
    pub(crate) detail: Detail,
    pub(crate) panel: Panel,
    /// The time range of the figure.
    pub(crate) from: Instant,
    pub(crate) to: Instant,
    /// The time of the last snapshot, after everything that is drawn.
    pub(crate) end_shot: Instant,
}

/// The part of a figure that a selection is for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Panel {
    /// The only panel.
    #[default]
    Single,
    /// The whole time, above a lens that enlarges this part, if there is one.
    Overview(Option<Window>),
    Lens,
    /// A lens that shows a failure detection in steps.
    Detection,
}

impl Chosen {
    pub(crate) const fn window(&self) -> Window {
        Window { from: self.from, to: self.to }
    }

    pub(crate) const fn is_lens(&self) -> bool {
        matches!(self.panel, Panel::Lens | Panel::Detection)
    }

    /// True if the events of this time are drawn in this panel, and not in its lens.
    pub(crate) fn explains(&self, at: Instant) -> bool {
        self.shows(at) && !matches!(self.panel, Panel::Overview(Some(lens)) if lens.holds(at))
    }

    /// Removes the messages, operations and timers with these events.
    pub(crate) fn remove(&mut self, scene: &Scene<'_>, events: &[EventId]) {
        self.messages.retain(|i| !events.contains(&scene.messages[*i].id));
        self.ops.retain(|i| !events.contains(&scene.ops[*i].invoked));
        self.timers.retain(|i| !events.contains(&scene.fired[*i].event));
    }

    /// True if a part of an interval is within the figure.
    pub(crate) fn shows_span(&self, from: Instant, to: Option<Instant>) -> bool {
        from < self.to && to.is_none_or(|to| to > self.from)
    }

    /// True if a time is within the figure.
    pub(crate) fn shows(&self, at: Instant) -> bool {
        self.from <= at && at <= self.to
    }
}

/// Everything that a figure could draw, in the order of relevance. Computed once for a run.
pub(crate) struct Ranking<'s, 'a> {
    scene: &'s Scene<'a>,
    story: &'s Story,
    window: Window,
    /// The decisive messages, and the number of decisive operations, which are the first ones.
    decisive: Vec<usize>,
    decisive_ops: usize,
    /// The messages of the causal chain.
    chain: Vec<usize>,
    rounds: Vec<Round>,
    /// The end of the last recovery.
    recovered: Option<Instant>,
    /// The selection without messages, with all candidate operations.
    base: Chosen,
}

impl<'s, 'a> Ranking<'s, 'a> {
    pub(crate) fn of(report: &Report, scene: &'s Scene<'a>, story: &'s Story) -> Self {
        let window = Window::of(scene);
        let detail = report.detail;
        let mut base = Chosen { detail, bursts: bursts::find(scene, window), ..Chosen::default() };
        if detail == Detail::Lesson {
            base.streams = streams::find(scene, window);
            // A count at a decisive arrow would read as that many messages at its time.
            let mut retries = bursts::retries(scene, story, window);
            retries.retain(|message, _| !scene.lesson.has_message(*message));
            base.bursts.extend(retries);
        }
        if base.streams.is_empty() {
            let is_brief = detail == Detail::Lesson && episode::is_needed(scene);
            base.ops = pick_ops(scene, story, window, if is_brief { OPS_MAX / 2 } else { OPS_MAX });
            let last = if is_brief { story.steps.last() } else { None };
            base.ops.retain(|i| last.is_none_or(|step| scene.ops[*i].from <= step.at));
        }
        let decisive = decisive::messages(scene, story);
        let mut ops = decisive::ops(scene, &decisive);
        ops.retain(|op| base.streams.iter().all(|it| it.client != scene.ops[*op].client));
        let decisive_ops = ops.len();
        base.ops.retain(|op| !ops.contains(op) && decisive::admits(scene, window, &scene.ops[*op]));
        base.ops.splice(..0, ops);
        base.bursts.retain(|message, times| *times > 0 || !scene.lesson.has_message(*message));
        if scene.script.is_some() {
            // Such an arrow is the one attempt that its caption tells.
            base.bursts.retain(|id, _| decisive.iter().all(|i| scene.messages[*i].id != *id));
        }
        let mut rounds = rounds_of(scene, window, &base.bursts);
        pick::score(scene, story, &base, &mut rounds);
        base.folds = fold_routine(scene, &rounds);
        base.timers = timers_of(scene, story);
        if detail == Detail::Lesson {
            let lesson = &scene.lesson;
            rounds.retain(|round| !lesson.omits("messages") && !lesson.omits(round.kind));
            for round in &mut rounds {
                let ends = |i: &usize| [scene.messages[*i].from, scene.messages[*i].to];
                round.messages.retain(|i| ends(i).into_iter().all(|node| lesson.lists(node)));
            }
            base.folds.retain(|fold| !lesson.omits("messages") && !lesson.omits(fold.kind));
            base.timers.retain(|_| !lesson.omits("timers"));
        }
        base.timers.extend(decisive::timers(scene));
        base.timers.order();
        base.timers.dedup();
        rounds.retain(|round| round.score >= SCORE_MIN);
        rounds.order_by(|round| (-round.score, round.at, round.sender));
        let mut chain = on_the_chain(scene, window);
        let recovered = recovery::end(scene, window);
        if detail == Detail::Lesson && lesson::is_crowded(scene) {
            chain = lesson::last_exchanges(scene, &chain);
        }
        Self { scene, story, window, decisive, decisive_ops, chain, rounds, recovered, base }
    }

    /// Selects the content of a figure with one panel.
    pub(crate) fn choose(&self, mut density: Density) -> Chosen {
        if self.base.detail == Detail::Lesson && !self.chain.is_empty() {
            density.arrows = density.arrows.min(if self.scene.failure.is_some() {
                ARROWS_OF_FAILURE
            } else {
                ARROWS_WITH_CHAIN
            });
        }
        // A lesson shows routine messages as the normal case before a fault, unless it has
        // a violation to explain.
        let is_normal = |fold: &&Fold| {
            self.base.detail == Detail::Full
                || (self.chain.is_empty()
                    && self.scene.script.is_none()
                    && self.scene.first_fault().is_some_and(|at| fold.at < at))
        };
        let routine =
            self.base.folds.first().filter(is_normal).map(|fold| fold.messages.as_slice());
        let rounds = self.chain.chunks(1).chain(routine).chain(self.ranked());
        let mut chosen = self.take(density, self.decisive.clone(), rounds);
        set_window(self, &mut chosen);
        chosen
    }

    /// Selects the content of a lens.
    pub(crate) fn enlarged(&self, lens: Window, density: Density) -> Chosen {
        let rounds = self.chain.chunks(1).chain(self.ranked());
        let is_inside = |i: &usize| moments_of(self.scene, *i).all(|at| lens.holds(at));
        let rounds: Vec<Vec<usize>> =
            rounds.map(|round| round.iter().copied().filter(is_inside).collect()).collect();
        let rounds = rounds.iter().map(Vec::as_slice);
        let decisive = self.decisive.iter().copied().filter(is_inside).collect();
        let density = Density { arrows: density.arrows * 2 / 3, ..density };
        let mut chosen = self.take(density, decisive, rounds);
        chosen.ops.retain(|i| lens.holds(self.scene.ops[*i].from));
        chosen
            .messages
            .retain(|i| self.decisive.contains(i) || has_box(self.scene, &chosen.ops, *i));
        chosen.timers.retain(|i| {
            let fired = &self.scene.fired[*i];
            fired.waited.as_nanos() > lens.nanos() / 20 || self.scene.lesson.has(fired.event)
        });
        chosen.streams.clear();
        chosen.folds.clear();
        Chosen { from: lens.from, to: lens.to, panel: Panel::Lens, ..chosen }
    }

    /// Selects the content of the panel above a lens: one round for each step outside the lens.
    pub(crate) fn overview(
        &self,
        whole: &Chosen,
        lens: Option<&Chosen>,
        density: Density,
    ) -> Chosen {
        let has_arrows = lens.is_some_and(|lens| lens.panel == Panel::Lens);
        let lens = lens.map(Chosen::window);
        let rounds = self.story.steps.iter().filter_map(|step| {
            self.ranked()
                .find(|round| step.sign.is_none() && self.moments(round).any(|at| at == step.at))
        });
        let causes = if self.scene.failure.is_some() { usize::MAX } else { 1 };
        let losses = self.rounds.iter().filter(|it| it.is_told_loss).map(|it| &it.messages[..]);
        let rounds = self.chain.chunks(1).take(causes).chain(rounds).chain(losses);
        let is_outside = |at| lens.is_none_or(|lens| !lens.holds(at));
        let rounds = rounds.filter(|round| self.moments(round).all(is_outside));
        // The lens of a failure detection has no arrows of its own.
        let is_enlarged = |i: &usize| has_arrows && !moments_of(self.scene, *i).any(is_outside);
        let decisive = self.decisive.iter().copied().filter(|i| !is_enlarged(i)).collect();
        let Chosen { messages, rounds, mut timers, .. } = self.take(density, decisive, rounds);
        let shortest = lens.map_or(whole.window().nanos() / 10, Window::nanos);
        timers.retain(|i| {
            let fired = &self.scene.fired[*i];
            let is_needed =
                self.scene.lesson.has(fired.event) && (!has_arrows || is_outside(fired.at));
            fired.waited.as_nanos() > shortest || is_needed
        });
        let panel = Panel::Overview(lens);
        Chosen { messages, rounds, timers, panel, folds: Vec::new(), ..whole.clone() }
    }

    fn ranked(&self) -> impl Iterator<Item = &[usize]> {
        self.rounds.iter().map(|round| round.messages.as_slice())
    }

    fn moments(&self, round: &[usize]) -> impl Iterator<Item = Instant> {
        round.iter().flat_map(|i| moments_of(self.scene, *i))
    }

    /// Takes the decisive messages, then operations and rounds as long as the density allows.
    fn take<'r>(
        &self,
        density: Density,
        decisive: Vec<usize>,
        rounds: impl Iterator<Item = &'r [usize]>,
    ) -> Chosen {
        let mut chosen = self.base.clone();
        chosen.rounds = decisive.chunks(1).map(<[usize]>::to_vec).collect();
        chosen.messages = decisive;
        chosen.ops.truncate(density.ops.max(self.decisive_ops));
        chosen.ops.order();
        for round in rounds {
            if chosen.messages.len() >= density.arrows {
                break;
            }
            let fresh = round.iter().copied().filter(|i| !chosen.messages.contains(i));
            let fresh =
                fresh.filter(|i| self.chain.contains(i) || has_box(self.scene, &chosen.ops, *i));
            let fresh: Vec<usize> = fresh.collect();
            if !fresh.is_empty() && chosen.messages.len() + fresh.len() <= density.arrows {
                chosen.messages.extend(&fresh);
                chosen.rounds.push(fresh);
            }
        }
        if chosen.detail == Detail::Lesson && density.arrows > 0 {
            let missing = gaps::hops(self.scene, &chosen.messages, self.window);
            chosen.rounds.extend(missing.iter().map(|hop| vec![*hop]));
            chosen.messages.extend(missing);
        }
        chosen.messages.order();
        chosen
    }
}

/// The messages of the causal chain.
fn on_the_chain(scene: &Scene<'_>, window: Window) -> Vec<usize> {
    let ids: BTreeSet<EventId> =
        scene.chain.links.iter().filter_map(|link| scene.message_of(link)).into_set();
    let messages = scene.messages.iter().enumerate();
    messages
        .filter(|(_, message)| ids.contains(&message.id) && window.holds(message.sent_at))
        .map(|(i, _)| i)
        .collect()
}

/// False for messages of a client whose operation is not drawn.
fn has_box(scene: &Scene<'_>, ops: &[usize], i: usize) -> bool {
    let message = &scene.messages[i];
    let mut moments = moments_of(scene, i);
    let Some(client) = [message.from, message.to].into_iter().find(|id| scene.is_client(*id))
    else {
        return true;
    };
    moments.any(|at| ops.iter().any(|op| pick::is_open(&scene.ops[*op], client, at)))
}

/// Sets the time range: from the start to shortly after the last drawn event.
fn set_window(ranking: &Ranking<'_, '_>, chosen: &mut Chosen) {
    let Ranking { scene, story, window, recovered, .. } = *ranking;
    let start = window.from;
    let mut last = recovered.unwrap_or(start);
    last =
        chosen.streams.iter().map(|stream| scene.ops[stream.ops[0]].from).fold(last, Instant::max);
    last = chosen.messages.iter().flat_map(|i| moments_of(scene, *i)).fold(last, Instant::max);
    last = story.steps.iter().map(|step| step.at).fold(last, Instant::max);
    last = scene.lesson.events.iter().map(|decisive| decisive.event.at).fold(last, Instant::max);
    last = scene.lesson.tables.iter().map(|table| table.at).fold(last, Instant::max);
    for op in chosen.ops.iter().map(|i| &scene.ops[*i]) {
        last = last.max(op.end.map_or(op.from, |(at, ..)| at));
    }
    let ends = scene.conditions.iter().flat_map(|t| [Some(t.from), t.to]);
    let ends = ends.chain(scene.downs.iter().flat_map(|down| [Some(down.from), down.to]));
    last = ends.flatten().filter(|at| window.holds(*at)).fold(last, Instant::max);
    let decided = scene.states.iter().filter(|s| s.standing.class == RoleClass::Decided);
    last = decided.map(|s| s.from).filter(|at| window.holds(*at)).fold(last, Instant::max);
    last = last.min(window.to.max(start));
    // The margin of a long run has room for the label of the last state.
    let length = (last - start).as_nanos();
    let air = length / if length > 2_000_000_000 { 8 } else { 22 };
    let end = window.to.max(last);
    chosen.from = start;
    chosen.to = end.min(last + Duration::nanos(air.max(2_000_000)));
    if chosen.to <= chosen.from {
        chosen.to = chosen.from + Duration::millis(1);
    }
    let after = last.max(start) + Duration::nanos((chosen.to - last).as_nanos() / 3);
    chosen.end_shot = scene.failure.map_or(after, |failure| failure.at);
}
