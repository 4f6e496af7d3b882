//! The store survives random faults while its voters stay the same. Changes of them reveal a bug of
//! `noraft` 0.7.1.

use std::collections::BTreeMap;

use noraft_store::Store;
use partitura::cluster::{Cluster, Draw, Server, TestError, World};

fn cluster() -> Cluster<Store> {
    let mut leader_of_term: BTreeMap<u64, u64> = BTreeMap::new();
    let stores = Cluster::<Store>::new(3).out(env!("CARGO_TARGET_TMPDIR"));
    stores.after_each_step("one-leader-per-term", move |world| {
        for (id, store) in world.up() {
            let Some(term) = store.leads() else { continue };
            let first = *leader_of_term.entry(term).or_insert(id);
            assert!(first == id, "n{first} and n{id} lead in term {term}");
        }
    })
}

/// A server that is no voter by its own log does not campaign, and votes for no shorter log.
fn no_removed_server_blocks_elections(world: &World<'_, Store>) {
    if world.up().any(|(_, store)| store.leads().is_some()) {
        return;
    }
    for (id, removed) in world.up() {
        let is_needed_by = |other: &Store| {
            let is_behind = other.node.log().last_position() < removed.node.log().last_position();
            is_behind && other.node.config().voters.contains(&removed.node.id())
        };
        let is_removed = !removed.node.config().contains(removed.node.id());
        let blocks = is_removed && world.up().any(|(_, other)| is_needed_by(other));
        assert!(!blocks, "no server leads: n{id} has a longer log, in which it is no voter");
    }
}

#[test]
fn the_store_is_clean() -> Result<(), TestError> {
    cluster().run()
}

/// Power failures undo entries that are committed.
#[test]
fn a_missing_sync_is_caught() {
    let crashes = cluster().set(r#"chaos.kinds=["crash"]"#).seeds(0..30);
    let error = crashes.mutant("entries-not-synced").run().expect_err("the mistake must be caught");
    assert!(error.to_string().contains("`linearizability` is violated"), "{error}");
}

/// A leader appends the configuration without itself, and is deposed before it is replicated. The
/// remaining voter needs its vote but has the shorter log, and the former leader never campaigns.
#[test]
fn known_failure_a_leader_that_removes_itself_can_leave_no_leader() {
    let changes = cluster()
        .clients(0)
        .action("add", Draw::server)
        .action("remove", Draw::server)
        .after_faults("elections-succeed", no_removed_server_blocks_elections)
        .seeds(0..1_000);
    let error = changes.run().expect_err("the bug of `noraft` 0.7.1 must be found");
    assert!(error.to_string().contains("`elections-succeed` is violated"), "{error}");
}
