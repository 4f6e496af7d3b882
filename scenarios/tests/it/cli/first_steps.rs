//! A start without reading: `new`, `--help`, `explain` and a search in Chinese.

use scenarios::registry::shipped;
use scenarios::run;
use sim_engine::Recording;

use crate::support::folder::Folder;
use crate::support::selection::{protocols, systems};

#[test]
fn new_writes_a_scenario_that_runs_for_each_protocol() {
    let folder = Folder::new("new");
    for protocol in protocols().map(|protocol| protocol.name) {
        let (code, out, err) = folder.texts(&format!("new {protocol}"));
        let file = format!("my-{protocol}.json");
        assert!(code == 0 && out.contains(&format!("partitura {file}")), "{out}{err}");
        let scenario = shipped().load(folder.0.join(file).to_str().unwrap()).unwrap();
        let prepared = &systems(&scenario)[0];
        assert_eq!(prepared.protocol, protocol);
        for seed in (0..20).chain([scenario.seed()]) {
            assert_eq!(
                run(prepared, seed, Recording::Nothing).unmet(),
                [""; 0],
                "{protocol} {seed}"
            );
        }
    }
}

#[test]
fn new_replaces_no_file_and_knows_other_names() {
    let folder = Folder::new("new-names");
    let (code, _, err) = folder.file("my-zookeeper.json", "mine").texts("new ZooKeeper");
    assert!(code == 2 && err.contains("`my-zookeeper.json` exists already"), "{err}");
    assert_eq!(std::fs::read_to_string(folder.0.join("my-zookeeper.json")).unwrap(), "mine");
    assert!(folder.texts("new 2pc --out -").1.contains("\"two-phase-commit\""));
    let (code, _, err) = folder.texts("new rafft");
    assert!(code == 2 && err.contains("`raft`"), "{err}");
    assert_eq!(folder.names("."), ["my-zookeeper.json"]);
}

#[test]
fn new_takes_the_terms_that_list_knows() {
    let folder = Folder::new("new-terms");
    for (term, protocol) in
        [("keepalived", "vrrp"), ("Cassandra", "cassandra"), ("xa", "two-phase-commit")]
    {
        let (code, out, err) = folder.texts(&format!("new {term}"));
        assert!(code == 0 && out.contains(&format!("my-{protocol}.json")), "{term}: {out}{err}");
    }
}

#[test]
fn help_fits_a_screen_and_names_the_complete_one() {
    let (_, out, _) = Folder::new("help").texts("--help");
    assert_eq!(Folder::new("help").texts("help").1, out);
    assert!(out.lines().count() <= 24 && out.contains("partitura --help-all"), "{out}");
}

#[test]
fn help_groups_the_commands() {
    let (_, out, _) = Folder::new("help").texts("--help-all");
    let parts = [
        "Learn and teach:",
        "  explain ",
        "Write scenarios:",
        "  new ",
        "Find bugs:",
        "  shrink ",
        "Options:",
    ];
    let places = parts.map(|part| out.find(part).unwrap_or_else(|| panic!("{part}: {out}")));
    assert!(places.is_sorted(), "{out}");
}

#[test]
fn explain_answers_for_the_reference() {
    let folder = Folder::new("explain");
    for (name, parts) in [
        ("syncLimit", ["sync_limit, syncLimit (setting of zab)", "Default: `5`"]),
        ("down-after-milliseconds", ["sentinel.down_after", "Default: `30s`"]),
        ("min-slaves-to-write", ["min-replicas-to-write", "Default: `0`"]),
        ("cnxTimeout", ["option of ZooKeeper", "does not model"]),
        ("CLUSTERDOWN", ["(term)", "Shown by: partitura rcl-"]),
        ("+odown", ["fact of redis-replication", "Enough Sentinels"]),
        ("replicaof-no-one", ["command of redis-replication", "become a master"]),
        ("a follower", ["(selector)", "first running one"]),
        ("unavailable_ms", ["(measurement)", "longest outage"]),
        ("may_miss", ["field of a scenario, in step", "no effect"]),
        ("variants", ["(limit)", "At most 1000"]),
        ("AppendEntries", ["message of raft", "drop it"]),
        ("CAP", ["(term)", "partition"]),
        ("BASE", ["(term)", "Shown by"]),
        ("eventual consistency", ["(term)", "Shown by"]),
    ] {
        let (code, out, err) = folder.texts(&format!("explain {name}"));
        let out = out.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(code == 0 && parts.iter().all(|part| out.contains(part)), "{name}: {out}{err}");
    }
    assert!(folder.texts("explain synclimitt").2.contains("syncLimit"));
}

#[test]
fn a_chinese_word_finds_its_scenarios_in_english() {
    let (code, out, err) = Folder::new("list-chinese").texts("list 脑裂");
    assert!(
        code == 0 && out.contains("Raft split brain") && !out.contains("raft-elect"),
        "{out}{err}"
    );
}

#[test]
fn definitions_of_the_schema_are_not_numbered() {
    let schema: serde_json::Value =
        serde_json::from_str(&Folder::new("schema").texts("schema").1).unwrap();
    let mut names = schema["$defs"].as_object().unwrap().keys();
    assert_eq!(names.find(|name| name.ends_with(|c: char| c.is_ascii_digit())), None);
}
