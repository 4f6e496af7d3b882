//! Sweeps and regressions inside `cargo test`.

mod files;
mod regressions;
#[cfg(test)]
mod tests;
mod verdict;

pub use verdict::TestError;

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Once;

use reports::sweep::{SweepSummary, Violated};

use crate::check::Scenario;
use crate::document::Problem;
use crate::failure::{Failure, shrink};
use crate::output::command;
use crate::sweep::{Extent, Kept, Sweep, Workers, guarded, panics_are_results};
use files::write;
use verdict::Results;

/// Runs all systems of a scenario with many seeds, on all cores, and compares them with its
/// expectation, as `partitura sweep` does.
#[derive(Clone, Debug)]
#[must_use = "a test does nothing until `run` is called"]
pub struct Test {
    scenario: Scenario,
    seeds: Range<u64>,
    mutant: Option<String>,
    randomizes: bool,
    out: PathBuf,
}

impl Test {
    /// A test with the seeds `0..20`.
    pub fn new(scenario: &Scenario) -> Self {
        Self {
            scenario: scenario.clone(),
            seeds: 0..20,
            mutant: None,
            randomizes: false,
            out: PathBuf::from("partitura-out/failures"),
        }
    }

    /// Sets the seeds.
    pub fn seeds(self, seeds: Range<u64>) -> Self {
        Self { seeds, ..self }
    }

    /// Runs a mutant. The expectation stays the same, so the test fails if the mutant is caught.
    pub fn mutant(self, name: &str) -> Self {
        Self { mutant: Some(name.to_owned()), ..self }
    }

    /// Lets each seed draw the settings, too. The scenario must have `chaos`.
    pub fn randomize(self) -> Self {
        Self { randomizes: true, ..self }
    }

    /// Sets the folder for failures; the default is `partitura-out/failures`.
    pub fn out(self, folder: impl Into<PathBuf>) -> Self {
        Self { out: folder.into(), ..self }
    }

    /// Runs the seeds. For the first unexpected violation of each invariant, it writes a minimized
    /// failure file, and its figure with the extension `svg`. A test that passes writes nothing.
    ///
    /// # Errors
    ///
    /// Any result but a pass is an error, so that `?` fails the test.
    pub fn run(&self) -> Result<(), TestError> {
        if self.seeds.is_empty() {
            return Err(Problem::new(format!("the range {:?} has no seed", self.seeds)).into());
        }
        catch_panics();
        let workers = Workers::new(None);
        let mut results = Results::default();
        for system in self.scenario.systems() {
            let sweep = self.sweep(system);
            // Reports invalid random settings once, not as a panic in each seed.
            sweep.of_seed(sweep.from)?;
            let mut summary = sweep.run(&workers, &Kept::default(), &|_| (), &mut |_| Ok(()))?;
            sweep.judge(&mut summary, &self.seeds, Extent::Whole, &workers)?;
            summary.notes().iter().for_each(|sentence| note(&summary.label(), sentence));
            results.add(summary.expectation, sentences(&summary));
            let unexpected = summary.violated.iter().filter(|violated| !violated.expected);
            for violated in unexpected.filter(|violated| violated.is_invariant()) {
                // The violation counts even if it does not recur, or cannot be written.
                match guarded(|| self.save(&sweep, violated, &workers)) {
                    Ok(path) => results.failures.push(path),
                    Err(problem) => results.sentences.push(format!(
                        "no failure file: {problem}; `{}` repeats the run",
                        violated.command
                    )),
                }
            }
        }
        results.verdict()
    }

    fn sweep<'s>(&'s self, system: &'s str) -> Sweep<'s> {
        let mutant = self.mutant.as_deref();
        let options = |system| {
            let mut options = command::changes(system, &[], mutant);
            options.extend(self.randomizes.then(|| "--randomize".to_owned()));
            options
        };
        Sweep {
            scenario: &self.scenario,
            system,
            mutant,
            changes: options(None),
            command: command::command(&self.scenario, &options(Some(system))),
            from: self.seeds.start,
            to: self.seeds.end,
            fails_fast: false,
            randomizes: self.randomizes,
            deadline: None,
            timeout: None,
        }
    }

    /// Minimizes the first run with a violation, and writes it with its figure. Returns its path.
    fn save(
        &self,
        sweep: &Sweep<'_>,
        violated: &Violated,
        workers: &Workers,
    ) -> Result<PathBuf, Problem> {
        let seed = violated.first_seed;
        let (scenario, prepared) = sweep.of_seed(seed)?;
        let command = violated.command.clone();
        let failure = Failure::of(&scenario, &prepared, seed, &violated.invariant, command)?;
        let small = guarded(|| shrink(&failure, workers));
        let failure = small.map_or(failure, |small| small.failure);
        // Tests of several mutants may share the folder.
        let mutant = sweep.mutant.map(|mutant| format!("+{mutant}")).unwrap_or_default();
        write(&failure, &self.out, &format!("{}{mutant}", failure.name()))
    }
}

fn catch_panics() {
    static HOOK: Once = Once::new();
    HOOK.call_once(panics_are_results);
}

/// Prints what a test that passes has to say. `cargo test -- --show-output` shows it.
#[expect(clippy::print_stderr, reason = "the test harness captures this macro")]
fn note(subject: &str, sentence: &str) {
    eprintln!("note: {subject}: {sentence}");
}

/// What a sweep leaves unmet, and the messages of its violations and panics.
fn sentences(summary: &SweepSummary) -> Vec<String> {
    let unexpected = summary.violated.iter().filter(|violated| !violated.expected);
    let violations =
        unexpected.map(|violated| format!("seed {}: {}", violated.first_seed, violated.why));
    let panics = summary
        .panicked
        .iter()
        .map(|panic| format!("seed {}: {}", panic.first_seed, panic.message));
    let all = summary.unmet.iter().cloned().chain(violations).chain(panics);
    all.map(|sentence| format!("{}: {sentence}", summary.label())).collect()
}
