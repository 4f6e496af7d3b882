//! A violated invariant: its rates, and one run that violates it.

use std::time::Duration;

use super::html::{details, paragraph, rate, sentences, subheading, table};
use crate::player::page::{escaped, translated};
use crate::sweep::{Cause, FaultEffect, InvariantTally, Seconds, SweepSummary, Violated, count};

/// The run whose figure is shown.
#[derive(Clone, Debug)]
pub struct ShownFailure {
    /// The path of the failure file, its figure and its player, without the extension.
    pub stem: String,
    /// The time and the message of its violation, which minimizing changes.
    pub violation: String,
    /// How far it was minimized.
    pub note: String,
}

pub(super) fn card(
    sweep: &SweepSummary,
    violated: &Violated,
    shown: Option<&ShownFailure>,
    is_open: bool,
) -> String {
    let Violated { invariant, first_seed, at, command, .. } = violated;
    let why = violated.why();
    let seeds = count(violated.seeds, "seed");
    let expected = match (violated.expected, sweep.expect.violates.contains(invariant)) {
        (false, _) => "",
        (true, true) => ", as expected",
        (true, false) => ", which is allowed",
    };
    let mut parts = vec![
        paragraph(&format!("First in seed {first_seed}: `{command}`")),
        paragraph(&time_to_find(sweep, violated)),
    ];
    // The message of a run that is shown lacks it.
    parts.extend(shown.and(violated.cause.as_ref()).map(|cause| match cause {
        Cause::KnownLimit(limit) => paragraph(&format!("It is a {limit}.")),
        Cause::Setting(cause) => paragraph(&format!("It is {cause}.")),
    }));
    parts.extend(sweep.tally(invariant).map(|invariant| faults(sweep, invariant)));
    parts.push(
        shown.map_or_else(|| paragraph(&format!("At {at}: {why}")), |it| figure(it, invariant)),
    );
    let heading = format!("{invariant} is violated in {seeds}{expected}");
    details(&subheading(&heading), is_open, &parts)
}

fn figure(shown: &ShownFailure, invariant: &str) -> String {
    let stem = escaped(&shown.stem);
    let note = sentences(&shown.note);
    let violation = sentences(&shown.violation);
    let [player, file] = ["Player", "Failure file"].map(translated);
    let commands = sentences("for `partitura replay` and `partitura why`");
    let description = translated(&format!("Figure: {invariant} is violated"));
    format!(
        "<p>{note}</p>\n<p>{violation}</p>\n\
         <p><a href=\"./{stem}.html\">{player}</a> · <a href=\"./{stem}.json\">{file}</a> \
         {commands}</p>\n\
         <a class=\"figure\" href=\"./{stem}.html\">\
         <img src=\"./{stem}.svg\" alt=\"{description}\" loading=\"lazy\"></a>"
    )
}

/// Times are estimated from the mean CPU time of a seed, so they do not depend on the shards.
fn time_to_find(sweep: &SweepSummary, violated: &Violated) -> String {
    let cost = |seeds: u64| {
        let all = sweep.timing.cpu_s.0.as_millis() * u128::from(seeds);
        let text = count(seeds, "seed");
        match u64::try_from(all.div_ceil(sweep.seeds.run.max(1).into())) {
            Ok(0) | Err(_) => text,
            Ok(ms) => format!("{text} (about {} CPU s)", Seconds(Duration::from_millis(ms))),
        }
    };
    let first = violated.first_seed.saturating_sub(sweep.seeds.from) + 1;
    let mean = cost((sweep.seeds.run + violated.seeds / 2) / violated.seeds.max(1));
    if first > sweep.seeds.run || !sweep.missing.is_empty() {
        return format!("Time to find: {mean} on average.");
    }
    format!("Time to find: {} in this sweep, {mean} on average.", cost(first))
}

fn faults(sweep: &SweepSummary, invariant: &InvariantTally) -> String {
    let kinds = sweep.invariant_by_fault.get(&invariant.name).into_iter().flatten();
    let rows = kinds.filter(|(kind, _)| *kind != "none").map(|(kind, _)| {
        let effect = FaultEffect::of(sweep, invariant, kind);
        let FaultEffect { with, without } = effect;
        let finding = match (effect.is_harmful(), without.violated) {
            (true, 0) => "✕ only with this fault",
            (true, _) => "✕ more often with this fault",
            _ if without.seeds() == 0 => "no seed without this fault",
            _ if without.exceeds(with) => "less often with this fault",
            _ => "no clear difference",
        };
        (effect.is_harmful(), vec![kind.clone(), rate(with), rate(without), finding.to_owned()])
    });
    let table =
        table(&["fault", "violated with this fault", "without this fault", "finding"], rows);
    if table.is_empty() {
        return table;
    }
    let all = count(invariant.violated, "violation");
    let seeds = count(invariant.held + invariant.violated, "seed");
    paragraph(&format!("The invariant was checked in {seeds}, with {all} in all:")) + &table
}
