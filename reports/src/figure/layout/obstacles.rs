//! The areas and lines of a plot that labels avoid.

use sim_engine::NodePart;

use super::{Head, Home, Plot, Shape};
use crate::svg::{Rect, Segment};

/// The cost of each line that crosses a label.
pub(super) const LINE_COST: i64 = 100;

/// What labels avoid.
#[derive(Debug)]
pub(crate) struct Obstacles {
    bounds: Rect,
    /// Areas, each with the kind of label that may cover it; none may if that is `Free`.
    boxes: Vec<(Rect, Home)>,
    lines: Vec<Segment>,
}

impl Obstacles {
    /// All marks of a plot. Labels stay within `bounds`.
    pub(crate) fn of(plot: &Plot, bounds: Rect) -> Self {
        let mut boxes: Vec<_> = solid_areas(plot).map(|rect| (rect, Home::Free)).collect();
        boxes.extend(plot.bars.iter().map(|bar| (bar.rect, Home::Bar)));
        boxes.extend(plot.ops.iter().map(|op| (op.rect, Home::Op)));
        boxes.extend(plot.bands.iter().map(|band| (band.rect, Home::Band)));
        boxes.extend(plot.walls.iter().flat_map(|it| &it.walls).map(|wall| (*wall, Home::Wall)));
        let timers =
            plot.timers.iter().map(|it| Rect::new(it.from, it.y - 40, it.to - it.from, 80));
        let rules = plot.brackets.iter().map(|bracket| bracket.rect).chain(timers);
        boxes.extend(rules.map(|rect| (rect, Home::Rule)));
        let mut lines: Vec<Segment> = plot.arrows.iter().map(|arrow| arrow.line).collect();
        let violations = plot.violations.iter().filter(|it| it.has_line);
        lines.extend(violations.map(|it| Segment::new((it.x, it.top), (it.x, it.bottom))));
        for shape in &plot.shapes {
            match shape {
                Shape::Line(line, ..) => lines.push(*line),
                Shape::Strip(rect, ..) => boxes.push((*rect, Home::Strip)),
                _ => {}
            }
        }
        Self { bounds, boxes, lines }
    }

    /// The cost of the lines that cross an area; `None` if it covers a mark other than its home.
    pub(crate) fn cost(&self, rect: Rect, home: Home) -> Option<i64> {
        let mut covered = self.boxes.iter().filter(|(other, _)| other.overlaps(rect)).zip(0..);
        // The boxes of operations may overlap each other.
        let is_free = covered.all(|((_, kind), n)| {
            *kind == home && home != Home::Free && (n == 0 || home == Home::Op)
        });
        (is_free && self.bounds.holds(rect)).then(|| LINE_COST * crossings(&self.lines, rect))
    }

    pub(super) fn add(&mut self, rect: Rect) {
        self.boxes.push((rect, Home::Free));
    }
}

/// The number of lines that cross an area.
pub(super) fn crossings(lines: &[Segment], rect: Rect) -> i64 {
    lines.iter().map(|line| i64::from(line.crosses(rect.grown(10, 0)))).sum()
}

/// The areas that no label may cover.
fn solid_areas(plot: &Plot) -> impl Iterator<Item = Rect> {
    let lost = plot.arrows.iter().filter(|arrow| arrow.head == Head::Cross);
    let faults = plot.node_faults.iter().filter(|fault| fault.part != NodePart::Pause);
    plot.axis
        .gap_labels()
        .chain(plot.tags.iter().map(|tag| tag.rect))
        .chain(plot.discs.iter().map(|it| Rect::around(it.x, it.y, 220, 220)))
        .chain(plot.diamonds.iter().map(|it| Rect::around(it.x, it.y, 130, 150)))
        .chain(plot.violations.iter().map(|it| Rect::around(it.x, it.culprit - 20, 300, 260)))
        .chain(plot.timers.iter().map(|it| Rect::around(it.to, it.y, 110, 120)))
        .chain(plot.snapshot_lines.iter().map(|it| Rect::around(it.ring.0, it.ring.1, 200, 200)))
        .chain(lost.map(|it| Rect::around(it.line.x2, it.line.y2, 130, 130)))
        .chain(faults.map(|it| Rect::around(it.rect.x, it.line + 90, 120, 150)))
}
