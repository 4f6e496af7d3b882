//! The questions of lessons get their answers from the run.

use std::collections::BTreeMap;

use scenarios::registry::shipped;
use scenarios::{catalog, run};
use serde_json::{Value, json};
use sim_engine::{Meaning, Recording};

use crate::figures::layout::report_of;
use crate::support::folder::{Folder, assert_result};
use crate::support::selection::systems;

#[test]
fn each_question_is_asked_and_the_main_systems_have_three() {
    let mut by_protocol: BTreeMap<String, usize> = BTreeMap::new();
    for entry in catalog::ALL.iter().filter(|entry| entry.text.contains("\"questions\"")) {
        let scenario = shipped().load(entry.name).unwrap();
        let mut asked = 0;
        for (prepared, system) in systems(&scenario).iter().zip(&scenario.file.systems) {
            let report = report_of(prepared, run(prepared, scenario.seed(), Recording::Everything));
            let trace = &report.trace;
            let meanings = trace.events.iter().flat_map(|event| trace.meanings(event));
            let own = meanings.filter(|meaning| matches!(meaning, Meaning::Asks(_))).count();
            *by_protocol.entry(system.protocol.clone()).or_default() += own;
            asked += own;
        }
        let file: Value = entry.text.parse().unwrap();
        let written = file["figure"]["questions"].as_array().map_or(0, Vec::len);
        assert!(asked >= written, "{}: {asked} of {written}", entry.name);
    }
    for protocol in [
        "raft",
        "zab",
        "redis-cluster",
        "redis-sentinel",
        "two-phase-commit",
        "three-phase-commit",
        "quorum",
    ] {
        assert!(by_protocol.get(protocol) >= Some(&3), "{protocol}: {by_protocol:?}");
    }
}

#[test]
fn a_question_that_tells_or_fixes_its_answer_is_refused() {
    let folder = Folder::new("questions");
    let mut file: Value = catalog::find("sen-leader-vote-majority").unwrap().text.parse().unwrap();
    for (question, message) in [
        (json!({"before": 1, "ask": "Is it {2.needed}?", "answer": "{2.needed}"}), "`ask` can use"),
        (json!({"before": 1, "ask": "How many?", "answer": "2"}), "`answer` needs a placeholder"),
        (json!({"before": 99, "ask": "How many?", "answer": "{2.needed}"}), "`before` must be"),
    ] {
        file["figure"]["questions"] = json!([question]);
        assert_result(folder.file("s.json", &file.to_string()), "s.json", 2, message);
    }
}
