//! The facts.

use sim_engine::{Mark, NodeId};

use crate::embedded::log_details;
use crate::{kit, zab};

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
pub enum Fact {
    /// A majority has promised the epoch of a NameNode.
    #[fact(weight = 80, caption = "A majority promises epoch {epoch} to {node}.")]
    #[fact(mark = Mark::Majority)]
    EpochStarted { epoch: u64 },
    /// A NameNode has chosen the copy of the last segment.
    #[fact(weight = 76, caption = "{node} recovers txids {first} to {last}, as {source} has them.")]
    RecoveryChosen { first: u64, last: u64, source: NodeId },
    /// A JournalNode has stored the result of a recovery.
    #[fact(weight = 40)]
    RecoveryAccepted { first: u64, last: u64 },
    /// A JournalNode has renamed the copy that a recovery has chosen.
    #[fact(weight = 38, caption = "{node} replaces its segment {first} with the chosen copy.")]
    SegmentReplaced { first: u64 },
    /// A majority has finalized a segment.
    #[fact(weight = 50, caption = "{node} finalizes the segment of txids {first} to {last}.")]
    SegmentFinalized { first: u64, last: u64 },
    /// A majority has the edits up to this txid.
    #[fact(weight = 45, caption = "A majority has txid {txid}: {node} commits it.")]
    #[fact(mark = Mark::Majority)]
    EditsCommitted { txid: u64 },
    /// A NameNode has read finalized segments.
    #[fact(weight = 60, caption = "{node} reads the edits up to txid {txid}.")]
    EditsLoaded { txid: u64 },
    /// A JournalNode has refused a call of an earlier epoch.
    #[fact(weight = 86, caption = "{node} refuses epoch {epoch}: it has promised {promised}.")]
    EpochRefused { epoch: u64, promised: u64 },
    /// A NameNode skips a JournalNode until the next segment.
    #[fact(weight = 76, caption = "{node} skips {journal} until the next segment.")]
    JournalOutOfSync { journal: NodeId },
    /// A NameNode serves clients.
    #[fact(weight = 90, caption = "{node} becomes active, in epoch {epoch}.")]
    BecameActive { epoch: u64 },
    /// A NameNode has stepped down.
    #[fact(weight = 70, caption = "{node} becomes standby.")]
    BecameStandby,
    /// A NameNode has no majority for a call.
    #[fact(weight = 88, caption = "{node} has no majority of the JournalNodes, and exits.")]
    Exited,
    /// `sshfence` has ended a NameNode.
    #[fact(weight = 84, caption = "{by} kills the NameNode of {node} through SSH.")]
    Killed { by: NodeId },
    /// A failover controller has left the election.
    #[fact(
        weight = 78,
        caption = "The NameNode of {node} fails its check: ZKFC leaves the election."
    )]
    Unhealthy,
    /// A failover controller has the lock.
    #[fact(weight = 74, caption = "The ZKFC of {node} gets the lock in ZooKeeper.")]
    LockAcquired,
    /// A failover controller has found the breadcrumb of the other NameNode.
    #[fact(weight = 72, caption = "{node} must fence {former} first.")]
    FencingBegan { former: NodeId },
    /// The fencing method has failed.
    #[fact(weight = 86, caption = "{node} cannot fence {former}, and stays standby.")]
    FencingFailed { former: NodeId },
    /// A node without a NameNode has received a command.
    #[fact(weight = 92, caption = "{node} has no NameNode, and ignores the command.")]
    CommandIgnored,
    /// A fact of ZooKeeper.
    #[fact(name = "zookeeper-log", details = log_details(it))]
    Zookeeper(zab::Fact),
}
