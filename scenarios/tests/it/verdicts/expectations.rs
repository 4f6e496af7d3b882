//! No command drops a field of `expect` silently: a false one fails.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use partitura::Test;
use serde_json::{Value, json};

use crate::support::folder::Folder;

/// One write in two-phase commit. It blocks while the coordinator is down, which is a known limit.
fn blocking_commit() -> Value {
    json!({
        "format": 2, "name": "case", "family": "tests", "title": "A case", "lesson": "A case",
        "systems": [{"name": "s", "protocol": "two-phase-commit",
                     "config": {"doubt_max": "200ms"}}],
        "nodes": [
            {"name": "c1", "role": {"client": {}}},
            {"name": "co", "role": {"coordinator": {}}},
            {"count": 2, "prefix": "p", "role": {"participant": {}}},
        ],
        "duration": "3s",
        "steps": [
            {"at": "10ms",
             "do": {"client": {"client": "c1", "operation": {"write": {"key": "x", "value": 1}}}}},
            {"when": {"fact": {"name": "prepared", "count": 2}},
             "do": {"crash": {"node": "co"}}, "lasts": "500ms"},
        ],
        "expect": {"exemptions": true},
    })
}

/// That scenario, with one field of `expect` made false.
fn with_false(field: &str) -> Value {
    let mut file = blocking_commit();
    file["expect"][field] = match field {
        "holds" => json!(["non-blocking"]),
        "violates" | "may-violate" => json!(["agreement"]),
        "exemptions" => json!(false),
        "reaches" => json!(["deadlock"]),
        "never" => json!(["prepared"]),
        "operations" => json!({"ok": 9999}),
        "replies" => json!([{"to": "write", "is": 77}]),
        "nodes" => json!({"co": "down"}),
        "measurements" => json!({"messages": 0}),
        "survives" => json!({"within": "1s"}),
        _ => panic!("`expect.{field}` needs a case here"),
    };
    if ["holds", "may-violate"].contains(&field) {
        file["expect"]["exemptions"] = json!(false);
    }
    file
}

fn with_random_faults(mut file: Value) -> Value {
    file["workload"] = json!([{"clients": "c1", "from": "1s", "every": "200ms", "keys": ["x"],
                               "mix": {"write": 1, "read": 1}}]);
    file["chaos"] = json!({"kinds": ["duplicate"], "from": "1s", "until": "1500ms"});
    file
}

fn fields() -> Vec<String> {
    let schema: Value = scenarios::registry::shipped().schema().parse().unwrap();
    schema["$defs"]["ExpectFile"]["properties"].as_object().unwrap().keys().cloned().collect()
}

/// The exit code and the output. A command that ends with `+merge` runs as two shards.
fn result(file: &Value, command: &str) -> (i32, String) {
    let folder = Folder::new("expectations");
    folder.file("case.json", &file.to_string());
    let (code, out, notes) = match command.strip_suffix(" +merge") {
        Some(command) => {
            for shard in ["1/2", "2/2"] {
                folder.run(&format!("{command} case.json --shard {shard} --out shards"));
            }
            folder.texts("merge shards")
        }
        None => folder.texts(&format!("{command} case.json --no-files")),
    };
    (code, out + &notes)
}

const TESTS: [&str; 5] = ["run", "test", "test +merge", "test --search wide", "test --randomize"];

#[test]
fn a_test_fails_whenever_a_single_run_does() {
    for command in TESTS {
        for mut file in [blocking_commit(), with_random_faults(blocking_commit())] {
            // The strict seeds of `--randomize` accept no known limit.
            file["expect"]["may-violate"] = json!(["non-blocking"]);
            let (code, text) = result(&file, command);
            assert_eq!(code, 0, "{command}: {text}");
        }
        for field in fields() {
            for file in [with_false(&field), with_random_faults(with_false(&field))] {
                let (code, text) = result(&file, command);
                assert_eq!(code, 1, "{command}, {field}: {text}");
            }
        }
    }
}

#[test]
fn a_test_in_rust_fails_for_each_false_field() {
    let folder = Folder::new("expectations-in-rust");
    let passes = |file: Value| {
        let scenario =
            scenarios::registry::shipped().parse("case.json", &file.to_string()).unwrap();
        Test::new(&scenario).out(&folder.0).run().is_ok()
    };
    assert!(passes(blocking_commit()));
    for field in fields() {
        assert!(!passes(with_false(&field)), "{field}");
    }
}

#[test]
fn a_search_fails_for_each_false_field() {
    let of_scripts = ["sweep --seeds 12", "sweep --seeds 12 +merge", "explore"];
    let of_random_faults = [
        "sweep --seeds 12 --search plain",
        "sweep --seeds 12 --search aimed",
        "sweep --seeds 12 --search wide",
        "sweep --seeds 12 --randomize",
        "sweep --seeds 12 --randomize +merge",
        "run --search wide",
    ];
    for field in fields() {
        let scripts = of_scripts.map(|command| (command, with_false(&field)));
        let random =
            of_random_faults.map(|command| (command, with_random_faults(with_false(&field))));
        for (command, file) in scripts.into_iter().chain(random) {
            let (code, text) = result(&file, command);

            // `--randomize` accepts known limits, and says so.
            let accepts_limit = command.contains("--randomize")
                && file["expect"]["exemptions"] == false
                && text.contains("known limit");
            // What has to happen only needs one seed, and a search adds faults to this one.
            let is_missed = command.starts_with("run") && text.contains("a missed expectation");
            assert!(
                code == 1 || (code == 0 && (accepts_limit || is_missed)),
                "{command}, {field}: {code}: {text}"
            );
        }
    }
}
