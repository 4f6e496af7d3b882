//! The figures and the players of a site.

use std::fmt::Write;
use std::path::Path;

use indicatif::ProgressBar;
use partitura::Scenario;
use partitura::internal::check::is_path;
use partitura::internal::document::Problem;
use partitura::internal::run::{Randomized, prepare};
use reports::charts::Declared;
use reports::comparison::Comparison;
use reports::lang::translate;
use reports::player::{self, Exhibit, Lesson, Link, Place};
use reports::{Report, Story};

use super::{Built, Edition};
use crate::cli::commands::run::simulate::report_of;
use crate::cli::files::Files;
use crate::cli::notes::{advice, captions};
use crate::cli::written::chart_figure::Charted;
use crate::cli::written::player_engine::Location;
use crate::cli::written::{charts, player_engine};
use crate::cli::{command, progress, proved_waits};
use crate::compare::compared;
use crate::lang::Translations;

/// A figure with its player costs about as much as this many runs.
const RUNS_OF_LESSON: u64 = 20;

/// All that is simulated for a lesson. It is in no language yet.
struct Runs {
    reports: Vec<Report>,
    /// The figure, if that is a chart.
    charted: Option<Charted>,
    /// With several systems, the charts that the scenario declares.
    declared: Vec<Declared>,
}

/// Adds the files of all lessons to each edition, and the lessons to its chapters.
pub(super) fn draw(editions: &mut [Edition]) -> Result<(), Problem> {
    let mut lessons: Vec<(usize, Scenario)> = Vec::new();
    for (chapter, part) in editions[0].outline.parts.iter().enumerate() {
        lessons.extend(part.scenarios.iter().map(|scenario| (chapter, scenario.clone())));
    }
    let count = u64::try_from(lessons.len()).unwrap_or(u64::MAX);
    advice::before_runs(count.saturating_mul(RUNS_OF_LESSON));
    let bar = progress::add(ProgressBar::new(count));

    for (position, (chapter, scenario)) in lessons.iter().enumerate() {
        let runs = simulate(scenario)?;
        for edition in &mut *editions {
            let link = |(_, other): &(usize, Scenario)| link_to(other, &edition.translations);
            let title = edition.chapters[*chapter].title.clone();
            let place = Place {
                previous: lessons[..position].last().map(link),
                chapter: Some(Link {
                    path: edition.chapters[*chapter].file(),
                    title: title.clone(),
                }),
                next: lessons.get(position + 1).map(link),
                twin: None,
            };
            let lesson = lesson(scenario, &runs, &title, &place, edition);
            edition.chapters[*chapter].lessons.push(lesson);
        }
        bar.inc(1);
    }
    Ok(())
}

/// The player of the first system of a scenario.
fn link_to(scenario: &Scenario, translations: &Translations) -> Link {
    let _language = translations.enter(Some(scenario));
    let path = player::player_path(&scenario.label(), scenario.systems()[0]);
    Link { path, title: translate(scenario.title()).into_owned() }
}

fn simulate(scenario: &Scenario) -> Result<Runs, Problem> {
    let command = command::command(scenario, &[]);
    let mut systems = Vec::new();
    let mut reports = Vec::new();
    for system in scenario.systems() {
        let prepared = prepare(scenario, system, None)?;
        let mut report = report_of(&prepared, scenario.seed(), command.clone());
        player_engine::locate(&mut report, Location::Grandparent);
        proved_waits::keep(scenario, &prepared, &mut report);
        reports.push(report);
        systems.push(Randomized { scenario: scenario.clone(), prepared, changes: Vec::new() });
    }
    let charted = Charted::of(scenario, &reports)?;
    let declared = if systems.len() > 1 {
        charts::of_run(&systems, scenario.seed(), false)?
    } else {
        Vec::new()
    };
    Ok(Runs { reports, charted, declared })
}

/// Adds the players and the picture of a lesson to an edition.
fn lesson(
    scenario: &Scenario,
    runs: &Runs,
    chapter: &str,
    place: &Place,
    edition: &mut Edition,
) -> Lesson {
    let _language = edition.translations.enter(Some(scenario));
    let name = scenario.label();
    let reports = &runs.reports;
    if let [report] = &reports[..]
        && runs.charted.is_none()
        && edition.outline.shows_figure_of(&name)
    {
        let steps = Story::of(report).steps;
        let captions = steps.iter().map(|step| translate(&step.sentence).into_owned());
        edition.captions.insert(name.clone(), captions.collect());
    }

    let twin = edition.outline.twin.as_ref();
    let built = &mut edition.built;
    let mut figures = Vec::new();
    let mut questions = Vec::new();
    for report in reports {
        note_defects(scenario, report, built);
        let path = player::player_path(&name, &report.system);
        for (title, number) in player::asked(report).into_iter().zip(1..) {
            questions.push(Link { path: format!("{path}#question={number}"), title });
        }
        let place = Place { twin: twin.map(|root| root.join(&path)), ..place.clone() };
        let (figure, page) = player::figure_and_player(report, &place);
        figures.push(figure);
        built.files.add(path, page);
    }
    let pictures = pictures(scenario, runs, figures);
    let picture = pictures.first("svg").map(|path| path.display().to_string()).unwrap_or_default();
    for (path, content) in pictures.iter() {
        // No page links another picture: each player contains its figure.
        let is_picture = path.extension().is_some_and(|kind| kind == "svg");
        if !is_picture || path == Path::new(&picture) {
            built.files.add(Path::new(&name).join(path), content);
        }
    }
    let is_met = reports.iter().all(Report::is_met);
    let unmet = reports.iter().find(|report| !report.is_met());
    let title = unmet.map_or_else(|| scenario.title().to_owned(), Report::headline);
    let exhibit = Exhibit {
        group: chapter.to_owned(),
        name,
        picture: picture.replace('\\', "/"),
        systems: reports.iter().map(|report| report.system.clone()).collect(),
        title: translate(&title).into_owned(),
        // The lesson describes the run that the scenario expects.
        lesson: translate(if is_met { scenario.lesson() } else { "" }).into_owned(),
        command: command::command(scenario, &[]),
    };
    Lesson { exhibit, questions }
}

/// Tells the author what the site will not show as the file has it.
fn note_defects(scenario: &Scenario, report: &Report, built: &mut Built) {
    let argument = scenario.argument();
    for sentence in &report.unmet() {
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
fn pictures(scenario: &Scenario, runs: &Runs, figures: Vec<String>) -> Files {
    let Runs { reports, charted, declared } = runs;
    let mut files = Files::default();
    if let Some(charted) = charted {
        charted.add_files(reports, &mut files);
    }
    if reports.len() > 1 {
        let subtitle = format!("One run: {}", reports[0].command);
        charts::add_files(declared, &subtitle, Path::new(""), &mut files);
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
    files
}
