//! Slides: the plot, one snapshot and the text of its steps. A sequence of slides uncovers the plot
//! step by step. The snapshot and the legend are left out where they would make the text too small.

use sim_engine::EventId;

use super::captions::MARGIN;
use super::legend::place_legend;
use super::moments::moments;
use crate::figure::layout::{
    CaptionBlock, Frame, Home, Layout, LegendMark, OpEnd, Plot, Shape, Stage, Tag,
};
use crate::figure::tables::{self, Shot, snapshots};
use crate::preset::SLIDE_MAX;
use crate::story::StoryStep;
use crate::svg::{Font, Px, Rect, Token, count_px, wrap};

/// The maximum width of a snapshot beside the text.
const TABLE_MAX: Px = 6_200;
/// How far the plot is uncovered beyond a step, unless the next event is nearer.
const BEYOND: Px = 1_300;

/// Places a snapshot beside the text of all steps, and the legend below the text.
pub(super) fn place(layout: &mut Layout, frame: &Frame<'_>, shots: &[Shot]) {
    let top = begin(layout, frame);
    let mut left = place_table(layout, frame, shots, top);
    let mut bottom = place_captions(layout, frame, (left, top));
    if layout.height > SLIDE_MAX && left > MARGIN {
        (layout.height, layout.captions) = (top, Vec::new());
        left = place_table(layout, frame, &[], top);
        bottom = place_captions(layout, frame, (left, top));
    }
    place_legend_if_room(layout, frame, (left, bottom));
}

/// Places the text of all steps, in two columns if it has the whole width. Returns where it ends.
fn place_captions(layout: &mut Layout, frame: &Frame<'_>, (left, top): (Px, Px)) -> Px {
    let steps = &frame.story.steps;
    let columns = if left == MARGIN { 2 } else { 1 };
    let width = (layout.width - MARGIN - left) / count_px(columns);
    let mut bottom = top;
    for (column, n) in steps.chunks(steps.len().div_ceil(columns).max(1)).zip(0..) {
        let mut y = top + 50;
        for step in column {
            y = place_caption(layout, step, (left + width * n, y), width, Font::SLIDE);
        }
        bottom = bottom.max(y);
    }
    bottom
}

/// Places for each step its text and the state of the nodes after it, and the legend.
pub(super) fn place_stages(layout: &mut Layout, frame: &Frame<'_>) {
    let top = begin(layout, frame);
    let steps = &frame.story.steps;
    let width = layout.width;
    let above = layout.plot.axis.y + 230;
    let below = frame.lanes.bottom + 20;
    let mut left = MARGIN;
    for (step, until) in
        steps.iter().zip(super::choose::decisive::ends_of_steps(frame.scene, frame.story))
    {
        let is_last = step.number == steps.len();
        let at = if is_last { frame.chosen.end_shot.max(step.at) } else { step.at };
        let shots = Vec::from_iter(snapshots::at(frame.scene, at));
        layout.plot.snapshot_lines = tables::lines(frame, &shots);
        left = left.max(place_table(layout, frame, &shots, top));
        let mut shown = step.clone();
        shown.at = until;
        let edge = (!is_last).then(|| edge_after(frame, &shown));
        let mut plot = layout.plot.clone();
        if let Some(edge) = edge {
            remove_later(&mut plot, frame, &shown, edge);
        }
        let cover = edge.map(|edge| Rect::new(edge, above, width - edge, below - above));
        let snapshots = std::mem::take(&mut layout.snapshots);
        layout.stages.push(Stage { plot, cover, snapshots });
    }
    let mut bottom = top;
    for step in steps {
        let at = (left, top + 120);
        bottom = bottom.max(place_caption(layout, step, at, width - MARGIN - left, Font::STEP));
    }
    place_legend_if_room(layout, frame, (left, bottom + 100));
}

/// Where the cover of a step begins: before the next event that is drawn.
fn edge_after(frame: &Frame<'_>, step: &StoryStep) -> Px {
    let x = frame.axis.x(step.at);
    let later = moments(frame.scene, frame.story, frame.chosen).into_iter();
    let next = later.filter(|at| *at > step.at).min().map_or(x, |at| frame.axis.x(at));
    (next - 90).clamp(x + 20, x + BEYOND)
}

/// Removes what the cover would not hide of the events after a step.
fn remove_later(plot: &mut Plot, frame: &Frame<'_>, step: &StoryStep, edge: Px) {
    let has_happened =
        |event: &EventId| frame.scene.causes.get(event).is_some_and(|event| event.at <= step.at);
    // Several faults can have the same time, and a step each.
    let last = step.sources.iter().fold(step.event, |last, source| last.max(*source));
    let is_told = |event: &EventId| has_happened(event) && *event <= last;
    let x = frame.axis.x(step.at);
    let mut tags = std::mem::take(&mut plot.tags);
    let unfinished = unfinished_spans(plot, edge);
    tags.retain(|tag| {
        let tells_span = tag.event.is_none() && !matches!(tag.home, Home::Bar | Home::Wall);
        !(tells_span && unfinished.iter().any(|span| span.overlaps(tag.rect)))
    });
    tags.retain_mut(|tag| match (tag.event, tag.home) {
        (Some(event), Home::Wall) => is_told(&event) && tag.rect.right() <= edge,
        (Some(event), _) => has_happened(&event) && tag.rect.x <= edge + BEYOND / 2,
        // The name of a partition follows the edge until its place is uncovered.
        (None, Home::Wall) if has_begun(plot, tag, x) => {
            tag.rect.x = tag.rect.x.min(edge + 40);
            true
        }
        // An operation is known from its begin, its outcome only at its end.
        (None, Home::Op) if tag.ink == Token::Ink => tag.rect.x - 100 <= x,
        (None, Home::Op) => {
            plot.ops.iter().any(|op| op.rect.overlaps(tag.rect) && op.rect.right() <= edge)
        }
        (None, _) => tag.rect.right() <= edge,
    });
    plot.tags = tags;
    for op in plot.ops.iter_mut().filter(|op| op.rect.right() > edge) {
        op.end = OpEnd::Open;
    }
    plot.ballots.retain(|ballot| ballot.rect().right() <= edge);
    plot.arrows.retain(|arrow| arrow.messages.iter().any(has_happened));
    plot.violations.retain(|violation| violation.x <= x);
    plot.discs.retain(|disc| disc.number <= step.number);
    plot.waits.retain(|wait| wait.x2 <= edge);
    plot.axis.ticks.retain(|(x, _)| *x <= edge);
    plot.axis.breaks.retain(|(_, end, _)| *end <= edge);
    if plot.violations.is_empty() {
        plot.chain.clear();
    }
}

/// The marks that go on beyond the edge, and whose labels tell how long they last or how they end.
fn unfinished_spans(plot: &Plot, edge: Px) -> Vec<Rect> {
    let line = |from: Px, to: Px, y: Px| Rect::new(from, y - 10, to - from, 20);
    let mut spans: Vec<Rect> = plot.bands.iter().map(|band| band.rect).collect();
    spans.extend(plot.waits.iter().map(|wait| line(wait.x1, wait.x2, wait.y1)));
    spans.extend(plot.timers.iter().map(|timer| line(timer.from, timer.to, timer.y)));
    for shape in &plot.shapes {
        if let Shape::Strip(rect, ..) = shape {
            spans.push(*rect);
        }
    }
    spans.retain(|span| span.right() > edge);
    spans
}

/// True if a tag belongs to a partition that begins at `x` or earlier.
fn has_begun(plot: &Plot, tag: &Tag, x: Px) -> bool {
    plot.walls.iter().any(|wall| wall.span.x <= x && wall.span.holds(tag.rect))
}

/// One layout for each step; the layout itself if it has no stages.
pub(super) fn pages(mut layout: Layout) -> Vec<Layout> {
    let stages = std::mem::take(&mut layout.stages);
    if stages.is_empty() {
        return vec![layout];
    }
    let page = |(Stage { plot, cover, snapshots }, number): (Stage, usize)| {
        let mut page = Layout { plot, cover, snapshots, ..layout.clone() };
        if cover.is_some() && page.plot.violations.is_empty() {
            page.finding.fill(String::new());
            page.legend.retain(|item| item.mark != LegendMark::Chain);
        }
        page.captions.retain(|caption| caption.number == number);
        page.desc = page.captions.iter().map(|caption| caption.lines.join(" ")).collect();
        page
    };
    stages.into_iter().zip(1..).map(page).collect()
}

/// Places the rule below the plot. Returns the height of the first line below it.
fn begin(layout: &mut Layout, frame: &Frame<'_>) -> Px {
    layout.is_slide = true;
    let rule = frame.lanes.bottom + 270;
    layout.rules.push(rule);
    layout.height = rule + 100;
    rule + 190
}

fn place_legend_if_room(layout: &mut Layout, frame: &Frame<'_>, (left, top): (Px, Px)) {
    let bottom = place_legend(layout, frame, (left, layout.width - MARGIN), top + 60);
    if bottom <= SLIDE_MAX {
        layout.height = layout.height.max(bottom);
    } else {
        layout.legend.clear();
    }
}

/// Places a snapshot, unless it is too large. Returns where the text begins.
fn place_table(layout: &mut Layout, frame: &Frame<'_>, shots: &[Shot], top: Px) -> Px {
    let mut bottom;
    (layout.snapshots, bottom) = tables::tables(frame, shots, (MARGIN, MARGIN + TABLE_MAX), top);
    // The captions say what the sentence of a table would say.
    for table in &mut layout.snapshots {
        bottom -= 170 * count_px(std::mem::take(&mut table.sentence).len());
    }
    layout.snapshots.retain(|table| tables::width(table) <= TABLE_MAX && bottom <= SLIDE_MAX - 50);
    layout.plot.snapshot_lines.truncate(layout.snapshots.len());
    let Some(table) = layout.snapshots.first() else { return MARGIN };
    layout.height = layout.height.max(bottom + 50);
    MARGIN + tables::width(table) + 400
}

/// Places the text of a step. Returns the height of the next one.
fn place_caption(layout: &mut Layout, step: &StoryStep, at: (Px, Px), width: Px, font: Font) -> Px {
    let lines = wrap(&step.sentence, font, width - 400, 6);
    let next = at.1 + font.leading() * count_px(lines.len()) + 90;
    layout.captions.push(CaptionBlock { number: step.number, x: at.0, y: at.1, lines, font });
    layout.height = layout.height.max(next - 100);
    next
}
