//! The labels of arrows.

use std::collections::BTreeMap;

use sim_engine::EventId;

use super::messages::token;
use crate::figure::choose::Panel;
use crate::figure::layout::{Canvas, Fan, Home, Tag, Wanted, beside, tag_plain};
use crate::story::{Fate, Message};
use crate::svg::{Font, Px, Rect, Segment, Token, cut};

/// The maximum width of a label; the title of the arrow has the complete text.
const LABEL_MAX: Px = 1_500;

/// Labels of arrows.
pub(super) type Labels = Vec<Wanted>;

/// The label of lost messages, the position of their ✕, and the messages.
pub(super) type Lost = (String, (Px, Px), Vec<EventId>);

/// One label for all arrows of a round.
pub(super) fn label(canvas: &Canvas<'_, '_>, lines: &[(&Message<'_>, Segment)]) -> Labels {
    let mut by_text: BTreeMap<&str, Vec<&(&Message<'_>, Segment)>> = BTreeMap::new();
    for pair in lines.iter().filter(|(message, _)| is_labeled(canvas, message)) {
        by_text.entry(text_of(pair.0)).or_default().push(pair);
    }
    let mut labels = Labels::new();
    for (text, mut lines) in by_text {
        lines.sort_by_key(|(_, line)| line.length());
        let font = Font::LABEL;
        let text = cut(text, font, LABEL_MAX);
        let times = lines.iter().filter_map(|(m, _)| canvas.chosen.bursts.get(&m.id)).max();
        let text = times.map_or(text.clone(), |times| format!("{text} ×{times}"));
        // Shorter arrows are preferred.
        let places = lines.iter().zip(0_i64..).flat_map(|((_, line), rank)| {
            let places = beside(*line, &text, font).into_iter();
            places.map(move |(rect, cost)| (rect, cost + 15 * rank))
        });
        let places = places.collect();
        let fan = fan_of(canvas, lines[0].0);
        let messages = lines.iter().map(|(message, _)| message.id).collect();
        labels.push(Wanted { ink: token(canvas, lines[0].0), font, places, text, fan, messages });
    }
    labels
}

/// The common origin of a message's labels.
fn fan_of(canvas: &Canvas<'_, '_>, message: &Message<'_>) -> Fan {
    let request = canvas.scene.request_of(message).and_then(|request| request.cause);
    request.map_or(Fan::SentAt(message.sent_at), |cause| Fan::Answers(message.to, cause))
}

fn text_of<'m>(message: &Message<'m>) -> &'m str {
    let is_short = !message.label.is_empty() && Font::LABEL.width(message.label) <= LABEL_MAX;
    if is_short { message.label } else { message.kind }
}

/// False if the box of an operation shows the same.
fn is_labeled(canvas: &Canvas<'_, '_>, message: &Message<'_>) -> bool {
    if (message.routine && canvas.chosen.panel == Panel::Single) || message.copy_of.is_some() {
        return false;
    }
    if canvas.scene.is_client(message.from) {
        return false;
    }
    let Fate::Arrived { event, .. } = message.fate else { return true };
    !canvas.scene.is_client(message.to)
        || !canvas.scene.ops.iter().any(|op| {
            op.end.is_some_and(|(_, end, _)| {
                canvas.scene.causes.get(&end).is_some_and(|end| end.cause == Some(event))
            })
        })
}

/// Labels lost messages with their receivers.
pub(crate) fn place_lost_names(canvas: &mut Canvas<'_, '_>, lost: &[Lost]) {
    for (text, (x, y), messages) in lost {
        let font = Font::LABEL;
        let (w, h) = (font.width(text) + 60, 160);
        let places = [
            (Rect::new(x + 110, y - h / 2, w, h), 0),
            (Rect::new(x - 110 - w, y - h / 2, w, h), 2),
            (Rect::new(x + 60, y + 90, w, h), 4),
            (Rect::new(x + 60, y - 90 - h, w, h), 5),
            (Rect::new(x - w / 2, y + 90, w, h), 6),
            (Rect::new(x - w / 2, y - 90 - h, w, h), 7),
            (Rect::new(x - 60 - w, y + 90, w, h), 8),
            (Rect::new(x - 60 - w, y - 90 - h, w, h), 9),
            (Rect::new(x + 220, y - h / 2, w, h), 300),
            (Rect::new(x - 220 - w, y - h / 2, w, h), 301),
            (Rect::new(x - w / 2, y + 200, w, h), 310),
            (Rect::new(x - w / 2, y - 200 - h, w, h), 311),
        ];
        // The label may stand on the wall.
        let tag = |rect| Tag {
            home: Home::Wall,
            ground: Some(Token::Bg),
            ..tag_plain(text, rect, Token::Fault)
        };
        let mut places = places.map(|(rect, cost)| (canvas.obstacles.lines_hit(rect) + cost, rect));
        places.sort_by_key(|(cost, _)| *cost);
        let mut tags = places.into_iter().map(|(_, rect)| tag(rect));
        if let Some(tag) = tags
            .find(|tag| canvas.obstacles.bounds.holds(tag.rect) && canvas.layout.has_room_for(tag))
        {
            canvas.put_tag(tag);
        } else if !is_said_near(canvas, text, (*x, *y)) {
            canvas.omit(text.clone(), messages.iter().copied());
        }
    }
}

/// True if the same label exists nearby.
fn is_said_near(canvas: &Canvas<'_, '_>, text: &str, (x, y): (Px, Px)) -> bool {
    let near = Rect::around(x, y, 1_000, 800);
    canvas.layout.tags.iter().any(|tag| tag.text == text && tag.rect.overlaps(near))
}
