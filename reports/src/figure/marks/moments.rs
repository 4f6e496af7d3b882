//! Majorities, violations, step numbers, and labels of folded rounds.

use std::collections::BTreeSet;

use sim_engine::{EventId, EventKind, Instant, Mark, TraceEvent};

use crate::figure::choose::{Fold, Panel};
use crate::figure::layout::{
    Anchor, Canvas, Diamond, Disc, Home, Tag, ViolationLine, half_of, pill,
};
use crate::report::Report;
use crate::story::{Fate, StoryStep, words};
use crate::svg::{Font, Px, Rect, Segment, Token, cut};

/// Horizontal shifts of a step number, and their costs.
const SHIFTS: [(Px, i64); 11] = [
    (0, 0),
    (130, 12),
    (-130, 12),
    (-180, 16),
    (180, 16),
    (240, 24),
    (-240, 24),
    // A distant position is better than an overlap.
    (350, 600),
    (-350, 600),
    (480, 700),
    (-480, 700),
];

/// The maximum number of violation lines; the footer lists all violations.
const VIOLATIONS_MAX: usize = 3;

/// Places a diamond at each completed majority.
pub(crate) fn place_diamonds(canvas: &mut Canvas<'_, '_>) {
    const DIAMONDS_MAX: usize = 24;
    let mut last_x = None;
    let drawn: BTreeSet<EventId> = canvas
        .chosen
        .messages
        .iter()
        .filter_map(|i| match canvas.scene.messages[*i].fate {
            Fate::Arrived { event, .. } => Some(event),
            Fate::Lost { .. } | Fate::InFlight => None,
        })
        .collect();
    for event in canvas.scene.events() {
        let EventKind::Fact(fact) = &event.what else { continue };
        let Some((node, y)) = event.node.and_then(|node| Some((node, canvas.lanes.y(node)?)))
        else {
            continue;
        };
        let is_told = canvas.story.steps.iter().any(|step| step.event == event.id)
            || event.cause.is_some_and(|cause| drawn.contains(&cause));
        if fact.mark != Mark::Majority || !canvas.chosen.explains(event.at) || !is_told {
            continue;
        }
        let x = canvas.axis.x(event.at);
        // Commits in compressed time would overlap.
        if last_x.is_some_and(|(on, last)| on == node && x - last < 140) {
            continue;
        }
        if canvas.layout.diamonds.len() >= DIAMONDS_MAX {
            return;
        }
        last_x = Some((node, x));
        let epoch = canvas.scene.standing(node, event.at).map_or(0, |standing| standing.epoch);
        let title = fact.caption.as_ref().map_or_else(
            || fact.name.to_owned(),
            |c| words::fill(c, node, &canvas.scene.trace.node_list),
        );
        canvas.layout.diamonds.push(Diamond {
            x,
            y,
            token: Token::of_epoch(canvas.scene.hue(epoch)),
            title,
        });
        canvas.obstacles.boxes.push(Rect::around(x, y, 140, 160));
    }
}

/// The violations that are drawn: the first ones, and always the explained one.
fn violations<'a>(canvas: &Canvas<'_, 'a>) -> Vec<(&'a TraceEvent, &'static str, &'a str)> {
    let explained = canvas.scene.violation.map(|event| event.id);
    let events = canvas.scene.events().filter(|event| canvas.shows(event.at));
    let mut violations: Vec<_> = events
        .filter_map(|event| {
            let EventKind::Violated { invariant, why, .. } = &event.what else { return None };
            Some((event, *invariant, why.as_str()))
        })
        .collect();
    violations.sort_by_key(|(event, ..)| Some(event.id) != explained);
    // Triangles must not cover each other.
    violations.dedup_by(|b, a| (canvas.axis.x(a.0.at) - canvas.axis.x(b.0.at)).abs() < 300);
    violations.truncate(VIOLATIONS_MAX);
    violations.sort_by_key(|(event, ..)| event.id);
    violations
}

/// Places a line through all lanes at each violation.
pub(crate) fn place_violations(canvas: &mut Canvas<'_, '_>, (top, bottom): (Px, Px)) {
    for (event, invariant, why) in violations(canvas) {
        let x = canvas.axis.x(event.at);
        let culprit = event.node.and_then(|node| canvas.lanes.y(node)).unwrap_or(top + 300);
        let id = format!("violation-{}", canvas.layout.violations.len() + 1);
        let title = format!("{invariant} is violated at {}: {why}", words::moment(event.at));
        // The triangle replaces the text of a band or box below it.
        let triangle = Rect::around(x, culprit - 30, 280, 240);
        canvas.layout.tags.retain(|tag| !tag.rect.overlaps(triangle));
        canvas.layout.violations.push(ViolationLine { id, x, top, bottom, culprit, title });
        canvas.obstacles.boxes.push(Rect::around(x, culprit - 20, 300, 260));
        canvas.obstacles.lines.push(Segment::new((x, top), (x, bottom)));
    }
}

/// The maximum length of a short form in a label.
const SHORT_MAX: usize = 24;

/// Labels each violation, beside the triangle or elsewhere on its line.
pub(crate) fn name_violations(canvas: &mut Canvas<'_, '_>, report: &Report) {
    for ((_, invariant, _), line) in
        violations(canvas).into_iter().zip(canvas.layout.violations.clone())
    {
        // A long short form does not fit beside the triangle; the footer has it.
        let short = report.short(invariant);
        let is_long = short.chars().count() > SHORT_MAX;
        let text = format!("violated: {}", if is_long { invariant.to_owned() } else { short });
        let mut tag = pill(text, 0, line.culprit, Font::PILL);
        let mut rows = vec![(tag.rect.y - 335, 0), (tag.rect.y + 335, 1)];
        rows.extend([(line.top + 60, 5), (line.top + 240, 6), (line.bottom - 180, 7)]);
        rows.extend([(line.top + 420, 8), (line.bottom - 360, 9), (line.bottom - 540, 10)]);
        let mut places = Vec::new();
        for (y, extra) in rows {
            for (x, aside) in [(line.x + 80, 0), (line.x - 80 - tag.rect.w, 1)] {
                places.push((Rect { x, y, ..tag.rect }, extra + aside));
                let away = if aside == 0 { x + 120 } else { x - 120 };
                places.push((Rect { x: away, y, ..tag.rect }, extra + aside + 2));
            }
        }
        // Fallback: any height, on both sides, with a distance.
        for y in (line.top + 60..line.bottom - 180).step_by(90) {
            for (x, extra) in [(line.x + 80, 600), (line.x - 80 - tag.rect.w, 601)] {
                places.push((Rect { x, y, ..tag.rect }, extra));
            }
            for (x, extra) in [(line.x + 400, 620), (line.x - 400 - tag.rect.w, 621)] {
                places.push((Rect { x, y, ..tag.rect }, extra));
            }
        }
        places.retain(|(rect, _)| canvas.obstacles.bounds.holds(*rect));
        places.retain(|(rect, _)| canvas.obstacles.is_free(*rect));
        match canvas.obstacles.cheapest(&places) {
            Some((rect, _)) => {
                tag.rect = rect;
                tag.ink = Token::Onfill;
                tag.ground = Some(Token::Fault);
                canvas.put_tag(tag);
            }
            None => canvas.layout.omitted.push(tag.text),
        }
    }
}

/// Places the step numbers with their signs: `split`, `heal`, `crash`.
pub(crate) fn place_discs(canvas: &mut Canvas<'_, '_>) {
    let (story, chosen) = (canvas.story, canvas.chosen);
    for step in story.steps.iter().filter(|step| chosen.shows(step.at)) {
        // The steps of clients stay in the overview, which has all their operations.
        let is_client = step.node.is_some_and(|node| canvas.scene.is_client(node));
        let is_here =
            if is_client { chosen.panel != Panel::Lens } else { chosen.explains(step.at) };
        if is_here {
            place_disc(canvas, step);
        }
    }
    sort_discs(canvas);
}

fn place_disc(canvas: &mut Canvas<'_, '_>, step: &StoryStep) {
    const SIZE: Px = 210;
    let x = canvas.axis.x(step.at);
    let lane = step.node.and_then(|node| canvas.lanes.y(node));
    let y = match (lane, step.node) {
        (Some(y), Some(node)) => y - rise(canvas, node, step.at),
        _ => network_y(canvas, step),
    };
    let sign_font = Font::LABEL;
    let sign = step.sign.filter(|sign| !matches!(*sign, "" | "fault" | "clear"));
    let sign_width = sign.map_or(0, |sign| sign_font.width(sign) + 60);
    let beside = |disc: Rect| {
        let width = sign_width - 40;
        [
            (Rect::new(disc.right() + 20, disc.y + 25, width, 160), 0),
            (Rect::new(disc.x - 20 - width, disc.y + 25, width, 160), 3),
        ]
    };
    let mut places = Vec::new();
    // Below a node the number is under the bar; for a client it stays at its lane.
    let is_on_node = step.node.is_some_and(|node| !canvas.scene.is_client(node));
    let below_lane = if lane.is_some() && is_on_node { 420 } else { 225 };
    for (dx, extra) in SHIFTS {
        for (dy, below) in [(0, 0), (-225, 40), (below_lane, 45)] {
            let rect = Rect::around(x + dx, y + dy, SIZE, SIZE);
            let with_sign = sign.and_then(|_| canvas.obstacles.cheapest(&beside(rect)));
            places.push((rect, extra + below + with_sign.map_or(0, |(_, cost)| cost / 2)));
        }
    }
    places.retain(|(rect, _)| canvas.obstacles.is_free(*rect));
    if places.is_empty() {
        let grid = (-10..=10).flat_map(|dx: Px| (-8..=8).map(move |dy: Px| (dx, dy)));
        places.extend(grid.map(|(dx, dy)| {
            (Rect::around(x + 110 * dx, y + 70 * dy, SIZE, SIZE), i64::from(dx * dx + dy * dy))
        }));
    }
    let Some((rect, _)) = canvas.obstacles.cheapest(&places) else { return };
    canvas.obstacles.boxes.push(rect);
    canvas.layout.discs.push(Disc {
        number: step.number,
        x: rect.mid_x(),
        y: rect.mid_y(),
        title: step.sentence.clone(),
    });
    let Some(sign) = sign else { return };
    if let Some((place, cost)) = canvas.obstacles.cheapest(&beside(rect))
        && cost < 1_000
    {
        canvas.put_tag(Tag {
            home: Home::Free,
            rect: place,
            text: sign.to_owned(),
            font: sign_font,
            ink: Token::Fault,
            ground: (cost >= 100).then_some(Token::Bg),
            edge: None,
            anchor: Anchor::Middle,
        });
    }
}

/// Swaps adjacent numbers in one row if they are out of order.
fn sort_discs(canvas: &mut Canvas<'_, '_>) {
    const NEAR: Px = 300;
    let when: Vec<_> = canvas
        .story
        .steps
        .iter()
        .filter(|step| step.sign.is_none())
        .map(|step| (step.number, (canvas.axis.x(step.at), step.node)))
        .collect();
    let moment = |number: usize| when.iter().find(|(n, _)| *n == number).map(|(_, place)| *place);
    let discs = &mut canvas.layout.discs;
    for i in 0..discs.len() {
        for j in i + 1..discs.len() {
            let is_row = discs[i].y == discs[j].y && discs[i].x > discs[j].x;
            let is_near = [(i, j), (j, i)].into_iter().all(|(of, to)| {
                moment(discs[of].number).is_some_and(|(x, _)| (x - discs[to].x).abs() <= NEAR)
            });
            let both = moment(discs[i].number).zip(moment(discs[j].number));
            let is_same_node = both.is_some_and(|((_, one), (_, other))| one == other);
            if is_row && (is_near || is_same_node) {
                let x = discs[i].x;
                discs[i].x = discs[j].x;
                discs[j].x = x;
            }
        }
    }
}

/// The distance of a step number from the center of its lane.
fn rise(canvas: &Canvas<'_, '_>, node: sim_engine::NodeId, at: Instant) -> Px {
    if canvas.scene.is_client(node) {
        return 0;
    }
    let down =
        canvas.scene.downs.iter().any(|d| d.node == node && (d.from == at || d.to == Some(at)));
    if down {
        return 340;
    }
    let half = canvas.scene.standing(node, at).map_or(40, |standing| half_of(standing.class));
    // The same for thin and thick bars, so that numbers are aligned.
    half.max(100) + 110
}

/// The height of a network step: at its partition, at its bracket, or above the lanes.
fn network_y(canvas: &Canvas<'_, '_>, step: &StoryStep) -> Px {
    let x = canvas.axis.x(step.at);
    let bracket = canvas.layout.brackets.iter().find(|bracket| {
        !matches!(step.sign, Some("split" | "heal"))
            && (bracket.rect.x == x || bracket.rect.right() == x)
    });
    if let Some(bracket) = bracket {
        return bracket.rect.mid_y();
    }
    match canvas.layout.walls.iter().find(|wall| wall.span.x == x || wall.span.right() == x) {
        Some(wall) => wall.span.y,
        None => canvas.lanes.node_span().map_or(0, |(top, _)| top - 310),
    }
}

/// Labels the routine rounds that are folded into the first one.
pub(crate) fn place_folds(canvas: &mut Canvas<'_, '_>) {
    let folds: Vec<Fold> = canvas.chosen.folds.clone();
    for fold in folds {
        let drawn = fold.messages.iter().any(|i| canvas.chosen.messages.contains(i));
        let Some(y) = canvas.lanes.y(fold.sender).filter(|_| drawn) else { continue };
        let plural = if fold.word.contains(' ') || fold.word.ends_with('s') { "" } else { "s" };
        let text = format!("{}{plural} ×{}", fold.word, fold.rounds);
        let font = Font::SMALL;
        let text = cut(&text, font, 1_600);
        let (w, h) = (font.width(&text) + 20, 160);
        let x = canvas.axis.x(fold.at);
        let near = [-350, 20, -600, 150, 300, -900, 500, 700, -1_200, 900, 1_200, 1_600, 2_000];
        let places: Vec<_> = near
            .into_iter()
            .zip((0_i64..).step_by(25))
            .flat_map(|(dx, far)| {
                [(-330, 0), (-280, 2), (120, 40), (-480, 42)]
                    .map(|(dy, cost)| (Rect::new(x + dx, y + dy, w, h), far + cost))
            })
            .collect();
        if let Some((rect, cost)) = canvas.obstacles.cheapest(&places)
            && cost < 400
        {
            canvas.put_tag(Tag {
                home: Home::Free,
                rect,
                text,
                font,
                ink: Token::Muted,
                ground: (cost >= 100).then_some(Token::Bg),
                edge: None,
                anchor: Anchor::Start,
            });
        } else {
            let scene = canvas.scene;
            canvas.omit(text, fold.messages.iter().map(|i| scene.messages[*i].id));
        }
    }
}
