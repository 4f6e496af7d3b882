//! Charts side by side, with one row for each system or varied value.

use super::chart_cells::Cells;
use super::{HEADING, REMARK, explain};
use crate::charts::{Declared, Points, Series, Shape};
use crate::svg::sketch::{Sketch, Style};
use crate::svg::{Font, Px, Rect, Token, count_px, cut, wrap};

const LABEL: Style = Style::new(Font::TABLE, Token::Ink);
const LABEL_MAX: Px = 1_900;
/// The space between two charts.
const GAP: Px = 360;
/// The space between two rows.
const AIR: Px = 140;

/// The name of each row. One system is not named if its values are varied.
pub(super) fn labels(chart: &Declared) -> Vec<String> {
    let mut systems = chart.rows.iter().map(|(series, _)| &series.system);
    let first = systems.next();
    let is_one_system = systems.all(|system| Some(system) == first);
    let label = |series: &Series<Points>| {
        let skipped = usize::from(is_one_system && !series.varied.is_empty());
        series.labels("")[skipped..].join(", ")
    };
    chart.rows.iter().map(|(series, _)| label(series)).collect()
}

/// Where the charts begin, to the right of these labels.
pub(super) fn indent(labels: &[String]) -> Px {
    labels.iter().map(|label| LABEL.font.width(label)).max().unwrap_or(0).min(LABEL_MAX) + 200
}

/// Writes the name of a row with its middle at a height.
pub(super) fn write_label(sketch: &mut Sketch, label: &str, y: Px) {
    let lines = wrap(label, LABEL.font, LABEL_MAX, 2);
    let top = y - LABEL.font.leading() * (count_px(lines.len()) - 1) / 2;
    sketch.paragraph(&lines, (0, top), LABEL);
}

/// Bars need half the width of other plots.
const fn weight(shape: Shape) -> Px {
    if matches!(shape, Shape::Bar) { 1 } else { 2 }
}

const fn height(shape: Shape) -> Px {
    match shape {
        Shape::Bar => 340,
        Shape::Nodes | Shape::Histogram | Shape::Growth => 720,
        Shape::Timeline => 1_200,
    }
}

/// The rows become lower if the table would exceed `height_max`.
pub(in crate::figure) fn chart_table(charts: &[Declared], width: Px, height_max: Px) -> Sketch {
    let mut sketch = Sketch::default();
    let Some(first) = charts.first() else { return sketch };
    let labels = labels(first);
    let mut x = indent(&labels);
    let weights: Px = charts.iter().map(|chart| weight(chart.shape)).sum();
    let unit = (width - x - GAP * (count_px(charts.len()) - 1)) / weights;
    let heading =
        |chart: &Declared| wrap(&chart.title, HEADING.font, unit * weight(chart.shape), 3);
    let heading_lines = charts.iter().map(|chart| heading(chart).len()).max().unwrap_or(0);
    let top = 300 + HEADING.font.leading() * count_px(heading_lines);
    let has_axis = charts.iter().any(|chart| chart.shape != Shape::Bar);
    let below = if has_axis { 500 } else { 260 };
    let fitting = (height_max - top - below) / count_px(labels.len()).max(1) - AIR;
    let wanted = charts.iter().map(|chart| height(chart.shape)).max().unwrap_or(0);
    let row_height = wanted.min(fitting).max(height(Shape::Bar));
    let pitch = row_height + AIR;
    let bottom = top + pitch * count_px(labels.len()) - AIR;
    for (label, n) in labels.iter().zip(0..) {
        let y = top + pitch * n;
        sketch.line((0, y - AIR / 2), (width, y - AIR / 2), Token::Grid, 10);
        write_label(&mut sketch, label, y + row_height / 2);
    }
    for chart in charts {
        let room = unit * weight(chart.shape);
        let y = sketch.paragraph(&heading(chart), (x, 70), HEADING);
        let axis = cut(&chart.axis, REMARK.font, room);
        if chart.shape == Shape::Bar {
            sketch.write(&axis, (x, y), REMARK);
        } else {
            sketch.write(&shown_run(chart), (x, y), REMARK);
            sketch.write(&axis, (x + room / 2, bottom + 300), REMARK.centered());
        }
        let cells = Cells::of(chart);
        for (row, n) in (0..chart.rows.len()).zip(0..) {
            cells.draw(&mut sketch, row, Rect::new(x, top + pitch * n, room, row_height));
        }
        cells.draw_axis(&mut sketch, Rect::new(x, bottom, room, 0));
        x += room + GAP;
    }
    draw_key(&mut sketch, charts, bottom + below);
    sketch.of_class("concept chart")
}

/// Only bars are means: any other plot names its run if there are several.
fn shown_run(chart: &Declared) -> String {
    match chart.rows.first().map(|(series, _)| &series.runs[..]) {
        Some([first, _, ..]) => format!("seed {}", first.seed),
        Some(_) | None => String::new(),
    }
}

fn draw_key(sketch: &mut Sketch, charts: &[Declared], y: Px) {
    sketch.height = y - 120;
    let bars = charts.iter().filter(|chart| chart.shape == Shape::Bar);
    let mut rows = bars.flat_map(|chart| &chart.rows);
    let Some((series, _)) = rows.clone().next() else { return };
    let words = match series.runs.len() {
        1 => "one run".to_owned(),
        runs => format!("horizontal bar: mean of {runs} runs"),
    };
    let x = explain(sketch, (0, y), [Token::Epoch(0); 2], &words);
    if rows.any(|(_, theory)| theory.is_some()) {
        Cells::draw_theory(sketch, (x, y), 200);
        sketch.write("theoretical mean", (x + 110, y), REMARK);
    }
    sketch.height = y + 80;
}
