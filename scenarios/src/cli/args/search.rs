//! `--search`, which stands for a change of `chaos.search`, and what a seed has drawn.

use partitura::Scenario;
use partitura::internal::document::Problem;
use partitura::internal::run::Randomized;

use super::Detail;

#[derive(Clone, Debug, Default, clap::Args)]
pub(crate) struct SearchArguments {
    /// How hard to search with the scenario's own settings: plain, aimed or wide
    #[arg(long, value_name = "LEVEL", hide_possible_values = true)]
    #[arg(value_parser = ["plain", "aimed", "wide"])]
    search: Option<String>,
}

impl SearchArguments {
    pub(in crate::cli) const fn is_given(&self) -> bool {
        self.search.is_some()
    }

    /// The arguments of `--set`, followed by this change. The scenario must have random faults.
    pub(in crate::cli) fn after(
        &self,
        sets: &[String],
        scenario: &Scenario,
    ) -> Result<Vec<String>, Problem> {
        let Some(level) = &self.search else { return Ok(sets.to_vec()) };
        let change = scenario.clone().with_sets(sets)?.search_change(level)?;
        Ok([sets, &[change]].concat())
    }

    /// The same for one of many scenarios: a script stays as it is.
    pub(in crate::cli) fn where_random(&self, sets: &[String], scenario: &Scenario) -> Vec<String> {
        self.after(sets, scenario).unwrap_or_else(|_| sets.to_vec())
    }
}

/// Notes with the fields that the seed has drawn.
pub(in crate::cli) fn drawn(systems: &[Randomized], detail: Detail) -> String {
    let mut lines = Vec::new();
    for system in systems {
        let name = &system.prepared.system;
        let changes = system.changes.iter().filter(|(path, _)| path != "chaos.search");
        if detail == Detail::Full {
            lines.extend(changes.map(|(path, value)| match value.as_array() {
                Some(steps) if path == "steps" => {
                    format!("{name}: {} steps with commands or aimed faults\n", steps.len())
                }
                _ => format!("{name}: {path}={value}\n"),
            }));
        } else if changes.count() > 0 {
            lines.push(format!("note: `--detail full` lists what the seed has drawn for {name}\n"));
        }
    }
    lines.concat()
}
