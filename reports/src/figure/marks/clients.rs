//! Client operations: a box from invocation to completion, with the outcome.

use std::collections::BTreeSet;

use sim_engine::{
    Ending, EventId, EventKind, Instant, Meaning, NodeId, Operation, Reply, TraceEvent,
};

use crate::figure::choose::streams::lost_writes;
use crate::figure::layout::{Frame, Home, Label, Mark, OP_HALF, OpBox, OpEnd, Rank, Tag, along};
use crate::measure::stale_replies;
use crate::report::{violations, wrong_reply};
use crate::story::{Fate, Op, Scene};
use crate::svg::{Font, Px, Rect, Token, cut};

/// The boxes of the selected operations, with their text.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let scene = frame.scene;
    let mut marks = Vec::new();
    let wrong: Vec<EventId> =
        violations(scene.trace).filter_map(|(event, _)| wrong_completion(scene, event)).collect();
    let stale = later_stale_reads(scene, &wrong);
    let lost = lost_writes(scene);
    for index in &frame.chosen.ops {
        let op = &scene.ops[*index];
        let Some(y) = frame.lanes.y(op.client) else { continue };
        if !frame.shows(op.from) {
            continue;
        }
        let crash = scene.downs.iter().find(|down| down.node == op.client && down.from >= op.from);
        let ends = op.end.map(|(at, ..)| at).into_iter().chain(crash.map(|down| down.from));
        let (x1, x2) = frame.across(op.from, ends.min());
        let rect = Rect::new(x1, y - OP_HALF, (x2 - x1).max(40), 2 * OP_HALF);
        let is_later = op.end.is_some_and(|(at, ..)| at > frame.chosen.to);
        let (end, long, short) = match op.end {
            _ if is_later => open(),
            Some((_, event, Ending::Ok(reply))) if wrong.contains(&event) => wrong_ending(reply),
            _ if lost.contains(index) => {
                (OpEnd::Wrong, "! ok, but lost".to_owned(), "! lost".to_owned())
            }
            Some((_, event, Ending::Ok(reply))) if stale.contains(&event) => {
                (OpEnd::Wrong, format!("! stale: {reply}"), format!("! {reply}"))
            }
            _ => ending(op),
        };
        let outcome = match op.end {
            Some((at, ..)) if is_later => format!("ends later, at {at}"),
            Some(_) => long.clone(),
            None => "still open".to_owned(),
        };
        let name = frame.name(op.client);
        let title = format!("{name}: {}, {outcome}", op.operation);
        let id = format!("op-{name}-{}", op.id.0 + 1);
        let (labels, free) = labels(op, rect, (end, &long, &short));
        let (waits, reason) = free.and_then(|free| wait(frame, op, free, y)).unzip();
        marks.push(Mark::Op(OpBox { id, rect, end, is_stream: false, waits, title }));
        marks.extend(labels.into_iter().chain(reason).map(Mark::Label));
    }
    marks
}

/// The completion of the operation whose result is this violation.
fn wrong_completion(scene: &Scene<'_>, violation: &TraceEvent) -> Option<EventId> {
    let client = scene.trace.meanings(violation).iter().find_map(|meaning| match meaning {
        Meaning::WrongReplyTo(client) => Some(*client),
        _ => None,
    });
    let Some(client) = client else {
        return wrong_reply(scene.trace, violation).map(|reply| reply.id);
    };
    let mut later = scene.messages.iter().filter(|message| message.sent_at >= violation.at);
    let reply =
        later.find(|message| Some(message.from) == violation.node && message.to == client)?;
    let Fate::Arrived { at: arrival, .. } = reply.fate else { return None };
    let mut ends = scene.ops.iter().filter(|op| op.client == client).filter_map(|op| op.end);
    ends.find(|(at, ..)| *at == arrival).map(|(_, completion, _)| completion)
}

/// The completions of the stale reads from the first one on that is `wrong`. An invariant reports
/// only one reply, and a tick would set the others apart as correct.
fn later_stale_reads(scene: &Scene<'_>, wrong: &[EventId]) -> BTreeSet<EventId> {
    if wrong.is_empty() {
        return BTreeSet::new();
    }
    let stale = stale_replies(&scene.history.operations);
    stale.into_iter().skip_while(|reply| !wrong.contains(reply)).collect()
}

/// The outcome of an operation, with its long and its short text.
pub(crate) fn ending(op: &Op<'_>) -> (OpEnd, String, String) {
    match op.end.map(|(_, _, ending)| ending) {
        Some(Ending::Ok(Reply::Done)) => (OpEnd::Ok, "✓ ok".to_owned(), "✓".to_owned()),
        Some(Ending::Ok(reply)) => (OpEnd::Ok, format!("✓ {reply}"), format!("✓ {reply}")),
        Some(Ending::Failed(why)) => (OpEnd::Failed, format!("✕ {why}"), "✕".to_owned()),
        Some(Ending::Unknown(why)) => {
            (OpEnd::Unknown, format!("? {why}, outcome unknown"), "? unknown".to_owned())
        }
        None => open(),
    }
}

fn wrong_ending(reply: &Reply) -> (OpEnd, String, String) {
    match reply {
        Reply::Done => (OpEnd::Wrong, "! wrong".to_owned(), "!".to_owned()),
        _ => (OpEnd::Wrong, format!("! wrong: {reply}"), format!("! {reply}")),
    }
}

/// An operation that ends after the figure, or never.
const fn open() -> (OpEnd, String, String) {
    (OpEnd::Open, String::new(), String::new())
}

/// The operation on the left and its outcome on the right, with the free interval between them.
/// The operation of a short box stands beside it.
fn labels(
    op: &Op<'_>,
    rect: Rect,
    (end, long, short): (OpEnd, &str, &str),
) -> (Vec<Label>, Option<(Px, Px)>) {
    let tag = |text: &str, ink| Tag::new(text, Font::OP, ink).on(Home::Op);
    let inside = |tag: Tag, lefts: [Px; 2]| {
        let spots = [(lefts[0], rect.mid_y(), 0), (lefts[1], rect.mid_y(), 200)];
        (!tag.text.is_empty()).then(|| Label::new(Rank::Interval).form(tag, spots, 1_000))
    };
    let name = tag(&op.operation.to_string(), Token::Ink);
    let left = rect.x + 70;
    let right = rect.right() - if end == OpEnd::Unknown { 90 } else { 60 };
    let glyph: String = short.chars().take(1).collect();
    // The value that a read returns is never left out.
    let value = if matches!(end, OpEnd::Ok | OpEnd::Wrong) { read_value(op) } else { None };
    let least = if value.is_some() { short } else { &glyph };
    for outcome in [long, short, least].map(|text| tag(text, end.token())) {
        let from = left + name.rect.w;
        let to = right - outcome.rect.w;
        if from + 50 <= to {
            let labels = [inside(name, [left, left + 100]), inside(outcome, [to, to - 100])];
            return (labels.into_iter().flatten().collect(), Some((from + 40, to - 40)));
        }
    }
    // A sign alone does not say what is wrong with a write.
    let word = (end == OpEnd::Wrong && value.is_none()).then_some(short);
    let mut glyphs = word.into_iter().chain([glyph.as_str()]).map(|text| tag(text, end.token()));
    let glyph = glyphs.find(|tag| tag.rect.w <= rect.w + 20);
    let glyph = glyph.and_then(|tag| inside(tag.clone(), [rect.mid_x() - tag.rect.w / 2; 2]));
    (glyph.into_iter().chain([outside(op, value.as_deref(), rect)]).collect(), None)
}

/// The value that a read has returned.
fn read_value(op: &Op<'_>) -> Option<String> {
    let (Operation::Read { .. }, Some((.., Ending::Ok(reply)))) = (op.operation, op.end) else {
        return None;
    };
    (*reply != Reply::Done).then(|| reply.to_string())
}

/// The operation above, below or beside its box.
fn outside(op: &Op<'_>, value: Option<&str>, rect: Rect) -> Label {
    let font = Font::new(115, 600);
    let value = value.map(|value| format!(": {value}")).unwrap_or_default();
    let tag = Tag::new(
        cut(&format!("{}{value}", op.operation), font, font.scaled(1_200)),
        font,
        Token::Ink,
    );
    let w = tag.rect.w;
    let rows = [(rect.y - 85, 0), (rect.bottom() + 95, 30), (rect.y - 240, 300)];
    let columns = [(rect.x - 20, 0), (rect.right() - w + 20, 2), (rect.mid_x() - w / 2, 14)];
    let mut spots = rows.map(|(y, cost)| columns.map(|(x, more)| (x, y, cost + more))).concat();
    spots.extend([(rect.right() + 40, rect.mid_y(), 10), (rect.x - 40 - w, rect.mid_y(), 12)]);
    let tag = Tag { ground: Some(Token::Bg), ..tag };
    Label::new(Rank::Operation).form(tag, spots, 1_000).needed_by([op.invoked])
}

/// The part of the `free` interval in which an operation waits, and the reason.
fn wait(frame: &Frame<'_>, op: &Op<'_>, free: (Px, Px), y: Px) -> Option<((Px, Px), Label)> {
    let (at, node, what) = wait_of(frame.scene, op)?;
    let (from, to) = frame.across(at, answered(frame.scene, op, node).filter(|to| *to > at));
    let from = from.max(free.0);
    let to = to.min(free.1);
    let text = format!("waits for {what} at {}", frame.name(node));
    let tag = Tag::new(text, Font::SMALL, Token::Warn).filled(Token::Neutral).on(Home::Op);
    let spots = along((from + 80, to - 80), y, tag.rect.w);
    (to - from >= 200).then(|| ((from, to), Label::new(Rank::Interval).form(tag, spots, 1_000)))
}

/// The time at which an operation begins to wait, the node, and the reason.
pub(crate) fn wait_of(scene: &Scene<'_>, op: &Op<'_>) -> Option<(Instant, NodeId, &'static str)> {
    let end = op.end.map_or(Instant::NEVER, |(at, ..)| at);
    scene.events_between(op.from, end).find_map(|event| {
        let EventKind::Fact(fact) = &event.what else { return None };
        let sim_engine::Mark::Waits(what) = fact.mark else { return None };
        comes_from(scene, event, op).then_some((event.at, event.node?, what))
    })
}

/// True if an event was caused by this operation.
fn comes_from(scene: &Scene<'_>, event: &TraceEvent, op: &Op<'_>) -> bool {
    const HOPS_MAX: usize = 16;
    let mut next = event.cause;
    for _ in 0..HOPS_MAX {
        let Some(cause) = next.and_then(|id| scene.causes.get(&id)) else { return false };
        if cause.node == Some(op.client) {
            return cause.at >= op.from;
        }
        next = cause.cause;
    }
    false
}

/// The time at which the node sent the reply.
fn answered(scene: &Scene<'_>, op: &Op<'_>, node: NodeId) -> Option<Instant> {
    let mut at = op.end.map(|(_, event, _)| event)?;
    for _ in 0..16 {
        let event = scene.causes.get(&at)?;
        if event.node == Some(node) {
            return Some(event.at);
        }
        at = event.cause?;
    }
    None
}
