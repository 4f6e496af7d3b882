//! Selectors and steps do what they say, or the result says that they have not.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::shipped;
use scenarios::{Run, prepare, run};
use serde_json::{Value, json};
use sim_engine::{EventKind, Recording};

use crate::support::folder::{Folder, assert_result};

/// The roles whose nodes never follow a leader.
const HELPERS: [&str; 9] = [
    "client",
    "sentinel",
    "zookeeper",
    "journal-node",
    "quorum",
    "manager",
    "instance",
    "store",
    "hdfs",
];

/// Runs a file that crashes the nodes of a selector; `None` if the file is refused.
fn crash(protocol: &str, selector: &str) -> Option<Run> {
    let steps = json!([{"at": "15s", "do": {"crash": selector}}]);
    let file = json!({"protocol": protocol, "duration": "15001ms", "steps": steps});
    let scenario = shipped().parse("f.json", &file.to_string()).ok()?;
    let prepared = prepare(&scenario, scenario.systems()[0], None).ok()?;
    Some(run(&prepared, 1, Recording::Everything))
}

/// The names and roles of the nodes that a selector crashes. Without any, the run must fail.
fn crashed(protocol: &str, selector: &str) -> Vec<(String, String)> {
    let Some(run) = crash(protocol, selector) else { return Vec::new() };
    let events = run.trace.events.iter().filter(|it| matches!(it.what, EventKind::Crashed { .. }));
    let nodes = events.map(|event| run.trace.node_list.node_spec(event.node.unwrap()));
    let nodes: Vec<_> = nodes.map(|node| (node.name.clone(), node.kind.clone())).collect();

    let is_reported = run.unmet().iter().any(|why| why.contains("had no effect"));
    assert_eq!(nodes.is_empty(), is_reported, "{protocol}, {selector}");
    nodes
}

#[test]
fn each_selector_matches_its_nodes_in_each_template() {
    let templates = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("templates/chaos");
    for entry in std::fs::read_dir(templates).unwrap() {
        let path = entry.unwrap().path();
        let protocol = path.file_stem().unwrap().to_str().unwrap();

        let all = crashed(protocol, "all nodes");
        assert!(all.len() > 1, "{protocol}");
        assert_eq!(crashed(protocol, "rest"), all, "{protocol}");

        let leader = crashed(protocol, "leader");
        let followers = crashed(protocol, "followers");
        assert!(leader.len() <= 1, "{protocol}");
        assert_eq!(crashed(protocol, "a follower").first(), followers.first(), "{protocol}");
        let others = crashed(protocol, "all but the leader");
        for follower in &followers {
            let is_helper = HELPERS.contains(&follower.1.as_str());
            // The holder of a lock leads, and the other clients follow.
            let is_helper = is_helper && !(protocol.contains("lock") && follower.1 == "client");
            assert!(!is_helper, "{protocol}: {follower:?}");
            assert!(!leader.contains(follower) && others.contains(follower), "{protocol}");
        }

        let minority = crashed(protocol, "a minority with the leader");
        assert!(leader.iter().all(|node| minority.contains(node)), "{protocol}");
        assert!(minority.len() <= (others.len() / 2).max(1), "{protocol}");
        let side = crashed(protocol, "the side with leader");
        assert_eq!(side.len(), leader.len() * all.len(), "{protocol}");
    }
}

#[test]
fn the_masters_of_other_shards_are_no_followers() {
    let followers = crashed("redis-cluster", "followers");
    let names: Vec<&str> = followers.iter().map(|(name, _)| name.as_str()).collect();
    assert_eq!(names, ["n4", "n5", "n6"]);
}

fn script(protocol: &str, steps: &Value) -> Folder {
    let folder = Folder::new("script");
    folder.file("f.json", &json!({"protocol": protocol, "steps": steps}).to_string());
    folder
}

#[test]
fn a_refused_command_has_no_effect() {
    let steps = json!([{"at": "1s", "do": {"admin": "SENTINEL FAILOVER mymaster"}}]);
    let folder = script("sentinel", &steps);
    assert_result(&folder, "f.json", 1, "refused `SENTINEL FAILOVER");
    assert_result(&folder, "sweep f.json --seeds 3", 1, "had no effect in any seed");

    assert_result(&folder, "f.json --set steps.0.may_miss=true", 0, "passed");
    let stated = r#"expect.replies=[{"to":"SENTINEL","contains":"error"}]"#;
    assert_result(&folder, &format!("f.json --set {stated}"), 0, "passed");
}

#[test]
fn a_command_that_its_receiver_ignores_has_no_effect() {
    for (protocol, command) in [
        ("dynamo", json!({"delete": {"key": "x"}})),
        ("raft", json!({"transfer": {"to": "n2"}})),
        ("redis-cluster", json!("CLUSTER FAILOVER")),
    ] {
        let step = json!({"at": "1s", "do": {"admin": {"node": "c1", "command": command}}});
        assert_result(&script(protocol, &json!([step])), "f.json", 1, "c1 refused");
    }
}

#[test]
fn the_request_of_a_crashed_client_is_not_executed() {
    let write = json!({"at": "2s", "do": {"write": {"key": "x", "value": 1}}});
    let folder = script("raft", &json!([{"at": "1s", "do": {"crash": "c1"}}, write]));
    assert_result(&folder, "f.json", 1, "was not executed");
    assert_result(&folder, "f.json --set steps.0.lasts=1500ms", 0, "passed");
}

#[test]
fn a_rare_loss_must_take_effect_only_in_some_seed() {
    let write = json!({"at": "2s", "do": {"write": {"key": "x", "value": 1}}});
    let folder = script("2pc", &json!([{"at": "1s", "do": {"loss": "5%"}}, write]));
    assert_result(&folder, "f.json", 0, "a missed expectation (steps[0])");
    assert_result(&folder, "test f.json", 0, "1 passed");

    let folder = script("2pc", &json!([write, {"at": "4s", "do": {"loss": "5%"}}]));
    assert_result(&folder, "test f.json", 1, "took effect in no seed");
}

#[test]
fn a_raft_group_notices_that_the_disk_of_its_host_was_wiped() {
    let folder = Folder::new("embedded");
    folder.file("f.json", include_str!("../../testdata/replaced-in-group.json"));
    assert_result(&folder, "f.json", 0, "passed");
}
