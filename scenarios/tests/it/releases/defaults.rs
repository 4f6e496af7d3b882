//! Stored files leave defaults out, so a changed default needs a migration.

use serde_json::{Value, json};

use super::Release;
use crate::support::folder::{Folder, assert_result};

/// The changed defaults that `failure/defaults.rs` of the library restores, by their names.
const MIGRATED: [&str; 2] = ["collect_timeout", "rank_step"];

/// Those that it restores for every release up to 0.1.9.
const OF_MODELS: [&str; 4] =
    ["eligible_leader_replicas", "metadata_recovery_strategy", "save", "save_rules"];

/// Adds the default of each field of a schema, under the path that `record.py` gives it.
fn collect(schema: &Value, path: &str, found: &mut Value) {
    for alternative in schema.as_array().into_iter().flatten() {
        collect(alternative, path, found);
    }
    for (key, inner) in schema.as_object().into_iter().flatten() {
        if key == "default" {
            found[path] = inner.clone();
        } else if key.ends_with("Of") {
            collect(inner, path, found);
        } else {
            collect(inner, &format!("{path}/{key}"), found);
        }
    }
}

/// True if a default still has each value of the recorded one. An object may gain members.
fn keeps(current: &Value, recorded: &Value, migrated: &[&str]) -> bool {
    match recorded.as_object() {
        Some(members) => members.iter().all(|(name, inner)| {
            migrated.contains(&name.as_str()) || keeps(&current[name], inner, migrated)
        }),
        None => current == recorded,
    }
}

#[test]
fn a_default_changes_only_with_a_migration() {
    let schema: Value = serde_json::from_str(&scenarios::registry::shipped().schema()).unwrap();
    let mut defaults = json!({});
    collect(&schema, "", &mut defaults);

    for release in Release::with("defaults.json") {
        let recorded: Value = release.json("defaults.json");
        let of_models: &[&str] = if release.is_before_0_2() { &OF_MODELS } else { &[] };
        for (path, default) in recorded.as_object().unwrap() {
            let current = &defaults[path];
            let name = path.rsplit('/').next().unwrap();
            let is_migrated = release.0.ends_with("ea13f82") && MIGRATED.contains(&name)
                || of_models.contains(&name);
            let is_kept = keeps(current, default, of_models);
            assert!(is_kept || is_migrated, "{path}: {default} is now {current}");
        }
    }
}

#[test]
fn a_failure_of_atomic_commit_keeps_the_timeouts_of_its_release() {
    for earlier in [json!({"collect_timeout": "50ms", "rank_step": "60ms"}), json!({})] {
        let mut scenario = json!({
            "protocol": "3pc", "config": earlier, "chaos": {"kinds": ["partition"]},
            "workload": {"every": "20ms", "keys": ["x", "y"], "mix": {"write": 1}},
        });
        scenario["config"]["vote_timeout"] = json!("1s");
        scenario["config"]["doubt_timeout"] = json!("2s");
        let folder = Folder::new("timeouts");
        folder.file("f.json", &scenario.to_string());
        folder.run("sweep f.json --seeds 1000 --fail-fast --shard 1/2 --out out");

        // Write the file as its release did: without its own name, and without its defaults.
        let name = folder.names("out/failures").remove(0);
        let text = std::fs::read_to_string(folder.0.join("out/failures").join(name)).unwrap();
        let mut failure: Value = serde_json::from_str(&text).unwrap();
        assert!(failure.as_object_mut().unwrap().remove("release").is_some());
        let config = failure["run"]["systems"][0]["config"].as_object_mut().unwrap();
        config.retain(|name, _| !MIGRATED.contains(&name.as_str()));

        folder.file("stored.json", &failure.to_string());
        assert_result(&folder, "replay stored.json", 1, failure["digest"].as_str().unwrap());
    }
}

#[test]
fn a_failure_of_an_earlier_release_keeps_the_defaults_of_its_models() {
    let folder = Folder::new("released-defaults");
    let steps = json!([
        {"at": "1s", "do": {"write": {"key": "x", "value": 1}}},
        {"at": "2s", "do": {"admin": {"node": "redis1", "command": "SHUTDOWN"}}},
        {"at": "3s", "do": {"restart": "redis1"}}
    ]);
    let nodes = json!([{"name": "redis1", "role": "server"}, {"name": "c1", "role": "client"}]);
    let scenario = json!({"protocol": "redis", "nodes": nodes, "steps": steps});
    assert_result(folder.file("s.json", &scenario.to_string()), "s.json", 0, "passed");

    folder.run("shrink s.json --seed 0 --set config.save=0s --out f.json");
    let mut failure: Value = folder.read("f.json").parse().unwrap();
    failure["run"]["systems"][0]["config"].as_object_mut().unwrap().remove("save");
    for (release, code, part) in [("0.1.9", 1, "violated again"), ("0.2.0", 0, "no ")] {
        failure["release"] = json!(release);
        assert_result(folder.file("f.json", &failure.to_string()), "replay f.json", code, part);
    }
}
