//! What the protocols share whose nodes include a ZooKeeper ensemble or a Raft group.

use std::ops::RangeInclusive;

use sim_engine::{Duration, Node, NodeList, Recovery, Role, SetupError, SetupPart, Wait};

use crate::kit::of_kind;
use crate::kit::quorum::majority;
use crate::zab::ZabConfig;

/// The range of periods and timeouts. Shorter ones would fill a run with timers, and sums of longer
/// ones could overflow.
pub(crate) const PERIOD: RangeInclusive<Duration> = Duration::millis(10)..=Duration::secs(86_400);
/// The ticks in a session timeout, unless they would be longer than ZooKeeper's default.
const TICKS_IN_SESSION: u64 = 5;

/// One of `parts` equal parts of a time.
pub(crate) const fn share(time: Duration, parts: u64) -> Duration {
    Duration::nanos(time.as_nanos() / parts)
}

/// An ensemble that grants this session timeout. Below 10 s, its other times shrink with it.
pub(crate) fn zookeeper(session_timeout: Duration) -> ZabConfig {
    let tick_time = share(session_timeout, TICKS_IN_SESSION).min(Duration::secs(2));
    ZabConfig {
        tick_time,
        session_timeout,
        max_session_timeout: Some(session_timeout),
        client_backoff: share(tick_time, 2),
        ..ZabConfig::default()
    }
}

/// The time of an embedded ZooKeeper from which the length of a wait derives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Basis {
    /// The session timeout that the client has asked for.
    Session,
    Tick,
}

impl Basis {
    pub(crate) fn of(wait: &Wait, config: &ZabConfig) -> Option<Self> {
        let is_granted = config.granted(config.session_timeout) == config.session_timeout;
        match wait.embedded_setting.as_ref()?.0 {
            "sessionTimeout" if is_granted => Some(Self::Session),
            "sessionTimeout" | "tickTime" | "syncLimit" | "initLimit" | "client_backoff" => {
                Some(Self::Tick)
            }
            _ => None,
        }
    }
}

/// Returns `true` if a wait in an ensemble of [`zookeeper`] shrinks with the session timeout.
pub(crate) fn follows_session_timeout(wait: &Wait, config: &ZabConfig) -> bool {
    let is_scaled = config.tick_time == share(config.session_timeout, TICKS_IN_SESSION);
    Basis::of(wait, config).is_some_and(|basis| basis == Basis::Session || is_scaled)
}

/// Checks that each of these roles has a node.
pub(crate) fn require_roles<R: Role>(
    node_list: &NodeList<R>,
    kinds: &[&str],
) -> Result<(), SetupError> {
    let missing = kinds.iter().find(|kind| of_kind(node_list, kind).next().is_none());
    missing.map_or(Ok(()), |kind| {
        let what = format!("at least one node must have the role `{kind}`");
        Err(SetupError::new(SetupPart::NodeList, what))
    })
}

/// Returns a reason for suspension unless a majority of the nodes with this role has recovered.
pub(crate) fn lost_majority<N: Node>(recovery: &Recovery<'_, N>, kind: &str) -> Option<String> {
    let members = || of_kind(recovery.node_list(), kind);
    let recovered = members().filter(|id| recovery.window.core.contains(id)).count();
    (recovered < majority(members().count())).then(|| "no quorum recovered".to_owned())
}
