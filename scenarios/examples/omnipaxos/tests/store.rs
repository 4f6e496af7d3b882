//! The store survives random faults, and the same test catches a missing sync.

use std::collections::BTreeMap;

use omnipaxos_store::{Data, Store};
use partitura::cluster::{Cluster, TestError};

fn cluster() -> Cluster<Store> {
    let mut data_at_index: BTreeMap<usize, Data> = BTreeMap::new();
    Cluster::<Store>::new(3)
        .seeds(0..200)
        .set(r#"workload.0.mix={"read":2,"write":1,"increment":1}"#)
        .out(env!("CARGO_TARGET_TMPDIR"))
        .invariant("same-data", move |stores| {
            for store in stores {
                let index = store.applied();
                let first = data_at_index.entry(index).or_insert_with(|| store.data().clone());
                assert_eq!(&*first, store.data(), "the data differs after {index} entries");
            }
        })
}

#[test]
fn the_store_is_clean() -> Result<(), TestError> {
    cluster().run()
}

/// A majority forgets decided entries, and then decides others in their place.
#[test]
fn a_missing_sync_is_caught() {
    let error = cluster().mutant("no-sync").run().expect_err("the mistake must be caught");
    assert!(error.to_string().contains("same-data"), "{error}");
}
