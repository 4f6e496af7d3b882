//! Adds the result of `expect.survives` to a test.

use reports::program::quoted;
use reports::sweep::{Judgment, OwnRun, SweepSummary};

use super::verdict::of_single_run;
use super::{Sweep, guarded};
use crate::document::Problem;
use crate::run::first_fatal_loss;

impl Sweep<'_> {
    /// Tries each loss that the system must survive, and adds the result to a judged summary.
    pub fn add_losses(&self, summary: &mut SweepSummary) -> Result<(), Problem> {
        // After a timeout or an interrupt, nobody wants to wait for more runs.
        if summary.timed_out.is_some() || summary.seeds.run == 0 {
            return Ok(());
        }

        let prepared = self.prepare()?;
        let Some(loss) = guarded(|| first_fatal_loss(self.scenario, &prepared))? else {
            return Ok(());
        };

        if !loss.is_undecided {
            summary.expectation = Judgment::NotMet;
        } else if summary.is_met() {
            summary.expectation = Judgment::Undecided;
        }

        let command =
            format!("{} --lose {} --seed {}", self.command, quoted(&loss.lost), loss.seed);
        let run = OwnRun { unmet: vec![loss.why], is_undecided: loss.is_undecided, command };
        summary.unmet.extend(of_single_run(&run));
        summary.fatal_loss = Some(run);
        Ok(())
    }
}
