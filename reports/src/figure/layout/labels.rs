//! A *label* is a mark that can stand in several places, such as the text of an arrow.
//!
//! A label has one or more *forms*, for example a long text and a short one, and each form lists
//! its possible *spots* with their costs. `placer.rs` goes through the labels by their [`Rank`],
//! and puts the first form that has room at its cheapest spot.

use sim_engine::{EventId, Instant, NodeId};

use super::{Ballot, Disc, Home, Mark, Stored, Tag};
use crate::svg::{Px, Rect, Segment};

/// The order in which labels get their places.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// Text on a bar, a band, a bracket or the box of an operation.
    Interval,
    Step,
    Ballot,
    Violation,
    Operation,
    Fault,
    Receivers,
    DecisiveMessage,
    Partition,
    Timer,
    Wait,
    Disk,
    Message,
    Remark,
}

/// A possible place: the left edge, the height of the center, and a cost. Each line that crosses
/// the place adds 100 to the cost.
pub(crate) type Spot = (Px, Px, i64);

/// The cost at which a label is rather left out. Each line that crosses it costs `LINE_COST`, so
/// an optional label tolerates one such line, an ordinary one four, and an essential one nine.
pub(crate) const OPTIONAL: i64 = 200;
pub(crate) const ORDINARY: i64 = 500;
pub(crate) const ESSENTIAL: i64 = 1_000;

const DISC_SIZE: Px = 210;
const CYLINDER_WIDTH: Px = 130;
const CYLINDER_HEIGHT: Px = 170;

/// What a label draws.
#[derive(Clone, Debug)]
pub(crate) enum Movable {
    Tag(Tag),
    Disc(Disc),
    Stored(Stored),
    Ballot(Ballot, Home),
    /// Text on a horizontal line with these ends.
    Wait(Tag, (Px, Px)),
}

/// One way to draw a label.
#[derive(Debug)]
pub(super) struct Form {
    pub(super) mark: Movable,
    pub(super) spots: Vec<Spot>,
    /// A place must cost less than this.
    pub(super) limit: i64,
}

/// A mark without a position. The first of its forms that has room is drawn.
#[derive(Debug)]
pub(crate) struct Label {
    pub(super) rank: Rank,
    pub(super) forms: Vec<Form>,
    /// Text that stands beside the label if there is room.
    pub(super) note: Option<Tag>,
    /// The events whose marks make no sense without this label, and are removed if it has no room.
    /// `None` if the label can be left out silently.
    pub(super) needed_by: Option<Vec<EventId>>,
    pub(super) fan: Option<Fan>,
}

/// A group of arrows that fan out together. If their labels are equal, only one is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fan {
    /// Replies to the same request.
    Answers(NodeId, EventId),
    /// Messages sent at about the same time.
    SentAt(Instant),
    /// Messages lost in the same column of the plot.
    LostIn(Px),
}

impl Label {
    pub(crate) const fn new(rank: Rank) -> Self {
        Self { rank, forms: Vec::new(), note: None, needed_by: None, fan: None }
    }

    /// Adds a form, whose place must cost less than `limit`.
    pub(crate) fn form(
        mut self,
        mark: impl Into<Movable>,
        spots: impl IntoIterator<Item = Spot>,
        limit: i64,
    ) -> Self {
        self.forms.push(Form { mark: mark.into(), spots: spots.into_iter().collect(), limit });
        self
    }

    /// Adds text that stands beside the label if there is room.
    pub(crate) fn with_note(self, note: Option<Tag>) -> Self {
        Self { note, ..self }
    }

    /// Reports the label as omitted if it has no room, with the events that it explains.
    pub(crate) fn needed_by(self, events: impl IntoIterator<Item = EventId>) -> Self {
        Self { needed_by: Some(events.into_iter().collect()), ..self }
    }

    /// Lets another label with the same text and fan stand for this one.
    pub(crate) fn in_fan(self, fan: Fan) -> Self {
        Self { fan: Some(fan), ..self }
    }

    pub(super) fn text(&self) -> String {
        match self.forms.first().map(|form| &form.mark) {
            Some(Movable::Tag(tag) | Movable::Wait(tag, _)) => tag.text.clone(),
            Some(Movable::Disc(disc)) => format!("step {}", disc.number),
            Some(Movable::Ballot(ballot, _)) => ballot.words.clone(),
            Some(Movable::Stored(_)) | None => String::new(),
        }
    }
}

impl Movable {
    /// The area at a spot, and the kind of mark that it may cover.
    pub(super) fn area(&self, (x, y, _): Spot) -> (Rect, Home) {
        let (w, h, home) = match self {
            Self::Tag(tag) | Self::Wait(tag, _) => (tag.rect.w, tag.rect.h, tag.home),
            Self::Disc(_) => (DISC_SIZE, DISC_SIZE, Home::Free),
            Self::Stored(_) => (CYLINDER_WIDTH, CYLINDER_HEIGHT, Home::Free),
            Self::Ballot(ballot, home) => (ballot.rect().w, ballot.rect().h, *home),
        };
        (Rect::new(x, y - h / 2, w, h), home)
    }
}

impl From<Tag> for Movable {
    fn from(tag: Tag) -> Self {
        Self::Tag(tag)
    }
}

impl From<Label> for Mark {
    fn from(label: Label) -> Self {
        Self::Label(label)
    }
}

/// The spots of a label of this width within an interval. The middle is the cheapest.
pub(crate) fn along((from, to): (Px, Px), y: Px, width: Px) -> impl Iterator<Item = Spot> {
    const STEPS: Px = 16;
    let room = to - from - width;
    let steps = (0..=STEPS).flat_map(|n| [n, -n]).skip(1).filter(move |_| room >= 0);
    steps.map(move |n| (from + room * (STEPS + n) / (2 * STEPS), y, i64::from(n.abs())))
}

/// Positions along an arrow in thousandths, starting from its middle.
const ALONG_ARROW: [i64; 11] = [500, 420, 580, 340, 660, 260, 740, 180, 820, 120, 880];

/// The spots of a tag on both sides of an arrow, and on it.
pub(crate) fn beside(line: Segment, tag: &Tag) -> Vec<Spot> {
    const GAP: Px = 40;
    const CLEARANCE_MAX: Px = 2_000;
    const FARTHER: Px = 160;
    /// Less than crossing two lines costs.
    const FARTHER_COST: i64 = 185;
    /// A tag may only cover an arrow that is taller than this, and only near its middle.
    const TALL: Px = 450;
    const NEAR_MIDDLE: usize = 5;
    const TIP: i64 = 1_000;

    // The flatter the arrow, the farther away the tag must be for its corner to clear the line.
    let height = (line.y2 - line.y1).abs();
    let clearance = (line.x2 - line.x1).abs() * tag.rect.h / 2 / height.max(1);
    let gap = GAP + clearance.min(CLEARANCE_MAX);
    let near = ALONG_ARROW.into_iter().flat_map(|at| both_sides(line, at, tag, gap, 1));

    // Covering its own arrow is better than covering another one.
    let middle = &ALONG_ARROW[..if height > TALL { NEAR_MIDDLE } else { 0 }];
    let on_arrow = middle.iter().map(|at| line.at(*at)).map(|(x, y)| (x - tag.rect.w / 2, y, 0));

    let up_to_tip = ALONG_ARROW.into_iter().chain([TIP]);
    let far = up_to_tip.flat_map(|at| both_sides(line, at, tag, gap + FARTHER, FARTHER_COST));
    near.chain(on_arrow).chain(far).collect()
}

/// The spots to the right and left of a position on an arrow. The right one is a little cheaper,
/// and both cost more the farther they are from the middle.
fn both_sides(line: Segment, position: i64, tag: &Tag, gap: Px, cost: i64) -> [Spot; 2] {
    const THOUSANDTHS_PER_COST: i64 = 50;
    let (x, y) = line.at(position);
    let cost = cost + (position - ALONG_ARROW[0]).abs() / THOUSANDTHS_PER_COST;
    [(x + gap, y, cost), (x - gap - tag.rect.w, y, cost + 1)]
}
