//! Redis and Valkey: with replication alone, with Sentinels, or as a cluster.

use protocols::redis::{RedisCluster, RedisReplication, RedisSentinel};
use serde_json::{Value, json};
use sim_engine::{Duration, Protocol, Spellings};

use super::{Client, Defaults, Model, Options, Pace, START_MARGIN, Unmodeled, greatest, longest};
use crate::deployment::{Role, System};
use crate::failure::Fault;

/// Sentinels ping, agree, elect, and confirm the promotion in rounds of up to a second each.
const SENTINEL_MARGIN: Duration = Duration::secs(6);
/// A replica waits up to a second before its election, and one more for each better replica.
const CLUSTER_MARGIN: Duration = Duration::secs(4);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Redis {
    Replication,
    Sentinel,
    Cluster,
}

impl Model for Redis {
    fn protocol(&self) -> &'static str {
        match self {
            Self::Replication => RedisReplication::NAME,
            Self::Sentinel => RedisSentinel::NAME,
            Self::Cluster => RedisCluster::NAME,
        }
    }

    fn title(&self) -> &'static str {
        match self {
            Self::Replication => "Redis without failover",
            Self::Sentinel => "Redis Sentinel",
            Self::Cluster => "Redis Cluster",
        }
    }

    fn products(&self) -> &'static [&'static str] {
        &["Redis", "Valkey"]
    }

    fn followed_version(&self) -> [u32; 2] {
        [7, 0]
    }

    fn spellings(&self) -> Spellings {
        RedisReplication::SPELLINGS
    }

    fn unmodeled(&self) -> Unmodeled {
        &[
            ("aof-load-truncated", Some("yes")),
            ("client-reconfig-script", None),
            ("dual-channel-replication-enabled", Some("no")),
            ("hz", Some("10")),
            ("maxmemory", Some("0")),
            ("no-appendfsync-on-rewrite", Some("no")),
            ("rename-command", None),
            ("repl-diskless-load", Some("disabled")),
            ("repl-diskless-sync-max-replicas", Some("0")),
            ("replica-read-only", Some("yes")),
            ("resolve-hostnames", Some("no")),
        ]
    }

    fn defaults_of_version(&self, system: &System, role: &Role) -> Defaults {
        if system.is_before(&[7]) && *role != Role::Sentinel {
            &[("repl-diskless-sync", "no")]
        } else {
            &[]
        }
    }

    fn timeouts(&self, role: &Role) -> Options {
        match self {
            Self::Sentinel if *role == Role::Sentinel => &["down-after-milliseconds"],
            Self::Sentinel | Self::Replication => &[],
            Self::Cluster => &["cluster-node-timeout"],
        }
    }

    fn essentials(&self, role: &Role) -> Options {
        match (self, role) {
            (_, Role::Sentinel) => &["quorum", "down-after-milliseconds"],
            (Self::Sentinel, Role::Replica { .. }) => {
                &["min-replicas-to-write", "replica-priority", "appendonly", "save"]
            }
            (Self::Sentinel | Self::Replication, _) => {
                &["min-replicas-to-write", "appendonly", "save"]
            }
            (Self::Cluster, _) => &[
                "cluster-node-timeout",
                "cluster-require-full-coverage",
                "min-replicas-to-write",
                "appendonly",
                "save",
            ],
        }
    }

    fn pace(&self, system: &System) -> Pace {
        let start = longest(system, "repl-diskless-sync-delay") + START_MARGIN;
        let needs_replicas = greatest(system, "min-replicas-to-write") > 0;
        let lag =
            if needs_replicas { longest(system, "min-replicas-max-lag") } else { Duration::ZERO };
        if *self != Self::Cluster {
            return Pace {
                start,
                period: Duration::secs(1),
                reaction: longest(system, "down-after-milliseconds").max(lag) + SENTINEL_MARGIN,
                // A Sentinel begins its next attempt two timeouts after the last one.
                retry: longest(system, "failover-timeout").times(2) + start,
            };
        }
        let timeout = longest(system, "cluster-node-timeout");
        Pace {
            start,
            // A node pings each peer after half of the timeout.
            period: Duration::millis(timeout.as_millis() / 2),
            // One timeout until PFAIL, and at most one for the ping before and the gossip.
            reaction: timeout.times(2).max(lag) + CLUSTER_MARGIN,
            // An election lasts two timeouts, at least 2 s. The next one waits twice that.
            retry: timeout.max(Duration::secs(1)).times(4) + start,
        }
    }

    fn client(&self, client: &Client<'_>) -> Value {
        match (self, client.waits_until) {
            (Self::Replication, _) => json!({"contact": client.leader, "keeps_contact": true}),
            // It looks for another master only after its connection has closed, or after READONLY.
            (Self::Sentinel, Some(end)) => json!({"contact": client.leader, "give_up": end}),
            (Self::Sentinel, None) => json!({"asks_sentinels": true, "contact": client.guide}),
            (Self::Cluster, Some(end)) => json!({"give_up": end}),
            (Self::Cluster, None) => json!({}),
        }
    }

    fn keeps_client_waiting(&self, fault: Fault) -> bool {
        // In a cut of a cluster, the local client waits already.
        matches!(
            (self, fault),
            (Self::Sentinel, Fault::Cut | Fault::Pause) | (Self::Cluster, Fault::Pause)
        )
    }
}
