//! A panel: lanes over one axis. What has no room in it is left out.

use crate::figure::choose::{Chosen, moments_of};
use crate::figure::layout::{Axis, AxisLine, Canvas, Layout, Obstacles, Pace, lanes, ticks};
use crate::figure::marks::{self, STEEP};
use crate::figure::tables::{self, Shot};
use crate::report::Report;
use crate::story::{Scene, Story};
use crate::svg::{Px, Rect};

/// The minimum distance of vertical arrows.
const ARROWS_APART: Px = 110;
/// The maximum number of times that marks without room are removed.
const REMOVALS_MAX: usize = 3;

/// A run with everything that does not depend on the layout.
pub(super) struct Run<'a> {
    pub(super) report: &'a Report,
    pub(super) scene: Scene<'a>,
    pub(super) story: Story,
    pub(super) pace: Pace,
}

/// The content of a panel and its geometry.
pub(super) struct Panel<'a> {
    pub(super) run: &'a Run<'a>,
    pub(super) chosen: Chosen,
    pub(super) axis: Axis,
    /// Added to the usual distance of lanes.
    pub(super) air: Px,
}

impl<'a> Run<'a> {
    pub(super) fn of(report: &'a Report) -> Self {
        let scene = Scene::of(report);
        Self { report, story: Story::from_scene(report, &scene), pace: Pace::of(&scene), scene }
    }
}

impl<'a> Panel<'a> {
    /// Places the marks below an axis at height `y`, without those whose labels have no room.
    /// Also returns the number of such labels.
    pub(super) fn fit(&mut self, y: Px, shots: &[Shot]) -> (Layout, usize) {
        self.separate_arrows();
        let (mut removed, mut removals) = (0, 0);
        loop {
            let mut canvas = self.canvas(y);
            tables::place_lines(&mut canvas, shots);
            marks::place(&mut canvas, self.run.report);
            let Canvas { layout, crowded, .. } = canvas;
            if crowded.is_empty() || removals == REMOVALS_MAX {
                return (layout, removed);
            }
            self.chosen.remove(&self.run.scene, &crowded);
            removed += layout.omitted.len();
            removals += 1;
        }
    }

    /// Of the exchanges that would be vertical lines at one place, keeps the most relevant one.
    fn separate_arrows(&mut self) {
        let scene = &self.run.scene;
        let mut taken = Vec::new();
        for round in &self.chosen.rounds {
            let message = &scene.messages[round[0]];
            let (x, exchange) = (self.axis.x(message.sent_at), scene.exchange_of(message));
            let end = round.iter().flat_map(|i| moments_of(scene, *i)).max();
            let usual = self.run.pace.usual().map_or(STEEP, |delay| self.axis.width(delay));
            if usual >= STEEP || end.is_some_and(|end| self.axis.x(end) - x >= 2 * STEEP) {
                continue;
            }
            if taken
                .iter()
                .any(|(at, other): &(Px, _)| (at - x).abs() < ARROWS_APART && *other != exchange)
            {
                self.chosen.messages.retain(|i| !round.contains(i));
            } else {
                taken.push((x, exchange));
            }
        }
    }

    /// A canvas with the axis at height `y` and the lanes below it.
    pub(super) fn canvas(&self, y: Px) -> Canvas<'_, 'a> {
        let (Run { scene, story, pace, .. }, chosen) = (self.run, &self.chosen);
        let axis = self.axis.clone();
        let mut lanes = lanes::arrange(scene, story, chosen, self.air);
        let top = y + 200 + if marks::has_brackets(scene) { 260 } else { 0 };
        for lane in &mut lanes.list {
            lane.y += top;
        }
        lanes.bottom += top;
        let (left, right) = axis.edges();
        let (breaks, grid) = (axis.breaks().collect(), (y + 200, lanes.bottom));
        let line = AxisLine {
            y,
            left,
            right,
            ticks: ticks(&axis),
            breaks,
            grid,
            knots: axis.knots.clone(),
        };
        let layout = Layout { axis: line, lanes: lanes.list.clone(), ..Layout::default() };
        let mut obstacles =
            Obstacles::new(Rect::new(left - 60, y + 80, right - left + 170, lanes.bottom - y));
        let lengths =
            axis.breaks().map(|(from, to, _)| Rect::around(from.midpoint(to), y + 140, 460, 120));
        obstacles.boxes.extend(lengths);
        Canvas { scene, story, chosen, axis, lanes, layout, obstacles, pace, crowded: Vec::new() }
    }
}
