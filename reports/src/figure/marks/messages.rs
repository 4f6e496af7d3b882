//! Messages as arrows.

use std::collections::BTreeMap;

use sim_engine::{DropCause, EventKind, Instant, NodeId};

use super::message_labels::{Labels, Lost, label};
use crate::figure::layout::{Arrow, Canvas, Head, Line, overtaking as pace};
use crate::story::{Fate, Message, words};
use crate::svg::{Px, Rect, Segment, Token};

/// An arrow that is narrower than this is vertical.
const STEEP: Px = 60;

/// Labels to be placed after all arrows.
#[derive(Debug, Default)]
pub(in crate::figure) struct Pending {
    pub(in crate::figure) labels: Labels,
    /// The receivers of lost messages, with the position of the ✕.
    pub(in crate::figure) lost: Vec<Lost>,
    /// Labels at arrow heads: delay, duplicate.
    near_heads: Vec<(String, Segment, Token)>,
}

/// Places the arrows of the selected messages.
pub(crate) fn place_arrows(canvas: &mut Canvas<'_, '_>) -> Pending {
    let mut pending = Pending::default();
    let mut groups: BTreeMap<(Instant, NodeId, &str), Vec<&Message<'_>>> = BTreeMap::new();
    let scene = canvas.scene;
    for message in canvas.chosen.messages.iter().map(|i| &scene.messages[*i]) {
        let key = (message.sent_at, message.from, message.kind);
        groups.entry(key).or_default().push(message);
    }
    for group in groups.into_values() {
        let arrived: Vec<_> = group
            .iter()
            .copied()
            .filter(|message| !matches!(message.fate, Fate::Lost { .. }))
            .collect();
        let mut lines = Vec::new();
        for message in &arrived {
            if !join_exchange(canvas, message)
                && let Some(line) = place_delivered(canvas, message, &mut pending)
            {
                lines.push((*message, line));
            }
        }
        pending.labels.extend(label(canvas, &lines));
        for lost in lost_groups(canvas, &group) {
            if let Some(line) = place_lost(canvas, &lost, &mut pending)
                && arrived.is_empty()
            {
                pending.labels.extend(label(canvas, &[(lost[0], line)]));
            }
        }
    }
    for (text, line, ink) in std::mem::take(&mut pending.near_heads) {
        pace::near_head(canvas, &text, line, ink);
    }
    pending
}

/// Draws a prompt reply as a second head on the vertical arrow of its request, if there is one.
fn join_exchange(canvas: &mut Canvas<'_, '_>, reply: &Message<'_>) -> bool {
    let (Some(request), Fate::Arrived { at, .. }) = (canvas.scene.request_of(reply), reply.fate)
    else {
        return false;
    };
    let x = canvas.axis.x(at);
    let arrow = canvas.layout.arrows.iter_mut().find(|arrow| arrow.messages == [request.id]);
    let Some(arrow) = arrow.filter(|a| a.line.x1 == a.line.x2 && x - a.line.x1 < 2 * STEEP) else {
        return false;
    };
    arrow.head = Head::Both;
    arrow.messages.push(reply.id);
    arrow.title =
        format!("{}; the reply {} arrives at {}", arrow.title, reply.label, words::moment(at));
    true
}

/// Groups lost messages by cause and direction.
fn lost_groups<'m, 'a>(
    canvas: &Canvas<'_, '_>,
    group: &[&'m Message<'a>],
) -> Vec<Vec<&'m Message<'a>>> {
    let mut lost: BTreeMap<(DropCause, bool, Option<NodeId>), Vec<&Message<'_>>> = BTreeMap::new();
    for message in group {
        if let Fate::Lost { why, .. } = message.fate {
            let is_down = canvas.lanes.y(message.to) > canvas.lanes.y(message.from);
            // Drawn at the band of the receiver.
            let own = (why == DropCause::Down).then_some(message.to);
            lost.entry((why, is_down, own)).or_default().push(message);
        }
    }
    lost.into_values().collect()
}

pub(super) fn token(canvas: &Canvas<'_, '_>, message: &Message<'_>) -> Token {
    let with_client = canvas.scene.is_client(message.from) || canvas.scene.is_client(message.to);
    message
        .epoch
        .filter(|_| !with_client)
        .map_or(Token::Muted, |epoch| Token::of_epoch(canvas.scene.hue(epoch)))
}

/// True if the usual message is vertical at the scale of the axis.
fn is_coarse(canvas: &Canvas<'_, '_>) -> bool {
    canvas.pace.usual().is_some_and(|delay| canvas.axis.width(delay) < STEEP)
}

/// The start of an arrow; a reply starts slightly later.
fn start(canvas: &Canvas<'_, '_>, message: &Message<'_>) -> Option<(Px, Px)> {
    let (from, to) = (canvas.lanes.y(message.from)?, canvas.lanes.y(message.to)?);
    let half = canvas.half(message.from, message.sent_at);
    let answers =
        message.cause.and_then(|cause| canvas.scene.causes.get(&cause)).is_some_and(|cause| {
            matches!(cause.what, EventKind::Delivered { .. }) && cause.at == message.sent_at
        });
    let x = canvas.axis.x(message.sent_at) + if answers && !is_coarse(canvas) { 35 } else { 0 };
    Some((x, if to > from { from + half } else { from - half }))
}

fn place_delivered(
    canvas: &mut Canvas<'_, '_>,
    message: &Message<'_>,
    pending: &mut Pending,
) -> Option<Segment> {
    let (x1, y1) = start(canvas, message)?;
    let to_y = canvas.lanes.y(message.to)?;
    let right = canvas.layout.axis.right;
    let (line, head) = match message.fate {
        Fate::Arrived { at, .. } if at <= canvas.chosen.to => {
            let half = canvas.half(message.to, at);
            let y2 = if to_y > y1 { to_y - half } else { to_y + half };
            let x2 = if canvas.axis.x(at) - x1 < STEEP { x1 } else { canvas.axis.x(at) };
            let head = if message.copy_of.is_some() { Head::Hollow } else { Head::Filled };
            (Segment::new((x1, y1), (x2, y2)), head)
        }
        Fate::Arrived { .. } | Fate::InFlight => {
            // It ends at the edge of the figure.
            let y2 = y1 + (to_y - y1) * 7 / 10;
            (Segment::new((x1, y1), (right, y2)), Head::Hollow)
        }
        Fate::Lost { .. } => return None,
    };
    let extra = canvas.pace.extra(message);
    let style = match extra {
        _ if message.routine => Line::Thin,
        Some(_) => Line::Slow,
        None => Line::Solid,
    };
    push(canvas, message, (line, style, head), &[message]);
    let ink = token(canvas, message);
    let said = match extra.filter(|_| !message.routine) {
        Some(extra) => Some(format!("+{}", words::short_ms(extra))),
        None => pace::is_overtaken(canvas, message).then(|| "late".to_owned()),
    };
    let copy = message.copy_of.map(|_| "×2".to_owned());
    pending.near_heads.extend([said, copy].into_iter().flatten().map(|text| (text, line, ink)));
    Some(line)
}

fn place_lost(
    canvas: &mut Canvas<'_, '_>,
    lost: &[&Message<'_>],
    pending: &mut Pending,
) -> Option<Segment> {
    let first = nearest(canvas, lost)?;
    let (x1, y1) = start(canvas, first)?;
    let to_y = canvas.lanes.y(first.to)?;
    let Fate::Lost { at, why } = first.fate else { return None };
    let drop_x = canvas.axis.x(at);
    let wall = wall_between(canvas, (x1, y1), to_y, at);
    let reach = (to_y - y1).abs();
    let slope = |height: Px| (height * 3 / 10).max(140);
    let end = match (why, wall) {
        (DropCause::Down, _) => {
            let y2 = if to_y > y1 { to_y - 220 } else { to_y + 220 };
            (drop_x.max(x1 + 60), y2)
        }
        (DropCause::Partition | DropCause::Cut, Some(y)) => {
            let x = if drop_x > x1 + 60 {
                x1 + (drop_x - x1) * (y - y1).abs() / reach.max(1)
            } else {
                x1 + slope((y - y1).abs())
            };
            (x.max(x1 + 60), y)
        }
        (
            DropCause::Partition
            | DropCause::Loss
            | DropCause::Directed
            | DropCause::Cut
            | DropCause::Corrupted
            | DropCause::Congestion
            | DropCause::NoLink
            | DropCause::LinkClosed
            | DropCause::Reset
            | DropCause::Superseded
            | DropCause::PowerLost,
            _,
        ) => {
            let far = if drop_x > x1 + 60 { drop_x - x1 } else { slope(reach) * 10 / 6 };
            on_the_way(canvas, (x1, y1), (far, to_y - y1))
        }
    };
    let is_vertical = is_coarse(canvas) && drop_x - x1 < STEEP;
    let end =
        (if is_vertical { x1 } else { end.0.min(canvas.layout.axis.right - 80).max(x1) }, end.1);
    if canvas.layout.tags.iter().any(|tag| tag.rect.overlaps(Rect::around(end.0, end.1, 130, 130)))
    {
        canvas.omit(first.label.to_owned(), lost.iter().map(|message| message.id));
    }
    let line = Segment::new((x1, y1), end);
    push(canvas, first, (line, Line::Dashed, Head::Cross), lost);
    canvas.obstacles.boxes.push(Rect::around(end.0, end.1, 160, 160));
    if lost.len() > 1 {
        let mut names: Vec<NodeId> = lost.iter().map(|m| m.to).collect();
        names.sort_unstable();
        names.dedup();
        let names = words::ranges(&words::names(&canvas.scene.trace.node_list, &names));
        pending.lost.push((
            format!("to {}", names.join(", ")),
            end,
            lost.iter().map(|m| m.id).collect(),
        ));
    }
    Some(line)
}

/// Where a lost message ends: after the middle if possible, and on no other mark.
fn on_the_way(canvas: &Canvas<'_, '_>, (x1, y1): (Px, Px), (dx, dy): (Px, Px)) -> (Px, Px) {
    let at = |tenths: Px| ((x1 + dx * tenths / 10).max(x1 + 60), y1 + dy * tenths / 10);
    let is_free = |tenths: &Px| {
        let (x, y) = at(*tenths);
        let cross = Rect::around(x, y, 160, 160);
        let bars = canvas.layout.bars.iter().map(|bar| bar.rect);
        let ops = canvas.layout.ops.iter().map(|op| op.rect);
        !bars.chain(ops).any(|mark| mark.overlaps(cross))
    };
    at([6, 5, 7, 4, 8, 3].into_iter().find(is_free).unwrap_or(6))
}

/// The lost message with the nearest receiver.
fn nearest<'m, 'a>(canvas: &Canvas<'_, '_>, lost: &[&'m Message<'a>]) -> Option<&'m Message<'a>> {
    let distance = |message: &&&Message<'_>| {
        let ys = (canvas.lanes.y(message.from), canvas.lanes.y(message.to));
        if let (Some(a), Some(b)) = ys { (a - b).abs() } else { Px::MAX }
    };
    lost.iter().min_by_key(distance).copied()
}

/// The height of the first wall on the way.
fn wall_between(canvas: &Canvas<'_, '_>, (x1, y1): (Px, Px), to_y: Px, at: Instant) -> Option<Px> {
    let x = canvas.axis.x(at).max(x1);
    let mut ys: Vec<Px> = canvas
        .layout
        .walls
        .iter()
        .filter(|wall| wall.span.x <= x && x <= wall.span.right())
        .flat_map(|wall| &wall.walls)
        .map(|wall| wall.mid_y())
        .filter(|y| (y1 < *y && *y < to_y) || (to_y < *y && *y < y1))
        .collect();
    ys.sort_by_key(|y| (y - y1).abs());
    ys.first().copied()
}

fn push(
    canvas: &mut Canvas<'_, '_>,
    message: &Message<'_>,
    (line, style, head): (Segment, Line, Head),
    all: &[&Message<'_>],
) {
    let scene = canvas.scene;
    let name = |id| words::name(&scene.trace.node_list, id);
    let (from, to) = (name(message.from), all.iter().map(|m| name(m.to)).collect::<Vec<_>>());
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
    let times = canvas.chosen.bursts.get(&message.id);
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
    let token = token(canvas, message);
    let id = format!("msg-{}", message.id);
    canvas.obstacles.lines.push(line);
    let messages = all.iter().map(|message| message.id).collect();
    canvas.layout.arrows.push(Arrow { id, messages, line, style, head, token, data, title });
}
