//! Converts scenario and failure files from format 1 to format 2. Only the text that changed
//! between the formats is edited.

use std::ops::Range;

use reports::program::{PROGRAM, quoted};
use reports::sort::Sort;
use serde_json::{Value, json};

use super::formats::{
    FAILURE_FORMAT, FORMAT, check_newer, check_newer_failure, is_failure, problem,
};
use super::old_defaults::{Edit, OldDefaults};
use super::renamed::{Named, current_command, current_key, current_name, has_only_old_protocols};
use crate::document::{Document, Found, Moved, Part, Path, Problem, split, value_of, visit_values};

/// True for the text of a scenario or failure file of format 1.
pub fn is_outdated(text: &str) -> bool {
    value_of(text).is_some_and(|value| has_format_1(&value))
}

fn has_format_1(value: &Value) -> bool {
    match value.get("format") {
        None => value.is_object() && !is_without_format(value),
        Some(format) => format == 1 || format == "partitura-failure/1",
    }
}

/// True for a scenario that states no format, and that format 1 cannot have meant: that required
/// all of these fields, and called its nodes `cast`.
fn is_without_format(value: &Value) -> bool {
    let has = |field: &&str| value.get(field).is_some();
    let is_complete = ["name", "family", "title", "lesson", "systems", "duration"].iter().all(has);
    let has_cast = has(&"cast") || value["systems"][0].get("cast").is_some();
    let has_nodes = value["nodes"].is_array() || value["systems"][0]["nodes"].is_array();
    !(has(&"format") || has_cast || (is_complete && has_nodes))
}

/// A scenario or a failure in the current format. Its problems still point at the text as written.
pub(crate) fn in_current_format(document: Document) -> Result<Document, Problem> {
    if !has_format_1(&document.value) {
        return check_newer(document.origin(), &document.value["format"]).map(|()| document);
    }
    let upgrade = Upgrade::of(document.text(), &document.value).edit(document.text());
    let Some(text) = upgrade.text else { return Ok(document) };
    let value = parse_upgraded(&document, &text)?;
    Ok(document.converted(value, upgrade.moved))
}

/// An object with the old and the new name of a key has that key twice after the conversion.
fn parse_upgraded(document: &Document, text: &str) -> Result<Value, Problem> {
    let parsed = Document::parse(document.origin(), text).map_err(|problem| {
        let hint = "the file also has the name of this key in format 1; remove one of them";
        Problem { position: None, ..problem }.hint(hint.to_owned())
    });
    Ok(parsed?.value)
}

/// Replaces the problem of a file that states format 2 if its cause may be a field of format 1.
pub(crate) fn or_old_fields(origin: &str, text: &str, found: Problem) -> Problem {
    let document = Document::parse(origin, text).ok().filter(|file| !has_format_1(&file.value));
    match document.map(|document| upgrade(&document)) {
        Some(Ok(Some(_))) => {
            let what = format!("this file has format 1; run {PROGRAM} upgrade {}", quoted(origin));
            problem(origin, what)
        }
        Some(Ok(None) | Err(_)) | None => found,
    }
}

/// The text of a scenario or failure file in the current format; `None` if it has that format.
pub fn upgrade(document: &Document) -> Result<Option<String>, Problem> {
    let origin = document.origin();
    let value = &document.value;
    if is_failure(value) {
        check_newer_failure(origin, value)?;
    } else if value.get("protocol").is_some()
        || (value["systems"].is_array() && is_without_format(value))
    {
        return check_newer(origin, &value["format"]).map(|()| None);
    } else if value["systems"].is_array() {
        check_newer(origin, &value["format"])?;
    } else {
        return Err(problem(origin, "this is neither a scenario nor a failure file".to_owned()));
    }
    let text = Upgrade::of(document.text(), value).edit(document.written()).text;
    text.as_deref().map(|text| parse_upgraded(document, text)).transpose()?;
    Ok(text)
}

/// The edits of one text.
struct Upgrade<'t> {
    text: &'t str,
    is_failure: bool,
    /// The format that the scenario states; null if none.
    format: &'t Value,
    /// True if invariants and states can have their old names.
    has_old_protocols: bool,
    renames_selectors: bool,
    defaults: Option<OldDefaults<'t>>,
    edits: Vec<Edit>,
    moved: Vec<Moved>,
}

/// The result of an upgrade.
struct Upgraded {
    /// `None` if nothing has changed.
    text: Option<String>,
    moved: Vec<Moved>,
}

impl<'t> Upgrade<'t> {
    fn of(text: &'t str, file: &'t Value) -> Self {
        let is_failure = is_failure(file);
        let scenario = if is_failure { &file["run"] } else { file };
        let is_old = scenario["format"] != FORMAT;
        // A file with `nodes` only lacks its number: it was written for the current defaults.
        let has_old_defaults = is_old && scenario.get("nodes").is_none();
        Self {
            text,
            is_failure,
            format: &scenario["format"],
            has_old_protocols: is_old && has_only_old_protocols(scenario),
            renames_selectors: is_old,
            defaults: has_old_defaults.then(|| OldDefaults::new(text, scenario)),
            edits: Vec::new(),
            moved: Vec::new(),
        }
    }

    /// `written` is the text itself, or the one with comments that it was made from.
    fn edit(mut self, written: &str) -> Upgraded {
        visit_values(self.text, &mut |found| self.visit(&found));
        self.edits.order_by(|edit| (edit.range.start, edit.range.end));
        let mut out = String::new();
        let mut end = 0;
        for edit in &self.edits {
            out.push_str(&written[end..edit.range.start]);
            out.push_str(&edit.new);
            end = edit.range.end;
        }
        out.push_str(&written[end..]);
        Upgraded { text: (!self.edits.is_empty()).then_some(out), moved: self.moved }
    }

    fn visit(&mut self, found: &Found<'_>) {
        let path = self.names(found.path);
        let path: Vec<&str> = path.iter().map(String::as_str).collect();
        self.rename_key(found);
        let is_change = is_change(found.path);
        let default = self.defaults.as_mut().and_then(|old| old.visit(found, &path, is_change));
        self.edits.extend(default);
        match scope(&path) {
            [] if self.format.is_null() => self.insert_format(found),
            ["format"] if self.format != FORMAT => {
                self.replace(found.value.clone(), FORMAT.to_string());
            }
            ["steps", _, "do"] if self.json(&found.value) == json!({"look": {}}) => {
                self.remove_action(found);
            }
            ["failure", "format"] => self.replace_string(found, |_| FAILURE_FORMAT.to_owned()),
            ["failure", "command"] => self.replace_string(found, current_command),
            ["failure", "promise"]
            | ["expect", "holds" | "breaks" | "may-break" | "violates" | "may-violate", ..]
                if self.has_old_protocols =>
            {
                self.replace_string(found, |name| current_name(Named::Invariant, name).to_owned());
            }
            ["steps", _, "when", "role", "role"] if self.has_old_protocols => {
                self.replace_string(found, |name| current_name(Named::State, name).to_owned());
            }
            // An operation names keys, not nodes.
            ["steps", _, "do", _, "operation", ..] => {}
            ["steps", _, "do" | "bind" | "when", ..] | ["chaos", "core", ..]
                if self.renames_selectors =>
            {
                self.replace_string(found, |name| current_name(Named::Selector, name).to_owned());
            }
            _ => {}
        }
    }

    /// The path of a value in its scenario; that of a value outside it begins with `failure`. A
    /// value that a variant sets has the path of the value it replaces.
    fn names(&self, path: &[Part]) -> Vec<String> {
        let mut names: Vec<String> = path.iter().map(ToString::to_string).collect();
        if self.is_failure {
            if names.first().is_some_and(|first| first == "run") {
                names.remove(0);
            } else {
                names.insert(0, "failure".to_owned());
            }
        }
        if is_set(&names) {
            let set = split(&names[3]);
            names.splice(..4, set);
        }
        names
    }

    fn rename_key(&mut self, found: &Found<'_>) {
        let Some(key) = self.new_key(found.path) else { return };
        self.replace(found.key.clone(), json!(key).to_string());
        let part = |(index, part): (usize, &Part)| {
            self.new_key(&found.path[..=index]).map_or_else(|| part.clone(), Part::Key)
        };
        let new: Vec<Part> = found.path.iter().enumerate().map(part).collect();
        self.moved.push(Moved { old: Path::from(found.path.to_vec()), new: Path::from(new) });
    }

    /// The key in format 2 of the value at `path`; `None` if it has none or keeps it.
    fn new_key(&self, path: &[Part]) -> Option<String> {
        let Part::Key(key) = path.last()? else { return None };
        // The key of a change in a variant is a path itself.
        let parts = if is_change(path) { split(key) } else { vec![key.clone()] };
        let names = self.names(path);
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        let parents = names.len().checked_sub(parts.len())?;
        let renamed = (parents..names.len()).map(|at| match scope(&names[..at]) {
            // This action has no key any more.
            ["steps", _, "do"] if names[at] == "look" => names[at],
            ["steps", _, "do"] => current_name(Named::Action, names[at]),
            parents => current_key(parents, names[at]),
        });
        let renamed: Vec<&str> = renamed.collect();
        (renamed != parts).then(|| renamed.join("."))
    }

    /// Adds the format as the first field of a scenario.
    fn insert_format(&mut self, found: &Found<'_>) {
        let Some(members) = self.text[found.value.clone()].strip_prefix('{') else { return };
        if !members.trim_start().starts_with('"') {
            return;
        }
        let inside = found.value.start + 1;
        let first = inside + leading_space(members);
        let space = if first == inside { " " } else { &self.text[inside..first] };
        let format = format!("\"format\": {FORMAT},{space}");
        self.replace(first..first, format);
    }

    /// Removes `"do": {"look": {}}` with one comma. A change in a variant becomes `null`.
    fn remove_action(&mut self, found: &Found<'_>) {
        let Some(Part::Key(key)) = found.path.last() else { return };
        if key != "do" {
            self.replace(found.value.clone(), "null".to_owned());
            return;
        }
        let before = &self.text[..found.key.start];
        let after = &self.text[found.value.end..];
        let next = found.value.end + leading_space(after);
        let previous = before.trim_end().len();
        let range = if self.text[next..].starts_with(',') {
            found.key.start..next + 1 + leading_space(&self.text[next + 1..])
        } else if before.trim_end().ends_with(',') {
            previous - 1..found.value.end
        } else {
            previous..next
        };
        self.replace(range, String::new());
    }

    fn replace_string(&mut self, found: &Found<'_>, convert: impl Fn(&str) -> String) {
        let Value::String(old) = self.json(&found.value) else { return };
        let new = convert(&old);
        if new != old {
            self.replace(found.value.clone(), json!(new).to_string());
        }
    }

    fn replace(&mut self, range: Range<usize>, new: String) {
        self.edits.push(Edit { range, new });
    }

    fn json(&self, range: &Range<usize>) -> Value {
        serde_json::from_str(&self.text[range.clone()]).unwrap_or_default()
    }
}

/// True for the path of a change in a variant.
fn is_change(path: &[Part]) -> bool {
    path.len() == 4 && is_set(&path.iter().map(ToString::to_string).collect::<Vec<_>>())
}

/// True for the path of a change in a variant, or of a value inside one.
fn is_set(names: &[String]) -> bool {
    names.len() >= 4 && names[0] == "variants" && names[2] == "set"
}

/// The path without the system or variant to which an expectation belongs.
fn scope<'p, 'n>(path: &'p [&'n str]) -> &'p [&'n str] {
    match path {
        ["systems" | "variants", _, rest @ ..] if rest.first() == Some(&"expect") => rest,
        _ => path,
    }
}

fn leading_space(text: &str) -> usize {
    text.len() - text.trim_start().len()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn upgraded(text: &str) -> Option<String> {
        upgrade(&Document::parse("f.json", text).unwrap()).unwrap()
    }

    #[test]
    fn only_changed_names_are_edited() {
        let old = r#"{
  "name": "x",   "systems": [{"name": "a", "expect": {"breaks": ["monotony"]}}],
  "cast": [ {"name": "finality"} ],
  "topology": {"data_centres": []},
  "steps": [
    { "at": "1ms", "bind": {"calm": "leader"}, "do": {"calm-disk": {"node": "calm"}} },
    { "at": "2ms", "do": { "look": {} }, "say": "cast" },
    { "at": "3ms", "do": { "look": {} } },
    {"do": {"look": {}}}
  ],
  "expect": {"holds": ["finality", "agreement"], "may-break": ["unanimity"]},
  "variants": [{"set": {"cast.0.count": 3, "steps.1.do": {"look": {}}, "steps[0].do": {"calm": {}},
    "expect.breaks": ["monotony"]}}]
}"#;
        let new = r#"{
  "format": 2,
  "name": "x",   "systems": [{"name": "a", "expect": {"violates": ["monotonicity"]}}],
  "nodes": [ {"name": "finality"} ],
  "topology": {"data_centers": []},
  "steps": [
    { "at": "1ms", "bind": {"calm": "leader"}, "do": {"clear-disk": {"node": "calm"}} },
    { "at": "2ms", "say": "cast" },
    { "at": "3ms" },
    {}
  ],
  "expect": {"holds": ["integrity", "agreement"], "may-violate": ["commit-validity"]},
  "variants": [{"set": {"nodes.0.count": 3, "steps.1.do": null, "steps[0].do": {"clear": {}},
    "expect.violates": ["monotonicity"]}}]
}"#;
        assert_eq!(upgraded(old).as_deref(), Some(new));
        assert_eq!(upgraded(new), None);
    }

    #[test]
    fn failure_is_upgraded_with_its_run() {
        let old = r#"{"format": "partitura-failure/1", "promise": "bounded-doubt",
 "command": "run x --set cast.0.count=3",
 "shrunk": {"before": {"seats": 3}, "after": {"seats": 1}},
 "run": {"cast": [], "steps": [{"do": {"look": {}}, "at": "1ms"}]}}"#;
        let new = r#"{"format": "partitura-failure/2", "invariant": "non-blocking",
 "command": "run x --set nodes.0.count=3",
 "shrunk": {"before": {"nodes": 3}, "after": {"nodes": 1}},
 "run": {"format": 2, "nodes": [], "steps": [{"at": "1ms"}]}}"#;
        assert_eq!(upgraded(old).as_deref(), Some(new));
        assert_eq!(upgraded(new), None);
    }

    #[test]
    fn names_in_the_current_format_are_kept() {
        let text = r#"{"format": 2, "systems": [], "expect": {"holds": ["finality"]}}"#;
        assert_eq!(upgraded(text), None);
        let text = text.replace("\"format\": 2", "\"format\": 1");
        assert!(upgraded(&text).unwrap().contains(r#"{"format": 2, "systems""#));
    }

    fn upgraded_value(file: &Value) -> Value {
        serde_json::from_str(&upgraded(&file.to_string()).unwrap()).unwrap()
    }

    #[test]
    fn old_default_is_stated_in_every_configuration_that_relied_on_it() {
        let protocol = "three-phase-commit";
        let system = |config: Value| json!({"name": "a", "protocol": protocol, "config": config});
        let file = upgraded_value(&json!({
            "cast": [],
            "systems": [
                system(json!({})),
                system(json!({"doubt_timeout": "1s"})),
                {"protocol": "three-phase-commit"},
                {"protocol": "two-phase-commit"},
            ],
            "variants": [{"set": {
                "systems.a.config": {"variant": "skeen"},
                "systems.1": system(json!({})),
                "systems.3.config": {},
            }}],
        }));
        let timeouts =
            [0, 1, 2, 3].map(|at| file["systems"][at]["config"]["doubt_timeout"].as_str());
        assert_eq!(timeouts, [Some("100ms"), Some("1s"), Some("100ms"), None]);
        let changes = json!({
            "systems.a.config": {"variant": "skeen", "doubt_timeout": "100ms"},
            "systems.1": system(json!({"doubt_timeout": "100ms"})),
            "systems.3.config": {},
        });
        assert_eq!(file["variants"][0]["set"], changes);
    }

    #[test]
    fn old_default_is_stated_for_a_variant_that_changes_the_protocol() {
        let file = upgraded_value(&json!({
            "cast": [],
            "systems": [{"protocol": "two-phase-commit"}],
            "variants": [{"set": {"systems.0.protocol": "three-phase-commit", "config": {}}}],
        }));
        assert_eq!(file["systems"][0]["config"]["doubt_timeout"], "100ms");
        assert_eq!(file["variants"][0]["set"]["config"]["doubt_timeout"], "100ms");
    }

    #[test]
    fn old_default_is_stated_for_a_variant_that_configures_both_protocols() {
        let file = upgraded_value(&json!({
            "cast": [],
            "systems": [{"protocol": "two-phase-commit"}, {"protocol": "three-phase-commit"}],
            "variants": [{"set": {"config": {}}}],
        }));
        assert_eq!(file["variants"][0]["set"]["config"]["doubt_timeout"], "100ms");
    }

    #[test]
    fn file_that_only_lacks_its_number_keeps_defaults_and_own_invariants() {
        let mut file = json!({
            "name": "a", "family": "b", "title": "C", "lesson": "D.", "duration": "1s",
        "nodes": [],
            "systems": [{"protocol": "three-phase-commit"}, {"protocol": "mine"}],
            "expect": {"holds": ["finality"]},
        });
        let upgraded = upgraded_value(&file);
        file["format"] = json!(2);
        assert_eq!(upgraded, file);
    }

    #[test]
    fn selectors_are_renamed_and_keys_of_operations_are_not() {
        let step = |selector: &str| {
            json!({
                "when": {"fact": {"name": "x", "node": selector}},
                "bind": {"old": selector},
                "do": {"client": {"client": selector, "operation": {"read": {"key": "everybody"}}}},
            })
        };
        let file =
            upgraded_value(&json!({"cast": [], "systems": [], "steps": [step("everybody")]}));
        assert_eq!(file["steps"][0], step("all nodes"));
    }
}
