//! A late fetch without a broker epoch can bring a Kafka broker back into the ISR after it has lost
//! records. `isr-completeness` excuses that, but not a bug that keeps the broker there.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

const LATE_FETCH: &str =
    include_str!("../../testdata/regressions/kafka-late-fetch-without-broker-epoch.json");
const CLEAN_RESTART: &str =
    include_str!("../../testdata/regressions/kafka-clean-restart-keeps-a-lagging-replica.json");

const SWEEP: &str = "sweep s.json --seeds 20";
const VIOLATED: &str = "`isr-completeness` was violated";

fn folder(scenario: &str) -> Folder {
    let folder = Folder::new("verdicts-late-fetch");
    folder.file("s.json", scenario);
    folder
}

/// At 28 s, n1 is in the ISR although it lacks a record. The steps replace its clean restart.
fn with_restart(steps: &[Value]) -> Folder {
    let mut scenario: Value = CLEAN_RESTART.parse().unwrap();
    let all = scenario["steps"].as_array_mut().unwrap();
    all.retain(|step| step["at"] != "28s" && step["at"] != "40s");
    all.extend_from_slice(steps);

    folder(&scenario.to_string())
}

fn shutdown() -> Value {
    json!({"at": "28s", "do": {"admin": {"node": "n1", "command": "shutdown"}}})
}

#[test]
fn a_late_fetch_does_not_excuse_a_skipped_flush() {
    let folder = folder(LATE_FETCH);
    let flushing = format!("{SWEEP} --set config.flush_interval_messages=1");

    assert_result(&folder, &flushing, 0, "passed");
    assert_result(&folder, &format!("{flushing} --mutant flush-interval-ignored"), 1, VIOLATED);
}

/// The crash loses no further records, but the controller can't know that.
#[test]
fn a_crash_ends_the_excuse_of_a_member_of_the_elr() {
    let folder = with_restart(&[json!({"at": "28s", "lasts": "12s", "do": {"crash": "n1"}})]);

    assert_result(&folder, SWEEP, 0, "passed");
    assert_result(&folder, &format!("{SWEEP} --mutant elr-keeps-restarted-broker"), 1, VIOLATED);
}

/// n1 restarts cleanly, fetches the record and loses it again. Only then does the controller get
/// the registration that followed the clean stop, so it keeps n1 in the ELR.
#[test]
fn a_late_registration_still_counts_as_a_clean_restart() {
    let folder = with_restart(&[
        shutdown(),
        json!({"at": "39s", "do": {"release": {"kind": "FetchResponse"}}}),
        json!({"at": "39500ms", "do": {"hold": {"kind": "BrokerRegistration", "count": 1}}}),
        json!({"at": "40s", "do": {"restart": "n1"}}),
        json!({"at": "41500ms", "lasts": "500ms", "do": {"crash": "n1"}}),
        json!({"at": "41500ms", "do": {"hold": {"to": "n1", "kind": "FetchResponse"}}}),
        json!({"at": "41600ms", "do": {"hold": {"from": "n1", "to": "Q"}}}),
        json!({"at": "43s", "do": {"release": {"kind": "BrokerRegistration", "count": 1}}}),
    ]);

    assert_result(&folder, SWEEP, 0, "passed");
}

/// The disk forgets that n1 has started again, so n1 reports a clean stop after its crash.
#[test]
fn a_lying_disk_can_make_a_crash_look_like_a_clean_stop() {
    let folder = with_restart(&[
        shutdown(),
        json!({"at": "39s", "do": {"release": {"kind": "FetchResponse"}}}),
        json!({"at": "39s", "do": {"lying-disk": {"node": "n1"}}}),
        json!({"at": "39s", "do": {"hold": {"kind": "BrokerRegistration", "count": 1}}}),
        json!({"at": "40s", "do": {"restart": "n1"}}),
        json!({"at": "41500ms", "lasts": "500ms", "do": {"crash": "n1"}}),
        json!({"at": "41500ms", "do": {"hold": {"to": "n1", "kind": "FetchResponse"}}}),
    ]);

    assert_result(&folder, SWEEP, 0, "passed");
}
