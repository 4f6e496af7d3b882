//! Several systems under the same clients and faults: one table and one picture.

mod holders;
mod listings;
mod picture;
mod reactions;
mod result;
mod strips;
mod table;

pub(crate) use result::range;
pub(crate) use table::MeasurementsJson;

use sim_engine::{Duration, FaultView};

use crate::measure::{ClientWrites, Measured, is_cut_off, separates};
use crate::report::Report;
use crate::sort::Sort;

/// One system of a comparison.
#[derive(Clone, Debug)]
pub struct Compared<'r> {
    /// The name, with details after a colon.
    pub title: String,
    /// The run.
    pub report: &'r Report,
    /// Its measurements.
    pub measured: Measured,
    /// The last fact that the scenario expects of this system.
    pub reaction: Option<String>,
}

/// The runs of all systems of a scenario with one seed.
#[derive(Clone, Debug)]
pub struct Comparison<'r> {
    /// By ascending loss; at least two.
    systems: Vec<&'r Compared<'r>>,
}

impl<'r> Comparison<'r> {
    /// Compares systems; `None` for fewer than two.
    pub fn new(systems: &'r [Compared<'r>]) -> Option<Self> {
        let mut systems: Vec<_> = systems.iter().collect();
        systems.order_by(|system| {
            (system.measured.lost.unwrap_or(u64::MAX), system.measured.stale_reads > 0)
        });
        (systems.len() > 1).then_some(Self { systems })
    }

    /// True if each system has operations of clients.
    fn has_operations(&self) -> bool {
        self.systems.iter().all(|it| !it.report.outcome.history.operations.is_empty())
    }

    /// Title and lesson. Those of the scenario describe only its expected, unchanged run.
    fn headline(&self) -> (String, &str) {
        let first = self.systems[0].report;
        let is_random = first.command.ends_with(" --randomize");
        match first.changes_text().or_else(|| is_random.then(|| "random settings".to_owned())) {
            None if self.unmet().is_empty() => (first.title.clone(), &first.lesson),
            None => (format!("{} with seed {}", first.scenario, first.outcome.seed), ""),
            Some(changes) => (format!("{} with {changes}", first.scenario), ""),
        }
    }

    fn unmet(&self) -> Vec<&str> {
        let reports = self.systems.iter().map(|system| system.report);
        reports.filter(|report| !report.is_met()).map(|report| report.system.as_str()).collect()
    }

    fn verdict(&self) -> String {
        match self.unmet().as_slice() {
            [] if self.systems.len() == 2 => "Expectation met by both systems".to_owned(),
            [] => format!("Expectation met by all {} systems", self.systems.len()),
            unmet => format!("Expectation not met by {}", unmet.join(", ")),
        }
    }
}

impl Compared<'_> {
    /// The name and its details.
    fn names(&self) -> (&str, &str) {
        self.title.split_once(": ").unwrap_or((&self.title, ""))
    }

    /// True if the first fault is a partition.
    fn has_sides(&self) -> bool {
        let view = self.measured.fault.as_ref().and_then(|fault| fault.view.as_ref());
        matches!(view, Some(FaultView::Partition { .. }))
    }

    /// The side of a client in a partition; otherwise its name.
    fn side(&self, client: &ClientWrites) -> String {
        let view = self.measured.fault.as_ref().and_then(|fault| fault.view.as_ref());
        let Some(view @ FaultView::Partition { .. }) = view else {
            return format!("client {}", client.name);
        };
        let leadership = &self.measured.leadership;
        let has_leader = leadership.old.iter().any(|old| !separates(view, client.id, *old));
        match leadership.role {
            _ if !is_cut_off(client.id, view, &self.report.trace) => "majority".to_owned(),
            Some(role) if has_leader => format!("old {role}"),
            _ => "minority".to_owned(),
        }
    }
}

/// `0`, `4.2 ms`, `240 ms`, `9.1 s`.
pub(crate) fn length(time: Duration) -> String {
    if time == Duration::ZERO { "0".to_owned() } else { time.tabular() }
}

/// A number of tenths with one decimal.
pub(crate) fn tenths(n: u64) -> String {
    format!("{}.{}", n / 10, n % 10)
}

/// `1,729`.
fn grouped(n: u64) -> String {
    if n < 1_000 { n.to_string() } else { format!("{},{:03}", grouped(n / 1_000), n % 1_000) }
}

/// A value, or a dash if it was not measured.
pub(crate) fn or_dash(text: Option<String>) -> String {
    text.unwrap_or_else(|| "–".to_owned())
}

/// The smallest of 1, 2, 5, 10, 20 and so on that is at least `least`.
pub(crate) fn round_up(least: u64) -> u64 {
    let unit = 10_u64.pow(least.max(1).ilog10());
    [1, 2, 5, 10].map(|n| unit.saturating_mul(n)).into_iter().find(|n| *n >= least).unwrap_or(least)
}

/// The label of a round time on an axis: `200 ms`, `5 s`.
pub(crate) fn tick(nanos: u64) -> String {
    length(Duration::nanos(nanos)).replace(".0 ", " ")
}
