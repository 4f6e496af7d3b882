//! The facts and their captions.

use sim_engine::{Mark, Meaning, NodeId};

use super::state::{Proposal, Proposals, Value};
use crate::kit;

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Fact {
    /// A proposer received a `propose` command.
    ValueSubmitted { value: Value },
    /// A node received a `propose` command, but is no proposer.
    #[fact(weight = 90, caption = "{node} is no proposer and ignores the command.")]
    CommandIgnored,
    /// A proposer leaves the ballot to the distinguished one.
    #[fact(weight = 70, caption = "{node} forwards {value} to the distinguished proposer {to}.")]
    Forwarded { value: Value, to: NodeId },
    /// A proposer began phase 1.
    #[fact(weight = 62, caption = "{node} begins phase 1 of ballot {ballot}.")]
    BallotBegan { ballot: u64 },
    /// An acceptor's promise is on its disk.
    #[fact(weight = 25, caption = "{node} promises to reject all ballots below {ballot}.")]
    Promised { ballot: u64 },
    /// The proposer of a single decree began phase 2 with its own value.
    #[fact(
        weight = 78,
        caption = "{node} has promises from {quorum} and proposes its own value: {proposal}.",
        mark = Mark::Majority
    )]
    #[fact(means = Meaning::AboutCause)]
    Proposed { proposal: Proposal, quorum: Vec<NodeId> },
    /// The proposer of a single decree began phase 2 with a reported value.
    #[fact(
        weight = 88,
        caption = "{node} finds {reported} among the promises of {quorum} and adopts {value} for \
                   ballot {ballot}.",
        mark = Mark::Majority
    )]
    #[fact(means = Meaning::AboutCause)]
    Adopted { ballot: u64, value: Value, own: Value, reported: Proposals, quorum: Vec<NodeId> },
    /// A proposer of Multi-Paxos completed phase 1.
    #[fact(
        weight = 85,
        caption = "{node} has promises from {quorum} for all slots from {first} on: it leads \
                   ballot {ballot}.",
        mark = Mark::Majority
    )]
    #[fact(means = Meaning::WinsElection, means = Meaning::AboutCause)]
    BecameLeader { ballot: u64, first: u64, quorum: Vec<NodeId> },
    /// A new leader proposes a reported value in its own ballot.
    #[fact(weight = 55, caption = "{node} proposes {value} for slot {slot} again.")]
    Reproposed { slot: u64, value: Value },
    /// A new leader proposes a no-op.
    #[fact(weight = 84, caption = "{node} fills slot {slot} with a no-op.")]
    GapFilled { slot: u64 },
    /// An accepted proposal is on the acceptor's disk.
    #[fact(weight = 28, caption = "{node} accepts {proposal}.")]
    #[fact(means = Meaning::AboutCause)]
    Accepted { proposal: Proposal },
    /// An acceptor rejected a message.
    #[fact(weight = 50, caption = "{node} rejects ballot {ballot}: it has promised {promised}.")]
    Rejected { ballot: u64, promised: u64 },
    /// A proposer received a higher ballot than its own.
    #[fact(weight = 72, caption = "{node} abandons ballot {ballot}: ballot {by} has preempted it.")]
    Preempted { ballot: u64, by: u64 },
    /// A node counted a majority for a proposal.
    #[fact(
        weight = 82,
        caption = "{node} learns that {proposal} is chosen: it is accepted by {quorum}.",
        mark = Mark::Majority
    )]
    #[fact(means = Meaning::AboutCause)]
    Chosen { proposal: Proposal, value: Value, quorum: Vec<NodeId> },
    /// A node learned a chosen proposal from another one.
    #[fact(weight = 25, caption = "{node} learns from {from} that {proposal} is chosen.")]
    Learned { proposal: Proposal, from: NodeId },
    /// A learner applied a slot to its state machine.
    #[fact(weight = 10, caption = "{node} applies slot {slot}: {value}.")]
    Applied { slot: u64, value: Value },
}
