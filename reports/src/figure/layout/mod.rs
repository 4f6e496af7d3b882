//! The layout of a figure in tenths of a pixel. Long because each mark has its own struct.

mod as_text;
mod axis;
mod canvas;
mod collisions;
mod labels;
pub(crate) mod lanes;
pub(crate) mod overtaking;
mod shapes;
mod ticks;

pub(crate) use axis::{Axis, Room};
pub(crate) use canvas::{Canvas, DOWN_HALF, OP_HALF, epoch_sign, half_of, mid, pill, tag_plain};
pub(crate) use labels::{Fan, Obstacles, Wanted, beside, place};
pub(crate) use lanes::{BESIDE_NAMES, group_of};
pub(crate) use overtaking::Pace;
pub(crate) use shapes::{EntryState, Shape};
pub(crate) use ticks::ticks;

use std::collections::BTreeMap;

use sim_engine::{DropCause, EventId, NodeId, NodePart, Tone};

use crate::svg::{Font, Px, Rect, Segment, Token, count_px};

/// The layout of a figure.
#[derive(Clone, Debug, Default)]
pub(crate) struct Layout {
    pub(crate) width: Px,
    pub(crate) height: Px,
    /// True if the size is that of a slide.
    pub(crate) is_slide: bool,
    pub(crate) title: Vec<String>,
    pub(crate) subtitle: Vec<String>,
    pub(crate) desc: String,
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
    pub(crate) lens: Option<Box<Lens>>,
    pub(crate) arrows: Vec<Arrow>,
    pub(crate) diamonds: Vec<Diamond>,
    pub(crate) tags: Vec<Tag>,
    pub(crate) violations: Vec<ViolationLine>,
    pub(crate) discs: Vec<Disc>,
    /// What each step of a sequence of slides shows.
    pub(crate) stages: Vec<Stage>,
    /// The part of the plot that later steps uncover.
    pub(crate) cover: Option<Rect>,
    pub(crate) shapes: Vec<Shape>,
    pub(crate) snapshots: Vec<Snapshot>,
    /// Heights of the horizontal rules below the plot.
    pub(crate) rules: Vec<Px>,
    pub(crate) captions: Vec<CaptionBlock>,
    pub(crate) legend: Vec<LegendItem>,
    pub(crate) footer: Footer,
    /// The number of lost messages that are not drawn, by cause.
    pub(crate) losses_hidden: BTreeMap<DropCause, u64>,
    /// Labels that did not fit.
    pub(crate) omitted: Vec<String>,
}

/// A second panel that enlarges a part of the first.
#[derive(Clone, Debug)]
pub(crate) struct Lens {
    /// The enlarged part.
    pub(crate) frame: Rect,
    pub(crate) words: String,
    pub(crate) panel: Layout,
}

/// The parts of a layout that change from step to step.
#[derive(Clone, Debug)]
pub(crate) struct Stage {
    pub(crate) cover: Option<Rect>,
    pub(crate) snapshots: Vec<Snapshot>,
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

/// The lane of a node.
#[derive(Clone, Debug)]
pub(crate) struct Lane {
    pub(crate) node: NodeId,
    pub(crate) name: String,
    /// The text below the name.
    pub(crate) kind: String,
    pub(crate) is_client: bool,
    pub(crate) y: Px,
}

/// The style of a bar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BarStyle {
    Solid,
    Hatched,
    /// A suspicion of a single node.
    Hollow,
    /// An observer that was elected to act.
    Outlined,
    Thin,
    Hairline,
}

/// An interval with one role and epoch.
#[derive(Clone, Debug)]
pub(crate) struct Bar {
    pub(crate) id: String,
    pub(crate) rect: Rect,
    pub(crate) style: BarStyle,
    pub(crate) epoch: u64,
    pub(crate) title: String,
}

/// An interval in which a node is down.
#[derive(Clone, Debug)]
pub(crate) struct Band {
    pub(crate) id: String,
    pub(crate) rect: Rect,
    pub(crate) is_open: bool,
    /// True if it begins within the figure, with a crash.
    pub(crate) has_cross: bool,
    pub(crate) title: String,
}

/// A partition: its span and the walls between the groups.
#[derive(Clone, Debug)]
pub(crate) struct Wall {
    pub(crate) id: String,
    pub(crate) span: Rect,
    pub(crate) walls: Vec<Rect>,
    /// Drawn in place of walls if the groups are not adjacent.
    pub(crate) stripes: Vec<Stripe>,
    /// The arrow heads of a one-way cut: position, and whether they point down.
    pub(crate) heads: Vec<(Px, Px, bool)>,
    /// True if it does not end within the figure.
    pub(crate) is_open: bool,
    pub(crate) title: String,
}

/// A stripe above the lane of a partitioned node.
#[derive(Clone, Debug)]
pub(crate) struct Stripe {
    pub(crate) rect: Rect,
    pub(crate) letter: char,
}

/// A network fault, drawn below the axis.
#[derive(Clone, Debug)]
pub(crate) struct Bracket {
    pub(crate) id: String,
    pub(crate) rect: Rect,
    pub(crate) is_open: bool,
    pub(crate) title: String,
}

/// A fault of a single node.
#[derive(Clone, Debug)]
pub(crate) struct NodeFault {
    pub(crate) id: String,
    pub(crate) part: NodePart,
    /// The affected part of the lane.
    pub(crate) rect: Rect,
    /// The height of the dotted line.
    pub(crate) line: Px,
    pub(crate) words: String,
    pub(crate) title: String,
}

/// A write that was synced or lost.
#[derive(Clone, Debug)]
pub(crate) struct Stored {
    pub(crate) id: String,
    pub(crate) x: Px,
    pub(crate) y: Px,
    pub(crate) token: Token,
    pub(crate) is_lost: bool,
    pub(crate) title: String,
}

/// The outcome of a client operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OpEnd {
    Ok,
    Failed,
    Unknown,
    Open,
}

impl OpEnd {
    /// The color of the outline and of the outcome.
    pub(crate) const fn token(self) -> Token {
        match self {
            Self::Ok => Token::Good,
            Self::Failed => Token::Fault,
            Self::Unknown | Self::Open => Token::Warn,
        }
    }
}

/// A client operation.
#[derive(Clone, Debug)]
pub(crate) struct OpBox {
    pub(crate) id: String,
    pub(crate) rect: Rect,
    pub(crate) end: OpEnd,
    /// True if it stands for several operations.
    pub(crate) is_stream: bool,
    /// The interval in which it waits for a node.
    pub(crate) waits: Option<(Px, Px)>,
    pub(crate) title: String,
}

/// A timer, from when it was set to when it fired.
#[derive(Clone, Debug)]
pub(crate) struct TimerLine {
    pub(crate) id: String,
    pub(crate) from: Px,
    pub(crate) to: Px,
    pub(crate) y: Px,
    /// True if it was set before the figure begins.
    pub(crate) is_cut: bool,
    pub(crate) title: String,
}

/// The style of an arrow's line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Line {
    Solid,
    Dashed,
    /// Much slower than usual.
    Slow,
    Thin,
}

/// The end of an arrow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Head {
    Filled,
    /// At both ends: a request with its reply.
    Both,
    Hollow,
    Cross,
}

/// A message, or several with the same end.
#[derive(Clone, Debug)]
pub(crate) struct Arrow {
    pub(crate) id: String,
    /// The messages it stands for.
    pub(crate) messages: Vec<EventId>,
    pub(crate) line: Segment,
    pub(crate) style: Line,
    pub(crate) head: Head,
    pub(crate) token: Token,
    pub(crate) data: Vec<(&'static str, String)>,
    pub(crate) title: String,
}

/// A completed majority.
#[derive(Clone, Debug)]
pub(crate) struct Diamond {
    pub(crate) x: Px,
    pub(crate) y: Px,
    pub(crate) token: Token,
    pub(crate) title: String,
}

/// The alignment of text in its box.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Anchor {
    Start,
    Middle,
    End,
}

/// The mark that a label may cover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Home {
    Free,
    Bar,
    Op,
    Band,
    Wall,
}

/// A label, with or without a box.
#[derive(Clone, Debug)]
pub(crate) struct Tag {
    pub(crate) home: Home,
    pub(crate) rect: Rect,
    pub(crate) text: String,
    pub(crate) font: Font,
    pub(crate) ink: Token,
    pub(crate) ground: Option<Token>,
    pub(crate) edge: Option<Token>,
    pub(crate) anchor: Anchor,
}

/// The line of a violation.
#[derive(Clone, Debug)]
pub(crate) struct ViolationLine {
    pub(crate) id: String,
    pub(crate) x: Px,
    pub(crate) top: Px,
    pub(crate) bottom: Px,
    /// The height of the warning triangle.
    pub(crate) culprit: Px,
    pub(crate) title: String,
}

/// The number of a step.
#[derive(Clone, Debug)]
pub(crate) struct Disc {
    pub(crate) number: usize,
    pub(crate) x: Px,
    pub(crate) y: Px,
    pub(crate) title: String,
}

/// The state of all nodes at one time.
#[derive(Clone, Debug)]
pub(crate) struct Snapshot {
    pub(crate) letter: char,
    /// The vertical line through the lanes.
    pub(crate) line_x: Px,
    pub(crate) line_top: Px,
    pub(crate) line_bottom: Px,
    /// The center of the ring below the lanes.
    pub(crate) ring: (Px, Px),
    /// The top left corner of the table.
    pub(crate) x: Px,
    pub(crate) y: Px,
    pub(crate) title: String,
    pub(crate) rows: Vec<SnapshotRow>,
    /// Named values, if the nodes have no log.
    pub(crate) table: Option<RowTable>,
    pub(crate) sentence: Vec<String>,
    pub(crate) name_width: Px,
    /// The heading and the width of each column of the logs.
    pub(crate) columns: Vec<(String, Px)>,
}

/// A table of named values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RowTable {
    /// The heading above the names of the lines.
    pub(crate) corner: &'static str,
    pub(crate) heads: Vec<String>,
    pub(crate) widths: Vec<Px>,
    pub(crate) lines: Vec<RowLine>,
}

/// The values of a node; `None` while it is down.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RowLine {
    pub(crate) name: String,
    pub(crate) cells: Option<Vec<RowCell>>,
}

/// A named value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RowCell {
    pub(crate) text: String,
    pub(crate) tone: Tone,
    /// The lengths of the bar of a count, and of what it has lost since the previous snapshot.
    pub(crate) bar: Option<(Px, Px)>,
}

/// The row of a node.
#[derive(Clone, Debug)]
pub(crate) struct SnapshotRow {
    pub(crate) name: String,
    pub(crate) cells: Vec<SnapshotCell>,
    pub(crate) note: String,
    /// True if the note reports the loss of a committed entry.
    pub(crate) is_loss: bool,
}

/// A cell of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SnapshotCell {
    Entry {
        index: u64,
        value: String,
        epoch: u64,
        sign: String,
        committed: bool,
    },
    /// Omitted cells.
    Gap,
    /// The log has no entry in this column.
    Missing,
}

/// A caption with its number.
#[derive(Clone, Debug)]
pub(crate) struct CaptionBlock {
    pub(crate) number: usize,
    pub(crate) x: Px,
    pub(crate) y: Px,
    pub(crate) lines: Vec<String>,
    pub(crate) font: Font,
}

/// A mark with its explanation.
#[derive(Clone, Debug)]
pub(crate) struct LegendItem {
    pub(crate) mark: LegendMark,
    pub(crate) x: Px,
    pub(crate) y: Px,
    pub(crate) words: String,
}

/// The marks that a legend can explain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LegendMark {
    Bar(BarStyle),
    Role(BarStyle, u64),
    Hues(Vec<u64>),
    Delivered,
    Exchange,
    Dropped,
    Duplicate,
    InFlight,
    Timer,
    Majority,
    Committed,
    Removed,
    /// A reply with its epoch, and whether that is the newest.
    Reply(u64, bool),
    Down,
    Slow,
    Stored,
    Paused,
    NodeFault,
    Waits,
    Chain,
    Compressed,
}

/// The results of the invariants, and the command.
#[derive(Clone, Debug, Default)]
pub(crate) struct Footer {
    pub(crate) rect: Option<Rect>,
    pub(crate) is_violated: bool,
    /// Lines with their sign: `✓`, `✕`, `–`.
    pub(crate) lines: Vec<(char, String)>,
    pub(crate) command: String,
    /// True if the command has its own line.
    pub(crate) command_below: bool,
}

impl AxisLine {
    /// The positions of the lengths of compressed gaps.
    pub(crate) fn gap_labels(&self) -> impl Iterator<Item = Rect> {
        self.breaks
            .iter()
            .map(|(from, to, _)| Rect::around(mid(*from, *to), self.y + 140, 500, 120))
    }
}

impl Layout {
    /// This panel and that of its lens.
    pub(crate) fn panels(&self) -> impl Iterator<Item = &Self> {
        std::iter::once(self).chain(self.lens.iter().map(|lens| &lens.panel))
    }
}

impl Arrow {
    /// True if the arrow stands for this message.
    pub(crate) fn holds(&self, message: EventId) -> bool {
        self.messages.contains(&message)
    }
}

/// The width of a mark in the legend.
pub(super) fn mark_width(mark: &LegendMark) -> Px {
    match mark {
        LegendMark::Bar(_)
        | LegendMark::Role(..)
        | LegendMark::Down
        | LegendMark::Chain
        | LegendMark::NodeFault
        | LegendMark::Waits => 300,
        LegendMark::Hues(epochs) => 170 * count_px(epochs.len()) - 10,
        LegendMark::Slow
        | LegendMark::Delivered
        | LegendMark::Exchange
        | LegendMark::Dropped
        | LegendMark::InFlight
        | LegendMark::Duplicate => 340,
        LegendMark::Timer | LegendMark::Majority | LegendMark::Stored | LegendMark::Paused => 130,
        LegendMark::Committed => 460,
        LegendMark::Removed => 220,
        LegendMark::Reply(..) => 160,
        LegendMark::Compressed => 140,
    }
}
