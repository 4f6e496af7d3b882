//! Terms of Redis replication, Sentinel and Cluster.

use super::{Term, term};

pub(super) const TERMS: &[Term] = &[
    term(
        &["replication ID", "replid"],
        "The name of a history of writes in Redis. A promoted replica begins a new one.",
        "rrep-replica-restart-and-replid2",
    ),
    term(
        &["backlog"],
        "The end of a Redis master's replication stream, kept for replicas that reconnect.",
        "rrep-partial-resync-or-full",
    ),
    term(
        &["SDOWN"],
        "The opinion of one Redis Sentinel that a server is down, because it does not reply.",
        "sen-sdown-to-odown",
    ),
    term(
        &["ODOWN"],
        "The quorum of Redis Sentinels considers the master down. A failover may begin.",
        "sen-sdown-to-odown",
    ),
    term(
        &["TILT"],
        "The mode of a Redis Sentinel whose clock jumped: it decides nothing for 30 s.",
        "sen-tilt",
    ),
    term(
        &["PFAIL"],
        "The opinion of one node of Redis Cluster that a peer is down. A majority makes it FAIL.",
        "rcl-pfail-to-fail",
    ),
    term(
        &["FAIL"],
        "A majority of the masters of Redis Cluster considers a node down. If it is a master, its \
         replicas may start an election.",
        "rcl-pfail-to-fail",
    ),
    term(
        &["hash slot"],
        "One of the 16,384 parts into which Redis Cluster divides the keys.",
        "rcl-slots-assign-and-coverage",
    ),
    term(
        &["slot"],
        "In Redis Cluster, one of the 16,384 hash slots into which the keys are divided. In \
         Multi-Paxos, a position in the log.",
        "rcl-slots-assign-and-coverage",
    ),
    term(
        &["configEpoch", "config epoch"],
        "The version of a master's claim to its slots in Redis Cluster. Of two claims to a slot, \
         the one with the higher epoch wins.",
        "rcl-config-epoch-collision",
    ),
];
