//! The part of the keys that a node leads.

use std::ops::Range;

use crate::id::NodeId;

/// What a node states about consecutive shards, such as hash slots; see
/// [`Node::led_shards`](super::Node::led_shards).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LedShards {
    pub(crate) shards: Range<u64>,
    pub(crate) claim: ShardClaim,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ShardClaim {
    Leads,
    HandsOverTo(NodeId),
    Exist,
}

impl LedShards {
    /// The node leads these shards.
    pub const fn new(shards: Range<u64>) -> Self {
        Self { shards, claim: ShardClaim::Leads }
    }

    /// The node hands over one of the shards that it leads: its successor is no second leader.
    pub const fn handover(shard: u64, successor: NodeId) -> Self {
        Self { shards: shard..shard + 1, claim: ShardClaim::HandsOverTo(successor) }
    }

    /// The system has these shards. If one never gets a leader, the whole run lacks one.
    pub const fn existing(shards: Range<u64>) -> Self {
        Self { shards, claim: ShardClaim::Exist }
    }
}
