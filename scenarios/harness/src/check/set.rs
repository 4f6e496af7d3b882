//! `--set PATH=VALUE`: changes a field of a document before it is typed.

use serde_json::{Map, Value};

use super::short::OPERATIONS;
use crate::document::{
    Complaint, Document, Editor, Path, Problem, bare_value, bare_word, nearest, quoted, split,
    suggest, value_of,
};
use crate::file::FIELDS;

/// The fields of a system that can stand at the top.
const SHORT: [&str; 3] = ["config", "mutant", "protocol"];
/// The fields of `network`, which people look for at the top.
const OF_NETWORK: [&str; 3] = ["delay", "loss", "duplication"];
/// The lists of names, which may be written as `crash,partition`.
const LISTS: [&str; 5] =
    ["chaos.kinds", "expect.violates", "expect.may-violate", "expect.reaches", "expect.never"];

/// Applies `PATH=VALUE`. A value that is not JSON has bare words in brackets, or is a list of
/// names, a range or a string.
/// `owner` precedes the path: `variants.2.`.
pub(crate) fn set_words_in(
    document: &mut Document,
    owner: &str,
    words: &str,
) -> Result<(), Problem> {
    let origin = format!("--set {words}");
    let Some((path, value)) = words.split_once('=').filter(|(path, _)| !path.is_empty()) else {
        return Err(Problem { origin: Some(origin), ..Problem::new("expected PATH=VALUE") }
            .hint(Some("for example `--set duration=2s`".to_owned())));
    };
    let value = serde_json::from_str(value)
        .ok()
        .or_else(|| {
            // In a plain text, `//` begins no comment.
            value_of(value).filter(|value| value.is_array() || value.is_object())
        })
        .or_else(|| plain_value(path.trim(), value));
    let Some(value) = value else {
        let what = "a bracket, a colon or a comma of the value is missing or misplaced";
        let hint = r#"for example `--set "steps=[{at:1s,do:{crash:leader}}]"`"#.to_owned();
        return Err(Problem { origin: Some(origin), ..Problem::new(what) }.hint(hint));
    };
    set(document, &format!("{owner}{}", path.trim()), &value, &Editor::Flag(origin))
}

/// The value of a text that is not JSON; `None` for a malformed list or object.
fn plain_value(path: &str, text: &str) -> Option<Value> {
    let is_prose =
        ["title", "lesson", "say", "label", "result"].iter().any(|field| path.ends_with(field));
    if !is_prose {
        if let Some(value) = bare_value(text) {
            return Some(value);
        }
        // A key of Redis can begin with a hash tag: `{user}:1`.
        let first_field = text.strip_prefix('{').and_then(|rest| rest.split('}').next());
        if text.starts_with("[{") || first_field.is_some_and(|field| field.contains([':', '='])) {
            return path.ends_with("key").then(|| Value::from(text));
        }
    }
    if LISTS.contains(&path) && !text.starts_with('[') {
        return Some(text.split(',').map(str::trim).collect());
    }
    Some(bare_word(text))
}

/// Sets the value at `path`; `editor` is the source of the change.
pub(crate) fn set(
    document: &mut Document,
    path: &str,
    value: &Value,
    editor: &Editor,
) -> Result<(), Problem> {
    let typed = split(path);
    let role = counted_role(&typed, value);
    if let Some(counts) = role.and_then(|role| counts_with(document, role, value)) {
        return set(document, "nodes", &counts, editor);
    }

    let paths = full_paths(document, path, value)
        .and_then(|paths| paths.iter().map(|path| put(&mut document.value, path, value)).collect());
    let paths: Vec<Path> = paths.map_err(|complaint| document.problem_of(editor, complaint))?;
    for path in paths {
        document.note_edit(path, editor);
    }
    if is_node_count(&typed, value) || role.is_some() {
        document.value.get_mut("nodes").into_iter().for_each(keep_contacts);
        let systems = document.value["systems"].as_array_mut().into_iter().flatten();
        systems.filter_map(|system| system.get_mut("nodes")).for_each(keep_contacts);
    }
    Ok(())
}

fn is_node_count(parts: &[String], value: &Value) -> bool {
    parts == ["nodes"] && value.is_number()
}

/// The role in `nodes.ROLE=N`.
fn counted_role<'p>(parts: &'p [String], value: &Value) -> Option<&'p str> {
    let [field, role] = parts else { return None };
    let is_count = field == "nodes" && value.is_number() && role.parse::<usize>().is_err();
    is_count.then_some(role.as_str())
}

/// The numbers of nodes that a file states, with that of one role changed. `None` if the file lists
/// its nodes.
fn counts_with(document: &Document, role: &str, count: &Value) -> Option<Value> {
    let mut counts = match document.stated(&Path::root().key("nodes")) {
        Some(Value::Array(_)) => return None,
        Some(Value::Object(counts)) => counts.clone(),
        Some(number) => Map::from_iter([(document.counted_role.clone()?, number.clone())]),
        // Only a file with `systems` can have their own lists instead.
        None if !document.is_short => return None,
        None => Map::new(),
    };
    counts.retain(|stated, _| !is_same_role(stated, role));
    counts.insert(role.to_owned(), count.clone());
    Some(Value::Object(counts))
}

/// Compares two roles, which may be plurals.
fn is_same_role(one: &str, other: &str) -> bool {
    one.trim_end_matches('s') == other.trim_end_matches('s')
}

/// The path of the `count` of the only listed group with a role.
fn count_of_role(groups: &[Value], role: &str) -> Result<Vec<String>, Complaint> {
    let has_role = |index: &usize| {
        let mut roles = groups[*index]["role"].as_object().into_iter().flatten();
        roles.any(|(own, _)| is_same_role(own, role))
    };
    let found: Vec<usize> = (0..groups.len()).filter(has_role).collect();
    if let [only] = found[..]
        && groups[only].get("count").is_some()
    {
        return Ok(split(&format!("nodes.{only}.count")));
    }
    let what = format!("no single group with a `count` has the role `{role}`");
    Err(Complaint::new(&Path::root().key("nodes"), what).hint("set the whole list".to_owned()))
}

/// The long form of a path into the operation of a step, such as `steps.0.do.write.client`.
fn in_operation(document: &Value, parts: &[String]) -> Option<Vec<String>> {
    let [steps, index, action, name, fields @ ..] = parts else { return None };
    let is_operation = OPERATIONS.iter().any(|(known, _)| *known == name.as_str());
    if steps != "steps" || action != "do" || !is_operation {
        return None;
    }
    document.pointer(&format!("/steps/{index}/do/client/operation/{name}"))?;

    if fields == ["client"] {
        return Some(split(&format!("steps.{index}.do.client.client")));
    }
    let mut long = split(&format!("steps.{index}.do.client.operation.{name}"));
    long.extend_from_slice(fields);
    Some(long)
}

/// A client whose `contact` is beyond the end of a smaller group gets the last node of that group.
fn keep_contacts(nodes: &mut Value) {
    let Some(groups) = nodes.as_array_mut() else { return };
    let Some(counted) = sized_group(groups).map(|index| &groups[index]) else { return };
    let count = counted["count"].as_u64().unwrap_or(u64::MAX);
    let prefix = counted["prefix"].as_str().unwrap_or("n").to_owned();
    let named = groups.iter().flat_map(|group| {
        group.get("name").into_iter().chain(group["names"].as_array().into_iter().flatten())
    });
    let named: Vec<Value> = named.cloned().collect();
    for contact in groups.iter_mut().filter_map(|group| group.pointer_mut("/role/client/contact")) {
        let number = contact.as_str().and_then(|name| name.strip_prefix(&prefix)?.parse().ok());
        if number > Some(count) && !named.contains(contact) {
            *contact = Value::from(format!("{prefix}{count}"));
        }
    }
}

/// The fields that `path` stands for: several if it is a short path.
fn full_paths(
    document: &Document,
    path: &str,
    value: &Value,
) -> Result<Vec<Vec<String>>, Complaint> {
    let typed = split(path);
    if let Some(role) = counted_role(&typed, value)
        && let Some(groups) = document.value["nodes"].as_array()
    {
        return Ok(vec![count_of_role(groups, role)?]);
    }

    let parts =
        in_operation(&document.value, &typed).unwrap_or_else(|| document.as_expanded(&typed));
    let first = parts[0].as_str();
    let are_nodes_assumed =
        document.assumptions().any(|(path, _)| path.to_string().ends_with("nodes"));
    let document = &document.value;
    match first {
        _ if is_node_count(&parts, value) && !are_nodes_assumed => node_counts(document),
        _ if SHORT.contains(&first) => {
            let systems = document["systems"].as_array().map_or(0, Vec::len);
            let of_system = |system: usize| {
                let system = ["systems".to_owned(), system.to_string()];
                system.iter().chain(&parts).cloned().collect()
            };
            Ok((0..systems).map(of_system).collect())
        }
        _ if FIELDS.contains(&first) => Ok(vec![parts]),
        _ => {
            let complaint = Complaint::new(
                &Path::root().key(first),
                format!("a scenario has no field `{first}`"),
            );
            if OF_NETWORK.contains(&first) {
                return Err(complaint.hint(format!("did you mean `network.{path}`?")));
            }
            let known = FIELDS.into_iter().chain(SHORT);
            let as_setting = format!("a setting of the protocol is `config.{path}`");
            let is_typo = nearest(first, known.clone()).is_some();
            Err(complaint.hint(if is_typo { suggest(first, known) } else { Some(as_setting) }))
        }
    }
}

/// The group that `nodes=N` means: the first with a `count`, and one of clients only if no other
/// has one.
pub(super) fn sized_group(groups: &[Value]) -> Option<usize> {
    let counted = (0..groups.len()).filter(|index| groups[*index].get("count").is_some());
    counted.min_by_key(|index| groups[*index]["role"].get("client").is_some())
}

/// That `count` in the node list of the scenario, and in that of each system with its own.
fn node_counts(document: &Value) -> Result<Vec<Vec<String>>, Complaint> {
    let count = |nodes: &Value, path: &[&str]| {
        let index = sized_group(nodes.as_array()?)?;
        let path = path.iter().copied().map(str::to_owned);
        Some(path.chain(["nodes".to_owned(), index.to_string(), "count".to_owned()]).collect())
    };
    let systems = (0..).zip(document["systems"].as_array().into_iter().flatten());
    let own = systems.filter_map(|(index, system): (usize, _)| {
        count(system.get("nodes")?, &["systems", &index.to_string()])
    });
    let counts: Vec<Vec<String>> = count(&document["nodes"], &[]).into_iter().chain(own).collect();
    if counts.is_empty() {
        let what = "no group of nodes has a `count`";
        let hint = "the nodes are listed by name; set the whole list";
        return Err(Complaint::new(&Path::root().key("nodes"), what).hint(hint.to_owned()));
    }
    Ok(counts)
}

/// Sets a value and returns its path. Missing objects are created: unknown fields are rejected when
/// the document is typed.
fn put(document: &mut Value, parts: &[String], value: &Value) -> Result<Path, Complaint> {
    let mut target = document;
    let mut path = Path::root();
    for part in parts {
        target = match target {
            Value::Object(members) => {
                path = path.key(part);
                members.entry(part.clone()).or_insert_with(|| Value::Object(Map::new()))
            }
            Value::Array(entries) => {
                let (index, entry) = entry(entries, part, &path)?;
                path = path.index(index);
                entry
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {
                let what = format!("`{target}` has no fields");
                return Err(Complaint::new(&path, what));
            }
        };
    }
    *target = value.clone();
    Ok(path)
}

/// The entry of a list with this index or name.
fn entry<'v>(
    entries: &'v mut [Value],
    part: &str,
    path: &Path,
) -> Result<(usize, &'v mut Value), Complaint> {
    let n = entries.len();
    let name_of = |entry: &Value| entry.get("name").and_then(Value::as_str).map(str::to_owned);
    let names: Vec<String> = entries.iter().filter_map(name_of).collect();
    let index = match part.parse::<usize>() {
        Ok(index) => Some(index),
        Err(_) => entries.iter().position(|entry| name_of(entry).as_deref() == Some(part)),
    };
    let found = index.and_then(|index| Some((index, entries.get_mut(index)?)));
    found.ok_or_else(|| {
        let known: Vec<&str> = names.iter().map(String::as_str).collect();
        let hint = match (n, known.is_empty()) {
            (0, _) => "the list is empty".to_owned(),
            (_, true) => format!("its entries are 0 to {}", n - 1),
            (_, false) => format!("its entries are 0 to {}, or {}", n - 1, quoted(&known)),
        };
        Complaint::new(path, format!("this list has no entry `{part}`")).hint(hint)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = r#"{
        "duration": "1s",
        "systems": [{"name": "one"}, {"name": "two", "config": {"size": 1}}],
        "nodes": [{"name": "c1"}, {"count": 3}],
        "steps": [{"at": "1ms"}]
    }"#;

    fn after(words: &str) -> Result<String, String> {
        let mut document = Document::parse("f.json", TEXT).unwrap();
        set_words_in(&mut document, "", words).map_err(|problem| problem.to_string())?;
        Ok(document.value.to_string())
    }

    #[test]
    fn value_is_set_at_its_path() {
        let expected = [
            ("duration=2s", r#""duration":"2s""#),
            ("steps.0.at=300ms", r#""steps":[{"at":"300ms"}]"#),
            ("steps[0].at=300ms", r#""steps":[{"at":"300ms"}]"#),
            ("nodes=9", r#"{"count":9}"#),
            ("network.loss=1%", r#""network":{"loss":"1%"}"#),
            ("config.size=7", r#"[{"config":{"size":7},"name":"one"},{"config":{"size":7},"name""#),
            ("systems.two.config.size=7", r#"{"config":{"size":7},"name":"two"}"#),
            (r#"nodes=[{"count":1}]"#, r#""nodes":[{"count":1}]"#),
            ("config.flag=false", r#""flag":false"#),
        ];
        for (words, part) in expected {
            let text = after(words).unwrap();
            assert!(text.contains(part), "{words}: {text}");
        }
    }

    #[test]
    fn number_of_nodes_is_set_in_every_node_list() {
        let text = r#"{
            "systems": [{"nodes": [{"name": "a"}, {"count": 1}]}, {}],
            "nodes": [{"count": 2}]
        }"#;
        let mut document = Document::parse("f.json", text).unwrap();
        set_words_in(&mut document, "", "nodes=7").unwrap();
        assert_eq!(document.value["nodes"][0]["count"], 7);
        assert_eq!(document.value["systems"][0]["nodes"][1]["count"], 7);
        set_words_in(&mut document, "", "nodes=[]").unwrap();
        set_words_in(&mut document, "", "systems.0.nodes=[]").unwrap();
        let problem = set_words_in(&mut document, "", "nodes=7").unwrap_err();
        assert_eq!(problem.what, "no group of nodes has a `count`");
    }

    #[test]
    fn unknown_path_is_rejected_with_a_hint() {
        let cases = [
            (
                "duratoin=2s",
                "--set duratoin=2s: `duratoin`: a scenario has no field `duratoin`\n\
                 hint: did you mean `duration`?",
            ),
            (
                "node=9",
                "--set node=9: `node`: a scenario has no field `node`\n\
                 hint: did you mean `nodes`?",
            ),
            (
                "min.insync.replicas=2",
                "--set min.insync.replicas=2: `min`: a scenario has no field `min`\n\
                 hint: a setting of the protocol is `config.min.insync.replicas`",
            ),
            (
                "steps.1.at=2s",
                "--set steps.1.at=2s: `steps`: this list has no entry `1`\n\
                 hint: its entries are 0 to 0",
            ),
            (
                "systems.three.config=1",
                "--set systems.three.config=1: `systems`: this list has no entry `three`\n\
                 hint: its entries are 0 to 1, or `one`, `two`",
            ),
            ("duration.min=2s", "--set duration.min=2s: `duration`: `\"1s\"` has no fields"),
            (
                "duration",
                "--set duration: expected PATH=VALUE\nhint: for example `--set duration=2s`",
            ),
        ];
        for (words, expected) in cases {
            assert_eq!(after(words).unwrap_err(), expected);
        }
    }
}
