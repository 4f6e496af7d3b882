//! The labels of arrows.

use sim_engine::{Meaning, VecMap};

use super::messages::token;
use crate::figure::choose::{Fold, PanelKind, is_open};
use crate::figure::layout::{
    ESSENTIAL, Fan, Frame, Home, Label, OPTIONAL, ORDINARY, Rank, Tag, beside,
};
use crate::sort::{IntoSet, Sort};
use crate::story::{Fate, Message};
use crate::svg::sketch::Point;
use crate::svg::{Font, Px, Segment, Token, cut};
use crate::words;

/// The maximum width of a label; the title of the arrow has the complete text.
const LABEL_MAX: Px = 1_500;
const DECISIVE_MAX: Px = 2_100;
/// The remark at the arrow of a duplicate.
pub(crate) const DUPLICATE: &str = "×2";

/// What a label costs for each shorter arrow with the same text that it could stand at instead.
const LONGER_ARROW_COST: i64 = 15;
/// The cost at which a label that adds little is left out. No line may cross it.
const DISPENSABLE: i64 = 100;
/// Equal messages that a node sends within this width count as one fan.
const FAN_WIDTH: Px = 400;
/// Equal lists of receivers within this width count as one.
const LOSS_COLUMN_WIDTH: Px = 1_000;

/// Where the receivers of lost messages may stand. Beside the cross: the gap, and the costs to its
/// right and to its left. Above or below it: the height and the cost.
const BESIDE_CROSS: [(Px, i64, i64); 2] = [(110, 0, 2), (220, 300, 301)];
const AROUND_CROSS: [(Px, i64); 4] = [(170, 4), (-170, 5), (280, 310), (-280, 311)];
const CROSS_CLEARANCE: Px = 60;

/// How far before the head of an arrow a remark may stand. Each such length adds 1 to its cost.
const REMARK_SETBACKS: [Px; 6] = [250, 350, 450, 600, 750, 950];
const SETBACK_PER_COST: i64 = 50;
const REMARK_GAP: Px = 120;

/// Where the count of routine rounds may stand: to the side of the drawn round, each further
/// offset at a higher cost, and above or below the lane at these heights and costs.
const COUNT_OFFSETS: [Px; 13] =
    [-350, 20, -600, 150, 300, -900, 500, 700, -1_200, 900, 1_200, 1_600, 2_000];
const COUNT_OFFSET_COST: i64 = 25;
const COUNT_ROWS: [(Px, i64); 4] = [(-250, 0), (-200, 2), (200, 40), (-400, 42)];
const COUNT_WIDTH_MAX: Px = 1_600;
const COUNT_COST_MAX: i64 = 400;

/// A message with the line of its arrow.
type Drawn<'m> = (&'m Message<'m>, Segment);

/// One label for all arrows of a round that have the same text.
pub(super) fn contents(frame: &Frame<'_>, lines: &[Drawn<'_>]) -> Vec<Label> {
    let mut by_text: VecMap<String, Vec<Drawn<'_>>> = VecMap::new();
    for &(message, line) in lines.iter().filter(|(message, _)| is_labeled(frame, message)) {
        by_text.entry(text_of(frame, message)).or_default().push((message, line));
    }

    // In the order of the messages, not in that of their words.
    let mut groups: Vec<_> = by_text.into_iter().collect();
    groups.order_by(|(_, arrows)| arrows.first().map(|(message, _)| message.id));
    groups.into_iter().map(|(text, arrows)| shared_label(frame, text, arrows)).collect()
}

/// The label of arrows with the same text. It prefers to stand at a short one.
fn shared_label(frame: &Frame<'_>, mut text: String, mut arrows: Vec<Drawn<'_>>) -> Label {
    arrows.order_by(|(_, line)| line.length());
    let (shortest, _) = arrows[0];
    let ids = arrows.iter().map(|(message, _)| message.id);
    let is_decisive = ids.clone().any(|id| frame.scene.lesson.has_message(id));

    // The panel of terms shows how often a lease is renewed.
    let times = ids.clone().filter_map(|id| frame.chosen.bursts.get(&id)).max();
    let is_counted = !is_decisive || frame.scene.terms.is_empty();
    if let Some(times) = times.filter(|times| **times > 1 && is_counted) {
        text = format!("{text} ×{times}");
    }

    let tag = Tag::new(text, Font::LABEL, token(frame, shortest));
    let mut spots = Vec::new();
    for ((_, line), rank) in arrows.iter().zip(0..) {
        let own = beside(*line, &tag).into_iter();
        spots.extend(own.map(|(x, y, cost)| (x, y, cost + LONGER_ARROW_COST * rank)));
    }
    if is_optional(frame, shortest) || is_in_box(frame, shortest) {
        return Label::new(Rank::Remark).form(tag, spots, DISPENSABLE);
    }

    let rank = if is_decisive { Rank::DecisiveMessage } else { Rank::Message };
    Label::new(rank).form(tag, spots, ORDINARY).in_fan(fan_of(frame, shortest)).needed_by(ids)
}

/// The common origin of a message's labels.
fn fan_of(frame: &Frame<'_>, message: &Message<'_>) -> Fan {
    let request = frame.scene.request_of(message).and_then(|request| request.cause);
    let drawn = frame.chosen.messages.iter().map(|i| &frame.scene.messages[*i]);
    let x = frame.axis.x(message.sent_at);
    let mut alike = drawn.filter(|it| {
        (it.from, it.label) == (message.from, message.label)
            && (frame.axis.x(it.sent_at) - x).abs() < FAN_WIDTH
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
        && frame.chosen.panel == PanelKind::Single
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

    // A reply that ends an operation is shown as its outcome.
    let Fate::Arrived { event, .. } = message.fate else { return false };
    frame.scene.is_client(message.to)
        && frame.scene.ops.iter().any(|op| {
            op.end.is_some_and(|(_, end, _)| {
                frame.scene.causes.get(&end).is_some_and(|end| end.cause == Some(event))
            })
        })
}

/// The receivers of lost messages, beside their cross.
pub(super) fn receivers(frame: &Frame<'_>, lost: &[&Message<'_>], (x, y): Point) -> Label {
    let nodes = lost.iter().map(|message| message.to).into_set();
    let names: Vec<String> = nodes.into_iter().map(|node| frame.name(node)).collect();
    let text = format!("to {}", words::ranges(&names).join(", "));
    let tag = Tag::new(text, Font::LABEL, Token::Fault).on(Home::Wall);
    let width = tag.rect.w;

    let mut spots = Vec::new();
    for (gap, right_cost, left_cost) in BESIDE_CROSS {
        spots.extend([(x + gap, y, right_cost), (x - gap - width, y, left_cost)]);
    }
    for (dy, cost) in AROUND_CROSS {
        let lefts = [x + CROSS_CLEARANCE, x - width / 2, x - CROSS_CLEARANCE - width];
        spots.extend(lefts.map(|left| (left, y + dy, cost)));
    }

    let label = Label::new(Rank::Receivers).form(tag, spots, ESSENTIAL);
    label.in_fan(Fan::LostIn(x / LOSS_COLUMN_WIDTH)).needed_by(lost.iter().map(|it| it.id))
}

/// Says near the head of an arrow that its message is slow, overtaken or a duplicate.
pub(super) fn remarks(frame: &Frame<'_>, message: &Message<'_>, line: Segment) -> Vec<Label> {
    let delay = match frame.pace.slow_delay(message) {
        Some(delay) if !message.routine => Some(words::short_ms(delay)),
        _ => is_overtaken(frame, message).then(|| "overtaken".to_owned()),
    };

    let texts = delay.into_iter().chain(message.copy_of.map(|_| DUPLICATE.to_owned()));
    texts.map(|text| near_head(Tag::new(text, Font::LABEL, token(frame, message)), line)).collect()
}

/// A label on either side of a line, as near to its end as possible.
fn near_head(tag: Tag, line: Segment) -> Label {
    let width = tag.rect.w;
    let aside = REMARK_GAP + width / 3;
    let spots = REMARK_SETBACKS.map(|back| {
        let centers = [aside, -aside].map(|side| line.near_end(back, side));
        centers.map(|(x, y)| (x - width / 2, y, i64::from(back) / SETBACK_PER_COST))
    });
    Label::new(Rank::Fault).form(tag, spots.concat(), OPTIONAL)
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
    let text = cut(&text, Font::SMALL, Font::SMALL.scaled(COUNT_WIDTH_MAX));

    let spots = COUNT_OFFSETS.into_iter().zip(0..).flat_map(|(dx, rank)| {
        COUNT_ROWS.map(|(dy, cost)| (x + dx, y + dy, COUNT_OFFSET_COST * rank + cost))
    });
    let tag = Tag::new(text, Font::SMALL, Token::Muted);
    let label = Label::new(Rank::Remark).form(tag, spots, COUNT_COST_MAX);
    Some(label.needed_by(fold.messages.iter().map(|index| frame.scene.messages[*index].id)))
}
