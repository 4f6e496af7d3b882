//! Small multiples with plotters: one row for each series, above a common axis.

use std::ops::Range;

use plotters::prelude::{
    ChartBuilder, Circle, IntoDrawingArea, PathElement, Rectangle, SVGBackend,
};
use plotters::style::Color;
use plotters::style::text_anchor::HPos;

use super::scale::{FULL, Ticks};
use crate::svg::backend::{Area, LARGE, SMALL, color, themed, words};
use crate::svg::shapes::page;
use crate::svg::{Font, Token, count_px, cut};

const WIDTH: i32 = 960;
const MARGIN: i32 = 16;
const TOP: i32 = 92;
/// The edges of the panels, and the space between two of them.
const LEFT: i32 = 270;
const RIGHT: i32 = 760;
const GAP: i32 = 20;
/// The color of data, and that of data from the first fault on.
pub(super) const HUES: [Token; 2] = [Token::Epoch(0), Token::Epoch(1)];

type Drawn = Result<(), Box<dyn std::error::Error>>;
/// A position in a panel, from 0 to [`FULL`]; the origin is at the bottom left.
pub(super) type Point = (i32, i32);

/// A chart and its data.
#[derive(Default)]
pub(super) struct Chart {
    /// The finding.
    pub(super) title: String,
    /// What the marks mean.
    pub(super) key: &'static str,
    pub(super) axis: String,
    pub(super) ticks: Ticks,
    pub(super) row_height: i32,
    pub(super) rows: Vec<Row>,
    /// The heading of the data, after the columns that name the series.
    pub(super) columns: &'static str,
    pub(super) data: Vec<String>,
}

/// One panel with lines of text to its left and right.
#[derive(Default)]
pub(super) struct Row {
    pub(super) labels: Vec<String>,
    pub(super) notes: Vec<String>,
    /// The value at the top, if the height has a meaning.
    pub(super) top: String,
    pub(super) marks: Vec<(Mark, Token)>,
}

pub(super) enum Mark {
    Line(Vec<Point>),
    Dot(Point),
    Ring(Point),
    /// From the bottom to a height.
    Bar(Range<i32>, i32),
    Outline(Range<i32>, i32),
    /// Text above a point.
    Label(Point, String),
}

impl Chart {
    /// The names and contents of the picture and of its data.
    pub(super) fn files(&self, name: &str, subtitle: &str) -> [(String, String); 2] {
        let csv = format!("system,varied,{}\n{}\n", self.columns, self.data.join("\n"));
        [(format!("{name}.svg"), self.svg(subtitle)), (format!("{name}.csv"), csv)]
    }

    pub(super) fn svg(&self, subtitle: &str) -> String {
        let bottom = TOP + count_px(self.rows.len()) * (self.row_height + GAP);
        let height = bottom + 40;
        let mut svg = String::new();
        {
            let size = (WIDTH.unsigned_abs(), height.unsigned_abs());
            let area = SVGBackend::with_string(&mut svg, size).into_drawing_area();
            // Writing to memory cannot fail.
            let _infallible = self.draw(&area, subtitle, bottom);
        }
        let body = svg.split_once('\n').map_or("", |(_, body)| body);
        let body = themed(body).replace("</svg>\n", "").replace(" font-family=\"sans-serif\"", "");
        page((WIDTH * 10, height * 10), &self.title, &format!("{subtitle}. {}", self.key), &body)
    }

    fn draw(&self, area: &Area<'_>, subtitle: &str, bottom: i32) -> Drawn {
        let room = (WIDTH - 2 * MARGIN) * 10;
        let title = cut(&self.title, Font::new(160, 400), room);
        words(area, &title, (MARGIN, 24), (LARGE, Token::Ink, HPos::Left))?;
        for (y, text) in [(46, subtitle), (63, self.key)] {
            let text = cut(text, Font::LEGEND, room);
            words(area, &text, (MARGIN, y), (SMALL, Token::Muted, HPos::Left))?;
        }
        for (index, row) in (0..).zip(&self.rows) {
            self.draw_row(area, row, TOP + index * (self.row_height + GAP))?;
        }
        let style = (SMALL, Token::Muted, HPos::Center);
        for (x, label) in &self.ticks {
            words(area, label, (LEFT + x * (RIGHT - LEFT) / FULL, bottom - 4), style)?;
        }
        words(area, &self.axis, (i32::midpoint(LEFT, RIGHT), bottom + 18), style)
    }

    fn draw_row(&self, area: &Area<'_>, row: &Row, top: i32) -> Drawn {
        let height = self.row_height;
        let bottom = top + self.row_height;
        for (x, room, lines) in [(MARGIN, 2_150, &row.labels), (RIGHT + 16, 1_840, &row.notes)] {
            let first = top + height / 2 - 8 * (count_px(lines.len()) - 1);
            for (index, line) in (0..).zip(lines) {
                let ink = if index == 0 { Token::Ink } else { Token::Muted };
                let line = cut(line, Font::LEGEND, room);
                words(area, &line, (x, first + 16 * index), (SMALL, ink, HPos::Left))?;
            }
        }
        let rule = |points: [Point; 2], token| area.draw(&PathElement::new(points, color(token)));
        if !row.top.is_empty() {
            rule([(LEFT, top), (RIGHT, top)], Token::Grid)?;
            words(area, &row.top, (LEFT - 6, top), (SMALL, Token::Muted, HPos::Right))?;
        }
        rule([(LEFT, bottom), (RIGHT, bottom)], Token::Lane)?;
        for x in self.ticks.iter().map(|(x, _)| LEFT + x * (RIGHT - LEFT) / FULL) {
            rule([(x, bottom), (x, bottom + 4)], Token::Lane)?;
        }
        let panel = area.clone().shrink((LEFT, top), (RIGHT - LEFT + 1, height + 1));
        let chart = ChartBuilder::on(&panel).build_cartesian_2d(0..FULL, 0..FULL)?;
        let plot = chart.plotting_area();
        for (mark, token) in &row.marks {
            let ink = color(*token);
            let corners = |x: &Range<i32>, y: &i32| [(x.start, *y), (x.end, 0)];
            match mark {
                Mark::Line(it) => plot.draw(&PathElement::new(it.clone(), ink.stroke_width(2)))?,
                Mark::Dot(at) => plot.draw(&Circle::new(*at, 4, ink.filled()))?,
                Mark::Ring(at) => plot.draw(&Circle::new(*at, 4, ink))?,
                Mark::Bar(x, y) => plot.draw(&Rectangle::new(corners(x, y), ink.filled()))?,
                Mark::Outline(x, y) => plot.draw(&Rectangle::new(corners(x, y), ink))?,
                Mark::Label(at, text) => {
                    let (x, y) = plot.map_coordinate(at);
                    words(area, text, (x, y - 13), (SMALL, *token, HPos::Center))?;
                }
            }
        }
        Ok(())
    }
}
