//! `partitura sweep`: runs each system with many seeds and all combinations of varied values.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use reports::Report;
use reports::sweep::SweepSummary;

use crate::check::Scenario;
use crate::cli::answer::{Answer, io_problem};
use crate::cli::commands::replay::report_of_failure;
use crate::cli::commands::summaries::{Printing, add_files, code, printed};
use crate::cli::commands::sweep_report::write_report;
use crate::cli::names::{MutantName, ScenarioName};
use crate::cli::ranges::{SeedRange, Shard, budget};
use crate::cli::records::{self, Records};
use crate::cli::{charts, command, comparison, files, folder};
use crate::document::Problem;
use crate::failure::Failure;
use crate::run::Prepared;
use crate::sweep::{
    Clock, Extent, Kept, Sweep, Workers, judge_sweep, panics_are_results, variations,
};

/// More sweeps than this are printed as one verdict.
const PRINTED_MAX: usize = 32;

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(crate) struct SweepArguments {
    /// Scenarios: NAME, NAME@VARIANT or a file
    #[arg(value_name = "SCENARIO", required = true)]
    #[arg(value_parser = ScenarioName, hide_possible_values = true)]
    names: Vec<String>,
    /// Seeds from A to B-1; N means 0..N
    #[arg(long, value_name = "A..B", allow_hyphen_values = true)]
    seeds: SeedRange,
    #[command(flatten)]
    limits: Limits,
    /// Stop at the first seed that does not meet the expectation
    #[arg(long)]
    fail_fast: bool,
    /// Also draw charts of the first 200 seeds [default with --vary]
    #[arg(long, conflicts_with_all = ["no_files", "shard"])]
    charts: bool,
    /// Run only this system of the scenario
    #[arg(long, value_name = "NAME")]
    system: Option<String>,
    /// Override a field of the scenario; repeatable
    #[arg(long = "set", value_name = "PATH=VALUE")]
    sets: Vec<String>,
    /// Sweep once for each value of a field; repeatable
    #[arg(long, value_name = "PATH=A..B|A,B,C")]
    vary: Vec<String>,
    /// Also draw the settings, the number of nodes and the delays from the seed
    #[arg(long)]
    randomize: bool,
    /// Run a mutant; the expectations stay unchanged
    #[arg(long, value_name = "NAME", value_parser = MutantName, hide_possible_values = true)]
    mutant: Option<String>,
    #[command(flatten)]
    printing: Printing,
    /// Output directory; an interrupted sweep resumes there [default:
    /// partitura-out/SCENARIO-SEEDS[+CHANGES]]
    #[arg(long, value_name = "DIR", conflicts_with = "no_files")]
    out: Option<PathBuf>,
    /// Write no files
    #[arg(long)]
    no_files: bool,
}

// The options that `sweep` and `test` share.
#[derive(Clone, Copy, Debug, Args)]
pub(super) struct Limits {
    /// Number of threads [default: number of CPUs]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    /// Run only part I of N parts; `merge` combines their summaries
    #[arg(long, value_name = "I/N")]
    shard: Option<Shard>,
    /// Time limit, such as 60s or 5m; seeds that are left make the result undecided
    #[arg(long, value_name = "TIME", value_parser = budget)]
    budget: Option<Duration>,
    /// Time limit of one seed; a seed that exceeds it fails and ends its sweep
    #[arg(long, value_name = "TIME", value_parser = budget)]
    timeout: Option<Duration>,
}

/// The sweeps of one command.
pub(super) struct Plan<'a> {
    pub(super) cases: &'a [Case],
    pub(super) seeds: SeedRange,
    pub(super) limits: Limits,
    pub(super) fails_fast: bool,
    /// True if expected violations get failure files, too.
    pub(super) saves_expected: bool,
}

/// One scenario with one combination of varied values.
pub(super) struct Case {
    scenario: Scenario,
    /// All systems if `None`.
    system: Option<String>,
    mutant: Option<String>,
    /// All changes.
    sets: Vec<String>,
    /// The changes by `--vary`.
    varied: Vec<String>,
    /// True if each seed draws its settings.
    randomizes: bool,
}

impl Case {
    /// All systems of a scenario, without changes.
    pub(super) fn new(scenario: Scenario, randomizes: bool) -> Self {
        let (sets, varied) = (Vec::new(), Vec::new());
        Self { scenario, system: None, mutant: None, sets, varied, randomizes }
    }
}

pub(crate) fn answer(arguments: &SweepArguments) -> Result<Answer, Problem> {
    let SweepArguments { seeds, limits, fail_fast: fails_fast, .. } = *arguments;
    let cases = &cases(arguments)?;
    let baseline = arguments.printing.prepare(limits.is_whole() && !arguments.no_files)?;
    let plan = Plan { cases, seeds, limits, fails_fast, saves_expected: true };
    let folder = (!arguments.no_files).then(|| folder(arguments, cases));
    if let Some(folder) = &folder {
        let labels: Vec<String> = sweeps(&plan)?.iter().map(|(sweep, _)| label(sweep)).collect();
        folder::check_sweep(folder, &format!("summary{}.json", limits.suffix()), &labels)?;
    }
    let (summaries, note) = plan.run(folder.as_deref(), &baseline)?;
    let mut out = printed(&summaries, &arguments.printing, folder.as_slice(), PRINTED_MAX)?;
    out.notes += &note;
    let runs_all = limits.is_whole() && limits.budget.is_none();
    if let Some(folder) = &folder
        && (arguments.charts || runs_all)
    {
        let (sweeps, workers) = (sweeps(&plan)?, Workers::new(limits.jobs));
        let declared = charts::write_sweeps(&sweeps, &summaries, &workers, folder)?;
        if arguments.charts || (declared.is_empty() && !arguments.vary.is_empty()) {
            out.notes += &comparison::write_charts(&sweeps, &summaries, &workers, folder)?;
        }
        out.notes += &declared;
    }
    Ok(Answer { code: code(&summaries), ..out })
}

impl Limits {
    pub(super) fn is_whole(&self) -> bool {
        self.shard.is_none()
    }

    /// What the names of the files of a shard end with: `-1-of-4`.
    fn suffix(&self) -> String {
        self.shard.map(|shard| format!("-{}-of-{}", shard.number, shard.of)).unwrap_or_default()
    }
}

impl Plan<'_> {
    /// Runs all cases and writes their files. Returns the summaries and a note for people.
    pub(super) fn run(
        &self,
        folder: Option<&Path>,
        baseline: &[SweepSummary],
    ) -> Result<(Vec<SweepSummary>, String), Problem> {
        let (sweeps, suffix, is_whole) =
            (sweeps(self)?, self.limits.suffix(), self.limits.is_whole());
        let (workers, bar) = (Workers::new(self.limits.jobs), progress(&sweeps));
        let (mut all, mut summaries) = (files::Files::default(), Vec::new());
        let kept = folder.map(|folder| Kept::in_folder(folder.join("blocks"))).unwrap_or_default();
        let mut records = folder.map(|folder| Records::create(folder, &suffix)).transpose()?;
        let commit = records::commit();
        for (sweep, varied) in &sweeps {
            // Drawing a figure has changed the handling of panics.
            panics_are_results();
            let mut summary = sweep.run(&workers, &kept, &|n| bar.inc(n), &mut |seed| {
                records.as_mut().map_or(Ok(()), |it| it.add(commit.as_deref(), sweep, seed))
            })?;
            judge_sweep(&mut summary, if is_whole { Extent::Whole } else { Extent::Shard });
            summary.whole = (!is_whole).then(|| self.seeds.into());
            summary.commit.clone_from(&commit);
            if folder.is_some() {
                add_failures(sweep, varied, self.saves_expected, &mut summary, &mut all)?;
            }
            summaries.push(summary);
        }
        bar.finish_and_clear();
        let mut note = String::new();
        if let Some((folder, records)) = folder.zip(records) {
            records.keep()?;
            add_files(&summaries, &suffix, &mut all);
            all.write(folder).map_err(|error| io_problem(folder, &error))?;
            if is_whole {
                note = write_report(folder, &summaries, baseline, &workers)?;
            }
        }
        Ok((summaries, note))
    }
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
            let (system, mutant) = (arguments.system.clone(), arguments.mutant.clone());
            let (varied, randomizes) = (values.clone(), arguments.randomize);
            cases.push(Case { scenario, system, mutant, sets, varied, randomizes });
        }
    }
    Ok(cases)
}

/// Checks all sweeps. Returns each with its varied values.
fn sweeps<'c>(plan: &Plan<'c>) -> Result<Vec<(Sweep<'c>, &'c [String])>, Problem> {
    let began = Clock::now();
    let (from, to) = match plan.limits.shard {
        Some(shard) => shard.part_of(plan.seeds)?,
        None => (plan.seeds.from, plan.seeds.to),
    };
    let mut sweeps = Vec::new();
    for case in plan.cases {
        let (system, mutant) = (case.system.as_deref(), case.mutant.as_deref());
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
                fails_fast: plan.fails_fast,
                randomizes: case.randomizes,
                timeout: plan.limits.timeout,
                deadline: plan.limits.budget.and_then(|budget| began.checked_add(budget)),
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
    saves_expected: bool,
    summary: &mut SweepSummary,
    all: &mut files::Files,
) -> Result<(), Problem> {
    for violation in summary.violated.iter_mut().filter(|it| saves_expected || !it.expected) {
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
    let report = Report {
        scenario: prepared.scenario.clone(),
        subtitle: prepared.subtitle.clone(),
        ..report_of_failure(failure, failure.command.clone())?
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
