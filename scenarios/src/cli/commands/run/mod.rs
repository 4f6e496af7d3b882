//! `partitura run`: one scenario, one seed, each of its systems.
//!
//! A *system* is a protocol with its settings; most scenarios have one. [`answer_with`] calls five
//! stages, one after the other:
//!
//! 1. `read` checks the options, prepares the systems and chooses the output folder.
//! 2. `simulate` runs each system, and returns a `Report` with its trace and its verdict.
//!    `survives` adds the runs of `expect.survives`.
//! 3. `tell` adds the charts and the comparison, from which `draft` makes the exports.
//! 4. `write` draws the figure of each report, and saves the files.
//! 5. `print` composes the text and the exit code.
//!
//! # Terms
//!
//! - A **draft** is an export that is complete in memory, but not yet written.
//! - `Told` is what the text needs of stage 3: the runs, their measurements and notes.
//! - A **mishap** is an extra file that could not be made, such as a picture. It is an error,
//!   but a failed run keeps its exit code.

mod draft;
mod editable;
mod print;
mod read;
pub(in crate::cli) mod simulate;
mod survives;
pub(super) mod tell;
pub(super) mod write;

use partitura::Scenario;
use partitura::internal::document::Problem;
use reports::program::PROGRAM;
use reports::{Report, Story};

use crate::cli::answer::{Answer, UNMET};
use crate::cli::args::RunArguments;
use crate::cli::contents::systems::{self, Wanted};
use crate::cli::written::exports::exports;
use crate::cli::{browser, input, premise};
use draft::Told;
use read::Request;
use survives::Survives;

/// Loads the scenario that the arguments name, applies their changes, and runs it.
pub(crate) fn answer(arguments: &RunArguments) -> Result<Answer, Problem> {
    let Some(argument) = arguments.argument() else {
        let hint = format!("`{PROGRAM} list` lists scenarios; `{PROGRAM} split-brain` runs one");
        return Err(Problem::new("no scenario is given").hint(hint));
    };

    // The name of a system, such as `raft`, stands for its first lesson.
    let first_lesson = systems::scenario(argument, Wanted::FirstLesson);
    let name = first_lesson.as_deref().unwrap_or(argument);
    let original = input::scenario(name).map_err(|problem| suggest_command(name, problem))?;

    // Apply each `--set`. The option `--search` adds one, for `chaos.search`.
    let sets = arguments.search.after(&arguments.sets, &original)?;
    let arguments = &RunArguments { sets, ..arguments.clone() };
    let scenario = original.clone().with_sets(&arguments.sets)?;

    // The title and the captions describe the original. A change or a mutant can make them false.
    let has_texts = arguments.mutant.is_none() && premise::holds(&original, &scenario);
    let mut answer = if let Some(lost) = &arguments.lose {
        let (scenario, finding) = read::after_loss(&scenario, lost, arguments)?;
        answer_with(&scenario, arguments, true, Survives { finding, ..Survives::default() })?
    } else {
        let variants = super::layouts::variants(&original, &arguments.sets)?;
        answer_with(&scenario, arguments, has_texts, Survives { variants, finding: None })?
    };

    if let Some(lesson) = &first_lesson {
        let _language = arguments.language.load()?.enter(None);
        answer.notes.insert_str(0, &systems::note(argument, lesson));
    }
    Ok(answer)
}

/// Runs a loaded scenario, writes its files, and returns the text and the exit code.
///
/// `has_texts` is false if changes have outdated the title and the captions of the scenario.
#[cfg(unix)]
pub(super) fn answer_for(
    scenario: &Scenario,
    arguments: &RunArguments,
    has_texts: bool,
) -> Result<Answer, Problem> {
    answer_with(scenario, arguments, has_texts, Survives::default())
}

fn answer_with(
    scenario: &Scenario,
    arguments: &RunArguments,
    has_texts: bool,
    survives: Survives,
) -> Result<Answer, Problem> {
    // 1. Check the options, so that a mistake costs no run. The language applies to all stages.
    let exports = exports(&arguments.exports, arguments.format)?;
    let _language = arguments.language.load()?.enter(Some(scenario));
    let request = read::request(scenario, arguments, has_texts, exports)?;

    // 2. Run the seed on each system.
    let mut reports = simulate::run_systems(&request)?;
    let layouts = survives.check(&request, &mut reports)?;

    // 3. Describe the runs. Exports are only drafts, so an error leaves no file behind.
    let mut runs = tell::describe_runs(&request, reports, layouts)?;
    let (told, unsaved) = draft::outputs(&request, &mut runs)?;

    // 4. Draw the figures, and write all files or none.
    let reports = &told.runs.reports;
    let saved = write::save_results(&request, reports, unsaved.shared_files, &unsaved.drafts);

    // 5. Compose the text and the exit code.
    match saved {
        Ok(stories) => Ok(answer_with_files(&request, told, &stories)),
        Err(problem) => answer_without_files(reports, problem),
    }
}

/// The answer once all files are saved. With `--open`, this also shows the player.
fn answer_with_files(request: &Request<'_>, told: Told<'_>, stories: &[Option<Story>]) -> Answer {
    let Told { runs, measured, printed_export, editing_note, mishaps } = told;
    let is_too_long_to_measure = measured.is_none();
    let measured = measured.unwrap_or_default();

    // Compose stdout and stderr. An export to stdout replaces the report.
    let out = printed_export.unwrap_or_else(|| print::out(request, runs, stories, &measured));
    let mut notes = print::notes(request, runs, is_too_long_to_measure) + &editing_note;
    if request.arguments.open
        && let Some(folder) = &request.folder
    {
        let own = if runs.layouts.is_some() { "" } else { &runs.reports[0].system };
        notes += &browser::show(&folder.join(own).join("report.html"));
    }

    // End with the verdict, and with the pictures that could not be made.
    let code = print::exit_code(&runs.reports);
    let answer = Answer { out, notes, code, ..Answer::default() };
    let mut answer = print::finish(request, &runs.reports, answer);
    answer.verdict = reports::layouts::with_remarks(&answer.verdict, runs.layouts.iter());
    mishaps.report(answer)
}

/// The answer if the files could not be saved. A full disk must not hide a violation.
fn answer_without_files(reports: &[Report], problem: Problem) -> Result<Answer, Problem> {
    if print::exit_code(reports) == UNMET {
        return Ok(print::unwritten(reports, &problem));
    }
    Err(problem)
}

/// Suggests a command if the name of an unknown scenario resembles one.
fn suggest_command(word: &str, problem: Problem) -> Problem {
    let commands = crate::cli::commands();
    match partitura::internal::document::nearest(word, commands.iter().map(String::as_str)) {
        Some(command) if problem.origin.is_none() => {
            problem.hint(Some(format!("did you mean the command `{command}`?")))
        }
        Some(_) | None => problem,
    }
}
