//! Ranks everything that a figure could draw, and takes as much of it as a page has room for.
//!
//! Messages, operations and timers are all given by their indices in the scene.

use sim_engine::Instant;

use super::chosen::{Chosen, PanelKind};
use super::rounds::{Fold, Round, SCORE_MIN, fold_routine, moments_of, rounds_of};
use super::{bursts, decisive, gaps, lesson, operations, scores, streams, time_range, timers};
use crate::preset::{Density, Detail};
use crate::report::Report;
use crate::sort::{IntoSet, Sort};
use crate::story::{Scene, Story, Window, recovery};

/// The causes of a violation must stand out, so a lesson with one draws at most this many arrows.
const ARROWS_WITH_CHAIN: usize = 31;
/// The same if the violation makes the run fail.
const ARROWS_OF_FAILURE: usize = 24;
/// A timer is too short to be seen if this many of its length fit into a lens.
const TIMERS_PER_LENS: u64 = 20;
/// The same for an overview without a lens.
const TIMERS_PER_OVERVIEW: u64 = 10;

/// Everything that a figure could draw, in the order of relevance. Computed once for a run.
pub(crate) struct Ranking<'s, 'a> {
    scene: &'s Scene<'a>,
    story: &'s Story,
    window: Window,
    decisive_messages: Vec<usize>,
    /// How many of the first operations in `base` are decisive.
    decisive_ops: usize,
    /// The messages that have led to the violation, if there is one.
    chain: Vec<usize>,
    rounds: Vec<Round>,
    /// The end of the last recovery.
    recovered: Option<Instant>,
    /// What all selections start from: no messages yet, but all candidates for the rest.
    base: Chosen,
}

impl<'s, 'a> Ranking<'s, 'a> {
    pub(crate) fn of(report: &Report, scene: &'s Scene<'a>, story: &'s Story) -> Self {
        let window = Window::of(scene);
        let detail = report.detail;
        let decisive_messages = decisive::messages(scene, story);

        // Streams replace the boxes of single operations, except for the decisive ones.
        let streams =
            if detail == Detail::Lesson { streams::find(scene, window) } else { Vec::new() };
        let mut ops = decisive::ops(scene, &decisive_messages);
        ops.retain(|op| streams.iter().all(|stream| stream.client != scene.ops[*op].client));
        let decisive_ops = ops.len();
        if streams.is_empty() {
            let mut others = operations::best(scene, story, window, detail);
            others.retain(|op| !ops.contains(op));
            ops.extend(others);
        }

        let bursts = bursts::find(scene, story, window, detail, &decisive_messages);
        let mut rounds = rounds_of(scene, window, &bursts);
        let mut base = Chosen { ops, bursts, streams, detail, ..Chosen::default() };
        scores::score(scene, story, &base, &mut rounds);
        base.folds = fold_routine(scene, &rounds);
        base.timers = timers::relevant(scene, story);
        if detail == Detail::Lesson {
            drop_omitted(scene, &mut base, &mut rounds);
        }

        base.timers.extend(decisive::timers(scene));
        base.timers.order();
        base.timers.dedup();
        rounds.retain(|round| round.score >= SCORE_MIN);
        rounds.order_by(|round| (-round.score, round.at, round.sender));

        let chain = messages_of_chain(scene, window, detail);
        let recovered = recovery::end(scene, window);
        Self {
            scene,
            story,
            window,
            decisive_messages,
            decisive_ops,
            chain,
            rounds,
            recovered,
            base,
        }
    }

    /// Selects the content of a figure with one panel.
    pub(crate) fn choose(&self, mut density: Density) -> Chosen {
        if self.base.detail == Detail::Lesson && !self.chain.is_empty() {
            let is_failure = self.scene.failure.is_some();
            let limit = if is_failure { ARROWS_OF_FAILURE } else { ARROWS_WITH_CHAIN };
            density.arrows = density.arrows.min(limit);
        }

        let routine = self.base.folds.first().filter(|fold| self.shows_routine(fold));
        let routine = routine.map(|fold| fold.messages.as_slice());
        let candidates = self.chain.chunks(1).chain(routine).chain(self.ranked());
        let mut chosen = self.take(density, self.decisive_messages.clone(), candidates);

        time_range::set(&mut chosen, self.scene, self.story, self.window, self.recovered);
        chosen
    }

    /// A lesson only shows routine messages as the normal case before a fault, and only if it has
    /// no violation to explain.
    fn shows_routine(&self, fold: &Fold) -> bool {
        let is_before_fault = self.scene.first_fault().is_some_and(|at| fold.at < at);
        self.base.detail == Detail::Full
            || (is_before_fault && self.chain.is_empty() && self.scene.script.is_none())
    }

    /// Selects the content of a lens, which gets two thirds of the usual number of arrows.
    pub(crate) fn enlarged(&self, lens: Window, density: Density) -> Chosen {
        let scene = self.scene;
        let density = Density { arrows: density.arrows * 2 / 3, ..density };
        let rounds = self.chain.chunks(1).chain(self.ranked());
        let candidates: Vec<_> = rounds.map(|round| self.inside(lens, round)).collect();
        let decisive = self.inside(lens, &self.decisive_messages);
        let mut chosen = self.take(density, decisive, candidates.iter().map(Vec::as_slice));

        // An operation that began earlier has no box here, so its messages go as well.
        chosen.ops.retain(|op| lens.holds(scene.ops[*op].from));
        chosen.messages.retain(|message| {
            self.decisive_messages.contains(message) || has_box(scene, &chosen.ops, *message)
        });
        chosen.timers.retain(|timer| {
            let fired = &scene.fired[*timer];
            fired.waited.as_nanos() > lens.nanos() / TIMERS_PER_LENS
                || scene.lesson.has(fired.event)
        });
        chosen.streams.clear();
        chosen.folds.clear();

        Chosen { from: lens.from, to: lens.to, panel: PanelKind::Lens, ..chosen }
    }

    /// Selects the content of the panel above a lens, given the selection for a `single` panel.
    pub(crate) fn overview(
        &self,
        single: &Chosen,
        lens: Option<&Chosen>,
        density: Density,
    ) -> Chosen {
        let scene = self.scene;
        let enlarged = lens.map(Chosen::window);
        // The lens of a failure detection draws no arrows, so the decisive ones stay up here.
        let drawn_below = enlarged.filter(|_| lens.is_some_and(|it| it.panel == PanelKind::Lens));

        let candidates = self.rounds_for_overview().filter(|round| {
            !enlarged.is_some_and(|lens| self.moments(round).any(|at| lens.holds(at)))
        });
        let mut decisive = self.decisive_messages.clone();
        if let Some(lens) = drawn_below {
            decisive.retain(|message| !moments_of(scene, *message).all(|at| lens.holds(at)));
        }
        let Chosen { messages, rounds, mut timers, .. } = self.take(density, decisive, candidates);

        let shortest =
            enlarged.map_or(single.window().nanos() / TIMERS_PER_OVERVIEW, Window::nanos);
        timers.retain(|timer| {
            let fired = &scene.fired[*timer];
            let is_drawn_below = drawn_below.is_some_and(|lens| lens.holds(fired.at));
            fired.waited.as_nanos() > shortest || (scene.lesson.has(fired.event) && !is_drawn_below)
        });

        let panel = PanelKind::Overview(enlarged);
        Chosen { messages, rounds, timers, panel, folds: Vec::new(), ..single.clone() }
    }

    /// An overview only has room for the causes of a violation, the best round at each step, and
    /// the losses that a caption describes. Unless the run fails, the first cause is enough.
    fn rounds_for_overview(&self) -> impl Iterator<Item = &[usize]> {
        let causes_max = if self.scene.failure.is_some() { usize::MAX } else { 1 };
        let causes = self.chain.chunks(1).take(causes_max);

        let steps = self.story.steps.iter().filter(|step| step.sign.is_none());
        let at_steps = steps.filter_map(|step| {
            self.ranked().find(|round| self.moments(round).any(|at| at == step.at))
        });

        let losses = self.rounds.iter().filter(|round| round.is_told_loss);
        causes.chain(at_steps).chain(losses.map(|round| round.messages.as_slice()))
    }

    /// The messages of each round, the most relevant round first.
    fn ranked(&self) -> impl Iterator<Item = &[usize]> {
        self.rounds.iter().map(|round| round.messages.as_slice())
    }

    fn moments(&self, messages: &[usize]) -> impl Iterator<Item = Instant> {
        messages.iter().flat_map(|message| moments_of(self.scene, *message))
    }

    /// Those of the messages that both start and end within a lens.
    fn inside(&self, lens: Window, messages: &[usize]) -> Vec<usize> {
        let all = messages.iter().copied();
        all.filter(|message| moments_of(self.scene, *message).all(|at| lens.holds(at))).collect()
    }

    /// Takes the decisive messages, then operations and whole rounds as long as the density allows.
    fn take<'r>(
        &self,
        density: Density,
        decisive: Vec<usize>,
        candidates: impl Iterator<Item = &'r [usize]>,
    ) -> Chosen {
        let mut chosen = self.base.clone();
        chosen.rounds = decisive.iter().map(|message| vec![*message]).collect();
        chosen.messages = decisive;
        chosen.ops.truncate(density.ops.max(self.decisive_ops));
        chosen.ops.order();

        for round in candidates {
            if chosen.messages.len() >= density.arrows {
                break;
            }
            let mut new = round.to_vec();
            new.retain(|message| {
                !chosen.messages.contains(message)
                    && (self.chain.contains(message) || has_box(self.scene, &chosen.ops, *message))
            });
            if !new.is_empty() && chosen.messages.len() + new.len() <= density.arrows {
                chosen.messages.extend(&new);
                chosen.rounds.push(new);
            }
        }

        if chosen.detail == Detail::Lesson && density.arrows > 0 {
            let missing = gaps::missing_hops(self.scene, &chosen.messages, self.window);
            chosen.rounds.extend(missing.iter().map(|hop| vec![*hop]));
            chosen.messages.extend(missing);
        }
        chosen.messages.order();
        chosen
    }
}

/// Removes the messages and timers that the author of a lesson has left out, or has no lanes for.
fn drop_omitted(scene: &Scene<'_>, base: &mut Chosen, rounds: &mut Vec<Round>) {
    let lesson = &scene.lesson;
    rounds.retain(|round| !lesson.omits("messages") && !lesson.omits(round.kind));
    base.folds.retain(|fold| !lesson.omits("messages") && !lesson.omits(fold.kind));
    base.timers.retain(|_| !lesson.omits("timers"));

    for round in rounds {
        round.messages.retain(|index| {
            let message = &scene.messages[*index];
            lesson.lists(message.from) && lesson.lists(message.to)
        });
    }
}

/// The messages that have led to the violation.
fn messages_of_chain(scene: &Scene<'_>, window: Window, detail: Detail) -> Vec<usize> {
    let ids = scene.chain.links.iter().filter_map(|link| scene.message_of(link)).into_set();
    let mut chain = Vec::new();
    for (index, message) in scene.messages.iter().enumerate() {
        if ids.contains(&message.id) && window.holds(message.sent_at) {
            chain.push(index);
        }
    }

    let is_crowded = detail == Detail::Lesson && lesson::has_many_violations(scene);
    if is_crowded { lesson::last_exchanges(scene, &chain) } else { chain }
}

/// Returns `false` for a message of a client whose operation isn't among the drawn `ops`.
fn has_box(scene: &Scene<'_>, ops: &[usize], index: usize) -> bool {
    let message = &scene.messages[index];
    let client = [message.from, message.to].into_iter().find(|id| scene.is_client(*id));
    let Some(client) = client else { return true };

    moments_of(scene, index)
        .any(|at| ops.iter().any(|op| operations::is_open(&scene.ops[*op], client, at)))
}
