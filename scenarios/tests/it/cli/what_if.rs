//! The requests of the player, answered without a browser.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use partitura::internal::run::run;
use scenarios::registry::shipped;
use scenarios::{prepare, what_if};
use serde_json::{Value, json};
use sim_engine::{Duration, EventKind, Instant, Recording, Trace, TraceEvent};

fn source(name: &str) -> &'static str {
    scenarios::catalog::find(name).unwrap().text
}

fn ask(request: &Value) -> Value {
    let answer: Value = serde_json::from_str(&what_if::answer(&request.to_string())).unwrap();
    assert_eq!(answer["error"], Value::Null);
    answer
}

/// Adds steps to a scenario of the catalog. `options` are further fields of the request.
fn change(name: &str, steps: &Value, mut options: Value) -> Value {
    options["scenario"] = json!(source(name));
    options["title"] = json!("What if");
    options["steps"] = steps.clone();
    ask(&json!({ "futures": options }))
}

fn trace(file: &str) -> Trace {
    let scenario = shipped().parse("test.json", file).unwrap();
    let prepared = prepare(&scenario, scenario.systems()[0], None).unwrap();
    run(&prepared, scenario.seed(), Recording::Everything).trace
}

/// The run of the scenario that the reader can save.
fn saved(answer: &Value) -> Trace {
    trace(answer["scenario"].as_str().unwrap())
}

fn at(millis: u64) -> Instant {
    Instant::ZERO + Duration::millis(millis)
}

/// The events before a time, without steps: those lose their captions.
fn past(trace: &Trace, end: Instant) -> Vec<&TraceEvent> {
    let past = trace.events.iter().take_while(|event| event.at < end);
    past.filter(|event| !matches!(event.what, EventKind::Step { .. })).collect()
}

fn leaders(trace: &Trace) -> Vec<&str> {
    let leads =
        |event: &&TraceEvent| matches!(event.what, EventKind::StateChanged(now) if now.leads);
    trace
        .events
        .iter()
        .filter(leads)
        .map(|event| trace.node_list.name(event.node.unwrap()))
        .collect()
}

fn crash(at: &str, node: &str) -> Value {
    json!([{ "at": at, "do": { "crash": { "node": node } } }])
}

#[test]
fn scripted_timers_run_by_themselves_after_a_change() {
    let answer = change("raft-fault-budget", &crash("60ms", "n1"), json!({}));
    let election = json!({ "timer": "election", "min": 150_000_000, "max": 300_000_000 });
    assert!(answer["shortened"].as_array().unwrap().contains(&election));
    let changed = saved(&answer);
    assert_eq!(past(&changed, at(60)), past(&trace(source("raft-fault-budget")), at(60)));
    let mut later = changed.events.iter().filter(|event| event.at > at(60));
    assert!(
        later.any(|event| matches!(event.what, EventKind::TimerFired { timer: "election", .. }))
    );
    assert_eq!(leaders(&changed), ["n1"], "the scenario crashes three more servers");
}

#[test]
fn one_sentence_tells_what_has_changed() {
    let difference = |name: &str, steps: &Value| {
        let answer = change(name, steps, json!({ "skipsLaterSteps": true }));
        answer["difference"].as_str().unwrap().to_owned()
    };
    let leaders = difference("raft-fault-budget", &crash("60ms", "n1"));
    assert!(leaders.ends_with("instead of n1.") || leaders.contains("outage"), "{leaders}");
    let outage = difference("kafka-steady", &crash("3s", "leader"));
    assert!(outage.starts_with("Now a client is not served for "), "{outage}");
    let verdict = difference("pb-async-loss", &crash("1ms", "C"));
    assert!(verdict.ends_with(" is no longer violated."), "{verdict}");
}

#[test]
fn without_the_later_steps_a_majority_elects_one_stable_leader() {
    // The second scenario also has heartbeats that are too rare for the default timeout.
    for name in ["raft-fault-budget", "raft-client-retry-dedup"] {
        let answer = change(name, &crash("60ms", "n1"), json!({ "skipsLaterSteps": true }));
        assert_eq!(leaders(&saved(&answer)).len(), 2, "{name}");
    }
}

#[test]
fn timers_that_expire_in_the_run_keep_their_durations() {
    let answer = change("raft-pause-and-lease", &crash("60ms", "n1"), json!({}));
    assert_eq!(answer["shortened"], json!([]));
}

#[test]
fn changed_run_lasts_until_a_long_timeout_of_a_server_has_expired() {
    let answer =
        change("paxos-adopt-value", &json!([{ "at": "1ms", "do": { "heal": {} } }]), json!({}));
    assert_eq!(answer["shortened"], json!([]));
    let file: Value = serde_json::from_str(answer["scenario"].as_str().unwrap()).unwrap();
    assert_eq!(file["duration"], "2301ms", "twice the timeout with its backoff");
}

#[test]
fn default_durations_keep_what_the_scenario_turns_off() {
    let heal = json!([{ "at": "60ms", "do": { "heal": {} } }]);
    let answer = change("raft-etcd-restart-keeps-members", &heal, json!({}));
    assert_eq!(answer["shortened"][0]["timer"], "election");
}

#[test]
fn request_at_the_end_is_served_and_leaves_the_past_of_a_workload() {
    let original = trace(source("raft-chaos"));
    let write = json!({ "client": "c1", "operation": { "write": { "key": "x", "value": 1 } } });
    let end = original.end.since(Instant::ZERO).exact();
    for action in [json!({ "client": write }), json!({ "heal": {} })] {
        let changed =
            saved(&change("raft-chaos", &json!([{ "at": end, "do": action }]), json!({})));
        assert!(past(&changed, original.end) == past(&original, original.end), "{action}");
        let mut later = changed.events.iter().filter(|event| event.at >= original.end);
        let is_served = later.any(|event| matches!(event.what, EventKind::Finished { .. }));
        assert_eq!(is_served, action.get("client").is_some());
    }
}

#[test]
fn random_faults_are_skipped_with_the_later_steps() {
    let has_faults = |skips: bool| {
        let heal = json!([{ "at": "1ms", "do": { "heal": {} } }]);
        let changed = saved(&change("raft-chaos", &heal, json!({ "skipsLaterSteps": skips })));
        changed.events.iter().any(|event| matches!(event.what, EventKind::FaultBegan(_)))
    };
    assert!(has_faults(false) && !has_faults(true));
}

#[test]
fn lanes_keep_the_order_that_the_reader_has_seen() {
    let partition = json!({ "partition": { "groups": [["n2", "n4"], ["rest"]] } });
    let lanes = json!({ "lanes": ["n5", "n1", "n2", "n4", "c1"] });
    let answer = change("raft-fault-budget", &json!([{ "at": "60ms", "do": partition }]), lanes);
    let runs: Vec<Value> = serde_json::from_str(answer["runs"].as_str().unwrap()).unwrap();
    for run in runs {
        let lanes = run["figure"].as_str().unwrap().split("data-lanes=\"").nth(1).unwrap();
        let lanes = lanes.split('"').next().unwrap().split(' ');
        let nodes: Vec<&str> = lanes.map(|lane| lane.split(':').next().unwrap()).collect();
        assert_eq!(nodes, ["5", "1", "2", "3", "4", "0"]);
    }
}

#[test]
fn operations_are_those_of_the_run_and_their_counterparts() {
    let examples = |name| ask(&json!({ "operations": { "scenario": source(name) } }));
    let expected = json!([{ "write": { "key": "x", "value": 3 } }, { "read": { "key": "x" } }]);
    assert_eq!(examples("raft-fault-budget")["operations"], expected);
    assert!(examples("txn2-deadlock")["operations"][0].get("transfer").is_some());
}

#[test]
fn trace_has_the_fields_of_messages_and_the_ends_of_timers() {
    let trace = trace(source("raft-fault-budget"));
    let mut sent = trace.events.iter().filter(|event| matches!(event.what, EventKind::Sent { .. }));
    assert!(trace.fields(sent.next().unwrap().id).unwrap().contains("term: "));
    let running = trace.timers().iter().filter(|timer| timer.ended.is_none());
    let mut running: Vec<_> =
        running.map(|timer| (trace.node_list.name(timer.node), timer.timer)).collect();
    running.sort_unstable();
    // Those of the client are canceled, and n4 and n5 are down.
    assert_eq!(running, [("n1", "heartbeat"), ("n2", "election"), ("n3", "election")]);
}

#[test]
fn shorten_needs_a_known_timer_and_a_range_above_zero() {
    for (timer, min, complaint) in [
        ("elections", "1ms", "elections"),
        ("election", "0ms", "`min` must be greater than 0"),
        ("election", "2s", "the range is empty"),
    ] {
        let limit = json!({ "timer": timer, "min": min, "max": "1s" });
        let steps = json!([{ "at": "1ms", "do": { "shorten": limit } }]);
        let request = json!({ "scenario": source("raft-elect"), "title": "t", "steps": steps });
        let answer = what_if::answer(&json!({ "futures": request }).to_string());
        let answer: Value = answer.parse().unwrap();
        assert!(answer["error"].as_str().unwrap().contains(complaint), "{answer}");
    }
}

/// The request of the laboratory. The run goes on past the time `end`, unless that is zero.
fn play(scenario: &str, steps: &Value, end: Instant) -> Value {
    json!({ "play": {
        "scenario": scenario, "title": "Experiment", "steps": steps,
        "skipsLaterSteps": false, "past": end.nanos(), "around": 0,
    } })
}

fn played_run(answer: &Value) -> Value {
    answer["run"].as_str().unwrap().parse().unwrap()
}

/// A scenario of three seconds, in which a client writes once.
fn one_write(protocol: &str) -> Value {
    let write = json!({ "client": "c1", "operation": { "write": { "key": "x", "value": 7 } } });
    json!({
        "format": 2, "name": "test", "family": "tests", "title": "Test", "lesson": "Test",
        "systems": [{ "name": protocol, "protocol": protocol }],
        "nodes": [
            { "name": "c1", "role": { "client": {} } },
            { "count": 6, "prefix": "n", "role": { "server": {} } },
        ],
        "duration": "3s",
        "steps": [{ "at": "2500ms", "do": { "client": write } }],
    })
}

#[test]
fn saved_scenario_repeats_the_played_run() {
    let [original, changed] = [json!([]), crash("60ms", "n1")].map(|steps| {
        let answer = ask(&play(source("raft-fault-budget"), &steps, Instant::ZERO));
        let repeated = ask(&json!({ "digest": { "scenario": answer["scenario"] } }));
        assert_eq!(played_run(&answer)["digest"], repeated["digest"]);
        repeated
    });
    assert_ne!(original, changed);
}

#[test]
fn played_run_names_its_violations() {
    let is_violated = |name: &str| {
        let answer = ask(&play(source(name), &json!([]), Instant::ZERO));
        let guarantees = answer["guarantees"].as_array().unwrap();
        guarantees.iter().any(|guarantee| guarantee["violation"]["why"].is_string())
    };
    assert!(is_violated("pb-async-loss") && !is_violated("raft-elect"));
}

#[test]
fn error_in_a_played_scenario_has_its_line() {
    let request = play("{\n\n?", &json!([]), Instant::ZERO);
    let answer: Value = what_if::answer(&request.to_string()).parse().unwrap();
    assert_eq!(answer["line"], 3, "{answer}");
}

#[test]
fn longer_run_keeps_its_random_faults() {
    for chaos in [json!({}), json!({ "from": "1s" }), json!({ "until": "2s" })] {
        let mut file = one_write("raft");
        file["chaos"] = chaos;
        let original = trace(&file.to_string());
        let longer = saved(&ask(&play(&file.to_string(), &json!([]), at(4_000))));
        assert!(longer.end > at(4_000));
        assert!(past(&longer, original.end) == past(&original, original.end), "{file}");
    }
}

#[test]
fn node_of_redis_cluster_shows_its_values() {
    let file = one_write("redis-cluster").to_string();
    let recorded = trace(&file);
    let mut rows = recorded.variables().iter().flat_map(|variables| &variables.rows);
    assert!(rows.any(|row| row.name == "values" && row.value == "x=7"));
    let answer = ask(&play(&file, &json!([]), Instant::ZERO));
    assert!(answer["run"].as_str().unwrap().contains("\"values\""));
}

#[test]
fn restarted_node_shows_its_memory_again_even_if_that_is_unchanged() {
    let mut file = one_write("three-phase-commit");
    file["nodes"] = json!([
        { "name": "c1", "role": { "client": {} } },
        { "name": "co", "role": { "coordinator": {} } },
        { "count": 2, "prefix": "p", "role": { "participant": {} } },
    ]);
    file["steps"] = json!([
        { "at": "10ms", "do": file["steps"][0]["do"] },
        { "at": "1s", "lasts": "1s", "do": { "crash": { "node": "p1" } } },
    ]);
    let recorded = trace(&file.to_string());
    let node = recorded.node_list.find("p1");
    let view_at = |millis| {
        let mut own = recorded.events.iter().filter(|it| it.node == node && it.at <= at(millis));
        &own.rfind(|it| matches!(it.what, EventKind::Viewed(_))).unwrap().what
    };
    assert_ne!(view_at(500), view_at(1_500));
    assert_eq!(view_at(500), view_at(2_500));
}
