//! Slides: the plot, one snapshot and the text of its steps. A sequence of slides uncovers the plot
//! step by step.

use super::captions::MARGIN;
use super::legend::place_legend;
use crate::figure::layout::{Canvas, CaptionBlock, Layout, Stage};
use crate::figure::tables::{self, Shot, snapshots};
use crate::story::StoryStep;
use crate::svg::{Font, Px, Rect, count_px, wrap};

/// The maximum size of a snapshot beside the text.
const TABLE_MAX: (Px, Px) = (6_200, 2_700);
/// How far the plot is uncovered beyond a step, unless the next step is nearer.
const BEYOND: Px = 1_300;

/// Places the legend, and below it a snapshot beside the text of all steps.
pub(super) fn place(canvas: &mut Canvas<'_, '_>, shots: &[Shot]) {
    let top = begin(canvas);
    let left = place_table(canvas, shots, top);
    let steps = &canvas.story.steps;
    let columns = if left == MARGIN { 2 } else { 1 };
    let width = (canvas.layout.width - MARGIN - left) / count_px(columns);
    for (column, n) in steps.chunks(steps.len().div_ceil(columns).max(1)).zip(0..) {
        let mut y = top + 50;
        for step in column {
            y = place_caption(&mut canvas.layout, step, (left + width * n, y), width, Font::SLIDE);
        }
    }
}

/// Places the legend, and for each step its text and the state of the nodes after it.
pub(super) fn place_stages(canvas: &mut Canvas<'_, '_>) {
    let top = begin(canvas);
    let (steps, width) = (&canvas.story.steps, canvas.layout.width);
    let (above, below) = (canvas.layout.axis.y + 195, canvas.lanes.bottom + 20);
    let mut left = MARGIN;
    for (index, step) in steps.iter().enumerate() {
        let next = steps.get(index + 1).map(|next| canvas.axis.x(next.at));
        let at = if next.is_some() { step.at } else { canvas.chosen.end_shot.max(step.at) };
        let shots = Vec::from_iter(snapshots::at(canvas.scene, at));
        canvas.layout.snapshots.clear();
        tables::place_lines(canvas, &shots);
        left = left.max(place_table(canvas, &shots, top));
        let x = canvas.axis.x(step.at);
        let edge = next.map(|next| (next - 100).clamp(x + 30, x + BEYOND));
        let cover = edge.map(|edge| Rect::new(edge, above, width - edge, below - above));
        let snapshots = std::mem::take(&mut canvas.layout.snapshots);
        canvas.layout.stages.push(Stage { cover, snapshots });
    }
    for step in steps {
        let at = (left, top + 400);
        place_caption(&mut canvas.layout, step, at, width - MARGIN - left, Font::STEP);
    }
}

/// One layout for each step; the layout itself if it has no stages.
pub(super) fn pages(mut layout: Layout) -> Vec<Layout> {
    let stages = std::mem::take(&mut layout.stages);
    if stages.is_empty() {
        return vec![layout];
    }
    let page = |(Stage { cover, snapshots }, number): (Stage, usize)| {
        let mut page = Layout { cover, snapshots, ..layout.clone() };
        let edge = cover.map_or(layout.width, |cover| cover.x);
        page.tags.retain(|tag| tag.rect.right() <= edge);
        page.arrows.retain(|arrow| arrow.line.x1 <= edge);
        page.violations.retain(|violation| violation.x <= edge);
        page.discs.retain(|disc| disc.number <= number);
        page.captions.retain(|caption| caption.number == number);
        page.desc = page.captions.iter().map(|caption| caption.lines.join(" ")).collect();
        page
    };
    stages.into_iter().zip(1..).map(page).collect()
}

/// Places the legend. Returns the height of the first line below it.
fn begin(canvas: &mut Canvas<'_, '_>) -> Px {
    let across = (MARGIN, canvas.layout.width - MARGIN);
    canvas.layout.is_slide = true;
    let rule = place_legend(canvas, across, canvas.lanes.bottom + 420) - 100;
    canvas.layout.rules.push(rule);
    canvas.layout.height = rule + 100;
    rule + 220
}

/// Places a snapshot, unless it leaves no room for the text. Returns where the text begins.
fn place_table(canvas: &mut Canvas<'_, '_>, shots: &[Shot], top: Px) -> Px {
    let bottom = tables::place_tables(canvas, shots, (MARGIN, MARGIN + TABLE_MAX.0), top);
    let layout = &mut canvas.layout;
    layout.snapshots.retain(|it| tables::width(it) <= TABLE_MAX.0 && bottom - top <= TABLE_MAX.1);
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
