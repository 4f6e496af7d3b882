//! Verdicts on saved readings: which guesses leave them undecided, and which facts fail them.

use serde_json::{Value, json};

use crate::lab::{Audit, Lab};

const PASSED: &str = "✓ writes resume after the loss of any one host";

fn member(address: &str, role: &Value) -> Value {
    json!({
        "address": address, "role": role, "state": "up", "settings": {}, "not_modeled": [],
        "unreached": [], "is_in_container": false, "has_renamed_commands": false,
    })
}

fn file(kind: &str, product: &str, members: &[Value]) -> Value {
    let system = json!({
        "kind": kind, "name": "m", "product": product, "version": [], "is_stopped": false,
        "may_have_sentinels": false, "members": members,
    });
    json!({"format": "partitura-servers/1", "is_in_pod": false, "systems": [system]})
}

/// Servers and then Sentinels, each from the host `db1` on. That one has the master.
fn redis(servers: usize, sentinels: usize) -> Value {
    let replica = json!({"replica": {"master": "db1:6379", "has_link": true}});
    let user = json!({"user": 0, "is_on": true, "passwords": [1], "has_all_commands": true});
    let mut members = Vec::new();
    for host in 1..=servers {
        let mut server = member(&format!("db{host}:6379"), &replica);
        server["logins"] =
            json!({"sent_user": 0, "sent_password": 1, "required_password": 1, "users": [user]});
        members.push(server);
    }
    members[0]["role"] = json!({"master": {"slots": []}});
    for host in 1..=sentinels {
        let mut sentinel = member(&format!("db{host}:26379"), &json!("sentinel"));
        sentinel["settings"] =
            json!({"quorum": "2", "down-after-milliseconds": "3000", "failover-timeout": "8000"});
        members.push(sentinel);
    }
    file("sentinel", "Redis", &members)
}

fn etcd(voters: usize) -> Value {
    let mut members = Vec::new();
    for host in 1..=voters {
        let mut voter = member(&format!("db{host}:2379"), &json!("voter"));
        voter["unread"] = json!("not-in-flags");
        members.push(voter);
    }
    file("etcd", "etcd", &members)
}

fn members(file: &mut Value) -> &mut [Value] {
    file["systems"][0]["members"].as_array_mut().unwrap()
}

/// Audits a file, and checks the beginning of the verdict.
#[track_caller]
fn check(lab: &Lab, file: &Value, options: &str, expected: &str) -> Audit {
    lab.write("saved.json", &file.to_string());
    let audit = lab.audit_as_is(&format!("saved.json {options}"));
    let verdict = audit.verdict();
    assert!(verdict.starts_with(expected), "{verdict}");
    assert_eq!(verdict.contains("provided"), audit.0["undecided"] == true, "{verdict}");
    audit
}

#[test]
fn a_guessed_timeout_matters_only_for_a_limit() {
    let lab = Lab::new("guessed-timeout");
    check(&lab, &etcd(3), "--max-loss 0", PASSED);
    check(&lab, &etcd(3), "--max-outage 5s --junit audit.xml", "? undecided");
    assert!(lab.read("audit.xml").contains("<error"));
    let line = "partitura audit saved.json --max-outage 5s --seeds 1 --no-files --lang zh";
    assert!(lab.text(line).contains("? 未判定："));
    let real = "--set election-timeout=10000 --set heartbeat-interval=1000";
    check(&lab, &etcd(3), &format!("--max-outage 5s {real}"), "✕ the outage");
    check(&lab, &etcd(2), "--max-outage 5s", "✕ writes to m stop");
}

#[test]
fn renamed_commands_and_unread_rights_need_a_confirmation() {
    let lab = Lab::new("confirm");
    let mut file = redis(2, 3);
    members(&mut file)[1]["has_renamed_commands"] = json!(true);
    members(&mut file)[1]["logins"] = Value::Null;
    let renamed = "--set confirm=renamed-commands";
    let rights = "--set m/confirm=sentinel-rights";
    check(&lab, &file, renamed, "? undecided");
    check(&lab, &file, rights, "? undecided");
    check(&lab, &file, &format!("{renamed} {rights}"), PASSED);
    assert!(lab.refusal("saved.json --set confirm=all").contains("`renamed-commands`"));
}

#[test]
fn a_minimum_that_info_shows_is_at_least_1() {
    let lab = Lab::new("minimum");
    for (servers, expected) in [(2, "✕ writes to m stop"), (3, "? undecided")] {
        let mut file = redis(servers, 3);
        for server in &mut members(&mut file)[..servers] {
            server["unread"] = json!("config-refused");
            server["needs_replicas"] = json!(true);
        }
        check(&lab, &file, "", expected);
    }
}

#[test]
fn two_names_of_one_address_fail_together() {
    let lab = Lab::new("aliases");
    let mut file = redis(2, 3);
    file["aliases"] = json!({"db3": "db1"});
    check(&lab, &file, "", "✕ writes to m stop if host db1 goes down");
    check(&lab, &file, "--set db3/host=a", "✕ writes to m stop if host a goes down");
    check(&lab, &file, "--set db3/host=a --set db1/host=b", PASSED);
}

#[test]
fn a_full_replica_stops_writes_unless_another_one_is_preferred() {
    let lab = Lab::new("full-replica");
    let mut file = redis(3, 3);
    members(&mut file)[1]["obstacle"] = json!("memory");
    let results = check(&lab, &file, "", "✕ writes to m stop").0["results"].to_string();
    let reason = "a failover can choose db2:6379, which would take no writes (maxmemory)";
    assert!(results.contains(reason), "{results}");
    assert!(!results.contains("qualifies") && !results.contains("replica-priority"), "{results}");
    members(&mut file)[2]["settings"] = json!({"replica-priority": "1"});
    check(&lab, &file, "", PASSED);
}

#[test]
fn a_full_replica_matters_only_if_it_outlives_its_master() {
    let lab = Lab::new("full-and-lost");
    let mut file = redis(5, 3);
    members(&mut file)[3]["obstacle"] = json!("memory");
    check(&lab, &file, "--set db1/host=a --set db4/host=a", PASSED);
    check(&lab, &file, "--set db4:6379/state=down", PASSED);
    // A preferred replica is no help if it is lost with the master.
    members(&mut file)[4]["settings"] = json!({"replica-priority": "1"});
    check(&lab, &file, "--set db1/host=a --set db5/host=a", "✕ writes to m stop if host a");
}

#[test]
fn the_reason_in_a_cluster_names_the_memory_of_a_full_replica() {
    let replica = json!({"replica": {"master": "db1:6379", "has_link": true}});
    let mut nodes = vec![member("db4:6379", &replica)];
    nodes[0]["obstacle"] = json!("memory");
    for (host, slots) in [(1, [0, 99]), (2, [100, 199]), (3, [200, 16_383])] {
        nodes.push(member(&format!("db{host}:6379"), &json!({"master": {"slots": [slots]}})));
    }
    let audit = check(&Lab::new("full-node"), &file("cluster", "Redis", &nodes), "", "✕");
    let results = audit.0["results"].to_string();
    assert!(results.contains("(maxmemory)") && !results.contains("no-failover"), "{results}");
}

#[test]
fn a_working_link_outlasts_a_wrong_masterauth() {
    let mut file = redis(3, 3);
    for replica in &mut members(&mut file)[1..3] {
        replica["logins"]["sent_password"] = json!(2);
    }
    let audit = check(&Lab::new("masterauth"), &file, "", PASSED);
    assert!(audit.0["warnings"].to_string().contains("does not match `requirepass`"));
    assert!(audit.0["warnings"].to_string().contains("Make `masterauth` on db2:6379"));
}

#[test]
fn the_advice_for_dead_sentinels_is_to_start_them() {
    let mut file = redis(3, 5);
    for sentinel in &mut members(&mut file)[6..] {
        sentinel["state"] = json!("down");
        sentinel["unreached"] = json!(["db1:26379", "db2:26379"]);
    }
    let audit = check(&Lab::new("dead"), &file, "", "✕ writes to m stop");
    assert_eq!(audit.0["warnings"], json!([]));
    assert_eq!(audit.0["advice"][0]["set"], json!(["db4:26379/state=up", "db5:26379/state=up"]));
}

/// The member at this position has told nothing, although the others report no failure.
fn with_disputed(mut file: Value, position: usize, cause: &str) -> Value {
    let member = &mut members(&mut file)[position];
    member["state"] = json!("disputed");
    member["unread"] = json!(cause);
    member["settings"] = json!({});
    member["logins"] = Value::Null;
    file
}

#[test]
fn a_disputed_voter_matters_only_if_the_majority_depends_on_it() {
    let lab = Lab::new("disputed-voter");
    for (voters, expected) in [(2, "✕ writes to m stop"), (3, "? undecided"), (5, PASSED)] {
        let audit = check(&lab, &with_disputed(etcd(voters), 1, "certificate"), "", expected);
        assert!(audit.0["warnings"].to_string().contains("db2:2379 was not read"));
        check(&lab, &with_disputed(redis(2, voters), 3, "full"), "", expected);
    }
}

#[test]
fn a_disputed_server_that_can_be_a_master_prevents_a_pass() {
    let lab = Lab::new("disputed-server");
    let file = with_disputed(redis(3, 3), 2, "busy");
    assert!(check(&lab, &file, "", "? undecided").verdict().contains("`BUSY`"));
    check(&lab, &file, "--set db3:6379/state=down", PASSED);
    check(&lab, &file, "--set db3:6379/replica-priority=0", PASSED);
    check(&lab, &with_disputed(redis(4, 5), 0, "full"), "", "? undecided");
}

#[test]
fn a_guessed_quorum_above_the_majority_prevents_a_failure() {
    let mut file = redis(2, 3);
    for sentinel in &mut members(&mut file)[2..] {
        sentinel["settings"]["quorum"] = json!("3");
    }
    check(&Lab::new("quorum"), &with_disputed(file, 4, "no-answer"), "", "? undecided");
}

#[test]
fn a_disputed_replica_does_not_matter_while_a_preferred_one_outlives_the_master() {
    let lab = Lab::new("outranked");
    let mut file = with_disputed(redis(4, 3), 2, "no-answer");
    members(&mut file)[3]["settings"] = json!({"replica-priority": "1"});
    check(&lab, &file, "", "? undecided");
    members(&mut file)[2]["settings"] = json!({"replica-priority": "100"});
    check(&lab, &file, "", PASSED);
    check(&lab, &file, "--zone a=db1,db4", "? undecided");
    check(&lab, &file, "--failures 2", "? undecided");
}

#[test]
fn limits_are_judged_with_both_states_of_a_disputed_replica() {
    let lab = Lab::new("disputed-limits");
    let mut file = with_disputed(redis(4, 3), 3, "full");
    check(&lab, &file, "--max-outage 1s", "✕ the outage");
    // Beside its master, it keeps that one writable during a cut.
    members(&mut file)[3]["settings"] = json!({"replica-priority": "0"});
    let options = "--set min-replicas-to-write=1 --set min-replicas-max-lag=3 --set appendonly=yes \
        --set confirm=replica-logins --set db1/host=a --set db4/host=a --max-loss 15s";
    check(&lab, &file, options, "? undecided");
    for (state, passes) in [("down", true), ("up", false)] {
        let audit = check(&lab, &file, &format!("{options} --set db4:6379/state={state}"), PASSED);
        assert_eq!(audit.0["passed"], passes, "{state}");
    }
}

#[test]
fn a_disputed_replica_does_not_matter_if_no_sentinel_can_use_it() {
    let lab = Lab::new("unmonitored");
    let mut file = with_disputed(redis(3, 3), 2, "busy");
    for (sentinel, expected) in [(3, "? undecided"), (4, "? undecided"), (5, PASSED)] {
        members(&mut file)[sentinel]["unreached"] = json!(["db3:6379"]);
        check(&lab, &file, "", expected);
    }
}
