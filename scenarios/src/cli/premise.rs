//! The texts of a scenario speak of its nodes, settings, steps and network. If `--set` changes one
//! of these, they are withdrawn.

use partitura::Scenario;
use reports::Report;
use serde_json::Value;
use sim_engine::{EventKind, Meaning};

/// The tag of a scenario whose texts hold for any number of nodes.
const ANY_SIZE: &str = "any-size";
/// The fields, at any depth, that judge, describe or end a run, but do not change its course.
const NO_PREMISE: [&str; 11] = [
    "expect",
    "variants",
    "title",
    "lesson",
    "say",
    "figure",
    "charts",
    "tags",
    "translations",
    "duration",
    "events_max",
];

/// True if the texts of `original` are still about `changed`.
pub(super) fn holds(original: &Scenario, changed: &Scenario) -> bool {
    let is_any_size = original.file.tags.iter().any(|tag| tag == ANY_SIZE);
    let resized = is_any_size.then(|| with_size_of(original, changed)).flatten();
    let [before, after] = [resized.as_ref().unwrap_or(original), changed].map(|scenario| {
        let mut premise = scenario.value().clone();
        remove_fields(&mut premise, &NO_PREMISE);
        if is_any_size && let Some(nodes) = premise.get_mut("nodes") {
            remove_fields(nodes, &["count"]);
        }
        // `--seed` keeps the texts, too.
        premise.as_object_mut().and_then(|fields| fields.remove("seed"));
        premise
    });
    before == after
}

/// `original` with the number of nodes of `changed`, which can give a client another contact.
fn with_size_of(original: &Scenario, changed: &Scenario) -> Option<Scenario> {
    let size = changed.size()?;
    original.clone().with_sets(&[format!("nodes={size}")]).ok()
}

fn remove_fields(value: &mut Value, names: &[&str]) {
    match value {
        Value::Object(fields) => {
            fields.retain(|name, _| !names.contains(&name.as_str()));
            // The settings of a protocol can have any name.
            for (_, field) in fields.iter_mut().filter(|(name, _)| *name != "config") {
                remove_fields(field, names);
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| remove_fields(item, names)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// Names the run by its changes, and leaves its captions to the protocol. A title or a lesson that
/// was set, too, stays.
pub(super) fn withdraw(report: &mut Report) {
    let given = |field: &str| {
        report.changes.iter().filter_map(|it| it.strip_prefix(field)).next_back().map(str::to_owned)
    };
    let of_changes =
        || format!("{} with {}", report.scenario, report.changes_text().unwrap_or_default());
    let title = given("title=").unwrap_or_else(of_changes);
    report.lesson = given("lesson=").unwrap_or_default();
    report.title = title;
    report.figure.result = None;
    for event in &mut report.trace.events {
        if let EventKind::Step { say, .. } = &mut event.what {
            *say = None;
        }
    }
    let trace = &mut report.trace;
    for index in 0..trace.events.len() {
        let meanings = trace.meanings(&trace.events[index]);
        if meanings.iter().any(|it| is_of_lesson(it) || matches!(it, Meaning::Table { .. })) {
            let kept = meanings.iter().filter(|meaning| !is_of_lesson(meaning));
            trace.declare(index, kept.map(without_heading).collect());
        }
    }
}

/// A table stays, but its heading can claim something.
fn without_heading(meaning: &Meaning) -> Meaning {
    match meaning {
        Meaning::Table { at, .. } => {
            Meaning::Table { at: *at, title: reports::figure::PLAIN_TABLE.to_owned() }
        }
        other => other.clone(),
    }
}

/// True for the words of a lesson. Its lanes and omissions cannot be false.
const fn is_of_lesson(meaning: &Meaning) -> bool {
    matches!(
        meaning,
        Meaning::Decisive { .. }
            | Meaning::Labeled(_)
            | Meaning::Measures { .. }
            | Meaning::Asks(_)
    )
}
