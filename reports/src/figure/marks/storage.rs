//! Synced writes that matter to the story, and writes lost in a crash.

use std::collections::BTreeSet;

use sim_engine::{EventId, EventKind, Instant, NodeId};

use crate::figure::layout::{Anchor, Canvas, Home, Stored, Tag};
use crate::preset::Detail;
use crate::story::words;
use crate::svg::{Font, Px, Rect, Token, cut};

/// The maximum number of cylinders.
const STORED_MAX: usize = 8;
/// The maximum width of a label.
const LABEL_MAX: Px = 1_700;
/// A caption with one of these words mentions the disk.
const DISK_WORDS: [&str; 6] = ["disk", "fsync", "synced", "force", " logs ", "durabl"];

/// A relevant sync, or a write lost in a crash.
struct Moment {
    event: EventId,
    node: NodeId,
    at: Instant,
    label: String,
    is_lost: bool,
    relevance: u8,
}

/// Places a cylinder at each sync that a step or a drawn message depends on, and at lost writes.
pub(crate) fn place_stored(canvas: &mut Canvas<'_, '_>) {
    let mut moments = moments(canvas);
    moments.sort_by_key(|moment| (std::cmp::Reverse(moment.relevance), moment.event));
    moments.truncate(STORED_MAX);
    moments.sort_by_key(|moment| moment.event);
    for moment in moments {
        place(canvas, &moment);
    }
}

fn moments(canvas: &Canvas<'_, '_>) -> Vec<Moment> {
    let scene = canvas.scene;
    let is_full = canvas.chosen.detail == Detail::Full;
    let steps: BTreeSet<(NodeId, Instant)> = canvas
        .story
        .steps
        .iter()
        .filter(|step| is_full || DISK_WORDS.iter().any(|word| step.sentence.contains(word)))
        .filter_map(|step| Some((step.node?, step.at)))
        .collect();
    let drawn = canvas.chosen.messages.iter().map(|i| &scene.messages[*i]);
    let drawn: BTreeSet<(NodeId, Instant)> =
        drawn.filter(|m| !m.routine).map(|m| (m.from, m.sent_at)).collect();
    let mut written: Vec<(NodeId, Instant, &str)> = Vec::new();
    let mut moments = Vec::new();
    for event in scene.events().filter(|event| event.node.is_some()) {
        let Some(node) = event.node else { continue };
        if let EventKind::Written { label, .. } = &event.what {
            written.retain(|(other, ..)| *other != node);
            written.push((node, event.at, label));
        }
        let is_lost = matches!(event.what, EventKind::Crashed { writes_lost: 1.., .. });
        if !(is_lost || matches!(event.what, EventKind::Synced { .. }))
            || !canvas.chosen.explains(event.at)
        {
            continue;
        }
        let last = written.iter().find(|(other, ..)| *other == node);
        let Some((_, began, label)) = last else { continue };
        let here = (node, event.at);
        let relevance = if is_lost {
            4
        } else if scene.chain.events.contains(&event.id) {
            3
        } else if steps.contains(&here) {
            2
        } else {
            u8::from(is_full && drawn.contains(&here))
        };
        // A sync without delay is not shown.
        if relevance > 0 && *began < event.at {
            let label = (*label).to_owned();
            moments.push(Moment { event: event.id, node, at: event.at, label, is_lost, relevance });
        }
    }
    moments
}

fn place(canvas: &mut Canvas<'_, '_>, moment: &Moment) {
    let Some(lane) = canvas.lanes.y(moment.node) else { return };
    let x = canvas.axis.x(moment.at);
    let places = [(210, 0), (-310, 6), (330, 8), (-420, 9)]
        .map(|(dy, cost)| (Rect::around(x, lane + dy, 130, 170), cost));
    let found = canvas.obstacles.cheapest(&places).filter(|(_, cost)| *cost < 400);
    let Some((rect, _)) = found else { return };
    canvas.obstacles.boxes.push(rect);
    let name = words::name(&canvas.scene.trace.node_list, moment.node);
    let what = if moment.label.is_empty() { "a write" } else { moment.label.as_str() };
    let fate = if moment.is_lost { "lost" } else { "synced" };
    let title = format!("{name}: {what} {fate} at {}", words::moment(moment.at));
    let epoch = canvas.scene.standing(moment.node, moment.at).map_or(0, |s| s.epoch);
    let token =
        if moment.is_lost { Token::Fault } else { Token::of_epoch(canvas.scene.hue(epoch)) };
    let id = format!("disk-{name}-{}", moment.event);
    let (y, is_lost) = (rect.mid_y(), moment.is_lost);
    canvas.layout.stored.push(Stored { id, x, y, token, is_lost, title });
    if moment.relevance >= 2 && !moment.label.is_empty() {
        label(canvas, moment, (x, y), token);
    }
}

/// Labels a cylinder with the write, if there is room.
fn label(canvas: &mut Canvas<'_, '_>, moment: &Moment, (x, y): (Px, Px), token: Token) {
    let font = Font::SMALL;
    let state = if moment.is_lost { "lost" } else { "on disk" };
    let text = cut(&format!("{} {state}", moment.label), font, LABEL_MAX);
    let (w, h) = (font.width(&text) + 40, 150);
    let places =
        [(Rect::new(x + 80, y - h / 2, w, h), 0), (Rect::new(x - 80 - w, y - h / 2, w, h), 1)];
    let found = canvas.obstacles.cheapest(&places).filter(|(_, cost)| *cost < 100);
    if let Some((rect, _)) = found {
        canvas.put_tag(Tag {
            home: Home::Free,
            rect,
            text,
            font,
            ink: token,
            ground: None,
            edge: None,
            anchor: Anchor::Middle,
        });
    }
}
