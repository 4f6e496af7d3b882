//! What `conform` leaves to the machine or the driver of a recording, and what it still rejects.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::support::folder::Folder;

fn recording(name: &str) -> Value {
    let system = if name.starts_with("zk-") { "zookeeper" } else { "redis" };
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/testdata/recordings");
    std::fs::read_to_string(format!("{folder}/{system}/{name}.json")).unwrap().parse().unwrap()
}

/// Checks the exit code and a part of the output.
#[track_caller]
fn assert_verdict(recording: &Value, options: &str, code: i32, part: &str) {
    let folder = Folder::new("conform-staging");
    folder.file("r.json", &recording.to_string());
    let (found, out, notes) = folder.texts(&format!("conform r.json {options}"));
    assert!(found == code && out.contains(part), "{found}: {out}{notes}");
}

#[test]
fn other_words_earlier_runs_and_slow_starts_conform() {
    for name in [
        "zk-disk-full-n3-3",
        "zk-sync-n3-3",
        "zk-ephemeral-killed-client-n3-2",
        "zk-lock-holder-paused-n3-2",
        "zk-session-moved-n3-1",
        "zk-startup-burst-n5-2",
        "zk-watch-reconnect-n3-2",
    ] {
        assert_verdict(&recording(name), "--seeds 150", 0, "conforms");
    }
}

#[test]
fn several_series_omitted_commands_and_suspected_nodes_conform() {
    for name in
        ["sentinel-promoted-restart-1", "cluster-replica-migration-1", "cluster-coverage-no-1"]
    {
        assert_verdict(&recording(name), "--seeds 60", 0, "conforms");
    }
}

#[test]
fn doubled_timeouts_do_not_conform() {
    for (name, option, part) in [
        ("zk-kill-leader-n3-2", "finalizeWait", "✕ leading after kill"),
        ("zk-startup-burst-n5-2", "finalizeWait", "✕ wait for a better vote"),
        ("zk-lock-holder-paused-n3-2", "session_timeout", "✕ session-expired of holder"),
        ("zk-watch-reconnect-n3-1", "session_timeout", "✕ watcher: connection"),
        ("sentinel-promoted-restart-1", "down-after-milliseconds", "✕ +sdown after kill"),
        ("cluster-replica-migration-1", "cluster-node-timeout", "✕ pfail after kill"),
    ] {
        let mut recording = recording(name);
        let doubled = 2 * recording["config"][option].as_u64().unwrap();
        recording["config"][option] = json!(doubled);
        // The log of a server repeats the timeout of a session.
        let text = recording.to_string().replace("timeout_ms=4000", "timeout_ms=8000");
        assert_verdict(&text.parse().unwrap(), "--seeds 40", 1, part);
    }
}

#[test]
fn mutants_do_not_conform() {
    for (name, mutant) in [
        ("zk-ephemeral-killed-client-n3-2", "expires-early"),
        ("zk-lock-holder-paused-n3-2", "expires-early"),
        ("zk-trunc-n3-1", "writer-survives"),
        ("cluster-coverage-no-1", "minority-serves"),
    ] {
        let options = format!("--seeds 20 --mutant {mutant}");
        assert_verdict(&recording(name), &options, 1, "does not conform");
    }
}

#[test]
fn an_event_may_be_late_by_the_start_of_a_process_but_not_by_more() {
    let with_delay = |delay: u64| {
        let mut recording = recording("zk-startup-burst-n5-2");
        let events = recording["events"].as_array_mut().unwrap();
        events
            .retain(|event| event["event"] == "serving" || event["t_ms"].as_f64() < Some(3_800.0));
        for event in events.iter_mut().filter(|event| event["event"] == "serving") {
            event["t_ms"] = json!(3_800 + delay);
        }
        recording
    };
    assert_verdict(&with_delay(2_000), "--seeds 40", 0, "a process took 2878 ms to start");
    assert_verdict(&with_delay(4_000), "--seeds 40", 1, "✕ serving after start");
}

#[test]
fn what_cannot_be_staged_is_undecided() {
    let stale_reads = recording("zk-stale-read-n3-1");
    assert_verdict(&stale_reads, "--seeds 20", 3, "? not played: write z3: set /v");
    let mut recording = recording("sentinel-no-majority-1");
    let command = json!({
        "t_ms": 10, "action": "command", "target": "sentinel1", "details": "SENTINEL MYID"
    });
    recording["faults"].as_array_mut().unwrap().push(command);
    assert_verdict(&recording, "--seeds 2", 3, "? not played: command sentinel1: SENTINEL MYID");
}
