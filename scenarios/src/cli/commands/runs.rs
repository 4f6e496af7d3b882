//! The runs of `partitura run`, one for each system: simulated, measured, written and printed.

use std::path::PathBuf;

use partitura::document::Problem;
use reports::charts::Declared;
use reports::comparison::Compared;
use reports::{Report, Story};

use super::run::{check_exports, folder, node_count, prepared, reports, text};
use super::run_files::{name_files, name_logs, other_files, write_files};
use crate::cli::answer::io_problem;
use crate::cli::args::{Format as Printed, RunArguments};
use crate::cli::chart_figure::Charted;
use crate::cli::column::Column;
use crate::cli::exports::{Kind, choose_picture, draft_pictures, light_figure};
use crate::cli::files::{Drafts, Files};
use crate::cli::{advice, charts, comparison, output, premise};
use crate::compare::compared;
use crate::scenario::{Randomized, Scenario};

pub(super) struct Runs<'a> {
    scenario: &'a Scenario,
    arguments: &'a RunArguments,
    pub(super) systems: Vec<Randomized>,
    pub(super) reports: Vec<Report>,
    /// `None` with `--no-files`.
    folder: Option<PathBuf>,
    has_pictures: bool,
    /// The scenario teaches, and the command leaves its premise as it is.
    is_lesson: bool,
    /// The charts of the scenario, and those that are its figure.
    declared: Vec<Declared>,
    pub(super) charted: Option<Charted>,
    /// With `--column`, one for each report.
    pub(super) columns: Vec<Column>,
}

impl<'a> Runs<'a> {
    pub(super) fn simulate(
        scenario: &'a Scenario,
        arguments: &'a RunArguments,
        has_texts: bool,
        exports: &[(Kind, String)],
    ) -> Result<Self, Problem> {
        let seed = arguments.seed.unwrap_or(scenario.seed());
        let systems = prepared(scenario, seed, arguments)?;
        let has_pictures = check_exports(exports, &systems, arguments)?;
        let folder =
            (!arguments.no_files).then(|| folder(arguments, scenario, seed)).transpose()?;
        advice::before_run_of(systems.iter().map(node_count).max().unwrap_or(0));
        let mut reports = reports(scenario, &systems, seed, arguments)?;
        if !has_texts {
            reports.iter_mut().for_each(premise::withdraw);
        }
        let mut columns = Vec::new();
        if let Some(pixels) = arguments.column {
            columns.extend(reports.iter().map(|report| Column::of(report, pixels)));
        }
        if let Some(folder) = &folder {
            name_files(&mut reports, folder);
            name_logs(&mut reports, &systems, folder);
            for (report, column) in reports.iter_mut().zip(&columns) {
                report.files.extend(column.paths(folder));
            }
        }
        let is_changed =
            !arguments.sets.is_empty() || arguments.randomize || arguments.mutant.is_some();
        let declared = charts::of_run(&systems, seed, is_changed)?;
        let is_drawn = folder.is_some() || !exports.is_empty();
        let charted = Charted::of(&systems[0].scenario, if is_drawn { &reports } else { &[] })?;
        let is_lesson = teaches(scenario) && has_texts && !arguments.randomize;
        Ok(Self {
            scenario,
            arguments,
            systems,
            reports,
            folder,
            has_pictures,
            is_lesson,
            declared,
            charted,
            columns,
        })
    }

    /// What a comparison shows of each run. `None` if a run is too long for that.
    pub(super) fn measure(&self) -> Option<Vec<Compared<'_>>> {
        let is_comparison = self.reports.len() > 1 && self.declared.is_empty();
        let is_measured = self.arguments.charts || is_comparison;
        compared(self.scenario, if is_measured { &self.reports } else { &[] })
    }

    /// Drafts the exported pictures, and returns the files that belong to no single run.
    pub(super) fn draw(
        &self,
        measured: &[Compared<'_>],
        exports: &[(Kind, String)],
        drafts: &mut Drafts,
    ) -> Result<Files, Problem> {
        if self.folder.is_none() && !self.has_pictures {
            return Ok(Files::default());
        }
        let Self { scenario, systems, reports, declared, .. } = self;
        let charted = self.charted.as_ref();
        let mut others = other_files(scenario, systems, reports, measured, declared, charted);
        if let [column] = &self.columns[..] {
            draft_pictures(exports, &column.svg, drafts)?;
        } else if self.has_pictures {
            let has_own_figure = reports.len() == 1 || charted.is_some();
            let wanted = self.arguments.picture.as_deref();
            let svg = match choose_picture(wanted, &others, has_own_figure)? {
                Some(svg) => svg,
                None => light_figure(reports, charted)?,
            };
            draft_pictures(exports, &svg, drafts)?;
        }
        for column in &self.columns {
            column.add_files(&mut others)?;
        }
        Ok(others)
    }

    /// Writes the folder, and then keeps the exports. Returns the stories of the figures.
    pub(super) fn write(
        &self,
        others: Files,
        drafts: &Drafts,
    ) -> Result<Vec<Option<Story>>, Problem> {
        let stories = match &self.folder {
            Some(folder) => write_files(&self.reports, others, folder)?,
            None => Vec::new(),
        };
        drafts.keep().map_err(|(path, error)| io_problem(&path, &error))?;
        Ok(stories)
    }

    pub(super) fn print(&self, stories: &[Option<Story>], measured: &[Compared<'_>]) -> String {
        let folder = self.folder.as_deref();
        match self.arguments.format {
            Printed::Json if measured.is_empty() => output::outcomes(&self.reports),
            Printed::Json => comparison::json(measured),
            Printed::Text if self.declared.is_empty() => {
                text(self.scenario, &self.reports, stories, measured, folder, self.is_lesson)
            }
            Printed::Text => {
                charts::text(self.scenario, &self.declared, &self.reports, folder, self.is_lesson)
            }
        }
    }
}

/// True for a lesson and for its variants, which do not inherit its figure.
fn teaches(scenario: &Scenario) -> bool {
    let base = scenario.variant.as_ref().and(scenario.argument().rsplit_once('@'));
    scenario.file.has_figure()
        || base.is_some_and(|(base, _)| Scenario::load(base).is_ok_and(|it| it.file.has_figure()))
}
