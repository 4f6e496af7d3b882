//! The timers.

use crate::embedded::timers;
use crate::{kit, zab};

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

timers!(Hdfs, Zookeeper(zab::Alarm));
