//! The keys of JSON outputs, with the types of their values. Keys may be added.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde_json::Value;

use super::{Printed, Release};

#[derive(Deserialize)]
struct Output {
    command: String,
    /// The file that the command writes; `None` for what it prints.
    file: Option<String>,
    keys: BTreeSet<String>,
}

/// As in `record.py`: the number of levels of an object whose keys are data.
fn data_levels(key: &str) -> usize {
    match key {
        "milestones" | "details" | "args" => 1,
        "invariant_by_fault" => 2,
        _ => 0,
    }
}

fn collect_keys(value: &Value, path: &str, levels: usize, keys: &mut BTreeSet<String>) {
    let kind = match value {
        // The scenario in a failure file is an input.
        Value::Object(_) if path == ".run" => "object",
        Value::Object(members) => {
            for (key, inner) in members {
                match levels.checked_sub(1) {
                    Some(levels) => collect_keys(inner, &format!("{path}.*"), levels, keys),
                    None => collect_keys(inner, &format!("{path}.{key}"), data_levels(key), keys),
                }
            }
            "object"
        }
        Value::Array(entries) => {
            for inner in entries {
                collect_keys(inner, &format!("{path}[]"), 0, keys);
            }
            "array"
        }
        Value::String(_) => "string",
        Value::Bool(_) => "boolean",
        Value::Number(_) => "number",
        Value::Null => "null",
    };
    keys.insert(format!("{path}: {kind}"));
}

/// An optional key whose value was wrong: these outages last as long as a partition, whatever a
/// setting is. `outages.rs` reads the key in other runs.
fn is_corrected(command: &str, key: &str) -> bool {
    let partitioned = ["split-brain ", "comparison.json ", "replay failures/shrunk.json "];
    partitioned.iter().any(|start| command.starts_with(start))
        && key.ends_with("outages[].parts[].setting: string")
}

/// The key of a remark that no longer exists: these runs end with a failed write, which used to
/// count as an unserved client.
fn is_former_remark(command: &str, key: &str) -> bool {
    let with_failed_write = ["replay failures/shrunk.json ", "explore explore.json "];
    with_failed_write.iter().any(|start| command.starts_with(start))
        && key.starts_with("[].let_through")
}

#[test]
fn json_outputs_keep_their_keys_and_types() {
    for release in Release::with("outputs.json") {
        let folder = release.copy();
        let is_old = release.is_before_0_2();
        for output in release.json::<Vec<Output>>("outputs.json") {
            let printed = Printed::of(&folder, &output.command);
            assert!([0, 1, 3].contains(&printed.code), "{}: {}", output.command, printed.notes);
            let text = match &output.file {
                Some(file) => std::fs::read_to_string(folder.0.join(file)).unwrap(),
                None => printed.out,
            };
            let mut keys = BTreeSet::new();
            for value in serde_json::Deserializer::from_str(&text).into_iter() {
                collect_keys(&value.unwrap(), "", 0, &mut keys);
            }
            // An optional value, such as the commit, depends on the machine.
            let is_kept = |key: &String| match key.strip_suffix("null") {
                Some(path) => keys.iter().any(|found| found.starts_with(path)),
                None => keys.contains(key),
            };
            let is_retired = |key: &str| {
                is_corrected(&output.command, key) || is_former_remark(&output.command, key)
            };
            let is_lost = |key: &&String| !(is_kept(key) || is_old && is_retired(key));
            let lost: Vec<_> = output.keys.iter().filter(is_lost).collect();
            assert!(lost.is_empty(), "{}: {lost:?}", output.command);
        }
    }
}
