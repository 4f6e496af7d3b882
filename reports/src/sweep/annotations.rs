//! Sweeps as GitHub workflow annotations and job summary.

use std::fmt::Write;

use super::summary::{Judgment, SweepSummary, replayed};
use super::unmet::Unmet;
use crate::program::as_called;
use crate::sort::Sort;

/// The maximum number of annotations.
const SHOWN_MAX: usize = 10;

/// One annotation. Errors sort before warnings.
#[derive(Debug)]
struct Annotation {
    is_warning: bool,
    judgment: Judgment,
    title: String,
    text: String,
}

/// Workflow commands: one error per unmet expectation. A known failure is a warning, and so is a
/// sweep that only lacks time.
pub fn annotations(sweeps: &[SweepSummary]) -> String {
    let mut all = Vec::new();
    for file in replayed(sweeps) {
        if file.expectation != Judgment::Met || file.is_known_failure {
            all.push(Annotation {
                is_warning: file.is_known_failure,
                judgment: file.expectation,
                title: file.file.clone(),
                text: format!("{}\n{}", file.why, as_called(&file.command)),
            });
        }
    }
    for sweep in sweeps {
        all.extend(sweep.unmet.iter().map(|unmet| Annotation {
            is_warning: sweep.is_only_unfinished(),
            judgment: sweep.expectation,
            title: sweep.label(),
            text: text(sweep, unmet),
        }));
    }
    all.order_by(|annotation| (annotation.is_warning, annotation.judgment));
    let mut out = String::new();
    for Annotation { is_warning, title, text, .. } in all.iter().take(SHOWN_MAX) {
        let level = if *is_warning { "warning" } else { "error" };
        let _infallible = writeln!(out, "::{level} title={}::{}", property(title), data(text));
    }
    out
}

/// The workflow command for a text that is neither an error nor a warning.
pub fn notice(title: &str, text: &str) -> String {
    format!("::notice title={}::{}\n", property(title), data(text))
}

/// An unmet expectation with the command of its seed, if it has one.
fn text(sweep: &SweepSummary, unmet: &Unmet) -> String {
    let mut lines = vec![sweep.sentence(unmet)];
    match unmet {
        Unmet::Violated(name) => {
            let violation = sweep.failing(name).into_iter();
            lines.extend(violation.flat_map(|it| [it.why(), as_called(&it.command)]));
        }
        Unmet::TimedOut => lines.extend(sweep.timed_out.iter().map(|it| as_called(&it.command))),
        Unmet::SingleRun { command, .. } => lines.push(as_called(command)),
        _ => {}
    }
    lines.join("\n")
}

/// A row of the job summary.
struct Row {
    judgment: Judgment,
    result: (char, &'static str),
    name: String,
    runs: u64,
    why: String,
    judged: String,
}

/// All that the table says about the result of a sweep.
fn reasons(sweep: &SweepSummary) -> Vec<String> {
    let commands = sweep.commands_of_other_failures();
    let commands = commands.iter().map(|command| format!("`{}`", as_called(command))).collect();
    let remarks = sweep.remarks().clauses();
    [sweep.unmet_sentences(), sweep.causes(), commands, sweep.notes(), remarks].concat()
}

/// The table of the job summary.
pub fn markdown(sweeps: &[SweepSummary]) -> String {
    let replays = replayed(sweeps).map(|replayed| Row {
        judgment: replayed.expectation,
        result: replayed.words(),
        name: replayed.file.clone(),
        runs: 1,
        why: replayed.why.clone(),
        judged: String::new(),
    });
    let rows = sweeps.iter().map(|sweep| Row {
        judgment: sweep.expectation,
        result: sweep.expectation.words(),
        name: sweep.label(),
        runs: sweep.seeds.run,
        why: reasons(sweep).join("; "),
        judged: shares(sweep),
    });
    let mut rows: Vec<_> = replays.chain(rows).collect();
    rows.order_by(|row| row.judgment);
    let mut out = "| test | runs | result | reason | checked |\n|---|---|---|---|---|\n".to_owned();
    for Row { result: (sign, word), name, runs, why, judged, .. } in rows {
        let [name, why] = [name, why].map(|text| text.replace('|', "\\|").replace('\n', " "));
        let _infallible = writeln!(out, "| {name} | {runs} | {sign} {word} | {why} | {judged} |");
    }
    out
}

/// The judged shares below 100 %. Invariants that no seed exercised are only counted.
fn shares(sweep: &SweepSummary) -> String {
    let (idle, exercised): (Vec<_>, Vec<_>) =
        sweep.invariants.iter().partition(|tally| tally.not_exercised == sweep.seeds.run);
    let shares = exercised.into_iter().filter_map(|tally| match sweep.judged(tally).percent {
        Some(100) => None,
        Some(percent) => Some(format!("`{}` {percent} %", tally.name)),
        None => Some(format!("`{}` not guaranteed", tally.name)),
    });
    let idle = (!idle.is_empty()).then(|| format!("{} not checked", idle.len()));
    let parts: Vec<String> = shares.chain(idle).collect();
    if parts.is_empty() { "100 %".to_owned() } else { parts.join(", ") }
}

fn data(text: &str) -> String {
    text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

fn property(text: &str) -> String {
    data(text).replace(':', "%3A").replace(',', "%2C")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sweep::sample;

    #[test]
    fn each_unmet_expectation_is_one_annotation() {
        let mut sweep = sample::whole();
        sweep.unmet =
            vec![Unmet::Violated("one-leader".to_owned()), Unmet::Text("100 %, twice".to_owned())];
        sweep.changes = vec!["--set a=b:c,d".to_owned()];
        let expected = "::error title=storm · one --set a=b%3Ac%2Cd::`one-leader` was violated \
                        in 3 of 30 seeds, first in seed 4%0A\
                        `one-leader` is violated in seed 4 & <said> so%0A\
                        cargo run -- --scenario storm --seed 4\n\
                        ::error title=storm · one --set a=b%3Ac%2Cd\
                        ::100 %25, twice\n";
        assert_eq!(annotations(&[sweep.clone()]), expected);
        sweep.unmet = vec![Unmet::Limited; 40];
        assert_eq!(annotations(&[sweep]).lines().count(), SHOWN_MAX);
    }
}
