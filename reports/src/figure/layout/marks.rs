//! The geometry of each kind of mark.

use sim_engine::{EventId, Meaning, NodePart, RoleClass};

use crate::story::StateSpan;
use crate::svg::{Font, Px, Rect, Segment, Token, count_px};

/// The style of a bar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BarStyle {
    Solid,
    Hatched,
    /// A suspicion of a single node.
    Hollow,
    /// An observer that was elected to act.
    Outlined,
    /// A leader that refuses commands.
    Dashed,
    /// A failure on which a majority agrees.
    Black,
    Thin,
    Hairline,
}

impl BarStyle {
    pub(crate) fn of(state: &StateSpan) -> Self {
        let suspects =
            state.meanings.iter().any(|meaning| matches!(meaning, Meaning::Suspects { .. }));
        match state.standing.class {
            RoleClass::Leader | RoleClass::Decided => Self::Solid,
            RoleClass::Candidate if suspects => Self::Hollow,
            RoleClass::Candidate if state.means(&Meaning::ReplacesLeader) => Self::Outlined,
            RoleClass::Candidate => Self::Hatched,
            RoleClass::Follower => Self::Thin,
            RoleClass::Observer if state.standing.leads => Self::Dashed,
            RoleClass::Observer | RoleClass::Client => Self::Hairline,
        }
    }

    /// Half the height of a bar.
    pub(crate) const fn half(self) -> Px {
        match self {
            Self::Solid
            | Self::Hatched
            | Self::Hollow
            | Self::Outlined
            | Self::Dashed
            | Self::Black => 100,
            Self::Thin => 40,
            Self::Hairline => 20,
        }
    }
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
    /// False for a node that has not started yet.
    pub(crate) is_fault: bool,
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
    /// True if it began before the figure.
    pub(crate) is_ongoing: bool,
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
    /// It has succeeded with a result that violates an invariant.
    Wrong,
    Failed,
    Unknown,
    Open,
}

impl OpEnd {
    /// The color of the outline and of the outcome.
    pub(crate) const fn token(self) -> Token {
        match self {
            Self::Ok => Token::Good,
            Self::Wrong | Self::Failed => Token::Fault,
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

impl Arrow {
    /// True if the arrow stands for this message.
    pub(crate) fn holds(&self, message: EventId) -> bool {
        self.messages.contains(&message)
    }
}

/// A completed majority.
#[derive(Clone, Debug)]
pub(crate) struct Diamond {
    pub(crate) x: Px,
    pub(crate) y: Px,
    pub(crate) token: Token,
    pub(crate) title: String,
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
    /// False if only the triangle is drawn.
    pub(crate) has_line: bool,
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

/// The time of a snapshot: a line through the lanes, and a ring with its letter below them.
#[derive(Clone, Debug)]
pub(crate) struct SnapshotLine {
    pub(crate) letter: char,
    pub(crate) line: Segment,
    pub(crate) ring: (Px, Px),
}

/// What a node knows of a voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Vote {
    Counted,
    Missing,
    /// The voter is down, or is the suspect.
    Absent,
}

/// One box for each voter, followed by the count.
#[derive(Clone, Debug)]
pub(crate) struct Ballot {
    /// The top left corner.
    pub(crate) at: (Px, Px),
    pub(crate) boxes: Vec<(String, Vote)>,
    pub(crate) words: String,
    pub(crate) token: Token,
}

impl Ballot {
    /// The distance of the boxes.
    pub(crate) const PITCH: Px = 170;

    pub(crate) fn rect(&self) -> Rect {
        let width = Self::PITCH * count_px(self.boxes.len()) + Font::LABEL.width(&self.words);
        Rect::new(self.at.0, self.at.1, width + 50, 170)
    }
}
