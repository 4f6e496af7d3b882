//! Removes a node from a run, with all that refers to it.

use serde_json::Value;

/// The names of all nodes.
pub(super) fn names(run: &Value) -> Vec<String> {
    let nodes = run["nodes"].as_array().into_iter().flatten();
    nodes.filter_map(|node| node["name"].as_str()).map(str::to_owned).collect()
}

/// The run without one node.
pub(super) fn without(run: &Value, name: &str) -> Value {
    let mut run = run.clone();
    keep(&mut run["nodes"], |node| node["name"] != *name);
    keep(&mut run["operations"], |operation| operation["client"] != *name);
    if let Some(steps) = run["steps"].as_array_mut() {
        for step in steps.iter_mut() {
            if step.get_mut("do").is_some_and(|action| !remove(action, name)) {
                *step = Value::Null;
            }
        }
        steps.retain(|step| !step.is_null());
    }
    run
}

fn keep(list: &mut Value, fits: impl Fn(&Value) -> bool) {
    if let Some(entries) = list.as_array_mut() {
        entries.retain(fits);
    }
}

/// Removes a name from an action. Returns false if no node is left.
fn remove(value: &mut Value, name: &str) -> bool {
    match value {
        Value::String(text) => text != name,
        Value::Array(entries) => {
            let had_any = !entries.is_empty();
            entries.retain_mut(|entry| remove(entry, name));
            !had_any || !entries.is_empty()
        }
        Value::Object(fields) => {
            // The names in an operation are keys, not nodes.
            let selectors =
                |field: &str| ["node", "nodes", "client", "from", "to", "groups"].contains(&field);
            let is_action = |value: &Value| value.is_object();
            fields
                .iter_mut()
                .filter(|(field, value)| selectors(field) || is_action(value))
                .filter(|(field, _)| *field != "operation")
                .all(|(_, value)| remove(value, name))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => true,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn references_to_a_node_are_removed_with_it() {
        let run = json!({
            "nodes": [{"name": "n1"}, {"name": "n2"}],
            "operations": [{"client": "n1"}, {"client": "n2"}],
            "steps": [
                {"do": {"crash": {"node": "n1"}}},
                {"do": {"crash": {"node": ["n1", "n2"]}}},
                {"do": {"partition": {"groups": [["n1"], ["n2"]]}}},
                {"do": {"loss": {"from": "n1", "rate": "1%"}}},
                {"do": {"heal": {}}},
                {"do": {"client": {"client": "n2", "operation": {"read": {"key": "n1"}}}}}
            ]
        });
        let expected = json!({
            "nodes": [{"name": "n2"}],
            "operations": [{"client": "n2"}],
            "steps": [
                {"do": {"crash": {"node": ["n2"]}}},
                {"do": {"partition": {"groups": [["n2"]]}}},
                {"do": {"heal": {}}},
                {"do": {"client": {"client": "n2", "operation": {"read": {"key": "n1"}}}}}
            ]
        });
        assert_eq!(without(&run, &names(&run)[0]), expected);
        assert_eq!(names(&run).len(), 2);
    }
}
