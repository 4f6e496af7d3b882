//! The store survives random faults. Without one of its three precautions, the same faults reveal
//! a bug of `openraft` 0.9.26.

use partitura_tokio::{Cluster, Process, TestError};

partitura_tokio::deterministic!();

fn cluster() -> Cluster<Process> {
    partitura_tokio::cluster(3, openraft_store::server).out(env!("CARGO_TARGET_TMPDIR"))
}

#[test]
fn the_store_is_clean() -> Result<(), TestError> {
    cluster().run()
}

/// Without its precaution, the store fails in this run: see the next test. A seed draws its faults
/// from the kinds, so they are part of the run.
fn deposed_leader() -> Cluster<Process> {
    let kinds = r#"chaos.kinds=[
        "partition", "crash", "crash-in-step", "torn-write", "pause", "slow-disk", "delay", "loss",
        "duplicate"
    ]"#;
    cluster().set(kinds).seeds(3_514..3_515)
}

#[test]
fn the_store_survives_a_deposed_leader_that_sends_a_snapshot() -> Result<(), TestError> {
    deposed_leader().run()
}

/// A replication task ends when it sees a higher vote. If the leader, behind a slow disk, sends it
/// a snapshot before it reads that news, it stops. About one seed in a thousand shows this.
#[test]
fn known_failure_a_deposed_leader_stops_when_it_sends_a_snapshot() {
    let result = deposed_leader().mutant("higher-vote-ends-replication").run();
    let error = result.expect_err("the bug must be found");
    println!("{error}");
    assert!(error.to_string().contains("replication channel closed"), "{error}");
}

/// A follower purges its log before the snapshot of its leader is durable. After a crash between
/// the two, it cannot start.
#[test]
fn known_failure_a_purge_before_the_snapshot_is_durable_stops_a_server() {
    let result = cluster().mutant("purges-at-once").seeds(0..500).run();
    let error = result.expect_err("the bug must be found");
    println!("{error}");
    assert!(error.to_string().contains("Failed to get log entries"), "{error}");
}

/// A leader restarts in its term, and takes the entries in its snapshot for all that are committed.
#[test]
fn known_failure_a_restarted_leader_serves_a_stale_read() {
    let result = cluster().mutant("commit-not-saved").seeds(0..300).run();
    let error = result.expect_err("the bug must be found");
    println!("{error}");
    assert!(error.to_string().contains("`linearizability` is violated"), "{error}");
}
