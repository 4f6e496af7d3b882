//! A correct system passes in a file as a new user writes it: the template of `new`, with ordinary
//! settings and a short `chaos`. No file is adjusted to its result.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]
#![expect(clippy::print_stdout, reason = "the files that did not pass")]

use scenarios::family::JUDGED;
use scenarios::registry::shipped;
use scenarios::{prepare, run};
use serde_json::{Value, json};
use sim_engine::{Duration, Ending, InvariantKind, Operation, Outcome, Recording, Rng, RngPurpose};

use crate::support::folder::Folder;
use crate::support::selection::sample;

const MAIN_PROTOCOLS: [&str; 8] = [
    "raft",
    "zab",
    "redis-replication",
    "redis-sentinel",
    "redis-cluster",
    "two-phase-commit",
    "three-phase-commit",
    "quorum",
];

/// The default timeouts of a real system, and a run of some multiples of them, in milliseconds.
fn product(protocol: &str) -> Option<(Value, u64)> {
    Some(match protocol {
        "raft" => {
            let mut config = json!({"profile": "etcd", "heartbeat_interval": "100ms"});
            config["election_timeout"] = json!({"min": "1s", "max": "2s"});
            (config, 40_000)
        }
        "zab" => (json!({"tickTime": 2000, "initLimit": 10, "syncLimit": 5}), 120_000),
        "redis-replication" => (json!({"repl-timeout": 60}), 240_000),
        "redis-sentinel" => {
            (json!({"down-after-milliseconds": 30000, "failover-timeout": 180_000}), 300_000)
        }
        "redis-cluster" => (json!({"cluster": {"node_timeout": "15s", "replicas": 1}}), 180_000),
        "two-phase-commit" | "three-phase-commit" => {
            (json!({"vote_timeout": "1s", "doubt_timeout": "2s"}), 60_000)
        }
        "quorum" => (json!({"client_give_up": "2s", "read_repair": true}), 20_000),
        _ => return None,
    })
}

fn pick<T: Clone>(values: &[T], rng: &mut Rng) -> T {
    let index = rng.below(values.len().try_into().unwrap());
    values[usize::try_from(index).unwrap()].clone()
}

/// Gives the last group of nodes 3 to 7 members, counting a Redis master. Quorums stay majorities.
fn resize(file: &mut Value, protocol: &str, rng: &mut Rng) {
    let count = rng.between(3, 7);
    let group = file["nodes"].as_array_mut().unwrap().last_mut().unwrap();
    if protocol == "redis-replication" {
        group["names"] = (2..=count).map(|number| format!("redis{number}")).collect();
    } else {
        group["count"] = json!(count);
    }
    let config = &mut file["systems"][0]["config"];
    if protocol == "quorum" {
        config["write_quorum"] = json!(count / 2 + 1);
        config["read_quorum"] = json!(count / 2 + 1);
    } else if protocol == "redis-cluster" && count < 6 {
        config["cluster"]["replicas"] = json!(0);
    }
}

/// The operations of the template's workload or steps, during the whole run.
fn workload(template: &Value, every: Duration) -> Value {
    let mut load = json!({"clients": "client", "every": every, "keys": ["x"], "mix": {}});
    if let Some(own) = template["workload"].get(0) {
        for field in ["clients", "keys", "mix"] {
            if let Some(value) = own.get(field) {
                load[field] = value.clone();
            }
        }
    }
    for step in template["steps"].as_array().into_iter().flatten() {
        let operation = step["do"]["client"]["operation"].as_object();
        for name in operation.into_iter().flat_map(|it| it.keys()).filter(|it| *it != "custom") {
            load["mix"][name] = json!(1);
        }
    }
    if load["mix"] == json!({}) { json!([]) } else { json!([load]) }
}

fn plain_file(protocol: &str, number: u64, folder: &Folder) -> Value {
    let rng = &mut Rng::new(number, RngPurpose::Settings, 0);
    let template = folder.texts(&format!("new {protocol} --out -")).1;
    let mut file = shipped().parse("plain.json", &template).unwrap().value().clone();
    let of_template: Duration = file["duration"].as_str().unwrap().parse().unwrap();
    let mut millis = (of_template.as_millis() * pick(&[1, 3, 5], rng)).max(3_000);
    if let Some((config, duration)) = product(protocol) {
        if rng.chance(500_000) {
            file["systems"][0]["config"] = config;
            millis = duration;
        }
        resize(&mut file, protocol, rng);
    }
    let delays = [
        json!({"uniform": {"min": "200us", "max": "2ms"}}),
        json!({"log-normal": {"median": "500us", "p99": "3ms"}}),
        json!({"uniform": {"min": "10ms", "max": "40ms"}}),
        json!({"log-normal": {"median": "30ms", "p99": "70ms"}}),
    ];
    file["network"] =
        json!({"delay": pick(&delays, rng), "loss": pick(&["0%", "0%", "0.1%", "1%"], rng)});
    file["duration"] = json!(Duration::millis(millis));
    file["workload"] = workload(&file, Duration::millis(millis / pick(&[60, 200], rng)));
    let kinds: [&[&str]; 3] =
        [&["crash"], &["partition", "crash"], &["partition", "crash", "pause"]];
    file["chaos"] = json!({"kinds": pick(&kinds, rng)});
    if let Some(part) = pick(&[None, Some(4), Some(10)], rng) {
        file["chaos"]["within"] = json!(Duration::millis(millis / part));
    }
    // Without clients, the commands of the template are the work of the system.
    let has_workload = file["workload"] != json!([]);
    let is_command = |step: &Value| step["do"]["admin"].is_object() && step["at"].is_string();
    let steps = file["steps"].as_array().into_iter().flatten();
    file["steps"] = steps.filter(|step| !has_workload && is_command(step)).cloned().collect();
    file["expect"] = json!({"exemptions": true});
    file
}

/// Sweeps plain files, and returns how many have not passed. None may fail, and the advice for an
/// undecided one must decide it. Those of the main protocols must have advice.
fn undecided_files(protocols: &[&str], files: u64, seeds: u64) -> u64 {
    let folder = Folder::new("plain-files");
    let mut undecided = 0;
    let mut wrong = Vec::new();
    for (number, protocol) in (0..files).zip(protocols.iter().cycle()) {
        let file = plain_file(protocol, number, &folder).to_string();
        folder.file("plain.json", &file);
        let mut words = format!("sweep plain.json --seeds {seeds} --no-files");
        let (mut code, mut out, notes) = folder.texts(&words);
        if code != 0 {
            undecided += 1;
            println!("file {number}: {file}\n{out}{notes}");
        }
        if code == 3
            && let Some(advice) = out.split('`').find(|part| part.starts_with("--set "))
        {
            words = format!("{words} {advice}");
            (code, out, _) = folder.texts(&words);
            println!("{out}");
        }
        let is_only_undecided = code == 3 && !words.contains("--set");
        if code != 0 && (MAIN_PROTOCOLS.contains(protocol) || !is_only_undecided) {
            wrong.push(format!("file {number} of {protocol}: `{words}` exits with {code}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    undecided
}

#[test]
fn sampled_plain_files_of_the_main_protocols_pass() {
    let files = sample(24, 200);
    let undecided = undecided_files(&MAIN_PROTOCOLS, files, sample(10, 50));
    assert!(undecided <= files.div_ceil(20), "{undecided} of {files} files are undecided");
}

#[test]
fn sampled_plain_files_of_the_other_protocols_do_not_fail() {
    let mut others: Vec<&str> = JUDGED.iter().map(|judged| judged.protocol).collect();
    others.retain(|protocol| !MAIN_PROTOCOLS.contains(protocol));
    undecided_files(&others, sample(20, 100), sample(5, 20));
}

/// A plain file with a checked recovery. In two of three, all servers can be down at once.
fn harsh_file(protocol: &str, number: u64, folder: &Folder) -> Value {
    let mut file = plain_file(protocol, number, folder);
    let millis = file["duration"].as_str().unwrap().parse::<Duration>().unwrap().as_millis();
    file["chaos"]["until"] = json!(Duration::millis(millis / 2));
    file["chaos"]["within"] = json!(Duration::millis(millis / 2));
    if number % 3 == 1 {
        file["chaos"]["down_max"] = json!(20);
        file["chaos"]["every"] = json!(Duration::millis(millis / 100));
    } else if number % 3 == 2 {
        let groups = file["nodes"].as_array().unwrap().iter();
        let roles = groups.flat_map(|group| group["role"].as_object().unwrap().keys());
        let servers: Vec<&String> = roles.filter(|role| *role != "client").collect();
        let step = json!({
            "at": Duration::millis(millis / 3), "do": {"crash": {"nodes": servers}},
            "lasts": Duration::millis(millis / 10),
        });
        file["steps"].as_array_mut().unwrap().push(step);
    }
    file
}

/// True if the last reads or the last writes have all failed, and began after the faults.
fn ends_blocked(outcome: &Outcome, recovery: Duration) -> bool {
    const LAST: usize = 5;
    // A script that ends early shows nothing: all statements of a lost transaction fail, too.
    let last = outcome.history.operations.last();
    if last.is_none_or(|it| it.invoked_at.nanos() < recovery.as_nanos() * 3 / 2) {
        return false;
    }
    let late =
        outcome.history.operations.iter().filter(|it| it.invoked_at.nanos() > recovery.as_nanos());
    [true, false].into_iter().any(|wants_reads| {
        let alike =
            late.clone().filter(|it| matches!(it.operation, Operation::Read { .. }) == wants_reads);
        let ends = alike.filter_map(|record| record.ended.as_ref());
        ends.rev().take_while(|ended| !matches!(ended.ending, Ending::Ok(_))).count() >= LAST
    })
}

#[test]
fn sampled_a_system_that_stays_blocked_does_not_pass() {
    let folder = Folder::new("blocked-files");
    let mut blocked = 0;
    let mut passed = Vec::new();
    for protocol in JUDGED.iter().map(|judged| judged.protocol) {
        // Three-phase commit blocks after a total failure, so even a small sample has such runs.
        let is_known_to_block = protocol == "three-phase-commit";
        let (files, seeds) =
            if is_known_to_block { (12, 20) } else { (sample(3, 12), sample(4, 20)) };
        for number in 0..files {
            let file = harsh_file(protocol, number, &folder).to_string();
            let scenario = shipped().parse("plain.json", &file).unwrap();
            let prepared = prepare(&scenario, scenario.systems()[0], None).unwrap();
            let recovery = scenario.file.chaos.as_ref().unwrap().until.unwrap();
            for seed in 0..seeds {
                let run = run(&prepared, seed, Recording::Nothing);
                if !ends_blocked(&run.outcome, recovery) {
                    continue;
                }
                blocked += 1;
                let mut results = run.outcome.invariants.iter().zip(prepared.invariants);
                let has_known_limit = results.any(|(result, info)| {
                    info.kind == InvariantKind::Liveness && result.violation.is_some()
                });
                if run.is_met() && !has_known_limit {
                    println!("seed {seed} of {file}");
                    passed.push((protocol, number, seed));
                }
            }
        }
    }
    assert!(passed.is_empty(), "{passed:?}");
    assert!(blocked > 0, "no run was blocked");
}
