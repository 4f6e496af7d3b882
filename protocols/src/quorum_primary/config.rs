//! The settings.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, Span};

use crate::kit::{ClientTimes, Settings};

/// The settings of a run. All quorums are majorities.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "QuorumPrimaryConfig")]
pub struct PrimaryConfig {
    /// Shortest time without a message from the primary until a server tries to replace it. The
    /// longest is twice as long, so that servers rarely try at the same time.
    #[setting(default = 150ms, random("100ms", "600ms"))]
    pub takeover_timeout: Duration,
    /// Time between two messages of the primary.
    #[setting(default = 40ms, positive, random("10ms", "90ms"))]
    pub heartbeat_interval: Duration,
    /// Time until a client repeats its request at another server.
    #[setting(default = ClientTimes::default().client_retry, random("20ms", "300ms"))]
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    #[setting(default = ClientTimes::default().client_give_up, random("400ms", "5s"))]
    pub client_give_up: Duration,
}

impl PrimaryConfig {
    /// The timeouts of clients.
    pub const fn client_times(&self) -> ClientTimes {
        let client_retry = self.client_retry;
        let client_give_up = self.client_give_up;
        ClientTimes { client_retry, client_give_up }
    }

    /// Returns the range of the takeover timeout.
    pub const fn takeover(&self) -> Span {
        Span { min: self.takeover_timeout, max: self.takeover_timeout.times(2) }
    }

    /// Checks the settings. An error names the field and the accepted values.
    pub(super) fn check(&self) -> Result<(), String> {
        self.check_ranges()?;
        if self.takeover_timeout <= self.heartbeat_interval {
            return Err("`takeover_timeout` must be longer than `heartbeat_interval`".to_owned());
        }
        self.client_times().check()
    }
}
