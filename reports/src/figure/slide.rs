//! Slides: the plot, one snapshot and the text of its steps. A sequence of slides uncovers the plot
//! step by step. The snapshot and the legend are left out where they would make the text too small.

use sim_engine::{EventId, Instant};

use super::choose::decisive::ends_of_steps;
use super::distances::{MARGIN, TEXT_PITCH};
use super::legend::place_legend;
use super::moments::moments;
use crate::figure::layout::{
    CaptionBlock, Frame, Home, Layout, LegendMark, OpEnd, Plot, Shape, Stage, Tag,
};
use crate::figure::tables::{self, Shot, snapshots};
use crate::preset::SLIDE_MAX;
use crate::story::StoryStep;
use crate::svg::sketch::Point;
use crate::svg::{Font, Px, Rect, Token, count_px, wrap};

/// From the lowest lane to the rule below the plot, and from there to what follows.
const RULE_DROP: Px = 270;
const BELOW_RULE: Px = 190;
/// The space below the rule on a slide that has nothing else.
const RULE_PADDING: Px = 100;

/// The maximum width of a snapshot beside the text, and the space to its right and below it.
const TABLE_MAX: Px = 6_200;
const TABLE_GAP: Px = 400;
const TABLE_PADDING: Px = 50;

/// How far below a table's ring the first caption begins, and the single caption of a stage.
const CAPTIONS_DROP: Px = 50;
const STAGE_CAPTION_DROP: Px = 120;
/// The width of a column that the number of a caption and the gap to the next column take.
const BESIDE_CAPTION: Px = 400;
const CAPTION_LINES_MAX: usize = 6;
const CAPTION_GAP: Px = 90;
/// The slide ends this far above where another caption would have its baseline.
const LAST_CAPTION_RISE: Px = 100;
/// The space above the legend, and what a stage adds to it.
const LEGEND_GAP: Px = 60;
const STAGE_LEGEND_GAP: Px = 100;

/// The cover of later events begins below the axis, and reaches a little below the lanes.
const COVER_BELOW_AXIS: Px = 230;
const COVER_BELOW_LANES: Px = 20;
/// How far the plot is uncovered beyond a step: at least, at most, and up to the next event.
const BEYOND_MIN: Px = 20;
const BEYOND: Px = 1_300;
const BEFORE_NEXT_EVENT: Px = 90;

/// From the edge of the cover to the name of a partition that has begun.
const WALL_NAME_INDENT: Px = 40;
/// The name of an operation begins at most this far to the right of its box.
const OP_NAME_INDENT: Px = 100;
/// The thickness with which a line counts when it is tested against labels.
const LINE_HEIGHT: Px = 20;

/// Places a snapshot beside the text of all steps, and the legend below the text.
pub(super) fn place(layout: &mut Layout, frame: &Frame<'_>, shots: &[Shot]) {
    let top = begin(layout, frame);
    let mut left = place_table(layout, frame, shots, top);
    let mut bottom = place_captions(layout, frame, (left, top));

    // If the captions do not fit beside the snapshot, they get its room.
    if layout.height > SLIDE_MAX && left > MARGIN {
        (layout.height, layout.captions) = (top, Vec::new());
        left = place_table(layout, frame, &[], top);
        bottom = place_captions(layout, frame, (left, top));
    }
    place_legend_if_room(layout, frame, (left, bottom));
}

/// Places the text of all steps, in two columns if it has the whole width. Returns where it ends.
fn place_captions(layout: &mut Layout, frame: &Frame<'_>, (left, top): Point) -> Px {
    let steps = &frame.story.steps;
    let columns = if left == MARGIN { 2 } else { 1 };
    let width = (layout.width - MARGIN - left) / count_px(columns);

    let mut bottom = top;
    for (column, n) in steps.chunks(steps.len().div_ceil(columns).max(1)).zip(0..) {
        let mut y = top + CAPTIONS_DROP;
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
    let mut left = MARGIN;

    for (step, until) in steps.iter().zip(ends_of_steps(frame.scene, frame.story)) {
        let is_last = step.number == steps.len();
        let at = if is_last { frame.chosen.last_table_at.max(step.at) } else { step.at };
        let shots = Vec::from_iter(snapshots::at(frame.scene, at));
        layout.plot.snapshot_lines = tables::lines(frame, &shots);
        left = left.max(place_table(layout, frame, &shots, top));

        let mut plot = layout.plot.clone();
        let cover = (!is_last).then(|| cover_after(layout, frame, until));
        if let Some(cover) = cover {
            Reveal::new(frame, step, until, cover.x).remove_later(&mut plot);
        }
        let snapshots = std::mem::take(&mut layout.snapshots);
        layout.stages.push(Stage { plot, cover, snapshots });
    }

    // All captions have the same position, because each slide shows only one of them.
    let mut bottom = top;
    let width = layout.width - MARGIN - left;
    for step in steps {
        let at = (left, top + STAGE_CAPTION_DROP);
        bottom = bottom.max(place_caption(layout, step, at, width, Font::STEP));
    }
    place_legend_if_room(layout, frame, (left, bottom + STAGE_LEGEND_GAP));
}

/// The area that hides everything after a time. It begins before the next event that is drawn.
fn cover_after(layout: &Layout, frame: &Frame<'_>, until: Instant) -> Rect {
    let x = frame.axis.x(until);
    let drawn = moments(frame.scene, frame.story, frame.chosen).into_iter();
    let next = drawn.filter(|at| *at > until).min().map_or(x, |at| frame.axis.x(at));
    let edge = (next - BEFORE_NEXT_EVENT).clamp(x + BEYOND_MIN, x + BEYOND);

    let top = layout.plot.axis.y + COVER_BELOW_AXIS;
    Rect::new(edge, top, layout.width - edge, frame.lanes.bottom + COVER_BELOW_LANES - top)
}

/// How much of a plot the slide of one step reveals.
struct Reveal<'f> {
    frame: &'f Frame<'f>,
    step: &'f StoryStep,
    /// The time up to which events are shown, and its position.
    until: Instant,
    x: Px,
    /// The left edge of the cover.
    edge: Px,
}

impl<'f> Reveal<'f> {
    fn new(frame: &'f Frame<'f>, step: &'f StoryStep, until: Instant, edge: Px) -> Self {
        Self { frame, step, until, x: frame.axis.x(until), edge }
    }

    /// Removes what the cover would not hide of the events after the step.
    fn remove_later(&self, plot: &mut Plot) {
        let edge = self.edge;
        let unfinished = unfinished_spans(plot, edge);
        let mut tags = std::mem::take(&mut plot.tags);
        tags.retain(|tag| {
            let tells_span = tag.event.is_none() && !matches!(tag.home, Home::Bar | Home::Wall);
            !(tells_span && unfinished.iter().any(|span| span.overlaps(tag.rect)))
        });
        tags.retain_mut(|tag| self.keeps_tag(plot, tag));
        plot.tags = tags;

        for op in plot.ops.iter_mut().filter(|op| op.rect.right() > edge) {
            op.end = OpEnd::Open;
        }
        plot.arrows.retain(|arrow| arrow.messages.iter().any(|sent| self.has_happened(*sent)));
        plot.discs.retain(|disc| disc.number <= self.step.number);

        plot.ballots.retain(|ballot| ballot.rect().right() <= edge);
        plot.waits.retain(|wait| wait.x2 <= edge);
        plot.axis.ticks.retain(|(x, _)| *x <= edge);
        plot.axis.breaks.retain(|(_, end, _)| *end <= edge);

        plot.violations.retain(|violation| violation.x <= self.x);
        if plot.violations.is_empty() {
            plot.chain.clear();
        }
    }

    /// Returns `true` if a label is shown. It may move the label to the uncovered part.
    fn keeps_tag(&self, plot: &Plot, tag: &mut Tag) -> bool {
        let edge = self.edge;
        match (tag.event, tag.home) {
            (Some(event), Home::Wall) => self.is_told(event) && tag.rect.right() <= edge,
            (Some(event), _) => self.has_happened(event) && tag.rect.x <= edge + BEYOND / 2,
            // The name of a partition follows the edge until its place is uncovered.
            (None, Home::Wall) if has_begun(plot, tag, self.x) => {
                tag.rect.x = tag.rect.x.min(edge + WALL_NAME_INDENT);
                true
            }
            // An operation is known from its begin, its outcome only at its end.
            (None, Home::Op) if tag.ink == Token::Ink => tag.rect.x - OP_NAME_INDENT <= self.x,
            (None, Home::Op) => {
                plot.ops.iter().any(|op| op.rect.overlaps(tag.rect) && op.rect.right() <= edge)
            }
            (None, _) => tag.rect.right() <= edge,
        }
    }

    fn has_happened(&self, event: EventId) -> bool {
        self.frame.scene.causes.get(&event).is_some_and(|event| event.at <= self.until)
    }

    /// Several faults can have the same time and a step each, so the order of events decides.
    fn is_told(&self, event: EventId) -> bool {
        let last = self.step.sources.iter().copied().fold(self.step.event, EventId::max);
        self.has_happened(event) && event <= last
    }
}

/// The marks that go on beyond the edge, and whose labels tell how long they last or how they end.
fn unfinished_spans(plot: &Plot, edge: Px) -> Vec<Rect> {
    let mut spans: Vec<Rect> = plot.bands.iter().map(|band| band.rect).collect();
    spans.extend(plot.waits.iter().map(|wait| around_line(wait.x1, wait.x2, wait.y1)));
    spans.extend(plot.timers.iter().map(|timer| around_line(timer.from, timer.to, timer.y)));
    for shape in &plot.shapes {
        if let Shape::Strip(rect, ..) = shape {
            spans.push(*rect);
        }
    }

    spans.retain(|span| span.right() > edge);
    spans
}

const fn around_line(from: Px, to: Px, y: Px) -> Rect {
    Rect::new(from, y - LINE_HEIGHT / 2, to - from, LINE_HEIGHT)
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

    let mut pages = Vec::new();
    for (Stage { plot, cover, snapshots }, number) in stages.into_iter().zip(1..) {
        let mut page = Layout { plot, cover, snapshots, ..layout.clone() };

        // A slide must not give away a violation that it does not show yet.
        if cover.is_some() && page.plot.violations.is_empty() {
            page.finding.fill(String::new());
            page.legend.retain(|item| item.mark != LegendMark::Chain);
        }

        page.captions.retain(|caption| caption.number == number);
        page.desc = page.captions.iter().map(|caption| caption.lines.join(" ")).collect();
        pages.push(page);
    }
    pages
}

/// Places the rule below the plot. Returns the height of the first line below it.
fn begin(layout: &mut Layout, frame: &Frame<'_>) -> Px {
    let rule = frame.lanes.bottom + RULE_DROP;
    layout.is_slide = true;
    layout.rules.push(rule);
    layout.height = rule + RULE_PADDING;
    rule + BELOW_RULE
}

fn place_legend_if_room(layout: &mut Layout, frame: &Frame<'_>, (left, top): Point) {
    let bottom = place_legend(layout, frame, (left, layout.width - MARGIN), top + LEGEND_GAP);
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
        bottom -= TEXT_PITCH * count_px(std::mem::take(&mut table.sentence).len());
    }

    let bottom = bottom + TABLE_PADDING;
    layout.snapshots.retain(|table| tables::width(table) <= TABLE_MAX && bottom <= SLIDE_MAX);
    layout.plot.snapshot_lines.truncate(layout.snapshots.len());

    let Some(table) = layout.snapshots.first() else { return MARGIN };
    layout.height = layout.height.max(bottom);
    MARGIN + tables::width(table) + TABLE_GAP
}

/// Places the text of a step. Returns the height of the next one.
fn place_caption(layout: &mut Layout, step: &StoryStep, at: Point, width: Px, font: Font) -> Px {
    let (x, y) = at;
    let lines = wrap(&step.sentence, font, width - BESIDE_CAPTION, CAPTION_LINES_MAX);
    let next = y + font.leading() * count_px(lines.len()) + CAPTION_GAP;

    layout.captions.push(CaptionBlock { number: step.number, x, y, lines, font });
    layout.height = layout.height.max(next - LAST_CAPTION_RISE);
    next
}
