//! The texts of a scenario speak of its nodes and its settings, defaults included. If `--set`
//! changes one of these, they are withdrawn.

use reports::Report;
use serde_json::Value;
use sim_engine::{EventKind, Meaning};

use crate::scenario::Scenario;

/// The tag of a scenario whose texts hold for any number of nodes.
const ANY_SIZE: &str = "any-size";

/// True if the texts of `original` are still about `changed`, or were set, too.
pub(super) fn holds(original: &Scenario, changed: &Scenario) -> bool {
    let is_any_size = original.file.tags.iter().any(|tag| tag == ANY_SIZE);
    let [before, after] = [original, changed].map(Scenario::value);
    let systems = |file: &Value| file["systems"].as_array().cloned().unwrap_or_default();
    let has_size = |before: &Value, after: &Value| is_any_size || sizes(before) == sizes(after);
    let is_kept = |(before, after): (Value, Value)| {
        has_size(&before, &after) && before["config"] == after["config"]
    };
    original.title() != changed.title()
        || has_size(before, after) && systems(before).into_iter().zip(systems(after)).all(is_kept)
}

/// The size of each group of nodes.
fn sizes(owner: &Value) -> Vec<u64> {
    let names = |group: &Value| u64::try_from(group["names"].as_array()?.len()).ok();
    let size = |group: &Value| group["count"].as_u64().or_else(|| names(group)).unwrap_or(1);
    owner["nodes"].as_array().into_iter().flatten().map(size).collect()
}

/// Names the run by its changes, and leaves its captions to the protocol.
pub(super) fn withdraw(report: &mut Report) {
    let mutant = report.mutant.iter().map(|mutant| format!("mutant {mutant}"));
    let changes: Vec<String> = report.changes.iter().cloned().chain(mutant).collect();
    report.title = format!("{} with {}", report.scenario, changes.join(", "));
    report.lesson.clear();
    for event in &mut report.trace.events {
        if let EventKind::Step { say, .. } = &mut event.what {
            *say = None;
        }
    }
    let trace = &mut report.trace;
    for index in 0..trace.events.len() {
        let meanings = trace.meanings(&trace.events[index]);
        if meanings.iter().any(is_of_lesson) {
            let kept = meanings.iter().filter(|meaning| !is_of_lesson(meaning));
            trace.declare(index, kept.cloned().collect());
        }
    }
}

const fn is_of_lesson(meaning: &Meaning) -> bool {
    matches!(
        meaning,
        Meaning::Decisive { .. }
            | Meaning::Table { .. }
            | Meaning::Labeled(_)
            | Meaning::Measures { .. }
            | Meaning::Lanes(_)
            | Meaning::Columns(_)
            | Meaning::Omits(_)
    )
}
