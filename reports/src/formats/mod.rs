//! The output formats of a run.
//!
//! A *report* is the data of a finished run, with its outcome and its trace. A [`Format`] is a
//! name, a file name, and a function from a report to a text.
//!
//! # Stages
//!
//! 1. [`find`] looks a name up in [`ALL`].
//! 2. [`Format::check`] refuses a run that the format cannot express.
//! 3. [`Format::render`] returns the text. [`render_each`] does so for several formats, which then
//!    share one story and one layout.
//!
//! # What always holds
//!
//! - A format neither prints nor writes a file; its caller does.
//! - In one language, the same report gives the same text, alone or together with other formats.
//! - Fields of `outcome.json` may be added, but never renamed.
//!
//! # Order of reading
//!
//! Begin with the table `ALL`, and with `facts.rs` as a small export. `terminal.rs` is the report
//! for people; its parts are in `incident`, `remarks`, `clients`, `obstacles`, `results`, `counts`
//! and `lesson`. `outcome_json.rs` is the report for programs. Figures and web pages are only
//! listed here: the modules `figure` and `player` render them.

mod causes_dot;
mod clients;
mod counts;
mod facts;
mod incident;
mod jepsen;
mod lesson;
mod obstacles;
mod outcome_json;
mod perfetto;
mod reasons;
mod remarks;
mod results;
mod sequence;
mod shiviz;
mod terminal;
mod topology_dot;
mod trace_jsonl;

pub use causes_dot::causes_dot;
pub use facts::facts;
pub use jepsen::jepsen;
pub use lesson::LessonText;
pub use outcome_json::{OutcomeJson, outcome_json};
pub use reasons::{NamedWait, OutageReason, forget_setting, named_waits, outage_reasons};
pub use terminal::{terminal, terminal_of_lesson, terminal_with};
pub use topology_dot::topology_dot;
pub use trace_jsonl::{trace_jsonl, trace_lines};

use crate::figure;
use crate::lang::translate;
use crate::preset::{Options, Theme};
use crate::proof;
use crate::report::Report;
use crate::story::Story;

/// An output format.
#[derive(Clone, Copy, Debug)]
pub struct Format {
    /// The name on the command line: `svg`.
    pub name: &'static str,
    /// The file name in the output directory.
    pub file: &'static str,
    /// Renders the report.
    pub render: fn(&Report) -> String,
}

impl Format {
    /// Checks that the format can express a run. The error is a reason and a hint.
    pub fn check(&self, report: &Report) -> Result<(), (String, &'static str)> {
        if self.name != "jepsen-txn" {
            return Ok(());
        }
        let hint = r#"use a workload with "mix": {"append": 1, "read": 1}, or export `jepsen`"#;
        jepsen::check_transactions(report).map_err(|why| (format!("`{}` {why}", self.name), hint))
    }
}

/// All formats.
pub const ALL: &[Format] = &[
    Format { name: "svg", file: "figure.svg", render: svg },
    Format { name: "svg-light", file: "figure.light.svg", render: svg_light },
    Format { name: "svg-dark", file: "figure.dark.svg", render: svg_dark },
    Format { name: "html", file: "report.html", render: crate::player::html },
    Format { name: "outcome", file: "outcome.json", render: outcome },
    Format { name: "trace", file: "trace.jsonl", render: trace_jsonl },
    Format { name: "facts", file: "facts.jsonl", render: facts },
    Format { name: "causes-dot", file: "causes.dot", render: causes_dot },
    Format { name: "captions", file: "captions.txt", render: captions },
    Format { name: "topology-dot", file: "topology.dot", render: topology_dot },
    Format { name: "jepsen", file: "history.edn", render: jepsen },
    Format { name: "jepsen-txn", file: "transactions.edn", render: jepsen::transactions },
    Format { name: "perfetto", file: "perfetto.json", render: perfetto::perfetto },
    Format { name: "shiviz", file: "shiviz.log", render: shiviz::shiviz },
    Format { name: "mermaid", file: "sequence.mmd", render: sequence::mermaid },
    Format { name: "plantuml", file: "sequence.puml", render: sequence::plantuml },
    Format { name: "text", file: "report.txt", render: text },
];

/// The format with this name.
pub fn find(name: &str) -> Option<&'static Format> {
    ALL.iter().find(|format| format.name == name)
}

/// A run in several formats.
#[derive(Debug)]
#[non_exhaustive]
pub struct Rendered {
    /// The text of each format.
    pub texts: Vec<String>,
    /// The story, if the formats have shared one.
    pub story: Option<Story>,
}

/// Renders a run in several formats. The texts are those of [`Format::render`], but the figure,
/// the player and the outcome share one story and one layout.
pub fn render_each(report: &Report, formats: &[&Format]) -> Rendered {
    let has_figure = formats.iter().any(|format| ["svg", "html"].contains(&format.name));
    let drawing = has_figure.then(|| figure::Drawing::of(report)).flatten();
    // The caption of a violation is shortened by language, and the outcome is English.
    let is_english = crate::lang::current().is_none()
        || crate::report::violations(&report.trace).next().is_none();
    let render = |format: &&Format| match (format.name, &drawing) {
        ("svg", Some(drawing)) => drawing.file.clone(),
        ("html", Some(drawing)) => crate::player::html_with(report, drawing),
        ("outcome", Some(drawing)) if is_english => {
            pretty(&outcome_json::with_story(report, drawing.story.clone()))
        }
        (_, _) => (format.render)(report),
    };
    let texts = formats.iter().map(render).collect();
    Rendered { texts, story: drawing.map(|drawing| drawing.story) }
}

fn svg(report: &Report) -> String {
    in_theme(report, Theme::Auto)
}

/// For pages with a theme of their own, such as `<picture>` on GitHub.
fn svg_light(report: &Report) -> String {
    in_theme(report, Theme::Light)
}

fn svg_dark(report: &Report) -> String {
    in_theme(report, Theme::Dark)
}

fn in_theme(report: &Report, theme: Theme) -> String {
    figure::render(report, &Options::on(report.preset).in_theme(theme)).svg
}

fn outcome(report: &Report) -> String {
    pretty(&outcome_json(report))
}

fn pretty(outcome: &OutcomeJson) -> String {
    let json = serde_json::to_string_pretty(outcome).unwrap_or_default();
    format!("{json}\n")
}

/// All captions, as speaker notes. Those that the page shows have their number on it.
fn captions(report: &Report) -> String {
    if let Some(rows) = proof::rows(report) {
        return format!("{}\n\n{rows}", translate(&report.headline()));
    }
    let story = Story::of(report);
    let shown = story.clone().on(report.preset).steps;
    let steps = story.steps.iter().map(|step| {
        match shown.iter().find(|shown| shown.sentence == step.sentence) {
            Some(shown) => format!("{}. {}\n", shown.number, translate(&step.sentence)),
            None => format!("-  {}\n", translate(&step.sentence)),
        }
    });
    std::iter::once(format!("{}\n\n", translate(&report.headline()))).chain(steps).collect()
}

fn text(report: &Report) -> String {
    terminal(report, false)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;

    #[test]
    fn a_themed_figure_has_only_the_colors_of_its_theme() {
        let report = sample::split_brain();
        let both = svg(&report);
        let light = svg_light(&report);
        let dark = svg_dark(&report);
        assert!(both.contains("prefers-color-scheme") && both.contains("fill=\"#FFFFFF\""));
        for (one, ground, others) in [
            (&light, "#FFFFFF", ["#E6EDF3", "#6CB2F7"]),
            (&dark, "#0D1117", ["#17202E", "#1B5FAA"]),
        ] {
            assert!(!one.contains("prefers-color-scheme") && !one.contains("<style"), "{ground}");
            assert!(one.contains(&format!("fill=\"{ground}\" data-fill=\"bg\"")));
            assert!(others.iter().all(|color| !one.contains(color)), "{ground}");
        }
        assert_eq!(light.lines().count(), dark.lines().count());
    }

    #[test]
    fn formats_that_are_rendered_together_equal_those_rendered_alone() {
        use crate::preset::Preset;
        let formats: Vec<&Format> = ALL.iter().collect();
        for preset in [Preset::Figure, Preset::Readme, Preset::Slide] {
            let report = Report { preset, ..sample::split_brain() };
            let alone: Vec<String> = ALL.iter().map(|format| (format.render)(&report)).collect();
            assert_eq!(render_each(&report, &formats).texts, alone, "{preset:?}");
        }
    }

    #[test]
    fn every_format_is_deterministic() {
        let report = sample::split_brain();
        for format in ALL {
            let text = (format.render)(&report);
            assert!(!text.is_empty(), "{}", format.name);
            assert_eq!(text, (format.render)(&report), "{}", format.name);
            assert_eq!(find(format.name).map(|found| found.file), Some(format.file));
        }
    }
}
