//! The checks of charts that do not depend on a protocol.

use super::rules::kebab;
use crate::document::{Complaint, Path};
use crate::file::ChartFile;

pub(super) fn check(charts: &[ChartFile], systems: &[&str]) -> Result<(), Complaint> {
    for (index, chart) in charts.iter().enumerate() {
        let path = |field| Path::root().key("charts").index(index).key(field);
        kebab(&chart.name, &path("name"))?;
        if charts[..index].iter().any(|other| other.name == chart.name) {
            return Err(Complaint::new(&path("name"), format!("duplicate chart `{}`", chart.name)));
        }
        if chart.fact.is_none() && chart.value.is_some() {
            return Err(Complaint::new(&path("value"), "`value` requires a `fact`"));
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
