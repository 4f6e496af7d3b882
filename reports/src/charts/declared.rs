//! Charts that a scenario declares: numbers from its facts, with one row for each system.

use std::collections::BTreeSet;
use std::fmt::Write;

use super::Series;
use super::plot::{Chart, HUES, Mark, Row};
use super::scale::{FULL, linear_ticks, percentile, share};
use crate::comparison::{or_dash, range, round_up, tenths};
use crate::lang::{columns, padded, translate};
use crate::measure::count;
use crate::svg::Token;

/// The largest number of curves in a row.
const CURVES_MAX: usize = 12;
/// The largest number of labeled columns.
const LABELS_MAX: u64 = 14;

/// How points are drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// A run has at most one point, with `y` in hundredths: a bar for the mean of all runs.
    Bar,
    /// A column for each point of the first run; `x` is a node.
    Nodes,
    /// A column for each point of the first run.
    Histogram,
    /// A curve for each run.
    Growth,
    /// A dot for each point of the first run; `y` is a node.
    Timeline,
}

/// The points of one run.
#[derive(Clone, Debug)]
pub struct Points {
    /// The seed.
    pub seed: u64,
    /// `x` and `y`.
    pub points: Vec<(u64, u64)>,
}

/// A chart with its data.
#[derive(Clone, Debug)]
pub struct Declared {
    /// The name of its files.
    pub name: String,
    /// What it shows.
    pub title: String,
    /// The label of the horizontal axis.
    pub axis: String,
    /// How it is drawn.
    pub shape: Shape,
    /// The names of the nodes that points refer to.
    pub nodes: Vec<String>,
    /// The systems, each with its theoretical value in hundredths.
    pub rows: Vec<(Series<Points>, Option<u64>)>,
}

/// Hundredths with at most one decimal.
pub(crate) fn decimal(hundredths: u64) -> String {
    tenths(hundredths.saturating_add(5) / 10).trim_end_matches(".0").to_owned()
}

/// Keeps a count constant until just before its next increase. A direct line would show growth
/// where there was none, as during a partition.
pub(crate) fn with_plateaus(points: &[(u64, u64)]) -> impl Iterator<Item = (u64, u64)> {
    points.iter().enumerate().flat_map(|(at, &(x, y))| {
        let next = points.get(at + 1).filter(|next| next.0 > x + 1);
        [(x, y)].into_iter().chain(next.map(|next| (next.0 - 1, y)))
    })
}

impl Series<Points> {
    fn values(&self) -> Vec<u64> {
        let mut all: Vec<_> = self.runs.iter().flat_map(|run| &run.points).map(|it| it.1).collect();
        all.sort_unstable();
        all
    }

    /// The mean `y` of all points.
    pub fn mean(&self) -> Option<u64> {
        let values = self.values();
        values.iter().copied().fold(0, u64::saturating_add).checked_div(count(values.iter()))
    }

    /// The mean, and the number of runs that it covers if some have no value.
    fn mean_text(&self) -> String {
        let mean = or_dash(self.mean().map(decimal));
        let n = self.values().len();
        let runs = self.runs.len();
        if (1..runs).contains(&n) { format!("{mean} in {n} of {runs} runs") } else { mean }
    }
}

impl Declared {
    /// The numbers of a bar chart, for the terminal.
    pub fn text(&self) -> Option<String> {
        let label = |series: &Series<Points>| series.labels("").join(" ");
        let width =
            self.rows.iter().map(|(series, _)| columns(&translate(&label(series)))).max()?;
        let mut text = format!("{} ({})\n", translate(&self.title), translate(&self.axis));
        for (series, theory) in &self.rows {
            let mean = series.mean_text();
            let mean = translate(&mean);
            let theory = theory
                .map(|it| format!("  {} {}", translate("theory"), decimal(it)))
                .unwrap_or_default();
            let _infallible =
                writeln!(text, "  {} {mean:>8}{theory}", padded(&label(series), width));
        }
        (self.shape == Shape::Bar).then_some(text)
    }

    /// The range of a bar chart in one sentence, for the terminal.
    pub fn result(&self) -> Option<String> {
        if self.shape != Shape::Bar {
            return None;
        }
        let means = self.rows.iter().filter_map(|(series, _)| {
            Some((translate(&series.labels("").join(" ")).into_owned(), series.mean()?))
        });
        let measure = format!("{} ({})", translate(&self.title), translate(&self.axis));
        range(&measure, &means.collect::<Vec<_>>(), decimal)
    }

    /// The names and contents of the picture and of its data.
    pub fn files(&self, subtitle: &str) -> [(String, String); 2] {
        let chart = match self.shape {
            Shape::Bar => self.bars(),
            Shape::Nodes | Shape::Histogram => self.columns(),
            Shape::Growth => self.curves(),
            Shape::Timeline => self.timeline(),
        };
        let title = self.title.clone();
        let axis = self.axis.clone();
        Chart { title, axis, data: self.data(), ..chart }.files(&self.name, subtitle)
    }

    fn data(&self) -> Vec<String> {
        let mut data = Vec::new();
        for (series, _) in &self.rows {
            for Points { seed, points } in &series.runs {
                data.extend(points.iter().map(|(x, y)| match self.shape {
                    Shape::Bar => series.record(&[seed, &format!("{}.{:02}", y / 100, y % 100)]),
                    Shape::Nodes => series.record(&[seed, &self.node(*x), y]),
                    Shape::Timeline => series.record(&[seed, x, &self.node(*y)]),
                    Shape::Histogram | Shape::Growth => series.record(&[seed, x, y]),
                }));
            }
        }
        data
    }

    pub(crate) fn node(&self, index: u64) -> String {
        usize::try_from(index).ok().and_then(|at| self.nodes.get(at)).cloned().unwrap_or_default()
    }

    /// The largest `x` and `y` in the first runs.
    pub(crate) fn extent(&self, runs: usize) -> (u64, u64) {
        let runs = self.rows.iter().flat_map(|(series, _)| series.runs.iter().take(runs));
        runs.flat_map(|run| &run.points).fold((0, 0), |(x, y), it| (x.max(it.0), y.max(it.1)))
    }

    /// Draws the first runs of each system.
    fn panels(&self, runs: usize, draw: impl Fn(&[(u64, u64)], &mut Row)) -> Vec<Row> {
        let panel = |(series, _): &(Series<Points>, _)| {
            let mut row = Row { labels: series.labels(""), ..Row::default() };
            series.runs.iter().take(runs).for_each(|run| draw(&run.points, &mut row));
            row
        };
        self.rows.iter().map(panel).collect()
    }

    fn bars(&self) -> Chart {
        let theories = self.rows.iter().filter_map(|(_, theory)| *theory);
        let end = theories.fold(self.extent(usize::MAX).1.max(100), u64::max);
        let end = end.checked_next_multiple_of(round_up(end / 6)).unwrap_or(end);
        let row = |(series, theory): &(Series<Points>, Option<u64>)| {
            let values = series.values();
            let mean = series.mean();
            let at = |value| (share(value, end), FULL / 2);
            let range = [5, 95].into_iter().filter_map(|p| percentile(&values, p)).map(at);
            let bar = Mark::Bar(0..at(mean.unwrap_or(0)).0, FULL);
            let mut marks = vec![(bar, HUES[0]), (Mark::Line(range.collect()), Token::Ink)];
            marks.extend(theory.map(|it| (Mark::Dot(at(it)), HUES[1])));
            let mut notes = vec![series.mean_text()];
            notes.extend(theory.map(|it| format!("theory {}", decimal(it))));
            Row { labels: series.labels(""), notes, marks, ..Row::default() }
        };
        let key = if self.rows.iter().any(|(series, _)| series.runs.len() > 1) {
            "Bar: mean of the runs; line: p5 to p95; dot: theory, where stated"
        } else {
            "Bar: this run; dot: theoretical mean of many runs, where stated"
        };
        Chart {
            key,
            ticks: linear_ticks(end, decimal),
            row_height: 22,
            rows: self.rows.iter().map(row).collect(),
            columns: "seed,value",
            ..Chart::default()
        }
    }

    fn columns(&self) -> Chart {
        let (last, top) = self.extent(1);
        let has_nodes = self.shape == Shape::Nodes;
        let n = last + 1;
        let at = |x: u64, tenth: u64| share(x * 10 + tenth, n * 10);
        let label = |x| (at(x, 5), if has_nodes { self.node(x) } else { x.to_string() });
        let step = round_up(n.div_ceil(LABELS_MAX));
        let rows = self.panels(1, |points, row| {
            let top =
                if has_nodes { top } else { points.iter().map(|it| it.1).max().unwrap_or(top) };
            for &(x, y) in points {
                let height = share(y, top) * if step == 1 { 8 } else { 10 } / 10;
                row.marks.push((Mark::Bar(at(x, 1)..at(x, 9), height), HUES[0]));
                if step == 1 {
                    row.marks.push((Mark::Label((at(x, 5), height), y.to_string()), Token::Muted));
                } else {
                    row.top = top.to_string();
                }
            }
        });
        Chart {
            key: "Columns: the first seed",
            ticks: (0..=last / step).map(|x| label(x * step)).collect(),
            row_height: 70,
            rows,
            columns: if has_nodes { "seed,node,value" } else { "seed,value,count" },
            ..Chart::default()
        }
    }

    fn curves(&self) -> Chart {
        let (end, top) = self.extent(CURVES_MAX);
        let rows = self.panels(CURVES_MAX, |points, row| {
            let line: Vec<_> =
                with_plateaus(points).map(|(x, y)| (share(x, end), share(y, top))).collect();
            let last = line.last().map(|it| (Mark::Dot(*it), HUES[1]));
            row.marks.insert(0, (Mark::Line(line), HUES[0]));
            row.marks.extend(last);
            row.top = top.to_string();
        });
        Chart {
            key: "One curve for each of the first seeds; dot: its last increase",
            ticks: linear_ticks(end, |x| x.to_string()),
            row_height: 80,
            rows,
            columns: "seed,value,count_so_far",
            ..Chart::default()
        }
    }

    fn timeline(&self) -> Chart {
        let (end, last) = self.extent(1);
        let rows = self.panels(1, |points, row| {
            let mut named = BTreeSet::new();
            for &(x, node) in points {
                let at = (share(x, end), FULL - share(4 * node + 3, 4 * last + 4));
                row.marks.push((Mark::Dot(at), HUES[0]));
                if named.insert(node) && last < 6 {
                    row.marks.push((Mark::Label(at, self.node(node)), Token::Muted));
                }
            }
        });
        Chart {
            key: "One line of dots for each node, in the first seed",
            ticks: linear_ticks(end, |x| x.to_string()),
            row_height: 140,
            rows,
            columns: "seed,value,node",
            ..Chart::default()
        }
    }
}
