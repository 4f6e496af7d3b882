//! The settings, with the defaults of ZooKeeper 3.8 and of Curator.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::Unit::Millis;
use sim_engine::{Duration, Setting, Spelling, Spellings};

use crate::hosted::{check_times, share};
use crate::zab::ZabConfig;

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct ZookeeperRegistryConfig {
    /// The unit of the limits of the servers.
    pub tick_time: Duration,
    /// The session timeout that instances and clients ask for. Servers grant 2 to 20 ticks.
    pub session_timeout: Duration,
    /// The time for which a lookup waits for a connection and an answer.
    pub client_give_up: Duration,
}

impl Default for ZookeeperRegistryConfig {
    fn default() -> Self {
        Self {
            tick_time: Duration::secs(2),
            session_timeout: Duration::secs(60),
            client_give_up: Duration::secs(15),
        }
    }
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

    pub(super) fn check(&self) -> Result<(), String> {
        check_times(&[
            ("tick_time", self.tick_time),
            ("session_timeout", self.session_timeout),
            ("client_give_up", self.client_give_up),
        ])
    }
}

pub(super) const SPELLINGS: Spellings = Spellings::new(
    "ZooKeeper",
    &[
        Spelling::new("tickTime", "tick_time", Millis),
        Spelling::new("sessionTimeoutMs", "session_timeout", Millis),
        Spelling::new("connectionTimeoutMs", "client_give_up", Millis),
    ],
    &["initLimit", "maxSessionTimeout", "minSessionTimeout", "syncLimit"],
);

pub(super) const SETTINGS: &[Setting] = &[
    Setting::one_of("tick_time", &["100ms", "200ms"]),
    Setting::one_of("session_timeout", &["400ms", "2s"]),
    Setting::one_of("client_give_up", &["300ms", "1500ms"]),
];
