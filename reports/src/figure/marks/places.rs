//! Machines and rooms: a frame around the lanes of the nodes that share one.

use crate::figure::layout::{Anchor, Frame, Lane, Mark, Shape, Tag};
use crate::svg::{Font, Px, Rect, Token};

/// The left edge of a frame.
const LEFT: Px = 110;
/// How far a frame reaches above its first lane and below its last one.
const ABOVE: Px = 400;
const BELOW: Px = 270;

/// A frame with the name of its place for each run of lanes that have the same one.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let mut marks = Vec::new();
    let right = frame.axis.edges().1 + 110;
    let mut free = frame.top;
    for lanes in frame.lanes.list.chunk_by(|a, b| a.place == b.place) {
        let Lane { place: Some(place), y: first, .. } = &lanes[0] else { continue };
        let top = (first - ABOVE).max(free);
        let bottom = lanes[lanes.len() - 1].y + BELOW;
        free = bottom + 40;
        let rect = Rect::new(LEFT, top, right - LEFT, bottom - top);
        marks.push(Mark::Shape(Shape::Backdrop(rect, Token::Surf, Token::Lane)));
        let tag = Tag::new(place, Font::LABEL, Token::Muted);
        let rect = Rect { x: LEFT + 70, y: top + 40, ..tag.rect };
        marks.push(Mark::Tag(Tag { rect, anchor: Anchor::Start, ..tag }));
    }
    marks
}
