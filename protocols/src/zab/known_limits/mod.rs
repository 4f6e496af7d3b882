//! The known limits of ZooKeeper.
//!
//! This file declares them. Its submodules watch a run for the causes of a limit, so that an
//! invariant can tell that limit from a bug.

pub(super) mod dirty;
pub(super) mod known_epochs;

use sim_engine::Limit;

pub(super) const DIRTY_SNAPSHOT: Limit = Limit::named("dirty-snapshot")
    .of(&[
        "history-prefix",
        "state-machine-safety",
        "servers-answer",
        "durability",
        "leader-completeness",
        "sequential-consistency",
    ])
    .because(
        "a learner stores the snapshot of a leader without a quorum, and TRUNC cannot cut into a \
         snapshot (ZOOKEEPER-1549)",
    )
    .note(
        "See `ZKDatabase.truncateLog`. For the last three invariants, that server must have \
         acknowledged a commit, led, or answered the reads that make the history inconsistent.",
    )
    .example("replay docs/findings/zookeeper-dirty-snapshot.json");

pub(super) const LATER_EPOCH: Limit = Limit::named("later-accepted-epoch")
    .of(&["servers-rejoin"])
    .because(
        "a server that has accepted a later epoch refuses the leader (ZooKeeper, \
         Learner.registerWithLeader)",
    )
    .note("The leader must have chosen its own epoch correctly.")
    .example("run docs/findings/zookeeper-later-epoch.json");

pub(super) const OLD_CONNECTION: Limit = Limit::named("read-on-old-connection")
    .of(&["session-order"])
    .because(
        "a server still serves reads on a connection that the session has left (ZooKeeper, \
         PrepRequestProcessor)",
    )
    .note("That recording doesn't prove that the reads were stale.")
    .seen_on("ZooKeeper 3.8.0")
    .witness("scenarios/tests/testdata/recordings/zookeeper/zk-session-moved-n3-1.json")
    .example("run scenarios/tests/testdata/regressions/zab-read-on-an-old-connection.json");

pub(super) const ALL: &[Limit] = &[DIRTY_SNAPSHOT, LATER_EPOCH, OLD_CONNECTION];
