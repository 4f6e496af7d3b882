//! The known limits of Redis Cluster.
//!
//! This file declares them. Its submodules watch a run for the causes of a limit, so that an
//! invariant can tell that limit from a bug:
//!
//! - Elections and epochs: `reused_votes`, `borrowed_epochs`, `cycles`.
//! - Nodes that disagree about the owner of a slot: `stale_views`, `handovers`.
//! - Keys that are lost or at the wrong master: `stray_keys`, `imports`, `interruptions`.
//! - Pings that are never sent: `clocks`, `links`.

pub(super) mod borrowed_epochs;
pub(super) mod clocks;
pub(super) mod cycles;
pub(super) mod handovers;
pub(super) mod imports;
pub(super) mod interruptions;
pub(super) mod links;
pub(super) mod reused_votes;
pub(super) mod stale_views;
pub(super) mod stray_keys;

use sim_engine::Limit;

use crate::redis::known_limits as replication;

pub(super) const VOTERS_CHANGE: Limit = Limit::named("two-winners-in-one-epoch")
    .of(&["one-owner-per-epoch"])
    .because(
        "majorities need not overlap while the masters change (Redis, cluster.c, \
         clusterSendFailoverAuthIfNeeded)",
    )
    .note(
        "`lastVoteEpoch` belongs to a node instead of a shard, and a candidate counts one master \
         less while a shard has no owner (`clusterProcessPacket`, `clusterUpdateState`).",
    )
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .example("run scenarios/tests/testdata/regressions/cluster-rival-stays-down.json");

pub(super) const UNELECTED_EPOCH: Limit = Limit::named("collision-takes-elected-epoch")
    .of(&["one-owner-per-epoch"])
    .because(
        "a master resolves an epoch collision without votes (Redis, cluster.c, \
         clusterHandleConfigEpochCollision)",
    )
    .note("See also [valkey#974](https://github.com/valkey-io/valkey/pull/974).")
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/unelected-epoch.json")
    .example("replay docs/findings/redis-cluster-unelected-epoch.json");

pub(super) const BUMPED_EPOCH: Limit = Limit::named("epoch-without-votes")
    .of(&["one-owner-per-epoch"])
    .because(
        "a command gives a master an epoch without votes (Redis, cluster.c, \
         clusterBumpConfigEpochWithoutConsensus)",
    )
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/epoch-without-votes.json")
    .example("run rcl-config-epoch-collision");

pub(super) const VOTES_KEPT: Limit = Limit::named("old-votes-count-again")
    .of(&["winner-has-majority", "views-converge", "members-rejoin", "resharding-keeps-keys"])
    .because(
        "a node keeps the votes of an election that it has won (Redis, cluster.c, \
         clusterHandleSlaveFailover)",
    )
    .note(
        "Valkey 9.1.0 didn't show it. The node uses these votes again, so it can win with 0 of \
         3.",
    )
    .seen_on("Redis 7.0.15 and 8.8.0")
    .witness(".ci/real_servers/witnesses/old-votes.json")
    .example("run rcl-manual-failover@back-and-forth");

pub(super) const VOTE_TIME_LOST: Limit = Limit::named("vote-after-restart")
    .of(&["no-vote-after-failover"])
    .because(
        "the time of a vote does not survive a restart (Redis, cluster.c, \
         clusterGenNodesDescription)",
    )
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/vote-after-restart.json")
    .example("run scenarios/tests/testdata/regressions/cluster-vote-after-restart.json");

pub(super) const AGE_FROM_DISCONNECTION: Limit = Limit::named("age-from-disconnection")
    .of(&["freshest-replica-first"])
    .because(
        "the age of the data counts from the end of the connection (Redis, cluster.c, \
         clusterHandleSlaveFailover)",
    )
    .seen_on("Redis 7.0.15")
    .witness("scenarios/tests/testdata/regressions/cluster-late-disconnection.json")
    .example("run scenarios/tests/testdata/regressions/cluster-late-disconnection.json");

pub(super) const BORROWED_EPOCH: Limit = Limit::named("borrowed-epoch")
    .of(&["views-converge", "members-rejoin"])
    .because(
        "a node takes the epoch in the packet of a replica for that of its sender (Redis, \
         cluster.c, clusterProcessPacket)",
    )
    .note(
        "A crashed replica can then [keep its former \
         slots](../findings/redis-cluster-borrowed-epoch.json) in one table. Two masters can \
         also [become replicas of each \
         other](../../scenarios/tests/testdata/regressions/\
         cluster-replicas-follow-each-other.json), \
         if one obeys an `UPDATE` with such an epoch. We saw that on Redis 7.0.15 in a [one-time \
         experiment](../redis.md#known-limits-on-each-version), but not on the newer versions.",
    )
    .example("run scenarios/tests/testdata/regressions/cluster-borrowed-epoch.json");

pub(super) const IMPORTING: Limit = Limit::named("import-hides-failover")
    .of(&["views-converge"])
    .because(
        "a master ignores claims to a slot that it imports (Redis, cluster.c, \
         clusterUpdateSlotsConfigWith)",
    )
    .note("Redis 8.8.0 and Valkey 9.1.0 didn't show it.")
    .seen_on("Redis 7.0.15")
    .witness(".ci/real_servers/witnesses/import-hides-failover.json")
    .example("run scenarios/tests/testdata/regressions/cluster-import-hides-failover.json");

pub(super) const UNANNOUNCED: Limit = Limit::named("new-owner-stays-down")
    .of(&["views-converge"])
    .because(
        "a node keeps a slot with its former owner until the new one claims it (Redis, \
         cluster.c, clusterUpdateSlotsConfigWith)",
    )
    .note("The new owner must stay down.")
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/new-owner-stays-down.json")
    .example("run scenarios/tests/testdata/regressions/cluster-new-owner-stays-down.json");

pub(super) const ABANDONED: Limit = Limit::named("slot-without-claim")
    .of(&["views-converge"])
    .because(
        "the source of a migration can take a slot back before it gives it up (Redis, cluster.c, \
         clusterUpdateSlotsConfigWith)",
    )
    .note(
        "The source claims the slot in an epoch that the target didn't know at the end of its \
         import, and then gets `SETSLOT NODE` for the target. After that, no node claims the \
         slot.",
    )
    .example("run scenarios/tests/testdata/regressions/cluster-source-takes-slot-back.json");

pub(super) const LATE_WIN: Limit = Limit::named("old-election-is-won")
    .of(&["views-converge"])
    .because(
        "a replica can win an old election after it has learned a later epoch, and ignores an \
         UPDATE of that epoch (Redis, cluster.c, clusterProcessPacket)",
    )
    .note(
        "The later owner must stay down. A [play on Redis \
         7.0.15](../../scenarios/tests/testdata/regressions/cluster-wins-old-election.json) \
         didn't show it.",
    )
    .example("run scenarios/tests/testdata/regressions/cluster-wins-old-election.json");

pub(super) const UNRESOLVED: Limit = Limit::named("rival-stays-down")
    .of(&["views-converge"])
    .because(
        "two claims of one epoch are resolved only while both masters run (Redis, cluster.c, \
         clusterHandleConfigEpochCollision)",
    )
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/rival-stays-down.json")
    .example("run scenarios/tests/testdata/regressions/cluster-rival-stays-down.json");

pub(super) const LATE_PINGS: Limit = Limit::named("pings-after-clock-jump")
    .of(&["failure-detected", "members-rejoin"])
    .because(
        "pings are overdue only by the time of day, which can jump back (Redis, cluster.c, \
         clusterCron)",
    )
    .note(
        "Until the old time returns, the node only pings at random. So it keeps a FAIL, or too \
         few masters suspect a crashed one.",
    )
    .example("run scenarios/tests/testdata/regressions/cluster-clock-back-no-pings.json");

pub(super) const LATE_SNAPSHOT: Limit = Limit::named("snapshot-after-clock-jump")
    .of(&["members-rejoin"])
    .because(
        "the delay of a snapshot ends by the time of day, which can jump back (Redis, \
         replication.c, shouldStartChildReplication)",
    )
    .note("The clock of the master must have jumped back during `repl-diskless-sync-delay`.")
    .example("run scenarios/tests/testdata/regressions/cluster-clock-back-late-snapshot.json");

pub(super) const SUB_REPLICA: Limit = Limit::named("replica-of-a-replica")
    .of(&["members-rejoin"])
    .because(
        "a replica of a replica changes its master only when a master claims slots (Redis, \
         cluster.c, clusterUpdateSlotsConfigWith)",
    )
    .seen_on("Redis 7.0.15")
    .witness("scenarios/tests/testdata/regressions/cluster-sub-replica.json")
    .example("run scenarios/tests/testdata/regressions/cluster-sub-replica.json");

pub(super) const LOST_PING: Limit = Limit::named("dead-link-is-kept")
    .of(&["members-rejoin"])
    .because(
        "a node whose ping was lost with the power of its peer sends no other while that peer \
         keeps sending (Redis, cluster.c, clusterCron)",
    )
    .note(
        "The node goes on suspecting the restarted peer. Valkey 9.1.0 didn't show it, because \
         Valkey has [corrected this](https://github.com/valkey-io/valkey/pull/4171).",
    )
    .seen_on("Redis 7.0.15 and 8.8.0")
    .witness(".ci/real_servers/witnesses/ping-is-lost.json")
    .example("run scenarios/tests/testdata/regressions/cluster-ping-is-lost.json");

pub(super) const PREVIOUS_SHARD: Limit = Limit::named("data-of-previous-shard")
    .of(&["keys-at-owner"])
    .because(
        "a replica can be promoted before it has replaced the data of its previous master \
         (Redis, cluster.c, clusterSetMaster)",
    )
    .seen_on("Redis 7.0.15")
    .witness("scenarios/tests/testdata/regressions/cluster-foreign-key-is-reported.json")
    .example("run scenarios/tests/testdata/regressions/cluster-foreign-key-is-reported.json");

pub(super) const NO_SLOTS: Limit = Limit::named("takeover-without-slots")
    .of(&["keys-at-owner"])
    .because(
        "a replica keeps its keys if it takes over from a node without slots (Redis, cluster.c, \
         clusterFailoverReplaceYourMaster)",
    )
    .example("run scenarios/tests/testdata/known-limits/takeover-without-slots.json");

pub(super) const NOT_DELETED: Limit = Limit::named("promoted-before-deletions")
    .of(&["keys-at-owner"])
    .because(
        "only a master deletes the keys of a lost slot, and its replica can be promoted first \
         (Redis, cluster.c, clusterUpdateSlotsConfigWith)",
    )
    .note("Valkey 9.1.0 didn't show it.")
    .seen_on("Redis 7.0.15 and 8.8.0")
    .witness(".ci/real_servers/witnesses/promoted-before-deletions.json")
    .example("run scenarios/tests/testdata/regressions/cluster-failover-undoes-migration.json");

pub(super) const LOST_IMPORT: Limit = Limit::named("target-fails-over")
    .of(&["keys-at-owner"])
    .because(
        "a promoted replica has the keys that its master has imported, but does not import their \
         slot (Redis, cluster.c, clusterFailoverReplaceYourMaster)",
    )
    .note("Valkey 9.1.0 didn't show it.")
    .seen_on("Redis 7.0.15 and 8.8.0")
    .witness(".ci/real_servers/witnesses/target-fails-over.json")
    .example("run rcl-reshard-online-crash@target-dies");

pub(super) const OLD_SNAPSHOT: Limit = Limit::named("moved-keys-return")
    .of(&["keys-at-owner", "resharding-keeps-keys"])
    .because(
        "a restart brings back the keys that have moved since the last snapshot (Redis, \
         server.c, loadDataFromDisk)",
    )
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/old-copy-replaces-key.json")
    .example("run scenarios/tests/testdata/regressions/cluster-old-copy-is-rewritten.json");

pub(super) const LOST_MIGRATION: Limit = Limit::named("source-fails-over")
    .of(&["keys-at-owner", "resharding-keeps-keys"])
    .because(
        "a promoted replica does not continue the migration of its master, and accepts keys in \
         that slot (Redis, cluster.c, clusterFailoverReplaceYourMaster)",
    )
    .note(
        "The [one-time experiment](../redis.md#known-limits-on-each-version) showed a lost \
         write, but not on Valkey 9.1.0. The keys are deleted when the old source is found empty \
         and the slot moves. Otherwise, the target can have them too.",
    )
    .seen_on("Redis 7.0.15 and 8.8.0")
    .example("run scenarios/tests/testdata/regressions/cluster-source-fails-over.json");

pub(super) const REVERTED: Limit = Limit::named("slot-is-taken-back")
    .of(&["resharding-keeps-keys"])
    .because(
        "a replica of the source that is promoted before it learns of a migration takes the slot \
         back (Redis, cluster.c, clusterBumpConfigEpochWithoutConsensus)",
    )
    .example("run scenarios/tests/testdata/regressions/cluster-failover-undoes-migration.json");

pub(super) const FORGOTTEN_IMPORT: Limit = Limit::named("forgotten-import")
    .of(&["resharding-keeps-keys"])
    .because(
        "a target that was a replica during a migration takes the slot without a new epoch \
         (Redis, cluster.c, clusterSetMaster)",
    )
    .note(
        "Valkey 9.1.0 didn't show it in that \
         [experiment](../redis.md#known-limits-on-each-version). The target then loses the slot \
         to a later epoch.",
    )
    .seen_on("Redis 7.0.15 and 8.8.0")
    .example("run scenarios/tests/testdata/regressions/cluster-target-forgets-import.json");

pub(super) const ALL: &[Limit] = &[
    replication::FAILURE,
    replication::PROMOTION,
    replication::SNAPSHOT,
    replication::SLOT,
    replication::REPLACEMENT,
    replication::LEFTOVER,
    replication::RESET,
    replication::SYNC_LOOP,
    VOTERS_CHANGE,
    UNELECTED_EPOCH,
    BUMPED_EPOCH,
    VOTES_KEPT,
    VOTE_TIME_LOST,
    AGE_FROM_DISCONNECTION,
    BORROWED_EPOCH,
    IMPORTING,
    UNANNOUNCED,
    ABANDONED,
    LATE_WIN,
    UNRESOLVED,
    LATE_PINGS,
    LATE_SNAPSHOT,
    SUB_REPLICA,
    LOST_PING,
    PREVIOUS_SHARD,
    NO_SLOTS,
    NOT_DELETED,
    LOST_IMPORT,
    OLD_SNAPSHOT,
    LOST_MIGRATION,
    REVERTED,
    FORGOTTEN_IMPORT,
];
