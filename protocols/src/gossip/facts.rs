//! The facts.

use sim_engine::{Meaning, NodeId};

use crate::kit;

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Fact {
    /// A node created an update.
    #[fact(weight = 70, caption = "{node} creates update {version}.")]
    Updated { version: u64 },
    /// A node stored an update. Rounds count from the start of the node.
    #[fact(
        weight = if *is_own { 0 } else { 75 },
        caption = "{node} receives the update of {origin} in round {round}.",
        means = Meaning::Informed { origin: *origin, round: *round }
    )]
    Informed { origin: NodeId, version: u64, round: u64, is_own: bool },
    /// A node stopped spreading a rumor.
    #[fact(weight = 65, caption = "{peer} has the rumor already: {node} stops spreading it.")]
    RumorStopped { peer: NodeId },
    /// A ping timed out.
    #[fact(weight = 62, caption = "{member} does not reply: {node} probes it through {helpers}.")]
    ProbedIndirectly { member: NodeId, helpers: Vec<NodeId> },
    /// An indirect probe succeeded.
    #[fact(weight = 70, caption = "{helper} relays the ack of {member}: the probe succeeds.")]
    AckRelayed { member: NodeId, helper: NodeId },
    /// A round ended without a reply.
    #[fact(
        weight = if *was_alive { 80 } else { 0 },
        caption = "The round ends without an ack: {node} suspects {member}."
    )]
    ProbeFailed { member: NodeId, was_alive: bool },
    /// A node marked a member as suspected.
    MemberSuspected { member: NodeId, incarnation: u64 },
    /// A node contradicted a statement about itself.
    #[fact(weight = 85, caption = "{node} refutes: it is alive in incarnation {incarnation}.")]
    Refuted { incarnation: u64 },
    /// A node marked a member as alive.
    #[fact(weight = 55, caption = "{node} marks {member} as alive in incarnation {incarnation}.")]
    MemberAlive { member: NodeId, incarnation: u64 },
    /// A node marked a member as dead, after its own timeout or that of another node.
    #[fact(weight = 85, caption = "{node} declares {member} dead.")]
    MemberDead { member: NodeId, incarnation: u64 },
    /// A command named no other member.
    #[fact(weight = 90, caption = "{node} cannot probe {member}: there is no such other member.")]
    UnknownMember { member: String },
}
