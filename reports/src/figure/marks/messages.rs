//! Draws each message as an arrow from the lane of its sender to the lane of its receiver.
//!
//! `lost_messages` shapes the arrows that end in a cross, and `message_labels` writes the texts.

use sim_engine::{EventKind, Instant, NodeId, VecMap};

use super::{lost_messages, message_labels as labels};
use crate::figure::layout::{Arrow, Frame, Head, Label, Line, Mark};
use crate::preset::Detail;
use crate::sort::Sort;
use crate::story::{Fate, Message};
use crate::svg::sketch::Point;
use crate::svg::{Px, Segment, Token};
use crate::words;

/// An arrow that would be narrower than this is drawn vertically.
pub(super) const SLANT_MIN: Px = 60;
/// A reply starts this far to the right of the head of its request, so that the two don't touch.
const REPLY_SHIFT: Px = 35;
/// An arrow that leaves the figure has covered this many tenths of the way to its receiver's lane.
const TENTHS_AT_EDGE: Px = 7;

/// The arrows of the selected messages, with their labels.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let mut rounds: VecMap<(Instant, NodeId, &str), Vec<&Message<'_>>> = VecMap::new();
    for message in frame.chosen.messages.iter().map(|i| &frame.scene.messages[*i]) {
        rounds.entry((message.sent_at, message.from, message.kind)).or_default().push(message);
    }

    // Labels compete for room in this order, which must not depend on the names of the kinds.
    let mut rounds: Vec<_> = rounds.into_values().collect();
    rounds.order_by(|round| (round[0].sent_at, round[0].from, round[0].id));

    let mut arrows = Vec::new();
    let mut texts = Vec::new();
    for round in rounds {
        texts.extend(add_round(frame, &round, &mut arrows));
    }
    texts.extend(frame.chosen.folds.iter().filter_map(|fold| labels::repetitions(frame, fold)));

    arrows.into_iter().map(Mark::Arrow).chain(texts.into_iter().map(Mark::Label)).collect()
}

/// Adds the arrows of one round, and returns their labels.
fn add_round(frame: &Frame<'_>, round: &[&Message<'_>], arrows: &mut Vec<Arrow>) -> Vec<Label> {
    let mut texts = Vec::new();
    // The arrows that can carry the label with the content of the round.
    let mut carriers = Vec::new();

    for &message in round {
        let has_joined = try_join_request(frame, arrows, message);
        if !has_joined && let Some(arrow) = delivered(frame, message) {
            texts.extend(labels::remarks(frame, message, arrow.line));
            carriers.push((message, arrow.line));
            arrows.push(arrow);
        }
    }

    let are_all_lost = round.iter().all(|message| matches!(message.fate, Fate::Lost { .. }));
    for lost in lost_messages::groups(frame, round) {
        let Some(arrow) = lost_messages::arrow_of(frame, &lost) else { continue };

        // If a delivered message carries the content, a decisive loss at least names its receiver.
        let is_decisive = frame.scene.lesson.has_message(lost[0].id);
        if lost.len() > 1 || (is_decisive && !are_all_lost) {
            texts.push(labels::receivers(frame, &lost, arrow.line.end()));
        }
        if are_all_lost {
            carriers.push((lost[0], arrow.line));
        }
        arrows.push(arrow);
    }

    texts.extend(labels::contents(frame, &carriers));
    texts
}

/// Tries to draw a prompt reply as a second head on the vertical arrow of its request. Returns
/// `false` if the reply needs an arrow of its own.
fn try_join_request(frame: &Frame<'_>, arrows: &mut [Arrow], reply: &Message<'_>) -> bool {
    let Some(request) = frame.scene.request_of(reply) else { return false };
    let Fate::Arrived { at, .. } = reply.fate else { return false };
    if frame.scene.lesson.has_message(reply.id) && !frame.scene.is_client(reply.to) {
        return false;
    }

    let Some(arrow) = arrows.iter_mut().find(|it| it.messages == [request.id]) else {
        return false;
    };
    let is_vertical = arrow.line.x1 == arrow.line.x2;
    let is_prompt = frame.axis.x(at) - arrow.line.x1 < 2 * SLANT_MIN;
    if !is_vertical || !is_prompt {
        return false;
    }

    arrow.head = Head::Both;
    arrow.messages.push(reply.id);
    arrow.title =
        format!("{}; the reply {} arrives at {}", arrow.title, reply.label, words::moment(at));
    true
}

/// The color of a message: that of its epoch, unless a client sends or receives it.
pub(super) fn token(frame: &Frame<'_>, message: &Message<'_>) -> Token {
    let with_client = frame.scene.is_client(message.from) || frame.scene.is_client(message.to);
    match message.epoch {
        Some(epoch) if !with_client => Token::of_epoch(frame.scene.hue(epoch)),
        _ => Token::Muted,
    }
}

/// Returns `true` if the scale of the axis is so small that a usual message is vertical.
pub(super) fn is_coarse(frame: &Frame<'_>) -> bool {
    frame.pace.usual().is_some_and(|delay| frame.axis.width(delay) < SLANT_MIN)
}

/// The start of an arrow, on the edge of the sender's bar that faces the receiver.
pub(super) fn start(frame: &Frame<'_>, message: &Message<'_>) -> Option<Point> {
    let sender_y = frame.lanes.y(message.from)?;
    let goes_downward = frame.lanes.y(message.to)? > sender_y;
    let half_bar = frame.half(message.from, message.sent_at);
    let (_, right) = frame.axis.edges();

    let x = (frame.axis.x(message.sent_at) + shift_of_reply(frame, message)).min(right);
    Some((x, if goes_downward { sender_y + half_bar } else { sender_y - half_bar }))
}

/// How far to the right of its true time a message starts if it is an immediate reply.
fn shift_of_reply(frame: &Frame<'_>, message: &Message<'_>) -> Px {
    let scene = frame.scene;
    let cause = message.cause.and_then(|cause| scene.causes.get(&cause));
    let is_immediate_reply = cause.is_some_and(|cause| {
        matches!(cause.what, EventKind::Delivered { .. }) && cause.at == message.sent_at
    });
    if !is_immediate_reply {
        return 0;
    }
    if !is_coarse(frame) {
        return REPLY_SHIFT;
    }

    // Two vertical arrows would cover each other, which only matters if both are decisive.
    let are_both_decisive = scene.lesson.has_message(message.id)
        && scene.request_of(message).is_some_and(|request| scene.lesson.has_message(request.id));
    if are_both_decisive { 2 * SLANT_MIN } else { 0 }
}

/// The arrow of a message, unless that is lost.
fn delivered(frame: &Frame<'_>, message: &Message<'_>) -> Option<Arrow> {
    let (x, y) = start(frame, message)?;
    let receiver_y = frame.lanes.y(message.to)?;

    let (end, head) = match message.fate {
        Fate::Arrived { at, .. } if at <= frame.chosen.to => {
            let half_bar = frame.half(message.to, at);
            let end_y = if receiver_y > y { receiver_y - half_bar } else { receiver_y + half_bar };
            let end_x = if frame.axis.x(at) - x < SLANT_MIN { x } else { frame.axis.x(at) };
            ((end_x, end_y), if message.copy_of.is_some() { Head::Hollow } else { Head::Filled })
        }
        // The message is still on its way at the right edge of the figure.
        Fate::Arrived { .. } | Fate::InFlight => {
            let (_, right) = frame.axis.edges();
            ((right, y + (receiver_y - y) * TENTHS_AT_EDGE / 10), Head::Hollow)
        }
        Fate::Lost { .. } => return None,
    };

    let style = match frame.pace.slow_delay(message) {
        _ if message.routine && !frame.scene.lesson.has_message(message.id) => Line::Thin,
        Some(_) if message.routine => Line::Solid,
        Some(_) => Line::Slow,
        None if is_background(frame, message) => Line::Thin,
        None => Line::Solid,
    };
    Some(arrow(frame, message, (Segment::new((x, y), end), style, head), &[message]))
}

/// Returns `true` for a message between servers that doesn't matter to the story of a crowded
/// figure. It is drawn thinly, so that the others stand out.
fn is_background(frame: &Frame<'_>, message: &Message<'_>) -> bool {
    const CROWDED: usize = 12;
    let scene = frame.scene;

    let ends = [(Some(message.sent_at), message.from), (message.fate.at(), message.to)];
    let mut steps = frame.story.steps.iter();
    let is_told =
        steps.any(|step| step.node.is_some_and(|node| ends.contains(&(Some(step.at), node))));
    let is_cause = scene.chain.links.iter().any(|link| scene.message_of(link) == Some(message.id));
    let has_client = scene.is_client(message.from) || scene.is_client(message.to);
    let is_needed = is_told || is_cause || has_client || scene.lesson.has_message(message.id);

    frame.chosen.messages.len() >= CROWDED && frame.chosen.detail == Detail::Lesson && !is_needed
}

/// Builds the arrow of a message that stands for `all`, with its tooltip and data attributes.
pub(super) fn arrow(
    frame: &Frame<'_>,
    message: &Message<'_>,
    (line, style, head): (Segment, Line, Head),
    all: &[&Message<'_>],
) -> Arrow {
    let scene = frame.scene;
    let name = |id| words::name(&scene.trace.node_list, id);
    let from = name(message.from);
    let to = all.iter().map(|m| name(m.to)).collect::<Vec<_>>();

    let what = if message.label.is_empty() || message.label == message.kind {
        message.kind.to_owned()
    } else {
        format!("{} ({})", message.label, message.kind)
    };
    let (state, end) = match message.fate {
        Fate::Arrived { at, .. } => ("delivered", format!("arrives at {}", words::moment(at))),
        Fate::Lost { why, .. } => ("dropped", format!("lost: {}", why.words())),
        Fate::InFlight => ("in-flight", "in flight at the end".to_owned()),
    };
    let copy = if message.copy_of.is_some() { "a duplicate of " } else { "" };
    let times = frame.chosen.bursts.get(&message.id).filter(|times| **times > 1);
    let times = times.map_or_else(String::new, |times| format!(", {times} times"));
    let title = format!(
        "{from} sends {copy}{what} to {}{times} at {}; {end}",
        words::and_list(&to),
        words::moment(message.sent_at)
    );

    let mut data = vec![
        ("data-t", message.sent_at.to_string().replace(" ms", "")),
        ("data-from", from),
        ("data-to", to.join(" ")),
    ];
    data.extend(message.epoch.map(|epoch| ("data-epoch", epoch.to_string())));
    data.push(("data-state", state.to_owned()));

    let token = token(frame, message);
    let id = format!("msg-{}", message.id);
    let messages = all.iter().map(|message| message.id).collect();
    Arrow { id, messages, line, style, head, token, data, title }
}
