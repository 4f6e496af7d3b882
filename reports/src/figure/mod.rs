//! The figure: a space-time diagram of a run, computed from its trace.
//!
//! The layout is computed first, then drawn. The hue shows the epoch, the height of a bar the role.
//! Red marks faults, dashed lines lost messages, black discs the steps of the story.

mod captions;
mod choose;
mod draw;
mod layout;
mod legend;
#[cfg(test)]
mod mark_tests;
mod marks;
mod moments;
mod plan;
mod poster;
mod tables;
#[cfg(test)]
mod tests;

pub use crate::preset::{Options, Preset, Theme};

use crate::report::Report;
use crate::svg::Px;
use layout::{Canvas, Layout};

/// A rendered figure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Figure {
    /// The SVG document.
    pub svg: String,
    /// Labels that did not fit. The titles of their arrows contain the text.
    pub labels_omitted: Vec<String>,
    /// Overlapping labels and marks.
    pub collisions: Vec<String>,
}

/// Renders a run; on a poster, with the run it is compared to.
pub fn render(report: &Report, options: &Options) -> Figure {
    let figure = drawn(report, options);
    let svg = match options.theme {
        Theme::Auto => return figure,
        Theme::Light => crate::svg::without_rules(&figure.svg),
        Theme::Dark => crate::svg::darkened(&figure.svg),
    };
    Figure { svg, ..figure }
}

fn drawn(report: &Report, options: &Options) -> Figure {
    if let Some(contrast) = report.contrast.as_ref().filter(|_| options.preset == Preset::Poster) {
        return poster::render(report, contrast, options);
    }
    // A poster without a second run is an ordinary figure.
    let is_alone = options.preset == Preset::Poster;
    let preset = if is_alone { Preset::Figure } else { options.preset };
    let layout = lay_out(report, preset);
    let svg = draw::draw(&[(&layout, 0)], &options.id_prefix);
    let collisions = layout.collisions();
    Figure { svg, labels_omitted: layout.omitted, collisions }
}

/// Computes the layout, with the first density at which all labels fit.
pub(crate) fn lay_out(report: &Report, preset: Preset) -> Layout {
    plan::best(&[report], preset).into_iter().next().unwrap_or_default()
}

/// Sets the heights that depend on the number of title lines.
fn set_heights(canvas: &mut Canvas<'_, '_>) {
    let titles = crate::svg::count_px(canvas.layout.title.len().max(1));
    let subtitles = crate::svg::count_px(canvas.layout.subtitle.len().max(1));
    let axis_y = 900 + 260 * (titles - 1) + 170 * (subtitles - 1);
    let brackets = if marks::has_brackets(canvas.scene) { 260 } else { 0 };
    let top = axis_y + 140 + brackets;
    for lane in &mut canvas.lanes.list {
        lane.y += top;
    }
    canvas.lanes.bottom += top;
    canvas.layout.axis.y = axis_y;
    canvas.layout.axis.knots.clone_from(&canvas.axis.knots);
    canvas.layout.axis.grid = (axis_y + 140, canvas.lanes.bottom);
    canvas.layout.axis.ticks = layout::ticks(&canvas.axis);
    canvas.layout.axis.breaks =
        canvas.axis.breaks().map(|(from, to)| layout::mid(from, to)).collect();
    canvas.layout.lanes = canvas.lanes.list.clone();
    let bottom = canvas.lanes.bottom;
    canvas.obstacles.bounds.y = axis_y + 80;
    canvas.obstacles.bounds.h = bottom - axis_y;
}

/// Places everything in the plot: fixed marks first, movable labels last.
fn place_plot(canvas: &mut Canvas<'_, '_>, report: &Report, shots: &[tables::Shot]) {
    let (axis_y, bottom) = (canvas.layout.axis.y, canvas.lanes.bottom);
    tables::place_lines(canvas, shots);
    marks::place_bars(canvas);
    marks::place_walls(canvas);
    marks::place_bands(canvas);
    marks::place_brackets(canvas, axis_y + 230);
    marks::place_node_faults(canvas);
    let outside = marks::place_ops(canvas);
    let pending = marks::place_arrows(canvas);
    marks::name_ops(canvas, &outside);
    marks::place_diamonds(canvas);
    marks::place_violations(canvas, (axis_y + 60, bottom));
    marks::place_words(canvas);
    marks::place_discs(canvas);
    marks::name_violations(canvas, report);
    marks::guard_edges(canvas);
    marks::place_lost_names(canvas, &pending.lost);
    marks::place_timers(canvas);
    marks::place_stored(canvas);
    marks::name_node_faults(canvas);
    marks::place_chain(canvas);
    marks::name_walls(canvas);
    let (tags, omitted) = layout::place(&mut canvas.obstacles, pending.labels);
    canvas.layout.tags.extend(tags);
    canvas.layout.omitted.extend(omitted);
    marks::place_folds(canvas);
    marks::shade_grounds(canvas);
}

/// Places the blocks below the plot.
fn place_blocks(
    canvas: &mut Canvas<'_, '_>,
    report: &Report,
    preset: Preset,
    shots: &[tables::Shot],
) {
    if preset == Preset::Slide {
        return place_slide(canvas, shots);
    }
    let mut y = canvas.lanes.bottom + 200;
    if !shots.is_empty() {
        y = tables::place_tables(canvas, shots, y + 200) + 60;
    }
    if !canvas.story.steps.is_empty() {
        y += 160;
        canvas.layout.rules.push(y);
        y = captions::place_captions(canvas, preset.columns(), y + 260);
    }
    let across = (captions::MARGIN, canvas.layout.width - captions::MARGIN);
    let under = legend::place_legend(canvas, across, y + 290);
    // Both runs of a poster share one legend, which is placed below them.
    if preset != Preset::Poster {
        canvas.layout.rules.push(y);
        y = under;
    }
    y = captions::place_footer(canvas, report, y);
    canvas.layout.height = y + 200;
}

/// A slide has a legend and the main captions beside one snapshot.
fn place_slide(canvas: &mut Canvas<'_, '_>, shots: &[tables::Shot]) {
    let top = canvas.lanes.bottom + 200;
    let (mut left, mut bottom) = (captions::MARGIN, top);
    if !shots.is_empty() {
        bottom = tables::place_tables(canvas, shots, top + 200);
        let tables = canvas.layout.snapshots.iter();
        left = tables.map(|table| table.x + tables::width(table)).fold(left, Px::max) + 600;
    }
    let right = canvas.layout.width - captions::MARGIN;
    let under = legend::place_legend(canvas, (left, right), top + 290);
    captions::place_slide_captions(canvas, (left, right), under + 150);
    canvas.layout.height = bottom.max(under) + 60;
    canvas.layout.is_slide = true;
}
