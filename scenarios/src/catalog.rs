//! The scenarios that are embedded in the program.

#[doc(inline)]
pub use partitura::run::CatalogEntry;

macro_rules! embed {
    ($($family:literal / $name:literal),* $(,)?) => {
        &[$(CatalogEntry {
            family: $family,
            name: $name,
            text: include_str!(concat!("../catalog/", $family, "/", $name, ".json")),
        }),*]
    };
}

/// All scenarios in the order of `partitura list`. A test compares the list with the directory.
pub const ALL: &[CatalogEntry] = embed![
    "cap" / "cap-two-node-choice",
    "cap" / "cap-five-node-two-rooms",
    "cap" / "base-soft-state-convergence",
    "primary-backup" / "pb-push-vs-pull-lag",
    "primary-backup" / "pb-async-loss",
    "primary-backup" / "pb-fullsync-blocks",
    "primary-backup" / "pb-semisync-split-brain",
    "primary-backup" / "pb-chaos",
    "lease" / "lease-dual-primary-without",
    "lease" / "lease-dual-primary-prevented",
    "lease" / "lease-clock-drift-margin",
    "lease" / "lease-length-tradeoff",
    "lease" / "lease-cache-write-wait",
    "lease" / "lease-chaos",
    "quorum" / "waro-availability",
    "quorum" / "quorum-nwr-basic",
    "quorum" / "quorum-read-cases",
    "quorum" / "quorum-new-old-inversion",
    "quorum" / "quorum-partial-write-ambiguity",
    "quorum" / "quorum-abd-write-back",
    "quorum" / "quorum-concurrent-writers",
    "quorum" / "quorum-primary-selection",
    "quorum" / "quorum-chaos",
    "quorum" / "quorum-primary-chaos",
    "quorum" / "quorum-steady",
    "dynamo" / "dyn-sloppy-quorum-hinted-handoff",
    "dynamo" / "dyn-read-repair",
    "dynamo" / "dyn-merkle-anti-entropy",
    "dynamo" / "dyn-vector-clock-siblings",
    "dynamo" / "dyn-deleted-key-resurrects",
    "dynamo" / "dyn-chaos",
    "sharding" / "shard-hash-mod-resize",
    "sharding" / "shard-virtual-bucket-and-slot",
    "sharding" / "shard-ring-join",
    "sharding" / "shard-consistent-ring-vnodes",
    "sharding" / "shard-range-split-hotspot",
    "sharding" / "shard-chunk-and-replica-groups",
    "sharding" / "shard-chord-finger-routing",
    "sharding" / "shard-chord-hops",
    "sharding" / "shard-chaos",
    "sharding" / "shard-chord-chaos",
    "gossip" / "gossip-spread",
    "gossip" / "gossip-push-pull-rounds",
    "gossip" / "gossip-rumor-residue",
    "gossip" / "gossip-swim-indirect-probe",
    "gossip" / "gossip-swim-detection",
    "gossip" / "gossip-chaos",
    "atomic-commit" / "txn2-commit-and-abort",
    "atomic-commit" / "txn2-participant-crash",
    "atomic-commit" / "txn2-cross-shard-transfer",
    "atomic-commit" / "txn2-coordinator-crash",
    "atomic-commit" / "txn2-coordinator-crash-blocks-locks",
    "atomic-commit" / "txn2-backup-coordinator-decides",
    "atomic-commit" / "txn2-sole-informed-crash-blocks",
    "atomic-commit" / "txn2-deadlock",
    "atomic-commit" / "txn2-last-agent",
    "atomic-commit" / "txn3-commit-and-cheap-abort",
    "atomic-commit" / "txn3-coordinator-crash",
    "atomic-commit" / "txn3-double-crash-unblocked",
    "atomic-commit" / "txn3-coordinator-crash-diverges",
    "atomic-commit" / "txn3-partition-diverges",
    "atomic-commit" / "txn3-takeover-uses-its-own-state",
    "atomic-commit" / "txn3-late-pre-commit",
    "atomic-commit" / "txn2-chaos",
    "atomic-commit" / "txn2-steady",
    "atomic-commit" / "txn3-chaos",
    "atomic-commit" / "txn3-steady",
    "paxos" / "paxos-single-decree",
    "paxos" / "paxos-adopt-value",
    "paxos" / "paxos-hidden-choice",
    "paxos" / "paxos-highest-ballot",
    "paxos" / "paxos-late-accept",
    "paxos" / "paxos-acceptor-restart",
    "paxos" / "paxos-ballot-reuse",
    "paxos" / "paxos-same-ballot",
    "paxos" / "paxos-dueling-proposers",
    "paxos" / "paxos-gap-fill",
    "paxos" / "paxos-chaos",
    "paxos" / "paxos-multi-chaos",
    "raft" / "raft-elect",
    "raft" / "raft-elect-split-vote",
    "raft" / "raft-crash-leader",
    "raft" / "split-brain",
    "raft" / "raft-fault-budget",
    "raft" / "raft-three-rooms",
    "raft" / "raft-vote-up-to-date",
    "raft" / "raft-vote-survives-crash",
    "raft" / "raft-disk-lies",
    "raft" / "raft-paused-leader",
    "raft" / "raft-late-vote",
    "raft" / "raft-late-append",
    "raft" / "raft-divergent-tails",
    "raft" / "raft-figure7-repair",
    "raft" / "raft-reordered-appends",
    "raft" / "raft-figure8-indirect-commit",
    "raft" / "raft-client-retry-dedup",
    "raft" / "raft-crash-1-before-receipt",
    "raft" / "raft-crash-2-local-append",
    "raft" / "raft-crash-3-replicated-unacknowledged",
    "raft" / "raft-crash-4-some-followers",
    "raft" / "raft-crash-5-committed-at-leader",
    "raft" / "raft-crash-6-committed-everywhere",
    "raft" / "raft-crash-7-two-leaders",
    "raft" / "raft-partition-two-leaders",
    "raft" / "raft-lagging-follower-read",
    "raft" / "raft-read-paths",
    "raft" / "raft-readindex-before-noop",
    "raft" / "raft-read-id-reuse",
    "raft" / "raft-pause-and-lease",
    "raft" / "raft-lease-survives-a-restart",
    "raft" / "raft-term-inflation-rejoin",
    "raft" / "raft-prevote-rejoin",
    "raft" / "raft-partial-connectivity",
    "raft" / "raft-sticky-split",
    "raft" / "raft-leadership-transfer",
    "raft" / "raft-lease-after-transfer",
    "raft" / "raft-snapshot-install-lagging",
    "raft" / "raft-snapshot-keeps-sessions",
    "raft" / "raft-crash-during-snapshot-install",
    "raft" / "raft-one-change-at-a-time",
    "raft" / "raft-membership-2015-bug",
    "raft" / "raft-joint-consensus",
    "raft" / "raft-remove-leader",
    "raft" / "raft-removed-server",
    "raft" / "raft-learner-must-vote",
    "raft" / "raft-etcd-restart-keeps-members",
    "raft" / "raft-multi-group-sharded-kv",
    "raft" / "raft-chaos",
    "raft" / "raft-chaos-combined",
    "raft" / "raft-chaos-reads",
    "raft" / "raft-chaos-members",
    "raft" / "raft-steady",
    "raft" / "multi-raft-chaos",
    "raft" / "multi-raft-steady",
    "zab" / "zab-broadcast-commit",
    "zab" / "zab-conditional-writes",
    "zab" / "zab-startup-five-servers",
    "zab" / "zab-vote-order-epoch-zxid-sid",
    "zab" / "zab-crash-leader",
    "zab" / "zab-crash-after-propose",
    "zab" / "zab-crash-before-propose",
    "zab" / "zab-minority-proposal",
    "zab" / "zab-sync-strategies",
    "zab" / "zab-leader-loses-quorum",
    "zab" / "zab-even-ensemble",
    "zab" / "zab-observer-nonvoting",
    "zab" / "zab-stale-read-and-sync",
    "zab" / "zab-deposed-leader",
    "zab" / "zab-client-ahead",
    "zab" / "zab-client-returns",
    "zab" / "zab-service-registry",
    "zab" / "zab-watch-reconnect",
    "zab" / "zab-lock-recipe",
    "zab" / "zab-session-failover",
    "zab" / "zab-snapshot-and-log-durability",
    "zab" / "zab-crash-in-newleader",
    "zab" / "zab-broken-snapshot",
    "zab" / "zab-accepted-epoch",
    "zab" / "zab-counter-rollover",
    "zab" / "zab-votes-for-the-dead",
    "zab" / "zab-chaos",
    "zab" / "zab-steady",
    "redis" / "rrep-full-resync-handshake",
    "redis" / "rrep-writes-during-rdb-cow",
    "redis" / "rrep-partial-resync-or-full",
    "redis" / "rrep-replica-restart-and-replid2",
    "redis" / "rrep-chain-and-manual-promotion",
    "redis" / "rrep-master-restart-new-replid",
    "redis" / "rrep-min-replicas",
    "redis" / "rrep-wait-is-no-guarantee",
    "redis" / "rrep-failover-command",
    "redis" / "sen-failover-end-to-end",
    "redis" / "sen-discovery-hello",
    "redis" / "sen-sdown-to-odown",
    "redis" / "sen-leader-vote-majority",
    "redis" / "sen-vote-survives-crash",
    "redis" / "sen-replica-selection",
    "redis" / "sen-parallel-syncs-sweep",
    "redis" / "sen-old-master-returns",
    "redis" / "sen-partition-split-brain",
    "redis" / "sen-min-replicas-guard",
    "redis" / "sen-manual-failover",
    "redis" / "sen-no-failover",
    "redis" / "sen-tilt",
    "redis" / "sen-different-masters",
    "redis" / "rcl-slots-assign-and-coverage",
    "redis" / "rcl-meet-and-gossip-join",
    "redis" / "rcl-moved-redirect",
    "redis" / "rcl-ask-during-migration",
    "redis" / "rcl-reshard-online-crash",
    "redis" / "rcl-pfail-to-fail",
    "redis" / "rcl-failover-three-rooms",
    "redis" / "rcl-replica-rank-delay",
    "redis" / "rcl-vote-conditions",
    "redis" / "rcl-async-failover-loses-writes",
    "redis" / "rcl-manual-failover",
    "redis" / "rcl-no-failover",
    "redis" / "rcl-config-epoch-collision",
    "redis" / "rcl-replica-migration",
    "redis" / "rcl-gossip-convergence-vs-zk-watch",
    "redis" / "redis-replication-chaos",
    "redis" / "redis-replication-steady",
    "redis" / "sentinel-chaos",
    "redis" / "sentinel-steady",
    "redis" / "rcl-large-10",
    "redis" / "rcl-large-100",
    "redis" / "rcl-large-1000",
    "redis" / "rcl-large-2000",
    "redis" / "rcl-large-half-lost",
    "redis" / "redis-cluster-chaos",
    "redis" / "redis-cluster-steady",
    "locks" / "lock-db-table-crash",
    "locks" / "lock-setnx-crash-before-expire",
    "locks" / "lock-expiry-deletes-others",
    "locks" / "lock-watchdog-renewal-race",
    "locks" / "lock-gc-pause-fencing",
    "locks" / "lock-redis-failover-two-holders",
    "locks" / "lock-redlock-faults",
    "locks" / "lock-zk-sequential",
    "locks" / "lock-same-faults",
    "locks" / "lock-chaos",
    "elasticsearch" / "es-refresh-visibility",
    "elasticsearch" / "es-query-then-fetch",
    "elasticsearch" / "es-in-sync-copies",
    "elasticsearch" / "es-health-colors",
    "elasticsearch" / "es-primary-failover",
    "elasticsearch" / "es-isolated-primary",
    "elasticsearch" / "es-master-election",
    "elasticsearch" / "es-voting-configuration",
    "elasticsearch" / "es-zen-split-brain",
    "elasticsearch" / "es-jepsen-partitions",
    "elasticsearch" / "es-chaos",
    "elasticsearch" / "es-steady",
    "kafka" / "kafka-isr-shrink-and-commit",
    "kafka" / "kafka-clean-vs-unclean-election",
    "kafka" / "kafka-isolated-leader",
    "kafka" / "kafka-epoch-truncation",
    "kafka" / "kafka-idempotent-producer",
    "kafka" / "kafka-last-replica-standing",
    "kafka" / "kafka-isr-rejoin",
    "kafka" / "kafka-controller-failover-fencing",
    "kafka" / "kafka-chaos",
    "kafka" / "kafka-steady",
    "comparison" / "crash-the-leader",
    "comparison" / "pause-the-leader",
    "comparison" / "one-partition-six-systems",
    "comparison" / "lose-a-room",
    "comparison" / "slow-disk",
    "comparison" / "clock-jump",
    "comparison" / "failover-timeout",
];

/// The scenario called `name`.
pub fn find(name: &str) -> Option<&'static CatalogEntry> {
    ALL.iter().find(|entry| entry.name == name)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::*;

    fn files() -> BTreeSet<(String, String)> {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("catalog");
        let name = |path: &Path| path.file_stem().unwrap().to_str().unwrap().to_owned();
        let mut found = BTreeSet::new();
        for family in std::fs::read_dir(root).unwrap() {
            let family = family.unwrap().path();
            for file in std::fs::read_dir(&family).unwrap() {
                found.insert((name(&family), name(&file.unwrap().path())));
            }
        }
        found
    }

    #[test]
    fn list_and_directory_have_the_same_scenarios() {
        let listed: BTreeSet<_> =
            ALL.iter().map(|entry| (entry.family.to_owned(), entry.name.to_owned())).collect();
        assert_eq!(listed, files());
        assert_eq!(listed.len(), ALL.len(), "no scenario is listed twice");
    }

    #[test]
    fn formatted_files_have_the_same_values() {
        for entry in ALL {
            let before: serde_json::Value = serde_json::from_str(entry.text).unwrap();
            let text = partitura::document::compact(&before);
            let after: serde_json::Value = serde_json::from_str(&text).unwrap();
            assert_eq!(after, before, "{}", entry.name);
        }
    }

    #[test]
    fn names_are_unique_and_match_the_files() {
        let names: BTreeSet<_> = ALL.iter().map(|entry| entry.name).collect();
        assert_eq!(names.len(), ALL.len());
        for entry in ALL {
            let scenario = crate::scenario::Scenario::load(entry.name).unwrap();
            assert_eq!((scenario.family(), scenario.name()), (entry.family, entry.name));
        }
    }
}
