//! A panel: lanes over one axis. What has no room in it is left out.

use crate::figure::choose::Chosen;
use crate::figure::layout::{Axis, AxisLine, Canvas, Layout, Obstacles, Pace, lanes, ticks};
use crate::figure::marks;
use crate::figure::tables::{self, Shot};
use crate::preset::Preset;
use crate::report::Report;
use crate::story::{Scene, Story};
use crate::svg::{Px, Rect};

/// The minimum distance of steep arrows.
const ARROWS_APART: Px = 280;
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
    pub(super) fn of(report: &'a Report, preset: Preset) -> Self {
        let scene = Scene::of(report);
        let story = Story::from_scene(report, &scene).on(preset);
        Self { report, story, pace: Pace::of(&scene), scene }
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

    /// Of the exchanges that would be steep lines at one place, keeps the most relevant one.
    fn separate_arrows(&mut self) {
        let Run { scene, story, pace, .. } = self.run;
        if pace.usual().is_none_or(|delay| self.axis.width(delay) >= ARROWS_APART / 2) {
            return;
        }
        let lanes = lanes::arrange(scene, story, &self.chosen, 0);
        let mut taken: Vec<(Rect, [_; 2])> = Vec::new();
        for round in &self.chosen.rounds {
            let first = &scene.messages[round[0]];
            let nodes = round.iter().map(|i| scene.messages[*i].to).chain([first.from]);
            let ys = nodes.filter_map(|node| lanes.y(node));
            let (top, bottom) = (ys.clone().min().unwrap_or(0), ys.max().unwrap_or(0));
            let rect =
                Rect::new(self.axis.x(first.sent_at), top + 1, ARROWS_APART, bottom - top - 2);
            let keys = [(first.from, first.sent_at), scene.exchange_of(first)];
            let mut near = taken.iter().filter(|(other, _)| other.overlaps(rect));
            if near
                .all(|(_, other)| other[0] != keys[0] && keys.iter().any(|key| other.contains(key)))
            {
                taken.push((rect, keys));
            } else {
                self.chosen.messages.retain(|i| !round.contains(i));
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
        obstacles.boxes.extend(layout.axis.gap_labels());
        Canvas { scene, story, chosen, axis, lanes, layout, obstacles, pace, crowded: Vec::new() }
    }
}
