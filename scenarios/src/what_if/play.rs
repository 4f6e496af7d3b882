//! The requests of the laboratory: a run with the changes of a reader, and its figure.

use partitura::document::Problem;
use partitura::file::Lang;
use reports::figure::{Options, render};
use reports::{Report, player};
use serde::Deserialize;
use serde_json::{Value, json};
use sim_engine::Instant;

use super::changes::Changes;
use super::{FILE, run_first, run_future};
use crate::lang::Translations;
use crate::scenario::Scenario;

/// `PlayRequest` of `reports/web/types.d.ts`. Times are in nanoseconds.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Play {
    scenario: String,
    /// The title of a changed run.
    title: String,
    steps: Vec<Value>,
    skips_later_steps: bool,
    /// The time past which the run goes on; 0 if it ends as usual.
    past: u64,
    /// The time whose events the page needs.
    around: u64,
    #[serde(default)]
    lang: Lang,
}

thread_local! {
    /// Reading these files for each click would delay it.
    static CHINESE: Option<Translations> = Translations::load(Lang::Zh, &[]).ok();
}

fn translations(lang: Lang) -> Result<Translations, Problem> {
    let loaded = if lang == Lang::Zh { CHINESE.with(Clone::clone) } else { None };
    loaded.map_or_else(|| Translations::load(lang, &[]), Ok)
}

pub(super) fn play(request: Play) -> Result<Value, Problem> {
    let scenario = Scenario::parse(FILE, &request.scenario)?;
    let _language = translations(request.lang)?.enter(Some(&scenario));
    let (prepared, original) = run_first(&scenario)?;
    let mut steps = steps_past(original.trace.end.nanos(), request.past);
    steps.extend(request.steps);
    if steps.is_empty() {
        return Ok(played(&original, &request.scenario, request.around));
    }
    let edits = Changes::new(steps, request.skips_later_steps)?;
    let changed = run_future(edits.apply(&scenario, &prepared, &original)?, &request.title)?;
    let mut answer = played(&changed.report, &changed.scenario, request.around);
    answer["isIdle"] = json!(changed.is_idle);
    answer["shortened"] = json!(changed.shortened);
    Ok(answer)
}

/// A run goes on for a while after its last step, so steps without an action lengthen it. The
/// first one also starts the timers that the scenario fires by hand.
fn steps_past(end: u64, past: u64) -> Vec<Value> {
    let step = |at: u64| json!({ "at": format!("{at}ns") });
    if past == 0 { Vec::new() } else { vec![step(end), step(end.max(past))] }
}

fn played(report: &Report, scenario: &str, around: u64) -> Value {
    json!({
        "run": player::live_json(report, Instant::from_nanos(around)),
        "guarantees": player::guarantees(report),
        "scenario": scenario, "file": FILE, "isIdle": false, "shortened": [],
    })
}

pub(super) fn figure(scenario: &str, lang: Lang) -> Result<Value, Problem> {
    let scenario = Scenario::parse(FILE, scenario)?;
    let _language = translations(lang)?.enter(Some(&scenario));
    let (_, report) = run_first(&scenario)?;
    Ok(json!({ "figure": render(&report, &Options::default()).svg }))
}
