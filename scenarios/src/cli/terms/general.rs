//! Consistency, and the words of reports.

use super::{Term, term, without_scenario};

pub(super) const TERMS: &[Term] = &[
    term(
        &["linearizable", "linearizability", "线性一致性"],
        "Each operation takes effect at one moment between its request and its reply.",
        "raft-read-paths",
    ),
    without_scenario(
        &["serializability"],
        "Transactions have the same effect as if they ran one after the other, in some order. \
         Linearizability concerns single operations, and its order must also agree with real \
         time.",
    ),
    without_scenario(
        &["causal consistency"],
        "No client sees a write before the writes on which it depends. Clients may see concurrent \
         writes in different orders.",
    ),
    term(
        &["read your writes"],
        "A read of a client reflects all earlier writes of that client, also at another server. \
         It may miss the writes of others.",
        "zab-client-ahead",
    ),
    term(
        &["eventual consistency", "eventually consistent", "最终一致性"],
        "Replicas may differ and reads may be stale, but the replicas become equal once writes \
         stop and messages arrive.",
        "dyn-merkle-anti-entropy",
    ),
    term(
        &["replication"],
        "Several servers keep copies of the same data, so that it outlasts the failure of one.",
        "pb-push-vs-pull-lag",
    ),
    term(
        &["failover", "故障转移"],
        "Another server takes over the role of a leader, primary or master that seems to have \
         failed.",
        "sen-failover-end-to-end",
    ),
    term(
        &["heartbeat", "心跳"],
        "A periodic message that shows that its sender runs. Silence does not tell a crash from a \
         pause or a lost link.",
        "raft-paused-leader",
    ),
    term(
        &["network partition", "网络分区"],
        "The nodes keep running, but are divided into groups between which no message arrives.",
        "split-brain",
    ),
    term(
        &["CAP"],
        "During a network partition, a system cannot both stay linearizable (consistent) and \
         answer at every running node (available).",
        "cap-two-node-choice",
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
        "base-soft-state-convergence",
    ),
    term(
        &["unknown", "info"],
        "The outcome of an operation without a reply: it may or may not take effect.",
        "split-brain",
    ),
    term(
        &["safety"],
        "Nothing bad ever happens, such as two leaders in one term. A violation occurs at a \
         certain moment, and no later event undoes it.",
        "raft-figure8-indirect-commit@without-the-rule",
    ),
    term(
        &["liveness"],
        "Something good happens in the end, such as the election of a leader. A run can only \
         check that it happens within a time limit, usually after the faults have ended.",
        "raft-chaos",
    ),
    term(
        &["invariant", "violated", "不变式"],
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
