//! `mvcc` answers fixed interleavings as PostgreSQL did. `testdata/hermitage.py` recorded them.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::shipped;
use scenarios::{prepare, run};
use serde_json::{Value, json};
use sim_engine::{Ending, OperationRecord, Outcome, Recording};

const LEVELS: [&str; 2] = ["read-committed", "repeatable-read"];
/// Steps are further apart than `deadlock_timeout`, as in the recording.
const STEP_SECONDS: u64 = 2;

fn cases() -> Vec<Value> {
    let file: Value = include_str!("../../testdata/hermitage.json").parse().unwrap();
    file["cases"].as_array().unwrap().clone()
}

pub(crate) fn operation(statement: &str) -> Value {
    match statement.split(' ').collect::<Vec<_>>()[..] {
        ["read", key] => json!({"read": {"key": key}}),
        ["write", key, value] => {
            json!({"write": {"key": key, "value": value.parse::<i64>().unwrap()}})
        }
        _ => json!({"custom": statement}),
    }
}

/// Plays the steps of a case, and then reads x and y.
fn play(case: &Value, level: &str, required: Option<&str>) -> Outcome {
    let last_reads = ["read x", "read y"].map(|read| json!({"by": "t0", "do": read}));
    let steps = case["steps"].as_array().unwrap().iter().chain(&last_reads).zip(1..);
    let operations = steps.map(|(step, number): (&Value, u64)| {
        let at = format!("{}s", number * STEP_SECONDS);
        let operation = operation(step["do"].as_str().unwrap());
        json!({"at": at, "client": step["by"], "operation": operation})
    });
    let config = json!({
        "default_transaction_isolation": level, "required_isolation": required,
        "client_give_up": "100s"
    });
    let scenario = json!({
        "format": 2, "name": "case", "family": "mvcc", "title": "Case", "lesson": "A test.",
        "systems": [{"name": "mvcc", "protocol": "mvcc", "config": config}],
        "nodes": [
            {"name": "db", "role": {"server": {}}, "durable": {"store": {"x": 10, "y": 20}}},
            {"names": ["t0", "t1", "t2", "t3", "t4"], "role": {"client": {}}}
        ],
        "duration": "100s", "operations": operations.collect::<Vec<_>>()
    });
    let scenario = shipped().parse("case.json", &scenario.to_string()).unwrap();
    run(&prepare(&scenario, "mvcc", None).unwrap(), 1, Recording::Nothing).outcome
}

/// The answer in the words of the recording: a value, or an SQLSTATE.
pub(crate) fn answer(record: &OperationRecord) -> String {
    match &record.ended.as_ref().unwrap().ending {
        Ending::Ok(reply) => reply.to_string(),
        Ending::Failed("concurrent update") => "40001".to_owned(),
        Ending::Failed("deadlock detected") => "40P01".to_owned(),
        Ending::Failed("lock timeout") => "55P03".to_owned(),
        Ending::Failed("transaction is aborted") => "25P02".to_owned(),
        Ending::Failed("rolled back") => "rollback".to_owned(),
        other => format!("{other:?}"),
    }
}

pub(crate) fn violated(outcome: &Outcome) -> Vec<&'static str> {
    let results = outcome.invariants.iter();
    results.filter(|result| result.violation.is_some()).map(|result| result.name).collect()
}

#[test]
fn mvcc_answers_and_waits_as_postgresql() {
    for (case, level) in cases().iter().flat_map(|case| LEVELS.map(|level| (case, level))) {
        let outcome = play(case, level, None);
        let steps = case["steps"].as_array().unwrap();
        let records = &outcome.history.operations;
        let name = format!("{} at {level}", case["name"]);
        assert_eq!((records.len(), violated(&outcome)), (steps.len() + 2, vec![]), "{name}");
        for ((step, record), index) in steps.iter().zip(records).zip(0..) {
            let waits = &step["waits_for_step"];
            let returns = waits.get(level).unwrap_or(waits).as_u64().unwrap_or(index);
            let seconds = record.ended.as_ref().unwrap().at.nanos() / 1_000_000_000;
            let found = (answer(record), seconds / STEP_SECONDS - 1);
            assert_eq!(
                found,
                (step[level].as_str().unwrap().to_owned(), returns),
                "{name}: {step}"
            );
        }
        let last: Vec<String> = records[steps.len()..].iter().map(answer).collect();
        assert_eq!(last, ["x", "y"].map(|key| case["final"][level][key].to_string()), "{name}");
    }
}

#[test]
fn mvcc_levels_allow_exactly_the_anomalies_of_hermitage() {
    let mut judged = Vec::new();
    for case in cases() {
        let Some(anomaly) = case["anomaly"].as_str() else { continue };
        let weakest_that_forbids = match anomaly {
            "P4" | "G-single" => "snapshot-isolation",
            "G2-item" => "serializable",
            _ => "read-committed",
        };
        for level in LEVELS {
            let occurs = case["occurs_at"].as_array().unwrap().contains(&level.into());
            let found = violated(&play(&case, level, Some(weakest_that_forbids)));
            assert_eq!(
                found,
                Vec::from_iter(occurs.then_some("isolation")),
                "{anomaly} at {level}"
            );
        }
        judged.push(anomaly.to_owned());
    }
    assert_eq!(judged, ["G0", "G1a", "G1b", "G1c", "OTV", "P4", "G-single", "G2-item"]);
}

/// A case from `t1 begin; t1 read x`.
fn case_of(steps: &str) -> Value {
    let steps = steps.split(';').map(|step| step.trim().split_once(' ').unwrap());
    json!({"steps": steps.map(|(by, what)| json!({"by": by, "do": what})).collect::<Vec<_>>()})
}

#[test]
fn mvcc_finds_anomalies_after_other_writes_and_with_equal_values() {
    let start = "t3 write x 1; t3 write y 1; t1 begin; t2 begin; t1 read x";
    for (rest, level, required) in [
        ("t2 read y; t1 write y 0; t2 write x 0; t1 commit; t2 commit", LEVELS[1], "serializable"),
        (
            "t2 read x; t1 write x 2; t1 commit; t2 write x 2; t2 commit",
            LEVELS[0],
            "snapshot-isolation",
        ),
        ("t2 write x 5; t2 commit; t1 write x 6; t1 commit", LEVELS[0], "snapshot-isolation"),
        (
            "t2 write x 0; t2 write y 2; t2 commit; t1 read y; t1 commit",
            LEVELS[0],
            "snapshot-isolation",
        ),
    ] {
        let case = case_of(&format!("{start}; {rest}"));
        assert_eq!(violated(&play(&case, level, Some(required))), ["isolation"], "{rest}");
        assert_eq!(violated(&play(&case, level, None)), [""; 0], "{rest}");
    }
}

#[test]
fn mvcc_accepts_a_transaction_that_is_repeated_after_a_conflict() {
    let case = case_of(
        "t1 begin; t1 read x; t2 write x 11; t1 write x 12; t1 commit;
         t1 begin; t1 read x; t1 write x 12; t1 commit",
    );
    let outcome = play(&case, LEVELS[1], Some("serializable"));
    assert_eq!((violated(&outcome), outcome.history.counts().failed), (vec![], 2));
}
