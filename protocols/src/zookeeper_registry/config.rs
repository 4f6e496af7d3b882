//! The settings, with the defaults of ZooKeeper 3.8 and of Curator.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, Spellings};

use crate::hosted::{PERIOD, share};
use crate::kit::Settings;
use crate::zab::ZabConfig;

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct ZookeeperRegistryConfig {
    /// The unit of the limits of the servers.
    #[setting(default = 2s, range = PERIOD, random("100ms", "200ms"))]
    #[spelling("tickTime", Millis)]
    pub tick_time: Duration,
    /// The session timeout that instances and clients ask for. Servers grant 2 to 20 ticks.
    #[setting(default = 60s, range = PERIOD, random("400ms", "2s"))]
    #[spelling("sessionTimeoutMs", Millis)]
    pub session_timeout: Duration,
    /// The time for which a lookup waits for a connection and an answer.
    #[setting(default = 15s, range = PERIOD, random("300ms", "1500ms"))]
    #[spelling("connectionTimeoutMs", Millis)]
    pub client_give_up: Duration,
}

impl ZookeeperRegistryConfig {
    pub(super) fn zookeeper(&self) -> ZabConfig {
        ZabConfig {
            tick_time: self.tick_time,
            session_timeout: self.session_timeout,
            client_backoff: share(self.tick_time, 2),
            ..ZabConfig::default()
        }
    }

    pub(super) fn granted_timeout(&self) -> Duration {
        self.zookeeper().granted(self.session_timeout)
    }
}

pub(super) const SPELLINGS: Spellings = Spellings::new(
    "ZooKeeper",
    ZookeeperRegistryConfig::OPTIONS,
    &["initLimit", "maxSessionTimeout", "minSessionTimeout", "syncLimit"],
);
