//! Sweeps as GitHub workflow annotations and job summary.

use std::fmt::Write;

use super::summary::SweepSummary;

/// The maximum number of annotations.
const SHOWN_MAX: usize = 10;

/// Workflow commands: one error per unmet expectation; warnings if a sweep is undecided.
pub fn annotations(sweeps: &[SweepSummary]) -> String {
    let mut out = String::new();
    let mut sweeps: Vec<&SweepSummary> = sweeps.iter().collect();
    sweeps.sort_by_key(|sweep| sweep.expectation == "undecided");
    let all = sweeps.iter().flat_map(|sweep| sweep.unmet.iter().map(move |why| (sweep, why)));
    for (sweep, why) in all.take(SHOWN_MAX) {
        let violation = sweep
            .violated
            .iter()
            .find(|violation| why.starts_with(&format!("`{}`", violation.invariant)))
            .map(|violation| format!("\n{}\n{}", violation.why, violation.command));
        let text = format!("{why}{}", violation.unwrap_or_default());
        let level = if sweep.expectation == "undecided" { "warning" } else { "error" };
        let _infallible =
            writeln!(out, "::{level} title={}::{}", property(&sweep.label()), data(&text));
    }
    out
}

/// The table of the job summary.
pub fn markdown(sweeps: &[SweepSummary]) -> String {
    let mut out = String::from("| sweep | seeds | | violated |\n|---|---|---|---|\n");
    for sweep in sweeps {
        let violated = sweep.violated.iter().map(|violation| {
            format!(
                "`{}` in {}, first seed {}",
                violation.invariant, violation.seeds, violation.first_seed
            )
        });
        let violated = violated.collect::<Vec<_>>().join("; ");
        let _infallible = writeln!(
            out,
            "| {} | {} | {} | {violated} |",
            sweep.label().replace('|', "\\|"),
            sweep.seeds.run,
            sweep.expectation
        );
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
