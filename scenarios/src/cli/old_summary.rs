//! Reads the summaries of earlier releases. No other code gets a value from one of our sentences.

use partitura::internal::file::{
    Named, OLD_PROTOCOLS, current_command, current_key, current_name, current_variant,
};
use reports::sweep::{Cause, FORMAT, Judgment, SweepSummary, Violated};
use serde_json::{Value, json};
use sim_engine::InvariantKind;

use crate::registry;

pub(super) const OLD_FORMAT: &str = "partitura-sweep/1";

type MakeCause = fn(String) -> Cause;

/// The words with which the cause of a violation began. The last ones are those of 0.1.8.
const CAUSES: [(&str, MakeCause); 3] = [
    ("; known limit: ", Cause::KnownLimit),
    ("; caused by the `", Cause::Setting),
    ("; given up by ", Cause::Setting),
];

/// Fills in the fields that a summary up to 0.1.9 only states in other ways.
pub(super) fn complete(summary: &mut SweepSummary) {
    summary.timing.is_reused |= summary.timing.jobs == 0 && summary.seeds.run > 0;

    for replayed in summary.replayed.iter_mut().filter(|it| it.expectation == Judgment::Met) {
        replayed.is_known_failure |= replayed.why.starts_with("known failure");
    }
    summary.violated.iter_mut().filter(|it| it.cause.is_none()).for_each(split_off_cause);
}

/// Removes the remark that 0.1.9 had for an epilogue without a verdict. Nothing replaces it.
pub(super) fn without_old_remarks(mut summary: Value) -> Value {
    for counts in ["let_through", "own_let_through"] {
        if let Some(remarks) = summary.get_mut(counts).and_then(Value::as_object_mut) {
            remarks.remove("unchecked_recoveries");
        }
    }
    summary
}

fn split_off_cause(violated: &mut Violated) {
    for (start, cause) in CAUSES {
        if let Some(end) = violated.message.rfind(start) {
            let sentence = violated.message.split_off(end);
            violated.cause = Some(cause(sentence.trim_start_matches("; ").to_owned()));
            return;
        }
    }
}

/// Converts a summary of format 1. Values of an unexpected type stay, for the parser to reject.
pub(super) fn upgrade(summary: Value) -> Value {
    let mut summary = convert(summary, &["summary"]);
    summary["format"] = json!(FORMAT);
    let invariants = summary.get_mut("invariants").and_then(Value::as_array_mut);
    for tally in invariants.into_iter().flatten().filter(|tally| tally.is_object()) {
        tally["kind"] = json!(kind(tally["name"].as_str().unwrap_or_default()).word());
    }
    summary
}

/// Converts the value at `path`, which has the current keys.
fn convert(value: Value, path: &[&str]) -> Value {
    match value {
        Value::Object(members) => {
            let member = |(key, inner): (String, Value)| {
                let key = match path {
                    ["summary", "invariant_by_fault"] => current_name(Named::Invariant, &key),
                    _ => current_key(path, &key),
                };
                (key.to_owned(), convert(inner, &[path, &[key]].concat()))
            };
            Value::Object(members.into_iter().map(member).collect())
        }
        Value::Array(entries) => {
            let path = [path, &["*"]].concat();
            entries.into_iter().map(|entry| convert(entry, &path)).collect()
        }
        Value::String(text) => Value::String(convert_text(&text, &path[1..])),
        Value::Null | Value::Bool(_) | Value::Number(_) => value,
    }
}

fn convert_text(text: &str, path: &[&str]) -> String {
    match path {
        ["violated", _, "invariant"]
        | ["invariants", _, "name"]
        | ["expect", "holds" | "violates" | "may-violate", _] => {
            current_name(Named::Invariant, text).to_owned()
        }
        ["faults" | "steps", _, "kind"] => current_name(Named::Action, text).to_owned(),
        ["changes", _] | ["violated", _, "command"] | ["panicked", "command"] => {
            current_command(text)
        }
        ["scenario"] => match text.split_once('@') {
            Some((name, variant)) => format!("{name}@{}", current_variant(name, variant)),
            None => text.to_owned(),
        },
        _ => text.to_owned(),
    }
}

/// Format 1 did not state the kind of an invariant.
fn kind(name: &str) -> InvariantKind {
    let protocols = OLD_PROTOCOLS.into_iter().filter_map(registry::find);
    let found = protocols.flat_map(|protocol| protocol.invariants).find(|info| info.name == name);
    found.map_or(InvariantKind::Safety, |info| info.kind)
}
