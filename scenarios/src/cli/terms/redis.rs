//! Terms of Redis replication, Sentinel and Cluster.

use super::{Term, term};

pub(super) const TERMS: &[Term] = &[
    term(
        &["master", "主节点"],
        "The Redis server that executes writes and sends them to its replicas. Other systems call \
         it primary or leader.",
        "rrep-full-resync-handshake",
    ),
    term(
        &["replica", "副本"],
        "A server with a copy of the data. In Redis, one that copies a master and can be promoted \
         in its place.",
        "rrep-full-resync-handshake",
    ),
    term(
        &["RDB"],
        "A snapshot of all data of a Redis server, for its disk or for the full synchronization \
         of a replica.",
        "rrep-writes-during-rdb-cow",
    ),
    term(
        &["AOF", "append-only file"],
        "The file in which a Redis server logs each write, to execute it again after a restart. \
         `appendfsync` decides when it reaches the disk.",
        "sen-no-failover@append-only",
    ),
    term(
        &["PSYNC"],
        "The request of a Redis replica to continue from its replication ID and offset. The \
         master sends the rest from its backlog, or else a snapshot.",
        "rrep-partial-resync-or-full",
    ),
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
        &["Sentinel", "哨兵"],
        "A process that monitors a Redis master. If enough Sentinels consider it down, they elect \
         one of them to promote a replica.",
        "sen-failover-end-to-end",
    ),
    term(
        &["SENTINEL FAILOVER"],
        "The command that makes one Sentinel promote a replica at once, without votes. The old \
         master is not paused, so writes can be lost.",
        "sen-manual-failover",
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
        &["hash slot", "哈希槽"],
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
    term(
        &["CLUSTER FAILOVER"],
        "The command that makes a replica of Redis Cluster replace its master, which pauses \
         writes until the replica has caught up. `FORCE` skips that wait, and `TAKEOVER` also the \
         election.",
        "rcl-manual-failover",
    ),
];
