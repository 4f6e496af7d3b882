//! Prints and writes the summaries of sweeps.

use std::ffi::OsString;
use std::io::Write;
use std::path::{Path, PathBuf};

use reports::sweep;
use reports::sweep::{Replayed, SweepSummary};

use crate::cli::answer::{Answer, MET, UNDECIDED, UNMET, io_problem};
use crate::cli::args::Format;
use crate::cli::commands::verdict::Verdict;
use crate::cli::program::localize;
use crate::cli::{files, output};
use crate::document::Problem;
use crate::sweep::Extent;

/// A bug in this program.
const OUR_BUG: u8 = 101;

/// How summaries are printed.
pub(super) struct Printing {
    format: Format,
    junit: Option<PathBuf>,
}

impl Printing {
    /// Checks that the JUnit report can be written.
    pub(super) fn new(format: Format, junit: Option<&Path>) -> Result<Self, Problem> {
        if let Some(file) = junit {
            let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty());
            if let Some(folder) = folder.filter(|folder| !folder.is_dir()) {
                return Err(Problem::new(format!(
                    "directory `{}` does not exist",
                    folder.display()
                )));
            }
            if file.is_dir() {
                return Err(Problem::new(format!("`{}` is a directory", file.display())));
            }
        }
        Ok(Self { format, junit: junit.map(Path::to_owned) })
    }

    /// Writes the JUnit report. On GitHub, returns the annotations of the workflow.
    pub(super) fn report_to_ci(
        &self,
        summaries: &[SweepSummary],
        replayed: &[Replayed],
    ) -> Result<String, Problem> {
        if let Some(file) = &self.junit {
            let mut draft = files::Drafts::default();
            let text = sweep::junit(summaries, replayed);
            draft.add(file, &text).map_err(|error| io_problem(file, &error))?;
            draft.keep().map_err(|(path, error)| io_problem(&path, &error))?;
        }
        if std::env::var_os("GITHUB_ACTIONS").is_none_or(|value| value != *"true") {
            return Ok(String::new());
        }
        summarize(std::env::var_os("GITHUB_STEP_SUMMARY"), summaries);
        Ok(sweep::annotations(&localized(summaries)))
    }
}

/// Prints summaries, writes the JUnit report, and annotates a workflow on GitHub. `folders` may
/// contain the failure files. More than `printed_max` summaries are printed as one verdict.
pub(super) fn printed(
    summaries: &[SweepSummary],
    printing: &Printing,
    folders: &[PathBuf],
    printed_max: usize,
) -> Result<Answer, Problem> {
    let located = &locate_failures(summaries, folders);
    let notes = printing.report_to_ci(located, &[])?;
    let out = match printing.format {
        Format::Json => json(summaries),
        Format::Text if located.len() > printed_max => localize(&Verdict::of(&[], located).text()),
        Format::Text => localize(&located.iter().map(output::sweep).collect::<Vec<_>>().join("\n")),
    };
    Ok(Answer { out, notes, code: MET })
}

/// The same summaries with paths of failure files from the current directory.
pub(super) fn locate_failures(
    summaries: &[SweepSummary],
    folders: &[PathBuf],
) -> Vec<SweepSummary> {
    let mut located = summaries.to_vec();
    let failures = located.iter_mut().flat_map(|summary| &mut summary.violated);
    for failure in failures.filter_map(|violation| violation.failure.as_mut()) {
        let path = folders.iter().map(|folder| folder.join(&*failure)).find(|path| path.exists());
        *failure = path.map_or_else(|| failure.clone(), |path| path.display().to_string());
    }
    located
}

/// Annotations escape line breaks: their commands cannot be found in the text afterwards.
fn localized(summaries: &[SweepSummary]) -> Vec<SweepSummary> {
    let mut summaries = summaries.to_vec();
    for violation in summaries.iter_mut().flat_map(|summary| &mut summary.violated) {
        violation.command = localize(&violation.command);
    }
    summaries
}

/// Adds a table to the page of the workflow run; a failure to do so is ignored.
fn summarize(file: Option<OsString>, summaries: &[SweepSummary]) {
    let Some(file) = file.filter(|file| !file.is_empty()) else { return };
    let opened = std::fs::OpenOptions::new().append(true).create(true).open(file);
    let table = sweep::markdown(summaries);
    let _ignored = opened.and_then(|mut file| file.write_all(table.as_bytes()));
}

/// One object, or a list of several.
fn json(summaries: &[SweepSummary]) -> String {
    match summaries {
        [one] => output::pretty(one),
        several => output::pretty(&several),
    }
}

/// Adds the file of all summaries and a chart for each.
pub(super) fn add_files(summaries: &[SweepSummary], part: &str, all: &mut files::Files) {
    all.add(format!("summary{part}.json"), json(summaries));
    for (index, summary) in summaries.iter().enumerate() {
        let several = if summaries.len() > 1 { format!("-{index}") } else { String::new() };
        let name = format!("{}-{}{several}{part}.svg", summary.scenario, summary.system);
        all.add(name, sweep::chart(summary));
    }
}

/// The exit code.
pub(super) fn code(summaries: &[SweepSummary], extent: Extent) -> u8 {
    let any = |word: &str| summaries.iter().any(|summary| summary.expectation == word);
    let is_short = |summary: &SweepSummary| {
        summary.expectation == "undecided"
            && summary.seeds.run < summary.seeds.to - summary.seeds.from
    };
    if summaries.iter().any(|summary| summary.panicked.is_some()) {
        OUR_BUG
    } else if any("not-met") {
        UNMET
    } else if summaries.iter().any(is_short) || (any("undecided") && extent == Extent::Whole) {
        UNDECIDED
    } else {
        MET
    }
}
