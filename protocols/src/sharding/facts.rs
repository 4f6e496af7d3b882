//! The facts.

use sim_engine::{Key, NodeId};

use crate::kit;

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Fact {
    /// The coordinator began a change of the members.
    #[fact(weight = 70, caption = "{node} announces map {version}: {command}.")]
    MapAnnounced { version: u64, command: String },
    /// The coordinator did not execute a command.
    #[fact(weight = 50, caption = "{node} refuses to {command}: {reason}.")]
    CommandRefused { command: String, reason: &'static str },
    /// The coordinator split a range.
    #[fact(weight = 85, caption = "{node} splits a range at {key}; {owners} gets the upper half.")]
    RangeSplit { key: Key, owners: Vec<NodeId> },
    /// A server stored the keys of a transfer.
    #[fact(weight = 45, caption = "{node} receives {which} from {from}.")]
    KeysReceived { from: NodeId, keys: u64, which: String },
    /// All keys are at their new owners.
    MapCommitted { version: u64 },
    /// A server adopted a committed map.
    KeysHeld { keys: u64 },
    /// All servers adopted a committed map with `shards` entries. The fullest server has `peak`
    /// percent of the mean number of keys.
    MapInstalled { shards: u64, peak: u64 },
    /// A change of the members is complete. Each copy counts as a key.
    #[fact(weight = 80, caption = "{moved} of {keys} stored keys have moved: {percent} %.")]
    Rebalanced { moved: u64, keys: u64, percent: u64, donors: u64 },
    /// A server executed a write.
    KeyWritten { key: Key },
    /// A client sent a request to a former owner.
    #[fact(weight = 55, caption = "{node} no longer owns {key}: {client} has an outdated map.")]
    WrongOwner { key: Key, client: NodeId },
}
