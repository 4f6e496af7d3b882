//! Sweeps as GitHub workflow annotations and job summary.

use std::fmt::Write;

use super::summary::{Judgment, SweepSummary, replayed};
use crate::report::is_about;

/// The maximum number of annotations.
const SHOWN_MAX: usize = 10;

/// Workflow commands: one error per unmet expectation; warnings if a sweep is undecided.
pub fn annotations(sweeps: &[SweepSummary]) -> String {
    let replays = replayed(sweeps).filter(|it| it.expectation != Judgment::Met);
    let mut all: Vec<_> = replays
        .map(|it| (it.expectation, it.file.clone(), format!("{}\n{}", it.why, it.command)))
        .collect();
    for sweep in sweeps {
        all.extend(
            sweep.unmet.iter().map(|why| (sweep.expectation, sweep.label(), text(sweep, why))),
        );
    }
    all.sort_by_key(|(judgment, ..)| *judgment);
    let mut out = String::new();
    for (judgment, title, text) in all.iter().take(SHOWN_MAX) {
        let level = if *judgment == Judgment::Undecided { "warning" } else { "error" };
        let _infallible = writeln!(out, "::{level} title={}::{}", property(title), data(text));
    }
    out
}

/// An unmet expectation with the command of its seed, if it has one.
fn text(sweep: &SweepSummary, why: &str) -> String {
    let violation = sweep.violated.iter().find(|violated| is_about(why, &violated.invariant));
    match (violation, sweep.timed_out.as_ref().filter(|it| why.ends_with(&it.message))) {
        (Some(violation), _) => format!("{why}\n{}\n{}", violation.why, violation.command),
        (None, Some(timeout)) => format!("{why}\n{}", timeout.command),
        (None, None) => why.to_owned(),
    }
}

/// The table of the job summary.
pub fn markdown(sweeps: &[SweepSummary]) -> String {
    let mut out = String::from("| test | runs | result | reason |\n|---|---|---|---|\n");
    let replays = replayed(sweeps).map(|it| (it.expectation, it.file.clone(), 1, it.why.clone()));
    let rows =
        sweeps.iter().map(|it| (it.expectation, it.label(), it.seeds.run, it.unmet.join("; ")));
    let mut rows: Vec<_> = replays.chain(rows).collect();
    rows.sort_by_key(|(judgment, ..)| *judgment);
    for (judgment, name, runs, why) in rows {
        let [name, why] = [name, why].map(|text| text.replace('|', "\\|"));
        let (sign, word) = judgment.words();
        let _infallible = writeln!(out, "| {name} | {runs} | {sign} {word} | {why} |");
    }
    out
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
            vec!["`one-leader` was violated: 100 %, twice".to_owned(), "other".to_owned()];
        sweep.changes = vec!["--set a=b:c,d".to_owned()];
        let expected = "::error title=storm · one --set a=b%3Ac%2Cd::`one-leader` was violated: \
                        100 %25, twice%0A`one-leader` is violated in seed 4 & <said> so%0A\
                        cargo run -- --scenario storm --seed 4\n\
                        ::error title=storm · one --set a=b%3Ac%2Cd\
                        ::other\n";
        assert_eq!(annotations(&[sweep.clone()]), expected);
        sweep.unmet = vec!["again".to_owned(); 40];
        assert_eq!(annotations(&[sweep]).lines().count(), SHOWN_MAX);
    }
}
