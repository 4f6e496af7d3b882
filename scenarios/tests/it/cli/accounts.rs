//! A verdict accounts for its input: each file is read, named as skipped, or refused.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

/// Raft under random faults, with enough time for the recovery.
pub(crate) fn orders() -> Value {
    json!({
        "format": 2, "name": "orders", "family": "own", "title": "Orders", "lesson": "A test.",
        "systems": [{"name": "raft", "protocol": "raft"}],
        "nodes": [{"count": 3, "role": {"server": {}}}, {"name": "c1", "role": {"client": {}}}],
        "duration": "3s",
        "workload": [
            {"clients": "c1", "every": "50ms", "keys": ["x"], "mix": {"read": 1, "write": 1}},
        ],
        "chaos": {"kinds": ["partition", "crash"], "until": "1s", "within": "2s"},
    })
}

/// Quorums that do not overlap, so that reads are stale.
pub(crate) fn payments() -> Value {
    let config = json!({"read_quorum": 1, "write_quorum": 1});
    json!({
        "format": 2, "name": "payments", "family": "own", "title": "Payments", "lesson": "A test.",
        "systems": [{"name": "quorum", "protocol": "quorum", "config": config}],
        "nodes": [
            {"count": 3, "role": {"replica": {}}},
            {"count": 3, "prefix": "c", "role": {"client": {}}},
        ],
        "duration": "1s",
        "workload": [
            {"clients": "client", "every": "5ms", "keys": ["x"], "mix": {"read": 1, "write": 1}},
        ],
        "chaos": {"kinds": ["partition", "delay"]},
        "expect": {"holds": ["linearizability"]},
    })
}

/// A folder with `simulations/orders.json`, and a failure file of `payments` as `failure.json`.
fn repository() -> Folder {
    let folder = Folder::new("accounts");
    folder.file("simulations/orders.json", &orders().to_string());
    folder.file("payments.json", &payments().to_string());
    let (code, out, notes) = folder.texts("sweep payments.json --seeds 4 --out found");
    assert_eq!(code, 1, "{out}{notes}");
    let names = folder.names("found/failures");
    let name = names.iter().find(|name| name.ends_with("-linearizability.json")).unwrap();
    std::fs::copy(folder.0.join("found/failures").join(name), folder.0.join("failure.json"))
        .unwrap();
    folder
}

fn failure_text(folder: &Folder) -> String {
    std::fs::read_to_string(folder.0.join("failure.json")).unwrap()
}

const TEST: &str = "test simulations --seeds 2";

#[test]
fn a_pass_counts_what_it_has_read_and_names_the_rest() {
    let folder = repository();
    let readme = format!("Our scenario:\n\n{}\n", orders());
    folder
        .file("simulations/README.md", &readme)
        .file("simulations/scenario.schema.json", &folder.texts("schema").1)
        .file("simulations/orders.json.orig", &orders().to_string())
        .file("simulations/.old/payments.json", &payments().to_string())
        .file("simulations/kept/bug.json", &failure_text(&folder));
    let (code, out, _) = folder.texts(&format!("{TEST} --no-files"));
    assert_eq!(code, 0, "{out}");
    assert!(out.contains("read 1 scenario file and 0 failure files"), "{out}");
    let (_, json, _) = folder.texts(&format!("{TEST} --no-files --format json"));
    let verdict: Value = serde_json::from_str(&json).unwrap();
    let skipped = verdict["input"]["skipped"].as_array().unwrap();
    assert_eq!(skipped.len(), 5, "{json}");
    for name in ["README.md", "scenario.schema.json", "orders.json.orig", ".old", "bug.json"] {
        assert!(out.contains(name) && json.contains(name), "{name}: {out}");
    }
}

#[test]
fn failure_files_are_replayed_at_any_depth_and_with_both_endings() {
    for name in ["regressions/bug.jsonc", "regressions/payments/2026/bug.JSON"] {
        let folder = repository();
        folder.file(name, &failure_text(&folder));
        assert_result(&folder, TEST, 1, "read 1 scenario file and 1 failure file");
    }
}

#[test]
fn a_file_that_looks_like_input_but_cannot_be_read_is_an_error_at_any_depth() {
    let failure = failure_text(&repository());
    let scenario = orders().to_string();
    let cases = [
        ("regressions/payments/conflict.json", format!("<<<<<<< HEAD\n{failure}")),
        ("regressions/payments/format.json", failure.replace("partitura-failure/2", "")),
        ("regressions/payments/bug.txt", failure.clone()),
        ("simulations/more/cut.json", scenario[..80].to_owned()),
        ("simulations/more/list.json", format!("[{scenario}]")),
        ("simulations/more/orders.json5", scenario.clone()),
        ("simulations/more/orders.json.txt", scenario.clone()),
        ("simulations/more/orders.txt", format!("/* ours */\n{scenario}")),
        ("simulations/target/cut.json", scenario[..80].to_owned()),
        ("simulations/more/orders", scenario),
        ("simulations/more/orders.yaml", "systems:\n  - protocol: raft\n".to_owned()),
        ("simulations/more/typos.json", r#"{"nodes": [], "duration": "1s"}"#.to_owned()),
    ];
    for (name, text) in cases {
        let folder = Folder::new("accounts-unreadable");
        folder.file("simulations/orders.json", &orders().to_string()).file(name, &text);
        assert_result(&folder, TEST, 2, name.rsplit('/').next().unwrap());
    }
}

#[test]
fn a_folder_is_no_word_of_the_catalog() {
    let folder = Folder::new("accounts-folder");
    let catalog = "took 2 scenarios from the catalog, since `raft-steady` is no file or folder";
    assert_result(&folder, "test raft-steady --seeds 1", 0, catalog);
    folder.file("tests/notes.txt", "nothing");
    assert_result(&folder, "test tests", 2, "the folder `tests` has no scenario file");
    assert_result(&folder, "sweep tests --seeds 1", 2, "the folder `tests` has no scenario file");
    let (code, _, notes) = folder.texts("gallery site tests");
    assert!(code == 2 && notes.contains("`tests` has no JSON file"), "{notes}");
    folder.file("raft-chaos/payments.json", &payments().to_string());
    assert_result(&folder, "sweep raft-chaos --seeds 4", 1, "read 1 scenario file");
}

#[test]
fn merge_reads_a_summary_in_a_subfolder_of_any_name() {
    let folder = repository();
    for shard in ["1/2", "2/2"] {
        folder.texts(&format!("sweep simulations --seeds 4 --shard {shard} --out all/orders"));
        folder.texts(&format!("sweep payments.json --seeds 4 --shard {shard} --out all/blocks"));
    }
    let assert_reads = |words: &str, files: &str| {
        let (code, _, notes) = folder.texts(words);
        assert!(code == 1 && notes.contains(files), "{words}: {code}: {notes}");
    };
    assert_reads("merge all", "read 4 summary files");
    std::fs::remove_dir_all(folder.0.join("all/blocks")).unwrap();
    folder.texts("sweep payments.json --seeds 4 --out all/whole");
    for _ in 0..2 {
        assert_reads("merge all --out all/merged", "read 3 summary files");
    }
}

#[test]
fn a_workflow_gets_a_notice_of_skipped_files() {
    let folder = repository();
    folder.file("simulations/api.yaml", "summary: the protocol of our systems\n");
    let output = folder.command(TEST).env("GITHUB_ACTIONS", "true").output().unwrap();
    let notes = String::from_utf8_lossy(&output.stderr);
    let notice = notes.lines().find(|line| line.starts_with("::notice"));
    assert!(output.status.success() && notice.is_some_and(|it| it.contains("api.yaml")), "{notes}");
}

#[test]
fn family_selects_among_files_and_names_the_others() {
    let folder = repository();
    folder.file("simulations/payments.json", &payments().to_string());
    assert_result(&folder, TEST, 1, "read 2 scenario files");
    assert_result(&folder, &format!("{TEST} --family raft"), 0, "`--family`): payments");
    assert_result(&folder, "sweep simulations --seeds 4", 1, "read 2 scenario files");
}

#[test]
fn a_pass_removes_the_failure_files_of_an_earlier_run_and_no_others() {
    let folder = repository();
    folder.file("simulations/payments.json", &payments().to_string());
    assert_eq!(folder.texts(TEST).0, 1);
    assert!(!folder.names("partitura-out/test/failures").is_empty());
    folder.file("partitura-out/test/failures/mine.json", &failure_text(&folder));
    std::fs::remove_file(folder.0.join("simulations/payments.json")).unwrap();
    assert_eq!(folder.texts(TEST).0, 0);
    assert_eq!(folder.names("partitura-out/test/failures"), ["mine.json"]);
}

#[test]
fn a_pass_of_all_seeds_removes_the_failure_files_of_earlier_shards() {
    let folder = Folder::new("accounts-shards");
    let sweep = "sweep raft-vote-survives-crash --seeds 4 --out out";
    for shard in ["1/2", "2/2"] {
        assert_eq!(
            folder.texts(&format!("{sweep} --mutant vote-not-durable --shard {shard}")).0,
            1
        );
    }
    assert!(folder.names("out/failures").len() >= 2);
    assert_eq!(folder.texts(sweep).0, 0);
    let left = folder.names("out");
    assert!(!left.iter().any(|name| name == "failures" || name.contains("-of-")), "{left:?}");
}

#[test]
fn an_audit_names_what_it_skips_and_refuses_a_configuration_that_it_cannot_read() {
    let sentinel = include_str!("../../../examples/deployment/sentinel.conf");
    let folder = Folder::new("accounts-audit");
    folder.file("site/sentinel.conf", sentinel).file("site/notes.txt", "nothing");
    folder.file("site/.old/sentinel.conf", sentinel);
    assert_result(&folder, "audit site --seeds 1", 1, "notes.txt");
    assert_result(&folder, "audit site --seeds 1", 1, ".old");
    folder.file("site/redis.conf", "port 6379\nappendonly no\n\0\0");
    assert_result(&folder, "audit site --seeds 1", 2, "redis.conf: this file is binary");
}

#[test]
fn an_audit_refuses_a_listed_member_without_a_list_of_its_own() {
    let list =
        "server.1=zk1:2888:3888;2181 server.2=zk2:2888:3888;2181 server.3=zk3:2888:3888;2181";
    let service = |id: u8, variable: &str| {
        let environment = format!("{{ZOO_MY_ID: {id}, {variable}: '{list}'}}");
        format!("  zk{id}: {{image: zookeeper, environment: {environment}}}\n")
    };
    let services = [service(1, "ZOO_SERVERS"), service(2, "ZOO_SERVERS"), service(3, "ZOO_SERVER")];
    let folder = Folder::new("accounts-member");
    folder.file("compose.yml", &format!("services:\n{}", services.concat()));
    assert_result(&folder, "audit compose.yml", 2, "`zk3` has no list of servers");
}
