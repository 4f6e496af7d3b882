//! The measurements of a comparison as text and as JSON.

use std::collections::BTreeMap;
use std::fmt::Write;

use serde::Serialize;
use sim_engine::Status;

use super::holders::HoldersJson;
use super::listings::ListingsJson;
use super::reactions::REACTIONS;
use super::{Compared, Comparison, grouped, length, or_dash, tenths};
use crate::lang::{self, translate};
use crate::measure::{Cost, Measured, WriteState};
use crate::program::as_called;
use crate::words::Millis;

/// The two lines of a heading, and the cell of a system.
pub(super) type Column = (&'static str, &'static str, fn(&Compared<'_>) -> String);

const EFFECTS: [Column; 5] = [
    ("acknowledged", "writes lost", |it| or_dash(it.measured.lost.map(grouped))),
    ("unknown", "outcomes", |it| grouped(it.measured.unknown)),
    ("time without writes", "for each client", |it| {
        let clients = it.measured.clients.iter();
        let times = clients
            .map(|it| format!("{} {:>6}", it.name, length(it.time(WriteState::Unavailable))));
        times.collect::<Vec<_>>().join("  ")
    }),
    ("stale", "reads", |it| grouped(it.measured.stale_reads)),
    ("two leaders", "at once", |it| {
        let leadership = &it.measured.leadership;
        let ms = grouped(leadership.two_leaders().as_millis());
        or_dash(leadership.role.map(|_| format!("{ms} ms")))
    }),
];

const COSTS: [Column; 5] = [
    ("messages per", "operation", |it| or_dash(each(&it.measured, |cost| cost.messages))),
    ("bytes per", "operation", |it| or_dash(each(&it.measured, |cost| cost.bytes))),
    ("forced writes", "per operation", |it| or_dash(each(&it.measured, |cost| cost.forced_writes))),
    ("invariants", "held", |it| invariants(it, Status::Held).len().to_string()),
    ("", "violated", |it| invariants(it, Status::Violated).len().to_string()),
];

/// An amount per operation before the first fault.
pub(super) fn each(measured: &Measured, amount: fn(&Cost) -> u64) -> Option<String> {
    let [cost, _] = &measured.costs;
    cost.tenths_each(amount(cost)).map(tenths)
}

/// Translates the two lines of a heading, which are one entry.
pub(super) fn heading(lines: [&str; 2]) -> [String; 2] {
    let text = lang::template(&lines.join("\n"));
    let (above, below) = text.split_once('\n').unwrap_or(("", &text));
    [above, below].map(str::to_owned)
}

fn invariants(system: &Compared<'_>, status: Status) -> Vec<&'static str> {
    let all = system.report.outcome.invariants.iter();
    all.filter(|it| it.status() == status).map(|it| it.name).collect()
}

impl Comparison<'_> {
    /// The table for a terminal.
    pub fn text(&self) -> String {
        let mut out = format!("{}\n\n{}\n", translate(&self.headline().0), self.blocks());
        for system in &self.systems {
            let violated = invariants(system, Status::Violated).join(", ");
            let violated = (!violated.is_empty()).then(|| format!("violated: {violated}"));
            let spans = system.report.outcome.measurements.spans.iter().map(|(name, time)| {
                let name = name.trim_end_matches("_ms").replace('_', " ");
                format!("{name} for {}, summed over all nodes and operations", length(*time))
            });
            for note in violated.into_iter().chain(spans).chain(system.report.unmet()) {
                let _infallible = writeln!(out, "  {}: {}", system.report.system, translate(&note));
            }
        }
        let command = as_called(&self.systems[0].report.full_command());
        let colon = if lang::current().is_some() { "：" } else { ": " };
        let repeat = format!("{}{colon}{command}", translate("Repeat"));
        // Like the lesson, a result belongs to the expected, unchanged run.
        let result = match self.result() {
            Some(result) if !self.headline().1.is_empty() => result,
            _ => String::new(),
        };
        format!("{out}\n{result}{}\n{repeat}\n", translate(&self.verdict()))
    }

    fn blocks(&self) -> String {
        if self.has_holders() {
            return self.holders_text();
        }
        if self.has_listings() {
            return self.listings_text();
        }
        if !self.has_operations() {
            let note = "Times and messages, with heartbeats, are counted from the first fault.";
            return format!("{}\n{}", self.block(&REACTIONS), translate(note));
        }
        let note =
            "Costs are those before the first fault, with heartbeats and the messages of clients.";
        format!("{}\n{}\n{}", self.block(&EFFECTS), self.block(&COSTS), translate(note))
    }

    pub(super) fn block(&self, columns: &[Column]) -> String {
        let cells = |(above, below, cell): &Column| {
            let heading = heading([above, below]).into_iter();
            let cells: Vec<_> = heading.chain(self.systems.iter().map(|it| cell(it))).collect();
            (cells.iter().map(|cell| lang::columns(cell)).max().unwrap_or(0), cells)
        };
        let gap = |cell: &str, width| " ".repeat(width - lang::columns(cell));
        let (width, names) = cells(&("", "system", |it| it.report.system.clone()));
        let mut lines: Vec<String> =
            names.iter().map(|name| format!("  {name}{}", gap(name, width))).collect();
        for (width, column) in columns.iter().map(cells) {
            for (line, cell) in lines.iter_mut().zip(column) {
                let _infallible = write!(line, "   {}{cell}", gap(&cell, width));
            }
        }
        lines.iter().flat_map(|line| [line.trim_end(), "\n"]).collect()
    }
}

/// What a comparison adds to the `measurements` of an outcome.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct MeasurementsJson {
    unknown_outcomes: u64,
    without_writes_ms: BTreeMap<String, Millis>,
    stale_reads: u64,
    messages_per_operation: Option<f64>,
    bytes_per_operation: Option<f64>,
    forced_writes_per_operation: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    lock: Option<HoldersJson>,
    #[serde(skip_serializing_if = "Option::is_none")]
    listings: Option<ListingsJson>,
}

impl From<&Measured> for MeasurementsJson {
    fn from(measured: &Measured) -> Self {
        let number = |amount| each(measured, amount)?.parse().ok();
        let clients = measured.clients.iter();
        let outages = clients.map(|it| (it.name.clone(), it.time(WriteState::Unavailable).into()));
        Self {
            unknown_outcomes: measured.unknown,
            without_writes_ms: outages.collect(),
            stale_reads: measured.stale_reads,
            messages_per_operation: number(|cost| cost.messages),
            bytes_per_operation: number(|cost| cost.bytes),
            forced_writes_per_operation: number(|cost| cost.forced_writes),
            lock: measured.holders.as_ref().map(HoldersJson::from),
            listings: measured.listings.as_ref().map(ListingsJson::from),
        }
    }
}
