//! Rewrites files of format 1 in format 2. Only the text that changed between the formats is
//! edited.

use std::ops::Range;

use serde_json::{Value, json};

use super::formats::{
    FAILURE_FORMAT, FORMAT, check_newer, check_newer_failure, is_failure_file, problem,
};
use crate::document::{Document, Found, Part, Problem, split, visit_values};

/// Keys of format 1 in objects of any file, with the objects that contain them.
const KEYS: [(&[&str], &str, &str); 11] = [
    (&[], "cast", "nodes"),
    (&["topology"], "data_centres", "data_centers"),
    (EXPECT, "breaks", "violates"),
    (EXPECT, "may-break", "may-violate"),
    (ACTION, "calm", "clear"),
    (ACTION, "calm-cpu", "clear-cpu"),
    (ACTION, "calm-clock", "clear-clock"),
    (ACTION, "calm-disk", "clear-disk"),
    (&["failure"], "promise", "invariant"),
    (&["failure", "shrunk", "before"], "seats", "nodes"),
    (&["failure", "shrunk", "after"], "seats", "nodes"),
];
const EXPECT: &[&str] = &["expect"];
const ACTION: &[&str] = &["steps", "*", "do"];

/// Names of invariants in format 1, with their names in format 2.
const INVARIANTS: [(&str, &str); 18] = [
    ("abort-has-cause", "abort-validity"),
    ("bounded-doubt", "non-blocking"),
    ("commit-legality", "current-term-commit"),
    ("committed-never-truncated", "committed-log-append-only"),
    ("config-safety", "quorum-overlap"),
    ("everybody-decides", "termination"),
    ("finality", "integrity"),
    ("fresh-reads", "no-stale-reads"),
    ("leader-emerges", "election-liveness"),
    ("leader-hears-majority", "isolated-leader-steps-down"),
    ("locks-held", "strict-two-phase-locking"),
    ("money-conserved", "total-balance"),
    ("monotony", "monotonicity"),
    ("no-choice-after-yes", "no-unilateral-decision"),
    ("rejoin-keeps-term", "no-disruptive-rejoin"),
    ("terms-are-stood-for", "term-begins-with-election"),
    ("unanimity", "commit-validity"),
    ("votes-are-given", "vote-granting"),
];

/// Fails unless a scenario file has the current format.
pub(crate) fn check_format(document: &Document) -> Result<(), Problem> {
    match document.value.get("format") {
        None if document.value.is_object() => Err(outdated(document.origin())),
        Some(format) if format.as_u64() == Some(1) => Err(outdated(document.origin())),
        Some(format) => check_newer(document.origin(), format),
        None => Ok(()),
    }
}

/// The problem of a file in format 1.
pub(crate) fn outdated(origin: &str) -> Problem {
    problem(origin, format!("this file has format 1; run partitura upgrade {origin}"))
}

/// The text of a scenario or failure file in the current format; `None` if it has that format.
pub fn upgrade(document: &Document) -> Result<Option<String>, Problem> {
    let (origin, text, value) = (document.origin(), document.text(), &document.value);
    let is_failure = is_failure_file(text);
    if is_failure {
        check_newer_failure(origin, value)?;
    } else if value["systems"].is_array() {
        check_newer(origin, &value["format"])?;
    } else {
        return Err(problem(origin, "this is neither a scenario nor a failure file".to_owned()));
    }
    let scenario = if is_failure { &value["run"] } else { value };
    let mut upgrade = Upgrade {
        text,
        is_failure,
        has_format: !scenario["format"].is_null(),
        is_marked: scenario["format"].as_u64() == Some(FORMAT),
        edits: Vec::new(),
    };
    visit_values(text, &mut |found| upgrade.visit(&found));
    Ok(upgrade.finish())
}

/// The edits of one text.
struct Upgrade<'t> {
    text: &'t str,
    is_failure: bool,
    has_format: bool,
    /// True if the scenario states the current format: its invariants have their new names.
    is_marked: bool,
    edits: Vec<(Range<usize>, String)>,
}

impl Upgrade<'_> {
    fn visit(&mut self, found: &Found<'_>) {
        let path = self.names(found.path);
        let path: Vec<&str> = path.iter().map(String::as_str).collect();
        self.rename_key(found, &path);
        match scope(&path) {
            [] if !self.has_format => self.insert_format(found),
            ["format"] if !self.is_marked => {
                self.edits.push((found.value.clone(), FORMAT.to_string()));
            }
            ["steps", _, "do"] if self.json(&found.value) == json!({"look": {}}) => {
                self.remove_action(found);
            }
            ["failure", "format"] => self.replace_string(found, |_| Some(FAILURE_FORMAT.into())),
            ["failure", "command"] => self.replace_string(found, |command| {
                let command = command.replace("--set cast", "--set nodes");
                Some(command.replace("--set 'cast", "--set 'nodes"))
            }),
            ["failure", "promise"] | ["expect", "holds" | "breaks" | "may-break", ..]
                if !self.is_marked =>
            {
                self.replace_string(found, |name| {
                    let renamed = INVARIANTS.iter().find(|(old, _)| *old == name)?;
                    Some(renamed.1.to_owned())
                });
            }
            ["steps", _, "do", ..] | ["chaos", "core", ..] if !self.is_marked => {
                self.replace_string(found, |selector| {
                    (selector == "everybody").then(|| "all nodes".to_owned())
                });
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

    fn rename_key(&mut self, found: &Found<'_>, path: &[&str]) {
        let Some(Part::Key(key)) = found.path.last().filter(|_| !found.key.is_empty()) else {
            return;
        };
        let names: Vec<String> = found.path.iter().map(ToString::to_string).collect();
        // The key of a change in a variant is a path itself.
        let parts = if names.len() == 4 && is_set(&names) { split(key) } else { vec![key.clone()] };
        let Some(parents) = path.len().checked_sub(parts.len()) else { return };
        let renamed = (parents..path.len()).map(|at| new_key(&path[..at], path[at]));
        let renamed: Vec<&str> = renamed.collect();
        if renamed != parts {
            self.edits.push((found.key.clone(), json!(renamed.join(".")).to_string()));
        }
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
        self.edits.push((first..first, format));
    }

    /// Removes `"do": {"look": {}}` with one comma. A change in a variant becomes `null`.
    fn remove_action(&mut self, found: &Found<'_>) {
        let Some(Part::Key(key)) = found.path.last() else { return };
        if key != "do" {
            self.edits.push((found.value.clone(), "null".to_owned()));
            return;
        }
        let (before, after) = (&self.text[..found.key.start], &self.text[found.value.end..]);
        let next = found.value.end + leading_space(after);
        let previous = before.trim_end().len();
        let range = if self.text[next..].starts_with(',') {
            found.key.start..next + 1 + leading_space(&self.text[next + 1..])
        } else if before.trim_end().ends_with(',') {
            previous - 1..found.value.end
        } else {
            previous..next
        };
        self.edits.push((range, String::new()));
    }

    fn replace_string(&mut self, found: &Found<'_>, new: impl Fn(&str) -> Option<String>) {
        if let Value::String(old) = self.json(&found.value)
            && let Some(new) = new(&old).filter(|new| *new != old)
        {
            self.edits.push((found.value.clone(), json!(new).to_string()));
        }
    }

    fn json(&self, range: &Range<usize>) -> Value {
        serde_json::from_str(&self.text[range.clone()]).unwrap_or_default()
    }

    /// The text with all edits; `None` without any.
    fn finish(mut self) -> Option<String> {
        self.edits.sort_by_key(|(range, _)| (range.start, range.end));
        let (mut out, mut end) = (String::new(), 0);
        for (range, new) in &self.edits {
            out.push_str(&self.text[end..range.start]);
            out.push_str(new);
            end = range.end;
        }
        out.push_str(&self.text[end..]);
        (!self.edits.is_empty()).then_some(out)
    }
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

/// The name in format 2 of the key of an object.
fn new_key<'k>(parents: &[&str], key: &'k str) -> &'k str {
    let parents = scope(parents);
    let fits = |pattern: &[&str]| {
        pattern.len() == parents.len()
            && pattern.iter().zip(parents).all(|(part, name)| *part == "*" || part == name)
    };
    let renamed = KEYS.iter().find(|(pattern, old, _)| *old == key && fits(pattern));
    renamed.map_or(key, |(_, _, new)| new)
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
}
