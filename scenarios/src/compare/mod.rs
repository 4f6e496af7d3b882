//! Measures the runs of a scenario, for comparisons and charts.

mod charts;

pub use charts::{Sampled, charts, sample};

use partitura::Scenario;
use partitura::internal::document::Problem;
use partitura::internal::run::{Prepared, Run, run};
use partitura::internal::sweep::{Sweep, Workers};
use reports::Report;
use reports::comparison::Compared;
use reports::measure::Measured;
use sim_engine::Recording;

/// Runs with more recorded events are not measured.
const RECORDED_MAX: usize = 2_000_000;

/// Runs one seed and measures it, unless it is too long to be recorded.
pub fn measure(scenario: &Scenario, prepared: &Prepared, seed: u64) -> Option<(Run, Measured)> {
    let run = run(prepared, seed, Recording::Ring(RECORDED_MAX));
    let measured = Measured::with_refusals(
        &run.outcome,
        &run.trace,
        scenario.file.read_back(),
        prepared.refusals,
    )?;
    let measured = reports::charts::values::with_counted_losses(measured, &run.outcome);
    Some((run, measured))
}

/// Measures the reports of a scenario; `None` if one was not recorded completely.
pub fn compared<'r>(scenario: &Scenario, reports: &'r [Report]) -> Option<Vec<Compared<'r>>> {
    let one = |report: &'r Report| {
        let system = scenario.file.systems.iter().find(|it| it.name == report.system)?;
        let title = system.title.as_ref().unwrap_or(&system.name).clone();
        let measured = Measured::with_refusals(
            &report.outcome,
            &report.trace,
            scenario.file.read_back(),
            report.refusals,
        )?;
        let prepared = partitura::internal::run::prepare(scenario, &system.name, None).ok()?;
        let reaction = prepared.expectation.reaches().last().cloned();
        Some(Compared { title, report, measured, reaction })
    };
    reports.iter().map(one).collect()
}

/// Measures the first `n` seeds of a sweep; `None` if one is too long to be recorded.
pub(crate) fn measure_sweep(
    sweep: &Sweep<'_>,
    n: u64,
    workers: &Workers,
) -> Result<Option<Vec<Measured>>, Problem> {
    let one = |(): &(), seed| {
        let run = sweep.of_seed(seed).ok().and_then(|(scenario, system)| {
            // A search draws a scenario of its own for each seed.
            match system.searched(seed) {
                Some(searched) => measure(&searched.scenario, &searched.prepared, seed),
                None => measure(&scenario, &system, seed),
            }
        });
        let is_last = run.is_none();
        (run.map(|(_, measured)| measured), is_last)
    };
    let done = workers.each(sweep.from..sweep.from + n, None, &|| Ok(()), &one)?;
    Ok(done.results.into_iter().collect())
}
