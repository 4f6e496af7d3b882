//! The figure of a scenario that asks for charts in place of a timeline.

use std::ops::RangeInclusive;
use std::path::Path;

use partitura::Scenario;
use partitura::internal::document::Problem;
use partitura::internal::file::{ChartFigure, FAILOVER_TIME, FALSE_FAILOVERS};
use partitura::internal::run::{Prepared, prepare};
use reports::Report;
use reports::charts::{Declared, Series};
use reports::figure::{self, Detail, Options, Preset, Theme};
use reports::formats::Format;

use crate::cli::files::Files;
use crate::compare::{charts, measure, sample};

/// The charts of all systems, which are the figure of each.
pub(in crate::cli) struct Charted(Vec<Declared>);

/// One system with one varied value.
struct Row {
    scenario: Scenario,
    prepared: Prepared,
    varied: Vec<String>,
}

impl Charted {
    /// Runs what the charts need. `None` if the runs keep their timelines: the reader has asked
    /// for their events, or one is not as expected and has to be explained.
    pub(in crate::cli) fn of(
        scenario: &Scenario,
        reports: &[Report],
    ) -> Result<Option<Self>, Problem> {
        let Some((file, first)) = scenario.file.chart_figure().zip(reports.first()) else {
            return Ok(None);
        };
        let needs_events =
            first.detail == Detail::Full || matches!(first.preset, Preset::Steps | Preset::Poster);
        if needs_events || !reports.iter().all(Report::is_met) || is_overruled(file, first) {
            return Ok(None);
        }
        let rows = rows(scenario, file, reports)?;
        let seed = first.outcome.seed;
        let seeds = seed..=seed.saturating_add(file.runs.unwrap_or(1) - 1);
        let is_changed = first.mutant.is_some() || !first.changes.is_empty() || file.vary.is_some();
        let mut all = Vec::new();
        if !scenario.file.charts.is_empty() {
            let sampled =
                series(&rows, &seeds, |row, seed| sample(&row.scenario, &row.prepared, seed))?;
            all = charts(scenario, &sampled, is_changed);
        }
        if file.of.iter().any(|name| all.iter().all(|chart| chart.name != *name)) {
            all.extend(of_failovers(&rows, &seeds));
        }
        let named = |name: &String| all.iter().find(|chart| chart.name == *name).cloned();
        Ok(file.of.iter().map(named).collect::<Option<_>>().map(Self))
    }

    /// The text of a format, if that is a figure.
    pub(in crate::cli) fn render(&self, format: &Format, reports: &[Report]) -> Option<String> {
        let theme = match format.name {
            "svg" => Theme::Auto,
            "svg-light" => Theme::Light,
            "svg-dark" => Theme::Dark,
            _ => return None,
        };
        Some(self.svg(reports, theme))
    }

    pub(in crate::cli) fn svg(&self, reports: &[Report], theme: Theme) -> String {
        let preset = reports.first().map(|report| report.preset).unwrap_or_default();
        figure::of_charts(reports, &self.0, &Options::on(preset).in_theme(theme))
    }

    /// Adds the figure of each system.
    pub(in crate::cli) fn add_files(&self, reports: &[Report], files: &mut Files) {
        let svg = self.svg(reports, Theme::Auto);
        for report in reports {
            files.add(Path::new(&report.system).join("figure.svg"), svg.clone());
        }
    }
}

/// True if the command sets the varied field: the reader asks for one of its values.
fn is_overruled(file: &ChartFigure, report: &Report) -> bool {
    let mut paths = report.changes.iter().filter_map(|change| change.split('=').next());
    file.vary.as_ref().is_some_and(|varied| paths.any(|path| path == varied.path))
}

fn rows(scenario: &Scenario, file: &ChartFigure, reports: &[Report]) -> Result<Vec<Row>, Problem> {
    let variations = match &file.vary {
        Some(varied) => varied.changes().map(|change| vec![change]).collect(),
        None => vec![Vec::new()],
    };
    let mut rows = Vec::new();
    for report in reports {
        for varied in &variations {
            let blame = |problem: Problem| {
                Problem::new(format!("`figure.chart.vary` cannot set `{}`", varied.concat()))
                    .hint(problem.what)
            };
            let scenario = scenario.clone().with_sets(varied).map_err(blame)?;
            let prepared = prepare(&scenario, &report.system, report.mutant.as_deref());
            rows.push(Row { prepared: prepared.map_err(blame)?, scenario, varied: varied.clone() });
        }
    }
    Ok(rows)
}

/// Runs each row with each seed.
fn series<Run, Failure>(
    rows: &[Row],
    seeds: &RangeInclusive<u64>,
    run: impl Fn(&Row, u64) -> Result<Run, Failure>,
) -> Result<Vec<Series<Run>>, Failure> {
    let of_row = |row: &Row| {
        let runs = seeds.clone().map(|seed| run(row, seed)).collect::<Result<_, _>>()?;
        Ok(Series { system: row.prepared.system.clone(), varied: row.varied.clone(), runs })
    };
    rows.iter().map(of_row).collect()
}

/// The charts that need no declaration; none if a run is too long to be recorded.
fn of_failovers(rows: &[Row], seeds: &RangeInclusive<u64>) -> Vec<Declared> {
    let measured = series(rows, seeds, |row, seed| {
        measure(&row.scenario, &row.prepared, seed).map(|(_, measured)| measured).ok_or(())
    });
    let Ok(measured) = measured else { return Vec::new() };
    let first_seed = *seeds.start();
    vec![
        Declared::of_failover_times(FAILOVER_TIME, &measured, first_seed),
        Declared::of_false_failovers(FALSE_FAILOVERS, &measured, first_seed),
    ]
}
