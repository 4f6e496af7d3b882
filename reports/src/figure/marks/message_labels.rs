//! The labels of arrows.

use sim_engine::{Meaning, VecMap};

use super::messages::token;
use crate::figure::choose::{Fold, Panel, is_open};
use crate::figure::layout::{Fan, Frame, Home, Label, Rank, Tag, beside};
use crate::sort::{IntoSet, Sort};
use crate::story::{Fate, Message, words};
use crate::svg::{Font, Px, Segment, Token, cut};

/// The maximum width of a label; the title of the arrow has the complete text.
const LABEL_MAX: Px = 1_500;
const DECISIVE_MAX: Px = 2_100;
/// The remark at the arrow of a duplicate.
pub(crate) const DUPLICATE: &str = "×2";

/// One label for all arrows of a round that have the same text.
pub(super) fn contents(frame: &Frame<'_>, lines: &[(&Message<'_>, Segment)]) -> Vec<Label> {
    let mut by_text: VecMap<String, Vec<&(&Message<'_>, Segment)>> = VecMap::new();
    for pair in lines.iter().filter(|(message, _)| is_labeled(frame, message)) {
        by_text.entry(text_of(frame, pair.0)).or_default().push(pair);
    }
    // In the order of the messages, not in that of their words.
    let mut by_text: Vec<_> = by_text.into_iter().collect();
    by_text.order_by(|(_, lines)| lines[0].0.id);
    let mut labels = Vec::new();
    for (text, mut lines) in by_text {
        lines.order_by(|(_, line)| line.length());
        let times = lines.iter().filter_map(|(m, _)| frame.chosen.bursts.get(&m.id)).max();
        let is_decisive = lines.iter().any(|(it, _)| frame.scene.lesson.has_message(it.id));
        // The panel of terms shows how often a lease is renewed.
        let is_counted = !is_decisive || frame.scene.terms.is_empty();
        let text = times
            .filter(|times| **times > 1 && is_counted)
            .map_or(text.clone(), |times| format!("{text} ×{times}"));
        let tag = Tag::new(text, Font::LABEL, token(frame, lines[0].0));
        // Shorter arrows are preferred.
        let spots = lines.iter().zip(0_i64..).flat_map(|((_, line), rank)| {
            beside(*line, &tag).into_iter().map(move |(x, y, cost)| (x, y, cost + 15 * rank))
        });
        if is_optional(frame, lines[0].0) || is_in_box(frame, lines[0].0) {
            labels.push(Label::new(Rank::Remark).form(tag.clone(), spots, 100));
            continue;
        }
        let rank = if is_decisive { Rank::DecisiveMessage } else { Rank::Message };
        let label = Label::new(rank).form(tag.clone(), spots, 500);
        let messages = lines.iter().map(|(message, _)| message.id);
        labels.push(label.in_fan(fan_of(frame, lines[0].0)).needed_by(messages));
    }
    labels
}

/// The common origin of a message's labels.
fn fan_of(frame: &Frame<'_>, message: &Message<'_>) -> Fan {
    let request = frame.scene.request_of(message).and_then(|request| request.cause);
    let drawn = frame.chosen.messages.iter().map(|i| &frame.scene.messages[*i]);
    let x = frame.axis.x(message.sent_at);
    let mut alike = drawn.filter(|it| {
        (it.from, it.label) == (message.from, message.label)
            && (frame.axis.x(it.sent_at) - x).abs() < 400
    });
    let first = alike.next().map_or(message.sent_at, |it| it.sent_at);
    match request {
        Some(cause) if alike.next().is_none() => Fan::Answers(message.to, cause),
        _ => Fan::SentAt(first),
    }
}

/// The label of a message. That of a vote that arrives also names its candidate.
fn text_of(frame: &Frame<'_>, message: &Message<'_>) -> String {
    let lesson = &frame.scene.lesson;
    if let Some(label) = lesson.label_of_message(message.id) {
        return label.to_owned();
    }
    for meaning in message.meanings {
        if let (Meaning::Nominates { candidate, rank }, Fate::Arrived { .. }) =
            (meaning, message.fate)
        {
            return format!("vote for {} ({rank})", frame.name(*candidate));
        }
    }
    let most = if lesson.has_message(message.id) { DECISIVE_MAX } else { LABEL_MAX };
    let most = Font::LABEL.scaled(most);
    let is_short = !message.label.is_empty() && Font::LABEL.width(message.label) <= most;
    cut(if is_short { message.label } else { message.kind }, Font::LABEL, most)
}

/// True if the arrow of a message is drawn even if its label has no room.
fn is_optional(frame: &Frame<'_>, message: &Message<'_>) -> bool {
    message.routine
        && frame.chosen.panel == Panel::Single
        && !frame.scene.lesson.has_message(message.id)
}

/// False if the label would only repeat something.
fn is_labeled(frame: &Frame<'_>, message: &Message<'_>) -> bool {
    let matters =
        matches!(message.fate, Fate::Lost { .. }) || frame.scene.chain.events.contains(&message.id);
    if (is_optional(frame, message) && !matters) || message.copy_of.is_some() {
        return false;
    }
    // A client can need several rounds for one operation.
    let is_further_request = frame.scene.lesson.has_message(message.id)
        && frame.scene.is_client(message.from)
        && frame.scene.ops.iter().all(|op| op.operation.to_string() != message.label);
    is_further_request || !is_in_box(frame, message)
}

/// True if the box of an operation stands for the label.
fn is_in_box(frame: &Frame<'_>, message: &Message<'_>) -> bool {
    if frame.scene.lesson.label_of_message(message.id).is_some() {
        return false;
    }
    if frame.scene.is_client(message.from) {
        let mut ops = frame.chosen.ops.iter().map(|i| &frame.scene.ops[*i]);
        return !frame.chosen.streams.is_empty()
            || ops.any(|op| is_open(op, message.from, message.sent_at));
    }
    let Fate::Arrived { event, .. } = message.fate else { return false };
    frame.scene.is_client(message.to)
        && frame.scene.ops.iter().any(|op| {
            op.end.is_some_and(|(_, end, _)| {
                frame.scene.causes.get(&end).is_some_and(|end| end.cause == Some(event))
            })
        })
}

/// The receivers of lost messages, beside their cross.
pub(super) fn receivers(frame: &Frame<'_>, lost: &[&Message<'_>], (x, y): (Px, Px)) -> Label {
    let nodes = lost.iter().map(|message| message.to).into_set();
    let names: Vec<String> = nodes.into_iter().map(|node| frame.name(node)).collect();
    let text = format!("to {}", words::ranges(&names).join(", "));
    let tag = Tag::new(text, Font::LABEL, Token::Fault).on(Home::Wall);
    let w = tag.rect.w;
    let mut spots =
        vec![(x + 110, y, 0), (x - 110 - w, y, 2), (x + 220, y, 300), (x - 220 - w, y, 301)];
    for (dy, cost) in [(170, 4), (-170, 5), (280, 310), (-280, 311)] {
        spots.extend([x + 60, x - w / 2, x - 60 - w].map(|left| (left, y + dy, cost)));
    }
    let label = Label::new(Rank::Receivers).form(tag, spots, 1_000).in_fan(Fan::LostIn(x / 1_000));
    label.needed_by(lost.iter().map(|message| message.id))
}

/// Says near the head of an arrow that its message is slow, overtaken or a duplicate.
pub(super) fn remarks(frame: &Frame<'_>, message: &Message<'_>, line: Segment) -> Vec<Label> {
    let delay = match frame.pace.slow_delay(message) {
        Some(delay) if !message.routine => Some(words::short_ms(delay)),
        _ => is_overtaken(frame, message).then(|| "overtaken".to_owned()),
    };
    let label = |text: String| {
        let tag = Tag::new(text, Font::LABEL, token(frame, message));
        let w = tag.rect.w;
        let spots = [250, 350, 450, 600, 750, 950].map(|back| {
            let centers = [1, -1].map(|side| line.near_end(back, side * (120 + w / 3)));
            centers.map(|(x, y)| (x - w / 2, y, i64::from(back) / 50))
        });
        Label::new(Rank::Fault).form(tag, spots.concat(), 200)
    };
    delay.into_iter().chain(message.copy_of.map(|_| DUPLICATE.to_owned())).map(label).collect()
}

/// True if a later drawn message of the same link arrives first.
fn is_overtaken(frame: &Frame<'_>, message: &Message<'_>) -> bool {
    let Fate::Arrived { at, .. } = message.fate else { return false };
    let drawn = frame.chosen.messages.iter().map(|i| &frame.scene.messages[*i]);
    let mut overtaking = drawn.filter(|other| {
        (other.from, other.to) == (message.from, message.to)
            && other.copy_of.is_none()
            && message.sent_at < other.sent_at
            && matches!(other.fate, Fate::Arrived { at: other, .. } if other < at)
    });
    message.copy_of.is_none() && overtaking.next().is_some()
}

/// The number of routine rounds within the figure that a drawn one stands for.
pub(super) fn repetitions(frame: &Frame<'_>, fold: &Fold) -> Option<Label> {
    let is_drawn = fold.messages.iter().any(|i| frame.chosen.messages.contains(i));
    if !is_drawn {
        return None;
    }
    let x = frame.axis.x(fold.at);
    let y = frame.lanes.y(fold.sender)?;
    let plural = if fold.word.contains(' ') || fold.word.ends_with('s') { "" } else { "s" };
    let text = match fold.rounds.iter().filter(|at| frame.chosen.shows(**at)).count() {
        0 | 1 => fold.word.clone(),
        rounds => format!("{}{plural} ×{rounds}", fold.word),
    };
    let text = cut(&text, Font::SMALL, Font::SMALL.scaled(1_600));
    let shifts = [-350, 20, -600, 150, 300, -900, 500, 700, -1_200, 900, 1_200, 1_600, 2_000];
    let spots = shifts.into_iter().zip((0_i64..).step_by(25)).flat_map(|(dx, far)| {
        [(-250, 0), (-200, 2), (200, 40), (-400, 42)].map(|(dy, cost)| (x + dx, y + dy, far + cost))
    });
    let label =
        Label::new(Rank::Remark).form(Tag::new(text, Font::SMALL, Token::Muted), spots, 400);
    Some(label.needed_by(fold.messages.iter().map(|i| frame.scene.messages[*i].id)))
}
