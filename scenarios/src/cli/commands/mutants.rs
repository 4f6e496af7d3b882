//! `partitura mutants`: checks that each mutant violates an invariant.

use std::fmt::Write;

use reports::sweep::count;
use serde::Serialize;

use crate::catalog;
use crate::check::Scenario;
use crate::cli::answer::{Answer, MET, UNMET};
use crate::cli::args::{Format, MutantsArguments};
use crate::cli::output;
use crate::cli::ranges::SeedRange;
use crate::document::{Problem, suggest};
use crate::failure::{Stage, Verdict, hunt, stages};
use crate::run::{Entry, registry};
use crate::sweep::{Workers, panics_are_results};

#[derive(Serialize)]
struct Mutants<'v> {
    format: &'static str,
    mutants: &'v [Verdict],
}

/// The seeds without `--seeds`.
const SEEDS: SeedRange = SeedRange { from: 0, to: 2_000 };

pub(crate) fn answer(arguments: &MutantsArguments) -> Result<Answer, Problem> {
    let workers = Workers::new(arguments.jobs);
    let seeds = arguments.seeds.unwrap_or(SEEDS);
    panics_are_results();
    let mut verdicts = Vec::new();
    for (entry, stages) in selection(arguments)? {
        for info in entry.mutants {
            verdicts.push(hunt(entry.name, info, &stages, (seeds.from, seeds.to), &workers)?);
        }
    }
    let out = match arguments.format {
        Format::Text => text(&verdicts),
        Format::Json => {
            output::pretty(&Mutants { format: "partitura-mutants/1", mutants: &verdicts })
        }
    };
    let is_right = verdicts.iter().all(Verdict::is_right);
    Ok(Answer { out, code: if is_right { MET } else { UNMET }, ..Answer::default() })
}

/// The protocols to check, each with its scenarios.
fn selection(arguments: &MutantsArguments) -> Result<Vec<(&'static Entry, Vec<Stage>)>, Problem> {
    let mut names: Vec<&str> = arguments.scenarios.iter().map(String::as_str).collect();
    if names.is_empty() {
        names.extend(catalog::ALL.iter().map(|known| known.name));
    }
    let scenarios = names.into_iter().map(Scenario::load).collect::<Result<Vec<_>, _>>()?;
    let missing = |protocol: &str| {
        Problem::new(format!("no scenario runs {protocol} and expects no violation"))
            .hint("name such a scenario: `mutants FILE`".to_owned())
    };
    let mut selection = Vec::new();
    for entry in entries(arguments.protocol.as_deref())? {
        let stages = stages(entry, &scenarios)?;
        if !stages.is_empty() {
            selection.push((entry, stages));
        } else if arguments.scenarios.is_empty() || arguments.protocol.is_some() {
            return Err(missing(&format!("`{}`", entry.name)));
        }
    }
    if selection.is_empty() { Err(missing("a protocol")) } else { Ok(selection) }
}

fn entries(name: Option<&str>) -> Result<Vec<&'static Entry>, Problem> {
    let Some(name) = name else {
        return Ok(registry::ALL.iter().filter(|entry| !entry.mutants.is_empty()).collect());
    };
    let known = registry::ALL.iter().map(|entry| entry.name);
    match registry::find(name) {
        Some(entry) => Ok(vec![entry]),
        None => Err(Problem::new(format!("unknown protocol `{name}`")).hint(suggest(name, known))),
    }
}

fn text(verdicts: &[Verdict]) -> String {
    let mut out = String::new();
    for one in verdicts {
        let sign = if one.is_right() { "✓" } else { "✕" };
        let name = format!("{}/{}", one.protocol, one.name);
        let result = match (&one.scenario, one.shrunk_steps) {
            (Some(scenario), Some(steps)) => format!(
                "{} in {scenario}, seed {} ({} s), {steps} steps",
                one.by[0], one.seeds, one.seconds
            ),
            (Some(_) | None, _) => {
                format!("not caught in {} ({} s)", count(one.seeds, "seed"), one.seconds)
            }
        };
        let _infallible = writeln!(out, "{sign} {name:<30} {:<16} {result}", one.class);
        if let Some(reason) = one.reason {
            let _infallible = writeln!(out, "    {reason}");
        }
    }
    let wrong: Vec<&str> = verdicts.iter().filter(|one| !one.is_right()).map(|o| o.name).collect();
    if !wrong.is_empty() {
        let _infallible = writeln!(out, "\nunexpected for their class: {}", wrong.join(", "));
    }
    out
}
