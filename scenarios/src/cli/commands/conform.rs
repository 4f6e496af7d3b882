//! `partitura conform`: compares simulated runs with recordings of a real system.

use std::fmt::Write;

use partitura::internal::document::Problem;
use partitura::internal::sweep::Workers;

use crate::cli::answer::{Answer, MET, UNDECIDED, UNMET};
use crate::cli::args::{ConformArguments, Format};
use crate::cli::notes::advice;
use crate::cli::output;
use crate::conform::{Conformance, Conformity, Recording, conform, judge_together};

/// The most seeds: all runs are kept in memory until they are compared.
const SEEDS_MAX: u64 = 100_000;
/// Fewer seeds often miss what a correct model does rarely.
const SEEDS_USUAL: u64 = 1_000;

pub(crate) fn answer(arguments: &ConformArguments) -> Result<Answer, Problem> {
    let seeds = arguments.seeds.from..arguments.seeds.to;
    if seeds.end - seeds.start > SEEDS_MAX {
        return Err(Problem::new(format!("`--seeds` must contain at most {SEEDS_MAX} seeds")));
    }
    // Invalid files are reported before any run.
    let recordings: Vec<Recording> = crate::cli::input::files_in(&arguments.files)?
        .iter()
        .map(|file| Recording::load(file))
        .collect::<Result<_, _>>()?;
    let files = u64::try_from(recordings.len()).unwrap_or(u64::MAX);
    advice::before_runs((seeds.end - seeds.start).saturating_mul(files));
    let workers = Workers::new(arguments.jobs);
    let mutant = arguments.mutant.as_deref();
    let compare = |recording| conform(recording, seeds.clone(), mutant, &workers);
    let mut all: Vec<Conformity> = recordings.iter().map(compare).collect::<Result<_, _>>()?;
    judge_together(&recordings, &mut all);
    let out = match (arguments.format, all.as_slice()) {
        (Format::Json, [one]) => output::pretty(one),
        (Format::Json, several) => output::pretty(&several),
        (Format::Text, [one]) => text(one),
        (Format::Text, all) => all.iter().map(text).chain([summary(all)]).collect(),
    };
    let code = match all.iter().map(|one| one.verdict).max() {
        Some(Conformance::Conforms) => MET,
        Some(Conformance::Undecided) => UNDECIDED,
        Some(Conformance::NothingCompared | Conformance::Differs) | None => UNMET,
    };
    let mut answer = Answer { out, code, ..Answer::default() };
    if code == UNMET && seeds.end - seeds.start < SEEDS_USUAL {
        answer.notes += "hint: a recording can show an order or a time that few runs have; \
                         repeat this with at least 1000 seeds\n";
    }
    Ok(answer)
}

fn summary(all: &[Conformity]) -> String {
    let conforming = all.iter().filter(|one| one.conforms).count();
    format!("{conforming} of {} recordings conform\n", all.len())
}

fn headline(one: &Conformity) -> String {
    let (sign, verdict) = match one.verdict {
        Conformance::Conforms => ("✓", "conforms"),
        Conformance::Undecided if one.not_played.is_empty() => ("?", "undecided (too few runs)"),
        Conformance::Undecided => ("?", "undecided (played in part)"),
        Conformance::NothingCompared => ("✕", "does not conform (nothing to compare)"),
        Conformance::Differs => ("✕", "does not conform"),
    };
    let same = one.runs_with_the_same_orders;
    let extent = match one.seeds.run {
        0 => format!("{} results without a run", one.results.len()),
        1 if same == 1 => "1 seed, with the same order of events".to_owned(),
        1 => "1 seed, with another order of events".to_owned(),
        seeds => format!("{seeds} seeds, {same} of them with the same order of events"),
    };
    format!("{sign} {} ({}): {verdict}, {extent}\n", one.recording, one.system)
}

/// The verdict, the times, and all differences.
fn text(one: &Conformity) -> String {
    let mut out = headline(one);
    let system = one.system.split_whitespace().next().unwrap_or_default();
    if !one.ignored_options.is_empty() {
        let _infallible = writeln!(out, "    ignored options: {}", one.ignored_options.join(", "));
    }
    if !one.ignored_observations.is_empty() {
        let names = one.ignored_observations.join(", ");
        let _infallible = writeln!(out, "    ignored observations: {names}");
    }
    if let Some(most) = one.windows.iter().find_map(|window| window.start_up_ms) {
        let most = most.round();
        let _infallible = writeln!(
            out,
            "    start-up: a process took {most} ms to start; these times may be that much later"
        );
    }
    // A difference decides nothing if a part of the recording was not played.
    let cross = if one.not_played.is_empty() { "✕" } else { "?" };
    for window in &one.windows {
        let sign = if window.inside {
            " "
        } else if window.is_undecided() {
            "?"
        } else {
            cross
        };
        let _infallible = writeln!(out, "  {sign} {}", window.sentence(system));
        if let Some(why) = &window.too_wide {
            let _infallible = writeln!(out, "  ✕ {}: {why}", window.event);
        }
    }
    for line in &one.not_played {
        let _infallible = writeln!(out, "  ? not played: {line}");
    }
    for process in &one.processes {
        if let Some(difference) = &process.first_difference {
            let _infallible = writeln!(out, "  {cross} {}: {difference}", process.name);
        }
    }
    for edge in one.edges.iter().filter(|edge| !edge.ok) {
        let why = edge.why.as_deref().unwrap_or_default();
        let _infallible = writeln!(out, "  {cross} `{}` before `{}`: {why}", edge.from, edge.to);
    }
    for line in one.results.iter().filter(|line| !line.ok) {
        let what = &line.what;
        let recorded = &line.recorded;
        let simulated = line.simulated.join(", ");
        let _infallible =
            writeln!(out, "  {cross} {what}: {system} {recorded}; simulator {simulated}");
    }
    for line in &one.violations {
        let sign = if line.exemption.is_some() { " " } else { "✕" };
        let limit = line.exemption.map(|reason| format!("; known limit: {reason}"));
        let _infallible = writeln!(
            out,
            "  {sign} `{}` is violated in {} of {} runs, first in seed {}: {}{}",
            line.invariant,
            line.runs,
            one.seeds.run,
            line.first_seed,
            line.why,
            limit.unwrap_or_default()
        );
    }
    out
}
