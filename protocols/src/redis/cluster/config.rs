//! The settings of a cluster, and of its nodes.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_engine::Duration;

use crate::kit::Settings;
use crate::redis::state::cluster::Slots;

/// The options of `redis.conf` that begin with `cluster-`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema, Serialize, Settings)]
#[serde(deny_unknown_fields, default)]
#[expect(clippy::struct_excessive_bools, reason = "independent options of Redis")]
#[schemars(rename = "RedisClusterConfig")]
#[setting(group = "cluster")]
pub struct ClusterConfig {
    /// Set by the protocol `redis-cluster`.
    #[serde(skip)]
    #[setting(default = false)]
    pub enabled: bool,
    /// Time without a reply to a ping after which a node marks another one PFAIL.
    #[setting(default = 15s, range = 1ms..=3600s)]
    #[spelling("cluster-node-timeout", Millis, assumed)]
    pub node_timeout: Duration,
    /// The number of replicas for each master, if no server has `slots` or `replica_of`. The first
    /// servers are the masters, as with `redis-cli --cluster create`.
    #[setting(default = 1)]
    pub replicas: u16,
    /// A replica starts no election if its data is older than this many node timeouts, plus the
    /// ping period; 0 disables the limit.
    #[setting(default = 10)]
    #[spelling("cluster-replica-validity-factor", Number)]
    pub replica_validity_factor: u16,
    /// The number of replicas that a master keeps when one migrates to a master without any.
    #[setting(default = 1)]
    #[spelling("cluster-migration-barrier", Number)]
    pub migration_barrier: u16,
    /// Let replicas migrate, and a master without slots become a replica.
    #[setting(default = true)]
    #[spelling("cluster-allow-replica-migration", YesNo)]
    pub allow_replica_migration: bool,
    /// Refuse all commands while a slot has no owner or a failed one.
    #[setting(default = true)]
    #[spelling("cluster-require-full-coverage", YesNo)]
    pub require_full_coverage: bool,
    /// Serve reads while the cluster is down.
    #[setting(default = false)]
    #[spelling("cluster-allow-reads-when-down", YesNo)]
    pub allow_reads_when_down: bool,
    /// Start no election, except by command.
    #[setting(default = false)]
    #[spelling("cluster-replica-no-failover", YesNo)]
    pub replica_no_failover: bool,
}

impl ClusterConfig {
    /// The time for which a master refuses commands after it was in a minority.
    pub(in crate::redis) fn rejoin_delay(&self) -> Duration {
        self.node_timeout.clamp(Duration::millis(500), Duration::secs(5))
    }

    /// The greatest age of the data of a candidate.
    pub(super) fn age_limit(&self, ping_period: Duration) -> Option<Duration> {
        let factor = u64::from(self.replica_validity_factor);
        (factor > 0).then(|| ping_period + self.node_timeout.times(factor))
    }
}

/// The settings of one node of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "RedisClusterNodeSettings")]
pub struct MemberSettings {
    /// The slots of a master: `0-5460,7000`. If no server has any, the masters get equal ranges.
    #[schemars(with = "Option<String>")]
    pub slots: Option<Slots>,
    /// Start alone and without slots, to join by `CLUSTER MEET`.
    pub joins: bool,
    /// `cluster-replica-no-failover`: start no election, except by command.
    pub no_failover: bool,
}
