//! Consistency, and the words of reports.

use super::{Term, term};

pub(super) const TERMS: &[Term] = &[
    term(
        &["linearizable", "linearizability"],
        "Each operation takes effect at one moment between its request and its reply.",
        "raft-read-paths",
    ),
    term(
        &["eventual consistency", "eventually consistent"],
        "Replicas may differ and reads may be stale, but the replicas become equal once writes \
         stop and messages arrive.",
        "dyn-merkle-anti-entropy",
    ),
    term(
        &["CAP"],
        "During a network partition, a system cannot both stay linearizable (consistent) and \
         answer at every running node (available).",
        "one-partition-six-systems",
    ),
    term(
        &["PACELC"],
        "During a partition (P) a system trades availability (A) against consistency (C); else (E) \
         it trades latency (L) against consistency (C).",
        "raft-lagging-follower-read",
    ),
    term(
        &["BASE"],
        "Basically available, soft state, eventually consistent: a store keeps answering during \
         faults, and its replicas converge later.",
        "dyn-sloppy-quorum-hinted-handoff@stale-read",
    ),
    term(
        &["unknown", "info"],
        "The outcome of an operation without a reply: it may or may not take effect.",
        "split-brain",
    ),
    term(
        &["invariant", "violated"],
        "A condition that must hold in every run. Most are checked after every step; some, such as \
         linearizability and lost writes, are judged at the end.",
        "raft-figure8-indirect-commit@without-the-rule",
    ),
    term(
        &["not exercised"],
        "The run contained no situation in which the invariant could have been violated.",
        "split-brain",
    ),
    term(
        &["suspended"],
        "The faults exceed what the protocol tolerates, so the invariant is not judged.",
        "raft-fault-budget",
    ),
    term(
        &["mutant"],
        "A protocol with one intentional bug, to check that the invariants detect it.",
        "raft-vote-survives-crash@without-a-vote-on-disk",
    ),
    term(&["chaos"], "Random faults, drawn from the seed.", "raft-chaos"),
];
