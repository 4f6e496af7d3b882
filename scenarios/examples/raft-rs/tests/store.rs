//! The store survives random faults, and the same test catches the usual mistakes.

use std::collections::BTreeMap;

use partitura::cluster::{Cluster, TestError};
use raft::eraftpb::Entry;
use raft_rs_store::Store;

fn cluster() -> Cluster<Store> {
    let mut leader_of_term: BTreeMap<u64, u64> = BTreeMap::new();
    let mut entry_at_index: BTreeMap<u64, Entry> = BTreeMap::new();
    let mut checked_of_server: BTreeMap<u64, u64> = BTreeMap::new();
    Cluster::<Store>::new(3)
        .seeds(0..300)
        .set(r#"workload.0.mix={"read":2,"write":1,"increment":1}"#)
        .out(env!("CARGO_TARGET_TMPDIR"))
        .invariant("one-leader-per-term", move |stores| {
            for store in stores {
                let Some(term) = store.leader_term() else { continue };
                let first = *leader_of_term.entry(term).or_insert(store.id());
                assert!(first == store.id(), "n{first} and n{} lead in term {term}", store.id());
            }
        })
        .invariant("same-applied-entries", move |stores| {
            for store in stores {
                let id = store.id();
                let checked = checked_of_server.entry(id).or_default();
                for entry in store.applied_after(*checked) {
                    let index = entry.index;
                    let first = entry_at_index.entry(index).or_insert_with(|| entry.clone());
                    assert!(*first == entry, "n{id} applies another entry at index {index}");
                    *checked = index;
                }
            }
        })
}

#[track_caller]
fn assert_violates(cluster: Cluster<Store>, invariant: &str) {
    let error = cluster.run().expect_err("the mistake must be caught");
    let TestError::Failed { unmet, failures, .. } = &error else { panic!("{error}") };
    assert!(unmet.iter().any(|sentence| sentence.contains(invariant)), "{error}");
    assert!(!failures.is_empty(), "{error}");
}

#[test]
fn the_store_is_clean() -> Result<(), TestError> {
    cluster().run()
}

#[test]
fn the_store_is_clean_in_many_seeds() -> Result<(), TestError> {
    cluster().seeds(100..1_000).run()
}

/// A follower loses an entry that it has acknowledged, and `raft` panics when it is committed.
#[test]
fn sending_before_persisting_is_caught() {
    assert_violates(cluster().seeds(0..20).mutant("send-before-persist"), "no-panic");
}

/// A deposed leader, or a new one that has not caught up, returns an old value.
#[test]
fn reading_without_read_index_is_caught() {
    assert_violates(cluster().mutant("read-without-read-index"), "linearizability");
}

/// Increments count twice. A write would hide that, because it resets the key in the replay.
#[test]
fn losing_the_applied_index_is_caught() {
    let counters = cluster().set(r#"workload.0.mix={"read":2,"increment":1}"#);
    assert_violates(counters.seeds(0..20).mutant("lost-applied-index"), "linearizability");
}

#[test]
fn randomness_outside_the_seed_is_caught() {
    let error = cluster().mutant("own-timeouts").run().expect_err("the runs must differ");
    assert!(error.to_string().contains("does not repeat"), "{error}");
}
