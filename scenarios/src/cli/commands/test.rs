//! `partitura test`: replays known failures and runs every scenario with many seeds, with one
//! result for all.

use std::path::{Path, PathBuf};

use clap::Args;
use partitura::check::is_path;
use partitura::document::Problem;
use partitura::failure::failure_files;
use partitura::sweep::{Workers, panics_are_results};
use reports::sweep::Replayed;

use crate::cli::answer::Answer;
use crate::cli::args::Format;
use crate::cli::commands::plan::{Case, Limits, Plan};
use crate::cli::commands::summaries::{Printing, code, locate_failures};
use crate::cli::commands::verdict::Verdict;
use crate::cli::mishaps::Mishaps;
use crate::cli::program::localize;
use crate::cli::ranges::SeedRange;
use crate::cli::{folder, index, input, output};
use crate::scenario::Scenario;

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
    #[cfg(unix)]
    crate::external::announce_programs();
    let TestArguments { seeds, limits, ref printing, .. } = *arguments;
    let folder = (!arguments.no_files).then(|| arguments.out.clone());
    let baseline = printing.prepare(folder.as_deref(), limits.is_whole())?;
    folder::check_path(&arguments.out)?;
    let (cases, skipped) = cases(arguments)?;
    let replayed = &replay_all(arguments.regressions.as_deref(), &Workers::new(limits.jobs))?;
    let plan =
        Plan { cases: &cases, seeds, limits, fails_fast: false, saves_expected: false, replayed };
    let mut mishaps = Mishaps::default();
    let summaries = plan.run(folder.as_deref(), &baseline, &mut mishaps)?;
    let located = locate_failures(&summaries, folder.as_slice());
    let notes = printing.report_to_ci(&located, &mut mishaps);
    if let Some(folder) = arguments.regressions.as_ref().filter(|_| replayed.is_empty()) {
        mishaps.note(&format!("note: `{}` has no failure file to replay\n", folder.display()));
    }
    if skipped > 0 {
        mishaps.note(&format!("{skipped} skipped as slow; `--slow` runs them\n"));
    }
    let verdict = Verdict::of(&located);
    let out = match printing.format {
        Format::Json => output::pretty(&verdict),
        Format::Text => localize(&verdict.text()),
    };
    Ok(mishaps.report(Answer { out, notes, code: code(&summaries) }))
}

/// The scenarios that match, or those of the given files, with their variants. Also returns
/// the number of skipped ones.
fn cases(arguments: &TestArguments) -> Result<(Vec<Case>, usize), Problem> {
    let words = &arguments.words;
    let mut scenarios = Vec::new();
    if words.iter().any(|word| is_path(word)) {
        for word in words {
            scenarios.extend(input::scenario(word)?.with_variants()?);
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

/// Replays the failure files in a folder. The default one need not exist.
fn replay_all(given: Option<&Path>, workers: &Workers) -> Result<Vec<Replayed>, Problem> {
    let folder = given.unwrap_or(Path::new("regressions"));
    if given.is_none() && folder.try_exists().is_ok_and(|exists| !exists) {
        return Ok(Vec::new());
    }
    panics_are_results();
    failure_files(folder)?.iter().map(|file| input::replayed(file, workers)).collect()
}
