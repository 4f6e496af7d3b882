//! A plot: an axis, lanes, and the marks on them.

use sim_engine::EventId;

use super::{
    Arrow, Ballot, Band, Bar, Bracket, Diamond, Disc, Label, Lane, NodeFault, OpBox, Shape,
    SnapshotLine, Stored, Tag, TimerLine, ViolationLine, Wall, mid,
};
use crate::svg::{Px, Rect, Segment};

/// A part of a plot. Only a label has no position yet.
#[derive(Debug)]
pub(crate) enum Mark {
    Bar(Bar),
    Band(Band),
    Wall(Wall),
    Bracket(Bracket),
    NodeFault(NodeFault),
    Op(OpBox),
    Timer(TimerLine),
    Arrow(Arrow),
    Diamond(Diamond),
    Violation(ViolationLine),
    Snapshot(SnapshotLine),
    Shape(Shape),
    /// Text that has its position.
    Tag(Tag),
    Label(Label),
}

/// The marks of a panel at their positions, by kind.
#[derive(Clone, Debug, Default)]
pub(crate) struct Plot {
    pub(crate) axis: AxisLine,
    pub(crate) lanes: Vec<Lane>,
    pub(crate) bars: Vec<Bar>,
    pub(crate) bands: Vec<Band>,
    pub(crate) walls: Vec<Wall>,
    pub(crate) brackets: Vec<Bracket>,
    /// The causal chain of a violation.
    pub(crate) chain: Vec<Segment>,
    pub(crate) node_faults: Vec<NodeFault>,
    pub(crate) stored: Vec<Stored>,
    pub(crate) ops: Vec<OpBox>,
    pub(crate) timers: Vec<TimerLine>,
    /// The lines of labeled waits.
    pub(crate) waits: Vec<Segment>,
    pub(crate) arrows: Vec<Arrow>,
    pub(crate) diamonds: Vec<Diamond>,
    pub(crate) tags: Vec<Tag>,
    pub(crate) violations: Vec<ViolationLine>,
    pub(crate) discs: Vec<Disc>,
    pub(crate) ballots: Vec<Ballot>,
    pub(crate) snapshot_lines: Vec<SnapshotLine>,
    pub(crate) shapes: Vec<Shape>,
    /// The text of needed labels that had no room.
    pub(crate) omitted: Vec<String>,
    /// The messages, operations and timers that need these labels.
    pub(crate) unlabeled: Vec<EventId>,
}

impl Plot {
    /// Adds the marks that have a position, and returns the labels.
    pub(super) fn add(&mut self, marks: Vec<Mark>) -> Vec<Label> {
        let mut labels = Vec::new();
        for mark in marks {
            match mark {
                Mark::Bar(it) => self.bars.push(it),
                Mark::Band(it) => self.bands.push(it),
                Mark::Wall(it) => self.walls.push(it),
                Mark::Bracket(it) => self.brackets.push(it),
                Mark::NodeFault(it) => self.node_faults.push(it),
                Mark::Op(it) => self.ops.push(it),
                Mark::Timer(it) => self.timers.push(it),
                Mark::Arrow(it) => self.arrows.push(it),
                Mark::Diamond(it) => self.diamonds.push(it),
                Mark::Violation(it) => self.violations.push(it),
                Mark::Snapshot(it) => self.snapshot_lines.push(it),
                Mark::Shape(it) => self.shapes.push(it),
                Mark::Tag(it) => self.tags.push(it),
                Mark::Label(it) => labels.push(it),
            }
        }
        labels
    }
}

/// The time axis.
#[derive(Clone, Debug, Default)]
pub(crate) struct AxisLine {
    pub(crate) y: Px,
    pub(crate) left: Px,
    pub(crate) right: Px,
    pub(crate) ticks: Vec<(Px, String)>,
    /// Compressed gaps: their left and right ends and their nanoseconds.
    pub(crate) breaks: Vec<(Px, Px, u64)>,
    /// The vertical extent of the grid lines.
    pub(crate) grid: (Px, Px),
    /// Times in nanoseconds with their x; linear in between. The player moves along them.
    pub(crate) knots: Vec<(u64, Px)>,
}

impl AxisLine {
    /// The positions of the lengths of compressed gaps.
    pub(crate) fn gap_labels(&self) -> impl Iterator<Item = Rect> {
        self.breaks
            .iter()
            .map(|(from, to, _)| Rect::around(mid(*from, *to), self.y + 140, 500, 120))
    }
}
