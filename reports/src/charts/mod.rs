//! Charts of measured runs, each with its data as CSV.

mod costs;
mod declared;
mod failovers;
mod outages;
mod plot;
mod scale;
pub mod values;

pub use declared::{Declared, Points, Shape};
pub(crate) use declared::{decimal, with_plateaus};

use sim_engine::Duration;

use crate::measure::Measured;
use crate::words::Millis;

/// The runs of one system with one combination of varied values.
#[derive(Clone, Debug)]
pub struct Series<Run = Measured> {
    /// The name of the system.
    pub system: String,
    /// The varied values, each `PATH=VALUE`.
    pub varied: Vec<String>,
    /// One run for each seed.
    pub runs: Vec<Run>,
}

/// The names and contents of the files of all charts that have data.
pub fn files(series: &[Series], subtitle: &str) -> Vec<(String, String)> {
    let charts = [
        ("election-time", failovers::election_time(series)),
        ("failover-tradeoff", failovers::tradeoff(series)),
        ("availability", outages::availability(series)),
        ("recovery-time", outages::recovery_time(series)),
        ("commit-latency", costs::commit_latency(series)),
        ("replication-lag", costs::replication_lag(series)),
        ("messages-per-operation", costs::messages(series)),
    ];
    let charts = charts.into_iter().filter(|(_, chart)| !chart.data.is_empty());
    charts.flat_map(|(name, chart)| chart.files(name, subtitle)).collect()
}

impl<Run> Series<Run> {
    /// The system with an addition, and the varied values with the last parts of their paths.
    pub(crate) fn labels(&self, addition: &str) -> Vec<String> {
        let varied: Vec<&str> = self.varied.iter().map(|change| shortened(change)).collect();
        let lines = [format!("{}{addition}", self.system), varied.join(" ")];
        lines.into_iter().filter(|line| !line.is_empty()).collect()
    }

    /// A line of CSV that begins with the name of the series.
    fn record(&self, fields: &[&dyn std::fmt::Display]) -> String {
        let names = [self.system.clone(), self.varied.join(" ")].into_iter();
        let fields = names.chain(fields.iter().map(ToString::to_string));
        fields.map(cell).collect::<Vec<_>>().join(",")
    }
}

/// A field of CSV. An apostrophe keeps a spreadsheet from taking a text for a formula.
fn cell(mut text: String) -> String {
    let digits = text.strip_prefix('-').unwrap_or(&text);
    let is_number = digits.chars().all(|c| c.is_ascii_digit() || c == '.');
    let begins_formula = |part: &str| part.trim_start().starts_with(['=', '+', '-', '@']);
    if !is_number && begins_formula(&text) {
        text.insert(0, '\'');
    }
    // Some spreadsheets also end a cell at a semicolon or a tab.
    let ends = text.match_indices([';', '\t', '\r', '\n']).map(|(at, _)| at + 1);
    let starts: Vec<usize> = ends.filter(|at| begins_formula(&text[*at..])).collect();
    starts.into_iter().rev().for_each(|at| text.insert(at, '\''));
    let is_plain = !text.contains([',', '"', '\n', '\r']);
    if is_plain { text } else { format!("\"{}\"", text.replace('"', "\"\"")) }
}

fn shortened(change: &str) -> &str {
    let path = change.split('=').next().unwrap_or_default();
    &change[path.rfind('.').map_or(0, |dot| dot + 1)..]
}

/// A time in CSV; empty if it never happened.
fn millis(nanos: u64) -> String {
    if nanos == u64::MAX { String::new() } else { Millis::from(Duration::nanos(nanos)).to_string() }
}

/// A title with the lowest and the highest value of the rows.
fn finding(what: &str, values: &[u64], text: fn(u64) -> String) -> String {
    match (values.iter().copied().min().map(text), values.iter().copied().max().map(text)) {
        (Some(low), Some(high)) if low != high => format!("{what} ranges from {low} to {high}"),
        (Some(value), _) => format!("{what} is {value}"),
        (None, _) => what.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cell_is_a_number_or_text_and_never_a_formula() {
        for (text, expected) in [
            ("-2.5", "-2.5"),
            ("raft+pre-vote", "raft+pre-vote"),
            ("=1+1", "'=1+1"),
            ("-2+3", "'-2+3"),
            (" @SUM(A1,B1)", "\"' @SUM(A1,B1)\""),
            ("a;+1", "a;'+1"),
        ] {
            assert_eq!(cell(text.to_owned()), expected);
        }
    }
}
