//! Plain shapes, of which the diagrams beside a plot consist.

use crate::svg::{Px, Rect, Segment, Token};

/// A shape without a label.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Shape {
    /// A line with its color and width.
    Line(Segment, Token, Px),
    /// A dotted line behind all other marks.
    Guide(Segment),
    /// A frame with the colors of its ground and its edge.
    Frame(Rect, Token, Token),
    /// The same behind all other marks.
    Backdrop(Rect, Token, Token),
    /// The same in front of the grid, for a state over time. Only its own label covers it.
    Strip(Rect, Token, Token),
    /// The strip of an outage, behind those of its parts.
    Outage(Rect),
    /// An arrow that is no message.
    Pointer(Segment),
    /// A reply at this center, in the hue of its epoch: filled if it is the newest.
    Reply { at: (Px, Px), epoch: u64, is_newest: bool },
    /// The box of an entry with its epoch.
    Entry(Rect, u64, EntryState),
}

/// What has become of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EntryState {
    Committed,
    /// Committed, and the subject of the figure.
    Emphasized,
    Uncommitted,
    Removed,
}
