//! A file without a `figure` gets a picture of its steps. Variants without one are test cases.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::shipped;
use serde_json::{Value, json};

use crate::cli::accounts::orders;
use crate::support::folder::Folder;

/// The figure of Raft with a client, and these steps.
fn figure_of(steps: &Value) -> String {
    let mut scenario = orders();
    scenario["chaos"] = Value::Null;
    scenario["workload"] = json!([]);
    scenario["steps"] = steps.clone();
    let folder = Folder::new("own-figures");
    let (code, svg, notes) =
        folder.file("s.json", &scenario.to_string()).texts("s.json --no-files --export svg=-");
    assert_eq!(code, 0, "{notes}");
    svg
}

fn write(at: &str, value: u8) -> Value {
    let operation = json!({"write": {"key": "x", "value": value}});
    json!({"at": at, "do": {"client": {"client": "c1", "operation": operation}}})
}

/// The first time on the axis, in milliseconds.
fn begin(svg: &str) -> u64 {
    let (_, times) = svg.split_once(" data-times=\"").unwrap();
    times.split(':').next().unwrap().parse::<u64>().unwrap() / 1_000_000
}

#[test]
fn the_picture_begins_at_the_first_step_and_has_each_step() {
    let svg = figure_of(&json!([
        write("600ms", 1),
        {"at": "1200ms", "do": {"crash": {"node": "a follower"}}, "lasts": "300ms"},
        {"at": "2s", "do": {"admin": {"node": "leader", "command": "snapshot"}}},
        write("2800ms", 2),
    ]));
    assert!((500..600).contains(&begin(&svg)), "{}", begin(&svg));
    for part in ["id=\"fig-op-c1-1\"", "crashes", "An administrator sends", "id=\"fig-op-c1-2\""] {
        assert!(svg.contains(part), "{part}");
    }
}

#[test]
fn the_start_before_the_first_step_is_left_out() {
    assert!(begin(&figure_of(&json!([write("2s", 1)]))) > 1_900);
}

#[test]
fn a_node_that_takes_no_part_has_no_lane() {
    let folder = Folder::new("own-figures-lanes");
    // Up to six servers all have a lane, so the ring gets a seventh.
    let mut ring = shipped().load("shard-chord-finger-routing").unwrap().value().clone();
    let seventh = json!({"name": "n31", "role": {"server": {"id": 31}}});
    ring["nodes"].as_array_mut().unwrap().push(seventh);
    folder.file("s.json", &ring.to_string());

    let lanes = |detail: &str| {
        let words = format!("s.json --set figure=null --no-files --export svg=-{detail}");
        folder.texts(&words).1.matches("class=\"lane\"").count()
    };
    assert!((2..lanes(" --detail full")).contains(&lanes("")));
}

#[test]
fn test_cases_are_listed_and_drawn_only_on_request() {
    const TEST_CASE: &str = "raft-vote-up-to-date@equal-log";
    const LESSON: &str = "raft-vote-up-to-date@length-only";
    let folder = Folder::new("test-cases");
    for words in ["list --family raft", "list vote-up-to-date"] {
        let (_, out, notes) = folder.texts(words);
        assert!(out.contains(LESSON) && !out.contains(TEST_CASE), "{out}");
        assert!(notes.contains("`--all` adds"), "{notes}");
        assert!(folder.texts(&format!("{words} --all")).1.contains(TEST_CASE));
    }
    assert_eq!(folder.texts("gallery site raft-vote-up-to-date").0, 0);
    let drawn = folder.names("site");
    assert!(drawn.iter().any(|it| it == LESSON) && drawn.iter().all(|it| it != TEST_CASE));
    assert_eq!(folder.texts(&format!("gallery named {TEST_CASE}")).0, 0);
    assert!(folder.names("named").iter().any(|it| it == TEST_CASE));
}
