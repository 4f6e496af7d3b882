//! `partitura gallery`: the figures and players of the catalog, with a search and a page for each
//! chapter.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use clap::Args;
use indicatif::{ProgressBar, ProgressIterator};
use partitura::document::Problem;
use partitura::file::Lang;
use partitura::run::{Prepared, prepare};
use reports::Report;
use reports::comparison::Comparison;
use reports::lang::{self, translate};
use reports::player::{self, Exhibit, GalleryEntry};

use crate::cli::advice;
use crate::cli::answer::{Answer, io_problem};
use crate::cli::chart_figure::Charted;
use crate::cli::commands::run::report_of;
use crate::cli::course::Purpose;
use crate::cli::engine::Location;
use crate::cli::files::Files;
use crate::cli::glossary::{self, Term};
use crate::cli::index::Indexed;
use crate::cli::language::LanguageArguments;
use crate::cli::{charts, command, engine, index, output};
use crate::compare::compared;
use crate::lang::Translations;
use crate::scenario::Randomized;
use crate::scenario::Scenario;

/// A scenario that allows this many events is included only by its name.
const EVENTS_MAX: u64 = 100_000_000;

#[derive(Debug, Args)]
pub(crate) struct GalleryArguments {
    /// Output directory; created if missing
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// Include only scenarios that contain these words, such as `2pc` or `lost vote`
    #[arg(value_name = "WORD")]
    words: Vec<String>,
    /// Include only scenarios of this protocol
    #[arg(long, value_name = "PROTOCOL")]
    family: Option<String>,
    #[command(flatten)]
    language: LanguageArguments,
}

pub(crate) fn answer(arguments: &GalleryArguments) -> Result<Answer, Problem> {
    let folder = &arguments.folder;
    let translations = arguments.language.load()?;
    crate::cli::account::check_no_folder(&arguments.words)?;
    let mut matching = index::matching(&arguments.words, arguments.family.as_deref())?;
    matching.retain(|found| !found.is_test_case || arguments.words.contains(&found.name));
    let mut notes = String::new();
    if arguments.words.is_empty() {
        // One run with random faults shows no point.
        matching.retain(|found| found.purpose != Purpose::Chaos);
        notes.push_str("note: scenarios with random faults are left out; a name includes one\n");
    }
    if matching.is_empty() {
        let what = "only test cases match, and the gallery draws lessons";
        let hint = "`partitura list --all` has their names; a name selects any".to_owned();
        return Err(Problem::new(what).hint(hint));
    }
    matching.sort_by_key(|found| found.purpose);
    // A figure with its player costs about as much as twenty runs.
    advice::before_runs(u64::try_from(20 * matching.len()).unwrap_or(u64::MAX));
    let chinese = Translations::load(Lang::Zh, &[])?;
    let mut entries = Vec::new();
    let _language = translations.enter(None);
    let bar = ProgressBar::new(u64::try_from(matching.len()).unwrap_or(u64::MAX));
    for found in matching.iter().progress_with(crate::cli::progress::add(bar)) {
        let scenario = Scenario::load(&found.name)?;
        let _language = translations.enter(Some(&scenario));
        let name = &found.name;
        if scenario.file.events_max < EVENTS_MAX || arguments.words.contains(name) {
            let exhibit = write_exhibit(&scenario, &translate(found.purpose.title()), folder)?;
            entries.push(entry(exhibit, found, &scenario, &chinese));
        } else {
            let _infallible = writeln!(notes, "{name} takes minutes; name it to include it");
        }
    }
    let mut files = Files::default();
    engine::add_file(&mut files, Path::new(""));
    for (path, text) in player::gallery_files(&entries) {
        files.add(path, text);
    }
    files.write(folder).map_err(|error| io_problem(folder, &error))?;
    let page = folder.join("index.html");
    Ok(Answer { out: format!("{}\n", page.display()), notes, ..Answer::default() })
}

/// Adds what the search reads: tags, names, terms, and the texts in the language that is not shown.
fn entry(
    exhibit: Exhibit,
    found: &Indexed,
    scenario: &Scenario,
    chinese: &Translations,
) -> GalleryEntry {
    let shows_english = lang::current().is_none();
    let _language = if shows_english { chinese.enter(Some(scenario)) } else { lang::english() };
    let texts = [scenario.title(), scenario.lesson(), found.purpose.title()];
    let [other_title, lesson, chapter] = texts.map(|text| translate(text).into_owned());
    let mut keywords = vec![lesson, chapter];
    keywords.extend(found.protocols.iter().chain(&found.tags).chain(&found.mutants).cloned());
    let terms = glossary::all().filter(|term| term.lessons.contains(&found.name));
    keywords.extend(terms.flat_map(Term::words).map(str::to_owned));
    GalleryEntry { exhibit, chapter: found.purpose.name().to_owned(), other_title, keywords }
}

/// Writes the figure and the player of each system. Unless the figure is a chart, several systems
/// are shown by their first chart, or else by their comparison.
fn write_exhibit(scenario: &Scenario, group: &str, gallery: &Path) -> Result<Exhibit, Problem> {
    let name = scenario.label();
    let command = command::command(scenario, &[]);
    let mut files = Files::default();
    let mut systems = Vec::new();
    let mut reports = Vec::new();
    for system in scenario.systems() {
        let prepared = prepare(scenario, system, None)?;
        let mut run = report(&prepared, scenario.seed(), command.clone());
        crate::cli::proved_waits::keep(scenario, &prepared, &mut run);
        reports.push(run);
        systems.push(Randomized { scenario: scenario.clone(), prepared, changes: Vec::new() });
    }
    let charted = Charted::of(scenario, &reports)?;
    if let Some(charted) = &charted {
        charted.add_files(&reports, &mut files);
    }
    if systems.len() > 1 {
        let declared = charts::of_run(&systems, scenario.seed(), false)?;
        let subtitle = format!("One run: {command}");
        charts::add_files(&declared, &subtitle, Path::new(""), &mut files);
        let measured = compared(scenario, &reports).filter(|_| declared.is_empty());
        if let Some(comparison) = measured.as_deref().and_then(Comparison::new) {
            files.add("comparison.svg", comparison.svg());
        }
    }
    for report in &reports {
        if charted.is_none() {
            files.add(format!("{}/figure.svg", report.system), output::figure(report));
        }
        files.add(format!("{}/report.html", report.system), player::gallery_player(report));
    }
    files.write(&gallery.join(&name)).map_err(|error| io_problem(gallery, &error))?;
    Ok(Exhibit {
        group: group.to_owned(),
        name,
        picture: files.first("svg").map(|path| path.display().to_string()).unwrap_or_default(),
        systems: reports.into_iter().map(|report| report.system).collect(),
        title: translate(scenario.title()).into_owned(),
        lesson: translate(scenario.lesson()).into_owned(),
        command,
    })
}

/// Runs one system, for a player that loads the engine of the gallery.
fn report(prepared: &Prepared, seed: u64, command: String) -> Report {
    let mut report = report_of(prepared, seed, command);
    engine::locate(&mut report, Location::Grandparent);
    report
}
