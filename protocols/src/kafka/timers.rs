//! The timers.

use sim_engine::{Duration, Instant};

use super::Cx;
use super::roles::Line;
use super::topic::Partition;
use crate::embedded::timers;
use crate::kit::{self, count, joined};
use crate::{raft, zab};

/// The timers of Kafka itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
pub enum Alarm {
    /// Is longer than `give-up`: a client repeats its requests with `request`.
    Retry,
    /// A client gives up.
    GiveUp,
    /// A request times out, or the pause before the next one ends.
    Request(Line),
    /// The leader answers a fetch without records.
    FetchWait(HeldFetch),
    /// A broker looks for followers that lag.
    IsrExpiration,
    /// A broker writes its high watermarks.
    Checkpoint,
    /// The kernel of a broker writes its page cache to disk.
    WriteBack,
    /// The controller stops waiting for all replicas of the new topic.
    CreateTopic,
    /// The active controller answers the fetches of metadata.
    MetadataWait,
    /// The session of a broker expires.
    BrokerSession,
    /// A broker that could not register with ZooKeeper is started again.
    Restart,
    /// A pause of a client ends, or its metadata expires.
    Poll,
    /// A broker gives up registering.
    Registration,
    /// A node that shuts down stops waiting.
    Shutdown,
    /// The controller elects the preferred leaders.
    Rebalance,
}

/// On a drifting clock, a timer for the last nanoseconds would take no time.
pub(super) fn time_until(cx: &Cx<'_>, end: Instant) -> Duration {
    end.max(cx.monotonic() + Duration::micros(1)).since(cx.monotonic())
}

/// Identifies the fetch of one follower.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct HeldFetch {
    pub(super) partition: Partition,
    /// The number of the node.
    pub(super) follower: u16,
}

impl From<HeldFetch> for u64 {
    fn from(fetch: HeldFetch) -> Self {
        Self::from(fetch.partition) << 16 | Self::from(fetch.follower)
    }
}

timers!(Kafka, Raft(raft::Alarm), Zookeeper(zab::Alarm));

/// A scenario can start an election among the controllers.
const NAMED: &[&[&str]] = &[Alarm::NAMES, &["election"]];

impl Timer {
    pub(super) const NAMES: &[&str] = &joined::<{ count(NAMED) }>(NAMED);
}
