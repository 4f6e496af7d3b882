//! Locks, leases, primary-backup and atomic commit.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::Value;

use crate::support::folder::{Folder, assert_result};

/// Runs a scenario that must violate an invariant, and returns the known limit of that violation.
#[track_caller]
fn limit(words: &str, invariant: &str) -> Option<String> {
    let output = Folder::new("verdicts-leases").run(&format!("{words} --no-files --format json"));
    let outcome: Value = serde_json::from_slice(&output.stdout).unwrap();
    let violation = violation(&outcome, invariant);
    let violation = violation.unwrap_or_else(|| panic!("{words}: `{invariant}` is not violated"));
    violation["exemption"].as_str().map(str::to_owned)
}

fn violation<'a>(value: &'a Value, invariant: &str) -> Option<&'a Value> {
    match value {
        Value::Object(_) if value["name"] == invariant && value["status"] == "violated" => {
            value.get("violation").or(Some(value))
        }
        Value::Object(fields) => fields.values().find_map(|field| violation(field, invariant)),
        Value::Array(items) => items.iter().find_map(|item| violation(item, invariant)),
        _ => None,
    }
}

/// Each case has a command, an invariant and a part of the known limit.
#[track_caller]
fn assert_limits(cases: &[(&str, &str, &str)]) {
    for (words, invariant, part) in cases {
        let found = limit(words, invariant).unwrap_or_default();
        assert!(found.contains(part), "{words}: `{invariant}` has the limit `{found}`");
    }
}

#[track_caller]
fn assert_no_limits(cases: &[(&str, &str)]) {
    for (words, invariant) in cases {
        assert_eq!(limit(words, invariant), None, "{words}: `{invariant}`");
    }
}

#[test]
fn each_limit_of_locks_is_recognized_by_its_cause() {
    assert_limits(&[
        ("lock-redlock-faults@pause", "mutual-exclusion", "a paused holder"),
        ("lock-redlock-faults@clock-jump", "mutual-exclusion", "a wrong clock"),
        ("lock-redlock-faults", "mutual-exclusion", "restarts without the key"),
        ("lock-redis-failover-two-holders", "mutual-exclusion", "a promoted replica"),
        ("lock-expiry-deletes-others@get-then-delete", "mutual-exclusion", "a unique owner"),
        ("lock-expiry-deletes-others@thread-id", "owner-release", "a unique owner"),
        ("lock-watchdog-renewal-race", "mutual-exclusion", "ignores the end"),
        ("lock-zk-sequential@isolated-server", "mutual-exclusion", "expires a session"),
        ("lock-gc-pause-fencing", "no-interleaved-writes", "after its lock ended"),
        ("lock-setnx-crash-before-expire", "lock-liveness", "`EXPIRE` is not executed"),
        ("lock-db-table-crash", "lock-liveness", "a crashed holder"),
        ("lock-db-table-crash@lost-reply", "lock-liveness", "a lost reply"),
        ("lock-zk-sequential@lost-create", "lock-liveness", "a lost reply"),
    ]);
}

#[test]
fn a_fault_that_is_not_the_cause_excuses_no_second_holder() {
    for fault in [
        r#"{"at":"5s","do":{"pause":{"node":"c1"}},"lasts":"1s"}"#,
        r#"{"at":"5s","do":{"clock-step":{"node":"r3","by":"+1ms"}}}"#,
        r#"{"at":"5s","do":{"crash":{"node":"r4"}},"lasts":"1s"}"#,
    ] {
        let words = format!("lock-redlock-faults@slow-master-ignored --set steps.2={fault}");
        assert_no_limits(&[(&words, "mutual-exclusion")]);
    }
}

#[test]
fn a_small_drift_or_stall_does_not_excuse_a_holder_that_is_seconds_late() {
    let late = "lock-redlock-faults@slow-master-ignored --set steps.2=";
    let drift = r#"{"at":"0s","do":{"clock-drift":{"node":"c1","ppm":1}}}"#;
    let stall = r#"{"at":"0s","do":{"slow-cpu":{"node":"c1","takes":"1us"}}}"#;
    assert_no_limits(&[
        (&format!("{late}{drift}"), "mutual-exclusion"),
        (&format!("{late}{drift}"), "lock-validity"),
        (&format!("{late}{stall}"), "mutual-exclusion"),
        (&format!("{late}{stall}"), "lock-validity"),
    ]);
}

#[test]
fn a_stall_excuses_a_holder_only_if_it_holds_back_the_end_of_the_lock() {
    let slow = r#"{"at":"9s","do":{"slow-cpu":{"node":"c1","takes":"2s"}}}"#;
    let correct = format!("lock-redlock-faults@slow-master --set steps.3={slow}");
    assert_limits(&[(&correct, "mutual-exclusion", "a paused holder")]);
    let pause = r#"{"at":"10400ms","do":{"pause":{"node":"c1"}},"lasts":"300ms"}"#;
    let late = format!("lock-redlock-faults@slow-master-ignored --set steps.3={pause}");
    assert_no_limits(&[(&late, "mutual-exclusion")]);
}

#[test]
fn interleaved_writes_are_no_known_limit_after_an_unexplained_second_holder() {
    let unfenced = "lock-gc-pause-fencing@zookeeper --set config.fencing=false";
    assert_limits(&[(unfenced, "no-interleaved-writes", "after its lock ended")]);
    let early = format!("{unfenced} --mutant zklock-short-session");
    assert_no_limits(&[(&early, "no-interleaved-writes")]);
}

#[test]
fn a_small_drift_of_the_issuer_does_not_excuse_a_missing_margin() {
    let drift = "lease-cache-write-wait@drift --set steps.1.do.clock-drift.ppm=1 \
                 --set duration=500ms --set steps.0.do.clock-drift.ppm=";
    let beyond_margin = format!("{drift}-400000 --set steps.5.at=410ms");
    assert_limits(&[(&beyond_margin, "cache-consistency", "clocks drift")]);
    let no_margin =
        format!("{drift}-150000 --set steps.5.at=350ms --mutant lease-issuer-no-margin");
    assert_no_limits(&[(&no_margin, "cache-consistency"), (&no_margin, "linearizability")]);
}

#[test]
fn bugs_of_locks_are_no_known_limits() {
    assert_no_limits(&[
        ("lock-expiry-deletes-others@script --mutant lock-blind-del", "mutual-exclusion"),
        ("lock-expiry-deletes-others@script --mutant lock-blind-del", "owner-release"),
        ("lock-setnx-crash-before-expire@set-nx-ex --mutant lock-setnx-two-step", "lock-liveness"),
        ("lock-gc-pause-fencing@zookeeper --mutant zklock-short-session", "mutual-exclusion"),
    ]);
}

#[test]
fn drift_excuses_only_leases_that_both_sides_have_kept() {
    let primary = "lease-clock-drift-margin --set config.drift_bound=0%";
    let cache = "lease-cache-write-wait@drift --set config.drift_bound=0%";
    assert_limits(&[
        (primary, "single-primary", "clocks drift"),
        (cache, "cache-consistency", "clocks drift"),
        (cache, "linearizability", "clocks drift"),
    ]);
    let late = "lease-clock-drift-margin@from-receipt --set config.drift_bound=0%";
    assert_no_limits(&[
        (late, "single-primary"),
        ("lease-clock-drift-margin@no-margin", "single-primary"),
        ("lease-cache-write-wait@drift --mutant lease-issuer-no-margin", "cache-consistency"),
        ("lease-cache-write-wait@drift --mutant lease-issuer-no-margin", "linearizability"),
    ]);
}

#[test]
fn each_loss_of_primary_backup_is_recognized_by_its_cause() {
    let survive = "acknowledged-writes-survive";
    assert_limits(&[
        ("pb-async-loss", survive, "`async` acknowledges"),
        ("pb-async-loss", "linearizability", "`async` acknowledges"),
        ("pb-semisync-split-brain", survive, "the reachable servers"),
        ("pb-semisync-split-brain@fallback", survive, "falls back"),
        ("pb-semisync-split-brain@after-commit", "linearizability", "`AFTER_COMMIT`"),
        ("lease-dual-primary-without@semi-sync", "single-primary", "without a lease"),
        ("lease-dual-primary-without@semi-sync", "linearizability", "without a lease"),
    ]);
}

#[test]
fn a_wrong_promotion_is_no_known_limit_of_asynchronous_replication() {
    let words = "pb-async-loss@any-backup --set config.acknowledgment=async";
    assert_no_limits(&[(words, "acknowledged-writes-survive"), (words, "linearizability")]);
}

#[test]
fn three_phase_commit_diverges_only_for_a_cause_in_the_transaction() {
    assert_limits(&[
        ("txn3-partition-diverges@skeen", "agreement", "a node that is up"),
        ("txn3-coordinator-crash-diverges", "agreement", "its own timeout"),
        ("txn3-double-crash-unblocked@late-locks", "agreement", "does not bind"),
    ]);
    assert_no_limits(&[
        ("txn3-double-crash-unblocked@skip-pre-commit", "agreement"),
        ("txn3-commit-and-cheap-abort --mutant majority-vote", "agreement"),
    ]);
}

#[test]
fn a_node_that_does_not_rejoin_is_reported() {
    let folder = Folder::new("verdicts-rejoin");
    for (scenario, node, mutant, message) in [
        ("lock-chaos --system redlock", "n2", "lock-no-redial", "gets no reply from n2"),
        ("lease-chaos", "n2", "lease-cache-deaf-after-restart", "n2 serves no read"),
        ("txn2-chaos", "p2", "no-vote-after-restart", "p2 takes part in no transaction"),
    ] {
        let crash = format!(r#"{{"crash":{{"node":"{node}","of":"process"}}}}"#);
        let steps = format!(r#"steps=[{{"at":"1s","do":{crash},"lasts":"100ms"}}]"#);
        let words = format!(r#"{scenario} --set {steps} --set chaos.kinds=["duplicate"]"#);
        assert_result(&folder, &format!("{words} --mutant {mutant}"), 1, message);
    }
}

#[test]
fn a_commit_that_a_last_agent_has_not_reported_leaves_linearizability_decided() {
    let words = r#"txn2-chaos@last-agent --seed 2 --set config.client_give_up=400ms
        --set config.client_retry=50ms --set disk.sync={"uniform":{"min":"50ms","max":"400ms"}}
        --set chaos.kinds=["kill-process","crash-in-step"]
        --set chaos.every={"min":"30ms","max":"150ms"}
        --set chaos.lasts={"min":"50ms","max":"300ms"} --set expect.reaches=[]
        --set expect.may-violate=["operations-succeed"]"#;
    assert_result(&Folder::new("verdicts-last-agent"), words, 0, "held linearizability");
}
