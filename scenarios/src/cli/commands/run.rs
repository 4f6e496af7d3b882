//! `partitura run`: one scenario, one seed, each of its systems.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use partitura::document::Problem;
use partitura::run::{Prepared, abridged, prepare, recorded};
use reports::comparison::{Compared, Comparison};
use reports::lang::translate;
use reports::program::{PROGRAM, as_called};
use reports::{Report, Story};
use sim_engine::Stopped;

use crate::cli::answer::{Answer, MET, OUR_BUG, UNDECIDED, UNMET, verdict_of};
use crate::cli::args::{Detail, Format as Printed, Preset, RunArguments};
use crate::cli::column::Column;
use crate::cli::commands::contrast::contrast;
use crate::cli::commands::run_files::locate_engine;
use crate::cli::commands::runs::Runs;
use crate::cli::exports::{Kind, draft_exports, exports};
use crate::cli::guesses::{self, Wanted};
use crate::cli::{
    captions, command, comparison, engine, folder, input, limit, output, panic, premise, progress,
    proved_waits, repetition, unjudged,
};
#[cfg(unix)]
use crate::external::results as program_results;
use crate::scenario::Scenario;
use crate::scenario::{Randomized, randomized};

pub(crate) fn answer(arguments: &RunArguments) -> Result<Answer, Problem> {
    let Some(argument) = arguments.argument() else {
        let hint = format!("`{PROGRAM} list` lists scenarios; `{PROGRAM} split-brain` runs one");
        return Err(Problem::new("no scenario is given").hint(hint));
    };
    let chosen = guesses::scenario(argument, Wanted::FirstLesson);
    let name = chosen.unwrap_or(argument);
    let original = input::scenario(name).map_err(|problem| suggest_command(name, problem))?;
    let sets = arguments.search.after(&arguments.sets, &original)?;
    let arguments = &RunArguments { sets, ..arguments.clone() };
    let scenario = original.clone().with_sets(&arguments.sets)?;
    // A mutant lacks a rule that the texts may rely on.
    let has_texts = arguments.mutant.is_none() && premise::holds(&original, &scenario);
    let mut answer = answer_for(&scenario, arguments, has_texts)?;
    if let Some(chosen) = chosen {
        let _language = arguments.language.load()?.enter(None);
        answer.notes.insert_str(0, &guesses::note(argument, chosen));
    }
    Ok(answer)
}

/// Runs a scenario that has its changes. `has_texts` is false if these have outdated its texts.
pub(super) fn answer_for(
    scenario: &Scenario,
    arguments: &RunArguments,
    has_texts: bool,
) -> Result<Answer, Problem> {
    let exports = exports(&arguments.exports, arguments.format)?;
    let _language = arguments.language.load()?.enter(Some(scenario));
    let mut runs = Runs::simulate(scenario, arguments, has_texts, &exports)?;
    // The exports are drafted first: no file is left behind if one of them fails.
    let (exported, mut drafts) = draft_exports(&exports, &runs.reports, runs.charted.as_ref())?;
    locate_engine(&mut runs.reports);
    let measured = runs.measure();
    let too_long = if measured.is_none() { comparison::TOO_LONG } else { "" };
    let measured = measured.unwrap_or_default();
    let others = runs.draw(&measured, &exports, &mut drafts)?;
    let code = code(&runs.reports);
    let stories = match runs.write(others, &drafts) {
        Ok(stories) => stories,
        Err(problem) if code == UNMET => return Ok(unwritten(&runs.reports, &problem)),
        Err(problem) => return Err(problem),
    };
    let out = exported.unwrap_or_else(|| runs.print(&stories, &measured));
    let notes = crate::cli::search::drawn(&runs.systems, arguments.detail)
        + &notes(&runs.reports, arguments)
        + too_long;
    let mut notes = notes + &advice(scenario, &runs.reports, arguments, has_texts);
    notes.extend(runs.columns.iter().map(Column::note));
    for (system, report) in runs.systems.iter().zip(&runs.reports) {
        input::note_warnings(&system.prepared);
        notes += &on_long_run(system, report);
        // Random settings draw their own faults and limits.
        if system.changes.is_empty() && !arguments.randomize {
            notes += &unjudged::of_run(system, &report.outcome);
        }
    }
    let verdict = if is_in_words(arguments) { verdict_of(code, "") } else { String::new() };
    let mut answer = with_results(Answer { out, notes, verdict, code }, &runs.systems, arguments);
    for (system, report) in runs.systems.iter().zip(&runs.reports) {
        answer.notes += &repetition::check(system, &report.outcome);
    }
    Ok(answer)
}

/// Checks that the exports fit the systems. Returns true if one of them is a picture.
pub(super) fn check_exports(
    exports: &[(Kind, String)],
    systems: &[Randomized],
    arguments: &RunArguments,
) -> Result<bool, Problem> {
    let pictures = exports.iter().filter(|(kind, _)| matches!(kind, Kind::Picture(_))).count();
    // Several systems have pictures in common, but no column.
    let common = if arguments.column.is_some() { 0 } else { pictures };
    if systems.len() > 1 && common < exports.len() {
        return Err(Problem::new("`--export` writes one system, and this scenario has several")
            .hint(Some(format!("choose one with `--system {}`", systems[0].prepared.system))));
    }
    if arguments.column.is_some() && arguments.no_files && pictures == 0 {
        let what = "with `--no-files`, `--column` needs `--export png=FILE` or `--export pdf=FILE`";
        return Err(Problem::new(what));
    }
    if arguments.picture.is_some() && pictures == 0 {
        return Err(Problem::new("`--picture` needs `--export png=FILE` or `--export pdf=FILE`"));
    }
    Ok(pictures > 0)
}

pub(super) fn node_count(system: &Randomized) -> usize {
    let file = &system.scenario.file;
    let index = file.systems.iter().position(|own| own.name == system.prepared.system);
    index.and_then(|index| partitura::check::nodes_of(file, index).ok()).map_or(0, |all| all.len())
}

/// What the author of a file, or a search with random settings, should know.
fn advice(
    scenario: &Scenario,
    reports: &[Report],
    arguments: &RunArguments,
    has_texts: bool,
) -> String {
    let mut notes = crate::cli::advice::on_random_settings(scenario, arguments.randomize);
    if !arguments.randomize && partitura::check::is_path(scenario.argument()) && has_texts {
        notes.extend(reports.iter().map(|report| captions::left_out(scenario, report)));
    }
    notes
}

pub(super) fn reports(
    scenario: &Scenario,
    systems: &[Randomized],
    seed: u64,
    arguments: &RunArguments,
) -> Result<Vec<Report>, Problem> {
    let mut reports = Vec::new();
    for system in systems {
        let contrast = (arguments.preset == Preset::Poster)
            .then(|| contrast(scenario, &system.prepared, seed, arguments))
            .transpose()?;
        let report = report(&system.scenario, &system.prepared, seed, arguments);
        reports.push(Report { contrast, ..report });
    }
    Ok(reports)
}

fn code(reports: &[Report]) -> u8 {
    if reports.iter().any(|report| report.outcome.failed_assertion().is_some()) {
        OUR_BUG
    } else if reports.iter().all(Report::is_met) {
        MET
    } else if reports.iter().all(|report| report.is_met() || report.is_undecided()) {
        UNDECIDED
    } else {
        UNMET
    }
}

/// Adds the statistics and warnings of external programs.
fn with_results(mut answer: Answer, systems: &[Randomized], arguments: &RunArguments) -> Answer {
    let text = if is_in_words(arguments) { &mut answer.out } else { &mut answer.notes };
    text.extend(systems.iter().map(|system| program_results(&system.prepared)));
    answer
}

/// What runs did not meet, if their files could not be written. Their reports would list these.
fn unwritten(reports: &[Report], problem: &Problem) -> Answer {
    let mut notes = String::new();
    for report in reports.iter().filter(|report| !report.is_met()) {
        let unmet = report.unmet.join("; ");
        let command = as_called(&report.command);
        let _infallible = writeln!(notes, "{}: {unmet}\n    {command}", report.system);
    }
    Answer { notes: format!("{notes}error: {problem}\n"), code: UNMET, ..Answer::default() }
}

/// The reports and their comparison. Of lost writes, holders and lists, only the latter is printed.
pub(super) fn text(
    scenario: &Scenario,
    reports: &[Report],
    stories: &[Option<Story>],
    measured: &[Compared<'_>],
    folder: Option<&Path>,
    is_lesson: bool,
) -> String {
    let comparison = Comparison::new(measured);
    let table = comparison.as_ref().map(Comparison::text);
    let is_figure = scenario.value()["figure"]["comparison"] == true;
    let has_reports = comparison.is_none_or(|comparison| {
        let is_enough = comparison.has_holders() || comparison.has_listings() && is_figure;
        !is_enough && scenario.file.read_back().is_none()
    });
    let mut files = String::new();
    for (name, systems) in [("comparison.svg", 2), ("charts", 1)] {
        let is_written = |folder: &&Path| measured.len() >= systems && folder.join(name).exists();
        if let Some(folder) = folder.filter(is_written) {
            let _infallible =
                writeln!(files, "{} {}", translate("Wrote"), folder.join(name).display());
        }
    }
    let is_variant = scenario.variant.is_some();
    let text = |(index, report)| {
        let mut ending = output::ending(scenario, is_lesson);
        // A title is about all systems, and a comparison has a result of its own.
        ending.is_title_the_result = is_variant && index + 1 == reports.len() && table.is_none();
        match stories.get(index) {
            Some(Some(story)) => output::lesson(report, story, ending),
            Some(None) | None => output::lesson(report, &Story::of(report), ending),
        }
    };
    let mut parts: Vec<_> =
        if has_reports { reports.iter().enumerate().map(text).collect() } else { Vec::new() };
    parts.extend(table);
    parts.join("\n") + &files
}

/// Suggests a command if the name of an unknown scenario resembles one.
fn suggest_command(word: &str, problem: Problem) -> Problem {
    let commands = crate::cli::commands();
    match partitura::document::nearest(word, commands.iter().map(String::as_str)) {
        Some(command) if problem.origin.is_none() => {
            problem.hint(Some(format!("did you mean the command `{command}`?")))
        }
        Some(_) | None => problem,
    }
}

pub(super) fn prepared(
    scenario: &Scenario,
    seed: u64,
    arguments: &RunArguments,
) -> Result<Vec<Randomized>, Problem> {
    let systems = match &arguments.system {
        Some(system) => vec![system.as_str()],
        None => scenario.systems(),
    };
    let mutant = arguments.mutant.as_deref();
    let one = |system: &str| {
        if arguments.randomize {
            return randomized(scenario, system, mutant, seed);
        }
        let prepared = prepare(scenario, system, mutant)?;
        if let Some(searched) = prepared.searched(seed) {
            return Ok(Randomized::of(searched));
        }
        Ok(Randomized { scenario: scenario.clone(), prepared, changes: Vec::new() })
    };
    systems.into_iter().map(one).collect()
}

/// Runs one system.
pub(super) fn report(
    scenario: &Scenario,
    prepared: &Prepared,
    seed: u64,
    arguments: &RunArguments,
) -> Report {
    let record = if needs_all_events(scenario, arguments) { recorded } else { abridged };
    let mut report = report_with(record, prepared, seed, command_of(scenario, seed, arguments));
    proved_waits::keep(scenario, prepared, &mut report);
    if arguments.rows {
        report.subject = report.first_violated().map(str::to_owned);
    }
    let report = drawn_as(report, arguments.preset, arguments.detail);
    Report { changes: arguments.sets.clone(), ..report }
}

/// Applies `--preset` and `--detail`.
pub(super) fn drawn_as(report: Report, preset: Preset, detail: Detail) -> Report {
    let detail = match detail {
        Detail::Lesson => reports::figure::Detail::Lesson,
        Detail::Full => reports::figure::Detail::Full,
    };
    Report { preset: page(preset), detail, ..report }
}

/// Returns `true` if an output counts or lists the events of the whole run.
fn needs_all_events(scenario: &Scenario, arguments: &RunArguments) -> bool {
    let is_summary = |export: &String| {
        ["svg", "png", "pdf", "html", "outcome", "text", "captions"]
            .iter()
            .any(|kind| export.starts_with(kind))
    };
    let is_comparison = arguments.system.is_none() && scenario.systems().len() > 1;
    is_comparison
        || arguments.charts
        || arguments.detail == Detail::Full
        || arguments.preset == Preset::Poster
        || !arguments.exports.iter().all(is_summary)
}

/// How to get what a limit or an outline has left out.
fn on_long_run(system: &Randomized, report: &Report) -> String {
    if report.outcome.stopped == Stopped::EventLimit {
        limit::advice(system, &report.outcome)
    } else if report.trace.outlined().is_empty() {
        String::new()
    } else {
        "note: most of this long run is recorded in outline; `--detail full` records up to a \
         million events, at 2 kB each\n"
            .to_owned()
    }
}

fn command_of(scenario: &Scenario, seed: u64, arguments: &RunArguments) -> String {
    let system = arguments.system.as_deref();
    let mutant = arguments.mutant.as_deref();
    let mut changes = vec![format!("--seed {seed}")];
    changes.extend(command::changes(system, &arguments.sets, mutant));
    changes.extend(arguments.randomize.then(|| "--randomize".to_owned()));
    changes.extend(arguments.rows.then(|| "--rows".to_owned()));
    command::command(scenario, &changes)
}

/// Runs one seed and records it. `command` repeats the run.
pub(in crate::cli) fn report_of(prepared: &Prepared, seed: u64, command: String) -> Report {
    report_with(recorded, prepared, seed, command)
}

fn report_with(
    record: fn(&Prepared, u64, String) -> Report,
    prepared: &Prepared,
    seed: u64,
    command: String,
) -> Report {
    panic::now_running(&command);
    progress::stage("simulating");
    let report = record(prepared, seed, command);
    progress::stage("working");
    Report { source: engine::source(prepared, seed), ..report }
}

const fn page(preset: Preset) -> reports::figure::Preset {
    match preset {
        Preset::Figure => reports::figure::Preset::Figure,
        Preset::Readme => reports::figure::Preset::Readme,
        Preset::Slide => reports::figure::Preset::Slide,
        Preset::Steps => reports::figure::Preset::Steps,
        Preset::Poster => reports::figure::Preset::Poster,
    }
}

pub(super) fn folder(
    arguments: &RunArguments,
    scenario: &Scenario,
    seed: u64,
) -> Result<PathBuf, Problem> {
    let name = format!("{}-{seed}", folder::scenario_name(scenario));
    let name = folder::randomized(name, arguments.randomize);
    let usual = folder::of_run(&name, &arguments.sets, arguments.mutant.as_deref());
    let command = command_of(scenario, seed, arguments);
    folder::choose(arguments.out.as_deref(), &usual, &|folder| folder::other_run(folder, &command))
}

/// Returns `true` if stdout has the report for people.
fn is_in_words(arguments: &RunArguments) -> bool {
    arguments.format == Printed::Text
        && !arguments.exports.iter().any(|words| words.ends_with("=-"))
}

#[cfg(not(unix))]
fn program_results(_: &Prepared) -> String {
    String::new()
}

/// Unmet expectations, if stdout does not contain them in words.
fn notes(reports: &[Report], arguments: &RunArguments) -> String {
    if is_in_words(arguments) {
        return String::new();
    }
    let mut notes = String::new();
    for report in reports {
        for sentence in &report.unmet {
            let _infallible = writeln!(notes, "{}: {sentence}", report.system);
        }
    }
    notes
}
