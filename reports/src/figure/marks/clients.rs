//! Client operations: a box from invocation to completion, with the outcome.

use sim_engine::{Ending, EventId, EventKind, Instant, Mark, NodeId, Reply, TraceEvent};

use crate::figure::layout::{Anchor, Canvas, Home, OP_HALF, OpBox, OpEnd, Tag};
use crate::story::{Op, Scene, words};
use crate::svg::{Font, Px, Rect, Token, cut};

/// The text of operations that does not fit into their box.
pub(super) type Outside = Vec<(EventId, (String, Rect))>;

/// Places the boxes of the selected operations. Returns the text that does not fit.
pub(crate) fn place_ops(canvas: &mut Canvas<'_, '_>) -> Outside {
    let scene = canvas.scene;
    let mut outside = Outside::new();
    for op in canvas.chosen.ops.iter().map(|i| &scene.ops[*i]) {
        let Some(y) = canvas.lanes.y(op.client) else { continue };
        if !canvas.shows(op.from) {
            continue;
        }
        let until = op.end.map_or(canvas.chosen.to, |(at, ..)| at.min(canvas.chosen.to));
        let crash = scene.downs.iter().find(|down| down.node == op.client && down.from >= op.from);
        let until = crash.map_or(until, |down| down.from.min(until));
        let (x1, x2) = (canvas.axis.x(op.from), canvas.axis.x(until));
        let rect = Rect::new(x1, y - OP_HALF, (x2 - x1).max(40), 2 * OP_HALF);
        let is_later = op.end.is_some_and(|(at, ..)| at > canvas.chosen.to);
        let (end, long, short) = if is_later { open() } else { ending(op) };
        let name = words::name(&scene.trace.node_list, op.client);
        let outcome = match op.end {
            Some((at, ..)) if is_later => format!("ends later, at {at}"),
            Some(_) => long.clone(),
            None => "still open".to_owned(),
        };
        let title = format!("{name}: {}, {outcome}", op.operation);
        let id = format!("op-{name}-{}", op.id.0 + 1);
        canvas.layout.ops.push(OpBox { id, rect, end, is_stream: false, waits: None, title });
        canvas.obstacles.boxes.push(rect);
        outside
            .extend(write(canvas, op, rect, (end, &long, &short)).map(|text| (op.invoked, text)));
        show_wait(canvas, op, rect);
    }
    outside
}

/// The outcome of an operation, with its long and its short text.
pub(crate) fn ending(op: &Op<'_>) -> (OpEnd, String, String) {
    match op.end.map(|(_, _, ending)| ending) {
        Some(Ending::Ok(Reply::Done)) => (OpEnd::Ok, "✓ ok".to_owned(), "✓".to_owned()),
        Some(Ending::Ok(reply)) => (OpEnd::Ok, format!("✓ {reply}"), format!("✓ {reply}")),
        Some(Ending::Failed(why)) => (OpEnd::Failed, format!("✕ {why}"), "✕".to_owned()),
        Some(Ending::Unknown(why)) => {
            let why = why.trim_end_matches(", outcome unknown");
            (OpEnd::Unknown, format!("? {why}, outcome unknown"), "? unknown".to_owned())
        }
        None => open(),
    }
}

/// An operation that ends after the figure, or never.
const fn open() -> (OpEnd, String, String) {
    (OpEnd::Open, String::new(), String::new())
}

/// Writes the operation on the left and its outcome on the right, or returns the text.
fn write(
    canvas: &mut Canvas<'_, '_>,
    op: &Op<'_>,
    rect: Rect,
    end: (OpEnd, &str, &str),
) -> Option<(String, Rect)> {
    let (end, long, short) = end;
    let font = Font::OP;
    let operation = op.operation.to_string();
    let ink = end.token();
    let room = rect.w - 180 - if end == OpEnd::Unknown { 60 } else { 0 };
    let both = |outcome: &str| font.width(&operation) + 160 + font.width(outcome);
    let torn = if end == OpEnd::Unknown { 110 } else { 80 };
    let right_edge = rect.right() - torn;
    let glyph: String = short.chars().take(1).collect();
    for outcome in [long, short, &glyph] {
        if both(outcome) <= room + 80 {
            inside(canvas, operation, rect.x + 90, Anchor::Start, (rect, Token::Ink));
            inside(canvas, outcome.to_owned(), right_edge, Anchor::End, (rect, ink));
            return None;
        }
    }
    if !glyph.is_empty() && font.width(&glyph) + 20 <= rect.w {
        let x = rect.mid_x() - font.width(&glyph) / 2;
        inside(canvas, glyph, x, Anchor::Start, (rect, ink));
    }
    Some((operation, rect))
}

fn inside(
    canvas: &mut Canvas<'_, '_>,
    text: String,
    x: Px,
    anchor: Anchor,
    (rect, ink): (Rect, Token),
) {
    let font = Font::OP;
    let width = font.width(&text);
    let left = if anchor == Anchor::End { x - width } else { x };
    let rect = Rect::new(left, rect.y + 40, width, rect.h - 80);
    if text.is_empty() {
        return;
    }
    canvas.put_tag(Tag { home: Home::Op, rect, text, font, ink, ground: None, edge: None, anchor });
}

/// Places the text of short boxes beside them. Called after the arrows, because text avoids them.
pub(crate) fn name_ops(canvas: &mut Canvas<'_, '_>, outside: &Outside) {
    for (op, (text, rect)) in outside {
        above(canvas, *op, text, *rect);
    }
}

fn above(canvas: &mut Canvas<'_, '_>, op: EventId, text: &str, rect: Rect) {
    let font = Font::new(115, 600);
    let text = cut(text, font, 1_200);
    let w = font.width(&text) + 40;
    let places = [
        (Rect::new(rect.x - 20, rect.y - 160, w, 150), 0),
        (Rect::new(rect.right() - w + 20, rect.y - 160, w, 150), 2),
        (Rect::new(rect.x - 20, rect.bottom() + 20, w, 150), 30),
        (Rect::new(rect.right() + 40, rect.y + 50, w, 150), 10),
        (Rect::new(rect.x - 40 - w, rect.y + 50, w, 150), 12),
        (Rect::new(rect.mid_x() - w / 2, rect.y - 160, w, 150), 14),
        (Rect::new(rect.right() - w + 20, rect.bottom() + 20, w, 150), 32),
        (Rect::new(rect.x - 20, rect.y - 315, w, 150), 40),
        (Rect::new(rect.right() - w + 20, rect.y - 315, w, 150), 41),
    ];
    match canvas.obstacles.cheapest(&places) {
        Some((rect, cost)) if cost < 1_000 => canvas.put_tag(Tag {
            home: Home::Free,
            rect,
            text,
            font,
            ink: Token::Ink,
            ground: Some(Token::Bg),
            edge: None,
            anchor: Anchor::Middle,
        }),
        Some(_) | None => canvas.omit(text, [op]),
    }
}

/// Places the dotted line of a waiting operation with its label.
fn show_wait(canvas: &mut Canvas<'_, '_>, op: &Op<'_>, rect: Rect) {
    let Some((at, node, what)) = wait_of(canvas.scene, op) else { return };
    let until = answered(canvas.scene, op, node).filter(|to| *to > at);
    let from = canvas.axis.x(at).max(rect.x + 20);
    let to = until.map_or(rect.right(), |to| canvas.axis.x(to)).min(rect.right() - 20);
    let taken = canvas.layout.tags.iter().filter(|tag| tag.rect.overlaps(rect));
    let (mut free_from, mut free_to) = (from, to);
    for tag in taken {
        if tag.rect.mid_x() < rect.mid_x() {
            free_from = free_from.max(tag.rect.right() + 60);
        } else {
            free_to = free_to.min(tag.rect.x - 60);
        }
    }
    if free_to - free_from < 200 {
        return;
    }
    if let Some(own) = canvas.layout.ops.last_mut() {
        own.waits = Some((free_from, free_to));
    }
    let name = words::name(&canvas.scene.trace.node_list, node);
    let text = format!("waits for {name}’s {what}");
    let width = Font::SMALL.width(&text) + 60;
    if width + 200 <= free_to - free_from {
        let rect = Rect::new(free_from + 80, rect.y + 40, width, rect.h - 80);
        canvas.put_tag(Tag {
            home: Home::Op,
            rect,
            text,
            font: Font::SMALL,
            ink: Token::Warn,
            ground: Some(Token::Neutral),
            edge: None,
            anchor: Anchor::Middle,
        });
    }
}

/// The time at which an operation begins to wait, the node, and the reason.
pub(crate) fn wait_of(scene: &Scene<'_>, op: &Op<'_>) -> Option<(Instant, NodeId, &'static str)> {
    let end = op.end.map_or(Instant::NEVER, |(at, ..)| at);
    let facts = scene.events().filter(|event| op.from <= event.at && event.at <= end);
    facts.filter(|event| comes_from(scene, event, op)).find_map(|event| {
        let EventKind::Fact(fact) = &event.what else { return None };
        let Mark::Waits(what) = fact.mark else { return None };
        Some((event.at, event.node?, what))
    })
}

/// True if an event was caused by this operation.
fn comes_from(scene: &Scene<'_>, event: &TraceEvent, op: &Op<'_>) -> bool {
    const HOPS_MAX: usize = 16;
    if !matches!(&event.what, EventKind::Fact(fact) if matches!(fact.mark, Mark::Waits(_))) {
        return false;
    }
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
