//! Expectations that state an incident: replies, final states and measurements.

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

/// A master stops for good at 1 s.
fn scenario(expect: &Value) -> String {
    let operation = |at, operation| json!({"at": at, "client": "app", "operation": operation});
    let ping = |at| json!({"at": at, "do": {"admin": {"node": "a", "command": {"run": "PING"}}}});
    let mut expect = expect.clone();
    expect["may-violate"] = json!(["acknowledged-writes-survive"]);
    let write = json!({"write": {"key": "x", "value": 7}});
    json!({
        "format": 2, "name": "s", "family": "redis", "title": "T", "lesson": "L",
        "systems": [{"name": "s", "protocol": "redis-replication"}],
        "nodes": [
            {"name": "a", "role": {"server": {}}},
            {"name": "b", "role": {"server": {"replica_of": "a"}}},
            {"name": "app", "role": {"client": {}}}
        ],
        "duration": "4s",
        "operations": [
            operation("100ms", json!({"read": {"key": "x"}})),
            operation("200ms", write.clone()),
            operation("300ms", json!({"read": {"key": "x"}})),
            operation("1100ms", write)
        ],
        "steps": [
            ping("500ms"),
            {"at": "600ms", "may_miss": true,
                "do": {"admin": {"node": "b", "command": {"run": "SET y 1"}}}},
            {"at": "1s", "do": {"crash": {"node": "a"}}}
        ],
        "expect": expect
    })
    .to_string()
}

#[track_caller]
fn assert_expects(expect: &Value, code: i32, part: &str) {
    let folder = Folder::new("incident");
    assert_result(folder.file("s.json", &scenario(expect)), "s.json", code, part);
}

#[test]
fn a_true_statement_of_the_incident_is_met() {
    let expect = json!({
        "replies": [
            {"to": "read x", "until": "200ms", "is": null},
            {"to": "read", "node": "app", "from": "200ms", "is": 7},
            {"to": "write", "from": "1s", "outcome": "unknown"},
            {"to": "ping", "is": "PONG"},
            {"to": "SET y", "node": "b", "contains": "READONLY"}
        ],
        "nodes": {"a": "down", "b": {"state": ["master", "replica"]}, "app": "up"},
        "measurements": {"unavailable": {"min": "100ms", "max": "3s"}, "unknown_outcomes": 1}
    });
    assert_expects(&expect, 0, "unavailable 1 s");
}

#[test]
fn each_false_statement_is_named() {
    let reply = |reply| json!({ "replies": [reply] });
    for (expect, part) in [
        (reply(json!({"to": "read x", "is": 7})), "at 100 ms is `nothing`; expected `7`"),
        (reply(json!({"to": "PING", "contains": "DOWN"})), "`PONG`; expected a reply with `DOWN`"),
        (reply(json!({"to": "write", "outcome": "ok"})), "with the outcome `ok`"),
        (reply(json!({"to": "read y", "is": 7})), "there is no reply to `read y`"),
        (reply(json!({"to": "PING", "node": "b", "is": "PONG"})), "there is no reply to `PING`"),
        (json!({"nodes": {"a": "up"}}), "`state` of a is `down` at the end; expected `up`"),
        (json!({"nodes": {"b": "master"}}), "at the end; expected `master`"),
        (json!({"nodes": {"a": {"keys": 1}}}), "a is down at the end and has no `keys`"),
        (json!({"nodes": {"b": {"color": 1}}}), "b has no `color` at the end; it has `state`"),
        (json!({"measurements": {"unavailable_ms": {"max": 99}}}), "expected at most 99 ms"),
        (json!({"measurements": {"messages": 0}}), "expected 0"),
        (json!({"measurements": {"blocked": {"max": "1s"}}}), "`blocked` was not measured"),
    ] {
        assert_expects(&expect, 1, part);
    }
}

#[test]
fn a_command_without_a_reply_is_noticed_beside_one_with_a_reply() {
    let folder = Folder::new("incident-unanswered");
    let unanswered = |replies: Value| {
        let mut file: Value = scenario(&json!({ "replies": replies })).parse().unwrap();
        let pause = json!({"at": "400ms", "do": {"pause": {"node": "b"}}});
        file["steps"][1] = file["steps"][0].clone();
        file["steps"][1]["do"]["admin"]["node"] = json!("b");
        file["steps"].as_array_mut().unwrap().insert(0, pause);
        folder.file("s.json", &file.to_string())
    };
    let all = json!([{"to": "PING", "is": "PONG"}]);
    assert_result(unanswered(all), "s.json", 1, "`PING` of b at 500 ms has no reply");
    let each = json!([
        {"to": "PING", "node": "a", "is": "PONG"},
        {"to": "PING", "node": "b", "outcome": "unknown"}
    ]);
    assert_result(unanswered(each), "s.json", 0, "");
}

#[test]
fn an_invalid_statement_is_refused_with_its_place() {
    let bound = |bound| json!({"measurements": {"unavailable": bound}});
    for (expect, part) in [
        (json!({"replies": [{"to": "read"}]}), "requires `is`, `contains` or `outcome`"),
        (json!({"replies": [{"to": "read", "node": "appp", "is": 1}]}), "did you mean `app`?"),
        (json!({"nodes": {"b": "mastr"}}), "did you mean `master`?"),
        (json!({"nodes": {"b": {}}}), "expect.nodes.b"),
        (json!({"measurements": {"unavailible": "1s"}}), "did you mean `unavailable`?"),
        (bound(json!({"max": 5})), "expect.measurements.unavailable.max"),
        (bound(json!(0)), "for example `\"0ms\"`"),
        (json!({"measurements": {"stale_reads_ms": 0}}), "`stale_reads` is a count"),
        (bound(json!({"min": "2s", "max": "1s"})), "`min` must not be greater than `max`"),
        (bound(json!({"most": "1s"})), "no bound is called `most`"),
    ] {
        assert_expects(&expect, 2, part);
    }
}

#[test]
fn a_sweep_checks_the_incident_in_every_seed() {
    let folder = Folder::new("incident-sweep");
    let bounded = |max| scenario(&json!({"measurements": {"unavailable": {"max": max}}}));
    let words = "sweep s.json --seeds 3..6";
    assert_result(folder.file("s.json", &bounded("3s")), words, 0, "✓ passed");
    let (code, out, err) = folder.file("s.json", &bounded("99ms")).texts(words);
    assert_eq!(code, 1, "{out}{err}");
    assert!(out.contains("`expect.measurements` was violated in 3 of 3 seeds"), "{out}");
    assert!(out.contains("expected at most 99 ms") && out.contains("--seed 3"), "{out}");
    assert!(!err.contains("error"), "{err}");
}

#[test]
fn a_measurement_that_was_not_taken_meets_no_bound() {
    let folder = Folder::new("incident-unmeasured");
    let crash =
        |at| format!(r#"steps=[{{"at":"{at}","do":{{"crash":{{"node":"all\u0020nodes"}}}}}}]"#);
    let run = |at, bound| {
        format!(r#"raft-elect --set {} --set expect={{"measurements":{bound}}}"#, crash(at))
    };
    assert_result(&folder, &run("1ms", r#"{"leaderless":"0s"}"#), 1, "was not measured");
    assert_result(&folder, &run("1ms", r#"{"unavailable":"0s"}"#), 1, "was not measured");
    // The run goes quiet after the crash, and stays without a leader.
    let words = run("500ms", r#"{"leaderless":"9500ms"}"#) + " --set duration=10s";
    assert_result(&folder, &words, 0, "no leader 9.5 s");
}

#[test]
fn set_changes_the_expectation_in_force() {
    let folder = Folder::new("incident-set");
    for name in ["raft-partition-two-leaders@local-reads", "lock-chaos --system setnx"] {
        let words = format!(r#"{name} --set expect.measurements={{"messages":0}}"#);
        assert_result(&folder, &words, 1, "expected 0");
    }
    let words = r#"raft-chaos --randomize --set expect.measurements={"messages":0}"#;
    assert_result(&folder, words, 1, "expected 0");
}
