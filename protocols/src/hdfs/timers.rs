//! The timers.

use sim_engine::TimerSlot;

use crate::kit::{self, ClientTimers};
use crate::zab;

/// The timers of HDFS itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
pub enum Alarm {
    /// A client repeats its request.
    Retry,
    /// A client gives up.
    GiveUp,
    /// A NameNode dials the JournalNode with this number again, or a call to it times out.
    Call(u16),
    /// A call has not reached a majority in time.
    Quorum,
    /// The standby reads finalized segments.
    Tail,
    /// A failover controller checks its NameNode.
    Health,
    /// The former active NameNode or its machine has not answered in time.
    Fence,
    /// The supervisor starts the NameNode.
    Restart,
}

/// The timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Hdfs(Alarm),
    Zookeeper(zab::Alarm),
}

/// The kinds of keyed timers of ZooKeeper begin here.
const EMBEDDED_KINDS: u16 = 8;

impl sim_engine::Timer for Timer {
    const PLAIN: u16 = Alarm::PLAIN + zab::Alarm::PLAIN;

    fn slot(self) -> TimerSlot {
        match self {
            Self::Hdfs(alarm) => alarm.slot(),
            Self::Zookeeper(alarm) => match alarm.slot() {
                TimerSlot::Plain(number) => TimerSlot::Plain(Alarm::PLAIN + number),
                TimerSlot::Keyed(kind, key) => TimerSlot::Keyed(EMBEDDED_KINDS + kind, key),
            },
        }
    }

    fn name(self) -> &'static str {
        match self {
            Self::Hdfs(alarm) => alarm.name(),
            Self::Zookeeper(alarm) => alarm.name(),
        }
    }

    fn named(name: &str) -> Option<Self> {
        Alarm::named(name).map(Self::Hdfs)
    }
}

impl ClientTimers for Timer {
    const RETRY: Self = Self::Hdfs(Alarm::Retry);
    const GIVE_UP: Self = Self::Hdfs(Alarm::GiveUp);
}
