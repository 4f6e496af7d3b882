//! The requests of the laboratory: a run with the changes of a reader, and its figure.

use partitura::Scenario;
use partitura::internal::document::Problem;
use partitura::internal::file::Lang;
use reports::figure::{Block, Options, column, render};
use reports::player;
use serde::Deserialize;
use serde_json::{Value, json};
use sim_engine::{Instant, Operation};

use super::changes::Changes;
use super::{Changed, FILE, parse, run_first, run_future};
use crate::lang::Translations;

/// The named values that the grid shows until the reader asks for all.
const PLAIN_ROWS: [&str; 6] =
    ["values", "registers", "slots", "names as master", "locks", "pending"];
/// The widths in pixels for which a diagram can be laid out.
const WIDTH_MIN: u16 = 302;
const WIDTH_MAX: u16 = 1_512;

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
    let scenario = parse(&request.scenario)?;
    let _language = translations(request.lang)?.enter(Some(&scenario));
    let around = Instant::from_nanos(request.around);
    let Changed { report, scenario: text, is_idle, shortened } = simulate(&scenario, request)?;

    // The text may have the short form and comments, which the page cannot read.
    let played = parse(&text)?;
    Ok(json!({
        "run": player::live_json(&report, around),
        "guarantees": player::guarantees(&report),
        "scenario": text, "expanded": played.expanded(), "file": FILE,
        "plainRows": PLAIN_ROWS.map(reports::lang::translate),
        "isIdle": is_idle, "shortened": shortened,
        "isQuiet": report.outcome.stopped == sim_engine::Stopped::Quiet,
    }))
}

pub(super) fn probe(request: Play) -> Result<Value, Problem> {
    let scenario = parse(&request.scenario)?;
    let _language = translations(request.lang)?.enter(Some(&scenario));
    let last = request.steps.last().unwrap_or(&Value::Null);
    let operation = Operation::deserialize(&last["do"]["client"]["operation"])
        .map_err(|_| Problem::new("the last step of a probe must be a request"))?;

    let report = simulate(&scenario, request)?.report;
    let mut requests = report.outcome.history.operations.iter();
    let sent = requests.rfind(|record| record.operation == operation);
    Ok(json!({ "service": sent.map(|record| player::service(&report, record)) }))
}

fn simulate(scenario: &Scenario, request: Play) -> Result<Changed, Problem> {
    let (prepared, original) = run_first(scenario)?;
    let mut steps = steps_past(original.trace.end.nanos(), request.past);
    steps.extend(request.steps);
    if steps.is_empty() {
        let scenario = request.scenario;
        return Ok(Changed { report: original, scenario, is_idle: false, shortened: Vec::new() });
    }

    let edits = Changes::new(steps, request.skips_later_steps)?;
    run_future(edits.apply(scenario, &prepared, &original)?, &request.title)
}

/// A run goes on for a while after its last step, so steps without an action lengthen it. The
/// first one also starts the timers that the scenario fires by hand.
fn steps_past(end: u64, past: u64) -> Vec<Value> {
    let step = |at: u64| json!({ "at": format!("{at}ns") });
    if past == 0 { Vec::new() } else { vec![step(end), step(end.max(past))] }
}

pub(super) fn figure(scenario: &str, lang: Lang, width: Option<u16>) -> Result<Value, Problem> {
    let scenario = parse(scenario)?;
    let _language = translations(lang)?.enter(Some(&scenario));
    let (_, report) = run_first(&scenario)?;
    let figure = match width {
        Some(pixels) => column(&report, pixels.clamp(WIDTH_MIN, WIDTH_MAX)),
        None => render(&report, &Options::default()),
    };
    Ok(json!({ "figure": figure.svg, "block": Block::of(&report) }))
}
