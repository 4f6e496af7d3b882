//! The outages of a client: a strip below its lane, with a labeled part for each reason.

use std::cmp::Reverse;

use super::sources::BELOW;
use super::strips::{self, Colors, HEIGHT};
use crate::figure::choose::Chosen;
use crate::figure::layout::{Frame, Mark, Room};
use crate::sort::Sort;
use crate::story::outages::{Explained, Kind, Part};
use crate::story::{Scene, words};
use crate::svg::{Font, Rect, Token};

/// The most outages of a figure, and the most parts of them for which the axis makes room.
const OUTAGES_MAX: usize = 6;
const ROOMS_MAX: usize = 4;
/// A part below this share of its outage has no color.
const SHARE_DIVISOR: u64 = 25;

/// The longest outages in the figure. A lesson draws its operations one by one, unless it has many.
fn shown<'s>(scene: &'s Scene<'_>, chosen: &Chosen) -> Vec<&'s Explained> {
    if scene.lesson.omits("waits") || scene.has_captions() && !scene.has_workload() {
        return Vec::new();
    }
    let is_shown = |found: &&Explained| {
        let time = &found.outage.time;
        let is_explained = found.parts.iter().any(|part| part.reason.kind != Kind::Work);
        is_explained && chosen.shows_span(time.start, Some(time.end))
    };
    let mut shown: Vec<&Explained> = scene.outages().iter().filter(is_shown).collect();
    shown.order_by(|found| Reverse(found.outage.length()));
    shown.truncate(OUTAGES_MAX);
    shown
}

/// The parts that are large enough for a color. The others leave a gap.
fn visible(explained: &Explained) -> Vec<Part> {
    let least = explained.outage.length().as_nanos() / SHARE_DIVISOR;
    let mut parts: Vec<Part> = Vec::new();
    for part in explained.parts.iter().filter(|part| part.span.nanos() >= least) {
        match parts.last_mut() {
            Some(last) if last.reason == part.reason && last.span.to == part.span.from => {
                last.span.to = part.span.to;
            }
            _ => parts.push(part.clone()),
        }
    }
    parts
}

/// From the longest to the shortest.
fn texts(part: &Part) -> [String; 3] {
    let length = words::length(part.span.nanos());
    let clause = format!("{length}: {}", part.reason.clause);
    let option = part.reason.setting.as_deref().and_then(|setting| setting.split(' ').next());
    match option {
        Some(option) => [format!("{clause} ({option})"), format!("{length}: {option}"), length],
        None => [clause.clone(), clause, length],
    }
}

pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let mut marks = Vec::new();
    for explained in shown(frame.scene, frame.chosen) {
        let Some(y) = frame.lanes.y(explained.outage.client) else { continue };
        let time = &explained.outage.time;
        let (left, right) = frame.across(time.start, Some(time.end));
        let whole = Rect::new(left, y + BELOW, right - left, HEIGHT);
        let plain = Colors { ground: Token::Bg, edge: Token::Fault, ink: Token::Ink };
        marks.extend(strips::part(whole, [], plain));
        for part in visible(explained) {
            let (left, right) = frame.across(part.span.from, Some(part.span.to));
            let is_fault = matches!(part.reason.kind, Kind::Fault | Kind::Blocked);
            let ground = if is_fault { Token::FaultTint } else { Token::Highlight };
            if left < right {
                let rect = Rect { x: left, w: right - left, ..whole };
                marks.extend(strips::part(rect, texts(&part), Colors { ground, ..plain }));
            }
        }
    }
    marks
}

/// The room for the labels of the longest parts.
pub(crate) fn rooms(scene: &Scene<'_>, chosen: &Chosen) -> Vec<Room> {
    let mut parts: Vec<Part> = shown(scene, chosen).into_iter().flat_map(visible).collect();
    parts.order_by(|part| Reverse(part.span.nanos()));
    let room = |part: &Part| Room {
        from: part.span.from.max(chosen.from),
        to: part.span.to.min(chosen.to),
        width: Font::SMALL.width(&texts(part)[1]) + 120,
    };
    parts.iter().take(ROOMS_MAX).map(room).filter(|room| room.from < room.to).collect()
}
