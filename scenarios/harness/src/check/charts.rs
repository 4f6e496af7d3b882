//! The checks of charts that do not depend on a protocol.

use sim_engine::Duration;

use super::rules::kebab;
use crate::document::{Complaint, Path};
use crate::file::{ChartFile, Plot};

pub(super) fn check(charts: &[ChartFile], systems: &[&str]) -> Result<(), Complaint> {
    for (index, chart) in charts.iter().enumerate() {
        let path = |field| Path::root().key("charts").index(index).key(field);
        kebab(&chart.name, &path("name"))?;
        if charts[..index].iter().any(|other| other.name == chart.name) {
            return Err(Complaint::new(&path("name"), format!("duplicate chart `{}`", chart.name)));
        }
        if let Some((field, what)) = conflict(chart) {
            return Err(Complaint::new(&path(field), what));
        }
        for (system, value) in &chart.theory {
            let path = path("theory").key(system);
            if !systems.contains(&system.as_str()) {
                return Err(Complaint::unknown(&path, "system", system, systems.iter().copied()));
            }
            if !(0.0..=1e12).contains(value) {
                return Err(Complaint::new(&path, "`theory` must be between 0 and 10^12"));
            }
        }
    }
    Ok(())
}

/// Returns a field that has no meaning together with the others, and the reason.
fn conflict(chart: &ChartFile) -> Option<(&'static str, &'static str)> {
    let (lacks_fact, is_bar) = (chart.fact.is_none(), matches!(chart.plot, Plot::Bar));
    let needs_value = matches!(chart.plot, Plot::Histogram | Plot::Growth | Plot::Timeline);
    let rules = [
        (lacks_fact && chart.value.is_some(), "value", "`value` requires a `fact`"),
        (lacks_fact && chart.from > Duration::ZERO, "from", "`from` requires a `fact`"),
        (lacks_fact && !is_bar, "plot", "this plot requires a `fact`"),
        (needs_value && chart.value.is_none(), "plot", "this plot requires a `value`"),
        (!is_bar && !chart.theory.is_empty(), "theory", "`theory` requires the plot `bar`"),
    ];
    rules.into_iter().find_map(|(applies, field, what)| applies.then_some((field, what)))
}
