//! The JSON Schema of scenario files: equal to the kept file and as strict as the parser.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::collections::BTreeSet;
use std::path::Path;

use jsonschema::Validator;
use scenarios::registry::shipped;
use scenarios::{Scenario, catalog, prepare};
use serde_json::{Value, json};

fn validator() -> Validator {
    let schema: Value = serde_json::from_str(&shipped().schema()).unwrap();
    assert!(jsonschema::meta::is_valid(&schema), "the schema is no schema");
    jsonschema::validator_for(&schema).unwrap()
}

/// All scenarios of the catalog.
fn every_file() -> impl Iterator<Item = (&'static str, Value)> {
    catalog::ALL.iter().map(|entry| (entry.name, serde_json::from_str(entry.text).unwrap()))
}

/// The errors of the validator for a file.
fn faults(validator: &Validator, file: &Value) -> String {
    let lines = validator.iter_errors(file);
    let lines = lines.map(|error| format!("{}: {error}", error.instance_path()));
    lines.collect::<Vec<_>>().join("\n")
}

/// Compares the schema with the file `scenario.schema.json`. `REWRITE=1` writes the file.
#[test]
#[expect(clippy::disallowed_methods, reason = "the variable `REWRITE` updates the file")]
fn generated_schema_is_up_to_date() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenario.schema.json");
    if std::env::var("REWRITE").is_ok() {
        std::fs::write(&path, shipped().schema()).unwrap();
    }
    let kept = std::fs::read_to_string(&path).unwrap_or_default();
    let hint = "the schema has changed; run `.ci/generate`";
    assert_eq!(shipped().schema(), kept, "{hint}");
}

#[test]
fn catalog_and_variants_are_valid() {
    let validator = validator();
    for (name, mut file) in every_file() {
        assert_eq!(faults(&validator, &file), "", "{name}");
        file["$schema"] = "../../scenario.schema.json".into();
        assert_eq!(faults(&validator, &file), "", "{name} with `$schema`");
        let scenario = shipped().parse(name, &file.to_string()).unwrap();
        for variant in scenario.variants() {
            let changed = scenario.clone().at_variant(variant).unwrap();
            assert_eq!(faults(&validator, changed.value()), "", "{name}@{variant}");
        }
    }
}

/// The pointers to all objects of a file, except those in `set`, whose keys are paths.
fn objects(value: &Value, here: &str, found: &mut Vec<String>) {
    match value {
        Value::Object(fields) => {
            found.push(here.to_owned());
            for (name, value) in fields.iter().filter(|(name, _)| *name != "set") {
                objects(value, &format!("{here}/{name}"), found);
            }
        }
        Value::Array(list) => {
            for (index, value) in list.iter().enumerate() {
                objects(value, &format!("{here}/{index}"), found);
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// Objects whose keys are names.
const NO_FIELDS: [&str; 9] = [
    "/with",
    "/theory",
    "/bind",
    "/mix",
    "/tune",
    "/accounts",
    "/store",
    "/durable/keys",
    "/measurements",
];

/// True if the parser and the protocols accept the file.
fn is_accepted(file: &Value) -> bool {
    let is_prepared = |scenario: &Scenario| {
        scenario.systems().iter().all(|system| prepare(scenario, system, None).is_ok())
    };
    let all = shipped().parse("f.json", &file.to_string()).and_then(Scenario::with_variants);
    all.is_ok_and(|all| all.iter().all(is_prepared))
}

#[test]
fn unknown_field_is_rejected_everywhere() {
    let validator = validator();
    let mut tried = BTreeSet::new();
    for (name, file) in every_file() {
        let mut pointers = Vec::new();
        objects(&file, "", &mut pointers);
        for place in pointers {
            // The expected state of a node has the names of its values.
            let is_state = place.contains("/expect/nodes/");
            if is_state || NO_FIELDS.iter().any(|end| place.ends_with(end)) {
                continue;
            }
            // One object stands for all at the same path with the same fields and protocols.
            let fields = file.pointer(&place).unwrap().as_object().unwrap().keys();
            let systems = file["systems"].as_array().unwrap().iter();
            let protocols: Vec<_> = systems.map(|system| system["protocol"].to_string()).collect();
            let path = place.replace(|c: char| c.is_ascii_digit(), "");
            if !tried.insert((protocols, path, fields.cloned().collect::<Vec<_>>())) {
                continue;
            }
            let mut file = file.clone();
            file.pointer_mut(&place).unwrap()["tpyo"] = 1.into();
            // The schema declares the settings of a single node only as an object.
            let is_of_node = place.contains("/role/") && place.contains("/config");
            let is_rejected = is_of_node || !validator.is_valid(&file);
            assert!(is_rejected, "{name} {place}: accepted by the schema");
            assert!(!is_accepted(&file), "{name} {place}: accepted by the parser");
        }
    }
    let tried = u64::try_from(tried.len()).unwrap();
    assert!(tried > 500, "only {tried} objects");
}

#[test]
fn invalid_values_are_rejected() {
    let validator = validator();
    let right = every_file().find(|(name, _)| *name == "split-brain").unwrap().1;
    for (place, value) in [
        ("/duration", "1,5s".into()),
        ("/duration", 3.into()),
        ("/events_max", 0.into()),
        ("/events_max", 1_000_000_001.into()),
        ("/seed", (-1).into()),
        ("/format", 3.into()),
        ("/nodes/0/count", 4_001.into()),
        ("/nodes/0/role", json!({ "sever": {} })),
        ("/systems/0/protocol", "rafft".into()),
        ("/systems/0/config", json!({ "pre_votes": true })),
        ("/systems", json!([])),
        ("/network", json!({ "loss": "200%" })),
        ("/steps/0/do", "heel".into()),
        ("/steps/0/do", json!({ "crush": { "node": "n1" } })),
        ("/steps/0/do", json!({ "crash": {} })),
        ("/steps/0/do", json!({ "crash": { "node": "n1", "nodes": "n1" } })),
        ("/expect/holds", 3.into()),
    ] {
        let mut file = right.clone();
        let (parent, name) = place.rsplit_once('/').unwrap();
        let parent = file.pointer_mut(parent).unwrap();
        match name.parse::<usize>() {
            Ok(index) => parent[index] = value,
            Err(_) => parent[name] = value,
        }
        assert!(!validator.is_valid(&file), "{place}: accepted by the schema");
        assert!(!is_accepted(&file), "{place}: accepted by the parser");
    }
}

#[test]
fn nodes_is_accepted_in_place_of_node() {
    let validator = validator();
    let mut file = every_file().find(|(name, _)| *name == "split-brain").unwrap().1;
    file["steps"][0]["do"] = json!({ "crash": { "nodes": ["n1", "n2"] } });
    assert_eq!(faults(&validator, &file), "");
}

#[test]
fn short_forms_are_accepted() {
    let validator = validator();
    let mut file = every_file().find(|(name, _)| *name == "split-brain").unwrap().1;
    file["network"]["delay"] = "20ms".into();
    file["steps"][0] = json!({ "at": "1ms" });
    assert_eq!(faults(&validator, &file), "");
    let nodes = file.as_object_mut().unwrap().remove("nodes").unwrap();
    assert!(validator.is_valid(&file), "a system has its usual nodes");
    file["systems"][0]["nodes"] = nodes;
    assert_eq!(faults(&validator, &file), "");
    assert!(is_accepted(&file));
}

/// The scenarios that a snippet of the manual can be a part of.
fn around(snippet: &str, system: &str) -> Vec<Value> {
    let members = format!("{{{snippet}}}");
    let steps = format!("[{snippet}]");
    let Some(part) = [snippet, &members, &steps].iter().find_map(|it| it.parse::<Value>().ok())
    else {
        return Vec::new();
    };

    let mut whole = json!({ "protocol": system });
    whole.as_object_mut().unwrap().extend(part.as_object().cloned().unwrap_or_default());
    let with_step = |step: Value| json!({ "protocol": system, "steps": [step] });
    vec![
        part.clone(),
        whole,
        json!({ "protocol": system, "config": part }),
        json!({ "protocol": system, "expect": part }),
        json!({ "protocol": system, "steps": part }),
        with_step(part.clone()),
        with_step(json!({ "at": "1s", "do": part })),
        with_step(json!({ "at": "1s", "do": { "admin": part } })),
        json!({ "protocol": system, "nodes": {"client": 2}, "steps": [{ "do": part }] }),
    ]
}

/// The JSON blocks of a page, and the JSON between backquotes. Each has the system that its row of
/// a table begins with, or else Raft.
fn snippets(page: &str) -> Vec<(&str, &str)> {
    let blocks = page.split("```json").skip(1).filter_map(|rest| rest.split_once('\n'));
    let blocks = blocks.filter_map(|(_, rest)| rest.split("```").next());
    let mut snippets: Vec<_> = blocks.map(|block| (block, "raft")).collect();

    for line in page.lines() {
        let mut quoted = line.split('`').skip(1).step_by(2).peekable();
        let first = quoted.peek().copied().filter(|_| line.starts_with("| `"));
        let system = first.filter(|name| is_accepted(&json!({ "protocol": name })));
        let objects = quoted.filter(|text| text.starts_with(['{', '"']));
        snippets.extend(objects.map(|text| (text, system.unwrap_or("raft"))));
    }
    snippets
}

#[test]
fn each_example_of_the_manual_that_runs_is_valid() {
    let validator = validator();
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut pages = vec![root.join("README.md"), root.join("docs/reference/short-form.md")];
    pages.push(root.join("docs/reference/expectation-rules.md"));
    pages.extend(std::fs::read_dir(root.join("docs")).unwrap().map(|entry| entry.unwrap().path()));
    pages.retain(|path| path.extension().is_some_and(|extension| extension == "md"));

    let mut accepted = BTreeSet::new();
    for path in pages {
        let page = std::fs::read_to_string(&path).unwrap();
        let files = snippets(&page).into_iter().flat_map(|(text, system)| around(text, system));
        accepted.extend(files.filter(is_accepted).map(|file| file.to_string()));
    }

    let with_faults =
        accepted.iter().map(|file| (file, faults(&validator, &file.parse().unwrap())));
    let invalid: Vec<_> = with_faults.filter(|(_, faults)| !faults.is_empty()).collect();
    assert!(invalid.is_empty(), "{invalid:#?}");
    assert!(accepted.len() > 50, "only {} examples", accepted.len());
    assert!(accepted.iter().any(|file| file.contains(r#""acks":1"#)));
}
