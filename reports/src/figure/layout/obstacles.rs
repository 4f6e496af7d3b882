//! The areas and lines of a plot that labels avoid.

use sim_engine::NodePart;

use super::{Head, Home, Plot, Shape};
use crate::svg::sketch::Point;
use crate::svg::{Px, Rect, Segment};

/// The cost of each line that crosses a label.
pub(super) const LINE_COST: i64 = 100;

/// A line counts as crossing a label if it comes this close to either end of it.
const BESIDE_LINE: Px = 10;
/// The height that the dotted line of a timer keeps free.
const TIMER_HEIGHT: Px = 80;

// The width and height that each small mark keeps free, which is a little more than it covers.
const DISC: (Px, Px) = (220, 220);
const DIAMOND: (Px, Px) = (130, 150);
const VIOLATION: (Px, Px) = (300, 260);
const TIMER_END: (Px, Px) = (110, 120);
const TABLE_RING: (Px, Px) = (200, 200);
const CROSS: (Px, Px) = (130, 130);
const FAULT_ICON: (Px, Px) = (120, 150);
/// The center of a violation's mark is this far above its y, and a fault's icon is below its line.
const VIOLATION_RISE: Px = 20;
const FAULT_ICON_DROP: Px = 90;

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

        let timers = plot
            .timers
            .iter()
            .map(|it| Rect::new(it.from, it.y - TIMER_HEIGHT / 2, it.to - it.from, TIMER_HEIGHT));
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
        // A label may cover one mark of its home, or several if they are boxes of operations.
        let mut covered = self.boxes.iter().filter(|(other, _)| other.overlaps(rect)).enumerate();
        let is_free = covered.all(|(index, (_, kind))| {
            *kind == home && home != Home::Free && (index == 0 || home == Home::Op)
        });

        (is_free && self.bounds.holds(rect)).then(|| LINE_COST * crossings(&self.lines, rect))
    }

    pub(super) fn add(&mut self, rect: Rect) {
        self.boxes.push((rect, Home::Free));
    }
}

/// The number of lines that cross an area.
pub(super) fn crossings(lines: &[Segment], rect: Rect) -> i64 {
    lines.iter().map(|line| i64::from(line.crosses(rect.grown(BESIDE_LINE, 0)))).sum()
}

/// The areas that no label may cover.
fn solid_areas(plot: &Plot) -> impl Iterator<Item = Rect> {
    let lost = plot.arrows.iter().filter(|arrow| arrow.head == Head::Cross);
    let faults = plot.node_faults.iter().filter(|fault| fault.part != NodePart::Pause);

    plot.axis
        .gap_labels()
        .chain(plot.tags.iter().map(|tag| tag.rect))
        .chain(plot.discs.iter().map(|it| around((it.x, it.y), DISC)))
        .chain(plot.diamonds.iter().map(|it| around((it.x, it.y), DIAMOND)))
        .chain(
            plot.violations.iter().map(|it| around((it.x, it.culprit - VIOLATION_RISE), VIOLATION)),
        )
        .chain(plot.timers.iter().map(|it| around((it.to, it.y), TIMER_END)))
        .chain(plot.snapshot_lines.iter().map(|it| around(it.ring, TABLE_RING)))
        .chain(lost.map(|it| around(it.line.end(), CROSS)))
        .chain(faults.map(|it| around((it.rect.x, it.line + FAULT_ICON_DROP), FAULT_ICON)))
}

const fn around((x, y): Point, (width, height): (Px, Px)) -> Rect {
    Rect::around(x, y, width, height)
}
