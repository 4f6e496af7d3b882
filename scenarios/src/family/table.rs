//! The families, in the order of the course. Within a family, the scenarios have the order of
//! learning.

use protocols::{
    atomic_commit, chord, consul, dynamo, elasticsearch, eureka, gossip, hbase, hdfs, kafka, lease,
    locks, multi_raft, mvcc, paxos, primary_backup, quorum, quorum_primary, raft, redis, sharding,
    vrrp, zab, zookeeper_registry,
};

families! {
    "cap" {
        protocols: []
        scenarios: [
            "cap-two-node-choice",
            "cap-five-node-two-rooms",
            "base-soft-state-convergence",
        ]
    }
    "primary-backup" {
        protocols: [
            "primary-backup": primary_backup::PrimaryBackup,
                judged("pb-chaos", "linearizability", "backups-catch-up");
        ]
        scenarios: [
            "pb-push-vs-pull-lag",
            "pb-async-loss",
            "pb-fullsync-blocks",
            "pb-semisync-split-brain",
            "pb-chaos",
        ]
    }
    "lease" {
        protocols: [
            "lease": lease::Lease,
                judged("lease-chaos", "linearizability", "requests-answered");
        ]
        scenarios: [
            "lease-dual-primary-without",
            "lease-dual-primary-prevented",
            "lease-clock-drift-margin",
            "lease-length-tradeoff",
            "lease-cache-write-wait",
            "lease-chaos",
        ]
    }
    "vrrp" {
        protocols: [
            "vrrp": vrrp::Vrrp,
                judged("vrrp-chaos", "takeover-on-time", "one-master");
        ]
        scenarios: [
            "vrrp-failover-timing",
            "vrrp-heartbeat-link-split-brain",
            "vrrp-healed-client-unserved",
            "vrrp-nopreempt-no-failover",
            "vrrp-chaos",
        ]
    }
    "quorum" {
        protocols: [
            "quorum": quorum::Quorum,
                judged("quorum-chaos", "linearizability", "requests-answered");
            "quorum-primary": quorum_primary::QuorumPrimary,
                judged("quorum-primary-chaos", "linearizability", "requests-answered");
        ]
        scenarios: [
            "quorum-nwr-basic",
            "waro-availability",
            "quorum-nwr-sweep",
            "quorum-read-cases",
            "quorum-replica-restart",
            "quorum-late-write",
            "quorum-late-ack",
            "quorum-second-writer",
            "quorum-version-tie",
            "quorum-new-old-inversion",
            "quorum-partial-write-ambiguity",
            "quorum-abd-write-back",
            "quorum-concurrent-writers",
            "quorum-primary-selection",
            "quorum-chaos",
            "quorum-primary-chaos",
            "quorum-steady",
        ]
    }
    "dynamo" {
        protocols: [
            "dynamo": dynamo::Dynamo,
                judged("dyn-chaos", "no-stale-reads", "convergence");
        ]
        scenarios: [
            "dyn-sloppy-quorum-hinted-handoff",
            "dyn-read-repair",
            "dyn-merkle-anti-entropy",
            "dyn-vector-clock-siblings",
            "dyn-deleted-key-resurrects",
            "dyn-chaos",
        ]
    }
    "sharding" {
        protocols: [
            "sharding": sharding::Sharding,
                judged("shard-chaos", "keys-at-owners", "rebalancing-ends");
            "chord": chord::Chord,
                judged("shard-chord-chaos", "lookup-ends-at-owner", "ring-convergence");
        ]
        scenarios: [
            "shard-hash-mod-resize",
            "shard-virtual-bucket-and-slot",
            "shard-ring-join",
            "shard-consistent-ring-vnodes",
            "shard-range-split-hotspot",
            "shard-chunk-and-replica-groups",
            "shard-chord-finger-routing",
            "shard-chord-hops",
            "shard-chaos",
            "shard-chord-chaos",
        ]
    }
    "gossip" {
        protocols: [
            "gossip": gossip::Gossip,
                judged("gossip-chaos", "versions-increase", "membership-convergence");
        ]
        scenarios: [
            "gossip-spread",
            "gossip-push-pull-rounds",
            "gossip-rumor-residue",
            "gossip-swim-indirect-probe",
            "gossip-swim-detection",
            "gossip-chaos",
        ]
    }
    "mvcc" {
        protocols: [
            "mvcc": mvcc::Mvcc,
                judged("mvcc-chaos", "isolation", "requests-answered");
        ]
        scenarios: [
            "mvcc-snapshot-reads",
            "mvcc-lost-update",
            "mvcc-write-skew",
            "mvcc-chaos",
        ]
    }
    "atomic-commit" {
        protocols: [
            "two-phase-commit": atomic_commit::TwoPhaseCommit,
                judged("txn2-chaos", "agreement", "termination");
            "three-phase-commit": atomic_commit::ThreePhaseCommit,
                judged("txn3-chaos", "agreement", "termination");
        ]
        scenarios: [
            "txn2-commit-and-abort",
            "txn2-single-no",
            "txn2-vote-on-disk",
            "txn2-decision-on-disk",
            "txn2-lost-commit",
            "txn2-no-record",
            "txn2-participant-crash",
            "txn2-cross-shard-transfer",
            "txn2-coordinator-crash",
            "txn2-coordinator-crash-blocks-locks",
            "txn2-backup-coordinator-decides",
            "txn2-sole-informed-crash-blocks",
            "txn2-heuristic-rollback",
            "txn2-deadlock",
            "txn2-last-agent",
            "txn3-commit-and-cheap-abort",
            "txn3-coordinator-crash",
            "txn3-double-crash-unblocked",
            "txn3-coordinator-crash-diverges",
            "txn3-partition-diverges",
            "txn3-takeover-uses-its-own-state",
            "txn3-late-pre-commit",
            "txn2-chaos",
            "txn2-steady",
            "txn3-chaos",
            "txn3-steady",
        ]
    }
    "paxos" {
        protocols: [
            "paxos": paxos::Paxos,
                judged("paxos-chaos", "agreement", "termination");
            "multi-paxos": paxos::MultiPaxos,
                judged("paxos-multi-chaos", "linearizability", "learners-catch-up");
        ]
        scenarios: [
            "paxos-single-decree",
            "paxos-adopt-value",
            "paxos-hidden-choice",
            "paxos-highest-ballot",
            "paxos-late-accept",
            "paxos-acceptor-restart",
            "paxos-ballot-reuse",
            "paxos-same-ballot",
            "paxos-dueling-proposers",
            "paxos-gap-fill",
            "paxos-chaos",
            "paxos-multi-chaos",
        ]
    }
    "raft" {
        protocols: [
            "raft": raft::Raft,
                judged("raft-chaos", "linearizability", "election-liveness");
            "multi-raft": multi_raft::MultiRaft,
                judged("multi-raft-chaos", "linearizability", "requests-answered");
        ]
        scenarios: [
            "raft-elect",
            "raft-elect-split-vote",
            "raft-write",
            "raft-write-without-leader",
            "raft-second-vote",
            "raft-outdated-candidate",
            "raft-deposed-leader",
            "raft-log-mismatch",
            "raft-old-term-write",
            "raft-crash-leader",
            "split-brain",
            "raft-fault-budget",
            "raft-three-rooms",
            "raft-vote-up-to-date",
            "raft-vote-survives-crash",
            "raft-disk-lies",
            "raft-paused-leader",
            "raft-late-vote",
            "raft-late-append",
            "raft-divergent-tails",
            "raft-figure7-repair",
            "raft-reordered-appends",
            "raft-figure8-indirect-commit",
            "raft-client-retry-dedup",
            "raft-crash-1-before-receipt",
            "raft-crash-2-local-append",
            "raft-crash-3-replicated-unacknowledged",
            "raft-crash-4-some-followers",
            "raft-crash-5-committed-at-leader",
            "raft-crash-6-committed-everywhere",
            "raft-crash-7-two-leaders",
            "raft-partition-two-leaders",
            "raft-lagging-follower-read",
            "raft-read-paths",
            "raft-readindex-before-noop",
            "raft-read-id-reuse",
            "raft-pause-and-lease",
            "raft-lease-survives-a-restart",
            "raft-term-inflation-rejoin",
            "raft-prevote-rejoin",
            "raft-partial-connectivity",
            "raft-sticky-split",
            "raft-leadership-transfer",
            "raft-lease-after-transfer",
            "raft-snapshot-install-lagging",
            "raft-snapshot-keeps-sessions",
            "raft-crash-during-snapshot-install",
            "raft-one-change-at-a-time",
            "raft-membership-2015-bug",
            "raft-joint-consensus",
            "raft-remove-leader",
            "raft-removed-server",
            "raft-learner-must-vote",
            "raft-etcd-restart-keeps-members",
            "raft-etcd-force-new-cluster",
            "raft-multi-group-sharded-kv",
            "raft-chaos",
            "raft-chaos-combined",
            "raft-chaos-reads",
            "raft-chaos-members",
            "raft-steady",
            "multi-raft-chaos",
            "multi-raft-steady",
        ]
    }
    "zab" {
        protocols: [
            "zab": zab::Zab,
                judged("zab-chaos", "sequential-consistency", "leader-established");
        ]
        scenarios: [
            "zab-broadcast-commit",
            "zab-conditional-writes",
            "zab-new-leader",
            "zab-ack-on-disk",
            "zab-outdated-server",
            "zab-fresh-epoch",
            "zab-discarded-write",
            "zab-history-first",
            "zab-session-moves",
            "zab-startup-five-servers",
            "zab-vote-order-epoch-zxid-sid",
            "zab-crash-leader",
            "zab-crash-after-propose",
            "zab-crash-before-propose",
            "zab-minority-proposal",
            "zab-sync-strategies",
            "zab-leader-loses-quorum",
            "zab-even-ensemble",
            "zab-observer-nonvoting",
            "zab-stale-read-and-sync",
            "zab-deposed-leader",
            "zab-client-ahead",
            "zab-client-returns",
            "zab-service-registry",
            "zab-watch-reconnect",
            "zab-lock-recipe",
            "zab-session-failover",
            "zab-snapshot-and-log-durability",
            "zab-crash-in-newleader",
            "zab-broken-snapshot",
            "zab-accepted-epoch",
            "zab-counter-rollover",
            "zab-votes-for-the-dead",
            "zab-chaos",
            "zab-steady",
        ]
    }
    "redis" {
        protocols: [
            "redis-replication": redis::RedisReplication,
                judged("redis-replication-chaos", "replication-prefix", "replicas-catch-up");
            "redis-sentinel": redis::RedisSentinel,
                judged("sentinel-chaos", "one-leader-per-epoch", "sentinels-agree");
            "redis-cluster": redis::RedisCluster,
                judged("redis-cluster-chaos", "one-owner-per-epoch", "views-converge");
        ]
        scenarios: [
            "rrep-full-resync-handshake",
            "rrep-writes-during-rdb-cow",
            "rrep-partial-resync-or-full",
            "rrep-replica-restart-and-replid2",
            "rrep-chain-and-manual-promotion",
            "rrep-master-restart-new-replid",
            "rrep-min-replicas",
            "rrep-wait-is-no-guarantee",
            "rrep-failover-command",
            "rrep-write",
            "rrep-diverged-history",
            "rrep-reconnect",
            "rrep-crash-in-handshake",
            "rrep-restart-from-file",
            "rrep-wait-without-ack",
            "rrep-silent-replica",
            "sen-failover-end-to-end",
            "sen-discovery-hello",
            "sen-sdown-to-odown",
            "sen-leader-vote-majority",
            "sen-vote-survives-crash",
            "sen-replica-selection",
            "sen-parallel-syncs-sweep",
            "sen-old-master-returns",
            "sen-partition-split-brain",
            "sen-min-replicas-guard",
            "sen-manual-failover",
            "sen-no-failover",
            "sen-tilt",
            "sen-different-masters",
            "sen-one-bad-link",
            "sen-minority-candidate",
            "sen-second-vote",
            "sen-lagging-replica",
            "sen-newer-configuration",
            "sen-fixed-address",
            "sen-client-asks",
            "rcl-slots-assign-and-coverage",
            "rcl-meet-and-gossip-join",
            "rcl-moved-redirect",
            "rcl-ask-during-migration",
            "rcl-reshard-online-crash",
            "rcl-pfail-to-fail",
            "rcl-failover-three-rooms",
            "rcl-replica-rank-delay",
            "rcl-vote-conditions",
            "rcl-async-failover-loses-writes",
            "rcl-manual-failover",
            "rcl-no-failover",
            "rcl-config-epoch-collision",
            "rcl-replica-migration",
            "rcl-gossip-convergence-vs-zk-watch",
            "rcl-write-to-moved-key",
            "rcl-last-key",
            "rcl-one-suspicion",
            "rcl-lagging-replica",
            "rcl-minority-candidate",
            "rcl-old-master-returns",
            "rcl-isolated-master",
            "redis-replication-chaos",
            "redis-replication-steady",
            "sentinel-chaos",
            "sentinel-steady",
            "rcl-large-10",
            "rcl-large-100",
            "rcl-large-1000",
            "rcl-large-2000",
            "rcl-large-half-lost",
            "redis-cluster-chaos",
            "redis-cluster-steady",
        ]
    }
    "locks" {
        protocols: [
            "distributed-lock": locks::Locks,
                judged("lock-chaos --system redlock", "mutual-exclusion", "lock-liveness");
        ]
        scenarios: [
            "lock-db-table-crash",
            "lock-setnx-crash-before-expire",
            "lock-expiry-deletes-others",
            "lock-watchdog-renewal-race",
            "lock-gc-pause-fencing",
            "lock-redis-failover-two-holders",
            "lock-redlock-faults",
            "lock-zk-sequential",
            "lock-same-faults",
            "lock-chaos",
        ]
    }
    "registry" {
        protocols: [
            "eureka": eureka::Eureka,
                judged("registry-chaos", "eviction-after-lease", "live-instances-listed");
            "consul": consul::Consul,
                judged("registry-consul-chaos", "catalog-linearizable", "live-instances-listed");
            "zookeeper-registry": zookeeper_registry::ZookeeperRegistry,
                judged("registry-zookeeper-chaos", "registration-has-znode",
                    "live-instances-listed");
        ]
        scenarios: [
            "registry-eureka-dead-instance",
            "registry-eureka-ap-partition",
            "registry-cp-partition",
            "registry-same-faults",
            "registry-chaos",
            "registry-consul-chaos",
            "registry-zookeeper-chaos",
        ]
    }
    "hdfs" {
        protocols: [
            "hdfs": hdfs::Hdfs,
                judged("qjm-chaos", "acknowledged-edits-survive", "requests-answered");
        ]
        scenarios: [
            "qjm-quorum-edit-log",
            "qjm-epoch-fencing-split-brain",
            "qjm-deposed-stale-read",
            "qjm-segment-recovery",
            "qjm-standby-catch-up",
            "qjm-chaos",
        ]
    }
    "hbase" {
        protocols: [
            "hbase": hbase::Hbase,
                judged("hbase-chaos", "acknowledged-puts-survive", "regions-open");
        ]
        scenarios: [
            "hbase-client-lookup-stale-cache",
            "hbase-regionserver-failover-wal-split",
            "hbase-paused-regionserver",
            "hbase-chaos",
        ]
    }
    "elasticsearch" {
        protocols: [
            "elasticsearch": elasticsearch::Elasticsearch,
                judged("es-chaos", "acknowledged-writes-survive", "copies-converge");
        ]
        scenarios: [
            "es-refresh-visibility",
            "es-query-then-fetch",
            "es-in-sync-copies",
            "es-health-colors",
            "es-primary-failover",
            "es-isolated-primary",
            "es-master-election",
            "es-voting-configuration",
            "es-zen-split-brain",
            "es-jepsen-partitions",
            "es-chaos",
            "es-steady",
        ]
    }
    "kafka" {
        protocols: [
            "kafka": kafka::Kafka,
                judged("kafka-chaos", "acknowledged-writes-survive", "replicas-catch-up");
        ]
        scenarios: [
            "kafka-isr-shrink-and-commit",
            "kafka-clean-vs-unclean-election",
            "kafka-isolated-leader",
            "kafka-epoch-truncation",
            "kafka-idempotent-producer",
            "kafka-last-replica-standing",
            "kafka-rolling-restart",
            "kafka-isr-rejoin",
            "kafka-controller-failover-fencing",
            "kafka-chaos",
            "kafka-steady",
        ]
    }
    "comparison" {
        protocols: []
        scenarios: [
            "crash-the-leader",
            "pause-the-leader",
            "one-partition-six-systems",
            "lose-a-room",
            "slow-disk",
            "clock-jump",
            "failover-timeout",
        ]
    }
}
