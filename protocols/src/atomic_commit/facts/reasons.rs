//! The reason for a decision, and how a participant got it.

use sim_engine::{Detail, Duration, NodeId};

use crate::atomic_commit::state::Txn;
use crate::kit::details;

/// The reason for a decision.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Reason {
    /// All participants voted yes.
    AllYes,
    /// This participant voted no.
    No(NodeId),
    /// These participants did not vote in time.
    Silence(Vec<NodeId>),
    /// The transaction was the victim of a deadlock.
    Deadlock,
    /// This participant could not pre-commit.
    CannotPreCommit(NodeId),
    /// These participants did not acknowledge the pre-commit in time and are taken to be down.
    SilentPreCommit(Vec<NodeId>),
    /// A restarted coordinator found no decision in its log.
    Restart,
    /// This node already had the decision.
    Learned(NodeId),
    /// No participant that replied is pre-committed (Skeen's T3).
    NonePreCommitted,
    /// These participants are pre-committed, so all have voted yes (Skeen's T4).
    SomePreCommitted(Vec<NodeId>),
    /// A quorum has pre-committed or pre-aborted.
    Quorum,
    /// The last agent can execute its part, and all others have voted yes.
    LastAgent,
    /// The last agent cannot execute its part.
    Cannot(&'static str),
    /// Only these participants voted yes; a mutant commits anyway.
    SomeYes(Vec<NodeId>),
    /// The transaction only reads.
    OnlyReads,
}

/// How a participant got a decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Source {
    /// From the coordinator, or from the node that took over.
    Message(NodeId),
    /// By an inquiry to another participant or a backup.
    Peer(NodeId),
    /// It aborted on its own before its vote, or an administrator ended its doubt.
    Unilateral,
    /// It took over and decided.
    Termination,
    /// It decided alone after this time without a message.
    Timeout(Duration),
    /// It decided as the last agent.
    LastAgent,
}

impl Reason {
    pub(super) const fn name(&self) -> &'static str {
        match self {
            Self::AllYes => "all-yes",
            Self::SomeYes(_) => "some-yes",
            Self::OnlyReads => "only-reads",
            Self::No(_) => "no",
            Self::Silence(_) => "silence",
            Self::Deadlock => "deadlock",
            Self::CannotPreCommit(_) => "cannot-pre-commit",
            Self::SilentPreCommit(_) => "silent-pre-commit",
            Self::Restart => "restart",
            Self::Learned(_) => "learned",
            Self::NonePreCommitted => "none-pre-committed",
            Self::SomePreCommitted(_) => "some-pre-committed",
            Self::Quorum => "quorum",
            Self::LastAgent => "last-agent",
            Self::Cannot(_) => "cannot",
        }
    }
}

impl Source {
    pub(super) fn details(self, txn: Txn) -> Vec<(&'static str, Detail)> {
        match self {
            Self::Message(from) => details![txn, from],
            Self::Peer(peer) => details![txn, peer],
            Self::Unilateral => details![txn, by = "itself"],
            Self::Termination => details![txn, by = "termination"],
            Self::Timeout(_) => details![txn, by = "timeout"],
            Self::LastAgent => details![txn, by = "last-agent"],
        }
    }
}
