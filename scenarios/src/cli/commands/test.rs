//! `partitura test`: replays known failures and runs every scenario with many seeds, with one
//! result for all.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use clap::Args;
use reports::sweep::{Replayed, SweepSummary, junit};
use serde::Serialize;

use crate::check::Scenario;
use crate::cli::answer::{Answer, MET, UNDECIDED, UNMET, io_problem};
use crate::cli::args::{Format, SweepArguments};
use crate::cli::commands::summaries::code;
use crate::cli::commands::sweep::{Case, run_cases};
use crate::cli::program::localize;
use crate::cli::ranges::{SeedRange, Shard, budget};
use crate::cli::{command, files, index, output};
use crate::document::Problem;
use crate::failure::Failure;
use crate::sweep::Clock;

/// The number of scenarios listed as the slowest.
const SLOWEST: usize = 3;

#[derive(Debug, Args)]
pub(crate) struct TestArguments {
    /// Run only scenarios that contain these words, such as `2pc` or `lost vote`
    #[arg(value_name = "WORD")]
    words: Vec<String>,
    /// Run only scenarios of this protocol
    #[arg(long, value_name = "PROTOCOL")]
    family: Option<String>,
    /// Seeds from A to B-1; N means 0..N
    #[arg(long, value_name = "A..B", allow_hyphen_values = true, default_value = "0..20")]
    seeds: SeedRange,
    /// Also draw the settings of scenarios with random faults
    #[arg(long)]
    randomize: bool,
    /// Also run scenarios with the tag `slow`
    #[arg(long)]
    slow: bool,
    /// Directory with failure files, which are replayed first
    #[arg(long, value_name = "DIR", default_value = "regressions")]
    regressions: PathBuf,
    /// Number of threads [default: number of CPUs]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    /// Run only part I of N parts of the seeds
    #[arg(long, value_name = "I/N")]
    shard: Option<Shard>,
    /// Time limit, such as 60s or 5m
    #[arg(long, value_name = "TIME", value_parser = budget)]
    budget: Option<std::time::Duration>,
    /// Write a JUnit report to FILE
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    /// Output format: text or json
    #[arg(long, value_enum, hide_possible_values = true, default_value_t = Format::Text)]
    format: Format,
    /// Output directory for summaries and failure files
    #[arg(long, value_name = "DIR", default_value = "partitura-out/test")]
    out: PathBuf,
    /// Write no files
    #[arg(long)]
    no_files: bool,
}

/// The result of all tests.
#[derive(Debug, Serialize)]
struct Results {
    format: &'static str,
    passed: usize,
    failed: usize,
    undecided: usize,
    /// One entry for each failed or undecided test.
    problems: Vec<Finding>,
}

/// A failed or undecided test.
#[derive(Debug, Serialize)]
struct Finding {
    name: String,
    why: Vec<String>,
    command: String,
    is_undecided: bool,
}

pub(crate) fn answer(arguments: &TestArguments) -> Result<Answer, Problem> {
    let began = Clock::now();
    let replayed = replay_all(&arguments.regressions)?;
    let sweep = arguments.sweep();
    let mut cases = cases(arguments)?;
    cases.retain(|case| arguments.slow || !case.scenario.is_slow());
    let folder = (!arguments.no_files).then(|| arguments.out.clone());
    let (summaries, extent) = run_cases(&cases, &sweep, folder.as_ref())?;
    if let Some(file) = &arguments.junit {
        let mut draft = files::Drafts::default();
        let text = localize(&junit(&summaries, &replayed));
        draft.add(file, &text).map_err(|error| io_problem(file, &error))?;
        draft.keep().map_err(|(path, error)| io_problem(&path, &error))?;
    }
    let results = results(&replayed, &summaries, folder.as_deref());
    let out = match arguments.format {
        Format::Json => output::pretty(&results),
        Format::Text => localize(&text(&results, &summaries, began.elapsed())),
    };
    let again = replayed.iter().any(|replayed| replayed.why.is_some());
    let code = match code(&summaries, extent) {
        MET | UNDECIDED if again => UNMET,
        code => code,
    };
    Ok(Answer { out, code, ..Answer::default() })
}

/// Every scenario that matches, with its variants.
fn cases(arguments: &TestArguments) -> Result<Vec<Case>, Problem> {
    let found = index::matching(&arguments.words, arguments.family.as_deref())?;
    let case = |name: &str| {
        let scenario = Scenario::load(name)?;
        let randomizes = arguments.randomize && scenario.file.chaos.is_some();
        Ok(Case { scenario, sets: Vec::new(), varied: Vec::new(), randomizes })
    };
    found.iter().map(|one| case(&one.name)).collect()
}

/// Replays the failure files in a folder. One with a mutant must violate its invariant again, one
/// without must not.
fn replay_all(folder: &Path) -> Result<Vec<Replayed>, Problem> {
    let Ok(entries) = std::fs::read_dir(folder) else { return Ok(Vec::new()) };
    let mut files: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    files.retain(|path| path.extension().is_some_and(|end| end == "json"));
    files.sort_unstable();
    files.iter().map(|file| replay(&file.display().to_string())).collect()
}

fn replay(file: &str) -> Result<Replayed, Problem> {
    let failure = Failure::load(file)?;
    let ready = failure.ready()?;
    let violation = ready.find_violation(&failure.invariant);
    let invariant = &failure.invariant;
    let why = match (violation, ready.prepared.mutant) {
        (Some(violation), None) => {
            Some(format!("`{invariant}` is violated at {}: {}", violation.at, violation.why))
        }
        (None, Some(mutant)) => {
            Some(format!("the mutant `{}` no longer violates `{invariant}`", mutant.0))
        }
        (Some(_), Some(_)) | (None, None) => None,
    };
    let command = format!("partitura replay {}", command::quoted(file));
    Ok(Replayed { file: file.to_owned(), why, command })
}

fn results(replayed: &[Replayed], summaries: &[SweepSummary], folder: Option<&Path>) -> Results {
    let mut problems: Vec<Finding> = replayed.iter().filter_map(again).collect();
    let open = summaries.iter().filter(|summary| !summary.is_met());
    problems.extend(open.map(|summary| finding(summary, folder)));
    let undecided = problems.iter().filter(|problem| problem.is_undecided).count();
    Results {
        format: "partitura-test/1",
        passed: replayed.len() + summaries.len() - problems.len(),
        failed: problems.len() - undecided,
        undecided,
        problems,
    }
}

fn again(replayed: &Replayed) -> Option<Finding> {
    let Replayed { file, why, command } = replayed.clone();
    Some(Finding { name: file, why: vec![why?], command, is_undecided: false })
}

fn finding(summary: &SweepSummary, folder: Option<&Path>) -> Finding {
    let first = summary.violated.iter().find(|violated| !violated.expected);
    let file = first.and_then(|violated| Some(folder?.join(violated.failure.as_ref()?)));
    let own = first.map(|violated| violated.command.clone());
    let panicked = summary.panicked.as_ref().map(|panicked| panicked.command.clone());
    let whole = || {
        let seeds = format!("--seeds {}..{}", summary.seeds.from, summary.seeds.to);
        let changes = summary.changes.join(" ");
        format!("partitura sweep {} {seeds} {changes}", summary.scenario).trim_end().to_owned()
    };
    let replay = file
        .map(|file| format!("partitura replay {}", command::quoted(&file.display().to_string())));
    Finding {
        name: summary.label(),
        why: summary.unmet.clone(),
        command: replay.or(own).or(panicked).unwrap_or_else(whole),
        is_undecided: summary.expectation == "undecided",
    }
}

fn text(results: &Results, summaries: &[SweepSummary], time: std::time::Duration) -> String {
    let mut out = String::new();
    for Finding { name, why, command, is_undecided } in &results.problems {
        let sign = if *is_undecided { '?' } else { '✕' };
        let _infallible = writeln!(out, "{sign} {name}: {}\n    {command}", why.join("; "));
    }
    let seeds: u64 = summaries.iter().map(|summary| summary.seeds.run).sum();
    let Results { passed, failed, undecided, .. } = results;
    let undecided = if *undecided > 0 { format!(", {undecided} undecided") } else { String::new() };
    let _infallible = writeln!(
        out,
        "{passed} passed, {failed} failed{undecided}: {seeds} seeds in {}.{} s",
        time.as_secs(),
        time.subsec_millis() / 100
    );
    let mut slowest: Vec<&SweepSummary> = summaries.iter().collect();
    slowest.sort_by_key(|summary| std::cmp::Reverse(summary.timing.wall_s));
    let slowest = slowest.iter().take(SLOWEST);
    let slowest: Vec<String> =
        slowest.map(|one| format!("{} {} s", one.scenario, one.timing.wall_s)).collect();
    let _infallible = writeln!(out, "slowest: {}", slowest.join(", "));
    out
}

impl TestArguments {
    /// The same arguments for sweeps.
    fn sweep(&self) -> SweepArguments {
        SweepArguments {
            names: Vec::new(),
            seeds: self.seeds,
            jobs: self.jobs,
            shard: self.shard,
            budget: self.budget,
            fail_fast: false,
            system: None,
            sets: Vec::new(),
            vary: Vec::new(),
            randomize: self.randomize,
            mutant: None,
            junit: None,
            format: self.format,
            out: None,
            no_files: self.no_files,
        }
    }
}
