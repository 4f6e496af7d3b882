//! The timers.

use sim_engine::TimerSlot;

use super::roles::Line;
use super::topic::Partition;
use crate::kit::{self, ClientTimers, count, joined};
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

/// The timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Kafka(Alarm),
    Raft(raft::Alarm),
    Zookeeper(zab::Alarm),
}

/// A scenario can start an election among the controllers.
const NAMED: &[&[&str]] = &[Alarm::NAMES, &["election"]];
/// The kinds of keyed timers of embedded nodes begin here.
const EMBEDDED_KINDS: u16 = 8;

impl Timer {
    pub(super) const NAMES: &[&str] = &joined::<{ count(NAMED) }>(NAMED);
}

impl sim_engine::Timer for Timer {
    const PLAIN: u16 = Alarm::PLAIN + raft::Alarm::PLAIN + zab::Alarm::PLAIN;

    /// No node embeds both protocols.
    fn slot(self) -> TimerSlot {
        let embedded = match self {
            Self::Kafka(alarm) => return alarm.slot(),
            Self::Raft(alarm) => alarm.slot(),
            Self::Zookeeper(alarm) => alarm.slot(),
        };
        match embedded {
            TimerSlot::Plain(number) => TimerSlot::Plain(Alarm::PLAIN + number),
            TimerSlot::Keyed(kind, key) => TimerSlot::Keyed(EMBEDDED_KINDS + kind, key),
        }
    }

    fn name(self) -> &'static str {
        match self {
            Self::Kafka(alarm) => alarm.name(),
            Self::Raft(alarm) => alarm.name(),
            Self::Zookeeper(alarm) => alarm.name(),
        }
    }

    fn named(name: &str) -> Option<Self> {
        let of_raft = || raft::Alarm::named(name).filter(|alarm| *alarm == raft::Alarm::Election);
        Alarm::named(name).map(Self::Kafka).or_else(|| of_raft().map(Self::Raft))
    }
}

impl ClientTimers for Timer {
    const RETRY: Self = Self::Kafka(Alarm::Retry);
    const GIVE_UP: Self = Self::Kafka(Alarm::GiveUp);
}
