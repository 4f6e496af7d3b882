//! The timers.

use crate::embedded::timers;
use crate::{kit, zab};

/// The timers of HDFS itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
#[timer(of = super::Hdfs)]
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
    #[timer(pause = "{node} waits until it reads the edits again", by = tail_edits_period)]
    Tail,
    /// A failover controller checks its NameNode.
    #[timer(pause = "{node} waits until its next health check", by = health_check_interval)]
    Health,
    /// The former active NameNode or its machine has not answered in time.
    Fence,
    /// The supervisor starts the NameNode.
    #[timer(deadline = "{node} waits until its supervisor starts it again", by = restart_delay)]
    Restart,
}

timers!(Hdfs, Zookeeper(zab::Alarm));
