//! The figures and the players of a site.

use std::fmt::Write;
use std::path::Path;

use indicatif::ProgressBar;
use partitura::check::is_path;
use partitura::document::Problem;
use partitura::run::prepare;
use reports::Report;
use reports::comparison::Comparison;
use reports::lang::translate;
use reports::player::{self, Chapter, Exhibit, Lesson, Link, Place};

use super::Built;
use super::outline::Outline;
use crate::cli::chart_figure::Charted;
use crate::cli::commands::run::simulate::report_of;
use crate::cli::engine::Location;
use crate::cli::files::Files;
use crate::cli::{advice, captions, charts, command, engine, progress, proved_waits};
use crate::compare::compared;
use crate::lang::Translations;
use crate::scenario::{Randomized, Scenario};

/// A figure with its player costs about as much as this many runs.
const RUNS_OF_LESSON: u64 = 20;

/// Adds the files of all lessons. Returns the chapters, still without their texts.
pub(super) fn draw(
    outline: &Outline,
    translations: &Translations,
    built: &mut Built,
) -> Result<Vec<Chapter>, Problem> {
    let scenarios = outline.parts.iter().flat_map(|part| &part.scenarios);
    let players: Vec<Link> = scenarios.map(|scenario| link_to(scenario, translations)).collect();
    let count = u64::try_from(players.len()).unwrap_or(u64::MAX);
    advice::before_runs(count.saturating_mul(RUNS_OF_LESSON));
    let bar = progress::add(ProgressBar::new(count));
    let mut chapters = Vec::new();
    let mut position: usize = 0;
    for part in &outline.parts {
        let mut chapter =
            Chapter { name: part.name.clone(), title: part.title.clone(), ..Chapter::default() };
        for scenario in &part.scenarios {
            let _language = translations.enter(Some(scenario));
            let place = Place {
                previous: players[..position].last().cloned(),
                chapter: Some(Link { path: chapter.file(), title: chapter.title.clone() }),
                next: players.get(position + 1).cloned(),
                twin: None,
            };
            let twin = outline.twin.as_ref();
            chapter.lessons.push(lesson(scenario, &chapter.title, &place, twin, built)?);
            position += 1;
            bar.inc(1);
        }
        chapters.push(chapter);
    }
    Ok(chapters)
}

/// The player of the first system of a scenario.
fn link_to(scenario: &Scenario, translations: &Translations) -> Link {
    let _language = translations.enter(Some(scenario));
    let path = player::player_path(&scenario.label(), scenario.systems()[0]);
    Link { path, title: translate(scenario.title()).into_owned() }
}

fn lesson(
    scenario: &Scenario,
    chapter: &str,
    place: &Place,
    twin: Option<&Link>,
    built: &mut Built,
) -> Result<Lesson, Problem> {
    let name = scenario.label();
    let command = command::command(scenario, &[]);
    let mut systems = Vec::new();
    let mut reports = Vec::new();
    for system in scenario.systems() {
        let prepared = prepare(scenario, system, None)?;
        let mut report = report_of(&prepared, scenario.seed(), command.clone());
        engine::locate(&mut report, Location::Grandparent);
        proved_waits::keep(scenario, &prepared, &mut report);
        note_defects(scenario, &report, built);
        reports.push(report);
        systems.push(Randomized { scenario: scenario.clone(), prepared, changes: Vec::new() });
    }
    let mut figures = Vec::new();
    let mut questions = Vec::new();
    for report in &reports {
        let path = player::player_path(&name, &report.system);
        for (title, number) in player::asked(report).into_iter().zip(1..) {
            questions.push(Link { path: format!("{path}#question={number}"), title });
        }
        let place = Place { twin: twin.map(|root| root.join(&path)), ..place.clone() };
        let (figure, page) = player::figure_and_player(report, &place);
        figures.push(figure);
        built.files.add(path, page);
    }
    let pictures = pictures(scenario, &systems, &reports, figures)?;
    for (path, content) in pictures.iter() {
        built.files.add(Path::new(&name).join(path), content);
    }
    let picture = pictures.first("svg").map(|path| path.display().to_string()).unwrap_or_default();
    let is_met = reports.iter().all(Report::is_met);
    let unmet = reports.iter().find(|report| !report.is_met());
    let title = unmet.map_or_else(|| scenario.title().to_owned(), Report::headline);
    let exhibit = Exhibit {
        group: chapter.to_owned(),
        name,
        picture: picture.replace('\\', "/"),
        systems: reports.into_iter().map(|report| report.system).collect(),
        title: translate(&title).into_owned(),
        // The lesson describes the run that the scenario expects.
        lesson: translate(if is_met { scenario.lesson() } else { "" }).into_owned(),
        command,
    };
    Ok(Lesson { exhibit, questions })
}

/// Tells the author what the site will not show as the file has it.
fn note_defects(scenario: &Scenario, report: &Report, built: &mut Built) {
    let argument = scenario.argument();
    for sentence in &report.unmet {
        built.has_unmet = true;
        let _infallible = writeln!(built.notes, "{argument}: {}: {sentence}", report.system);
    }
    if is_path(argument.split('@').next().unwrap_or(argument)) {
        for note in captions::left_out(scenario, report).lines() {
            let _infallible = writeln!(built.notes, "{argument}: {note}");
        }
    }
}

/// The figure of each system. The first picture stands for the lesson: unless the figure is a
/// chart, that of several systems is their first chart, or else their comparison.
fn pictures(
    scenario: &Scenario,
    systems: &[Randomized],
    reports: &[Report],
    figures: Vec<String>,
) -> Result<Files, Problem> {
    let mut files = Files::default();
    let charted = Charted::of(scenario, reports)?;
    if let Some(charted) = &charted {
        charted.add_files(reports, &mut files);
    }
    if systems.len() > 1 {
        let declared = charts::of_run(systems, scenario.seed(), false)?;
        let subtitle = format!("One run: {}", reports[0].command);
        charts::add_files(&declared, &subtitle, Path::new(""), &mut files);
        if declared.is_empty()
            && let Some(measured) = compared(scenario, reports)
            && let Some(comparison) = Comparison::new(&measured)
        {
            files.add("comparison.svg", comparison.svg());
        }
    }
    if charted.is_none() {
        for (report, figure) in reports.iter().zip(figures) {
            files.add(format!("{}/figure.svg", report.system), figure);
        }
    }
    Ok(files)
}
