//! Slides: the plot, one snapshot and the text of its steps. A sequence of slides uncovers the plot
//! step by step.

use super::captions::MARGIN;
use super::legend::place_legend;
use crate::figure::layout::{CaptionBlock, Frame, Layout, Stage};
use crate::figure::tables::{self, Shot, snapshots};
use crate::story::StoryStep;
use crate::svg::{Font, Px, Rect, count_px, wrap};

/// The maximum size of a snapshot beside the text.
const TABLE_MAX: (Px, Px) = (6_200, 2_700);
/// How far the plot is uncovered beyond a step, unless the next step is nearer.
const BEYOND: Px = 1_300;

/// Places the legend, and below it a snapshot beside the text of all steps.
pub(super) fn place(layout: &mut Layout, frame: &Frame<'_>, shots: &[Shot]) {
    let top = begin(layout, frame);
    let left = place_table(layout, frame, shots, top);
    let steps = &frame.story.steps;
    let columns = if left == MARGIN { 2 } else { 1 };
    let width = (layout.width - MARGIN - left) / count_px(columns);
    for (column, n) in steps.chunks(steps.len().div_ceil(columns).max(1)).zip(0..) {
        let mut y = top + 50;
        for step in column {
            y = place_caption(layout, step, (left + width * n, y), width, Font::SLIDE);
        }
    }
}

/// Places the legend, and for each step its text and the state of the nodes after it.
pub(super) fn place_stages(layout: &mut Layout, frame: &Frame<'_>) {
    let top = begin(layout, frame);
    let (steps, width) = (&frame.story.steps, layout.width);
    let (above, below) = (layout.plot.axis.y + 195, frame.lanes.bottom + 20);
    let mut left = MARGIN;
    for (index, step) in steps.iter().enumerate() {
        let next = steps.get(index + 1).map(|next| frame.axis.x(next.at));
        let at = if next.is_some() { step.at } else { frame.chosen.end_shot.max(step.at) };
        let shots = Vec::from_iter(snapshots::at(frame.scene, at));
        layout.plot.snapshot_lines = tables::lines(frame, &shots);
        left = left.max(place_table(layout, frame, &shots, top));
        let x = frame.axis.x(step.at);
        let edge = next.map(|next| (next - 100).clamp(x + 30, x + BEYOND));
        let cover = edge.map(|edge| Rect::new(edge, above, width - edge, below - above));
        let snapshots = std::mem::take(&mut layout.snapshots);
        let lines = std::mem::take(&mut layout.plot.snapshot_lines);
        layout.stages.push(Stage { lines, cover, snapshots });
    }
    for step in steps {
        let at = (left, top + 400);
        place_caption(layout, step, at, width - MARGIN - left, Font::STEP);
    }
}

/// One layout for each step; the layout itself if it has no stages.
pub(super) fn pages(mut layout: Layout) -> Vec<Layout> {
    let stages = std::mem::take(&mut layout.stages);
    if stages.is_empty() {
        return vec![layout];
    }
    let page = |(Stage { lines, cover, snapshots }, number): (Stage, usize)| {
        let mut page = Layout { cover, snapshots, ..layout.clone() };
        let edge = cover.map_or(layout.width, |cover| cover.x);
        page.plot.snapshot_lines = lines;
        page.plot.ballots.retain(|ballot| ballot.rect().right() <= edge);
        page.plot.tags.retain(|tag| tag.rect.right() <= edge);
        page.plot.arrows.retain(|arrow| arrow.line.x1 <= edge);
        page.plot.violations.retain(|violation| violation.x <= edge);
        page.plot.discs.retain(|disc| disc.number <= number);
        page.captions.retain(|caption| caption.number == number);
        page.desc = page.captions.iter().map(|caption| caption.lines.join(" ")).collect();
        page
    };
    stages.into_iter().zip(1..).map(page).collect()
}

/// Places the legend. Returns the height of the first line below it.
fn begin(layout: &mut Layout, frame: &Frame<'_>) -> Px {
    let across = (MARGIN, layout.width - MARGIN);
    layout.is_slide = true;
    let rule = place_legend(layout, frame, across, frame.lanes.bottom + 420) - 100;
    layout.rules.push(rule);
    layout.height = rule + 100;
    rule + 220
}

/// Places a snapshot, unless it leaves no room for the text. Returns where the text begins.
fn place_table(layout: &mut Layout, frame: &Frame<'_>, shots: &[Shot], top: Px) -> Px {
    let bottom;
    (layout.snapshots, bottom) = tables::tables(frame, shots, (MARGIN, MARGIN + TABLE_MAX.0), top);
    layout.snapshots.retain(|it| tables::width(it) <= TABLE_MAX.0 && bottom - top <= TABLE_MAX.1);
    layout.plot.snapshot_lines.truncate(layout.snapshots.len());
    let Some(table) = layout.snapshots.first() else { return MARGIN };
    layout.height = layout.height.max(bottom + 100);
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
