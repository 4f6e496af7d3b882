//! Sweeps and regressions inside `cargo test`.

use std::fmt;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Once;

use reports::Report;
use reports::sweep::{Judgment, Replayed, SweepSummary, Violated};

use crate::check::Scenario;
use crate::document::Problem;
use crate::failure::{Failure, Ready, Regression, failure_files, replay, shrink};
use crate::output::command;
use crate::output::files::{Files, replace};
use crate::run::{Registry, recorded};
use crate::sweep::{Extent, Kept, Sweep, Workers, guarded, panics_are_results};

/// The folder for the nearby runs that fail a regression test.
const NEARBY: &str = "partitura-out/nearby";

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

/// The reason why a test did not pass. `Debug` prints the same text as `Display`, so that a test
/// function can return it.
#[non_exhaustive]
pub enum TestError {
    /// A scenario, an option or a failure file is invalid.
    Invalid(Problem),
    /// An expectation is not met.
    #[non_exhaustive]
    Failed {
        /// The unmet expectations, one sentence each.
        unmet: Vec<String>,
        /// The failure files that violate an invariant.
        failures: Vec<PathBuf>,
    },
    /// No expectation is violated, but a check used up its budget or judged no run.
    #[non_exhaustive]
    Undecided {
        /// What remains open, one sentence each.
        open: Vec<String>,
    },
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

    /// Replays the failure files in a folder, as `partitura test` does. A file with a mutant must
    /// violate its invariant again; any other file must not, nor another invariant.
    ///
    /// If a violation does not recur, the runs near it are searched. One that fails the test is
    /// written to `partitura-out/nearby`. If no run judged the invariant, the test is undecided
    /// until [`Test::accept`] has accepted the file.
    pub fn regressions(registry: &Registry, folder: impl AsRef<Path>) -> Result<(), TestError> {
        let folder = folder.as_ref();
        let files = failure_files(folder)?;
        if files.is_empty() {
            return Err(Problem::new(format!("`{}` has no failure file", folder.display())).into());
        }
        catch_panics();
        let workers = Workers::new(None);
        let mut results = Results::default();
        for file in files {
            let Regression { replayed, recheck } = replay(registry, &file, &workers)?;
            let Replayed { expectation, why, command, .. } = replayed;
            let mut sentences = vec![format!("{file}: {why}")];
            if expectation == Judgment::Met {
                note(&file, &why);
            } else if recheck.awaits_acceptance() {
                sentences.push(format!("{file}: `Test::accept` or `{command}` accepts it"));
            } else if let Some(nearby) = recheck.nearby() {
                let name = Path::new(&file).file_stem().unwrap_or_default().to_string_lossy();
                sentences.push(match write(nearby, Path::new(NEARBY), &name) {
                    Ok(path) => format!("{file}: that run is {}", path.display()),
                    Err(problem) => format!("{file}: `{command}` shows that run; {problem}"),
                });
            }
            results.add(expectation, sentences);
            if expectation == Judgment::NotMet {
                results.failures.push(file.into());
            }
        }
        results.verdict()
    }

    /// Accepts the run of a failure file as fixed, as `partitura replay --accept` does: it then
    /// passes although it no longer judges its invariant, or violates it with a known limit.
    ///
    /// # Errors
    ///
    /// A file with a mutant, or with any other violation, is not changed.
    pub fn accept(registry: &Registry, file: impl AsRef<Path>) -> Result<(), TestError> {
        catch_panics();
        let path = file.as_ref();
        let regression = replay(registry, &path.to_string_lossy(), &Workers::new(None))?;
        let Some(accepted) = regression.recheck.accepted() else {
            let unmet = vec![regression.replayed.why];
            return Err(TestError::Failed { unmet, failures: vec![path.to_owned()] });
        };
        replace(path, &accepted.text()).map_err(|error| unwritable(path, &error).into())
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

/// Writes a failure file, and its figure if that can be drawn. Returns its path.
fn write(failure: &Failure, folder: &Path, name: &str) -> Result<PathBuf, Problem> {
    let figure = guarded(|| {
        let Ready { prepared, seed } = failure.ready()?;
        let command = format!("Test::regressions replays {name}.json");
        let subject = Some(failure.invariant.clone());
        let report = Report { subject, ..recorded(&prepared, seed, command) };
        let svg = reports::formats::find("svg").expect("figures are a format");
        Ok((svg.render)(&report))
    });
    let mut files = Files::default();
    files.add(format!("{name}.json"), failure.text());
    if let Ok(figure) = figure {
        files.add(format!("{name}.svg"), figure);
    }
    files.write(folder).map_err(|error| unwritable(folder, &error))?;
    Ok(folder.join(format!("{name}.json")))
}

fn unwritable(path: &Path, error: &std::io::Error) -> Problem {
    Problem::new(format!("cannot write to `{}`: {error}", path.display()))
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

/// The results of several sweeps or replays.
#[derive(Default)]
struct Results {
    worst: Option<Judgment>,
    sentences: Vec<String>,
    failures: Vec<PathBuf>,
}

impl Results {
    fn add(&mut self, judgment: Judgment, sentences: Vec<String>) {
        self.worst = Some(self.worst.map_or(judgment, |worst| worst.min(judgment)));
        if judgment != Judgment::Met {
            self.sentences.extend(sentences);
        }
    }

    fn verdict(self) -> Result<(), TestError> {
        match self.worst {
            Some(Judgment::Met) => Ok(()),
            Some(Judgment::NotMet) => {
                Err(TestError::Failed { unmet: self.sentences, failures: self.failures })
            }
            Some(Judgment::Undecided) | None => Err(TestError::Undecided { open: self.sentences }),
        }
    }
}

impl From<Problem> for TestError {
    fn from(problem: Problem) -> Self {
        Self::Invalid(problem)
    }
}

impl fmt::Display for TestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Invalid(problem) => problem.fmt(f),
            Self::Failed { unmet, failures } => {
                write!(f, "not as expected")?;
                unmet.iter().try_for_each(|sentence| write!(f, "\n  {sentence}"))?;
                failures.iter().try_for_each(|path| write!(f, "\n  failure: {}", path.display()))
            }
            Self::Undecided { open } => {
                write!(f, "undecided")?;
                open.iter().try_for_each(|sentence| write!(f, "\n  {sentence}"))
            }
        }
    }
}

impl fmt::Debug for TestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for TestError {}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fake;

    /// A test of two seeds that writes to a new folder.
    fn votes(name: &str) -> Test {
        let out = std::env::temp_dir().join(format!("partitura-{name}-{}", std::process::id()));
        Test::new(&fake::shipped("raft-vote-survives-crash").unwrap()).seeds(3..5).out(out)
    }

    #[test]
    fn passing_test_writes_nothing() {
        let test = votes("passing");
        test.run().unwrap();
        assert!(!test.out.exists());
    }

    #[test]
    fn failure_is_saved_with_its_figure_and_replayed() {
        let test = votes("failing").mutant("vote-not-durable");
        let Err(TestError::Failed { unmet, failures }) = test.run() else { panic!("no failure") };
        assert!(unmet[0].contains("in 2 of 2 seeds, first in seed 3"), "{unmet:?}");
        assert!(failures[0].with_extension("svg").is_file(), "{failures:?}");
        Test::regressions(&fake::registry(), &test.out).unwrap();

        let mut failure = Failure::load(&fake::registry(), &failures[0].to_string_lossy()).unwrap();
        failure.run["steps"] = serde_json::json!([]);
        std::fs::write(&failures[0], failure.text()).unwrap();
        let error = Test::regressions(&fake::registry(), &test.out).unwrap_err();
        assert!(error.to_string().contains("no longer violates"), "{error}");
        std::fs::remove_dir_all(&test.out).unwrap();
    }

    #[test]
    fn file_that_judges_nothing_is_undecided_until_it_is_accepted() {
        let test = votes("accepted").mutant("vote-not-durable");
        let Err(TestError::Failed { failures, .. }) = test.run() else { panic!("no failure") };
        failures[1..].iter().for_each(|other| std::fs::remove_file(other).unwrap());
        let registry = fake::registry();
        assert!(matches!(Test::accept(&registry, &failures[0]), Err(TestError::Failed { .. })));

        let mut failure = Failure::load(&registry, &failures[0].to_string_lossy()).unwrap();
        failure.run["systems"][0]["mutant"].take();
        failure.invariant = "no-stale-reads".to_owned();
        std::fs::write(&failures[0], failure.text()).unwrap();
        let error = Test::regressions(&registry, &test.out).unwrap_err();
        assert!(matches!(error, TestError::Undecided { .. }), "{error}");
        Test::accept(&registry, &failures[0]).unwrap();
        Test::regressions(&registry, &test.out).unwrap();
        std::fs::remove_dir_all(&test.out).unwrap();
    }

    #[test]
    fn violation_is_reported_if_its_file_cannot_be_written() {
        let test = votes("unwritable").mutant("vote-not-durable").out("Cargo.toml/failures");
        let Err(TestError::Failed { unmet, failures }) = test.run() else { panic!("no failure") };
        assert!(unmet[0].contains("first in seed 3") && failures.is_empty(), "{unmet:?}");
        assert!(unmet.last().unwrap().starts_with("no failure file: cannot write"), "{unmet:?}");
    }

    #[test]
    fn test_that_would_check_nothing_is_invalid() {
        let no_seeds = votes("empty").seeds(5..5).run();
        let no_chaos = votes("fixed").randomize().run();
        let no_files = Test::regressions(&fake::registry(), "src");
        for result in [no_seeds, no_chaos, no_files] {
            assert!(matches!(result, Err(TestError::Invalid(_))), "{result:?}");
        }
    }

    #[test]
    fn panic_of_the_protocol_fails_the_test() {
        let scenario = fake::registry().parse("f.json", fake::SCENARIO).unwrap();
        let error = Test::new(&scenario).seeds(0..40).mutant("blunder").run().unwrap_err();
        assert!(error.to_string().contains("a blunder"), "{error}");
    }
}
