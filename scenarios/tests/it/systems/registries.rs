//! Service registries with their defaults: for how long they list what.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::shipped;
use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};
use crate::support::told::Told;

/// By then Eureka's servers have counted their instances.
const SETTLED: &str = "1000s";

fn file(protocol: &str, instances: u64, steps: &Value, duration: &str) -> String {
    let file = json!({
        "format": 2, "name": "s", "family": "registry", "title": "T", "lesson": "L",
        "systems": [{"name": "s", "protocol": protocol}],
        "nodes": [
            {"name": "c", "role": {"client": {}}},
            {"count": 3, "prefix": "n", "role": {"server": {}}},
            {"count": instances, "prefix": "i", "role": {"instance": {}}}
        ],
        "network": {"delay": "1ms"},
        "duration": duration,
        "workload": [
            {"clients": "c", "from": "990s", "every": "1s", "keys": ["app"], "mix": {"read": 1}}
        ],
        "steps": steps
    });
    file.to_string()
}

fn run(protocol: &str, instances: u64, steps: &Value, duration: &str, seed: u64) -> Told {
    let scenario = shipped().parse("s.json", &file(protocol, instances, steps, duration)).unwrap();
    let told = Told::of(&scenario, None, seed);
    assert_eq!(told.violated(), [""; 0], "{protocol}, seed {seed}");
    told
}

fn crash(nodes: &[&str]) -> Value {
    json!([{"at": SETTLED, "do": {"crash": {"nodes": nodes}}}])
}

fn dead_listed_seconds(told: &Told) -> u64 {
    told.0.outcome.measurements.counts["dead_listed_ms"] / 1_000
}

#[test]
fn eureka_lists_a_dead_instance_for_180_to_300_s_after_its_last_renewal() {
    let listed = |seed| {
        let told = run("eureka", 8, &crash(&["i1"]), "1320s", seed);
        let renewals = ["n1", "n2", "n3"].map(|id| told.times(id, "lease-renewed", "instance=i1"));
        let last_renewal = renewals.concat().into_iter().max().unwrap();
        (told.times("c", "unlisted", "instance=i1")[0].as_millis() - last_renewal.as_millis())
            / 1_000
    };
    let times: Vec<u64> = (0..100).map(listed).collect();
    assert!(times.iter().all(|seconds| (180..=300).contains(seconds)), "{times:?}");
    // Each of the three periods must add its part.
    assert!(times.iter().min() < Some(&210) && times.iter().max() > Some(&270), "{times:?}");
}

#[test]
fn eureka_evicts_two_of_twenty_instances_and_keeps_three() {
    let evictions = |instances, dead: &[&str]| {
        let told = run("eureka", instances, &crash(dead), "3000s", 1);
        ["n1", "n2", "n3"].map(|server| told.times(server, "lease-expired", "").len())
    };
    assert_eq!(evictions(20, &["i1", "i2"]), [2; 3]);
    assert_eq!(evictions(20, &["i1", "i2", "i3"]), [0; 3]);
    assert_eq!(evictions(7, &["i1"]), [1; 3]);
    assert_eq!(evictions(6, &["i1"]), [0; 3]);
}

#[test]
fn eureka_servers_that_start_empty_refuse_fetches_for_seven_minutes() {
    let told = run("eureka", 2, &json!([]), "1000s", 1);
    let first_list = told.times("c", "lists", "")[0].as_millis() / 1_000;
    // Four pauses between five attempts to copy a registry, the wait, and the next fetch.
    assert!((420..470).contains(&first_list), "{first_list} s");
}

#[test]
fn a_crash_shows_after_gossip_or_a_session_and_a_stop_at_once() {
    let stop = json!([{"at": SETTLED, "do": {"admin": {"node": "i1", "command": "stop"}}}]);
    // A session of 40 s has a ping every 13 s. Eureka still has its two caches.
    for (protocol, after_crash, after_stop) in
        [("consul", 3..20, 0..1), ("zookeeper-registry", 25..43, 0..1), ("eureka", 149..301, 0..61)]
    {
        let crashed = dead_listed_seconds(&run(protocol, 8, &crash(&["i1"]), "1320s", 1));
        assert!(after_crash.contains(&crashed), "{protocol}: {crashed} s");
        let stopped = dead_listed_seconds(&run(protocol, 8, &stop, "1320s", 1));
        assert!(after_stop.contains(&stopped), "{protocol}: {stopped} s");
    }
}

#[test]
fn registries_in_a_minority_refuse_what_needs_a_majority() {
    let (code, out, notes) =
        Folder::new("registry").texts("registry-same-faults --no-files --format json");
    assert_eq!(code, 0, "{notes}");
    let outcomes: Vec<Value> = serde_json::from_str(&out).unwrap();
    // Whether the minority registers, and whether it looks up.
    let expected = [(true, true), (false, false), (false, true), (false, false)];
    assert_eq!(outcomes.len(), expected.len());
    for (outcome, (registers, looks_up)) in outcomes.iter().zip(expected) {
        let measured = &outcome["measurements"];
        let seconds =
            |name: &str, node: &str| measured["listings"][name][node].as_f64().unwrap() / 1e3;
        assert!(seconds("time_to_register_ms", "i13") < 1.0, "{measured}");
        assert_eq!(seconds("time_to_register_ms", "i14") < 240.0, registers, "{measured}");
        assert_eq!(seconds("without_lookups_ms", "c2") < 290.0, looks_up, "{measured}");
        // The invariant counts to the last wrong lookup, and the comparison to the next one.
        let drawn = seconds("dead_listed_ms", "c1").max(seconds("dead_listed_ms", "c2"));
        let counted = measured["dead_listed_ms"].as_f64().unwrap() / 1e3;
        assert!((drawn - counted - 1.0).abs() < 0.1, "{measured}");
    }
}

#[test]
fn a_client_that_is_down_lists_nothing() {
    let steps = json!([
        {"at": SETTLED, "do": {"crash": {"node": "i1"}}},
        {"at": "1002s", "do": {"crash": {"node": "c"}}, "lasts": "100s"}
    ]);
    // It returns while Eureka still lists the instance.
    let told = run("eureka", 8, &steps, "1320s", 1);
    assert!((40..200).contains(&dead_listed_seconds(&told)), "{}", dead_listed_seconds(&told));
    let folder = Folder::new("registry");
    let systems = r#"systems=[{"name":"a","protocol":"consul"},{"name":"b","protocol":"consul"}]"#;
    folder.file("s.json", &file("consul", 2, &steps, "1120s"));
    let (_, out, _) = folder.texts(&format!("s.json --set {systems} --no-files --format json"));
    let measured = &out.parse::<Value>().unwrap()[0]["measurements"]["listings"];
    assert!(measured["dead_listed_ms"]["c"].as_f64().unwrap() < 3_000.0, "{measured}");
}

#[test]
fn consul_marks_no_instance_critical_before_its_start_or_after_its_stop() {
    let steps = json!([
        {"at": "30s", "do": {"admin": {"node": "i1", "command": "stop"}}},
        {"at": "60s", "do": {"start": {"node": "late"}}}
    ]);
    let mut file: Value = file("consul", 2, &steps, "1000s").parse().unwrap();
    let late = json!({"name": "late", "role": {"instance": {}}, "late": true});
    file["nodes"].as_array_mut().unwrap().push(late);
    let told = Told::of(&shipped().parse("s.json", &file.to_string()).unwrap(), None, 1);
    assert_eq!(told.0.outcome.milestones.get("marked-critical"), None);
    assert_eq!(told.times("n1", "listed", "instance=late").len(), 1);
}

#[test]
fn impossible_settings_of_registries_are_refused() {
    let folder = Folder::new("registry");
    for (protocol, set, part) in [
        ("eureka", "config.lease.duration=30", "must be longer than `renewal_interval`"),
        ("eureka", "config.renewalPercentThreshold=1.5", "such as 0.85"),
        ("eureka", "nodes.0.role.client.consistency=stale", "requires the protocol `consul`"),
        ("consul", "config.raft_multiplier=11", "from 1 to 10"),
        ("consul", "config.probe_timeout=1s", "less than `probe_interval`"),
        ("zookeeper-registry", "nodes.0.role.client.contact=i1", "must name a server"),
    ] {
        folder.file("s.json", &file(protocol, 2, &json!([]), "1000s"));
        assert_result(&folder, &format!("s.json --set {set}"), 2, part);
    }
}

#[test]
fn eureka_starts_as_spring_cloud_if_a_setting_has_its_name() {
    let first_list = |config: Value| {
        let mut file: Value = file("eureka", 2, &json!([]), "1000s").parse().unwrap();
        file["systems"][0]["config"] = config;
        let told = Told::of(&shipped().parse("s.json", &file.to_string()).unwrap(), None, 1);
        told.times("c", "lists", "")[0].as_millis() / 1_000
    };
    // The cache of the server, and the next fetch.
    assert!(first_list(json!({"server.wait-time-in-ms-when-sync-empty": 300_000})) <= 61);
    assert!(first_list(json!({"start": "spring-cloud"})) <= 61);
    assert!(first_list(json!({"server.enable-self-preservation": true, "start": "netflix"})) > 419);
    assert!(first_list(json!({"enableSelfPreservation": true})) > 419);
}

#[test]
fn a_server_of_spring_cloud_that_starts_empty_evicts_before_its_first_count() {
    let steps = json!([{"at": "100s", "do": {"crash": {"node": "i1"}}}]);
    let mut file: Value = file("eureka", 20, &steps, "1000s").parse().unwrap();
    file["systems"][0]["config"] = json!({"server.registry-sync-retries": 0});
    let told = Told::of(&shipped().parse("s.json", &file.to_string()).unwrap(), None, 1);
    assert_eq!(told.violated(), [""; 0]);
    assert!(told.times("n1", "lease-expired", "instance=i1")[0].as_millis() < 400_000);
}
