//! Facts that only etcd logs, or logs in a different form.

use sim_engine::NodeId;

use super::request;
use crate::kit::{self, details};
use crate::raft::topics::{APPLIES, ROLES};

/// A fact that only etcd logs. Two share their names with facts of the paper, which list them.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
#[fact(topics = ROLES)]
pub enum EtcdFact {
    /// The server ignored a candidate during the leader's lease.
    #[fact(name = "election-ignored-lease", names = &[], weight = 35)]
    #[fact(details = details![from, request = request(*pre), own_term = term, remaining_ticks])]
    IgnoredLease { from: NodeId, pre: bool, term: u64, remaining_ticks: u64 },
    /// The leader changed in a single step.
    LeaderChanged { from: NodeId, to: NodeId, term: u64 },
    /// The server received a reply with a higher term.
    #[fact(name = "message-higher-term", names = &[])]
    HigherTerm { message: &'static str, from: NodeId, term: u64, own_term: u64 },
    /// The server ignored a message with a lower term.
    #[fact(name = "message-lower-term")]
    LowerTerm { message: &'static str, from: NodeId, term: u64, own_term: u64 },
    /// The server panics, because it has lost entries that it had acknowledged.
    #[fact(weight = 95, topics = ROLES.and(APPLIES))]
    #[fact(
        caption = "{node} is told to commit index {commit}, but its log ends at {last}. It has \
                      lost entries and halts."
    )]
    LogLost { commit: u64, last: u64 },
    /// The server exits after its removal.
    #[fact(weight = 90)]
    #[fact(caption = "{node} has been removed from the cluster, and can return only with \
                      an empty disk.")]
    MemberRemoved,
}
