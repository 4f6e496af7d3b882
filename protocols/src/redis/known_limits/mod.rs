//! The known limits of Redis replication, which Sentinel and Cluster have too.
//!
//! This file declares them. `overflows` recognizes a synchronization that never ends, and
//! `invariants/losses.rs` assigns each lost write to a limit while it describes the loss.

pub(super) mod overflows;

use sim_engine::Limit;

pub(super) const FAILURE: Limit = Limit::named("all-copies-fail")
    .of(&["acknowledged-writes-survive"])
    .because(
        "a master replies before it saves or replicates a write (Redis documentation, \
         Replication)",
    )
    .note("Every server that has the write must have failed.")
    .seen_on("Redis 7.0.15")
    .witness("scenarios/tests/testdata/real-servers/one-way-cut.json")
    .example("run sentinel-chaos@all-faults");

pub(super) const PROMOTION: Limit = Limit::named("promoted-without-write")
    .of(&["acknowledged-writes-survive"])
    .because(
        "a master replies before it replicates a write, and a server without the write can take \
         over (Redis documentation, Replication)",
    )
    .note("Only a replaced master and its replicas may have the write.")
    .example("run rcl-async-failover-loses-writes");

pub(super) const SNAPSHOT: Limit = Limit::named("snapshot-replaces-write")
    .of(&["acknowledged-writes-survive"])
    .because(
        "a replica replaces its data with that of its master, also if its own is newer (Redis, \
         replication.c, readSyncBulkPayload)",
    )
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/empty-master-erases-replica.json")
    .example("run rrep-master-restart-new-replid");

pub(super) const SLOT: Limit = Limit::named("key-lost-with-slot")
    .of(&["acknowledged-writes-survive"])
    .because(
        "a master deletes the keys of a slot that it loses (Redis, cluster.c, \
         clusterUpdateSlotsConfigWith)",
    )
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/key-is-lost-with-slot.json")
    .example("run rcl-reshard-online-crash@lost-slot");

pub(super) const REPLACEMENT: Limit = Limit::named("old-copy-replaces-key")
    .of(&["acknowledged-writes-survive"])
    .because(
        "MIGRATE with REPLACE overwrites a key, also if that is newer (Redis, cluster.c, \
         restoreCommand)",
    )
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/old-copy-replaces-key.json")
    .example("run scenarios/tests/testdata/regressions/cluster-old-copy-replaces-key.json");

pub(super) const LEFTOVER: Limit = Limit::named("key-on-both-nodes")
    .of(&["acknowledged-writes-survive", "keys-at-owner"])
    .because(
        "a key can be on both nodes after MIGRATE has failed (Redis, cluster.c, migrateCommand)",
    )
    .note("The remaining copy can undo a deletion.")
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/old-copy-undoes-deletion.json")
    .example("run scenarios/tests/testdata/regressions/cluster-migrate-times-out.json");

pub(super) const RESET: Limit = Limit::named("reset-deletes-keys")
    .of(&["acknowledged-writes-survive"])
    .because("CLUSTER RESET deletes the keys of a replica (Redis, cluster.c, clusterReset)")
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/reset-deletes-keys.json")
    .example("run .ci/real_servers/witnesses/reset-deletes-keys.json");

pub(super) const SYNC_LOOP: Limit = Limit::named("full-sync-loop")
    .of(&["replicas-catch-up"])
    .because(
        "the writes during a snapshot exceed client-output-buffer-limit, so each full \
         synchronization is dropped and begins again",
    )
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/full-sync-loop.json")
    .example("run scenarios/tests/testdata/regressions/redis-full-sync-loop.json");

/// Those that apply without a cluster.
pub(super) const ALL: &[Limit] = &[FAILURE, PROMOTION, SNAPSHOT, SYNC_LOOP];
