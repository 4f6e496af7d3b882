//! `partitura explore`: tries every placement of a few faults.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};
use partitura::internal::explore::{Explored, Found, Search};
use partitura::internal::failure::entries;
use partitura::internal::output::ownership::remove_own;
use partitura::internal::sweep::{Clock, Workers, cpu_time, guarded};
use partitura::{Problem, Scenario};
use reports::lang::{invariant_titles, padded, translate, wrap_columns};
use reports::program::{PROGRAM, terminal_width};
use reports::sweep::{Judgment, Seconds};
use serde_json::{Value, json};

use crate::cli::answer::{Answer, MET, UNDECIDED, UNMET};
use crate::cli::args::language::LanguageArguments;
use crate::cli::args::names::{MutantName, ScenarioName};
use crate::cli::args::ranges::{Shard, budget};
use crate::cli::args::{Format, seed};
use crate::cli::commands::shrink::write;
use crate::cli::notes::advice;
use crate::cli::written::folder;
use crate::cli::written::mishaps::Mishaps;
use crate::cli::{command, input, interrupt, output, progress};

/// A search that is expected to take longer says so first.
const SILENT_MAX: Duration = Duration::from_secs(10);
/// The columns of a note, and those of its heading among them.
const NOTE_COLUMNS: usize = 100;
const HEADING_COLUMNS: usize = 14;

#[derive(Debug, Args)]
pub(crate) struct ExploreArguments {
    /// Scenario: NAME, NAME@VARIANT or a file
    #[arg(value_name = "SCENARIO", value_parser = ScenarioName, hide_possible_values = true)]
    name: String,
    /// The most faults in one run, from 1 to 8
    #[arg(long, value_name = "K", default_value_t = 1)]
    #[arg(value_parser = clap::value_parser!(u8).range(1..=8))]
    faults: u8,
    /// Time from a crash to its restart [default: the longest delay of a message]
    #[arg(long, value_name = "TIME", value_parser = length)]
    down: Option<sim_engine::Duration>,
    /// Time for which a message is held back [default: a quarter of the duration]
    #[arg(long, value_name = "TIME", value_parser = length)]
    hold: Option<sim_engine::Duration>,
    /// Random seed of delays and timeouts [default: set by the scenario]
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = seed)]
    seed: Option<u64>,
    /// Run only this system of the scenario
    #[arg(long, value_name = "NAME")]
    system: Option<String>,
    /// Override a field of the scenario; repeatable
    #[arg(long = "set", value_name = "PATH=VALUE")]
    sets: Vec<String>,
    /// Run a mutant
    #[arg(long, value_name = "NAME", value_parser = MutantName, hide_possible_values = true)]
    mutant: Option<String>,
    /// Number of threads [default: number of CPUs]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    /// Run only part I of N parts
    #[arg(long, value_name = "I/N")]
    shard: Option<Shard>,
    /// Time limit, such as 60s or 5m; runs that are left make the result undecided
    #[arg(long, value_name = "TIME", value_parser = budget)]
    budget: Option<Duration>,
    /// Output format: text or json
    #[arg(long, value_enum, hide_possible_values = true, default_value_t = Format::Text)]
    format: Format,
    #[command(flatten)]
    language: LanguageArguments,
    /// Directory for failure files [default: partitura-out/SCENARIO-explore-K[+CHANGES]]
    #[arg(long, short, value_name = "DIR", conflicts_with = "no_files")]
    out: Option<PathBuf>,
    /// Write no files
    #[arg(long)]
    no_files: bool,
}

fn length(text: &str) -> Result<sim_engine::Duration, String> {
    let length: sim_engine::Duration = text.parse()?;
    if length == sim_engine::Duration::ZERO || length > sim_engine::Duration::secs(86_400) {
        return Err("the time must be greater than 0, and at most 24 hours".to_owned());
    }
    Ok(length)
}

/// The search of one system, with its result.
struct Done<'s> {
    system: &'s str,
    search: Search<'s>,
    explored: Explored,
    /// The failure file of each finding.
    files: Vec<Option<PathBuf>>,
    cpu: Duration,
}

pub(crate) fn answer(arguments: &ExploreArguments) -> Result<Answer, Problem> {
    let scenario = input::scenario(&arguments.name)?.with_sets(&arguments.sets)?;
    let _language = arguments.language.load()?.enter_command("explore", Some(&scenario));
    let systems = arguments.system.as_deref().map_or(scenario.systems(), |system| vec![system]);
    let folder = arguments.folder(&scenario)?;
    let workers = Workers::new(arguments.jobs);
    let deadline = arguments.budget.and_then(|budget| Clock::now().checked_add(budget));
    let mut planned = Vec::new();
    for system in systems {
        let mut search = arguments.search(&scenario, system);
        search.deadline = deadline;
        planned.push((system, search.estimate(&workers)?, search));
    }
    advice::before_runs(planned.iter().map(|(_, estimate, _)| estimate.runs).max().unwrap_or(0));
    let workers = interrupt::workers(arguments.jobs);
    let mut mishaps = Mishaps::default();
    mishaps.note(&advice::on_short_timeouts(&scenario));
    let mut all = Vec::new();
    for (system, estimate, search) in planned {
        if estimate.time > arguments.budget.map_or(SILENT_MAX, |budget| budget.min(SILENT_MAX)) {
            progress::note(&format!("note: the whole search of {system} needs {estimate}"));
        }
        let style = ProgressStyle::with_template("{bar:32} {human_pos} of about {human_len} runs");
        let bar = progress::add(ProgressBar::new(estimate.runs))
            .with_style(style.expect("the template is valid"));
        let before = cpu_time();
        let explored = search.run(&workers, &|_| bar.inc(1));
        let cpu = cpu_time().saturating_sub(before);
        bar.finish_and_clear();
        let explored = explored?;
        let command = arguments.command(&scenario, system);
        // The user's own folder may keep an earlier failure as a regression test.
        if let (Some(folder), None) = (&folder, &arguments.out) {
            mishaps.keep(remove_failures(folder, &command));
        }
        let save = |found| {
            let folder = folder.as_deref()?;
            mishaps.keep(guarded(|| save(&search, found, &command, folder)))
        };
        let files = explored.total.found.iter().map(save).collect();
        all.push(Done { system, search, explored, files, cpu });
    }
    if workers.is_interrupted() {
        mishaps.note(interrupt::NOTE);
    }
    let code = match all.iter().map(|done| done.explored.judgment()).min() {
        Some(Judgment::Met) => MET,
        Some(Judgment::NotMet) => UNMET,
        Some(Judgment::Undecided) | None => UNDECIDED,
    };
    let label = scenario.label();
    let out = match arguments.format {
        Format::Text => all.iter().map(|done| done.text(&label)).collect::<Vec<_>>().join("\n"),
        Format::Json => {
            output::pretty(&all.iter().map(|done| done.json(&label)).collect::<Value>())
        }
    };
    Ok(mishaps.report(Answer { out, code, ..Answer::default() }))
}

impl ExploreArguments {
    fn search<'s>(&'s self, scenario: &'s Scenario, system: &'s str) -> Search<'s> {
        let mut search = Search::new(scenario, system, self.mutant.as_deref());
        search.faults = self.faults;
        search.seed = self.seed.unwrap_or(search.seed);
        search.lengths.down = self.down.unwrap_or(search.lengths.down);
        search.lengths.hold = self.hold.unwrap_or(search.lengths.hold);
        search.shard = self.shard.map_or(search.shard, |shard| (shard.number, shard.of));
        search
    }

    /// The options that change the search, apart from `--set`, `--mutant` and `--faults`.
    fn options(&self) -> impl Iterator<Item = (&'static str, String)> {
        let options = [
            ("down", self.down.map(sim_engine::Duration::exact)),
            ("hold", self.hold.map(sim_engine::Duration::exact)),
            ("seed", self.seed.map(|seed| seed.to_string())),
            ("shard", self.shard.map(|shard| format!("{}/{}", shard.number, shard.of))),
        ];
        options.into_iter().filter_map(|(name, value)| Some((name, value?)))
    }

    fn command(&self, scenario: &Scenario, system: &str) -> String {
        let name = command::quoted(scenario.argument());
        let mut words = vec![format!("partitura explore {name} --faults {}", self.faults)];
        words.extend(command::changes(Some(system), &self.sets, self.mutant.as_deref()));
        words.extend(self.options().map(|(name, value)| format!("--{name} {value}")));
        words.join(" ")
    }

    fn folder(&self, scenario: &Scenario) -> Result<Option<PathBuf>, Problem> {
        if self.no_files {
            return Ok(None);
        }
        let name = format!("{}-explore-{}", folder::scenario_name(scenario), self.faults);
        let options = self.options().map(|(name, value)| format!("{name}={value}"));
        let changes: Vec<String> = self.sets.iter().cloned().chain(options).collect();
        let usual = || folder::of_run(&name, &changes, self.mutant.as_deref());
        let folder = self.out.clone().unwrap_or_else(usual);
        folder::check_path(&folder)?;
        Ok(Some(folder))
    }
}

/// Removes the failure files that this command has written before, with their figures.
fn remove_failures(folder: &Path, command: &str) -> Result<(), Problem> {
    if !folder.is_dir() {
        return Ok(());
    }
    for file in entries(folder)? {
        let text = std::fs::read(&file).unwrap_or_default();
        let failure: Value = serde_json::from_slice(&text).unwrap_or_default();
        if failure["command"] == command {
            remove_own(&file)?;
            remove_own(&file.with_extension("svg"))?;
        }
    }
    Ok(())
}

/// Writes the first run of a finding, with its figure. Returns the path of its file.
fn save(
    search: &Search<'_>,
    found: &Found,
    command: &str,
    folder: &Path,
) -> Result<PathBuf, Problem> {
    let failure = search.failure(found, command.to_owned())?;
    // One invariant can be violated by a bug, and by several known limits.
    let mut name = failure.name();
    if let Some(limit) = found.violation.exemption {
        name = format!("{name}-limit-{:08x}", folder::fnv(limit));
    }
    let file = folder.join(format!("{name}.json"));
    write(&failure, &file)?;
    Ok(file)
}

/// Translates a text and indents it.
fn indented(indent: usize, text: &str) -> String {
    format!("{:indent$}{}", "", translate(text))
}

impl Done<'_> {
    fn findings(&self) -> impl Iterator<Item = (&Found, Option<&Path>)> {
        self.explored.total.found.iter().zip(self.files.iter().map(Option::as_deref))
    }

    fn text(&self, scenario: &str) -> String {
        let explored = &self.explored;
        let (sign, word) = explored.judgment().words();
        let mut lines = vec![format!("{scenario} · {}", self.system)];
        lines.push(format!("{sign} {}", translate(&explored.statement())));
        lines.extend(explored.unmet().iter().map(|why| format!("  ✕ {}", translate(why))));
        lines.extend(
            explored.open().iter().map(|reason| indented(2, &format!("undecided: {reason}"))),
        );
        if let Some(panic) = &explored.total.panic {
            lines.push(format!("\n  ✕ {}", translate(&format!("a run has {}", panic.message))));
            lines.extend(explored.schedule(&panic.faults).iter().map(|line| indented(6, line)));
        }
        for (found, file) in self.findings() {
            let expected = if explored.is_expected(found) { " (expected)" } else { "" };
            lines.push(format!("\n  ✕ {}", translate(&(found.headline() + expected))));
            let mut details = explored.schedule(&found.faults);
            details.push(format!("at {}: {}", found.violation.at, found.violation.why));
            details.extend(explored.cause(found));
            lines.extend(details.iter().map(|line| indented(6, line)));
            let path = file.map(|file| command::quoted(&file.display().to_string()));
            lines.extend(path.map(|path| format!("      {PROGRAM} replay {path}")));
        }
        lines.push(String::new());
        let time = ("CPU time", format!("{} s", Seconds(self.cpu)));
        let width = terminal_width().unwrap_or(NOTE_COLUMNS).min(NOTE_COLUMNS);
        for (mut heading, note) in explored.notes().into_iter().chain([time]) {
            // A bare list of names fits no template.
            let note = match heading {
                "not checked" => invariant_titles(&explored.unjudged),
                _ => translate(&note).into_owned(),
            };
            for line in wrap_columns(&note, width - HEADING_COLUMNS) {
                lines.push(format!("  {} {line}", padded(std::mem::take(&mut heading), 11)));
            }
        }
        let mut text = lines.join("\n") + "\n";

        let let_through = &explored.total.let_through;
        if !let_through.is_empty() {
            text += &let_through.complete(&format!("{sign} {}", translate(word)));
        }
        text
    }

    fn json(&self, scenario: &str) -> Value {
        let Self { system, search, explored, cpu, .. } = self;
        let violated = self.findings().map(|(found, file)| {
            json!({
                "invariant": found.invariant, "runs": found.runs,
                "expected": explored.is_expected(found), "known_limit": found.violation.exemption,
                "faults": explored.schedule(&found.faults), "why": found.violation.why,
                "failure": file.map(|file| file.display().to_string()),
            })
        });
        let panic = explored.total.panic.as_ref().map(
            |panic| json!({"message": panic.message, "faults": explored.schedule(&panic.faults)}),
        );
        let (shard, shards) = search.shard;
        json!({
            "format": "partitura-explore/1", "scenario": scenario, "system": system,
            "seed": search.seed.to_string(), "faults": search.faults,
            "down": search.lengths.down, "hold": search.lengths.hold,
            "round_trip": search.lengths.round_trip,
            "shard": format!("{shard}/{shards}"), "expectation": explored.judgment(),
            "statement": explored.statement(), "complete": !explored.total.is_cut_short,
            "runs": explored.total.runs, "runs_by_faults": explored.runs,
            "skipped": explored.total.skipped, "undecided": explored.total.undecided,
            "not_judged": explored.unjudged, "suspended": explored.total.suspended,
            "violated": violated.collect::<Value>(),
            "let_through": explored.total.let_through,
            "panic": panic, "cpu_s": Seconds(*cpu),
        })
    }
}
