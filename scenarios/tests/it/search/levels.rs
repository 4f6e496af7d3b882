//! `chaos.search` is harder than plain faults, and keeps what the user has chosen.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::collections::BTreeSet;

use partitura::internal::failure::Failure;
use scenarios::registry::shipped;
use scenarios::{Scenario, concrete, prepare, randomized, run};
use serde_json::{Value, json};
use sim_engine::{EventKind, Recording};

use crate::support::folder::{Folder, assert_result};

/// Raft with faults that never overlap.
fn mild() -> Value {
    json!({
        "format": 2, "name": "mild", "family": "my-scenarios", "title": "Mild", "lesson": "None.",
        "systems": [{"name": "raft", "protocol": "raft", "config": {"pre_vote": true}}],
        "nodes": [{"name": "c1", "role": {"client": {}}}, {"count": 3, "role": {"server": {}}}],
        "network": {"delay": {"uniform": {"min": "5ms", "max": "12ms"}}},
        "duration": "15s",
        "workload": [
            {"clients": "c1", "every": "100ms", "keys": ["x"], "mix": {"write": 1, "read": 1}},
        ],
        "chaos": {"kinds": ["partition", "crash"], "every": "3s", "lasts": "1s", "within": "4s"},
    })
}

fn mild_with(changes: &[(&str, Value)]) -> Scenario {
    let mut file = mild();
    for (field, value) in changes {
        file["chaos"][field] = value.clone();
    }
    shipped().parse("mild", &file.to_string()).unwrap()
}

fn listed(scenario: &Scenario, seed: u64) -> Value {
    concrete(scenario, &prepare(scenario, "raft", None).unwrap(), seed).unwrap()
}

#[test]
fn an_aimed_search_finds_what_mild_faults_miss() {
    let folder = Folder::new("search");
    folder.file("mild.json", &mild().to_string());
    let sweep = "sweep mild.json --seeds 60";
    assert_result(&folder, &format!("{sweep} --mutant no-log-check"), 0, "`--search aimed`");
    assert_result(&folder, &format!("{sweep} --search aimed"), 0, "leader changes");

    let words = format!("{sweep} --mutant no-log-check --search aimed --format json --no-files");
    let summary: Value = serde_json::from_str(&folder.texts(&words).1).unwrap();
    let command = summary["violated"][0]["command"].as_str().unwrap();
    let seed = command.strip_prefix("partitura ").unwrap();
    assert_result(&folder, seed, 1, "violated");
    folder.run(&format!("shrink {seed} --out small.json"));
    assert_result(&folder, "replay small.json", 1, "violated");
}

#[test]
fn a_search_keeps_settings_nodes_and_network() {
    let plain = listed(&mild_with(&[]), 0);
    let wide = mild_with(&[("search", json!("wide"))]);
    for seed in 0..40 {
        let drawn = listed(&wide, seed);
        for field in ["systems", "nodes", "network", "disk", "duration"] {
            assert_eq!(drawn[field], plain[field], "seed {seed}");
        }
    }
}

#[test]
fn an_aimed_search_keeps_the_kinds_and_the_number_of_nodes_that_are_down() {
    for down_max in [1, 2] {
        let aimed = mild_with(&[("search", json!("aimed")), ("down_max", json!(down_max))]);
        let prepared = prepare(&aimed, "raft", None).unwrap();
        let mut kinds = BTreeSet::new();
        let mut most = 0;
        for seed in 0..60 {
            let run = run(&prepared, seed, Recording::Everything);
            kinds.extend(run.outcome.faults.iter().map(|fault| fault.kind));
            let mut down = BTreeSet::new();
            for event in &run.trace.events {
                if matches!(event.what, EventKind::Crashed { .. }) {
                    down.insert(event.node);
                } else if matches!(event.what, EventKind::Started { .. }) {
                    down.remove(&event.node);
                }
                most = most.max(down.len());
            }
        }
        assert_eq!(most, down_max);
        assert_eq!(kinds, ["crash", "crash-in-step", "cut", "partition", "recover"].into());
    }
}

#[test]
fn a_wide_search_fails_where_the_file_does() {
    let words = "sweep txn2-chaos --seeds 120 --set expect={} --search wide";
    assert_result(&Folder::new("search"), words, 1, "`non-blocking` was violated");
}

#[test]
fn random_settings_keep_each_set() {
    let sets = ["nodes=3", "config.tickTime=150", "network.delay=30ms", "chaos.within=1s"];
    let scenario = shipped().load("zab-chaos").unwrap().with_sets(&sets).unwrap();
    let groups = scenario.value()["nodes"].as_array().unwrap();
    let counted = groups.iter().position(|group| group["count"] == 3).unwrap();
    let count = format!("/nodes/{counted}/count");
    for seed in 0..60 {
        let drawn = randomized(&scenario, "zab", None, seed).unwrap().scenario;
        for field in [&count, "/systems/0/config/tick_time", "/network/delay", "/chaos/within"] {
            let given = scenario.value().pointer(field).unwrap();
            assert_eq!(drawn.value().pointer(field), Some(given), "seed {seed}");
        }
    }
}

fn first_faults(scenario: &Scenario) -> BTreeSet<String> {
    (0..10).map(|seed| listed(scenario, seed)["steps"][0]["at"].to_string()).collect()
}

#[test]
fn only_a_range_of_one_value_keeps_a_beat() {
    assert_eq!(first_faults(&mild_with(&[])).len(), 10);
    assert_eq!(first_faults(&mild_with(&[("every", json!({"min": "3s", "max": "3s"}))])).len(), 1);
}

#[test]
fn the_random_faults_of_an_earlier_failure_file_keep_their_beat() {
    let file = json!({
        "format": "partitura-failure/2", "scenario": "mild", "system": "raft", "seed": "0",
        "invariant": "log-matching", "at": "", "why": "", "command": "", "run": mild(),
    });
    let failure = Failure::parse(shipped(), "old", &file.to_string());
    assert_eq!(first_faults(&failure.unwrap().scenario().unwrap()).len(), 1);
}

#[test]
fn default_faults_follow_the_timeout_of_the_protocol() {
    let scenario = mild_with(&[("every", Value::Null), ("lasts", Value::Null)]);
    for (timeout, longest) in [("300ms", "900ms"), ("2s", "6s")] {
        let set = format!(r#"config.election_timeout={{"min":"150ms","max":"{timeout}"}}"#);
        let prepared = prepare(&scenario.clone().with_sets(&[set]).unwrap(), "raft", None).unwrap();
        assert_eq!(prepared.standalone(0)["chaos"]["lasts"]["max"], longest);
        assert!(run(&prepared, 1, Recording::Nothing).trace.turmoil().faults > 0);
    }
}

const PRODUCTS: [&str; 7] =
    ["etcd", "zookeeper", "cassandra", "waro", "swim", "redlock", "zookeeper-lock"];

#[test]
fn sampled_each_template_with_random_faults_is_short_and_passes() {
    let folder = Folder::new("search-templates");
    let protocols = scenarios::family::JUDGED.iter().map(|judged| judged.protocol);
    for name in protocols.chain(PRODUCTS) {
        let (_, text, _) = folder.texts(&format!("new {name} --chaos --out -"));
        assert!(text.lines().count() <= 30, "{text}");
        folder.file("own.json", &text);
        let seeds = crate::support::selection::sample(8, 1_000);
        let (code, out, _) = folder.texts(&format!("sweep own.json --seeds {seeds} --no-files"));
        assert!(code == 0 && !out.contains("recovery was not checked"), "{out}");
    }
}

#[test]
fn a_product_has_its_own_template() {
    let folder = Folder::new("search-products");
    assert!(folder.texts("new etcd --out -").1.contains(r#""profile": "etcd""#));
    for product in PRODUCTS {
        folder.run(&format!("new {product}"));
        assert_result(&folder, &format!("my-{product}.json"), 0, "held");
    }
}

#[test]
fn no_seed_of_an_aimed_search_lacks_the_faults_of_the_file() {
    let tune = json!({"crash": {"lasts": "20ms"}});
    let aimed =
        mild_with(&[("search", json!("aimed")), ("kinds", json!(["crash"])), ("tune", tune)]);
    for seed in 0..30 {
        let file = listed(&aimed, seed);
        let steps = file["steps"].as_array().unwrap();
        assert!(steps.iter().any(|step| step["at"].is_string() && step["do"]["crash"].is_object()));
        for lasts in steps.iter().filter_map(|step| step["lasts"].as_str()) {
            assert!(lasts.parse::<sim_engine::Duration>().unwrap().as_millis() <= 20, "{seed}");
        }
    }
}

#[test]
fn the_number_of_nodes_is_that_of_the_servers() {
    let mut file = mild();
    file["nodes"][0] = json!({"count": 2, "prefix": "c", "role": {"client": {}}});
    let scenario = shipped().parse("mild", &file.to_string()).unwrap();
    assert_eq!(scenario.with_sets(&["nodes=5"]).unwrap().value()["nodes"][1]["count"], 5);
}
