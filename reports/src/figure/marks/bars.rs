//! Role bars: the hue shows the epoch, the height the role; each change has a label.

use sim_engine::{Instant, NodePart, RoleClass, Standing};

use crate::figure::choose::Panel;
use crate::figure::layout::{Anchor, Bar, BarStyle, Canvas, Head, Home, Tag, half_of, pill};
use crate::story::{StateSpan, words};
use crate::svg::{Font, Px, Rect, Token};

/// The label is repeated after this width.
const REPEAT_AFTER: Px = 4_200;

/// Places all bars.
pub(crate) fn place_bars(canvas: &mut Canvas<'_, '_>) {
    let lanes = canvas.lanes.list.clone();
    for lane in lanes.iter().filter(|lane| !lane.is_client) {
        let shown: Vec<StateSpan> = shown_states(canvas, lane.node);
        for (i, state) in shown.iter().enumerate() {
            let (from, to) = (canvas.axis.x(state.from), canvas.axis.x(state.to));
            if to <= from {
                continue;
            }
            let half = half_of(state.standing.class);
            let rect = Rect::new(from, lane.y - half, to - from, 2 * half);
            canvas.layout.bars.push(Bar {
                id: format!("role-{}-{}", lane.name, i + 1),
                rect,
                style: style(state.standing),
                epoch: canvas.scene.hue(state.standing.epoch),
                title: title(canvas, state, &lane.name),
            });
            canvas.obstacles.boxes.push(rect);
        }
    }
}

/// The visible states of a node; equal consecutive ones are merged.
fn shown_states(canvas: &Canvas<'_, '_>, node: sim_engine::NodeId) -> Vec<StateSpan> {
    let mut shown: Vec<StateSpan> = Vec::new();
    for state in canvas.scene.states.iter().filter(|state| state.node == node) {
        let mut state = state.clone();
        state.from = state.from.max(canvas.chosen.from);
        state.to = state.to.min(canvas.chosen.to);
        if state.to < state.from || state.standing.class == RoleClass::Client {
            continue;
        }
        match shown.last_mut() {
            Some(last) if last.standing == state.standing && last.to == state.from => {
                last.to = state.to;
            }
            Some(_) | None => shown.push(state),
        }
    }
    shown
}

pub(crate) fn style(standing: Standing) -> BarStyle {
    match standing.class {
        RoleClass::Leader | RoleClass::Decided => BarStyle::Solid,
        RoleClass::Candidate if standing.role == "sdown" => BarStyle::Hollow,
        RoleClass::Candidate if standing.role == "failover" => BarStyle::Outlined,
        RoleClass::Candidate => BarStyle::Hatched,
        RoleClass::Follower => BarStyle::Thin,
        RoleClass::Observer | RoleClass::Client => BarStyle::Hairline,
    }
}

fn title(canvas: &Canvas<'_, '_>, state: &StateSpan, name: &str) -> String {
    let lexicon = canvas.scene.trace.lexicon;
    let epoch = if lexicon.epoch_sign.is_empty() || state.standing.epoch == 0 {
        String::new()
    } else {
        format!(", {} {}", lexicon.epoch, state.standing.epoch)
    };
    let (from, to) = (words::moment(state.from), words::moment(state.to));
    format!("{name} is {}{epoch}, {from} to {to}", state.standing.role)
}

/// Labels the bars: text in thick ones, pills on thin ones. Called after the arrows are placed,
/// because pills avoid them.
pub(crate) fn place_words(canvas: &mut Canvas<'_, '_>) {
    let lanes = canvas.lanes.list.clone();
    for lane in lanes.iter().filter(|lane| !lane.is_client) {
        let shown = shown_states(canvas, lane.node);
        let mut said: Option<u64> = None;
        for (i, state) in shown.iter().enumerate() {
            let (from, to) = (canvas.axis.x(state.from), canvas.axis.x(state.to));
            let epoch = state.standing.epoch;
            let next = shown.get(i + 1);
            let role = words::role(state.standing.role).to_owned();
            let is_wide = to - from > Font::PILL.width(&role) + 400;
            let is_said = match style(state.standing) {
                BarStyle::Solid => write_inside(canvas, state, (from, to), lane.y),
                _ if needs_role(canvas, state) => {
                    write_pill(canvas, role, epoch, (from, to), lane.y)
                }
                BarStyle::Hatched if said == Some(epoch) && is_wide => {
                    write_pill(canvas, role, epoch, (from, to), lane.y)
                }
                BarStyle::Hatched if is_labeled_next(canvas, state, next) => false,
                BarStyle::Hatched
                | BarStyle::Hollow
                | BarStyle::Outlined
                | BarStyle::Thin
                | BarStyle::Hairline => {
                    let is_short =
                        to - from < 300 && next.is_some_and(|n| n.standing.epoch == epoch);
                    (said != Some(epoch) || to - from > 700)
                        && !is_short
                        && write_pill(canvas, hue_sign(canvas, state), epoch, (from, to), lane.y)
                }
            };
            if is_said {
                said = Some(epoch);
            }
        }
    }
}

/// What the hue of a bar stands for: its epoch, or the leader that an observer reports.
fn hue_sign(canvas: &Canvas<'_, '_>, state: &StateSpan) -> String {
    let (trace, Standing { role, class, epoch, .. }) = (canvas.scene.trace, state.standing);
    let observes =
        class == RoleClass::Observer && trace.node_list.node_spec(state.node).kind == role;
    let mut leaders =
        canvas.scene.states.iter().filter(|it| it.standing.role == trace.lexicon.epoch);
    match leaders.find(|leader| observes && leader.standing.epoch == epoch) {
        Some(leader) => format!("→ {}", words::name(&trace.node_list, leader.node)),
        None => canvas.epoch_sign(epoch),
    }
}

/// True if only its role explains a bar: it has no epoch, or it is a leader that does not serve.
fn needs_role(canvas: &Canvas<'_, '_>, state: &StateSpan) -> bool {
    match state.standing.class {
        RoleClass::Candidate => canvas.epoch_sign(state.standing.epoch).is_empty(),
        RoleClass::Observer => state.standing.leads,
        RoleClass::Leader | RoleClass::Follower | RoleClass::Decided | RoleClass::Client => false,
    }
}

/// True if the bar of a candidate is followed by a leader's bar with the same epoch.
fn is_labeled_next(canvas: &Canvas<'_, '_>, state: &StateSpan, next: Option<&StateSpan>) -> bool {
    next.is_some_and(|next| {
        next.standing.epoch == state.standing.epoch
            && next.standing.class == RoleClass::Leader
            && canvas.axis.x(next.to) - canvas.axis.x(next.from) > 300
    })
}

fn write_inside(
    canvas: &mut Canvas<'_, '_>,
    state: &StateSpan,
    (from, to): (Px, Px),
    y: Px,
) -> bool {
    let lexicon = canvas.scene.trace.lexicon;
    let role = words::capital(state.standing.role);
    let sign = canvas.epoch_sign(state.standing.epoch);
    let long = if lexicon.epoch_sign.is_empty() || state.standing.epoch == 0 {
        role
    } else {
        format!("{role} · {} {}", lexicon.epoch, state.standing.epoch)
    };
    let font = Font::LABEL;
    let place = |text: &str| {
        let width = font.width(text);
        let pad = if width + 200 <= to - from { 100 } else { 30 };
        free_inside(canvas, (from + pad, to - 30), width, y)
    };
    let fits = [&long, &sign].into_iter().filter(|text| !text.is_empty());
    let Some((text, x)) = fits.clone().find_map(|text| Some((text.clone(), place(text)?))) else {
        return false;
    };
    inside(canvas, text, x, y);
    let mut last = x;
    let again = format!("still {}{}", long[..1].to_lowercase(), &long[1..]);
    let width = font.width(&again);
    while state.standing.leads
        && to - last > REPEAT_AFTER + width + 300
        && let Some(x) = free_inside(canvas, (last + REPEAT_AFTER, to - 100), width, y)
    {
        inside(canvas, again.clone(), x, y);
        last = x;
    }
    true
}

/// The first x in a bar where text overlaps no mark and, if possible, no arrow.
fn free_inside(canvas: &Canvas<'_, '_>, (from, to): (Px, Px), width: Px, y: Px) -> Option<Px> {
    let is_crossed = |x: &Px| {
        let rect = Rect::new(x - 20, y - 80, width + 40, 160);
        canvas.obstacles.lines.iter().any(|line| line.crosses(rect))
    };
    let is_free = |x: &Px| {
        let rect = Rect::new(x - 20, y - 80, width + 40, 160);
        let layout = &canvas.layout;
        let diamonds = layout.diamonds.iter().map(|d| Rect::around(d.x, d.y, 140, 160));
        let warnings =
            layout.violations.iter().map(|v| Rect::around(v.x, v.culprit - 20, 320, 260));
        let paused =
            layout.node_faults.iter().filter(|node_fault| node_fault.part == NodePart::Pause);
        let paused = paused.map(|node_fault| node_fault.rect);
        let crosses = layout.arrows.iter().filter(|arrow| arrow.head == Head::Cross);
        let crosses = crosses.map(|arrow| Rect::around(arrow.line.x2, arrow.line.y2, 130, 130));
        !diamonds.chain(warnings).chain(paused).chain(crosses).any(|mark| mark.overlaps(rect))
    };
    let places = (from..=(to - width).max(from - 1)).step_by(40).filter(is_free);
    places.clone().find(|x| !is_crossed(x)).or_else(|| places.clone().next())
}

fn inside(canvas: &mut Canvas<'_, '_>, text: String, x: Px, y: Px) {
    let font = Font::LABEL;
    let rect = Rect::new(x, y - 80, font.width(&text), 160);
    canvas.put_tag(Tag {
        home: Home::Bar,
        rect,
        text,
        font,
        ink: Token::Onfill,
        ground: None,
        edge: None,
        anchor: Anchor::Start,
    });
}

/// Places a pill on a bar: its epoch, or its role if epochs are not shown.
fn write_pill(
    canvas: &mut Canvas<'_, '_>,
    text: String,
    epoch: u64,
    (from, to): (Px, Px),
    y: Px,
) -> bool {
    if text.is_empty() {
        return false;
    }
    let mut tag = pill(text, from + 80, y, Font::PILL);
    tag.ink = Token::of_epoch(canvas.scene.hue(epoch));
    tag.edge = Some(tag.ink);
    tag.home = Home::Bar;
    let hits = |rect: Rect| {
        let lines = canvas.obstacles.lines.iter().filter(|line| line.crosses(rect)).count();
        let tags = canvas.layout.tags.iter().filter(|other| other.rect.overlaps(rect)).count();
        let layout = &canvas.layout;
        let warnings =
            layout.violations.iter().map(|v| Rect::around(v.x, v.culprit - 20, 320, 260));
        let marks = layout.diamonds.iter().map(|d| Rect::around(d.x, d.y, 120, 140));
        let marks = marks.chain(warnings).chain(super::timers::hourglasses(canvas));
        lines + 3 * tags + 3 * marks.filter(|mark| mark.overlaps(rect)).count()
    };
    // The bar itself is not an obstacle, only arrows and other labels are.
    let best_of = |shifts: &[Px]| {
        let on_bar = shifts.iter().map(|shift| Rect { x: from + shift, ..tag.rect });
        let on_bar = on_bar.filter(|rect| rect.right() <= to);
        on_bar.map(|rect| (hits(rect), rect)).min_by_key(|(hits, _)| *hits)
    };
    let best = best_of(&[80, 120, 160, 200, 260, 320, 400, 500, 30]);
    let far = best_of(&[700, 1_000, 1_500]);
    let is_overview = matches!(canvas.chosen.panel, Panel::Overview(_));
    // If the bar is too short, the label stands above or below it.
    let near = [190, -190].into_iter().flat_map(|dy| {
        [0, -100, 100, -250].map(|dx| Rect { x: from + dx, y: tag.rect.y - dy, ..tag.rect })
    });
    let near =
        near.filter(|rect| !is_overview && to - from >= 150 && canvas.obstacles.cost(*rect) < 200);
    let near = near.map(|rect| (hits(rect), rect)).min_by_key(|(hits, _)| *hits);
    let is_clear = |(hits, _): &(usize, Rect)| *hits < 3;
    let found = best.filter(is_clear).or(near).or(far.filter(is_clear));
    let Some((_, rect)) = found else { return false };
    tag.rect = rect;
    if !canvas.layout.has_room_for(&tag) || rect.right() > canvas.layout.axis.right {
        return false;
    }
    canvas.put_tag(tag);
    true
}

/// The times at which bars change; empty if there are too many for the axis.
pub(crate) fn changes(scene: &crate::story::Scene<'_>, from: Instant, to: Instant) -> Vec<Instant> {
    const CHANGES_MAX: usize = 60;
    let mut moments: Vec<Instant> = scene
        .states
        .iter()
        .filter(|state| state.standing.class != RoleClass::Client)
        .map(|state| state.from)
        .filter(|at| from < *at && *at < to)
        .collect();
    moments.sort_unstable();
    moments.dedup();
    if moments.len() > CHANGES_MAX { Vec::new() } else { moments }
}
