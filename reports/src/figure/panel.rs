//! A panel: lanes over one axis. What has no room in it is left out.

use sim_engine::{Instant, NodeId};

use super::distances::MARGIN;
use super::{concepts, moments};
use crate::figure::choose::Chosen;
use crate::figure::layout::{Axis, Frame, Pace, Plot, lanes};
use crate::figure::marks;
use crate::figure::tables::{self, Shot};
use crate::preset::{Density, Detail, Preset};
use crate::report::Report;
use crate::story::{Scene, Story};
use crate::svg::sketch::Sketch;
use crate::svg::{Px, Rect};

/// The maximum number of compressed gaps.
pub(super) const BREAKS_MAX: usize = 5;
/// The same in a lesson about terms, which are far longer than its messages.
const BREAKS_WITH_TERMS: usize = 8;
/// The minimum distance of steep arrows.
const ARROWS_APART: Px = 280;
/// The maximum number of times that marks without room are removed.
const REMOVALS_MAX: usize = 3;
/// Between the end of the axis and the right edge of the page.
const RIGHT_OF_AXIS: Px = 220;
/// Between the axis, or the last bracket of a network fault below it, and the lanes.
const ABOVE_LANES: Px = 200;

/// A run with everything that does not depend on the layout.
pub(super) struct Run<'a> {
    pub(super) report: &'a Report,
    pub(super) scene: Scene<'a>,
    pub(super) story: Story,
    pub(super) pace: Pace,
    /// The ring, bar of keys or grid that goes above the timeline, if the protocol has one.
    pub(super) concept: Option<Sketch>,
    /// The order of lanes that a reader has seen already; empty if the figure chooses it.
    pub(super) lanes: Vec<NodeId>,
    /// The width of the page.
    pub(super) width: Px,
    /// True if the page has nothing but the diagram.
    pub(super) is_bare: bool,
}

/// The content of a panel and its geometry.
#[derive(Clone)]
pub(super) struct Panel<'a> {
    pub(super) run: &'a Run<'a>,
    pub(super) chosen: Chosen,
    pub(super) axis: Axis,
    /// Added to the usual distance of lanes.
    pub(super) air: Px,
    /// The number of labels whose marks were left out.
    pub(super) removed: usize,
}

impl<'a> Run<'a> {
    pub(super) fn of(report: &'a Report, preset: Preset) -> Self {
        let scene = Scene::of(report);
        let story = Story::from_scene(report, &scene);
        Self::with(report, scene, story, preset)
    }

    pub(super) fn with(report: &'a Report, scene: Scene<'a>, story: Story, preset: Preset) -> Self {
        let concept = concepts::panel(&scene, preset, preset.width() - 2 * MARGIN);
        let mut run = Self {
            report,
            story: story.on(preset),
            pace: Pace::of(&scene),
            concept,
            scene,
            lanes: Vec::new(),
            width: preset.width(),
            is_bare: false,
        };
        if run.is_long_incident() {
            run.scene.lesson.is_to_scale = Some(true);
        }
        run
    }

    /// True for a script whose messages need so many breaks in the axis that these would hide how
    /// long anything takes.
    fn is_long_incident(&self) -> bool {
        const BREAKS_OF_EXCHANGE: usize = 5;
        let may_choose_scale =
            self.scene.lesson.is_to_scale.is_none() && self.report.detail == Detail::Lesson;
        if !may_choose_scale || self.scene.script.is_none() {
            return false;
        }

        let density = Preset::Figure.densities()[0];
        let chosen =
            super::choose::Ranking::of(self.report, &self.scene, &self.story).choose(density);
        let trial = panels(std::slice::from_ref(self), vec![chosen], density);
        trial.iter().any(|panel| panel.axis.breaks().count() > BREAKS_OF_EXCHANGE)
    }

    /// The same run for a page of this width that has nothing but the diagram.
    pub(super) fn in_column(self, preset: Preset, width: Px) -> Self {
        let concept = concepts::panel(&self.scene, preset, width - 2 * MARGIN);
        Self { concept, width, is_bare: true, ..self }
    }
}

/// One panel for each run, all with the same axis.
pub(super) fn panels<'a>(
    runs: &'a [Run<'a>],
    mut selections: Vec<Chosen>,
    density: Density,
) -> Vec<Panel<'a>> {
    let from = selections.iter().map(|chosen| chosen.from).min().unwrap_or_default();
    let to = selections.iter().map(|chosen| chosen.to).max().unwrap_or_default();
    for chosen in &mut selections {
        (chosen.from, chosen.to) = (from, to);
    }

    let axis = shared_axis(runs, &mut selections);
    let pairs = runs.iter().zip(selections);
    pairs
        .map(|(run, chosen)| Panel {
            run,
            chosen,
            axis: axis.clone(),
            air: density.air,
            removed: 0,
        })
        .collect()
}

/// Chooses the axis for the selections of all runs.
fn shared_axis(runs: &[Run<'_>], selections: &mut [Chosen]) -> Axis {
    let names = runs.iter().map(|run| lanes::names_width(&run.scene)).max().unwrap_or(0);
    let width = runs.first().map_or(0, |run| run.width);
    let edges = (lanes::LEFT.max(names + lanes::BESIDE_NAMES), width - RIGHT_OF_AXIS);

    let mut scenes = runs.iter().map(|run| &run.scene);
    let has_terms = scenes.clone().all(|it| it.lesson.is_declared() && !it.terms.is_empty());
    let compresses_terms = has_terms && !scenes.all(|scene| scene.lesson.omits("compression"));

    // A single lesson or script gets an axis that is fitted to its few messages.
    if let ([run], [chosen]) = (runs, &mut *selections)
        && (run.scene.lesson.is_declared() || run.scene.script.is_some())
        && chosen.detail == Detail::Lesson
        && !compresses_terms
    {
        return super::lesson_axis::fit(run, chosen, edges);
    }

    let mut times = Vec::new();
    let mut rooms = Vec::new();
    for (run, chosen) in runs.iter().zip(&*selections) {
        times.extend(moments::moments(&run.scene, &run.story, chosen));
        rooms.extend(moments::rooms(&run.scene, chosen));
    }
    Axis::new(times, edges, &rooms, if compresses_terms { BREAKS_WITH_TERMS } else { BREAKS_MAX })
}

/// The area that the almost vertical arrows of one round take.
struct Column {
    area: Rect,
    /// The sender and the time of this round, and of the request that began its exchange.
    sending: (NodeId, Instant),
    exchange: (NodeId, Instant),
}

impl Column {
    /// Two rounds may only overlap if they are different parts of the same exchange.
    fn conflicts_with(&self, other: &Self) -> bool {
        let others = [other.sending, other.exchange];
        let is_related = others.contains(&self.sending) || others.contains(&self.exchange);
        other.area.overlaps(self.area) && (self.sending == other.sending || !is_related)
    }
}

impl Panel<'_> {
    /// The plot below an axis at height `top`, without the marks whose labels have no room.
    pub(super) fn plot(&mut self, top: Px, shots: &[Shot]) -> Plot {
        self.separate_arrows();
        let mut removals = 0;
        loop {
            let frame = self.frame(top);
            let plot = marks::plot(&frame, tables::lines(&frame, shots));
            if plot.unlabeled.is_empty() || removals == REMOVALS_MAX {
                return plot;
            }
            self.chosen.remove(&self.run.scene, &plot.unlabeled);
            self.removed += plot.omitted.len();
            removals += 1;
        }
    }

    /// Of the exchanges that would be steep lines at one place, keeps the most relevant one.
    fn separate_arrows(&mut self) {
        let Run { scene, story, pace, .. } = self.run;
        if pace.usual().is_none_or(|delay| self.axis.width(delay) >= ARROWS_APART / 2) {
            return;
        }

        let lanes = lanes::arrange(scene, story, &self.chosen, 0);
        let mut taken: Vec<Column> = Vec::new();
        for round in &self.chosen.rounds {
            let first = &scene.messages[round[0]];
            let nodes = round.iter().map(|i| scene.messages[*i].to).chain([first.from]);
            let ys = nodes.filter_map(|node| lanes.y(node));

            // The area stops short of the lanes, because arrows that only meet there don't collide.
            let top = ys.clone().min().unwrap_or(0) + 1;
            let bottom = ys.max().unwrap_or(0) - 1;
            let column = Column {
                area: Rect::new(self.axis.x(first.sent_at), top, ARROWS_APART, bottom - top),
                sending: (first.from, first.sent_at),
                exchange: scene.exchange_of(first),
            };

            let is_free = !taken.iter().any(|other| column.conflicts_with(other));
            if is_free || scene.lesson.has_message(first.id) {
                taken.push(column);
            } else {
                self.chosen.messages.retain(|i| !round.contains(i));
            }
        }
    }

    /// The frame with the axis at height `top` and the lanes below it.
    pub(super) fn frame(&self, top: Px) -> Frame<'_> {
        let Run { report, scene, story, pace, .. } = self.run;
        let chosen = &self.chosen;
        let lanes = lanes::arrange(scene, story, chosen, self.air);
        let mut frame = Frame { report, scene, story, pace, chosen, axis: &self.axis, top, lanes };

        let shift = ABOVE_LANES + marks::last_bracket(&frame).unwrap_or(top);
        for lane in &mut frame.lanes.list {
            lane.y += shift;
        }
        frame.lanes.bottom += shift;
        frame
    }
}
