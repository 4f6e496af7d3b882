//! The settings, with the defaults of Hadoop 3.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::Duration;

use crate::hosted::{self, check_times, share};
use crate::kit::ClientTimes;
use crate::zab::ZabConfig;

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct HdfsConfig {
    /// The time for a majority to write edits, start a segment or list segments.
    pub write_timeout: Duration,
    /// The time for a majority to answer any other call, such as those of a recovery.
    pub recovery_timeout: Duration,
    /// The time between two attempts of the standby to read finalized segments.
    pub tail_edits_period: Duration,
    /// The time without new edits after which the standby asks the active NameNode to roll.
    pub log_roll_period: Duration,
    /// What a failover controller does if the former active NameNode does not step down.
    pub fencing_method: FencingMethod,
    /// The time that the former active NameNode has to step down.
    pub graceful_fence_timeout: Duration,
    /// The time after which `sshfence` fails.
    pub ssh_connect_timeout: Duration,
    /// The time without contact until the session of a failover controller expires.
    pub zookeeper_session_timeout: Duration,
    /// The time between two health checks, and the pause after a failed fencing.
    pub health_check_interval: Duration,
    /// The time after which a health check without an answer fails.
    pub health_rpc_timeout: Duration,
    /// The time until a supervisor starts a NameNode that has exited or was fenced.
    pub restart_delay: Duration,
    /// Time until a client repeats its request, at the other NameNode.
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    pub client_give_up: Duration,
}

/// A value of `dfs.ha.fencing.methods`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum FencingMethod {
    /// Kills the NameNode through SSH, and fails if its machine does not answer.
    Sshfence,
    /// `shell(/bin/true)`: does nothing and succeeds, so that only the epochs fence.
    ShellTrue,
}

impl Default for HdfsConfig {
    fn default() -> Self {
        Self {
            write_timeout: Duration::secs(20),
            recovery_timeout: Duration::secs(120),
            tail_edits_period: Duration::secs(60),
            log_roll_period: Duration::secs(120),
            // Hadoop requires a method, and has no default.
            fencing_method: FencingMethod::ShellTrue,
            graceful_fence_timeout: Duration::secs(5),
            ssh_connect_timeout: Duration::secs(30),
            zookeeper_session_timeout: Duration::secs(10),
            health_check_interval: Duration::secs(1),
            health_rpc_timeout: Duration::secs(45),
            restart_delay: Duration::secs(10),
            client_retry: Duration::secs(1),
            client_give_up: Duration::secs(60),
        }
    }
}

impl HdfsConfig {
    pub(super) const fn client_times(&self) -> ClientTimes {
        ClientTimes { client_retry: self.client_retry, client_give_up: self.client_give_up }
    }

    /// The pause after a JournalNode has refused a connection: a second by default.
    pub(super) const fn redial_interval(&self) -> Duration {
        share(self.write_timeout, 20)
    }

    pub(super) fn zookeeper(&self) -> ZabConfig {
        hosted::zookeeper(self.zookeeper_session_timeout)
    }

    pub(super) fn check(&self) -> Result<(), String> {
        check_times(&[
            ("write_timeout", self.write_timeout),
            ("recovery_timeout", self.recovery_timeout),
            ("tail_edits_period", self.tail_edits_period),
            ("log_roll_period", self.log_roll_period),
            ("graceful_fence_timeout", self.graceful_fence_timeout),
            ("ssh_connect_timeout", self.ssh_connect_timeout),
            ("zookeeper_session_timeout", self.zookeeper_session_timeout),
            ("health_check_interval", self.health_check_interval),
            ("health_rpc_timeout", self.health_rpc_timeout),
            ("restart_delay", self.restart_delay),
        ])?;
        self.client_times().check()
    }
}
