//! Leases, times to live and waits on an axis without gaps: a row for each node, and the margin or
//! the overlap across the rows.

use sim_engine::{Duration, Instant, NodeId};

use super::{crashes, network_faults, node_faults, steps};
use crate::figure::choose::Chosen;
use crate::figure::layout::{
    self, Axis, Bar, BarStyle, Frame, Home, Inset, Label, Lane, Lanes, Mark, Rank, Shape, Tag,
    along,
};
use crate::sort::Sort;
use crate::story::terms::Term;
use crate::story::{Scene, Window, words};
use crate::svg::{Font, Px, Rect, Segment, Token};

/// The most rows and the most terms in a panel.
const ROWS_MAX: usize = 8;
const TERMS_MAX: usize = 80;
const PITCH: Px = 480;
const NUMBERS_APART: Px = 250;
const HALF: Px = 100;
/// The distance of the labels of margins and overlaps from the last row.
const BELOW: Px = 350;

const RENEWED: &str = "renewed";

/// The terms of a lane.
struct Row {
    lane: Lane,
    terms: Vec<Term>,
}

/// A time between the ends of two terms.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Span {
    window: Window,
    is_overlap: bool,
}

/// The panel for the time of a figure, if a term runs out, outlives its holder or overlaps another.
pub(crate) fn inset(whole: &Frame<'_>, top: Px) -> Option<Inset> {
    let scene = whole.scene;
    let is_shown = |term: &Term| whole.chosen.shows_span(term.known, Some(term.end()));
    let terms: Vec<Term> = scene.terms.iter().copied().filter(is_shown).collect();
    let mut rows = rows(whole, &terms);
    if !(1..=ROWS_MAX).contains(&rows.len()) || terms.len() > TERMS_MAX {
        return None;
    }
    let mut spans = overlaps(scene, &terms);
    spans.retain(|span| whole.shows(span.window.from));
    let has_end = terms.iter().any(|term| term.runs_out() && whole.shows(term.expires));
    let has_length = terms.iter().any(|term| term.length.is_some());
    let has_orphan = terms.iter().any(|term| is_orphan(whole, term));
    if !(has_end || has_orphan || (has_length && !spans.is_empty())) {
        return None;
    }
    spans.extend(margins(&terms).filter(|span| whole.shows(span.window.to)));
    let from = terms.iter().map(|term| term.since).fold(whole.chosen.from, Instant::min);
    let chosen = Chosen { from, to: whole.chosen.to, ..Chosen::default() };
    let axis = Axis::linear(chosen.window(), whole.axis.edges());
    let mut story = whole.story.clone();
    story.steps.retain(|step| rows.iter().any(|row| Some(row.lane.node) == step.node));
    // Beside another number, one would stand at a wrong time.
    story.steps.retain(|step| {
        let mut earlier = whole.story.steps.iter().take_while(|other| other.number < step.number);
        let x = axis.x(step.at);
        !earlier.any(|other| other.node == step.node && x - axis.x(other.at) < NUMBERS_APART)
    });
    let lanes = Lanes { list: Vec::new(), bottom: 0, without_lane: 0 };
    let mut frame =
        Frame { story: &story, chosen: &chosen, axis: &axis, top: top + 330, lanes, ..*whole };
    let mut y = network_faults::last_bracket(&frame).map_or(frame.top, |y| y + 80) + 20;
    for row in &mut rows {
        y += PITCH;
        row.lane.y = y;
    }
    frame.lanes.list = rows.iter().map(|row| row.lane.clone()).collect();
    frame.lanes.bottom = y + if spans.is_empty() { 280 } else { BELOW + 110 };
    let mut marks: Vec<Mark> = rows.iter().flat_map(|row| row_marks(&frame, row)).collect();
    marks.extend(spans.iter().flat_map(|span| span_marks(&frame, *span, y)));
    for kind in [crashes::marks, network_faults::marks, node_faults::marks, steps::marks] {
        marks.extend(kind(&frame));
    }
    let mut plot = layout::place(frame.empty_plot(), marks);
    // The diagram below has the labels of faults and steps, too.
    plot.omitted.clear();
    let heading = "What is valid for how long, in true time and to scale".to_owned();
    Some(Inset { id: "terms", heading, top, bottom: frame.lanes.bottom, plot })
}

/// True if a term never ends, and its holder is down when the figure ends.
fn is_orphan(frame: &Frame<'_>, term: &Term) -> bool {
    let end = frame.chosen.to;
    let is_gone = |holder: NodeId| {
        let mut downs = frame.scene.downs.iter();
        downs.any(|down| down.node == holder && down.from < end && down.to.is_none())
    };
    term.length.is_none() && end <= term.dropped && term.holder.is_some_and(is_gone)
}

/// The lanes with terms or a crash. A node with terms of several holders at once has one for each.
fn rows(whole: &Frame<'_>, terms: &[Term]) -> Vec<Row> {
    let mut rows: Vec<Row> = Vec::new();
    for lane in &whole.lanes.list {
        let lane = Lane { place: None, ..lane.clone() };
        let own: Vec<Term> = terms.iter().copied().filter(|term| term.node == lane.node).collect();
        let mut downs = whole.scene.downs.iter().filter(|down| down.node == lane.node);
        if own.windows(2).all(|pair| pair[0].dropped <= pair[1].known) {
            if !own.is_empty() || downs.any(|down| whole.chosen.shows_span(down.from, down.to)) {
                rows.push(Row { lane, terms: own });
            }
            continue;
        }
        let first = rows.len();
        for term in own {
            match rows[first..].iter_mut().find(|row| row.terms[0].holder == term.holder) {
                Some(row) => row.terms.push(term),
                None => rows.push(Row { lane: lane.clone(), terms: vec![term] }),
            }
        }
    }
    rows
}

/// The times in which two nodes that lead have terms of their own.
fn overlaps(scene: &Scene<'_>, terms: &[Term]) -> Vec<Span> {
    let leads = |term: &&Term| scene.standing(term.node, term.known).is_some_and(|it| it.leads);
    let held = terms.iter().filter(|term| term.is_held()).filter(leads);
    let mut times: Vec<Instant> = held.clone().flat_map(|term| [term.known, term.end()]).collect();
    times.order();
    times.dedup();
    let mut spans: Vec<Span> = Vec::new();
    for pair in times.windows(2) {
        let from = pair[0];
        let to = pair[1];
        if held.clone().filter(|term| term.known <= from && to <= term.end()).count() < 2 {
            continue;
        }
        match spans.last_mut() {
            Some(last) if last.window.to == from => last.window.to = to,
            _ => spans.push(Span { window: Window { from, to }, is_overlap: true }),
        }
    }
    spans
}

/// The times from the end of a holder's term to that of its only grantor.
fn margins(terms: &[Term]) -> impl Iterator<Item = Span> {
    let ended = terms.iter().filter(|term| term.runs_out());
    let held = ended.clone().filter(|term| term.is_held() && term.end() <= term.expires + TIMELY);
    held.filter_map(move |held| {
        let mut grants = ended.clone().filter(|grant| {
            (grant.holder == held.holder && !grant.is_held())
                && (grant.known < held.expires && held.expires < grant.expires)
        });
        let grant = grants.next()?;
        if grants.next().is_some() {
            return None;
        }
        Some(Span { window: Window { from: held.expires, to: grant.expires }, is_overlap: false })
    })
}

/// A holder that stops at most this long after the end of its term stops in time.
const TIMELY: Duration = Duration::micros(100);

/// A column through all rows, with its length below the last one.
fn span_marks(frame: &Frame<'_>, span: Span, last: Px) -> [Mark; 2] {
    let Window { from, to } = span.window;
    let (left, right) = frame.across(from, Some(to));
    let length = words::length(span.window.nanos());
    let (name, ground, ink) = if span.is_overlap {
        ("overlap", Token::FaultTint, Token::Fault)
    } else {
        ("margin", Token::tint_of_epoch(3), Token::Good)
    };
    let text = if to < frame.chosen.to { format!("{name}: {length}") } else { name.to_owned() };
    let top = frame.lanes.list[0].y - 2 * HALF;
    let column = Rect::new(left, top, (right - left).max(10), frame.lanes.bottom - top);
    let tag = Tag::new(text, Font::LABEL, ink);
    let y = last + BELOW;
    let width = tag.rect.w;
    let beside = [(right + 30, y, 20), (left - 30 - width, y, 21)];
    let spots: Vec<_> = along((left, right), y, width).chain(beside).collect();
    let label = Label::new(Rank::Interval).form(tag, spots, 1_000);
    [Mark::Shape(Shape::Backdrop(column, ground, ink)), label.into()]
}

/// The bars of a row. Terms that were renewed are pale, and only the first wide one has a label.
fn row_marks(frame: &Frame<'_>, row: &Row) -> Vec<Mark> {
    let mut marks = Vec::new();
    let y = row.lane.y;
    let mut free = Instant::ZERO;
    let mut is_chain_labeled = false;
    for (index, term) in row.terms.iter().enumerate() {
        // A holder counts from its request, so a renewal begins before it arrives.
        let begin = |term: &Term| if term.is_held() { term.since } else { term.known };
        let next = if term.is_renewed() { row.terms.get(index + 1) } else { None };
        let end = next.map_or(term.dropped.min(term.expires), begin);
        let valid = Window { from: begin(term).max(free), to: end.max(free) };
        free = valid.to.max(if next.is_some() { free } else { term.end() });
        let style =
            if next.is_some() || !term.is_held() { BarStyle::Thin } else { BarStyle::Solid };
        let hue = hue(frame, term);
        let texts = texts(frame, term);
        let bar = |part: &str, window: Window, style, title: &String| {
            let (left, right) = frame.across(window.from, Some(window.to));
            let id = format!("{part}-{}-{y}-{}", row.lane.name, index + 1);
            let rect = Rect::new(left, y - HALF, right - left, 2 * HALF);
            Bar { id, rect, style, epoch: hue, title: format!("{}: {title}", row.lane.name) }
        };
        let own = bar("term", valid, style, &texts[0]);
        let goes_on = valid.to > frame.chosen.to || valid.to == frame.scene.trace.end;
        if next.is_none() {
            // The label of a successor must not crowd the end of the term that matters.
            let is_remark = goes_on && (index > 0 || frame.axis.edges().1 - own.rect.x < PITCH);
            marks.push(
                label(texts, &own, if is_remark { Rank::Remark } else { Rank::Interval }).into(),
            );
            is_chain_labeled = false;
        } else if !is_chain_labeled && own.rect.w >= Font::SMALL.width(RENEWED) + 40 {
            let texts = vec![format!("{}, {RENEWED}", texts[0]), RENEWED.to_owned()];
            marks.push(label(texts, &own, Rank::Remark).into());
            is_chain_labeled = true;
        }
        if goes_on {
            let right = own.rect.right();
            marks.push(Mark::Shape(Shape::Pointer(Segment::new((right, y), (right + 150, y)))));
        }
        marks.push(Mark::Bar(own));
        if !term.lapses
            && let Some(window) = term.overrun()
        {
            let text = if term.is_held() {
                "expired, but still in use"
            } else {
                "expired, not yet removed"
            };
            let late = bar("overrun", window, BarStyle::Hatched, &text.to_owned());
            let texts = vec![text.to_owned(), "expired".to_owned()];
            marks.extend([label(texts, &late, Rank::Interval).into(), Mark::Bar(late)]);
        }
    }
    marks.retain(|mark| !matches!(mark, Mark::Bar(bar) if bar.rect.w <= 0));
    marks
}

/// The hue of the holder in the diagram.
fn hue(frame: &Frame<'_>, term: &Term) -> u64 {
    let of_holder = |holder: NodeId| {
        let mut own = frame.scene.terms.iter().filter(|it| it.node == holder && it.is_held());
        let held = own.find(|held| term.known < held.dropped);
        let standing = frame.scene.standing(holder, held.map_or(term.known, |held| held.known));
        standing.map(|standing| frame.scene.hue(standing.epoch))
    };
    term.holder.and_then(of_holder).unwrap_or(0)
}

/// The labels of a term, the longest one first.
fn texts(frame: &Frame<'_>, term: &Term) -> Vec<String> {
    let name = match term.holder {
        Some(holder) if !term.is_held() => format!("{} ({})", term.name, frame.name(holder)),
        _ => term.name.to_owned(),
    };
    let Some(length) = term.length else { return vec![name] };
    let nominal = words::length(length.as_nanos());
    let real = words::length(term.expires.since(term.since).as_nanos());
    let brief = if real == nominal {
        format!("{name}: {nominal}")
    } else {
        format!("{name}: {nominal} on its clock")
    };
    let is_cut = !term.runs_out() && !term.is_replaced && term.dropped < frame.chosen.to;
    if is_cut {
        let lasted = words::length(term.dropped.since(term.since).as_nanos());
        vec![format!("{brief}, ended after {lasted}"), format!("{name}, ended early")]
    } else if real != nominal && !term.is_replaced {
        vec![format!("{brief}, {real} in true time"), brief]
    } else {
        vec![brief]
    }
}

/// The first text that fits into a bar; else, unless it is a remark, one beside the bar.
fn label(texts: Vec<String>, bar: &Bar, rank: Rank) -> Label {
    let rect = bar.rect;
    let hue = Token::of_epoch(bar.epoch);
    let y = rect.mid_y();
    let mut label = Label::new(rank);
    for text in &texts {
        let tag = match bar.style {
            // With a ground of its own, because a pause fades the bar.
            BarStyle::Solid => {
                Tag { ground: Some(hue), ..Tag::new(text, Font::LABEL, Token::Onfill) }
            }
            BarStyle::Hatched => Tag::new(text, Font::PILL, hue).outlined(),
            _ => Tag::new(text, if rank == Rank::Remark { Font::SMALL } else { Font::LABEL }, hue),
        };
        let spots = along((rect.x, rect.right()), y, tag.rect.w);
        label = label.form(tag.on(Home::Bar), spots, 1_000);
    }
    if rank == Rank::Remark || bar.style == BarStyle::Hatched {
        return label;
    }
    for text in texts {
        let tag = Tag::new(text, Font::LABEL, hue);
        let before = rect.x - 30 - tag.rect.w;
        let width = tag.rect.w;
        let above = [rect.x, rect.right() - width].map(|x| (x, y - 190, 50));
        label = label.form(
            tag,
            [(rect.right() + 30, y, 0), (before, y, 1)].into_iter().chain(above),
            1_000,
        );
    }
    label
}
