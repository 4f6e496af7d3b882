//! `partitura replay`: runs a failure file and reports whether the violation occurs again.

use std::path::{Path, PathBuf};

use partitura::document::Problem;
use partitura::failure::{Failure, in_file};
use reports::Report;
use sim_engine::{Status, Stopped};

use crate::cli::answer::{Answer, MET, UNDECIDED, UNMET, io_problem};
use crate::cli::args::Format;
use crate::cli::commands::run::{draft_exports, exports, name_files, report_of, write_files};
use crate::cli::files::Files;
use crate::cli::language::LanguageArguments;
use crate::cli::program::localize;
use crate::cli::{command, folder, input, output};
use crate::scenario::Scenario;

#[derive(Debug, clap::Args)]
pub(crate) struct ReplayArguments {
    /// Failure file written by `sweep` or `shrink`
    #[arg(value_name = "FILE")]
    file: String,
    /// Output format: text or json
    #[arg(long, value_enum, hide_possible_values = true, default_value_t = Format::Text)]
    format: Format,
    /// Output directory [default: partitura-out/FILE]
    #[arg(long, value_name = "DIR", conflicts_with = "no_files")]
    out: Option<PathBuf>,
    /// Write no files
    #[arg(long)]
    no_files: bool,
    #[command(flatten)]
    language: LanguageArguments,
    /// Write one more output to FILE, or to stdout with `-`; repeatable
    #[arg(long = "export", value_name = "KIND=FILE")]
    exports: Vec<String>,
}

pub(crate) fn answer(arguments: &ReplayArguments) -> Result<Answer, Problem> {
    let exports = exports(&arguments.exports, arguments.format)?;
    let failure = input::failure(&arguments.file)?;
    let ready = failure.ready().map_err(|problem| in_file(problem, &arguments.file))?;
    let scenario = Scenario::parse(&arguments.file, &failure.run.to_string()).ok();
    let _language = arguments.language.load()?.enter(scenario.as_ref());
    let command = format!("partitura replay {}", command::quoted(&arguments.file));
    let folder = (!arguments.no_files).then(|| folder(arguments));
    if let Some(folder) = &folder {
        folder::check_run(folder, &command)?;
    }
    let report = report_of(&ready.prepared, ready.seed, command);
    let mut reports = [Report { subject: Some(failure.invariant.clone()), ..report }];
    if let Some(folder) = &folder {
        name_files(&mut reports, folder);
    }
    let (exported, drafts) = draft_exports(&exports, &reports)?;
    if let Some(folder) = &folder {
        let mut logs = Files::default();
        logs.add_logs(&ready.prepared);
        write_files(&mut reports, logs, folder)?;
    }
    drafts.keep().map_err(|(path, error)| io_problem(&path, &error))?;
    let [report] = &reports;
    let found =
        report.outcome.invariants.iter().find(|invariant| invariant.name == failure.invariant);
    let is_undecided = found.is_some_and(|found| found.status() == Status::Undecided);
    let is_limited = matches!(report.outcome.stopped, Stopped::EventLimit | Stopped::MailLimit);
    let invariant = &failure.invariant;
    let (sentence, code) = match found.and_then(|found| found.violation.as_ref()) {
        Some(violation) => {
            let why = &violation.why;
            (format!("`{invariant}` is violated again at {}: {why}", violation.at), UNMET)
        }
        None if is_undecided || is_limited => {
            (format!("`{invariant}` is undecided: the budget was used up"), UNDECIDED)
        }
        None => (format!("`{invariant}` is no longer violated"), MET),
    };
    let (out, notes) = match (exported, arguments.format) {
        (Some(exported), _) => (exported, format!("{sentence}\n")),
        (None, Format::Json) => (output::outcomes(&reports), format!("{sentence}\n")),
        (None, Format::Text) => {
            let sentence = reports::lang::translate(&sentence);
            (localize(&format!("{}\n{sentence}\n", output::text(report))), String::new())
        }
    };
    Ok(Answer { out, notes, code })
}

/// The recorded run of a failure, which explains its invariant.
pub(super) fn report_of_failure(failure: &Failure, command: String) -> Result<Report, Problem> {
    let ready = failure.ready()?;
    let report = report_of(&ready.prepared, ready.seed, command);
    Ok(Report { subject: Some(failure.invariant.clone()), ..report })
}

/// The folder has the name of the failure file: a minimized failure has another one.
fn folder(arguments: &ReplayArguments) -> PathBuf {
    let name = Path::new(&arguments.file).file_stem().unwrap_or_default().to_string_lossy();
    arguments.out.clone().unwrap_or_else(|| folder::of_run(&name, &[], None))
}
