//! Adds the run with the seed of the file to a test, which must not pass if that run fails.
//!
//! A sweep alone demands less: what must happen, such as a fact or the effect of a step, needs to
//! happen in only one of its seeds.

use reports::sweep::{Gap, Judgment, OwnRun, SweepSummary, Unmet};
use sim_engine::Recording;

use super::verdict::of_single_run;
use super::{Sweep, catch};
use crate::document::Problem;
use crate::run::run;

impl Sweep<'_> {
    /// Judges the seed of the file as a single run, and adds the result to a judged summary.
    pub fn add_own_run(&self, summary: &mut SweepSummary) -> Result<(), Problem> {
        // A second failure would only repeat the first, and after a timeout the run may never end.
        if summary.expectation == Judgment::NotMet || summary.seeds.run == 0 {
            return Ok(());
        }

        // Without room for a fault, each run is undecided for the same reason.
        if summary.why_no_faults.is_some() {
            return Ok(());
        }

        let seed = self.scenario.seed();
        let prepared = self.prepare()?;
        let prepared = prepared.searched(seed).map_or(prepared, |drawn| drawn.prepared);
        let command = format!("{} --seed {seed}", self.command);
        let mut own = OwnRun { command, ..OwnRun::default() };
        match catch(|| run(&prepared, seed, Recording::Nothing)) {
            Ok(run) => {
                own.is_undecided = reports::findings::is_undecided(&run.findings);
                own.unmet = run.unmet();
                if run.is_met() && !run.findings.is_empty() && summary.own_let_through.is_none() {
                    let let_through = summary.own_let_through.get_or_insert_default();
                    let_through.add_findings_of(seed, &run.findings);
                }
            }
            Err(panic) => own.unmet.push(panic),
        }

        // A script may be meant to fail each operation. A plain workload is not.
        let file = &self.scenario.file;
        let is_load = file.steps.is_empty() && file.chaos.is_none() && !file.workload.is_empty();
        summary.needs_success |= is_load && !prepared.expectation.describes_workload();

        if let Some(first) = own.unmet.first_mut() {
            *first = format!("with the file's own seed {seed}: {first}");
            summary.expectation =
                if own.is_undecided { Judgment::Undecided } else { Judgment::NotMet };
            summary.unmet.extend(of_single_run(&own));
            summary.own_run = Some(own);
        }

        if summary.is_met() && summary.lacks_success() {
            summary.expectation = Judgment::Undecided;
            summary.unmet.push(Unmet::Gap(Gap::NoSuccess));
        }
        Ok(())
    }
}
