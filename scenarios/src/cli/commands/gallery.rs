//! `partitura gallery`: the figures and players of the catalog, with one page that shows them all.

use std::path::{Path, PathBuf};

use clap::Args;
use indicatif::ProgressIterator;
use reports::lang::translate;
use reports::player::{self, Exhibit};

use crate::check::Scenario;
use crate::cli::answer::{Answer, io_problem};
use crate::cli::commands::run::{ENGINE, ENGINE_FILE, report_of};
use crate::cli::files::Files;
use crate::cli::language::LanguageArguments;
use crate::cli::{command, index, output};
use crate::document::Problem;
use crate::run::prepare;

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
    let mut exhibits = Vec::new();
    let _language = translations.enter(None);
    for found in index::matching(&arguments.words, arguments.family.as_deref())?.iter().progress() {
        let scenario = Scenario::load(&found.name)?;
        let _language = translations.enter(Some(&scenario));
        for system in scenario.systems() {
            exhibits.push(write_run(&scenario, system, folder)?);
        }
    }
    let mut files = Files::default();
    files.add(ENGINE_FILE, player::engine_script(ENGINE));
    files.add("index.html", player::gallery(&exhibits));
    files.write(folder).map_err(|error| io_problem(folder, &error))?;
    let page = folder.join("index.html");
    Ok(Answer { out: format!("{}\n", page.display()), ..Answer::default() })
}

/// Runs one system and writes its figure and its player.
fn write_run(scenario: &Scenario, system: &str, gallery: &Path) -> Result<Exhibit, Problem> {
    let prepared = prepare(scenario, system, None)?;
    let options = command::changes((scenario.systems().len() > 1).then_some(system), &[], None);
    let mut report = report_of(&prepared, scenario.seed(), command::command(scenario, &options));
    if let Some(source) = &mut report.source {
        (source.engine, source.engine_url) = (None, "../../engine.js");
    }
    let mut files = Files::default();
    files.add("figure.svg", output::figure(&report));
    files.add("report.html", player::html(&report));
    let folder = format!("{}/{system}", scenario.label());
    files.write(&gallery.join(&folder)).map_err(|error| io_problem(gallery, &error))?;
    Ok(Exhibit {
        group: prepared.protocol.to_owned(),
        folder,
        title: translate(&report.headline()).into_owned(),
        lesson: translate(&report.lesson).into_owned(),
        command: report.command,
    })
}
