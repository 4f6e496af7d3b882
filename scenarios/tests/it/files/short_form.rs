//! The short form of a scenario: its shorthands, what it assumes, and its messages.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::shipped;
use scenarios::{Scenario, prepare, run};
use serde_json::{Value, json};
use sim_engine::Recording;

use crate::support::folder::{Folder, assert_result};

const SIX_LINES: &str = r#"{ "protocol": "raft", "nodes": 3,
  "steps": [
    { "at": "1s", "do": { "write": { "key": "x", "value": 1 } } },
    { "at": "2s", "do": { "crash": "leader" } },
    { "at": "4s", "do": { "read": { "key": "x" } } } ],
  "expect": { "operations": { "ok": 2 } } }"#;

fn parsed(text: &str) -> Scenario {
    shipped().parse("my file.json", text).unwrap_or_else(|problem| panic!("{problem}"))
}

fn changed(sets: &[&str]) -> Value {
    parsed(SIX_LINES).with_sets(sets).unwrap().value().clone()
}

#[test]
fn a_write_survives_the_crash_of_the_leader_in_each_system() {
    for protocol in ["raft", "zab", "sentinel", "redis-cluster", "2pc", "3pc", "kafka"] {
        let text = SIX_LINES.replace("raft", protocol);
        let scenario = parsed(&text).with_sets(&["expect.replies=[{to:read,is:1}]"]).unwrap();
        let prepared = prepare(&scenario, protocol, None).unwrap();
        for seed in (0..10).chain([scenario.seed()]) {
            assert_eq!(
                run(&prepared, seed, Recording::Nothing).unmet(),
                [""; 0],
                "{protocol} {seed}"
            );
        }
    }
}

#[test]
fn a_protocol_and_a_fault_are_a_sweep_with_a_checked_recovery() {
    let folder = Folder::new("short-chaos");
    for protocol in crate::support::selection::protocols().map(|protocol| protocol.name) {
        let mut file =
            json!({"protocol": protocol, "chaos": "crash", "expect": {"exemptions": true}});
        if protocol == "quorum" {
            file["config"] = json!({"reads": "write-back"});
        }
        folder.file("s.json", &file.to_string());
        let (code, out, notes) = folder.texts("sweep s.json --seeds 4 --no-files --format json");
        assert!(code == 0 && !out.contains("ended_stuck"), "{protocol}: {notes}{out}");
    }
}

#[test]
fn each_shorthand_has_its_long_form() {
    let request = |client, operation| json!({"client": {"client": client, "operation": operation}});
    for (short, long) in [
        (json!("heal"), json!({"heal": {}})),
        (json!("restart"), json!({"restart": {"node": "all nodes"}})),
        (json!({"pause": ["n1", "n2"]}), json!({"pause": {"node": ["n1", "n2"]}})),
        (json!({"loss": "5%"}), json!({"loss": {"rate": "5%"}})),
        (json!({"isolate": "leader"}), json!({"partition": {"groups": [["leader"], ["rest"]]}})),
        (
            json!({"partition": [["n1"], ["n2", "rest"]]}),
            json!({"partition": {"groups": [["n1"], ["n2", "rest"]]}}),
        ),
        (json!({"read": "x"}), request("c1", json!({"read": {"key": "x"}}))),
        (
            json!({"read": {"key": "x", "client": "c2"}}),
            request("c2", json!({"read": {"key": "x"}})),
        ),
        (json!({"release": "door"}), request("c1", json!({"release": {"lock": "door"}}))),
        (json!({"release": {"count": 1}}), json!({"release": {"count": 1}})),
    ] {
        let scenario =
            parsed(&json!({"protocol": "raft", "steps": [{"at": "1s", "do": short}]}).to_string());
        assert_eq!(scenario.value()["steps"][0]["do"], long);
        prepare(&scenario, "raft", None).unwrap();
    }
}

#[test]
fn each_fault_that_needs_one_field_takes_its_value_alone() {
    let schema = shipped().long_schema();
    let faults = &schema["$defs"]["Fault"];
    let mut tried = 0;
    let branches = faults["anyOf"].as_array().unwrap().iter();
    let branches = branches.flat_map(|it| {
        it["anyOf"]
            .as_array()
            .or(it["oneOf"].as_array())
            .map_or(std::slice::from_ref(it), Vec::as_slice)
    });
    for branch in branches {
        let (name, fault) = branch["properties"].as_object().unwrap().iter().next().unwrap();
        let mut needed: Vec<&str> =
            fault["required"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
        needed.extend(fault["properties"].get("node").map(|_| "node"));
        let value = match needed[..] {
            ["rate"] => json!("5%"),
            ["takes"] => json!("5ms"),
            ["bytes_per_second"] => json!(1_000),
            [_] => json!("n1"),
            _ => continue,
        };
        parsed(
            &json!({"protocol": "raft", "steps": [{"at": "1s", "do": {name: value}}]}).to_string(),
        );
        tried += 1;
    }
    assert!(tried >= 20, "{tried}");
}

#[test]
fn assumptions_follow_a_change() {
    assert_eq!(changed(&[])["name"], "my-file");
    assert_eq!(changed(&[])["duration"], "7s");
    assert_eq!(changed(&["steps.2.at=20s"])["duration"], "23s");
    assert_eq!(changed(&["duration=7s", "steps.2.at=5s"])["duration"], "7s");
    assert_eq!(changed(&["nodes=5"])["nodes"][1]["count"], 5);
    assert_eq!(
        changed(&["steps.0.do.write.value=9"])
            .pointer("/steps/0/do/client/operation/write/value")
            .unwrap(),
        9
    );
    assert_eq!(changed(&["steps.1.do.crash=n2"])["steps"][1]["do"]["crash"]["node"], "n2");
    assert_eq!(changed(&["protocol=sentinel", "protocol=raft"]), changed(&[]));
    let real_name =
        changed(&["protocol=sentinel", "config.down-after-milliseconds=5000", "seed=1"]);
    assert_eq!(real_name["systems"][0]["config"]["sentinel"]["down_after"], "5s");
}

#[test]
fn a_change_takes_a_path_of_either_form() {
    let long = parsed(&changed(&[]).to_string());
    for (short, same) in [
        ("nodes.server=5", "nodes=5"),
        ("nodes.servers=5", "nodes.1.count=5"),
        ("steps.0.do.write.client=c2", "steps.0.do.client.client=c2"),
        ("mutant=no-log-check", "systems.0.mutant=no-log-check"),
    ] {
        assert_eq!(changed(&[short]), changed(&[same]), "{short}");
        let [one, other] = [short, same].map(|set| long.clone().with_sets(&[set]).unwrap());
        assert_eq!(one.value(), other.value(), "{short}");
    }
    assert_eq!(changed(&["nodes=5", "nodes.client=2"])["nodes"][1]["count"], 5);

    let chaos = parsed(include_str!("../../../templates/chaos/raft.json"));
    let larger = chaos.clone().with_sets(&["nodes.server=5"]).unwrap();
    assert_eq!(larger.value()["nodes"][0]["count"], 3);
    assert_eq!(larger.value()["nodes"][1]["count"], 5);
    for scenario in [chaos, long] {
        scenario.with_sets(&["nodes.broker=5"]).unwrap_err();
    }
}

#[test]
fn the_expanded_file_has_the_same_run_and_assumes_nothing() {
    let folder = Folder::new("short-expanded");
    folder.file("short.json", &SIX_LINES.replace("raft", "sentinel"));
    folder.file("long.json", &folder.texts("show short.json --expanded").1);
    let [short, long] = ["short", "long"]
        .map(|name| folder.texts(&format!("{name}.json --no-files --format json")));
    let digest = |out: &str| out.parse::<Value>().unwrap()[0]["digest"].to_string();
    assert_eq!(digest(&short.1), digest(&long.1));
    assert!(
        short.2.contains("redis2 redis3 (replica") && !short.2.contains("format"),
        "{}",
        short.2
    );
    assert_eq!(long.2, "");
}

#[test]
fn a_failure_file_has_the_long_form() {
    let folder = Folder::new("short-failure");
    folder.file("s.json", r#"{"protocol": "raft", "chaos": ["crash", "partition"]}"#);
    folder.run("sweep s.json --seeds 20 --mutant no-log-check --fail-fast --out out");
    let name = folder.names("out/failures").into_iter().find(|it| it.contains(".json")).unwrap();
    let text = std::fs::read_to_string(folder.0.join("out/failures").join(name)).unwrap();
    let run = &text.parse::<Value>().unwrap()["run"];
    assert_eq!(parsed(&run.to_string()).without_epilogue().value(), run);
}

#[test]
fn independent_mistakes_are_reported_together_where_they_were_typed() {
    let folder = Folder::new("short-mistakes");
    let text = SIX_LINES
        .replace(": 1 }", r#": "one" }"#)
        .replace("leader", "leder")
        .replace("operations", "ops");
    let (code, _, errors) = folder.file("s.json", &text).texts("s.json");
    assert_eq!(
        (code, errors.matches("error: ").count(), errors.matches("hint: ").count()),
        (2, 3, 3),
        "{errors}"
    );
    for place in [
        "s.json:3:59: `steps[0].do.write.value`",
        "s.json:4:36: `steps[1].do.crash`",
        "s.json:6:15",
    ] {
        assert!(errors.contains(place), "{place}: {errors}");
    }
}

#[test]
fn a_message_says_what_to_write() {
    let folder = Folder::new("short-messages");
    for (old, new, code, part) in [
        ("raft", "quorum", 2, "`quorum` has no leader hint: name a node"),
        ("raft", "lock", 2, "take no operations"),
        ("3,", "3，", 2, "replace `，` (U+FF0C) by `,`"),
        (
            r#""raft", "nodes": 3"#,
            r#""redis", "nodes": [{"count": 2, "role": "replica"},
                {"name": "c", "role": "client"}]"#,
            2,
            "replica_of",
        ),
        (r#""2s""#, r#""1ms""#, 1, "`steps[1]` comes before the first leader is elected"),
        ("raft", "xa", 0, "protocol=two-phase-commit"),
    ] {
        assert_result(folder.file("s.json", &SIX_LINES.replace(old, new)), "s.json", code, part);
    }
}

#[test]
fn a_command_alone_goes_to_the_leader() {
    let file = changed(&["steps.1.do={admin:transfer to n2}"]);
    assert_eq!(file["steps"][1]["do"]["admin"]["node"], "leader");
}

#[test]
fn a_guessed_field_gets_the_real_one() {
    let folder = Folder::new("guessed");
    for (file, hint) in [
        (r#"{"protocl": "raft"}"#, "did you mean `protocol`?"),
        (r#"{"protocol": "quorum", "config": {"w": 1}}"#, "did you mean `write_quorum`?"),
        (r#"{"protocol": "cassandra", "config": {"n": 5}}"#, "each node is a replica"),
        (
            r#"{"protocol": "zab", "steps": [{"do": {"read": {"key": "x", "to": "n2"}}}]}"#,
            "contact",
        ),
    ] {
        assert_result(folder.file("a.json", file), "a.json", 2, hint);
    }
}

#[test]
fn a_partition_that_forgets_the_client_gets_a_note() {
    let folder = Folder::new("forgotten-client");
    for (groups, is_forgotten) in [
        (r#"[["n1"], ["n2", "n3"]]"#, true),
        (r#"[["n1"], ["n2", "n3", "c1"]]"#, false),
        (r#"[["n1"], ["n2", "n3"], ["c1"]]"#, false),
        (r#"[["n1"]]"#, false),
    ] {
        let file = SIX_LINES.replace(r#""crash": "leader""#, &format!(r#""partition": {groups}"#));
        let output = folder.file("s.json", &file).command("s.json --no-files").output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(text.contains("`c1` is in no group"), is_forgotten, "{groups}: {text}");
    }
}

#[test]
fn a_short_fault_only_gets_a_note_if_no_failover_follows() {
    let folder = Folder::new("short-fault");
    for (fault, fails_over) in [("crash", true), ("isolate", false)] {
        let steps = json!([
            { "at": "2s", "do": { fault: "leader" }, "lasts": "3s" },
            { "at": "12s", "do": { "read": "x" } },
        ]);
        let file = json!({ "protocol": "kafka", "steps": steps }).to_string();

        let output = folder.file("s.json", &file).command("s.json --no-files").output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(text.contains("n2 leads p0"), fails_over, "{text}");
        assert_eq!(text.contains("for a failover, wait longer"), !fails_over, "{text}");
    }
}
