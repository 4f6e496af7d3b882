//! Terms of atomic commit and of locks.

use super::{Term, term};

pub(super) const TERMS: &[Term] = &[
    term(
        &["two-phase commit", "2pc"],
        "An atomic commit protocol: the coordinator collects votes, then sends the decision.",
        "txn2-commit-and-abort",
    ),
    term(
        &["three-phase commit", "3pc"],
        "Two-phase commit with one more phase, so that a crash does not block it.",
        "txn3-coordinator-crash",
    ),
    term(
        &["coordinator", "协调者"],
        "The node that collects the votes for a transaction and decides it.",
        "txn2-coordinator-crash",
    ),
    term(
        &["participant"],
        "A node with data of a transaction. It votes, and it follows the decision.",
        "txn2-participant-crash",
    ),
    term(
        &["in doubt", "blocked", "uncertain"],
        "The state of a participant between its yes vote and the decision. It keeps its locks.",
        "txn2-coordinator-crash-blocks-locks",
    ),
    term(
        &["pre-commit", "pre-committed"],
        "The third phase: a participant that is pre-committed has learned that all votes are yes.",
        "txn3-coordinator-crash",
    ),
    term(
        &["termination protocol", "cooperative termination"],
        "The exchange by which participants in doubt reach a decision without the coordinator.",
        "txn2-backup-coordinator-decides@cooperative",
    ),
    term(
        &["presumed abort", "presumed commit"],
        "The decision that a coordinator reports for a transaction without a log record.",
        "txn2-coordinator-crash@presumed-abort",
    ),
    term(
        &["last agent"],
        "The participant that receives the decision from the coordinator instead of voting.",
        "txn2-last-agent",
    ),
    term(
        &["deadlock", "死锁"],
        "Transactions wait for the locks of each other. One of them must be aborted.",
        "txn2-deadlock",
    ),
    term(
        &["fencing token"],
        "A number that increases with each holder of a lock. The guarded resource refuses a write \
         with a lower token than it has seen.",
        "lock-gc-pause-fencing@fencing",
    ),
    term(
        &["Redlock"],
        "A lock that a client holds while it has an expiring key on a majority of independent \
         Redis masters. It depends on clocks and on short pauses.",
        "lock-redlock-faults",
    ),
];
