//! Timers and waits: labeled intervals beside a lane.

use sim_engine::Instant;

use crate::figure::choose::waits;
use crate::figure::layout::{Anchor, Canvas, Home, Tag, TimerLine, pill};
use crate::story::{Fired, Scene, words};
use crate::svg::{Font, Px, Rect, Segment, Token};

/// The maximum number of waits in a panel.
const WAITS_MAX: usize = 4;
/// The distance of a timer from its lane.
const TIMER_DROP: Px = 200;

/// Places the selected timers.
pub(crate) fn place_timers(canvas: &mut Canvas<'_, '_>) {
    let scene = canvas.scene;
    let fired = canvas.chosen.timers.iter().map(|i| &scene.fired[*i]);
    let shown: Vec<&Fired> = fired.filter(|fired| canvas.shows(fired.at)).collect();
    // The label of one timer must not cover the hourglass of another.
    let hourglasses: Vec<Rect> = hourglasses(canvas).collect();
    canvas.obstacles.boxes.extend(hourglasses);
    for fired in shown {
        place_timer(canvas, fired);
    }
}

/// The positions of the hourglasses.
pub(super) fn hourglasses(canvas: &Canvas<'_, '_>) -> impl Iterator<Item = Rect> {
    let fired = canvas.chosen.timers.iter().map(|i| &canvas.scene.fired[*i]);
    fired.filter(|fired| canvas.shows(fired.at)).filter_map(|fired| {
        let lane = canvas.lanes.y(fired.node)?;
        Some(Rect::around(canvas.axis.x(fired.at), lane + TIMER_DROP, 110, 120))
    })
}

fn place_timer(canvas: &mut Canvas<'_, '_>, fired: &Fired) {
    let Some(lane) = canvas.lanes.y(fired.node) else { return };
    let name = words::name(&canvas.scene.trace.node_list, fired.node);
    let waited = fired.waited.as_nanos();
    let set = Instant::from_nanos(fired.at.nanos().saturating_sub(waited));
    let from = canvas.axis.x(set.max(canvas.chosen.from));
    let to = canvas.axis.x(fired.at);
    // Concurrent timers of a lane are drawn below each other.
    let taken = |y: Px| {
        let others = canvas.layout.timers.iter();
        others
            .filter(|timer| timer.y == y)
            .any(|timer| timer.from + 20 < to && from + 20 < timer.to)
    };
    let y = lane + TIMER_DROP;
    let y = if taken(y) { y + 150 } else { y };
    let id = timer_id(&name, fired);
    let label = timer_words(canvas.scene, fired);
    let title = format!("{label}: fires at {}", words::moment(fired.at));
    let is_cut = set < canvas.chosen.from;
    if canvas.layout.tags.iter().any(|tag| tag.rect.overlaps(Rect::around(to, y, 80, 100))) {
        return canvas.omit(label, [fired.event]);
    }
    canvas.layout.timers.push(TimerLine { id, from, to, y, is_cut, title });
    let own = Rect::new(from - 10, y - 50, to - from + 60, 100);
    // If the label does not fit, show the length only.
    let short = words::length(waited);
    let fits = put_timer_words(canvas, label.clone(), (from, to), y)
        || put_timer_words(canvas, short, (from, to), y);
    if !fits {
        canvas.omit(label, [fired.event]);
    }
    canvas.obstacles.boxes.push(own);
}

fn put_timer_words(
    canvas: &mut Canvas<'_, '_>,
    label: String,
    (from, to): (Px, Px),
    y: Px,
) -> bool {
    let font = Font::SMALL;
    let (w, h) = (font.width(&label) + 80, 160);
    let middle = crate::figure::layout::mid(from, to) - w / 2;
    let mut places = vec![(Rect::new(middle, y - h / 2, w, h), 0)];
    for step in 1..6 {
        places.push((Rect::new(middle - step * 150, y - h / 2, w, h), i64::from(step)));
        places.push((Rect::new(middle + step * 150, y - h / 2, w, h), i64::from(step)));
    }
    places.retain(|(rect, _)| rect.x >= from && rect.right() + 60 <= to);
    for left in [to - w - 60, to - w - 400, from] {
        places.push((Rect::new(left, y + 60, w, h), 15));
    }
    places.push((Rect::new(from - w - 40, y - h / 2, w, h), 20));
    places.push((Rect::new(to + 70, y - h / 2, w, h), 20));
    // The label has a background: it may cover one thin line.
    let Some((rect, _)) = canvas.obstacles.cheapest(&places).filter(|(_, cost)| *cost < 200) else {
        return false;
    };
    canvas.put_tag(Tag {
        home: Home::Free,
        rect,
        text: label,
        font,
        ink: Token::Muted,
        ground: Some(Token::Bg),
        edge: None,
        anchor: Anchor::Middle,
    });
    true
}

/// The id of a timer's line.
pub(super) fn timer_id(name: &str, fired: &Fired) -> String {
    format!("timer-{name}-{}", fired.event)
}

/// `n3 election timer, 150 ms`.
pub(crate) fn timer_words(scene: &Scene<'_>, fired: &Fired) -> String {
    let name = words::name(&scene.trace.node_list, fired.node);
    let what = fired.timer.replace('-', " ");
    let noun = if what.contains("time") { "" } else { " timer" };
    format!("{name} {what}{noun}, {}", words::length(fired.waited.as_nanos()))
}

/// Places the waits that have room, above or below their lanes.
pub(super) fn place_waits(canvas: &mut Canvas<'_, '_>) {
    for wait in waits::find(canvas.scene, canvas.chosen) {
        let Some(lane) = canvas.lanes.y(wait.node) else { continue };
        let (from, to) = (canvas.axis.x(wait.span.from), canvas.axis.x(wait.span.to));
        let has_timer = canvas.layout.timers.iter().any(|timer| timer.to == to);
        let [long, short] = [wait.words, wait.short].map(|text| pill(text, 0, 0, Font::SMALL));
        let tag = if long.rect.w + 240 <= to - from { long } else { short };
        let room = to - from - tag.rect.w;
        if has_timer || room < 120 || canvas.layout.waits.len() >= WAITS_MAX {
            continue;
        }
        // A step number may stand at either end.
        let inner = |y: Px| Rect::new(from + 120, y - 30, to - from - 240, 60);
        let rows = [lane - 210, lane + 210, lane - 390]
            .into_iter()
            .filter(|y| canvas.obstacles.is_free(inner(*y)));
        let places = rows.flat_map(|y| {
            [4, 3, 5, 2, 6].map(|n| (Rect { x: from + room * n / 8, y: y - 85, ..tag.rect }, 0))
        });
        let found = canvas.obstacles.cheapest(&places.collect::<Vec<_>>());
        let Some((rect, ..200)) = found else { continue };
        canvas.layout.waits.push(Segment::new((from, rect.mid_y()), (to, rect.mid_y())));
        canvas.obstacles.boxes.push(inner(rect.mid_y()));
        canvas.put_tag(Tag { rect, ..tag });
    }
}
