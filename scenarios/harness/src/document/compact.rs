//! JSON for readers: short values on one line, fields in the order of a scenario file.

use reports::sort::Sort;
use serde_json::Value;

/// The longest line; longer values are split.
const WIDTH: usize = 98;

/// The order of known fields; others follow in alphabetical order.
const ORDER: [&str; 43] = [
    "format",
    "scenario",
    "system",
    "name",
    "names",
    "count",
    "prefix",
    "family",
    "title",
    "lesson",
    "systems",
    "protocol",
    "config",
    "mutant",
    "role",
    "place",
    "late",
    "durable",
    "nodes",
    "network",
    "disk",
    "duration",
    "events_max",
    "seed",
    "invariant",
    "at",
    "when",
    "after",
    "why",
    "command",
    "shrunk",
    "bind",
    "client",
    "node",
    "from",
    "to",
    "do",
    "operation",
    "say",
    "about",
    "may_miss",
    "operations",
    "steps",
];

/// The text of a value with a final newline.
pub fn compact(value: &Value) -> String {
    let mut out = String::new();
    write(value, 0, 0, &mut out);
    out.push('\n');
    out
}

/// Writes a value after `used` characters of its line.
fn write(value: &Value, indent: usize, used: usize, out: &mut String) {
    // A list of thousands of operations must not be written once for each level around it.
    let mut parts_left = WIDTH;
    let line = has_few_parts(value, &mut parts_left).then(|| one_line(value));
    if let Some(line) = line.filter(|line| indent + used + line.chars().count() <= WIDTH) {
        out.push_str(&line);
        return;
    }
    let pad = "  ".repeat(indent / 2 + 1);
    let end = "  ".repeat(indent / 2);
    match value {
        Value::Array(entries) => {
            for (index, entry) in entries.iter().enumerate() {
                out.push_str(if index == 0 { "[\n" } else { ",\n" });
                out.push_str(&pad);
                write(entry, indent + 2, 1, out);
            }
            out.push('\n');
            out.push_str(&end);
            out.push(']');
        }
        Value::Object(_) => {
            for (index, (name, member)) in members(value).into_iter().enumerate() {
                out.push_str(if index == 0 { "{\n" } else { ",\n" });
                out.push_str(&pad);
                let head = format!("{}: ", Value::String(name.to_owned()));
                out.push_str(&head);
                write(member, indent + 2, head.chars().count() + 1, out);
            }
            out.push('\n');
            out.push_str(&end);
            out.push('}');
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {
            out.push_str(&one_line(value));
        }
    }
}

/// False if a value has more parts than are left.
fn has_few_parts(value: &Value, left: &mut usize) -> bool {
    let Some(rest) = left.checked_sub(1) else { return false };
    *left = rest;
    let entries = value.as_array().into_iter().flatten();
    let members = value.as_object().into_iter().flat_map(|fields| fields.values());
    entries.chain(members).all(|part| has_few_parts(part, left))
}

fn one_line(value: &Value) -> String {
    match value {
        Value::Array(entries) => {
            let entries: Vec<String> = entries.iter().map(one_line).collect();
            format!("[{}]", entries.join(", "))
        }
        Value::Object(fields) if fields.is_empty() => "{}".to_owned(),
        Value::Object(_) => {
            let member = |(name, member): (&str, &Value)| {
                format!("{}: {}", Value::String(name.to_owned()), one_line(member))
            };
            let members: Vec<String> = members(value).into_iter().map(member).collect();
            format!("{{ {} }}", members.join(", "))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => value.to_string(),
    }
}

fn members(value: &Value) -> Vec<(&str, &Value)> {
    let mut all: Vec<(&str, &Value)> =
        value.as_object().into_iter().flatten().map(|(name, v)| (name.as_str(), v)).collect();
    let rank = |name: &str| ORDER.iter().position(|known| *known == name).unwrap_or(ORDER.len());
    all.order_by(|(name, _)| rank(name));
    all
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_long_values_are_split() {
        let long = "x".repeat(84);
        let value = json!({"steps": [{"do": {}, "at": "1ms"}, [long, []]], "name": "a\"b"});
        let expected = format!(
            "{{\n  \"name\": \"a\\\"b\",\n  \"steps\": [\n    \
             {{ \"at\": \"1ms\", \"do\": {{}} }},\n\
             \x20   [\"{long}\", []]\n  ]\n}}\n"
        );
        assert_eq!(compact(&value), expected);
    }
}
