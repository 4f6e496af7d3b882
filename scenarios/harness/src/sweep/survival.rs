//! Adds the result of `expect.survives` to a sweep.

use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use reports::sweep::{Judgment, OwnRun, SweepSummary};

use super::verdict::of_single_run;
use super::{Clock, Sweep, Workers, guarded};
use crate::document::Problem;
use crate::run::{FatalLoss, first_fatal_loss, prepare};

/// How often the limits of a sweep are checked while a loss runs.
const POLL: Duration = Duration::from_millis(50);

const UNFINISHED: &str = "the runs of `survives` were stopped before their end";

/// What the thread that tries the losses reports.
enum Progress {
    NextRun,
    Done(Result<Option<FatalLoss>, Problem>),
}

impl Sweep<'_> {
    /// Tries each loss that the system must survive, and returns the first run that doesn't pass.
    ///
    /// A single run can take minutes, so the losses run in a thread that is abandoned at a limit.
    pub fn try_losses(&self, workers: &Workers) -> Result<Option<OwnRun>, Problem> {
        if !self.prepare()?.has_losses() {
            return Ok(None);
        }

        let (sender, progress) = channel();
        let scenario = self.scenario.clone();
        let (system, mutant) = (self.system.to_owned(), self.mutant.map(str::to_owned));
        let work = move || {
            let goes_on = || sender.send(Progress::NextRun).is_ok();
            let result = guarded(|| {
                first_fatal_loss(
                    &scenario,
                    &prepare(&scenario, &system, mutant.as_deref())?,
                    &goes_on,
                )
            });
            sender.send(Progress::Done(result))
        };
        let thread = std::thread::Builder::new().spawn(move || work().is_ok());
        thread.map_err(|error| Problem::new(format!("cannot start a thread: {error}")))?;

        let mut run_began = Clock::now();
        while !self.must_stop(run_began) && !workers.is_interrupted() {
            match progress.recv_timeout(POLL) {
                Ok(Progress::Done(loss)) => return Ok(loss?.map(|loss| self.run_of(loss))),
                Ok(Progress::NextRun) => run_began = Clock::now(),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }

        let unmet = vec![UNFINISHED.to_owned()];
        Ok(Some(OwnRun { unmet, is_undecided: true, command: self.command.clone() }))
    }

    /// True if the budget is used up, or if the run that began at this time has exceeded its limit.
    fn must_stop(&self, run_began: Clock) -> bool {
        self.deadline.is_some_and(|deadline| Clock::now() >= deadline)
            || self.timeout.is_some_and(|limit| run_began.elapsed() >= limit)
    }

    fn run_of(&self, loss: FatalLoss) -> OwnRun {
        // These runs have the settings of the file.
        let command = self.command.trim_end_matches(" --randomize");
        let command = format!("{command} {}", loss.options());
        OwnRun { unmet: vec![loss.why], is_undecided: loss.is_undecided, command }
    }
}

/// Adds the result of [`Sweep::try_losses`] to a judged summary.
pub fn add_fatal_loss(summary: &mut SweepSummary, run: Option<OwnRun>) {
    let Some(run) = run else { return };

    let judgment = if run.is_undecided { Judgment::Undecided } else { Judgment::NotMet };
    summary.expectation = summary.expectation.min(judgment);
    summary.unmet.extend(of_single_run(&run));
    summary.fatal_loss = Some(run);
}
