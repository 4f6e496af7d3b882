//! The plots of one chart, one for each of its rows, on a common scale.

use super::REMARK;
use crate::charts::{Declared, Shape, decimal, with_plateaus};
use crate::comparison::{or_dash, round_up};
use crate::svg::sketch::{Point, Sketch, Style};
use crate::svg::{Element, Font, Px, Rect, Token, clamp_px, path};

const DATA: Token = Token::Epoch(0);
const THEORY: Token = Token::Epoch(1);
const VALUE: Style = Style::new(Font::TABLE, Token::Ink);
const SMALL: Style = Style::new(Font::AXIS, Token::Muted);
const BAR_HEIGHT: Px = 240;
/// The room beside a curve or dots, for a number or a name.
const BESIDE: Px = 450;

/// A chart with the extent of its data.
pub(super) struct Cells<'c> {
    chart: &'c Declared,
    last_x: u64,
    top_y: u64,
}

/// The part of a length that a value has of a whole.
fn part(length: Px, value: u64, whole: u64) -> Px {
    let part = i128::from(length) * i128::from(value) / i128::from(whole.max(1));
    clamp_px(i64::try_from(part).unwrap_or(0))
}

/// Hundredths; large values have no decimal.
fn rounded(hundredths: u64) -> String {
    decimal(if hundredths < 10_000 {
        hundredths
    } else {
        hundredths.saturating_add(50) / 100 * 100
    })
}

impl<'c> Cells<'c> {
    pub(super) fn of(chart: &'c Declared) -> Self {
        let (last_x, top_y) = chart.extent(1);
        Self { chart, last_x, top_y }
    }

    pub(super) fn draw(&self, sketch: &mut Sketch, row: usize, area: Rect) {
        let first_run = self.chart.rows[row].0.runs.first();
        let points = first_run.map_or(&[][..], |run| &run.points);
        match self.chart.shape {
            Shape::Bar => self.bar(sketch, row, area),
            Shape::Nodes | Shape::Histogram => self.columns(sketch, points, area),
            Shape::Growth => self.curve(sketch, points, area),
            Shape::Timeline => self.dots(sketch, points, area),
        }
    }

    pub(super) fn draw_theory(sketch: &mut Sketch, (x, y): Point, height: Px) {
        sketch.line((x, y - height / 2), (x, y + height / 2), Token::Bg, 50);
        sketch.line((x, y - height / 2), (x, y + height / 2), THEORY, 26);
    }

    /// The words beside a bar: its value, and below it what is needed to judge that.
    fn words(&self, row: usize) -> [String; 2] {
        let (series, theory) = &self.chart.rows[row];
        let runs = series.runs.len();
        let valued = series.runs.iter().filter(|run| !run.points.is_empty()).count();
        let remark = if (1..runs).contains(&valued) {
            format!("in {valued} of {runs} runs")
        } else {
            theory.map(|value| format!("theory {}", rounded(value))).unwrap_or_default()
        };
        [or_dash(series.mean().map(rounded)), remark]
    }

    fn bar(&self, sketch: &mut Sketch, row: usize, area: Rect) {
        let rows = &self.chart.rows;
        let greatest = rows.iter().filter_map(|(series, theory)| series.mean().max(*theory)).max();
        let widths = (0..rows.len())
            .map(|row| self.words(row))
            .map(|[value, remark]| VALUE.font.width(&value).max(SMALL.font.width(&remark)));
        let length = (area.w - widths.max().unwrap_or(0) - 90).max(100);
        let x =
            |value: Option<u64>| area.x + part(length, value.unwrap_or(0), greatest.unwrap_or(0));
        let (series, theory) = &rows[row];
        let y = area.mid_y();
        let width = x(series.mean()) - area.x;
        if width > 0 {
            sketch.tile(Rect::new(area.x, y - BAR_HEIGHT / 2, width, BAR_HEIGHT), DATA, DATA);
        }
        if theory.is_some() {
            Self::draw_theory(sketch, (x(*theory), y), BAR_HEIGHT + 90);
        }
        let [value, remark] = self.words(row);
        let left = x(series.mean().max(*theory)) + 80;
        let shift = if remark.is_empty() { 0 } else { 75 };
        sketch.write(&value, (left, y - shift), VALUE);
        sketch.write(&remark, (left, y + shift + 10), SMALL);
    }

    /// The middle of a column.
    fn column_x(&self, x: u64, area: Rect) -> Px {
        area.x + part(area.w, 2 * x + 1, 2 * self.last_x + 2)
    }

    fn columns(&self, sketch: &mut Sketch, points: &[(u64, u64)], area: Rect) {
        let pitch = part(area.w, 1, self.last_x + 1);
        let width = (pitch * 7 / 10).max(10);
        let has_numbers = SMALL.font.width(&self.top_y.to_string()) <= pitch;
        for &(x, y) in points {
            let middle = self.column_x(x, area);
            let height = part(area.h - 170, y, self.top_y);
            let top = area.bottom() - height;
            let column = Rect::new(middle - width / 2, top, width, height);
            sketch.put(crate::svg::shapes::rect(column).fill(DATA));
            if has_numbers {
                sketch.write(&y.to_string(), (middle, top - 85), SMALL.centered());
            }
        }
    }

    /// The position of a value of a curve or of dots.
    fn value_x(&self, x: u64, area: Rect) -> Px {
        area.x + BESIDE + part(area.w - 2 * BESIDE, x, self.last_x)
    }

    fn curve(&self, sketch: &mut Sketch, points: &[(u64, u64)], area: Rect) {
        let place =
            |(x, y)| (self.value_x(x, area), area.bottom() - part(area.h - 60, y, self.top_y));
        let Some(&last) = points.last() else { return };
        let corners: Vec<Point> = with_plateaus(points).map(place).collect();
        let curve = Element::new("path").attr("d", &path(&corners, false));
        sketch.put(curve.attr("fill", "none").stroke(DATA, 24));
        let (x, y) = place(last);
        sketch.disc((x, y), 35, DATA, DATA);
        sketch.write(&last.1.to_string(), (x + 90, y), VALUE);
    }

    /// One line of dots for each node.
    fn dots(&self, sketch: &mut Sketch, points: &[(u64, u64)], area: Rect) {
        let y = |node: u64| area.y + part(area.h, 2 * node + 1, 2 * self.top_y + 2);
        if part(area.h, 1, self.top_y + 1) >= REMARK.font.height() {
            for node in 0..=self.top_y {
                sketch.write(&self.chart.node(node), (area.x, y(node)), REMARK);
            }
        }
        for &(x, node) in points {
            sketch.disc((self.value_x(x, area), y(node)), 22, DATA, DATA);
        }
    }

    /// Labels the values below the last row. Bars have their numbers beside them.
    pub(super) fn draw_axis(&self, sketch: &mut Sketch, area: Rect) {
        let shape = self.chart.shape;
        if shape == Shape::Bar {
            return;
        }
        let name = |x: u64| if shape == Shape::Nodes { self.chart.node(x) } else { x.to_string() };
        let is_columns = matches!(shape, Shape::Nodes | Shape::Histogram);
        let label_width = SMALL.font.width(&name(self.last_x)) + if is_columns { 60 } else { 400 };
        let fitting = u64::try_from(area.w / label_width).unwrap_or(0).max(1);
        let step = round_up((self.last_x + 1).div_ceil(fitting));
        sketch.line((area.x, area.y), (area.right(), area.y), Token::Lane, 10);
        for value in (0..=self.last_x / step).map(|n| n * step) {
            let x = if is_columns { self.column_x(value, area) } else { self.value_x(value, area) };
            sketch.line((x, area.y), (x, area.y + 40), Token::Lane, 10);
            sketch.write(&name(value), (x, area.y + 130), SMALL.centered());
        }
    }
}
