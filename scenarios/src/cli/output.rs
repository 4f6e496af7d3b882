//! Formats that are printed or written.

use std::io::IsTerminal;

use partitura::Scenario;
use partitura::internal::document::{Problem, quoted, suggest};
use reports::figure::Preset;
use reports::formats::{Format, LessonText};
use reports::lang::wrap_columns;
use reports::program::printed_width;
use reports::sweep::SweepSummary;
use reports::{OutcomeJson, Report, Story, formats};
use serde::Serialize;

use super::written::picture::Picture;

/// The formats that every run writes.
const KEPT: [&str; 3] = ["svg", "html", "outcome"];
/// A run of more systems writes no traces: each would be cut early.
const TRACED_MAX: usize = 4;

fn export_kinds() -> Vec<&'static str> {
    let pictures = Picture::ALL.map(|(_, name)| name);
    formats::ALL.iter().map(|format| format.name).chain(pictures).collect()
}

/// The format of an `--export`.
pub(super) fn find(name: &str) -> Result<&'static Format, Problem> {
    formats::find(name).ok_or_else(|| {
        let kinds = export_kinds();
        let hint = suggest(name, kinds.clone());
        let hint = hint.unwrap_or_else(|| format!("there is {}", quoted(&kinds)));
        Problem::new(format!("unknown export kind `{name}`")).hint(hint)
    })
}

/// The formats that a run writes for one of its systems. The captions of a slide are a file.
pub(super) fn kept(
    report: &Report,
    systems: usize,
) -> impl Iterator<Item = &'static Format> + use<> {
    let is_slide = report.preset == Preset::Slide;
    let is_kept = move |name: &str| match name {
        "captions" => is_slide,
        "trace" => systems <= TRACED_MAX,
        _ => KEPT.contains(&name),
    };
    formats::ALL.iter().filter(move |format| is_kept(format.name))
}

/// The report for a terminal. Styles are removed when it is printed elsewhere.
pub(super) fn text(report: &Report) -> String {
    reports::terminal(report, true)
}

/// The usual ending of a run that may be a lesson. Piped output keeps the counts, for scripts.
pub(super) fn ending(scenario: &Scenario, is_lesson: bool) -> LessonText {
    let is_brief = is_lesson && std::io::stdout().is_terminal();
    // The argument of a user's file is its path.
    let is_of_course = is_lesson && scenario.argument() == scenario.label();
    let is_about_outage = scenario.file.tags.iter().any(|tag| tag == "outage");
    let may_omit_outages = is_of_course && !is_about_outage;
    LessonText { has_result: is_lesson, is_title_the_result: false, is_brief, may_omit_outages }
}

/// The report of a run with such an ending.
pub(super) fn lesson(report: &Report, story: &Story, ending: LessonText) -> String {
    formats::terminal_of_lesson(report, story, ending, true)
}

/// The figure of a run.
pub(super) fn figure(report: &Report) -> String {
    formats::find("svg").map(|format| (format.render)(report)).unwrap_or_default()
}

/// The report of a sweep for a terminal.
pub(super) fn sweep(summary: &SweepSummary) -> String {
    reports::sweep::terminal(summary, true)
}

/// The outcomes of several systems as one JSON array.
pub(super) fn outcomes(reports: &[Report]) -> String {
    let list: Vec<OutcomeJson> = reports.iter().map(reports::outcome_json).collect();
    pretty(&list)
}

/// Indented JSON with a newline at its end.
pub(super) fn pretty(value: &impl Serialize) -> String {
    let mut text = serde_json::to_string_pretty(value).unwrap_or_default();
    text.push('\n');
    text
}

/// Wraps a text between words. `indent` is the width before each line but the first.
pub(super) fn wrapped(text: &str, indent: usize) -> String {
    let width = printed_width().saturating_sub(indent);
    let lines = text.lines().flat_map(|line| wrap_columns(line, width));
    lines.collect::<Vec<_>>().join(&format!("\n{:indent$}", ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn help_lists_all_export_kinds() {
        use clap::CommandFactory;
        let help = crate::cli::args::Arguments::command().get_after_help().unwrap().to_string();
        let line = help.lines().skip(1).take_while(|line| !line.is_empty());
        let line = line.map(str::trim).collect::<Vec<_>>().join(" ");
        let mut names = export_kinds();
        names.sort_unstable();
        assert_eq!(line, names.join(", "));
    }

    #[test]
    fn text_is_wrapped_between_words() {
        let text = format!("{} b c", "a".repeat(90));
        assert_eq!(wrapped(&text, 4), format!("{} b\n    c", "a".repeat(90)));
        assert_eq!(wrapped("", 4), "");
    }

    #[test]
    fn formats_of_a_run_exist() {
        assert!(KEPT.iter().all(|name| formats::find(name).is_some()));
    }
}
