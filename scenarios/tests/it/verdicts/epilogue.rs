//! A script ends with an epilogue, which checks that the system recovers.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::path::Path;

use reports::findings::{Subject, Weight};
use scenarios::registry::shipped;
use scenarios::{prepare, run};
use serde_json::{Value, json};
use sim_engine::{Recording, Rng, RngPurpose, Status};

use crate::support::folder::Folder;
use crate::support::scripts::pick;
use crate::support::selection::sample;

/// A folder with one file of `testdata/recovery`.
pub(super) fn folder_with(name: &str) -> Folder {
    let cases = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/testdata/recovery");
    let folder = Folder::new("recovery");
    folder.file(name, &std::fs::read_to_string(cases.join(name)).unwrap());
    folder
}

fn run_file(file: &Value, seed: u64, recording: Recording) -> scenarios::Run {
    let scenario = shipped().parse("f.json", &file.to_string()).unwrap();
    let prepared = prepare(&scenario, scenario.systems()[0], None).unwrap();
    run(&prepared, seed, recording)
}

fn status_of(run: &scenarios::Run, invariant: &str) -> Status {
    run.outcome.invariants.iter().find(|result| result.name == invariant).unwrap().status()
}

/// Why a run has ended stuck, if it has that remark.
fn why_stuck(run: &scenarios::Run) -> Option<&str> {
    let mut findings = run.findings.iter();
    findings.find(|it| it.subject == Subject::EndedStuck).map(|it| it.name.as_str())
}

fn script(protocol: &str, fault: &Value) -> Value {
    json!({ "protocol": protocol, "steps": [{ "at": "30s", "do": fault }] })
}

#[test]
fn a_failed_recovery_is_explained_drawn_minimized_and_replayed() {
    let folder = folder_with("two-leaders.json");

    let (code, out, _) = folder.texts("two-leaders.json --out run");
    assert_eq!(code, 1, "{out}");
    assert!(out.contains("n3 follows no leader") && out.contains("At the time limit"), "{out}");
    let figure = std::fs::read_to_string(folder.0.join("run/zab/figure.svg")).unwrap();
    assert!(figure.contains("servers-rejoin") && figure.contains("50 s"));

    assert!(folder.run("shrink two-leaders.json --seed 42 --out small.json").status.success());
    let (code, out, _) = folder.texts("replay small.json --no-files");
    assert_eq!(code, 1, "{out}");
    assert!(out.contains("`servers-rejoin` is violated again"), "{out}");

    assert!(folder.run("two-leaders.json --no-files --set mutant=null").status.success());
    assert!(folder.run("two-leaders.json --no-files --set epilogue=null").status.success());
}

#[test]
fn the_epilogue_changes_nothing_but_the_liveness_verdicts() {
    for protocol in ["raft", "zab", "sentinel", "kafka", "2pc"] {
        let mut file = script(protocol, &json!({ "crash": "leader" }));
        file["workload"] = json!({});
        let with = run_file(&file, 3, Recording::Everything);
        file["epilogue"] = Value::Null;
        let without = run_file(&file, 3, Recording::Everything);

        assert!(with.trace.epilogue().is_some() && without.trace.epilogue().is_none());
        assert_eq!(with.trace.events.len(), without.trace.events.len(), "{protocol}");

        let mut outcome = with.outcome;
        outcome.invariants.clone_from(&without.outcome.invariants);
        outcome.end = None;
        assert_eq!(outcome, without.outcome, "{protocol}");
    }
}

#[test]
fn systems_are_judged_while_one_server_is_lost() {
    for (protocol, server, property) in [
        ("raft", "leader", "operations-succeed"),
        ("zookeeper", "leader", "operations-succeed"),
        ("kafka", "leader", "operations-succeed"),
        ("elasticsearch", "leader", "operations-succeed"),
        ("primary-backup", "leader", "operations-succeed"),
        ("redlock", "redis1", "lock-liveness"),
    ] {
        for fault in ["crash", "pause", "isolate"] {
            let run = run_file(&script(protocol, &json!({ fault: server })), 1, Recording::Nothing);

            assert_eq!(status_of(&run, property), Status::Held, "{protocol} {fault}");
            assert_eq!(why_stuck(&run), None, "{protocol} {fault}");
        }
    }
}

#[test]
fn a_run_that_ends_stuck_names_the_lost_servers() {
    for (protocol, fault, reason) in [
        ("raft", json!({ "crash": ["n1", "n2"] }), "two of three servers are still down"),
        ("zab", json!({ "pause": ["n1", "n2"] }), "two of three servers are still paused"),
        ("primary-backup", json!({ "isolate": "manager" }), "manager is still cut off"),
        ("redis", json!({ "crash": "redis1" }), "redis1 is still down"),
        ("lock", json!({ "crash": "redis" }), "redis is still down"),
    ] {
        for seed in 0..5 {
            let run = run_file(&script(protocol, &fault), seed, Recording::Nothing);

            assert_eq!(run.unmet(), [""; 0], "{protocol}");
            assert_eq!(why_stuck(&run), Some(reason), "{protocol} {seed}");
        }
    }
}

#[test]
fn the_last_line_tells_a_sound_script_from_one_that_cannot_recover() {
    let (code, out, _) = folder_with("one-crash.json").texts("test one-crash.json --no-files");
    assert_eq!((code, out.lines().last()), (0, Some("1 passed, 0 failed")));

    let (code, out, _) = folder_with("two-crashes.json").texts("test two-crashes.json --no-files");
    let remark = "100 runs that ended stuck (two of three servers are still down)";
    assert!(code == 0 && out.contains(remark), "{out}");
}

#[test]
fn a_client_that_is_pinned_to_a_lost_server_only_gets_a_remark() {
    for protocol in ["zab", "kafka"] {
        let mut file = script(protocol, &json!({ "crash": "n2" }));
        let scenario = shipped().parse("f.json", &file.to_string()).unwrap();
        file["nodes"] = scenario.value()["nodes"].clone();
        file["nodes"][0]["role"]["client"] = json!({ "contact": "n2", "keeps_contact": true });

        let run = run_file(&file, 0, Recording::Nothing);
        assert_eq!(run.unmet(), [""; 0], "{protocol}");
        assert_eq!(why_stuck(&run), Some("c1 is pinned to a lost server"), "{protocol}");
    }
}

#[test]
fn clients_that_never_try_another_server_are_blamed_on_their_settings() {
    let mut file = script("quorum-primary", &json!({ "crash": "n1" }));
    let causes = |file: &Value| -> Vec<String> {
        let findings = (0..20).flat_map(|seed| run_file(file, seed, Recording::Nothing).findings);
        findings.filter(|it| it.weight == Weight::Fails).map(|it| it.setting.unwrap()).collect()
    };
    assert_eq!(causes(&file), [""; 0]);

    file["config"] = json!({ "client_retry": "500ms", "client_give_up": "500ms" });
    assert!(causes(&file).iter().any(|why| why.contains("`client_")), "{:?}", causes(&file));
}

#[test]
fn a_crashed_client_of_redis_cluster_is_not_taken_for_a_master() {
    let run = run_file(&script("redis-cluster", &json!({ "crash": "c1" })), 0, Recording::Nothing);
    assert_eq!(run.unmet(), [""; 0]);
}

#[test]
fn a_known_limit_in_the_epilogue_fails_unless_the_file_accepts_it() {
    let mut file = json!({
        "protocol": "2pc", "duration": "1100ms",
        "steps": [
            { "at": "1s", "do": { "write": { "key": "x", "value": 1 } } },
            { "when": { "fact": "prepared" }, "do": { "crash": "co" } },
        ],
    });
    let weight = |file: &Value| {
        let run = run_file(file, 0, Recording::Nothing);
        let mut findings = run.findings.iter();
        findings.find(|it| it.subject == Subject::Violation).map(|it| it.weight)
    };
    assert_eq!(weight(&file), Some(Weight::Fails));

    file["expect"] = json!({ "exemptions": ["non-blocking"] });
    assert_eq!(weight(&file), Some(Weight::Counted));
}

#[test]
fn a_refused_command_fails_only_a_file_without_expectations() {
    let folder = folder_with("refusal-expected.json");
    for command in ["run", "sweep", "test"] {
        let words = format!("{command} refusal-expected.json --no-files");

        let (code, out, _) = folder.texts(&words);
        assert!(code == 0 && out.contains("with a refused command (steps[3])"), "{out}");

        let (code, out, _) = folder.texts(&format!("{words} --set expect={{exemptions:true}}"));
        assert!(code == 1 && out.contains("had no effect"), "{out}");
    }
}

#[test]
fn a_wipe_of_a_running_node_is_not_reported_as_done() {
    let file = script("raft", &json!({ "wipe-disk": "a follower" }));
    let (code, out, _) = Folder::new("wipe").file("f.json", &file.to_string()).texts("f.json");

    assert!(code == 1 && out.contains("`crash`") && !out.contains("is erased"), "{out}");
}

/// A script with up to three faults. It ends all of them if `is_healed`.
fn generate(system: &str, number: u64, is_healed: bool) -> Value {
    let usual = shipped().parse("f.json", &json!({ "protocol": system }).to_string()).unwrap();
    let nodes = partitura::internal::check::nodes_of(&usual.file, 0).unwrap();
    let servers = nodes.iter().filter(|node| node.role.get("client").is_none());
    let servers: Vec<&str> = servers.map(|node| node.name.as_str()).collect();
    let unit = (usual.file.duration.as_millis() / 6).max(300);

    let mut rng = Rng::new(number, RngPurpose::Settings, 0);
    let mut steps = Vec::new();
    let mut now = 2 * unit;
    let count = 1 + rng.below(3);
    for position in 1..=count {
        let fault = pick(&mut rng, &["crash", "isolate", "pause"]);
        let lasts = unit * pick(&mut rng, &[1, 2, 4]);
        let mut step =
            json!({ "at": format!("{now}ms"), "do": { fault: pick(&mut rng, &servers) } });
        if is_healed || position < count {
            step["lasts"] = json!(format!("{lasts}ms"));
        }
        step["may_miss"] = json!(true);
        steps.push(step);
        now += lasts + unit;
    }

    // Paxos and gossip have nothing to recover unless they are given work first.
    let work = match system {
        "paxos" => Some(json!({ "node": "proposer", "command": { "propose": {} } })),
        "gossip" => Some(json!({ "node": "n1", "command": { "update": {} } })),
        _ => None,
    };
    steps.splice(..0, work.map(|admin| json!({ "at": "100ms", "do": { "admin": admin } })));
    json!({ "protocol": system, "steps": steps })
}

#[test]
fn sampled_correct_protocols_recover_from_generated_scripts() {
    let deployments: Vec<Value> =
        serde_json::from_str(include_str!("../../../deployments.json")).unwrap();
    let systems = deployments.iter().map(|deployment| deployment["names"][0].as_str().unwrap());
    let (scripts, seeds) = sample((70, 2), (400, 20));
    let mut unjudged = Vec::new();

    for (number, system) in (0..scripts).zip(systems.cycle()) {
        let is_healed = number % 2 == 0;
        let mut file = generate(system, number, is_healed);
        for seed in 0..seeds {
            let with = run_file(&file, seed, Recording::Nothing);
            file["epilogue"] = Value::Null;
            let without = run_file(&file, seed, Recording::Nothing);
            file.as_object_mut().unwrap().remove("epilogue");

            assert!(
                with.unmet().len() <= without.unmet().len(),
                "{file} {seed}: {:?}",
                with.unmet()
            );
            let held = |run: &scenarios::Run| {
                run.outcome.invariants.iter().filter(|it| it.status() == Status::Held).count()
            };
            if is_healed && (why_stuck(&with).is_some() || held(&with) <= held(&without)) {
                unjudged.push(format!("{file} {seed}"));
            }
        }
    }

    let healed_runs = usize::try_from(scripts * seeds / 2).unwrap();
    assert!(unjudged.len() * 20 <= healed_runs, "{unjudged:#?}");
}
