//! `chaos.search`: the faults of `--randomize`, with the settings, nodes and network of the file.

use super::{Randomized, Request, Scope, draw};
use crate::check::Scenario;
use crate::document::Problem;
use crate::file::Search;
use crate::run::prepared::Prepared;

/// What the seeds of a search draw their scenarios from.
#[derive(Debug)]
pub(in crate::run) struct SearchStart {
    scenario: Scenario,
    mutant: Option<String>,
    is_wide: bool,
}

impl SearchStart {
    /// `None` if the seeds run the scenario as it is.
    pub(in crate::run) fn of(scenario: &Scenario, mutant: Option<&str>) -> Option<Box<Self>> {
        let is_wide = match scenario.file.chaos.as_ref()?.search {
            Search::Plain => return None,
            Search::Aimed => false,
            Search::Wide => true,
        };
        let mutant = mutant.map(str::to_owned);
        Some(Box::new(Self { scenario: scenario.clone(), mutant, is_wide }))
    }
}

impl Prepared {
    /// The scenario that a seed of `chaos.search` draws. `None` if it runs the file as it is, as
    /// it also does if the file has no room for another step.
    pub fn searched(&self, seed: u64) -> Option<Randomized> {
        let SearchStart { scenario, mutant, is_wide } = self.search.as_deref()?;
        let scope = if *is_wide { Scope::Wide } else { Scope::Aimed };
        let entry = scenario.registry.find(self.protocol)?;
        let request =
            Request { scenario, own: self, entry, mutant: mutant.as_deref(), seed, scope };
        let mut drawn = draw(request, None).ok()?;
        drawn.scenario.restore_variants(scenario);
        Some(drawn)
    }
}

impl Scenario {
    /// The change that `--search` stands for.
    pub fn search_change(&self, level: &str) -> Result<String, Problem> {
        self.check_random_faults("--search")?;
        Ok(format!("chaos.search={level}"))
    }

    pub(super) fn check_random_faults(&self, flag: &str) -> Result<(), Problem> {
        if self.file.chaos.is_some() {
            return Ok(());
        }
        let what = format!("`{}` has no random faults", self.name());
        let hint = format!("`{flag}` requires a scenario with `chaos`, such as `raft-chaos`");
        Err(Problem::new(what).hint(hint))
    }
}
