//! Mutants: variants with one bug each, which test the invariants. Many of them are bugs that
//! ZooKeeper has had; the number is that of its issue.

use sim_engine::{Mutant, MutantClass, MutantInfo};

/// A learner acknowledges NEWLEADER before the history is on disk (ZOOKEEPER-3911).
pub const ACK_NEWLEADER_UNLOGGED: Mutant = Mutant("ack-newleader-unlogged");
/// A learner stores the current epoch before the history (ZOOKEEPER-4643).
pub const EPOCH_BEFORE_LOG: Mutant = Mutant("epoch-before-log");
/// A follower acknowledges a proposal before the fsync (ZOOKEEPER-4646).
pub const ACK_BEFORE_FSYNC: Mutant = Mutant("ack-before-fsync");
/// A server that looks for a leader keeps its tree without the end of its log (ZOOKEEPER-2845).
pub const RETAINED_DATABASE: Mutant = Mutant("retained-database");
/// A write from before a TRUNC reaches the log after it (ZOOKEEPER-4712).
pub const WRITER_SURVIVES: Mutant = Mutant("writer-survives");
/// Synchronized transactions are missing in the committed log (ZOOKEEPER-4925).
pub const COMMITTED_HOLE: Mutant = Mutant("committed-hole");
/// A learner keeps the tree of a SNAP that did not complete (ZOOKEEPER-3642).
pub const PARTIAL_SNAP: Mutant = Mutant("partial-snap");
/// Votes ignore the zxid, and a leader does not check whether a follower is ahead.
pub const VOTE_WITHOUT_ZXID: Mutant = Mutant("vote-without-zxid");
/// The accepted epoch is not persisted.
pub const EPOCH_NOT_DURABLE: Mutant = Mutant("epoch-not-durable");
/// An observer counts in quorums.
pub const OBSERVER_COUNTS: Mutant = Mutant("observer-counts");
/// A leader commits a transaction without regard to earlier ones.
pub const COMMIT_OUT_OF_ORDER: Mutant = Mutant("commit-out-of-order");
/// Proposals are sent only to followers that have acknowledged NEWLEADER.
pub const PROPOSE_TO_SYNCED_ONLY: Mutant = Mutant("propose-to-synced-only");
/// A follower accepts an earlier epoch.
pub const NO_EPOCH_CHECK: Mutant = Mutant("no-epoch-check");
/// The counter of a zxid carries into the epoch (ZOOKEEPER-1277).
pub const COUNTER_OVERFLOW: Mutant = Mutant("counter-overflow");
/// A leader without a quorum does not step down.
pub const NO_QUORUM_CHECK: Mutant = Mutant("no-quorum-check");
/// A follower deletes the ephemeral nodes of silent clients itself.
pub const FOLLOWER_EXPIRES: Mutant = Mutant("follower-expires");
/// A server accepts a client that has seen newer data.
pub const ACCEPT_AHEAD_CLIENT: Mutant = Mutant("accept-ahead-client");
/// A server sets watches again without a look at what has changed.
pub const FORGOTTEN_CHANGE: Mutant = Mutant("forgotten-change");
/// A follower rejoins after a disk error without reading its log again, as ZooKeeper 3.8.0 does.
pub const FAILED_WRITE_KEPT: Mutant = Mutant("failed-write-kept");
/// A server joins a leader from which it has not heard itself.
pub const JOIN_WITHOUT_LEADER: Mutant = Mutant("join-without-leader");
/// A learner keeps its tree after a TRUNC.
pub const TRUNC_LOG_ONLY: Mutant = Mutant("trunc-log-only");
/// A leader checks a write against the committed tree, without its outstanding proposals.
pub const CHECK_WITHOUT_PROPOSALS: Mutant = Mutant("check-without-proposals");
/// A server does not call a lower one back while it has a link to it, even a half-open one.
pub const NO_CALL_BACK: Mutant = Mutant("no-call-back");
/// A leader expires a session at the begin of the tick in which its timeout ends.
pub const EXPIRES_EARLY: Mutant = Mutant("expires-early");
/// A leader counts a learner as long as its link is not closed.
pub const KEEPS_SILENT_LEARNERS: Mutant = Mutant("keeps-silent-learners");
/// A new leader does not watch the sessions of earlier epochs.
pub(super) const FORGETS_SESSIONS: Mutant = Mutant("forgets-sessions");
/// A learner leaves the sessions of its clients out of its replies to pings.
pub(super) const OMITS_SESSIONS: Mutant = Mutant("omits-sessions");
/// A leader chooses its epoch without the accepted epochs of its learners.
pub(super) const OWN_EPOCH_ONLY: Mutant = Mutant("own-epoch-only");
/// A leader drops a `sync` that arrives while a proposal is open.
pub(super) const DROPS_SYNCS: Mutant = Mutant("drops-syncs");
/// A server that receives no vote repeats its own only once.
pub(super) const REPEATS_VOTE_ONCE: Mutant = Mutant("repeats-vote-once");
/// A learner answers a `sync` without its leader.
pub(super) const LOCAL_SYNC: Mutant = Mutant("local-sync");
/// A read overtakes the waiting calls of its connection.
pub(super) const READS_OVERTAKE: Mutant = Mutant("reads-overtake");
/// A server confirms `addWatch` without setting the watch.
pub(super) const IGNORES_ADD_WATCH: Mutant = Mutant("ignores-add-watch");
/// A server sets a persistent watch along with each requested one.
pub(super) const WATCHES_PERSIST: Mutant = Mutant("watches-persist");

const fn bug(mutant: Mutant, about: &'static str, violates: &'static [&'static str]) -> MutantInfo {
    MutantInfo { mutant, about, class: MutantClass::Bug, violates }
}

/// All mutants.
pub(super) const ALL: &[MutantInfo] = &[
    bug(
        ACK_NEWLEADER_UNLOGGED,
        "a learner acknowledges NEWLEADER before the history is on disk",
        &["durability", "leader-completeness", "state-machine-safety"],
    ),
    bug(
        EPOCH_BEFORE_LOG,
        "a learner stores the current epoch before the history",
        &["leader-completeness", "state-machine-safety", "history-prefix"],
    ),
    bug(
        ACK_BEFORE_FSYNC,
        "a follower acknowledges a proposal before the fsync",
        &["durability", "leader-completeness", "state-machine-safety"],
    ),
    bug(
        RETAINED_DATABASE,
        "a server that looks for a leader ignores the end of its log",
        &["history-prefix", "state-machine-safety", "leader-completeness", "durability"],
    ),
    bug(
        WRITER_SURVIVES,
        "a write from before a TRUNC reaches the log after it",
        &["history-prefix", "state-machine-safety"],
    ),
    bug(
        COMMITTED_HOLE,
        "synchronized transactions are missing in the committed log",
        &["history-prefix", "primary-order", "state-machine-safety"],
    ),
    bug(
        PARTIAL_SNAP,
        "a learner keeps the tree of a SNAP that did not complete",
        &["history-prefix", "state-machine-safety", "leader-completeness", "durability"],
    ),
    bug(
        VOTE_WITHOUT_ZXID,
        "votes ignore the zxid, and a leader accepts followers with a later history",
        &["leader-completeness", "state-machine-safety", "durability", "epoch-order"],
    ),
    bug(
        EPOCH_NOT_DURABLE,
        "the accepted epoch is not persisted",
        &["epoch-order", "election-safety", "primary-integrity", "state-machine-safety"],
    ),
    bug(
        OBSERVER_COUNTS,
        "observers count in quorums",
        &["durability", "leader-completeness", "state-machine-safety"],
    ),
    MutantInfo {
        mutant: COMMIT_OUT_OF_ORDER,
        about: "a leader commits what a quorum has without regard to earlier transactions",
        class: MutantClass::Equivalent(
            "links deliver in order: a server with a transaction has all earlier ones",
        ),
        violates: &[],
    },
    bug(
        PROPOSE_TO_SYNCED_ONLY,
        "followers receive no proposals until they have acknowledged NEWLEADER",
        &["history-prefix", "primary-order", "state-machine-safety", "durability"],
    ),
    bug(NO_EPOCH_CHECK, "a follower accepts an earlier epoch", &["epoch-order"]),
    bug(
        COUNTER_OVERFLOW,
        "the counter of a zxid carries into the epoch",
        &["integrity", "epoch-order"],
    ),
    bug(
        NO_QUORUM_CHECK,
        "a leader without a quorum does not step down",
        &["leader-established", "servers-rejoin", "requests-answered"],
    ),
    bug(
        FOLLOWER_EXPIRES,
        "a follower deletes the ephemeral nodes of disconnected clients itself",
        &["ephemeral-lifetime", "state-machine-safety"],
    ),
    bug(
        ACCEPT_AHEAD_CLIENT,
        "a server accepts a client that has seen newer data",
        &["session-order", "watch-order"],
    ),
    bug(
        FORGOTTEN_CHANGE,
        "a server that takes over watches does not report what has changed",
        &["watch-order"],
    ),
    MutantInfo {
        mutant: FAILED_WRITE_KEPT,
        about: "a follower rejoins after a disk error without reading its log again",
        class: MutantClass::ExpectedFinding,
        violates: &["durability", "leader-completeness", "state-machine-safety"],
    },
    bug(
        JOIN_WITHOUT_LEADER,
        "a server joins a leader from which it has not heard itself",
        &["leader-established", "requests-answered", "epoch-order"],
    ),
    bug(
        CHECK_WITHOUT_PROPOSALS,
        "a leader checks a write without regard to its outstanding proposals",
        &["sequential-consistency"],
    ),
    bug(TRUNC_LOG_ONLY, "a learner keeps its tree after a TRUNC", &["state-machine-safety"]),
    bug(
        NO_CALL_BACK,
        "a server does not call a restarted one back while their old link is half open",
        &["servers-rejoin", "leader-established", "requests-answered"],
    ),
    bug(EXPIRES_EARLY, "a leader expires sessions one tick early", &["ephemeral-lifetime"]),
    bug(
        KEEPS_SILENT_LEARNERS,
        "a leader counts a silent learner as long as its link is not closed",
        &["leader-established", "servers-rejoin", "requests-answered"],
    ),
    bug(
        FORGETS_SESSIONS,
        "a new leader does not watch the sessions of earlier epochs",
        &["sessions-end"],
    ),
    bug(
        OMITS_SESSIONS,
        "a learner leaves the sessions of its clients out of its replies to pings",
        &["ephemeral-lifetime"],
    ),
    bug(
        OWN_EPOCH_ONLY,
        "a leader chooses its epoch without the accepted epochs of its learners",
        &["servers-rejoin", "leader-established", "requests-answered", "epoch-order"],
    ),
    bug(
        DROPS_SYNCS,
        "a leader drops a `sync` that arrives while a proposal is open",
        &["servers-answer", "operations-succeed"],
    ),
    bug(
        REPEATS_VOTE_ONCE,
        "a server that receives no vote repeats its own only once",
        &["servers-rejoin", "leader-established", "requests-answered"],
    ),
    bug(LOCAL_SYNC, "a learner answers a `sync` without its leader", &["session-order"]),
    bug(
        READS_OVERTAKE,
        "a read overtakes the waiting calls of its connection",
        &["session-order", "sequential-consistency", "watch-order"],
    ),
    bug(
        IGNORES_ADD_WATCH,
        "a server confirms `addWatch` without setting the watch",
        &["watch-order"],
    ),
    bug(
        WATCHES_PERSIST,
        "a server sets a persistent watch along with each requested one",
        &["watch-order"],
    ),
];
