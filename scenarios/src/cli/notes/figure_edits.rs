//! Warns about each edit in the field `figure`, and each `say`, that is not drawn as it is written.

use partitura::Scenario;
use partitura::internal::document::{Complaint, Path};
use reports::Report;
use reports::figure::{self, Misfits, Options, Preset};
use reports::lang::translate;
use serde_json::Value;
use sim_engine::EventKind;

/// The warnings, each with its line in the file.
pub(in crate::cli) fn warnings(scenario: &Scenario, report: &Report) -> String {
    let root = Path::root().key("figure");
    let misfits = Misfits::find(report);
    let mut complaints = Vec::new();
    if let Some(entries) = scenario.value()["figure"]["captions"].as_array() {
        complaints.extend(check_captions(entries, &root.key("captions"), report, &misfits));
    }
    if misfits.adds_violation {
        let what = "the list lacks the violation, which a figure always shows";
        let hint = "to word it yourself, add an entry with the event `violation` and a `say`";
        complaints.push(Complaint::new(&root.key("captions"), what).hint(hint.to_owned()));
    }
    complaints.extend(check_steps(scenario, report));

    // The lanes of a lesson were chosen for its own run.
    let is_lesson = scenario.file.has_figure();
    if !is_lesson && let Some(lanes) = &misfits.lanes {
        let what = format!("the figure has the lanes {}", lanes.join(", "));
        let hint = "a node with a caption or an operation keeps its lane, and a client stays above \
                    or below the servers, on its side of a partition";
        complaints.push(Complaint::new(&root.key("lanes"), what).hint(hint.to_owned()));
    }

    let problems = complaints.into_iter().map(|complaint| scenario.document.problem(complaint));
    let lines: Vec<String> = problems.map(|problem| format!("warning: {problem}\n")).collect();
    lines.concat()
}

fn check_captions(
    entries: &[Value],
    path: &Path,
    report: &Report,
    misfits: &Misfits,
) -> Vec<Complaint> {
    let has_words = entries.iter().any(|it| text(it, "say").or(text(it, "label")).is_some());
    if has_words && !keeps_words(report) {
        let what = "`say` and `label` are left out, because this is not the file's own run";
        let hint = "write the seed and the changes into the file".to_owned();
        return vec![Complaint::new(path, what).hint(hint)];
    }

    let drawn = if has_words { drawn_texts(report) } else { Vec::new() };
    let mut complaints = Vec::new();
    for (index, entry) in entries.iter().enumerate() {
        let misfit = misfits.captions.get(index).cloned().flatten();
        let what = unknown_node(entry, report).or(misfit).or_else(|| missing_words(entry, &drawn));
        complaints.extend(what.map(|what| Complaint::new(&path.index(index), what)));
    }
    complaints
}

/// A complaint for each executed step whose `say` the figure lacks or cuts.
fn check_steps(scenario: &Scenario, report: &Report) -> Vec<Complaint> {
    // Other figures, such as a chart or the rows of a failure, are not meant to have each step.
    if report.preset != Preset::Slide && !is_own_script(report) {
        return Vec::new();
    }

    // The trace numbers only the steps of its own system.
    let steps = scenario.file.steps.iter().enumerate().filter(|(_, step)| {
        step.only.as_ref().is_none_or(|systems| systems.contains(&report.system))
    });
    let mut drawn: Option<String> = None;
    let mut complaints = Vec::new();
    for ((index, step), number) in steps.zip(0..) {
        let says = if step.say.is_some() { filled_says(report, number) } else { Vec::new() };
        if says.is_empty() {
            continue;
        }

        let all = drawn.get_or_insert_with(|| drawn_texts(report).concat());
        if !says.iter().any(|say| all.contains(say.as_str())) {
            let path = Path::root().key("steps").index(index).key("say");
            let what = format!("the figure of {} leaves out or cuts these words", report.system);
            complaints
                .push(Complaint::new(&path, what).hint(step_hint(scenario, report).to_owned()));
        }
    }
    complaints
}

/// True if the run is drawn as an incident, and no lesson chooses its events.
fn is_own_script(report: &Report) -> bool {
    report.figure.script.as_ref().is_some_and(|script| !script.has_figure)
}

/// The [`letters`] of a step's `say` with its placeholders filled, for each time that it ran.
fn filled_says(report: &Report, number: u32) -> Vec<String> {
    let mut says = Vec::new();
    for event in &report.trace.events {
        if let EventKind::Step { step, say: Some(say), .. } = &event.what
            && *step == number
        {
            says.push(letters(&translate(say)));
        }
    }
    says
}

/// The rule that most likely explains why a `say` is missing.
fn step_hint(scenario: &Scenario, report: &Report) -> &'static str {
    if scenario.value()["figure"]["captions"].is_array() {
        "`figure.captions` chooses the captions; an entry with the event `step` keeps these words"
    } else if report.is_met() {
        "a caption has at most six or seven lines, must lie in the time that the figure shows, and \
         competes for the room on a slide"
    } else {
        "`say` describes the expected run, and this run is not as expected"
    }
}

/// A field of an entry, unless it is empty.
fn text<'v>(entry: &'v Value, field: &str) -> Option<&'v str> {
    entry[field].as_str().map(str::trim).filter(|text| !text.is_empty())
}

/// True if the words of the captions apply to this run.
fn keeps_words(report: &Report) -> bool {
    report.figure.captions.iter().any(|caption| caption.say.is_some() || caption.label.is_some())
}

fn unknown_node(entry: &Value, report: &Report) -> Option<String> {
    let name = text(entry, "node")?;
    report.trace.node_list.find(name).is_none().then(|| format!("no node is called `{name}`"))
}

fn missing_words(entry: &Value, drawn: &[String]) -> Option<String> {
    if let Some(say) = text(entry, "say")
        && !drawn.concat().contains(&letters(&translate(say)))
    {
        return Some("this figure has no room for the whole `say`".to_owned());
    }
    let label = letters(&translate(text(entry, "label")?));
    (!drawn.contains(&label)).then(|| "this figure has no room for the `label`".to_owned())
}

/// The [`letters`] of each visible line of the figure. Reading the finished picture finds words
/// that are missing for any reason.
fn drawn_texts(report: &Report) -> Vec<String> {
    let mut svg = match report.preset {
        Preset::Steps => figure::steps(report).concat(),
        preset => figure::render(report, &Options::on(preset)).svg,
    };
    for entity in ["&lt;", "&gt;", "&quot;", "&apos;", "&#39;", "&amp;"] {
        svg = svg.replace(entity, "");
    }

    // The command in the footer, which is in a monospace font, repeats the words of `--set`.
    let is_command = |line: &str| line.contains("monospace\">");
    let elements = svg.lines().filter(|line| line.starts_with("<text") && !is_command(line));
    elements.filter_map(|element| element.split(['>', '<']).nth(2)).map(letters).collect()
}

/// A text without the spaces and the punctuation that a layout can change.
fn letters(text: &str) -> String {
    text.chars().filter(|sign| sign.is_alphanumeric()).collect()
}
