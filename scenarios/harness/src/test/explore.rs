//! The search for every placement of a few faults, as a test.

use reports::sweep::Judgment;
use sim_engine::{Ending, Recording};

use super::verdict::{Results, TestError};
use super::{Test, catch_panics, note};
use crate::document::Problem;
use crate::explore::Search;
use crate::run::{prepare, run};
use crate::sweep::{Workers, guarded};

impl Test {
    /// Tries every placement of up to this number of faults in the scenario's own seed, as
    /// `partitura explore` does. For each violated invariant, it writes a run with the fewest
    /// faults as a failure file, with its figure.
    ///
    /// # Errors
    ///
    /// Any result but a pass is an error. So is a search that would take more than an hour.
    pub fn explore(&self, faults: u8) -> Result<(), TestError> {
        if self.randomizes {
            return Err(Problem::new("`explore` cannot be combined with `randomize`").into());
        }
        catch_panics();
        if let Some(result) = self.replay_on_request() {
            return result;
        }
        let workers = Workers::new(None);
        let mut results = Results::default();
        for system in self.scenario.systems() {
            let mut search = Search::new(&self.scenario, system, self.mutant.as_deref());
            search.faults = faults;
            search.estimate(&workers)?;
            self.check_repeats(system, [search.seed])?;
            if self.is_of_code() && !self.serves_without_faults(system, search.seed)? {
                let open = "no operation succeeds even without a fault; set a longer `duration`";
                results.add(Judgment::Undecided, vec![open.to_owned()]);
            }
            let explored = search.run(&workers, &|_| ())?;
            self.check_escape()?;
            let mut sentences = vec![explored.statement()];
            sentences.extend(explored.unmet());
            sentences.extend(explored.open());
            if let Some(panic) = &explored.total.panic {
                sentences.push(panic.message.clone());
                sentences.extend(explored.schedule(&panic.faults));
            }
            if explored.judgment() == Judgment::Met && self.has_notes {
                note(system, &explored.statement());
                explored.notes().iter().for_each(|(heading, text)| note(heading, text));
            }
            for found in explored.total.found.iter().filter(|found| !explored.is_expected(found)) {
                sentences.push(found.headline());
                let failure = guarded(|| search.failure(found, super::test_command()));
                results.add_failure(failure.and_then(|failure| self.save(&failure)));
            }
            results.add(explored.judgment(), sentences);
        }
        results.verdict()
    }

    fn serves_without_faults(&self, system: &str, seed: u64) -> Result<bool, Problem> {
        let prepared = prepare(&self.scenario, system, self.mutant.as_deref())?;
        if !prepared.has_clients {
            return Ok(true);
        }
        let operations = run(&prepared, seed, Recording::Nothing).outcome.history.operations;
        let mut ends = operations.iter().filter_map(|record| record.ended.as_ref());
        Ok(ends.any(|ended| matches!(ended.ending, Ending::Ok(_))))
    }
}
