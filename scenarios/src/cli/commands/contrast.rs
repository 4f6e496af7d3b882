//! The second run of a poster: the same seed with or without one change.

use partitura::document::Problem;
use partitura::run::{Prepared, prepare};
use reports::{Change, Contrast};
use serde_json::Value;

use crate::cli::args::RunArguments;
use crate::cli::commands::run::report;
use crate::scenario::Scenario;

/// Runs the scenario to compare with: the unchanged scenario if this run has changes, otherwise the
/// first variant that has the same system.
pub(super) fn contrast(
    scenario: &Scenario,
    prepared: &Prepared,
    seed: u64,
    arguments: &RunArguments,
) -> Result<Contrast, Problem> {
    if arguments.randomize {
        return Err(Problem::new("`--preset poster` cannot be used with `--randomize`")
            .hint("a poster shows one change: `--set PATH=VALUE` or `--mutant NAME`".to_owned()));
    }
    let plain = RunArguments { sets: Vec::new(), mutant: None, ..arguments.clone() };
    let argument = scenario.argument();
    let is_changed = !arguments.sets.is_empty() || arguments.mutant.is_some();
    let base =
        if is_changed { Some(argument) } else { argument.rsplit_once('@').map(|(base, _)| base) };
    let comes_first = base.is_some();
    let candidates: Vec<String> = match base {
        Some(base) => vec![base.to_owned()],
        None => scenario.variants().iter().map(|name| format!("{argument}@{name}")).collect(),
    };
    let Some(other) = first_with_system(&candidates, &prepared.system)? else {
        let system = &prepared.system;
        let lack = match base {
            Some(base) => format!("`{base}` has no system `{system}`"),
            None if candidates.is_empty() => format!("`{argument}` has no variants"),
            None => format!("no variant of `{argument}` has the system `{system}`"),
        };
        return Err(Problem::new(format!("a poster compares two runs of one system, but {lack}"))
            .hint(Some("add a change: `--set PATH=VALUE` or `--mutant NAME`".to_owned())));
    };
    let other_prepared = prepare(&other, &prepared.system, None)?;
    let report = report(&other, &other_prepared, seed, &plain);
    let mut runs = [(scenario, prepared), (&other, &other_prepared)];
    if comes_first {
        runs.reverse();
    }
    Ok(Contrast { report: Box::new(report), comes_first, change: change(runs, &arguments.sets) })
}

/// A variant can replace the systems of its scenario.
fn first_with_system(arguments: &[String], system: &str) -> Result<Option<Scenario>, Problem> {
    for argument in arguments {
        let scenario = Scenario::load(argument)?;
        if scenario.systems().contains(&system) {
            return Ok(Some(scenario));
        }
    }
    Ok(None)
}

/// The mutant or the only value that differs, or else the name of all changes.
fn change(runs: [(&Scenario, &Prepared); 2], sets: &[String]) -> Change {
    let mutants = runs.map(|(_, prepared)| prepared.mutant.map_or("none", |mutant| mutant.0));
    if mutants[0] != mutants[1] {
        return Change { name: "mutant".to_owned(), values: mutants.map(str::to_owned) };
    }
    only_difference("", runs.map(|(scenario, _)| scenario.value())).unwrap_or_else(|| {
        let variant = if sets.is_empty() { runs[1].0.variant.as_ref() } else { None };
        let changed = variant.map_or_else(|| sets.join(", "), |variant| variant.name.clone());
        Change { name: String::new(), values: ["unchanged".to_owned(), changed] }
    })
}

/// The only number, text or flag that differs. A field of a step is named with its action.
fn only_difference(name: &str, values: [&Value; 2]) -> Option<Change> {
    let mut parts: Vec<(String, [&Value; 2])> = match values {
        [Value::Object(first), Value::Object(second)] => {
            let action = values[0]["do"].as_object().and_then(|action| action.keys().next());
            let name = |key: &str| action.map_or(key.to_owned(), |it| format!("{it} {key}"));
            let keys = first.keys().chain(second.keys().filter(|key| !first.contains_key(*key)));
            keys.map(|key| (name(key), values.map(|value| &value[key]))).collect()
        }
        [Value::Array(first), Value::Array(second)] if first.len() == second.len() => {
            first.iter().zip(second).map(|(a, b)| (name.to_owned(), [a, b])).collect()
        }
        _ if values.iter().any(|value| value.is_array() || value.is_object()) => return None,
        _ => {
            let values = values.map(|value| match value {
                Value::Null => "default".to_owned(),
                Value::String(text) => text.clone(),
                other => other.to_string(),
            });
            return Some(Change { name: name.to_owned(), values });
        }
    };
    // `figure` changes no run, and a variant does not inherit it.
    parts.retain(|(name, [first, second])| first != second && name != "figure");
    let [(name, values)] = parts.as_slice() else { return None };
    only_difference(name, *values)
}
