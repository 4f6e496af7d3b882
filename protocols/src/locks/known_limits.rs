//! The known limits of locks.

use sim_engine::Limit;

pub(super) const FAILOVER: Limit = Limit::named("failover-loses-lock")
    .of(&["mutual-exclusion"])
    .because("a promoted replica can lack the key (Redis, Distributed Locks)")
    .given_up_by(&["design"])
    .example("run lock-redis-failover-two-holders");

pub(super) const NO_OWNER_CHECK: Limit = Limit::named("no-owner-check")
    .of(&["mutual-exclusion", "owner-release"])
    .because("no script compares a unique owner (Redis, SET)")
    .given_up_by(&["release", "owner_id"])
    .example("run lock-expiry-deletes-others");

pub(super) const IGNORED_END: Limit = Limit::named("holder-ignores-end")
    .of(&["mutual-exclusion"])
    .because("the holder ignores the end of its lock")
    .given_up_by(&["stops_when_lost"])
    .example("run lock-watchdog-renewal-race");

pub(super) const FOREIGN_EXPIRE: Limit = Limit::named("foreign-expire")
    .of(&["owner-release"])
    .because("the `EXPIRE` after `SETNX` ignores the owner")
    .note(
        "The key must disappear between the two commands while the connection stays open. None of \
         about 12,000 seeds of `lock-chaos` with this design showed it.",
    )
    .given_up_by(&["design"]);

pub(super) const LATE_WRITE: Limit = Limit::named("write-after-lock")
    .of(&["no-interleaved-writes"])
    .because("a write can arrive after its lock ended (Kleppmann 2016)")
    .given_up_by(&["fencing"])
    .example("run lock-gc-pause-fencing");

pub(super) const MISSING_EXPIRE: Limit = Limit::named("key-without-expiry")
    .of(&["lock-liveness"])
    .because("a key stays forever if its `EXPIRE` is not executed")
    .given_up_by(&["design"])
    .example("run lock-setnx-crash-before-expire");

pub(super) const CRASHED_OWNER: Limit = Limit::named("row-of-crashed-holder")
    .of(&["lock-liveness"])
    .because("the row of a crashed holder never expires")
    .given_up_by(&["design"])
    .example("run lock-db-table-crash");

pub(super) const LOST_REPLY: Limit = Limit::named("waits-for-own-lock")
    .of(&["lock-liveness"])
    .because("after a lost reply, a client waits for its own lock (ZooKeeper, Recipes)")
    .given_up_by(&["recognizes_own"])
    .example("run lock-db-table-crash@lost-reply");

pub(super) const PAUSE: Limit = Limit::named("holder-pauses")
    .of(&["mutual-exclusion"])
    .because("a paused holder does not notice that its lock expires (Kleppmann 2016)")
    .seen_on("ZooKeeper 3.8.0")
    .witness("scenarios/tests/testdata/recordings/zookeeper/zk-lock-holder-paused-n3-1.json")
    .example("run lock-gc-pause-fencing");

pub(super) const CLOCK: Limit = Limit::named("wrong-clock-ends-lock")
    .of(&["mutual-exclusion"])
    .because("a wrong clock ends the lock before its holder expects it (Kleppmann 2016)")
    .note("The clock can be that of the holder or of a server.")
    .example("run lock-same-faults");

pub(super) const RESTART: Limit = Limit::named("restart-loses-lock")
    .of(&["mutual-exclusion"])
    .because("a server restarts without the key (Redis, Distributed Locks)")
    .note("It only applies if `restart_delay` is shorter than the time to live.")
    .example("run lock-redlock-faults");

pub(super) const LATE_EXPIRY: Limit = Limit::named("session-expires-unnoticed")
    .of(&["mutual-exclusion"])
    .because(
        "the leader expires a session before its client notices a disconnection (ZooKeeper, \
         Programmer's Guide, Sessions)",
    )
    .example("run lock-same-faults");

pub(super) const ALL: &[Limit] = &[
    FAILOVER,
    NO_OWNER_CHECK,
    IGNORED_END,
    FOREIGN_EXPIRE,
    LATE_WRITE,
    MISSING_EXPIRE,
    CRASHED_OWNER,
    LOST_REPLY,
    PAUSE,
    CLOCK,
    RESTART,
    LATE_EXPIRY,
];
