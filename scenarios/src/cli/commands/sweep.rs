//! `partitura sweep`: runs each system with many seeds and all combinations of varied values.

use std::path::PathBuf;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use reports::Report;
use reports::sweep::SweepSummary;

use crate::check::Scenario;
use crate::cli::answer::{Answer, io_problem};
use crate::cli::args::SweepArguments;
use crate::cli::commands::run::report_of;
use crate::cli::commands::summaries::{Printing, add_files, code, printed};
use crate::cli::{command, comparison, files, folder};
use crate::document::Problem;
use crate::failure::Failure;
use crate::run::Prepared;
use crate::sweep::{
    Clock, Extent, Kept, Sweep, Workers, judge_sweep, panics_are_results, variations,
};

/// More sweeps than this are printed as one verdict.
const PRINTED_MAX: usize = 32;

/// One scenario with one combination of varied values.
pub(super) struct Case {
    pub(super) scenario: Scenario,
    /// All changes.
    pub(super) sets: Vec<String>,
    /// The changes by `--vary`.
    pub(super) varied: Vec<String>,
    /// True if each seed draws its settings.
    pub(super) randomizes: bool,
}

pub(crate) fn answer(arguments: &SweepArguments) -> Result<Answer, Problem> {
    let cases = cases(arguments)?;
    let printing = Printing::new(arguments.format, arguments.junit.as_deref())?;
    let folder = (!arguments.no_files).then(|| folder(arguments, &cases));
    let (summaries, extent) = run_cases(&cases, arguments, folder.as_ref())?;
    let mut out = printed(&summaries, &printing, folder.as_slice(), PRINTED_MAX)?;
    let is_whole = arguments.shard.is_none() && arguments.budget.is_none();
    if let Some(folder) = &folder
        && (arguments.charts || (is_whole && !arguments.vary.is_empty()))
    {
        let sweeps = sweeps(&cases, arguments, Clock::now())?;
        let workers = Workers::new(arguments.jobs);
        out.notes += &comparison::write_charts(&sweeps, &summaries, &workers, folder)?;
    }
    Ok(Answer { code: code(&summaries, extent), ..out })
}

/// Runs all cases and writes their summaries and failures to a folder.
pub(super) fn run_cases(
    cases: &[Case],
    arguments: &SweepArguments,
    folder: Option<&PathBuf>,
) -> Result<(Vec<SweepSummary>, Extent), Problem> {
    let began = Clock::now();
    let sweeps = sweeps(cases, arguments, began)?;
    let shard = arguments.shard.map(|shard| format!("-{}-of-{}", shard.number, shard.of));
    let shard = shard.unwrap_or_default();
    let is_test = arguments.names.is_empty();
    // `test` replaces its last result, whatever that had selected.
    if let Some(folder) = folder.filter(|_| !is_test) {
        let labels: Vec<String> = sweeps.iter().map(|(sweep, _)| label(sweep)).collect();
        folder::check_sweep(folder, &format!("summary{shard}.json"), &labels)?;
    }
    let workers = Workers::new(arguments.jobs);
    let extent = if arguments.shard.is_some() { Extent::Shard } else { Extent::Whole };
    let bar = progress(&sweeps);
    let mut all = files::Files::default();
    let mut summaries = Vec::new();
    let kept = folder.map(|folder| Kept::in_folder(folder.join("blocks"))).unwrap_or_default();
    for (sweep, varied) in &sweeps {
        let advance = |n| bar.inc(n);
        // Drawing a figure has changed the handling of panics.
        panics_are_results();
        let mut summary = sweep.run(&workers, &kept, &advance)?;
        judge_sweep(&mut summary, extent);
        if extent == Extent::Shard {
            summary.whole = Some(arguments.seeds.into());
        }
        if folder.is_some() {
            add_failures(sweep, varied, is_test, &mut summary, &mut all)?;
        }
        summaries.push(summary);
    }
    bar.finish_and_clear();
    if let Some(folder) = folder {
        add_files(&summaries, &shard, &mut all);
        all.write(folder).map_err(|error| io_problem(folder, &error))?;
    }
    Ok((summaries, extent))
}

/// Combines each scenario with each combination of varied values.
fn cases(arguments: &SweepArguments) -> Result<Vec<Case>, Problem> {
    let mut cases = Vec::new();
    let variations = variations(&arguments.vary)?;
    for name in &arguments.names {
        let base = Scenario::load(name)?.with_sets(&arguments.sets)?;
        for values in &variations {
            let scenario = base.clone().with_sets(values)?;
            let sets = arguments.sets.iter().chain(values).cloned().collect();
            let randomizes = arguments.randomize;
            cases.push(Case { scenario, sets, varied: values.clone(), randomizes });
        }
    }
    Ok(cases)
}

/// Checks all sweeps. Returns each with its varied values.
fn sweeps<'c>(
    cases: &'c [Case],
    arguments: &'c SweepArguments,
    began: Clock,
) -> Result<Vec<(Sweep<'c>, &'c [String])>, Problem> {
    let range = arguments.seeds;
    let (from, to) = match arguments.shard {
        Some(shard) => shard.part_of(range)?,
        None => (range.from, range.to),
    };
    let system = arguments.system.as_deref();
    let mutant = arguments.mutant.as_deref();
    let mut sweeps = Vec::new();
    for case in cases {
        let systems = system.map_or_else(|| case.scenario.systems(), |system| vec![system]);
        for system in systems {
            let randomize = case.randomizes.then(|| "--randomize".to_owned());
            let with = |system| {
                let changes = command::changes(system, &case.sets, mutant);
                changes.into_iter().chain(randomize.clone()).collect::<Vec<_>>()
            };
            let (changes, typed) = (with(None), with(Some(system)));
            let sweep = Sweep {
                scenario: &case.scenario,
                system,
                mutant,
                changes,
                command: command::command(&case.scenario, &typed),
                from,
                to,
                fails_fast: arguments.fail_fast,
                randomizes: case.randomizes,
                deadline: arguments.budget.and_then(|budget| began.checked_add(budget)),
            };
            sweep.prepare()?;
            sweep.of_seed(sweep.from)?;
            sweeps.push((sweep, case.varied.as_slice()));
        }
    }
    Ok(sweeps)
}

/// As in [`SweepSummary::label`].
fn label(sweep: &Sweep<'_>) -> String {
    let name = format!("{} · {}", sweep.scenario.label(), sweep.system);
    std::iter::once(&name).chain(&sweep.changes).cloned().collect::<Vec<_>>().join(" ")
}

/// A progress bar on stderr, if that is a terminal.
fn progress(sweeps: &[(Sweep<'_>, &[String])]) -> ProgressBar {
    let n = sweeps.iter().map(|(sweep, _)| sweep.to - sweep.from).fold(0, u64::saturating_add);
    let bar = ProgressBar::with_draw_target(Some(n), ProgressDrawTarget::stderr());
    let style =
        ProgressStyle::with_template("{bar:32} {pos} of {len} seeds, {per_sec}, {eta} left");
    if let Ok(style) = style {
        bar.set_style(style);
    }
    bar
}

/// Adds a failure file with its figure for the first violation of each invariant.
fn add_failures(
    sweep: &Sweep<'_>,
    varied: &[String],
    skips_expected: bool,
    summary: &mut SweepSummary,
    all: &mut files::Files,
) -> Result<(), Problem> {
    for violation in summary.violated.iter_mut().filter(|it| !(skips_expected && it.expected)) {
        let seed = violation.first_seed;
        let (scenario, prepared) = sweep.of_seed(seed)?;
        let command = violation.command.clone();
        let failure = Failure::of(&scenario, &prepared, seed, &violation.invariant, command)?;
        let name = folder::with_changes(&failure.name(), varied.iter().map(String::as_str));
        let named = |ending: &str| format!("failures/{name}.{ending}");
        add_failure(&failure, &prepared, (&named("json"), &named("svg")), all)?;
        violation.failure = Some(named("json"));
    }
    Ok(())
}

/// Adds a failure file and its figure.
fn add_failure(
    failure: &Failure,
    prepared: &Prepared,
    (json, svg): (&str, &str),
    all: &mut files::Files,
) -> Result<(), Problem> {
    let ready = failure.ready()?;
    let report = Report {
        scenario: prepared.scenario.clone(),
        subtitle: prepared.subtitle.clone(),
        subject: Some(failure.invariant.clone()),
        ..report_of(&ready.prepared, ready.seed, failure.command.clone())
    };
    all.add(svg, crate::cli::output::figure(&report));
    all.add(json, failure.text());
    Ok(())
}

/// The output folder.
fn folder(arguments: &SweepArguments, cases: &[Case]) -> PathBuf {
    let seeds = arguments.seeds;
    let name = match cases {
        [one] => folder::scenario_name(&one.scenario),
        _ => "sweep".to_owned(),
    };
    let name = format!("{name}-{}..{}", seeds.from, seeds.to);
    let name = folder::randomized(name, arguments.randomize);
    let changes = || arguments.sets.iter().chain(&arguments.vary).cloned().collect::<Vec<_>>();
    let usual = || folder::of_run(&name, &changes(), arguments.mutant.as_deref());
    arguments.out.clone().unwrap_or_else(usual)
}
