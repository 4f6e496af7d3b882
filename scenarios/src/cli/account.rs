//! What a command has read and what it has left out, as a part of its verdict.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::{Path, PathBuf};

use partitura::Scenario;
use partitura::internal::check::is_path;
use partitura::internal::document::Problem;
use partitura::internal::failure::{Contents, Skipped};
use reports::lang::translate;
use reports::program::PROGRAM;
use reports::sort::Sort;
use reports::sweep::count;
use serde::Serialize;

use super::command::quoted;
use super::input;

/// The input of a command.
#[derive(Debug, Default, Serialize)]
pub(super) struct Account {
    pub(super) scenario_files: Vec<String>,
    pub(super) failure_files: Vec<String>,
    /// The number of scenarios and variants from the catalog.
    pub(super) from_catalog: u64,
    pub(super) skipped: Vec<Skipped>,
    /// The words that have selected from the catalog. Each may have been meant as a folder.
    #[serde(skip)]
    pub(super) words: Vec<String>,
}

impl Account {
    /// Loads the scenarios in a folder and below it, with their variants.
    pub(super) fn load_folder(&mut self, folder: &str) -> Result<Vec<Scenario>, Problem> {
        let Contents { scenarios: files, failures, other_json, skipped } =
            Contents::of(Path::new(folder))?;
        if files.is_empty() {
            let hint = if failures.is_empty() {
                "scenario files end with `.json` or `.jsonc`; `--family` selects from the catalog"
                    .to_owned()
            } else {
                format!("`{PROGRAM} test --regressions DIR` replays a folder of failure files")
            };
            let what = format!("the folder `{folder}` has no scenario file");
            return Err(Problem::new(what).hint(hint));
        }
        self.skipped.extend(skipped);
        self.skipped.extend(Skipped::all(other_json, Skipped::OTHER_JSON));
        let why = "a failure file, which `test --regressions DIR` replays";
        self.skipped.extend(Skipped::all(failures, why));
        let mut scenarios = Vec::new();
        for file in &files {
            scenarios.extend(self.load(file)?.with_variants()?);
        }
        Ok(scenarios)
    }

    /// Loads a file, or a scenario of the catalog.
    pub(super) fn load(&mut self, argument: &str) -> Result<Scenario, Problem> {
        let scenario = input::scenario(argument)?;
        let origin = scenario.document.origin().to_owned();
        if !is_path(argument) {
            self.from_catalog += 1;
        } else if !self.scenario_files.contains(&origin) {
            self.scenario_files.push(origin);
        }
        Ok(scenario)
    }

    /// Removes repetitions, and what one search has skipped but another has read: the folder of
    /// scenarios may contain that of failures.
    pub(super) fn settle(&mut self) {
        let files = self.scenario_files.iter().chain(&self.failure_files);
        let mut known: BTreeSet<PathBuf> = files.map(|it| identity(it)).collect();

        // `shrink` writes a figure beside each failure file.
        let figures = self.failure_files.iter().map(|file| identity(file).with_extension("svg"));
        known.extend(figures);

        self.skipped.retain(|skipped| known.insert(identity(&skipped.name)));
        self.skipped.order();
    }

    /// A line for each reason to skip, and one with the numbers.
    pub(super) fn text(&self) -> String {
        let mut names_by_reason = BTreeMap::<&str, Vec<String>>::new();
        for Skipped { name, why } in &self.skipped {
            names_by_reason.entry(why).or_default().push(quoted(name));
        }
        let mut out = String::new();
        for (why, names) in names_by_reason {
            let _infallible = writeln!(out, "– skipped ({why}): {}", names.join(" "));
        }
        out + &translate(&self.numbers()) + "\n"
    }

    /// Says how many files and scenarios were read.
    fn numbers(&self) -> String {
        let scenario_files = count(length(&self.scenario_files), "scenario file");
        let failure_files = count(length(&self.failure_files), "failure file");
        let mut out = format!("read {scenario_files} and {failure_files}");
        if self.from_catalog > 0 {
            let scenarios = count(self.from_catalog, "scenario");
            let _infallible = write!(out, "; took {scenarios} from the catalog");
        }
        if !self.words.is_empty() {
            let words = self.words.join(" ");
            let _infallible = write!(out, ", since `{words}` is no file or folder");
        }
        out
    }

    /// The same text for the page of a workflow, if anything was skipped: no one opens the log of a
    /// green job.
    pub(super) fn annotation(&self) -> String {
        if self.skipped.is_empty() {
            return String::new();
        }
        reports::sweep::notice("skipped input", self.text().trim_end())
    }
}

/// The same value for all paths of a file.
fn identity(name: &str) -> PathBuf {
    // Without a file of this name, it is that of a scenario.
    Path::new(name).canonicalize().unwrap_or_else(|_| name.into())
}

fn length(files: &[String]) -> u64 {
    u64::try_from(files.len()).unwrap_or(u64::MAX)
}
