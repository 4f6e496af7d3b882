//! Draws lost messages as dashed arrows that end in a cross, whose position shows the cause:
//!
//! ```text
//!  n1 ---\-----------\-----------\------
//!         \           \           x       lost in the network: between the lanes
//!     =====x=====      \                  stopped by a partition: on its wall
//!                       x
//!  n2 ------------[ crashed ]-----------  the receiver is down: just before its lane
//! ```

use sim_engine::{DropCause, Instant, NodeId, VecMap};

use super::messages::{SLANT_MIN, arrow, is_coarse, start};
use super::walls;
use crate::figure::layout::{Arrow, Frame, Head, Line};
use crate::story::{Fate, Message};
use crate::svg::sketch::Point;
use crate::svg::{Px, Segment};

// The distances that a cross keeps from other things.
const FROM_CRASHED_LANE: Px = 220;
const FROM_OTHER_LANE: Px = 180;
const FROM_END_OF_FAULT: Px = 30;
const FROM_RIGHT_EDGE: Px = 80;

/// How far a message gets before the network loses it, in tenths of its way. The later entries
/// are for when the cross would be too close to a lane.
const TENTHS_OF_WAY: [Px; 6] = [6, 5, 7, 4, 8, 3];

/// What lost messages must have in common to share one arrow.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Loss {
    cause: DropCause,
    goes_downward: bool,
    /// Each receiver that is down gets a cross of its own.
    crashed_receiver: Option<NodeId>,
}

/// Groups the lost messages of a round, so that each group can share an arrow.
pub(super) fn groups<'m, 'a>(
    frame: &Frame<'_>,
    round: &[&'m Message<'a>],
) -> Vec<Vec<&'m Message<'a>>> {
    let mut groups: VecMap<Loss, Vec<&Message<'_>>> = VecMap::new();
    for message in round {
        let Fate::Lost { why: cause, .. } = message.fate else { continue };
        let goes_downward = frame.lanes.y(message.to) > frame.lanes.y(message.from);
        let crashed_receiver = (cause == DropCause::Down).then_some(message.to);
        groups.entry(Loss { cause, goes_downward, crashed_receiver }).or_default().push(message);
    }
    groups.into_values().collect()
}

/// The arrow of a group. It points at the nearest receiver.
pub(super) fn arrow_of(frame: &Frame<'_>, group: &[&Message<'_>]) -> Option<Arrow> {
    let nearest = group.iter().min_by_key(|message| {
        let ends = frame.lanes.y(message.from).zip(frame.lanes.y(message.to));
        ends.map_or(Px::MAX, |(from, to)| (to - from).abs())
    })?;
    let Fate::Lost { at, why } = nearest.fate else { return None };

    // The line that the message would have had if it had arrived at the time of its loss.
    let way = Segment::new(start(frame, nearest)?, (frame.axis.x(at), frame.lanes.y(nearest.to)?));
    let (x, y) = match (why, first_wall(frame, way)) {
        (DropCause::Down, _) => before_receiver(way),
        (DropCause::Partition | DropCause::Cut, Some(wall_y)) => on_wall(way, wall_y),
        _ => between_lanes(frame, way),
    };

    let is_vertical = is_coarse(frame) && way.x2 - way.x1 < SLANT_MIN;
    let x = if is_vertical { way.x1 } else { x.min(rightmost(frame, at)).max(way.x1) };
    let line = Segment::new(way.start(), (x, y));
    Some(arrow(frame, nearest, (line, Line::Dashed, Head::Cross), group))
}

fn before_receiver(way: Segment) -> Point {
    let y = if way.y2 > way.y1 { way.y2 - FROM_CRASHED_LANE } else { way.y2 + FROM_CRASHED_LANE };
    (way.x2.max(way.x1 + SLANT_MIN), y)
}

fn on_wall(way: Segment, wall_y: Px) -> Point {
    let height = (wall_y - way.y1).abs();
    let width = if is_slanted(way) {
        (way.x2 - way.x1) * height / (way.y2 - way.y1).abs().max(1)
    } else {
        natural_width(height)
    };
    (way.x1 + width.max(SLANT_MIN), wall_y)
}

fn between_lanes(frame: &Frame<'_>, way: Segment) -> Point {
    let [usual, ..] = TENTHS_OF_WAY;
    let height = way.y2 - way.y1;
    let width =
        if is_slanted(way) { way.x2 - way.x1 } else { natural_width(height.abs()) * 10 / usual };

    let crosses = TENTHS_OF_WAY.map(|tenths| {
        (way.x1 + (width * tenths / 10).max(SLANT_MIN), way.y1 + height * tenths / 10)
    });
    let lanes = &frame.lanes.list;
    let free =
        crosses.iter().find(|(_, y)| lanes.iter().all(|it| (it.y - y).abs() >= FROM_OTHER_LANE));
    *free.unwrap_or(&crosses[0])
}

/// Returns `false` if a message is lost as soon as it is sent, which gives it no slant of its own.
const fn is_slanted(way: Segment) -> bool {
    way.x2 > way.x1 + SLANT_MIN
}

/// The width that makes an arrow of this height look like the other arrows.
fn natural_width(height: Px) -> Px {
    const WIDTH_MIN: Px = 140;
    (height * 3 / 10).max(WIDTH_MIN)
}

/// The limit for a cross at this time, which must stay within the figure and the present faults.
fn rightmost(frame: &Frame<'_>, at: Instant) -> Px {
    let (_, right) = frame.axis.edges();
    let begun = frame.scene.conditions.iter().filter(|fault| fault.from <= at);
    let next_end = begun.filter_map(|fault| fault.to).filter(|to| *to > at).min();

    let within_fault = next_end.map_or(Px::MAX, |to| frame.axis.x(to) - FROM_END_OF_FAULT);
    within_fault.min(right - FROM_RIGHT_EDGE)
}

/// The y of the first wall of a partition that lies across the way.
fn first_wall(frame: &Frame<'_>, way: Segment) -> Option<Px> {
    let x = way.x2.max(way.x1);
    let partitions = walls::partitions(frame);
    let present = partitions.iter().filter(|(it, _)| it.span.x <= x && x <= it.span.right());

    let walls = present.flat_map(|(partition, _)| &partition.walls).map(|wall| wall.mid_y());
    let across = walls.filter(|y| way.y1.min(way.y2) < *y && *y < way.y1.max(way.y2));
    across.min_by_key(|y| (y - way.y1).abs())
}
