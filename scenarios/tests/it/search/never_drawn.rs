//! `--randomize` produces each setting, role, command, operation, message and fact of a family.
//!
//! `never-drawn.txt` lists the exceptions with their reasons. The search of a family ends when it
//! has seen everything else, so only the seeds until then can refute a reason.

use std::collections::BTreeSet;

use scenarios::family::JUDGED;
use scenarios::registry::shipped;
use scenarios::{Prepared, Problem, Scenario, prepare, randomized, registry, run};
use serde_json::{Value, json};
use sim_engine::{EventKind, Recording};

use crate::support::selection::is_protocol_selected;

const REASONS: &str = include_str!("../../never-drawn.txt");
/// The most seeds of each protocol.
const SEEDS: u64 = 1_000;
/// The number of latest events in which the messages of a run are found.
const EVENTS: usize = 500_000;

/// The protocols of a family share their types, so any of them may produce a name.
const FAMILIES: [(&str, &[&str]); 5] = [
    ("raft", &["raft"]),
    ("zab", &["zab"]),
    ("redis", &["redis-replication", "redis-sentinel", "redis-cluster"]),
    ("atomic-commit", &["two-phase-commit", "three-phase-commit"]),
    ("quorum", &["quorum"]),
];

/// The schema lacks the commands that are text. The errors of these unknown ones list them.
const UNKNOWN_COMMANDS: [(&str, &str); 3] =
    [("zab", "XYZ"), ("redis-replication", "XYZ"), ("redis-cluster", "CLUSTER XYZ")];

/// Names such as `config.reads=lease`, `role.client.sync` and `message=Meet`.
type Names = BTreeSet<String>;

#[test]
#[ignore = "slow; `.ci/run thorough` runs it"]
fn sampled_random_settings_produce_everything_that_has_no_reason() {
    let schema: Value = shipped().long_schema();
    let mut failures = Vec::new();
    for (family, protocols) in FAMILIES {
        if !protocols.iter().copied().any(is_protocol_selected) {
            continue;
        }
        let all: Names = protocols.iter().flat_map(|it| declared(&schema, it)).collect();
        let excused = excused(family);
        let is_excused = |name: &String| excused.iter().any(|other| is_part_of(name, other));
        let wanted: Names = all.iter().filter(|name| !is_excused(name)).cloned().collect();
        let seen = produced(protocols, &wanted);
        let lists: [(&str, Vec<&String>); 3] = [
            ("is never produced, and has no reason", wanted.difference(&seen).collect()),
            ("has a reason, but is produced", excused.intersection(&seen).collect()),
            ("has a reason, but does not exist", excused.difference(&all).collect()),
        ];
        for (what, names) in lists {
            failures.extend(names.iter().map(|name| format!("{family}: `{name}` {what}")));
        }
    }
    assert!(failures.is_empty(), "see scenarios/tests/never-drawn.txt\n{}", failures.join("\n"));
}

#[test]
fn random_settings_move_and_wipe_a_sentinel_and_enlarge_a_cluster() {
    let is_drawn = |protocol: &str, is_wanted: &dyn Fn(&Value) -> bool| {
        let scenario = chaos(protocol);
        let draw = |seed| randomized(&scenario, scenario.systems()[0], None, seed).unwrap();
        (0..SEEDS).any(|seed| is_wanted(draw(seed).scenario.value()))
    };
    let is_of_sentinel = |it: &Value| it["node"].to_string().contains("sentinel");
    let wipes = |step: &Value| is_of_sentinel(&step["do"]["wipe-disk"]);
    let moves = |step: &Value| {
        let restart = &step["do"]["restart"];
        is_of_sentinel(restart) && restart["new_address"] == true
    };
    assert!(is_drawn("redis-sentinel", &|file| items(&file["steps"]).any(wipes)));
    assert!(is_drawn("redis-sentinel", &|file| items(&file["steps"]).any(moves)));
    let is_large = |group: &Value| items(&group["names"]).count() > 30;
    assert!(is_drawn("redis-cluster", &|file| items(&file["nodes"]).any(is_large)));
}

/// The scenario with random faults. Its seeds also draw its variants.
fn chaos(protocol: &str) -> Scenario {
    let judged = JUDGED.iter().find(|it| it.protocol == protocol).expect("a shipped protocol");
    shipped().load(judged.scenario).expect("a scenario of the catalog")
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// The names that have a reason.
fn excused(family: &str) -> Names {
    let mut names = Names::new();
    let mut owner = "";
    for line in REASONS.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if let Some(list) = line.strip_prefix("    ") {
            if owner == family {
                names.extend(list.split(", ").map(str::to_owned));
            }
        } else {
            owner = line.split_once(": ").expect("a line `FAMILY: REASON`").0;
            assert!(FAMILIES.iter().any(|(name, _)| *name == owner), "unknown family `{owner}`");
        }
    }
    names
}

/// True if `name` is `whole`, or one of its fields or values.
fn is_part_of(name: &str, whole: &str) -> bool {
    name.strip_prefix(whole).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '=']))
}

/// Everything that a protocol has.
fn declared(schema: &Value, protocol: &str) -> Names {
    let types = &schema["$defs"];
    let index = items(&types["ProtocolName"]["enum"]).position(|name| *name == protocol);
    let index = index.expect("a protocol of the schema");
    let config = &types["SystemFile"]["allOf"][index]["then"]["properties"]["config"];
    let mut names = Names::new();
    add_declared(schema, config, "config", &mut names);
    add_declared(schema, &types["NodeRole"]["anyOf"][index], "role", &mut names);
    add_declared(schema, &types["AdminCommand"]["anyOf"][index], "command", &mut names);
    for (_, unknown) in UNKNOWN_COMMANDS.iter().filter(|(owner, _)| *owner == protocol) {
        names.extend(text_commands(protocol, unknown));
    }
    let operations = items(&types["Operation"]["oneOf"]);
    for name in operations.filter_map(|it| it["required"][0].as_str()).chain(["delete"]) {
        if refusal(protocol, &format!(r#"workload.0.mix={{"{name}": 1}}"#)).is_none() {
            names.insert(format!("operation={name}"));
        }
    }
    let entry = registry::find(protocol).expect("a shipped protocol");
    names.extend(entry.messages.iter().map(|kind| format!("message={kind}")));
    names.extend(entry.facts.iter().map(|name| format!("fact={name}")));
    names
}

/// Adds the fields and the enumerated values of a part of the schema.
fn add_declared(schema: &Value, part: &Value, path: &str, names: &mut Names) {
    let defined = part["$ref"].as_str().and_then(|pointer| schema.pointer(&pointer[1..]));
    for branch in items(&part["oneOf"]).chain(items(&part["anyOf"])).chain(defined) {
        add_declared(schema, branch, path, names);
    }
    let words = items(&part["enum"]).chain([&part["const"]]).filter_map(Value::as_str);
    names.extend(words.map(|word| format!("{path}={word}")));
    for (name, field) in part["properties"].as_object().into_iter().flatten() {
        // The settings of one node and the names of the real system repeat other settings.
        if name != "config" && field.get("x-setting").is_none() {
            let path = format!("{path}.{name}");
            add_declared(schema, field, &path, names);
            names.insert(path);
        }
    }
}

/// The error that a change causes in the scenario with random faults.
fn refusal(protocol: &str, change: &str) -> Option<Problem> {
    let changed = chaos(protocol).with_sets(&[change]);
    changed.and_then(|scenario| prepare(&scenario, scenario.systems()[0], None)).err()
}

/// The commands that the error of an unknown one lists, without their arguments.
fn text_commands(protocol: &str, unknown: &str) -> Names {
    let steps = json!([{"at": "1s", "do": {"admin": {"node": "c1", "command": unknown}}}]);
    let error = refusal(protocol, &format!("steps={steps}")).expect("an unknown command").what;
    let parts = error.split_once("; supported: ").or_else(|| error.split_once("; expected "));
    let list = parts.expect("a list of commands").1.replace(" or ", ",").replace(" and ", ",");
    let is_keyword = |word: &str| word.chars().all(|c| c.is_ascii_uppercase() || c == '-');
    let mut group = unknown.trim_end_matches("XYZ");
    let mut names = Names::new();
    for usage in list.split(',').map(|it| it.trim_matches([' ', '`'])).filter(|it| !it.is_empty()) {
        // The subcommands of Sentinel end the list.
        if usage.starts_with("SENTINEL ") {
            group = "SENTINEL ";
        }
        let words: Vec<&str> = usage.trim_start_matches("SENTINEL ").split(' ').collect();
        let length = words.iter().take_while(|word| is_keyword(word)).count().max(1);
        names.insert(format!("command={group}{}", words[..length].join(" ")));
    }
    names
}

/// What the seeds produce until they have produced all of `wanted`.
fn produced(protocols: &[&str], wanted: &Names) -> Names {
    let scenarios: Vec<Scenario> = protocols.iter().copied().map(chaos).collect();
    let mut seen = Names::new();
    for seed in 0..SEEDS {
        for scenario in &scenarios {
            let drawn = randomized(scenario, scenario.systems()[0], None, seed);
            let drawn = drawn.expect("valid settings");
            add_file(drawn.scenario.value(), &mut seen);
            let lacks = |kind: &str| wanted.difference(&seen).any(|name| is_part_of(name, kind));
            if lacks("message") {
                add_run(&drawn.prepared, seed, Recording::Ring(EVENTS), &mut seen);
            } else if lacks("fact") || lacks("operation") {
                add_run(&drawn.prepared, seed, Recording::Nothing, &mut seen);
            }
        }
        if wanted.is_subset(&seen) {
            break;
        }
    }
    seen
}

fn add_file(file: &Value, names: &mut Names) {
    add_written(&file["systems"][0]["config"], "config", names);
    for group in items(&file["nodes"]) {
        add_written(&group["role"], "role", names);
    }
    for step in items(&file["steps"]) {
        add_written(&step["do"]["admin"]["command"], "command", names);
    }
}

/// Adds the fields of a value, and the first one and two words of each text.
fn add_written(value: &Value, path: &str, names: &mut Names) {
    if let Some(text) = value.as_str() {
        let words: Vec<&str> = text.split(' ').take(2).collect();
        names.insert(format!("{path}={}", words[0]));
        names.insert(format!("{path}={}", words.join(" ")));
    }
    for (name, field) in value.as_object().into_iter().flatten() {
        let path = format!("{path}.{name}");
        add_written(field, &path, names);
        names.insert(path);
    }
}

fn add_run(prepared: &Prepared, seed: u64, recording: Recording, names: &mut Names) {
    let run = run(prepared, seed, recording);
    let mut pairs = BTreeSet::new();
    pairs.extend(run.outcome.milestones.keys().map(|name| ("fact", *name)));
    for record in &run.outcome.history.operations {
        let is_delete = record.operation.deleted_key().is_some();
        pairs.insert(("operation", if is_delete { "delete" } else { record.operation.name() }));
    }
    for event in &run.trace.events {
        if let EventKind::Sent { kind, .. } = event.what {
            pairs.insert(("message", kind));
        }
    }
    names.extend(pairs.iter().map(|(kind, name)| format!("{kind}={name}")));
}
