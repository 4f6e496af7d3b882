//! The outages of a client: a strip below its lane, with a labeled part for each reason.

use std::cmp::Reverse;

use super::sources::{self, BELOW};
use super::strips::{self, Colors, HEIGHT};
use crate::figure::choose::Chosen;
use crate::figure::layout::{Frame, Label, Mark, Rank, Room, Shape, Tag};
use crate::lang::fragment;
use crate::sort::Sort;
use crate::story::outages::{Explained, Kind, Reason};
use crate::story::{Scene, Window, episode};
use crate::svg::{Font, Px, Rect, Token};
use crate::words;

/// The most outages of a figure, and the most parts of them for which the axis makes room.
const OUTAGES_MAX: usize = 6;
const ROOMS_MAX: usize = 4;
/// A part below this share of its outage has no label.
const SHARE_DIVISOR: u64 = 25;
const COLORS: Colors = Colors { ground: Token::FaultTint, edge: Token::Fault, ink: Token::Ink };

/// A part must be this much wider than its label, and the axis tries to give it twice that.
const PADDING: Px = 60;

/// Consecutive parts of an outage that have the same reason.
#[derive(Clone, Copy, Debug)]
struct Stretch<'s> {
    span: Window,
    /// The total time of the parts, without the short ones that interrupt them.
    nanos: u64,
    reason: &'s Reason,
}

/// The longest outages in the figure. A lesson draws its operations one by one, unless it has many.
fn shown<'s>(scene: &'s Scene<'_>, chosen: &Chosen) -> Vec<&'s Explained> {
    if !scene.is_about_outages() {
        return Vec::new();
    }

    // A violation among many faults needs all the room.
    let is_crowded = scene.violation.is_some() && episode::is_needed(scene);
    if is_crowded || sources::is_below_clients(scene) {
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

/// The parts that are large enough for a label. Each takes up the short ones that interrupt it.
fn visible(explained: &Explained) -> Vec<Stretch<'_>> {
    let shortest = explained.outage.length().as_nanos() / SHARE_DIVISOR;
    let mut stretches: Vec<Stretch<'_>> = Vec::new();
    for part in explained.parts.iter().filter(|part| part.span.nanos() >= shortest) {
        let is_near =
            |last: &Stretch<'_>| part.span.from.since(last.span.to).as_nanos() < 2 * shortest;
        match stretches.last_mut() {
            Some(last) if *last.reason == part.reason && is_near(last) => {
                last.span.to = part.span.to;
                last.nanos += part.span.nanos();
            }
            _ => stretches.push(Stretch {
                span: part.span,
                nanos: part.span.nanos(),
                reason: &part.reason,
            }),
        }
    }
    stretches
}

/// The ways to label a stretch, from the longest to the shortest.
struct Texts {
    full: String,
    without_setting: String,
    /// The shortest text that still gives a reason.
    brief: String,
    length: String,
}

impl Texts {
    fn of(stretch: &Stretch<'_>) -> Self {
        let length = words::length(stretch.nanos);
        let clause = format!("{length}: {}", stretch.reason.clause);
        let (full, brief) = match stretch.reason.option() {
            Some(setting) => (format!("{clause} ({setting})"), format!("{length}: {setting}")),
            None => (clause.clone(), clause.clone()),
        };
        Self { full, without_setting: clause, brief, length }
    }
}

pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let mut marks = Vec::new();
    for explained in shown(frame.scene, frame.chosen) {
        let Some(y) = frame.lanes.y(explained.outage.client) else { continue };
        let time = &explained.outage.time;
        let (left, right) = frame.across(time.start, Some(time.end));
        let whole = Rect::new(left, y + BELOW, right - left, HEIGHT);
        marks.push(Mark::Shape(Shape::Outage(whole)));

        let mut parts = Vec::new();
        let mut has_reason = false;
        for stretch in visible(explained) {
            let (left, right) = frame.across(stretch.span.from, Some(stretch.span.to));
            if left < right {
                let rect = Rect { x: left, w: right - left, ..whole };
                let note = note_below(&stretch, rect);
                let Texts { full, without_setting, brief, length } = Texts::of(&stretch);
                has_reason |= note.is_some() || fits(&brief, rect);
                parts.extend(strips::part(rect, [full, without_setting, brief, length], COLORS));
                parts.extend(note.map(Mark::Label));
            }
        }

        if has_reason || parts.is_empty() {
            marks.extend(parts);
        } else {
            // The bare length of a part would read as that of the outage.
            let total = words::length(explained.outage.length().as_nanos());
            marks.extend(strips::part(whole, [total], COLORS));
        }
    }
    marks
}

fn fits(text: &str, rect: Rect) -> bool {
    Font::SMALL.width(text) + PADDING < rect.w
}

/// The reason below a part that has room only for its length.
fn note_below(stretch: &Stretch<'_>, rect: Rect) -> Option<Label> {
    const DROP: Px = 80;
    const INDENT: Px = 150;
    const SHIFT_PER_COST: Px = 20;
    const COST_MAX: i64 = 300;

    // The name of a setting is never translated.
    let option = stretch.reason.option();
    let text = option.map_or(stretch.reason.clause.clone(), |name| fragment(name.into()));
    let tag = Tag::new(text, Font::SMALL, Token::Ink);

    // A note that is much longer than its part would seem to belong to the next one.
    let Texts { brief, length, .. } = Texts::of(stretch);
    if !fits(&length, rect) || fits(&brief, rect) || tag.rect.w >= 3 * rect.w / 2 {
        return None;
    }

    let lefts = [rect.x, rect.x + INDENT, rect.mid_x() - tag.rect.w / 2, rect.right() - tag.rect.w];
    let spots = lefts.map(|left| {
        (left, rect.bottom() + DROP, i64::from((left - rect.x).abs() / SHIFT_PER_COST))
    });
    Some(Label::new(Rank::Wait).form(tag, spots, COST_MAX))
}

/// The room for the labels of the longest parts.
pub(crate) fn rooms(scene: &Scene<'_>, chosen: &Chosen) -> Vec<Room> {
    let mut all: Vec<Stretch<'_>> = shown(scene, chosen).into_iter().flat_map(visible).collect();
    all.order_by(|stretch| Reverse(stretch.nanos));

    let room = |stretch: &Stretch<'_>| Room {
        from: stretch.span.from.max(chosen.from),
        to: stretch.span.to.min(chosen.to),
        width: Font::SMALL.width(&Texts::of(stretch).brief) + 2 * PADDING,
    };
    all.iter().take(ROOMS_MAX).map(room).filter(|room| room.from < room.to).collect()
}
