//! Runs the seeds of one thread of a sweep, with or without a time limit for each.
//!
//! With a time limit, seeds run in threads that can be abandoned.

use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::Duration;

use super::Sweep;
use super::seed::{Abort, SeedResult, run_drawn, run_seed};
use crate::check::Scenario;
use crate::document::Problem;
use crate::run::{Prepared, prepare, randomized_without_variants};

/// Runs one seed.
pub(super) type Runner = Box<dyn Fn(u64) -> SeedResult>;

/// What the runs of a sweep depend on, as a value that can outlive it.
struct Source {
    scenario: Scenario,
    system: String,
    mutant: Option<String>,
    randomizes: bool,
}

/// Returns the runner of a sweep. It must not be used after a timeout.
pub(super) fn runner(sweep: &Sweep<'_>) -> Result<Runner, Problem> {
    let source = Source {
        scenario: sweep.scenario.clone(),
        system: sweep.system.to_owned(),
        mutant: sweep.mutant.map(str::to_owned),
        randomizes: sweep.randomizes,
    };
    if let Some(limit) = sweep.timeout {
        return limited(source, limit);
    }
    let prepared = sweep.prepare()?;
    Ok(Box::new(move |seed| source.run(&prepared, seed)))
}

/// A step that never returns cannot be interrupted. Seeds therefore run in another thread, which is
/// abandoned after a timeout and ends with the process.
fn limited(source: Source, limit: Duration) -> Result<Runner, Problem> {
    let (requests, seeds) = channel();
    let (replies, results) = channel();
    let thread = std::thread::Builder::new().spawn(move || source.serve(&seeds, &replies));
    thread.map_err(|error| Problem::new(format!("cannot start a thread: {error}")))?;
    Ok(Box::new(move |seed| {
        // If the thread has ended, receiving fails, too.
        let _ignored = requests.send(seed);
        let abort = match results.recv_timeout(limit) {
            Ok(result) => return result,
            Err(RecvTimeoutError::Timeout) => Abort::Timeout(limit),
            Err(RecvTimeoutError::Disconnected) => Abort::Panic("a panic before the run".into()),
        };
        SeedResult { seed, end: Err(abort) }
    }))
}

impl Source {
    fn serve(&self, seeds: &Receiver<u64>, results: &Sender<SeedResult>) -> Option<()> {
        let prepared = prepare(&self.scenario, &self.system, self.mutant.as_deref()).ok()?;
        seeds.iter().try_for_each(|seed| results.send(self.run(&prepared, seed)).ok())
    }

    fn run(&self, prepared: &Prepared, seed: u64) -> SeedResult {
        if !self.randomizes {
            return run_seed(prepared, seed);
        }
        let mutant = self.mutant.as_deref();
        match randomized_without_variants(&self.scenario, &self.system, mutant, seed) {
            Ok(drawn) => run_drawn(drawn.prepared, seed),
            Err(problem) => SeedResult { seed, end: Err(Abort::Panic(problem.to_string())) },
        }
    }
}
