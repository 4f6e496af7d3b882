//! A labeled strip along a lane.

use crate::figure::layout::{Home, Label, Mark, Rank, Shape, Tag};
use crate::svg::{Font, Px, Rect, Token};

pub(super) const HEIGHT: Px = 155;
/// The distance of a label from the begin of its part, and of its further places from each other.
const INDENT: Px = 20;
const STEP: usize = 60;
/// The highest cost of the lines that may cross a label.
const COST_MAX: i64 = 1_000;

/// The colors of a part.
#[derive(Clone, Copy, Debug)]
pub(super) struct Colors {
    pub(super) ground: Token,
    pub(super) edge: Token,
    pub(super) ink: Token,
}

/// A part of a strip, with the first of the texts that fits.
pub(super) fn part(
    rect: Rect,
    texts: impl IntoIterator<Item = String>,
    colors: Colors,
) -> [Mark; 2] {
    let mut label = Label::new(Rank::Interval);
    for text in texts {
        let tag = Tag::new(text, Font::SMALL, colors.ink).on(Home::Strip);
        let lefts = (rect.x + INDENT..rect.right() - tag.rect.w).step_by(STEP);
        let spots: Vec<_> = lefts.map(|left| (left, rect.mid_y(), 0)).collect();
        label = label.form(tag, spots, COST_MAX);
    }
    [Mark::Shape(Shape::Strip(rect, colors.ground, colors.edge)), label.into()]
}
