//! No protocol reports durability as held after all its disks have been wiped.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::shipped;
use scenarios::{prepare, run};
use serde_json::{Value, json};
use sim_engine::{Duration, Instant, InvariantResult, Recording, Status};

use crate::support::selection::protocols;

/// The invariant that stands for the survival of writes; `None` if no write is meant to last.
fn durability(protocol: &str) -> Option<&'static str> {
    Some(match protocol {
        "chord" | "eureka" | "gossip" | "vrrp" => return None,
        "raft" | "multi-raft" | "zab" | "quorum" | "quorum-primary" => "durability",
        "paxos" | "multi-paxos" => "acceptor-durability",
        "two-phase-commit" | "three-phase-commit" => "integrity",
        "consul" => "catalog-linearizable",
        "distributed-lock" => "no-interleaved-writes",
        "dynamo" => "no-lost-updates",
        "hbase" => "acknowledged-puts-survive",
        "hdfs" => "acknowledged-edits-survive",
        "lease" => "cache-consistency",
        "mvcc" => "commits-are-durable",
        "sharding" => "keys-at-owners",
        "zookeeper-registry" => "registration-has-znode",
        _ => "acknowledged-writes-survive",
    })
}

/// The template of a protocol, whose clients write, and then nothing more.
fn template(protocol: &str) -> Value {
    let path = format!("{}/templates/{protocol}.json", env!("CARGO_MANIFEST_DIR"));
    let mut file = shipped().load(&path).unwrap().value().clone();
    let end = file["duration"].clone();
    for workload in file.get_mut("workload").and_then(Value::as_array_mut).into_iter().flatten() {
        workload["until"] = end.clone();
    }
    file["expect"] = json!({});
    file
}

/// Adds steps at the end of a scenario, 1 ms apart, and as much time again.
fn followed_by(mut file: Value, actions: &[Value]) -> Value {
    let end: Duration = file["duration"].as_str().unwrap().parse().unwrap();
    let own = file["steps"].as_array().into_iter().flatten().cloned();
    let step = |(action, millis)| json!({"at": end + Duration::millis(millis), "do": action});
    file["steps"] = own.chain(actions.iter().zip(1..).map(step)).collect();
    file["duration"] = json!(end.times(2));
    file
}

fn result(file: &Value, invariant: &str) -> InvariantResult {
    let scenario = shipped().parse("loss.json", &file.to_string()).unwrap();
    let prepared = prepare(&scenario, scenario.systems()[0], None).unwrap();
    let results = run(&prepared, scenario.seed(), Recording::Nothing).outcome.invariants;
    results.into_iter().find(|result| result.name == invariant).unwrap()
}

/// Asserts that no protocol holds its durability in the file that is made from its template.
fn assert_never_held(with_loss: impl Fn(Value) -> Value) {
    let mut held = Vec::new();
    for protocol in protocols().map(|entry| entry.name) {
        let Some(invariant) = durability(protocol) else { continue };
        let result = result(&with_loss(template(protocol)), invariant);
        let has_reason = result.suspended.as_ref().is_some_and(|why| why.contains("has lost"));
        if result.violation.is_none() && !has_reason {
            held.push(format!("{protocol}: {result:?}"));
        }
    }
    assert_eq!(held, [""; 0]);
}

fn on_all_nodes(faults: &[&str]) -> Vec<Value> {
    faults.iter().map(|fault| json!({*fault: {"node": "all nodes"}})).collect()
}

#[test]
fn a_total_loss_is_violated_or_suspended_in_every_protocol() {
    for faults in [&["crash", "wipe-disk", "restart"][..], &["crash", "wipe-disk"]] {
        assert_never_held(|file| followed_by(file, &on_all_nodes(faults)));
    }
}

#[test]
fn so_is_a_power_failure_of_disks_that_ignore_fsync() {
    let with_loss = |mut file: Value| {
        let first = json!({"at": "0s", "do": on_all_nodes(&["lying-disk"])[0]});
        let own = file["steps"].as_array().into_iter().flatten().cloned();
        file["steps"] = [first].into_iter().chain(own).collect();
        followed_by(file, &on_all_nodes(&["crash"]))
    };
    assert_never_held(with_loss);
}

#[test]
fn a_loss_is_not_dated_before_its_wipe() {
    for protocol in ["elasticsearch", "kafka", "primary-backup"] {
        let file = template(protocol);
        let end: Duration = file["duration"].as_str().unwrap().parse().unwrap();
        let file = followed_by(file, &on_all_nodes(&["crash", "wipe-disk"]));
        let violation = result(&file, "acknowledged-writes-survive").violation.unwrap();
        assert!(violation.at > Instant::ZERO + end, "{protocol}: {violation:?}");
    }
}

#[test]
fn a_power_failure_of_all_nodes_is_no_loss() {
    let outage = on_all_nodes(&["crash", "restart"]);
    for protocol in ["consul", "hdfs", "mvcc", "raft"] {
        let file = followed_by(template(protocol), &outage);
        let result = result(&file, durability(protocol).unwrap());
        assert_eq!(result.status(), Status::Held, "{protocol}: {result:?}");
    }
}

#[test]
fn consul_notices_a_loss_through_disks_that_ignore_fsync() {
    let servers = json!({"node": "server"});
    let mut file = template("consul");
    file["steps"] = json!([{"at": "0s", "do": {"lying-disk": servers}}]);
    let file = followed_by(file, &[json!({"crash": servers})]);
    let why = result(&file, "catalog-linearizable").violation.unwrap().why;
    assert!(why.starts_with("no server has the committed change"), "{why}");
}
