//! Facts about transfers, configuration changes, snapshots and reads.

use std::sync::Arc;

use sim_engine::{Caption, Detail, Meaning, NodeId, Topics};

use crate::kit::{self, caption, details};
use crate::raft::state::Membership;
use crate::raft::topics::{APPLIES, MEMBERS, REQUESTS};

/// A fact about a transfer, a configuration change, a snapshot or a read.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
#[fact(topics = Topics::OTHER)]
pub enum Upkeep {
    /// The server answered a read from its state at `index`, without a log entry.
    #[fact(topics = REQUESTS)]
    ReadServed { session: u64, seq: u64, index: u64 },
    /// A phase of a leadership transfer. `peer` is the target, or the sender of `TimeoutNow`.
    #[fact(weight = 78, details = phase.details(*peer, *term))]
    #[fact(caption = Some(caption!(phase.template(), peer)))]
    Transfer { phase: TransferPhase, peer: NodeId, term: u64 },
    /// A leadership transfer timed out.
    #[fact(weight = 78)]
    #[fact(caption = "The leadership transfer to {to} times out: {node} accepts commands again.")]
    TransferAborted { to: NodeId, term: u64 },
    /// Another configuration took effect on this server.
    #[fact(weight = 68, topics = MEMBERS, details = details![members = members.to_string()])]
    #[fact(caption = Some(members_caption(members)))]
    #[fact(means = voters(members))]
    MembersChanged { members: Arc<Membership> },
    /// The server rejected an administrator's command.
    #[fact(weight = 76, caption = "{node} rejects the command `{what}`: {why}.")]
    #[fact(means = Meaning::Replies { command: what.clone(), reply: (*why).to_owned() })]
    AdminRefused { what: String, why: &'static str },
    /// The server took a snapshot of its state at `index`.
    #[fact(weight = 64, details = details![index, term])]
    #[fact(caption = "{node} takes a snapshot of its state at log index {index}.")]
    SnapshotTaken { index: u64, term: u64, records: u64 },
    /// The leader started to send its snapshot.
    #[fact(weight = 70)]
    #[fact(caption = "{node} has compacted entries that {to} needs: it sends its snapshot of log \
                      index {index}.")]
    SnapshotSent { to: NodeId, index: u64 },
    /// The server installed a snapshot.
    #[fact(weight = 76, topics = APPLIES, details = details![from, index, term])]
    #[fact(caption = "{node} installs the snapshot of log index {index} from {from}.")]
    SnapshotInstalled { from: NodeId, index: u64, term: u64, state: u64 },
}

/// The phases of a leadership transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum TransferPhase {
    /// The leader started the transfer.
    Start,
    /// The target received `TimeoutNow`.
    TimeoutNow,
}

impl TransferPhase {
    fn details(self, peer: NodeId, term: u64) -> Vec<(&'static str, Detail)> {
        match self {
            Self::Start => details![phase = "start", to = peer, term],
            Self::TimeoutNow => details![phase = "timeout-now", from = peer, term],
        }
    }

    const fn template(self) -> &'static str {
        match self {
            Self::Start => {
                "{node} starts a leadership transfer to {peer} and rejects commands until it ends."
            }
            Self::TimeoutNow => {
                "{node} receives TimeoutNow from {peer} and starts an election at once."
            }
        }
    }
}

fn voters(members: &Membership) -> Meaning {
    Meaning::UsesVoters { old: members.outgoing().to_vec(), new: members.voters().to_vec() }
}

fn members_caption(members: &Membership) -> Caption {
    let voters = members.voters().to_vec();
    if members.is_joint() {
        let template = "{node} uses the joint configuration: it needs a majority of {old} and a \
                        majority of {new}.";
        return caption!(template, old = members.outgoing().to_vec(), new = voters);
    }
    if members.learners().is_empty() {
        return caption!("{node} switches to configuration {members}.", members = voters);
    }
    let template = "{node} switches to the voters {members} and the learners {learners}.";
    caption!(template, members = voters, learners = members.learners().to_vec())
}
