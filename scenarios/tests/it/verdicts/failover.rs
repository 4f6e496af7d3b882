//! A test fails if a change costs the failover, and each remark in its last line leads somewhere.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::epilogue::folder_with;
use crate::support::folder::Folder;

/// A change of the file of `new TEMPLATE --chaos`.
#[derive(Debug, Deserialize)]
struct Edit {
    template: String,
    set: Map<String, Value>,
    /// What the failure must name. An edit without it is harmless.
    names: Option<String>,
}

fn template(system: &str) -> Folder {
    let folder = Folder::new("failover");
    assert!(folder.run(&format!("new {system} --chaos --out f.json")).status.success());
    folder
}

fn read(folder: &Folder, name: &str) -> String {
    std::fs::read_to_string(folder.0.join(name)).unwrap()
}

#[test]
fn edits_that_cost_the_failover_fail_and_name_their_cause() {
    let edits: Vec<Edit> =
        serde_json::from_str(include_str!("../../testdata/recovery/edits.json")).unwrap();

    for edit in edits {
        let folder = template(&edit.template);
        let mut command = folder.command("test f.json --seeds 10 --no-files --format json");
        for (path, value) in &edit.set {
            let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            command.arg("--set").arg(format!("{path}={value}"));
        }
        let output = command.output().unwrap();
        let verdict: Value = serde_json::from_slice(&output.stdout).unwrap();

        let code = i32::from(edit.names.is_some());
        assert_eq!(output.status.code(), Some(code), "{edit:?}: {verdict}");
        let why = verdict["problems"][0]["why"].to_string();
        let is_named = |cause: &String| why.contains(cause) && why.contains("`survives` allows");
        assert!(edit.names.as_ref().is_none_or(is_named), "{edit:?}: {why}");
    }
}

#[test]
fn a_slow_failover_is_explained_everywhere_and_can_be_replayed() {
    let folder = template("sentinel");
    let changed = "f.json --set config.sentinel.down_after=30s";
    let mut command = folder.command(&format!("test {changed} --seeds 4 --junit junit.xml"));
    command.env("GITHUB_ACTIONS", "true").env("GITHUB_STEP_SUMMARY", "table.md");
    let output = command.output().unwrap();
    assert_eq!(output.status.code(), Some(1));

    let out = String::from_utf8(output.stdout).unwrap();
    for text in [out, read(&folder, "junit.xml"), read(&folder, "table.md")] {
        for part in ["without redis1", "allows 8 s", "milliseconds 30000", "--lose redis1 --seed 0"]
        {
            assert!(text.contains(part), "{part}: {text}");
        }
    }

    let (code, out, _) = folder.texts(&format!("{changed} --lose redis1 --seed 0 --out lost"));
    assert!(code == 1 && out.contains("down-after-milliseconds 30000"), "{out}");
    assert!(read(&folder, "lost/redis-sentinel/figure.svg").contains("redis1"));
    assert!(folder.run("f.json --lose redis1 --seed 0 --no-files").status.success());
}

#[test]
fn only_the_first_shard_runs_the_losses_and_merge_keeps_their_result() {
    let folder = template("etcd");
    let codes = [1, 2].map(|shard| {
        let words = format!("test f.json --set nodes.server=2 --seeds 40 --shard {shard}/2 -o out");
        folder.run(&words).status.code()
    });
    assert_eq!(codes, [Some(1), Some(0)]);

    let (code, out, _) = folder.texts("merge out/summary-1-of-2.json out/summary-2-of-2.json");
    assert!(code == 1 && out.matches("without n1").count() == 1, "{out}");
}

#[test]
fn exceptions_skip_roles_nodes_and_their_places() {
    let nodes = json!([
        { "name": "c1", "role": "client" },
        { "names": ["n1", "n2"], "role": "server", "place": "east" },
        { "name": "n3", "role": "server", "place": "west" },
    ]);
    for (except, code, part) in [
        (json!([]), 1, "without east"),
        (json!(["west"]), 1, "without east"),
        (json!(["east"]), 0, ""),
        (json!(["n1"]), 0, ""),
        (json!(["server"]), 2, "leaves no server"),
        (json!(["eats"]), 2, "east"),
    ] {
        let demand = json!({ "survives": { "within": "3s", "except": except } });
        let file = json!({ "protocol": "raft", "nodes": nodes, "expect": demand });
        let folder = Folder::new("except");

        let (actual, out, errors) = folder.file("f.json", &file.to_string()).texts("test f.json");
        assert!(actual == code && (out + &errors).contains(part), "{except}: {actual} {errors}");
    }
}

#[test]
fn a_system_without_operations_cannot_promise_to_survive() {
    let file = json!({ "protocol": "gossip", "expect": { "survives": { "within": "3s" } } });
    let (code, _, notes) = Folder::new("idle").file("f.json", &file.to_string()).texts("f.json");

    assert!(code == 2 && notes.contains("no client has operations"), "{notes}");
}

#[test]
fn the_templates_of_raft_and_etcd_pass_without_harm() {
    for system in ["raft", "etcd"] {
        let (code, out, _) = template(system).texts("test f.json --no-files");

        // A few wide seeds remove one server and lose another, so they end stuck.
        let mut remarks = out.lines().last().unwrap().split(" · ").skip(1);
        assert!(code == 0 && remarks.all(|remark| remark.contains("ended stuck")), "{out}");
    }
}

#[test]
fn a_remark_names_a_seed_that_shows_it_and_can_be_explained() {
    let folder = template("waro");
    let (_, out, _) = folder.texts("test f.json --seeds 20 --out out");
    let (_, remark) = out.split_once("a stale read").unwrap();
    let (_, example) = remark.split_once("such as seed ").unwrap();
    let seed = example.split_whitespace().next().unwrap();

    let (_, single, _) = folder.texts(&format!("f.json --no-files --seed {seed}"));
    assert!(single.contains("1 run with a stale read"), "{single}");
    assert!(read(&folder, "out/report.html").contains(&format!("such as seed {seed}")));

    for words in [
        "accepted violation",
        "stale read",
        "unserved clients",
        "unserved",
        "missed expectation",
        "unchecked expectation",
        "ended stuck",
        "refused command",
    ] {
        assert!(folder.command("explain").arg(words).output().unwrap().status.success(), "{words}");
    }
}

#[test]
fn harm_that_no_invariant_forbids_is_in_the_result() {
    for (file, options, code, part) in [
        ("slow-failover.json", "", 0, "the longest outage lasted 2 min"),
        ("slow-failover.json", "--set expect.measurements.unavailable.max=10s", 1, "at most 10 s"),
        ("short-lock.json", "", 0, "unserved clients (jobs)"),
        ("dead-listed.json", "", 0, "unserved clients (lookups)"),
        ("no-faults.json", "", 3, "no random fault fits into the run"),
        ("no-faults.json", "--set duration=600s", 1, "`unavailable`"),
    ] {
        let words = format!("test {file} --seeds 3 --no-files {options}");
        let (actual, out, _) = folder_with(file).texts(words.trim_end());

        let out = out.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(actual == code && out.contains(part), "{words}: {actual} {out}");
    }
}

#[test]
fn a_wide_seed_accepts_only_what_the_file_accepts() {
    let wide = json!({ "search": "wide", "kinds": ["crash", "partition"] });
    let weak = json!({ "write_quorum": 2, "read_quorum": 2, "reads": "write-back" });
    let quorum = |expect: Value| {
        json!({
            "protocol": "quorum", "nodes": 5, "config": weak, "chaos": wide, "expect": expect,
        })
    };
    let kafka = json!({
        "protocol": "kafka", "chaos": { "search": "wide", "kinds": ["partition"] },
        "expect": { "holds": ["acknowledged-writes-survive"] },
    });

    // Seed 6 is one to which the search adds faults.
    let one_seed = "f.json --seed 6 --no-files";
    let many_seeds = "sweep f.json --seeds 60 --no-files";
    for (file, words, code) in [
        (quorum(json!({})), one_seed, 1),
        (quorum(json!({ "exemptions": [] })), one_seed, 1),
        (quorum(json!({ "exemptions": true })), one_seed, 0),
        (quorum(json!({ "exemptions": true, "holds": ["regularity"] })), one_seed, 1),
        (kafka, many_seeds, 1),
    ] {
        let (actual, out, _) = Folder::new("rules").file("f.json", &file.to_string()).texts(words);
        assert_eq!(actual, code, "{file}: {out}");
    }
}

#[test]
fn a_weak_setting_is_not_called_a_known_limit() {
    let folder = template("quorum");
    let weakened = "f.json --set config.read_quorum=1";

    let (_, out, _) =
        folder.texts(&format!("sweep {weakened} --set expect.exemptions=true -o out"));
    assert!(out.contains("`read_quorum` settings") && !out.contains("known limit"), "{out}");

    assert!(folder.run(&format!("shrink {weakened} --seed 4 --out small.json")).status.success());
    let figure = read(&folder, "small.svg");
    assert!(figure.contains("read_quorum") && !figure.contains("known limit"));
}

#[test]
fn clock_faults_that_a_search_adds_do_not_fail_sentinel() {
    let (code, out, _) = folder_with("tilt.json").texts("tilt.json --seed 305 --no-files");
    assert!(code == 0 && out.contains("TILT mode"), "{out}");
}

#[test]
fn tilt_excuses_a_missing_failover_only_soon_after_a_pause() {
    let folder = Folder::new("failover-tilt");
    let script = r#"{"protocol": "sentinel", "duration": "25s", "steps": [
        {"at": "1s", "do": {"pause": "sentinel"}, "lasts": "3s"},
        {"at": "5s", "do": {"crash": "redis1"}}
    ], "epilogue": null, "expect": {"exemptions": ["failed-master-replaced"]}}"#;
    folder.file("f.json", script);

    let (code, out, _) = folder.texts("f.json --no-files");
    assert!(code == 0 && out.contains("takes no part in a failover"), "{out}");

    // The mutant has the same symptom, but long after the pause.
    let (code, out, _) = folder.texts("f.json --set duration=90s --mutant endless-tilt --no-files");
    assert!(code == 1 && out.contains("in TILT") && !out.contains("known limit"), "{out}");
}

/// A scenario, with the exit code of its test and some words of the output.
#[derive(Debug, Deserialize)]
struct Case {
    file: Value,
    #[serde(default)]
    code: i32,
    says: String,
}

fn assert_cases(cases: &str, seeds: u64) {
    for case in serde_json::from_str::<Vec<Case>>(cases).unwrap() {
        let folder = Folder::new("failover");
        folder.file("f.json", &case.file.to_string());

        let (code, out, _) = folder.texts(&format!("test f.json --seeds {seeds} --no-files"));
        let text = out.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(code == case.code && text.contains(&case.says), "{case:?}: {out}");
    }
}

#[test]
fn unusual_scripts_say_what_kept_them_from_recovering() {
    assert_cases(include_str!("../../testdata/recovery/unusual-scripts.json"), 20);
}

#[test]
fn losses_cover_data_centers_late_nodes_and_rare_writes() {
    assert_cases(include_str!("../../testdata/recovery/losses.json"), 2);
}
