//! Compares results: leaders, epochs, votes and answers to clients.

use std::collections::BTreeSet;

use serde::Serialize;
use sim_engine::Recorded;

use super::observed::Observed;
use super::replayed;

/// The most simulated results in a line.
const LISTED_MAX: usize = 12;

/// A recorded result beside the simulated ones.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct ResultLine {
    /// The name of the result.
    pub(crate) what: String,
    pub(crate) recorded: String,
    /// The results in the runs.
    pub(crate) simulated: Vec<String>,
    pub(crate) ok: bool,
}

/// Compares all results.
pub(super) fn results(recorded: &Observed, runs: &[Observed], table: &Recorded) -> Vec<ResultLine> {
    let mut lines = vec![
        one_of("first to lead", recorded, runs, |seen| Some(leader(seen, table, false))),
        one_of("last to lead", recorded, runs, |seen| Some(leader(seen, table, true))),
    ];
    match table.replay {
        Some(replay) => lines.extend(replayed::results(recorded, runs, &replay)),
        None => lines.extend([
            one_of("epochs between leaders", recorded, runs, |seen| steps(seen, table)),
            between("epochs in all", recorded, runs, |seen| risen(seen, table)),
        ]),
    }
    for kind in table.counted {
        let count = |seen: &Observed| {
            i64::try_from(seen.since_fault().filter(|one| one.kind == *kind).count()).ok()
        };
        lines.push(between(&format!("{kind} in all"), recorded, runs, count));
    }
    for (request, known) in &recorded.answers {
        let answer = |seen: &Observed| {
            let own = seen.answers.iter().find(|(other, _)| other == request);
            own.map(|(_, result)| result.words(*known))
        };
        lines.push(one_of(request, recorded, runs, answer));
    }
    for what in recorded.results.keys() {
        lines.push(one_of(what, recorded, runs, |seen| seen.results.get(what).cloned()));
    }
    if recorded.failed.is_some() {
        lines.push(between("writes that failed", recorded, runs, |seen| seen.failed));
    }
    lines
}

/// The first or the last new leader after the first fault.
fn leader(observed: &Observed, table: &Recorded, is_last: bool) -> String {
    let mut led = observed.since_fault().filter(|seen| seen.kind == table.leads);
    let seen = if is_last { led.last() } else { led.next() };
    seen.map_or_else(|| "none".to_owned(), |seen| seen.source.clone())
}

/// The increase of the epoch up to the first new leader.
fn steps(observed: &Observed, table: &Recorded) -> Option<String> {
    let base = observed.base(table)?;
    let mut led = observed.since_fault().filter(|seen| seen.kind == table.leads);
    let first = led.next().and_then(|seen| seen.epoch(table));
    Some(first.map_or_else(|| "no leader".to_owned(), |epoch| format!("+{}", epoch - base)))
}

/// The increase of the highest epoch up to the end.
fn risen(observed: &Observed, table: &Recorded) -> Option<i64> {
    let base = observed.base(table)?;
    Some(observed.since_fault().filter_map(|seen| seen.epoch(table)).max()? - base)
}

/// The recorded result must occur in a run.
pub(super) fn one_of(
    what: &str,
    recorded: &Observed,
    runs: &[Observed],
    result: impl Fn(&Observed) -> Option<String>,
) -> ResultLine {
    let simulated: BTreeSet<String> = runs.iter().filter_map(&result).collect();
    let recorded = result(recorded);
    // What is not recorded is not compared.
    let ok = recorded.as_ref().is_none_or(|recorded| simulated.contains(recorded));
    let recorded = recorded.unwrap_or_default();
    let simulated = simulated.into_iter().take(LISTED_MAX).collect();
    ResultLine { what: what.to_owned(), recorded, simulated, ok }
}

/// The recorded number must be in the range of the simulated ones.
fn between(
    what: &str,
    recorded: &Observed,
    runs: &[Observed],
    result: impl Fn(&Observed) -> Option<i64>,
) -> ResultLine {
    let numbers: BTreeSet<i64> = runs.iter().filter_map(&result).collect();
    let recorded = result(recorded);
    let ends = numbers.first().zip(numbers.last());
    let ok = match (recorded, ends) {
        (Some(number), Some((least, greatest))) => (least..=greatest).contains(&&number),
        // What is not recorded is not compared.
        (None, _) => true,
        (Some(_), None) => false,
    };
    ResultLine {
        what: what.to_owned(),
        recorded: recorded.map_or_else(|| "nothing".to_owned(), |number| number.to_string()),
        simulated: ends
            .map(|(least, greatest)| format!("{least}..={greatest}"))
            .into_iter()
            .collect(),
        ok,
    }
}
