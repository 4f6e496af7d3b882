//! A figure during its layout.

use sim_engine::{EventId, Instant, NodeId, RoleClass};

use super::axis::Axis;
use super::labels::Obstacles;
use super::lanes::Lanes;
use super::overtaking::Pace;
use super::{Anchor, Home, Layout, Tag};
use crate::figure::choose::Chosen;
use crate::story::{Scene, Story};
use crate::svg::{Font, Px, Rect, Token, clamp_px};

/// Half the height of a client operation.
pub(crate) const OP_HALF: Px = 120;
/// Half the height of the band of a node that is down.
pub(crate) const DOWN_HALF: Px = 220;

/// A figure during its layout.
#[derive(Debug)]
pub(crate) struct Canvas<'s, 'a> {
    pub(in crate::figure) scene: &'s Scene<'a>,
    pub(in crate::figure) story: &'s Story,
    pub(in crate::figure) chosen: &'s Chosen,
    pub(in crate::figure) axis: Axis,
    pub(in crate::figure) lanes: Lanes,
    pub(in crate::figure) layout: Layout,
    pub(in crate::figure) obstacles: Obstacles,
    pub(in crate::figure) pace: &'s Pace,
    /// The messages, operations and timers whose labels did not fit.
    pub(in crate::figure) crowded: Vec<EventId>,
}

impl Canvas<'_, '_> {
    /// Half the height of a lane's mark at a time, where arrows begin and end.
    pub(in crate::figure) fn half(&self, node: NodeId, at: Instant) -> Px {
        if self.scene.is_client(node) {
            let in_op = self.chosen.ops.iter().map(|i| &self.scene.ops[*i]).any(|op| {
                op.client == node && op.from <= at && op.end.is_none_or(|(end, ..)| at <= end)
            });
            return if in_op || !self.chosen.streams.is_empty() { OP_HALF } else { 0 };
        }
        if self.scene.is_down(node, at) {
            return DOWN_HALF;
        }
        self.scene
            .states
            .iter()
            .filter(|state| state.node == node && state.from <= at && at <= state.to)
            .map(|state| half_of(state.standing.class))
            .max()
            .unwrap_or(0)
    }

    /// True if a time is within the figure.
    pub(in crate::figure) fn shows(&self, at: Instant) -> bool {
        self.chosen.shows(at)
    }

    /// Notes that the label of these events has no room.
    pub(in crate::figure) fn omit(
        &mut self,
        label: String,
        events: impl IntoIterator<Item = EventId>,
    ) {
        self.layout.omitted.push(label);
        self.crowded.extend(events);
    }

    /// Adds a label without checking for overlaps.
    pub(in crate::figure) fn put_tag(&mut self, tag: Tag) {
        self.obstacles.boxes.push(tag.rect);
        self.layout.tags.push(tag);
    }

    /// The epoch with its sign, `T2`; empty if epochs are not shown.
    pub(crate) fn epoch_sign(&self, epoch: u64) -> String {
        epoch_sign(self.scene, epoch)
    }
}

/// The epoch with its sign, `T2`; empty if epochs are not shown.
pub(crate) fn epoch_sign(scene: &Scene<'_>, epoch: u64) -> String {
    let sign = scene.trace.lexicon.epoch_sign;
    if sign.is_empty() || epoch == 0 { String::new() } else { format!("{sign}{epoch}") }
}

/// Half the height of a bar.
pub(crate) const fn half_of(class: RoleClass) -> Px {
    match class {
        RoleClass::Leader | RoleClass::Candidate | RoleClass::Decided => 100,
        RoleClass::Follower => 40,
        RoleClass::Observer => 20,
        RoleClass::Client => 0,
    }
}

/// Text in a small box.
pub(crate) fn pill(text: String, left: Px, mid_y: Px, font: Font) -> Tag {
    let rect = Rect::new(left, mid_y - 85, font.width(&text) + 100, 170);
    Tag {
        home: Home::Free,
        rect,
        text,
        font,
        ink: Token::Ink,
        ground: Some(Token::Bg),
        edge: None,
        anchor: Anchor::Middle,
    }
}

/// The midpoint of two lengths.
pub(crate) fn mid(a: Px, b: Px) -> Px {
    clamp_px(i64::midpoint(i64::from(a), i64::from(b)))
}

pub(crate) fn tag_plain(text: &str, rect: Rect, ink: Token) -> Tag {
    Tag {
        home: Home::Free,
        rect,
        text: text.to_owned(),
        font: Font::LABEL,
        ink,
        ground: None,
        edge: None,
        anchor: Anchor::Middle,
    }
}
