//! `partitura test`: replays known failures and runs every scenario with many seeds, with one
//! result for all.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use clap::Args;
use reports::sweep::{Judgment, Replayed};
use sim_engine::{Recording, Status, Stopped};

use crate::check::{Scenario, is_path};
use crate::cli::answer::Answer;
use crate::cli::args::Format;
use crate::cli::commands::plan::{Case, Limits, Plan};
use crate::cli::commands::replay::in_file;
use crate::cli::commands::summaries::{Printing, code, locate_failures};
use crate::cli::commands::verdict::Verdict;
use crate::cli::program::localize;
use crate::cli::ranges::SeedRange;
use crate::cli::{command, folder, index, output};
use crate::document::Problem;
use crate::failure::{Failure, Ready};
use crate::run::run;

#[derive(Debug, Args)]
pub(crate) struct TestArguments {
    /// Run only scenarios that contain these words, such as `2pc` or `lost vote`, or these files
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
    /// Directory with failure files, which are replayed first [default: regressions]
    #[arg(long, value_name = "DIR")]
    regressions: Option<PathBuf>,
    #[command(flatten)]
    limits: Limits,
    #[command(flatten)]
    printing: Printing,
    /// Output directory for summaries and failure files
    #[arg(long, value_name = "DIR", default_value = "partitura-out/test")]
    out: PathBuf,
    /// Write no files
    #[arg(long)]
    no_files: bool,
}

pub(crate) fn answer(arguments: &TestArguments) -> Result<Answer, Problem> {
    let TestArguments { seeds, limits, ref printing, .. } = *arguments;
    let folder = (!arguments.no_files).then(|| arguments.out.clone());
    let baseline = printing.prepare(folder.as_deref(), limits.is_whole())?;
    folder::check_path(&arguments.out)?;
    let (cases, skipped) = cases(arguments)?;
    let replayed = &replay_all(arguments.regressions.as_deref())?;
    let plan =
        Plan { cases: &cases, seeds, limits, fails_fast: false, saves_expected: false, replayed };
    let (summaries, note) = plan.run(folder.as_deref(), &baseline)?;
    let located = locate_failures(&summaries, folder.as_slice());
    let mut notes = printing.report_to_ci(&located)? + &note;
    notes.extend((skipped > 0).then(|| format!("{skipped} skipped as slow; `--slow` runs them\n")));
    let verdict = Verdict::of(&located);
    let out = match printing.format {
        Format::Json => output::pretty(&verdict),
        Format::Text => localize(&verdict.text()),
    };
    Ok(Answer { out, notes, code: code(&summaries) })
}

/// The scenarios that match, or those of the given files, with their variants. Also returns
/// the number of skipped ones.
fn cases(arguments: &TestArguments) -> Result<(Vec<Case>, usize), Problem> {
    let words = &arguments.words;
    let mut scenarios = Vec::new();
    if words.iter().any(|word| is_path(word)) {
        for word in words {
            scenarios.extend(Scenario::load(word)?.with_variants()?);
        }
    } else {
        for found in index::matching(words, arguments.family.as_deref())? {
            scenarios.push(Scenario::load(&found.name)?);
        }
    }
    let (scenarios, skipped): (Vec<_>, Vec<_>) =
        scenarios.into_iter().partition(|scenario| arguments.slow || !scenario.is_slow());
    if scenarios.is_empty() {
        let hint = "`--slow` runs them".to_owned();
        return Err(Problem::new("all selected scenarios have the tag `slow`").hint(hint));
    }
    let case = |scenario: Scenario| {
        let randomizes = arguments.randomize && scenario.file.chaos.is_some();
        Case::new(scenario, randomizes)
    };
    Ok((scenarios.into_iter().map(case).collect(), skipped.len()))
}

/// Replays the failure files in a folder. One with a mutant must violate its invariant again, one
/// without must not.
fn replay_all(given: Option<&Path>) -> Result<Vec<Replayed>, Problem> {
    let folder = given.unwrap_or(Path::new("regressions"));
    let entries = match std::fs::read_dir(folder) {
        Ok(entries) => entries,
        Err(error) if given.is_none() && error.kind() == ErrorKind::NotFound => {
            return Ok(Vec::new());
        }
        Err(error) => {
            return Err(Problem::new(format!("cannot read `{}`: {error}", folder.display())));
        }
    };
    let mut files: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    files.retain(|path| path.extension().is_some_and(|end| end == "json"));
    files.sort_unstable();
    files.iter().map(|file| replay(&file.display().to_string())).collect()
}

fn replay(file: &str) -> Result<Replayed, Problem> {
    let failure = Failure::load(file)?;
    let Ready { prepared, seed } = failure.ready().map_err(|it| in_file(it, file))?;
    let (outcome, name) = (run(&prepared, seed, Recording::Nothing).outcome, &failure.invariant);
    let result = outcome.invariants.iter().find(|it| it.name == name);
    let (expectation, why) = match (result.and_then(|it| it.violation.as_ref()), prepared.mutant) {
        (Some(it), None) => {
            (Judgment::NotMet, format!("`{name}` is violated at {}: {}", it.at, it.why))
        }
        (Some(_), Some(it)) => (Judgment::Met, format!("the mutant `{}` violates `{name}`", it.0)),
        _ if matches!(outcome.stopped, Stopped::EventLimit | Stopped::MailLimit) => {
            (Judgment::NotMet, "the run stopped at the limit of events".to_owned())
        }
        _ if result.is_some_and(|it| it.status() == Status::Undecided) => {
            (Judgment::Undecided, format!("`{name}` is undecided: the budget was used up"))
        }
        (None, Some(it)) => {
            (Judgment::NotMet, format!("the mutant `{}` no longer violates `{name}`", it.0))
        }
        (None, None) => (Judgment::Met, format!("`{name}` is no longer violated")),
    };
    let limit = result.and_then(|it| it.violation.as_ref()?.exemption);
    let why = why + &limit.map(|reason| format!("; known limit: {reason}")).unwrap_or_default();
    let command = format!("partitura replay {}", command::quoted(file));
    Ok(Replayed { file: file.to_owned(), expectation, why, command })
}
