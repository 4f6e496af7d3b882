//! The known limits of Redis Sentinel.
//!
//! This file declares them. Its submodules watch a run for the causes of a limit, so that an
//! invariant can tell that limit from a bug:
//!
//! - `unsaved` and `overlap` find the ways to two leaders or two masters in one epoch.
//! - `forgotten` finds the servers that no Sentinel monitors any longer.
//! - `no_failover` explains why a master wasn't replaced, using `demotions`, `reverted` and
//!   `splits`.

pub(super) mod demotions;
pub(super) mod forgotten;
pub(super) mod no_failover;
pub(super) mod overlap;
pub(super) mod reverted;
pub(super) mod splits;
pub(super) mod unsaved;

use sim_engine::Limit;

use crate::redis::known_limits as replication;

pub(super) const OVERLAP: Limit = Limit::named("overlapping-failovers")
    .of(&["sentinels-agree", "failed-master-replaced"])
    .because(
        "overlapping failovers leave two masters in one epoch (Redis, sentinel.c, \
         sentinelProcessHelloMessage)",
    )
    .note(
        "A [second \
         scenario](../../scenarios/tests/testdata/regressions/\
         sentinel-overlapping-failovers.json) \
         shows it too, and so did Redis 8.8.0 and Valkey 9.1.0 in a one-time experiment.",
    )
    .seen_on("Redis 7.0.15")
    .witness("docs/findings/sentinel-two-masters.json")
    .example("run scenarios/tests/testdata/regressions/sentinel-overlapping-failovers.json");

pub(super) const CONFIGURED: Limit = Limit::named("different-first-masters")
    .of(&["sentinels-agree", "failed-master-replaced"])
    .because(
        "Sentinels that start with different masters keep them (Redis, sentinel.c, \
         sentinelProcessHelloMessage)",
    )
    .seen_on("Redis 7.0.15")
    .witness("scenarios/catalog/redis/sen-different-masters.json")
    .example("run sen-different-masters");

pub(super) const FORCED: Limit = Limit::named("commands-share-an-epoch")
    .of(&["sentinels-agree", "failed-master-replaced"])
    .because(
        "a failover by command needs no votes, so two can have one epoch (Redis, sentinel.c, \
         sentinelFailoverWaitStart)",
    )
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/commands-share-an-epoch.json")
    .example("run .ci/real_servers/witnesses/commands-share-an-epoch.json");

pub(super) const RESET: Limit = Limit::named("reset-during-failover")
    .of(&["sentinels-agree", "failed-master-replaced"])
    .because(
        "SENTINEL RESET during a failover keeps the new epoch with the old master (Redis, \
         sentinel.c, sentinelResetMaster)",
    )
    .note("The command must reach the leader after the promotion.")
    .seen_on("Redis 7.0.15")
    .witness("scenarios/tests/testdata/regressions/sentinel-reset-during-failover.json")
    .example("run scenarios/tests/testdata/regressions/sentinel-reset-during-failover.json");

pub(super) const FORGOTTEN: Limit = Limit::named("reset-forgets-server")
    .of(&["sentinels-agree"])
    .because(
        "after SENTINEL RESET, only the replicas of the master are discovered again (Redis, \
         sentinel.c, sentinelResetMaster)",
    )
    .note("All Sentinels must have dropped the server.")
    .seen_on("Redis 7.0.15")
    .witness("scenarios/tests/testdata/regressions/sentinel-reset-forgets-old-master.json")
    .example("run scenarios/tests/testdata/regressions/sentinel-reset-forgets-old-master.json");

pub(super) const UNDISCOVERED: Limit = Limit::named("undiscovered-replica")
    .of(&["sentinels-agree"])
    .because(
        "a replica that no Sentinel has discovered before a failover keeps the old master \
         (Redis, sentinel.c, sentinelRefreshInstanceInfo)",
    )
    .note("The server is in no Sentinel's file, and the master doesn't list it.")
    .example("run scenarios/tests/testdata/known-limits/undiscovered-replica.json");

pub(super) const OVERRULED: Limit = Limit::named("demoted-by-earlier-leader")
    .of(&["failed-master-replaced"])
    .because(
        "the leader of an earlier failover can make a promoted server a replica again (Redis, \
         sentinel.c, sentinelFailoverDetectEnd)",
    )
    .note(
        "It can also do so in `sentinelFailoverReconfNextSlave`. The limit only applies if no \
         replica may be promoted afterward.",
    )
    .example("run scenarios/tests/testdata/regressions/sentinel-promotion-overruled.json");

pub(super) const UNAWARE: Limit = Limit::named("demoted-after-missed-failover")
    .of(&["failed-master-replaced"])
    .because(
        "a Sentinel that has missed a failover can make the new master a replica again (Redis, \
         sentinel.c, sentinelRefreshInstanceInfo)",
    )
    .note("It only applies if no replica may be promoted afterward.")
    .seen_on("Redis 7.0.15")
    .witness("scenarios/tests/testdata/regressions/sentinel-misses-a-failover.json")
    .example("run scenarios/tests/testdata/regressions/sentinel-misses-a-failover.json");

pub(super) const MOVED: Limit = Limit::named("moved-without-replica")
    .of(&["failed-master-replaced"])
    .because(
        "a master with a new address stays down if no replica may be promoted (Redis, \
         sentinel.c, sentinelSelectSlave)",
    )
    .note("That is the variant `all-servers-move`.")
    .seen_on("Redis 7.0.15")
    .witness("scenarios/tests/testdata/regressions/sentinel-settings-and-addresses.json")
    .example(
        "run \
         ./scenarios/tests/testdata/regressions/\
         sentinel-settings-and-addresses.json@all-servers-move",
    );

pub(super) const MOVED_WITHOUT_QUORUM: Limit = Limit::named("moved-without-quorum")
    .of(&["failed-master-replaced"])
    .because(
        "a master with a new address stays down while fewer Sentinels than the quorum take part \
         (Redis documentation, Sentinel)",
    )
    .seen_on("Redis 7.0.15")
    .witness("scenarios/tests/testdata/regressions/sentinel-master-moves-without-quorum.json")
    .example("run scenarios/tests/testdata/regressions/sentinel-master-moves-without-quorum.json");

pub(super) const NO_ELIGIBLE_REPLICA: Limit = Limit::named("no-eligible-replica")
    .of(&["failed-master-replaced"])
    .because(
        "a master that is lost during other faults is not replaced if these leave no replica \
         that may be promoted (Redis, sentinel.c, sentinelSelectSlave)",
    )
    .seen_on("Redis 7.0.15")
    .witness("scenarios/tests/testdata/regressions/sentinel-master-lost-in-tilt.json")
    .example("run scenarios/tests/testdata/regressions/sentinel-master-lost-in-tilt.json");

pub(super) const UNFINISHED: Limit = Limit::named("unfinished-failover")
    .of(&["failed-master-replaced"])
    .because(
        "a leader whose promoted replica has failed never ends its failover, and supports no \
         other (Redis, sentinel.c, sentinelFailoverDetectEnd)",
    )
    .note("The other Sentinels must be too few for a failover.")
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness(".ci/real_servers/witnesses/promoted-replica-dies.json")
    .example("run scenarios/tests/testdata/regressions/sentinel-promoted-replica-dies.json");

pub(super) const COUNTED_TWICE: Limit = Limit::named("sentinel-counted-twice")
    .of(&["failed-master-replaced"])
    .because(
        "a Sentinel with a new ID and a new address counts twice until SENTINEL RESET (Redis, \
         sentinel.c, sentinelProcessHelloMessage)",
    )
    .note("The running Sentinels are then no majority.")
    .seen_on("Redis 7.0.15, Redis 8.8.0 and Valkey 9.1.0")
    .witness("scenarios/tests/testdata/regressions/sentinel-counted-twice.json")
    .example("run scenarios/tests/testdata/regressions/sentinel-counted-twice.json");

pub(super) const SPLIT: Limit = Limit::named("repeated-split-votes")
    .of(&["failed-master-replaced"])
    .because(
        "slow requests for votes can split any number of elections in a row (Redis, sentinel.c, \
         sentinelStartFailover)",
    )
    .note("It only applies if the run ends before the next election.")
    .example("run scenarios/tests/testdata/regressions/sentinel-slow-votes-split.json");

pub(super) const BACKLOG: Limit = Limit::named("too-many-pending-commands")
    .of(&["failed-master-replaced"])
    .because(
        "a Sentinel with 100 commands without a reply sends no ping, and so misses a failure \
         (Redis, sentinel.c, sentinelSendPeriodicCommands)",
    )
    .note("The other Sentinels must be too few for a failover.")
    .example("run scenarios/tests/testdata/known-limits/too-many-pending-commands.json");

pub(super) const TILT: Limit = Limit::named("held-up-by-tilt")
    .of(&["failed-master-replaced"])
    .because(
        "a Sentinel takes no part in a failover for 30 s after a pause or a jump of its clock \
         (Redis documentation, Sentinel, TILT mode)",
    )
    .note(
        "The pause or the clock fault must be in the last 34 s, and must leave too few Sentinels \
         for a failover, although enough are running.",
    )
    .example("run sen-tilt@no-failover");

pub(super) const ALONE: Limit = Limit::named("minority-elects-after-reset")
    .of(&["one-leader-per-epoch", "sentinels-agree", "failed-master-replaced"])
    .because(
        "after SENTINEL RESET, a majority of the Sentinels discovered again is enough (Redis, \
         sentinel.c, sentinelGetLeader)",
    )
    .note("The reset itself is in `sentinelResetMaster`.")
    .seen_on("Redis 7.0.15")
    .witness("scenarios/tests/testdata/regressions/sentinel-reset-elects-itself.json")
    .example("run scenarios/tests/testdata/regressions/sentinel-reset-elects-itself.json");

pub(super) const LATER_VOTES: Limit = Limit::named("votes-of-later-epoch")
    .of(&["one-leader-per-epoch", "sentinels-agree", "failed-master-replaced"])
    .because(
        "a candidate counts the votes of a later epoch for that of its failover (Redis, \
         sentinel.c, sentinelGetLeader)",
    )
    .note("This happens if a hello raises its epoch during the election.")
    .example("run scenarios/tests/testdata/regressions/sentinel-overlap-outlives-its-leader.json");

pub(super) const WIPED: Limit = Limit::named("wiped-sentinels")
    .of(&["one-leader-per-epoch", "sentinels-agree", "failed-master-replaced"])
    .because("a Sentinel without its file begins at epoch 0 (Redis, sentinel.c, initSentinel)")
    .note(
        "The variant `wiped-sentinels-promote-another` of a [second \
         scenario](../../scenarios/tests/testdata/regressions/\
         sentinel-settings-and-addresses.json) \
         shows it too, but `wiped-sentinels-repeat-an-epoch` didn't. The Sentinels end up naming \
         two masters.",
    )
    .seen_on("Redis 7.0.15")
    .witness("scenarios/tests/testdata/regressions/sentinel-wiped-voter-splits-the-epoch.json")
    .example("run scenarios/tests/testdata/regressions/sentinel-wiped-voter-splits-the-epoch.json");

pub(super) const REVERTED: Limit = Limit::named("rewrite-has-failed")
    .of(&["sentinels-agree", "failed-master-replaced"])
    .because(
        "a promoted server restarts as a replica if its CONFIG REWRITE has failed (Redis, \
         sentinel.c, sentinelSendSlaveOf)",
    )
    .note(
        "The cause must be a disk error. The server counts as down 20 s later, when no replica \
         may be promoted any longer.",
    )
    .example("run scenarios/tests/testdata/regressions/sentinel-promotion-is-not-saved.json");

pub(super) const LOST: Limit = Limit::named("rewrite-is-lost")
    .of(&["sentinels-agree", "failed-master-replaced"])
    .because(
        "a promoted server restarts as a replica if its disk has lost the rewritten \
         configuration (Redis, sentinel.c, sentinelSendSlaveOf)",
    )
    .note("The server counts as down 20 s later, when no replica may be promoted any longer.")
    .example("run scenarios/tests/testdata/known-limits/rewrite-is-lost.json");

pub(super) const UNSAVED: Limit = Limit::named("unsaved-configuration")
    .of(&[
        "one-vote-per-epoch",
        "one-leader-per-epoch",
        "config-epoch-order",
        "sentinels-agree",
        "failed-master-replaced",
    ])
    .because(
        "a Sentinel continues if it cannot save its configuration (Redis, sentinel.c, \
         sentinelFlushConfig)",
    )
    .note("After a restart, it can repeat a vote or a switch.")
    .example("run scenarios/tests/testdata/regressions/sentinel-crash-before-disk-error.json");

pub(super) const ALL: &[Limit] = &[
    replication::FAILURE,
    replication::PROMOTION,
    replication::SNAPSHOT,
    replication::SYNC_LOOP,
    OVERLAP,
    CONFIGURED,
    FORCED,
    RESET,
    FORGOTTEN,
    UNDISCOVERED,
    OVERRULED,
    UNAWARE,
    MOVED,
    MOVED_WITHOUT_QUORUM,
    NO_ELIGIBLE_REPLICA,
    UNFINISHED,
    COUNTED_TWICE,
    SPLIT,
    BACKLOG,
    TILT,
    ALONE,
    LATER_VOTES,
    WIPED,
    REVERTED,
    LOST,
    UNSAVED,
];
