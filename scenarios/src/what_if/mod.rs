//! The requests of the player: a run, and the same run with more faults.

#[cfg(target_family = "wasm")]
mod exports;

use std::collections::BTreeSet;

use partitura::document::{Problem, compact};
use partitura::file::Lang;
use partitura::run::{Prepared, prepare, recorded, run, without};
use reports::Report;
use serde::Deserialize;
use serde_json::{Value, json};
use sim_engine::{EventKind, Outcome, Recording, Trace};

use crate::lang::Translations;
use crate::scenario::Scenario;

/// The name under which the player saves the changed scenario.
const FILE: &str = "what-if.json";

/// `EngineRequest` of `reports/web/types.d.ts`.
#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Request {
    /// The digest of a run, for tests.
    Digest { scenario: String, system: String },
    /// The first system of a scenario, without and with additional steps.
    Futures(Futures),
}

#[derive(Deserialize)]
struct Futures {
    scenario: String,
    /// The title of the changed run.
    title: String,
    steps: Vec<Value>,
    #[serde(default)]
    lang: Lang,
}

/// Answers a request; both are JSON. Invalid input is answered with `error`.
pub fn answer(request: &str) -> String {
    let answer = match serde_json::from_str(request) {
        Ok(Request::Digest { scenario, system }) => digest(&scenario, &system),
        Ok(Request::Futures(request)) => futures(request),
        Err(error) => Err(Problem::new(error.to_string())),
    };
    answer.unwrap_or_else(|problem| json!({ "error": problem.what })).to_string()
}

fn digest(scenario: &str, system: &str) -> Result<Value, Problem> {
    let scenario = Scenario::parse(FILE, scenario)?;
    let run = run(&prepare(&scenario, system, None)?, scenario.seed(), Recording::Nothing);
    Ok(json!({ "digest": run.outcome.digest.to_string() }))
}

fn futures(Futures { scenario, title, steps: added, lang }: Futures) -> Result<Value, Problem> {
    let scenario = Scenario::parse(FILE, &scenario)?;
    let _language = Translations::load(lang, &[])?.enter(Some(&scenario));
    let (prepared, original) = run_first(&scenario)?;
    let mut file = prepared.standalone(original.outcome.seed);
    let mut steps = file["steps"].as_array().cloned().unwrap_or_default();
    let own = steps.len();
    for step in &mut steps {
        step["may_miss"] = json!(true);
    }
    steps.extend(added);
    file["title"] = json!(title);
    file["lesson"] = json!(title);
    file["steps"] = json!(steps);
    let (_, mut changed) = run_first(&Scenario::parse(FILE, &file.to_string())?)?;

    let is_added = |step| (own..steps.len()).contains(&step);
    let captioned = remove_later_captions(&mut changed.trace, is_added);
    for index in (0..own).filter(|index| !captioned.contains(index)) {
        file["steps"][index] = without(&steps[index], &["say"]);
    }
    let runs = reports::player::runs_json(&[&original, &changed]);
    let Outcome { steps_not_executed, steps_without_effect, .. } = &changed.outcome;
    let mut idle = steps_not_executed.iter().chain(steps_without_effect);
    let is_idle = idle.any(|step| usize::try_from(*step).is_ok_and(is_added));
    Ok(json!({ "runs": runs, "scenario": compact(&file), "file": FILE, "isIdle": is_idle }))
}

/// Runs the first system of a scenario, without expectations.
fn run_first(scenario: &Scenario) -> Result<(Prepared, Report), Problem> {
    let prepared = prepare(scenario, scenario.systems()[0], None)?;
    let report = recorded(&prepared, scenario.seed(), format!("partitura {FILE}"));
    Ok((prepared, Report { unmet: Vec::new(), ..report }))
}

/// After the first added step, the captions of the scenario may be false. Removes them, and returns
/// the steps that keep theirs.
fn remove_later_captions(trace: &mut Trace, is_added: impl Fn(usize) -> bool) -> BTreeSet<usize> {
    let mut kept = BTreeSet::new();
    let mut has_diverged = false;
    for event in &mut trace.events {
        let EventKind::Step { step, say, .. } = &mut event.what else { continue };
        let step = usize::try_from(*step).unwrap_or(usize::MAX);
        if is_added(step) {
            has_diverged = true;
        } else if has_diverged {
            *say = None;
        } else {
            kept.insert(step);
        }
    }
    kept
}
