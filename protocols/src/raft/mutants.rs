//! Mutants: variants of Raft with one bug each, which test the invariants.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

/// A leader commits an entry of an earlier term by counting replicas.
pub const COMMIT_OLD_TERM: Mutant = Mutant("commit-old-term");
/// A vote is not persisted.
pub const VOTE_NOT_DURABLE: Mutant = Mutant("vote-not-durable");
/// A new term is not persisted.
pub const TERM_NOT_DURABLE: Mutant = Mutant("term-not-durable");
/// A server votes without comparing logs.
pub const NO_LOG_CHECK: Mutant = Mutant("no-log-check");
/// A server compares only the lengths of logs when it votes.
pub const LENGTH_ONLY_CHECK: Mutant = Mutant("length-only-check");
/// A follower truncates its log after `prev_index` without a conflict.
pub const TRUNCATE_ALWAYS: Mutant = Mutant("truncate-always");
/// A follower commits entries after the last one it received.
pub const COMMIT_TO_LAST_INDEX: Mutant = Mutant("commit-to-last-index");
/// A follower acknowledges entries before the fsync.
pub const ACK_BEFORE_FSYNC: Mutant = Mutant("ack-before-fsync");
/// A duplicate command is executed again.
pub const NO_DEDUPE: Mutant = Mutant("no-dedupe");
/// A server accepts AppendEntries of an earlier term.
pub const STALE_TERM_ACCEPT: Mutant = Mutant("stale-term-accept");
/// A candidate counts votes of earlier terms.
pub const COUNT_OLD_VOTES: Mutant = Mutant("count-old-votes");
/// A leader counts acknowledgments of earlier terms.
pub(super) const COUNT_OLD_ACKS: Mutant = Mutant("count-old-acks");
/// A follower accepts entries without the consistency check.
pub const NO_PREV_CHECK: Mutant = Mutant("no-prev-check");
/// A leader counts entries as replicated when it sends them.
pub const MATCH_FROM_SENT: Mutant = Mutant("match-from-sent");
/// A leader counts its own copy before the fsync.
pub const SELF_COUNT_EARLY: Mutant = Mutant("self-count-early");
/// A candidate that loses an election never starts another one.
pub const CANDIDATE_GIVES_UP: Mutant = Mutant("candidate-gives-up");
/// A leader does not reply to a duplicate command.
pub const SILENT_DUPLICATE: Mutant = Mutant("silent-duplicate");
/// A leader does not decrement `next` after a rejection.
pub const NO_BACKTRACK: Mutant = Mutant("no-backtrack");
/// A heartbeat commits entries that the follower may not have.
pub const HEARTBEAT_FULL_COMMIT: Mutant = Mutant("heartbeat-full-commit");
/// A new leader serves reads before it commits an entry of its term.
pub const NO_NOOP_READ: Mutant = Mutant("no-noop-read");
/// A leader serves reads without confirming its leadership.
pub const LOCAL_READ: Mutant = Mutant("local-read");
/// Acknowledgements of an earlier read confirm a later one of the same client.
pub const READ_ID_REUSE: Mutant = Mutant("read-id-reuse");
/// Snapshots do not contain client sessions.
pub const DEDUPE_NOT_IN_SNAPSHOT: Mutant = Mutant("dedupe-not-in-snapshot");
/// A leader changes the configuration before it commits an entry of its term.
pub const CONFIG_NO_NOOP: Mutant = Mutant("config-no-noop");
/// A leader changes the configuration while another change is uncommitted.
pub const OVERLAPPING_CHANGES: Mutant = Mutant("overlapping-changes");
/// A joint configuration needs only one majority of all its voters.
pub const JOINT_ONE_MAJORITY: Mutant = Mutant("joint-one-majority");
/// A leader changes several members without a joint configuration.
pub const SWITCH_IN_ONE_STEP: Mutant = Mutant("switch-in-one-step");
/// A leader relies on its lease after it has sent `TimeoutNow`.
pub const LEASE_AFTER_TIMEOUT_NOW: Mutant = Mutant("lease-after-timeout-now");
/// A PreVote increases the term of its receiver.
pub const PREVOTE_BUMPS_TERM: Mutant = Mutant("prevote-bumps-term");
/// A server installs a snapshot older than its commit index.
pub const SNAPSHOT_REWINDS: Mutant = Mutant("snapshot-rewinds");
/// An isolated leader ignores CheckQuorum.
pub const NO_STEP_DOWN: Mutant = Mutant("no-step-down");
/// A server restarts its election timeout when it rejects a vote.
pub const TIMER_RESET_ON_REFUSE: Mutant = Mutant("timer-reset-on-refuse");
/// A server does not vote if its own configuration lists it as a learner.
pub const LEARNER_REFUSES: Mutant = Mutant("learner-refuses");
/// All servers have the same election timeout.
pub const SAME_TIMEOUTS: Mutant = Mutant("same-timeouts");
/// A restarted server takes its configuration from a log that its snapshot has replaced.
pub const OBSOLETE_MEMBERS: Mutant = Mutant("obsolete-members");
/// A restarted server ignores its stored commit index.
pub const FORGETS_COMMIT: Mutant = Mutant("forgets-commit");
/// A server votes or starts an election during a lease that it has confirmed.
pub const VOTES_IN_LEASE: Mutant = Mutant("votes-in-lease");
/// A server keeps writing after a failed sync.
pub const WRITES_AFTER_FAILURE: Mutant = Mutant("writes-after-failed-sync");
/// A follower that has replied once counts as active in every later CheckQuorum.
pub const ACTIVE_FOREVER: Mutant = Mutant("active-forever");
/// A pre-candidate ignores the leader of its own term.
pub const PRE_CANDIDATE_IGNORES_LEADER: Mutant = Mutant("pre-candidate-ignores-leader");
/// With CheckQuorum, a follower adopts the term of a candidate although it has a leader.
pub(super) const HEARS_CANDIDATES: Mutant = Mutant("hears-candidates");
/// The etcd server takes peers that reply for disconnected.
pub(super) const ALWAYS_UNHEALTHY: Mutant = Mutant("always-unhealthy");
/// A leader that has restarted refuses all commands.
pub(super) const REFUSES_AFTER_RESTART: Mutant = Mutant("refuses-after-restart");
/// A leader takes the command to demote a voter for one to remove it.
pub(super) const DEMOTE_REMOVES: Mutant = Mutant("demote-removes");
/// A new leader waits for all voters before its first commit.
pub(super) const FIRST_COMMIT_NEEDS_ALL: Mutant = Mutant("first-commit-needs-all");

/// All mutants.
pub(super) const ALL: &[MutantInfo] = &[
    bug(
        COMMIT_OLD_TERM,
        "a leader commits an entry of an earlier term by counting replicas",
        &[
            "current-term-commit",
            "leader-completeness",
            "committed-log-append-only",
            "state-machine-safety",
        ],
    ),
    bug(VOTE_NOT_DURABLE, "a vote is not persisted", &["vote-uniqueness", "election-safety"]),
    bug(
        TERM_NOT_DURABLE,
        "a new term is not persisted",
        &["monotonicity", "vote-uniqueness", "election-safety"],
    ),
    bug(
        NO_LOG_CHECK,
        "a server votes without comparing logs",
        &["leader-completeness", "committed-log-append-only", "state-machine-safety"],
    ),
    bug(
        LENGTH_ONLY_CHECK,
        "a server compares only the lengths of logs when it votes",
        &["leader-completeness", "committed-log-append-only", "state-machine-safety"],
    ),
    bug(
        TRUNCATE_ALWAYS,
        "a follower truncates its log without a conflict",
        &["committed-log-append-only", "durability", "leader-completeness"],
    ),
    bug(
        COMMIT_TO_LAST_INDEX,
        "a follower commits entries after the last one it received",
        &["state-machine-safety", "committed-log-append-only"],
    ),
    bug(
        HEARTBEAT_FULL_COMMIT,
        "a heartbeat commits entries that the follower may not have",
        &["state-machine-safety", "committed-log-append-only"],
    ),
    bug(
        ACK_BEFORE_FSYNC,
        "a follower acknowledges entries before the fsync",
        &["durability", "leader-completeness"],
    ),
    bug(NO_DEDUPE, "a duplicate command is executed again", &["exactly-once", "linearizability"]),
    bug(
        STALE_TERM_ACCEPT,
        "a server accepts AppendEntries of an earlier term",
        &[
            "leader-append-only",
            "committed-log-append-only",
            "log-matching",
            "state-machine-safety",
        ],
    ),
    bug(COUNT_OLD_VOTES, "a candidate counts votes of earlier terms", &["election-safety"]),
    bug(
        COUNT_OLD_ACKS,
        "a leader counts acknowledgments of earlier terms",
        &["durability", "leader-completeness", "state-machine-safety", "followers-catch-up"],
    ),
    bug(
        NO_PREV_CHECK,
        "a follower accepts entries without the consistency check",
        &["log-matching", "durability", "state-machine-safety"],
    ),
    bug(
        MATCH_FROM_SENT,
        "a leader counts entries as replicated when it sends them",
        &["durability"],
    ),
    bug(SELF_COUNT_EARLY, "a leader counts its own copy before the fsync", &["durability"]),
    bug(
        CANDIDATE_GIVES_UP,
        "a candidate that loses an election never starts another one",
        &["election-liveness", "requests-answered"],
    ),
    bug(SILENT_DUPLICATE, "a leader does not reply to a duplicate command", &["requests-answered"]),
    bug(
        NO_BACKTRACK,
        "a leader does not decrement `next` after a rejection",
        &["followers-catch-up", "requests-answered"],
    ),
    bug(
        NO_NOOP_READ,
        "a new leader serves reads before it commits an entry of its term",
        &["no-stale-reads"],
    ),
    bug(LOCAL_READ, "a leader serves reads without confirming its leadership", &["no-stale-reads"]),
    bug(
        READ_ID_REUSE,
        "acknowledgements of an earlier read confirm a later one of the same client",
        &["no-stale-reads"],
    ),
    bug(DEDUPE_NOT_IN_SNAPSHOT, "snapshots do not contain client sessions", &["exactly-once"]),
    bug(
        CONFIG_NO_NOOP,
        "a leader changes the configuration before it commits an entry of its term",
        &["quorum-overlap", "leader-completeness", "election-safety", "durability"],
    ),
    bug(
        OVERLAPPING_CHANGES,
        "a leader changes the configuration while another change is uncommitted",
        &["quorum-overlap"],
    ),
    bug(
        JOINT_ONE_MAJORITY,
        "a joint configuration needs only one majority of all its voters",
        &["durability", "election-safety", "leader-completeness"],
    ),
    bug(
        SWITCH_IN_ONE_STEP,
        "a leader changes several members without a joint configuration",
        &["quorum-overlap", "election-safety", "leader-completeness", "durability"],
    ),
    bug(
        LEASE_AFTER_TIMEOUT_NOW,
        "a leader relies on its lease after it has sent `TimeoutNow`",
        &["no-stale-reads"],
    ),
    bug(
        PREVOTE_BUMPS_TERM,
        "a PreVote increases the term of its receiver",
        &["term-begins-with-election", "no-disruptive-rejoin"],
    ),
    bug(
        SNAPSHOT_REWINDS,
        "a server installs a snapshot older than its commit index",
        &["monotonicity", "committed-log-append-only"],
    ),
    bug(NO_STEP_DOWN, "an isolated leader ignores CheckQuorum", &["isolated-leader-steps-down"]),
    bug(
        TIMER_RESET_ON_REFUSE,
        "a server restarts its election timeout when it rejects a vote",
        &["election-liveness", "requests-answered"],
    ),
    bug(
        LEARNER_REFUSES,
        "a server does not vote if its own configuration lists it as a learner",
        &["vote-granting"],
    ),
    bug(
        SAME_TIMEOUTS,
        "all servers have the same election timeout",
        &["election-liveness", "requests-answered"],
    ),
    bug(
        OBSOLETE_MEMBERS,
        "a restarted server takes its configuration from a log that its snapshot has replaced",
        &["quorum-overlap", "election-safety", "leader-completeness", "durability"],
    ),
    bug(
        FORGETS_COMMIT,
        "a restarted server of the etcd profile ignores its stored commit index",
        &["quorum-overlap", "election-safety", "leader-completeness", "durability"],
    ),
    bug(VOTES_IN_LEASE, "a server votes during a lease that it has confirmed", &["no-stale-reads"]),
    bug(
        WRITES_AFTER_FAILURE,
        "a server keeps writing after a failed sync",
        &["log-matching", "durability"],
    ),
    bug(
        ACTIVE_FOREVER,
        "a follower that has replied once counts as active in every later CheckQuorum",
        &["isolated-leader-steps-down"],
    ),
    bug(
        PRE_CANDIDATE_IGNORES_LEADER,
        "a pre-candidate ignores the leader of its own term",
        &["followers-catch-up"],
    ),
    bug(
        HEARS_CANDIDATES,
        "with CheckQuorum, a follower adopts the term of a candidate although it has a leader",
        &["leader-is-kept"],
    ),
    bug(
        ALWAYS_UNHEALTHY,
        "the etcd server takes peers that reply for disconnected",
        &["refusals-have-cause"],
    ),
    bug(
        REFUSES_AFTER_RESTART,
        "a leader that has restarted refuses all commands",
        &["operations-succeed"],
    ),
    bug(
        DEMOTE_REMOVES,
        "a leader removes a voter that it should demote",
        &["commands-take-effect"],
    ),
    bug(
        FIRST_COMMIT_NEEDS_ALL,
        "a new leader waits for all voters before its first commit",
        &["followers-catch-up", "requests-answered"],
    ),
];
