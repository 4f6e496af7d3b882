//! What both the invariants and the known limits read from a run.
//!
//! A bug can falsify the tables of a Sentinel, so the submodules collect the messages that the
//! engine has delivered to it instead.

pub(super) mod hellos;
pub(super) mod pongs;
pub(super) mod promotable;
pub(super) mod replies;

use sim_engine::{Duration, End};

use super::Sentinel;
use crate::kit::quorum::majority;
use crate::redis::config::RedisConfig;
use crate::redis::roles::sentinels;
use crate::redis::{Instance, RedisNode};

/// The random delay of an election, and the ticks between the phases.
pub(crate) const SLACK: Duration = Duration::secs(2);

/// A failover without obstacles takes less time than this.
pub(crate) const PATIENCE: Duration = Duration::secs(4);

/// Returns the Sentinel at a node; `None` for other nodes, and while it is down.
pub(crate) fn sentinel(node: Option<&RedisNode>) -> Option<&Sentinel> {
    match node?.server()? {
        Instance::Sentinel(sentinel) => Some(sentinel),
        Instance::Server(_) | Instance::Member(_) => None,
    }
}

/// Returns the Sentinels that are up at the end of the run.
pub(crate) fn running<'a>(end: &End<'a, RedisNode>) -> impl Iterator<Item = &'a Sentinel> {
    sentinels(end.node_list()).filter_map(|node| sentinel(end.memory(node)))
}

/// Returns the settings of a Sentinel at the end of the run, which commands can have changed.
pub(crate) fn settings(end: &End<'_, RedisNode>, sentinel: &Sentinel) -> RedisConfig {
    sentinel.own_config.as_deref().copied().unwrap_or(*end.config())
}

/// Returns how many Sentinels must consider the master down before a failover can start.
pub(crate) fn quorum(config: &RedisConfig) -> usize {
    usize::try_from(config.sentinel.quorum).unwrap_or(usize::MAX)
}

/// Returns how many votes a Sentinel needs to lead a failover.
pub(crate) fn votes_needed(sentinel: &Sentinel, config: &RedisConfig) -> usize {
    majority(sentinel.voters()).max(quorum(config))
}
