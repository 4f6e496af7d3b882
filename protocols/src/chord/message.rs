//! The messages, the timers and the facts.

use sim_engine::{Meaning, NodeId};

use super::state::Peer;
use crate::kit;

/// The reason for a lookup.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Purpose {
    /// A command.
    Command,
    /// The origin searches its successor.
    Join,
    /// The origin refreshes this finger.
    Finger(u16),
}

/// A lookup on its way.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Lookup {
    pub(super) key: u64,
    pub(super) purpose: Purpose,
    /// The visited nodes, beginning with the origin.
    pub(super) path: Vec<NodeId>,
}

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Message {
    /// A node forwards a lookup. The last hop goes to the owner.
    #[message(label = format!("find {}", lookup.key), routine = lookup.purpose != Purpose::Command)]
    FindSuccessor { lookup: Lookup, is_last: bool },
    /// The owner replies to the origin.
    #[message(label = format!("owns {}", lookup.key), routine = lookup.purpose != Purpose::Command)]
    Found { lookup: Lookup },
    /// The sender may be the predecessor of the receiver, and requests its neighbors.
    #[message(label = "notify", routine)]
    Notify,
    /// The reply.
    #[message(label = "neighbors", routine)]
    Neighbors { predecessor: Option<Peer>, successors: Vec<Peer> },
}

/// A timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
pub enum Alarm {
    /// A round of maintenance begins.
    Stabilize,
    /// The successor has not replied.
    Successor,
    /// The predecessor has been silent.
    Predecessor,
    /// The lookup of this key has no reply.
    Lookup(u64),
}

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Fact {
    /// A node forwarded the lookup of a command.
    #[fact(
        weight = 65,
        caption = "{node} forwards to {to}, its last known node before {key}.",
        means = Meaning::ForwardsLookup { position: *key, to: *to, is_last: false }
    )]
    LookupForwarded { key: u64, to: NodeId },
    /// A node determined the last hop of the lookup of a command.
    #[fact(
        weight = 65,
        caption = "{node} concludes that {owner} owns key {key}.",
        means = Meaning::ForwardsLookup { position: *key, to: *owner, is_last: true }
    )]
    LookupResolved { key: u64, owner: NodeId },
    /// The origin received the reply.
    #[fact(weight = 80, caption = "The lookup of key {key} took the path {path}.")]
    LookupCompleted { key: u64, path: Vec<NodeId>, hops: u64 },
    /// A node found a closer successor.
    #[fact(weight = 75, caption = "{node} adopts {successor} as its successor.")]
    SuccessorAdopted { successor: NodeId },
    /// A node removed its successor from its tables.
    #[fact(weight = 85, caption = "{failed} does not reply: {node} continues with {successor}.")]
    SuccessorFailed { failed: NodeId, successor: NodeId },
}
